// Each script that a node serves parses to the same program as its source. The node's minifier has no parser.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { parse } from "acorn";

const SITE = new URL("../../../api/site/", import.meta.url);

/** The syntax tree without positions. A literal is compared by its text. */
function program(text) {
  const tree = parse(text, { ecmaVersion: "latest", sourceType: "module" });
  const simplify = (key, value) => (typeof value === "bigint" || ["start", "end"].includes(key) ? undefined : value);
  return JSON.parse(JSON.stringify(tree, simplify));
}

function source(path) {
  return readFileSync(new URL(path, SITE), "utf8");
}

/** Compares each script of a folder, except its service worker, with what `served(name)` returns. */
async function compareFolder(folder, served) {
  const names = readdirSync(new URL(folder, SITE)).filter((name) => /\.m?js$/.test(name) && name !== "sw.js");
  assert.notEqual(names.length, 0, folder);
  for (const name of names) assert.deepEqual(program(await served(name)), program(source(folder + name)), `${folder}${name} differs`);
}

async function publicFile(stage, path) {
  const response = await fetch(stage.public + path);
  assert.equal(response.status, 200, path);
  return response.text();
}

async function entryApp(stage) {
  const served = async (path) => {
    const { status, body } = await stage.call(0, "GET", `/entri/${path}`);
    assert.equal(status, 200, path);
    return body;
  };
  const [, version] = (await served("")).match(/\/entri\/(\w+)\/app\.js/);
  await compareFolder("src/web/entry/", (name) => served(`${version}/${name}`));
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
