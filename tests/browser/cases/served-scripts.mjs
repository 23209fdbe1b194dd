// Each script that a node serves parses to the same program as its source. The node's minifier has no parser.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { parse } from "acorn";

const SITE = new URL("../../../api/site/", import.meta.url);
const ENTRY = "src/web/entry/";

/** The syntax tree without positions. A literal is compared by its text. */
function program(text) {
  const tree = parse(text, { ecmaVersion: "latest", sourceType: "module" });
  const simplify = (key, value) => (typeof value === "bigint" || ["start", "end"].includes(key) ? undefined : value);
  return JSON.parse(JSON.stringify(tree, simplify));
}

function source(path) {
  return readFileSync(new URL(path, SITE), "utf8");
}

/** The scripts of a folder, except its service worker. */
function scriptsOf(folder) {
  return readdirSync(new URL(folder, SITE)).filter((name) => /\.m?js$/.test(name) && name !== "sw.js");
}

/** Compares each script of a folder with what `served(name)` returns. */
async function compareFolder(folder, served) {
  const names = scriptsOf(folder);
  assert.notEqual(names.length, 0, folder);
  for (const name of names) assert.deepEqual(program(await served(name)), program(source(folder + name)), `${folder}${name} differs`);
}

async function publicFile(stage, path) {
  const response = await fetch(stage.public + path);
  assert.equal(response.status, 200, path);
  return response.text();
}

const isImport = ({ type }) => type === "ImportDeclaration";
const fileOf = (statement) => statement.source.value.slice(2);

/** A module as the statement that the joined file has for it. */
function joinedStatement(name) {
  const statements = program(source(ENTRY + name)).body.filter((statement) => !isImport(statement));
  const declared = statements.filter(({ type }) => type === "ExportNamedDeclaration").map(({ declaration }) => declaration);
  const names = declared.flatMap((declaration) => declaration.declarations ?? declaration).map(({ id }) => id.name).join();
  const [statement] = program(`export const { ${names} } = (() => { return { ${names} }; })();`).body;
  statement.declaration.declarations[0].init.callee.body.body.unshift(...statements.map((one) => one.declaration ?? one));
  return statement;
}

/** Each module is in the joined file once, after those that it imports. Its imports keep their names. */
function compareJoined(text, names) {
  const { body } = program(text);
  const places = new Map(names.map((name) => [name, joinedStatement(name)]).map(([name, wanted]) => [name, body.findIndex((one) => isDeepStrictEqual(one, wanted))]));
  assert.equal(body.filter((statement) => !isImport(statement)).length, names.length, "statements of the joined file");
  for (const [name, place] of places) {
    assert.notEqual(place, -1, `${name} differs in the joined file`);
    for (const statement of program(source(ENTRY + name)).body.filter(isImport)) {
      assert.ok(statement.specifiers.every(({ imported, local }) => imported.name === local.name), `${name} renames an import`);
      assert.ok(places.get(fileOf(statement)) < place || body.some((one) => isDeepStrictEqual(one, statement)), `${name} comes before ${fileOf(statement)}`);
    }
  }
}

async function entryApp(stage) {
  const served = async (path) => {
    const { status, body } = await stage.call(0, "GET", `/entri/${path}`);
    assert.equal(status, 200, path);
    return body;
  };
  const [, version] = (await served("")).match(/\/entri\/(\w+)\/app\.js/);
  const joined = [];
  for (const name of scriptsOf(ENTRY)) if ((await stage.call(0, "GET", `/entri/${version}/${name}`)).status === 404) joined.push(name);
  compareJoined(await served(`${version}/modules.js`), joined);
  for (const name of scriptsOf(ENTRY).filter((one) => !joined.includes(one))) {
    const redirected = joined.reduce((text, one) => text.replace(`from "./${one}";`, 'from "./modules.js";'), source(ENTRY + name));
    assert.deepEqual(program(await served(`${version}/${name}`)), program(redirected), `${name} differs`);
  }
  // The worker is a template. This cluster has no logo and no upload nodes.
  const worker = await served("sw.js");
  const [, files] = worker.match(/FILES ?= ?\[(.*?)\]/);
  const filled = source("src/web/entry/sw.js").replaceAll("{{version}}", version).replace('"{{files}}"', files);
  assert.deepEqual(program(worker), program(filled.replace(/\{\{(logo|uploads)\}\}/g, "")), "sw.js differs");
}

function kiosk(stage) {
  return compareFolder("src/web/kiosk/", (name) => publicFile(stage, `/kios/${name}`));
}

function site(stage) {
  return compareFolder("assets/", (name) => publicFile(stage, `/aset/${name}`));
}

export const cases = { entryApp, kiosk, site };
