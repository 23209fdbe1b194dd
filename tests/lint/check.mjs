// Lints each JavaScript file that `exempt.txt` does not list, and checks the JSDoc types of those outside `tests`.
// Prints the problems, and exits with 1 if there is one.

import { existsSync, readFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import js from "@eslint/js";
import { ESLint } from "eslint";
import globals from "globals";
import ts from "typescript";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
/** The length of `exempt.txt`. It only falls: a new file is never exempt. */
const EXEMPT_COUNT = 105;

const TYPE_OPTIONS = {
  allowJs: true,
  checkJs: true,
  strict: true,
  noEmit: true,
  target: ts.ScriptTarget.ES2022,
  module: ts.ModuleKind.ES2022,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  moduleDetection: ts.ModuleDetectionKind.Force,
  types: [],
};

function lines(path) {
  return readFileSync(resolve(ROOT, path), "utf8").split("\n").filter(Boolean);
}

function listProblems(exempt) {
  const missing = exempt.filter((path) => !existsSync(resolve(ROOT, path)));
  const problems = missing.map((path) => `${path} does not exist: delete its line in tests/lint/exempt.txt`);
  if (exempt.length > EXEMPT_COUNT) problems.push("tests/lint/exempt.txt has grown: fix the new file instead");
  if (exempt.length < EXEMPT_COUNT) problems.push(`lower EXEMPT_COUNT in tests/lint/check.mjs to ${exempt.length}`);
  return problems;
}

/** Returns the linted files, and the problems in them. */
async function lint(exempt) {
  const untracked = lines(".gitignore").map((pattern) => pattern.replace(/^\//, ""));
  const eslint = new ESLint({
    cwd: ROOT,
    overrideConfigFile: true,
    overrideConfig: [
      { ignores: [...untracked, ...exempt] },
      js.configs.recommended,
      // Tests have browser code too, which they run in the page.
      { languageOptions: { globals: globals.browser } },
      { files: ["tests/**/*.{js,mjs,cjs}"], languageOptions: { globals: globals.node } },
    ],
  });
  const results = await eslint.lintFiles(".");
  const report = await (await eslint.loadFormatter()).format(results);
  return { files: results.map(({ filePath }) => filePath), problems: report ? [report] : [] };
}

/** The compiler also reads the exempt files that a source imports, but their errors do not count. */
function typeProblems(sources, exempt) {
  const host = ts.createCompilerHost(TYPE_OPTIONS);
  const diagnostics = ts.getPreEmitDiagnostics(ts.createProgram(sources, TYPE_OPTIONS, host));
  const counted = diagnostics.filter(({ file }) => !file || !exempt.includes(relative(ROOT, file.fileName)));
  return counted.map((diagnostic) => ts.formatDiagnostic(diagnostic, host).trimEnd());
}

const exempt = lines("tests/lint/exempt.txt");
const linted = await lint(exempt);
const sources = linted.files.filter((file) => !relative(ROOT, file).startsWith("tests/"));
const problems = [...listProblems(exempt), ...linted.problems, ...typeProblems(sources, exempt)];
for (const problem of problems) console.error(problem);
console.log(`JavaScript: ${linted.files.length} files linted, ${sources.length} type-checked, ${exempt.length} exempt`);
process.exitCode = problems.length > 0 ? 1 : 0;
