// Seeded stories drive the app's real modules against a real cluster, without a browser. `model/judge.mjs` has the promises.

import { loadApp, takeOverGlobals } from "../model/handset.mjs";
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { World } from "../model/world.mjs";

const APP = fileURLToPath(new URL("../../../api/site/src/web/entry", import.meta.url));

/** Each has a change to the app's source, and the promise that it breaks. */
const INJECTED_BUGS = {
  cacheOutlivesRehearsal: ["forms.js", "if (reset) await", 'if (reset === "unknown") await', /false claim/],
  correctionDropsPhotos: ["photo-queue.js", "page ? hashesOf(page.body) : []", "[]", /photo lost/],
  draftOutlivesRehearsal: ["step.js", "carried: true", "carried: false", /practice counts/],
};

let shared = null;

/** Signs in once, and backs the empty cluster up with these sessions. */
async function prepare(stage) {
  takeOverGlobals();
  const tokens = { officer: await stage.token(0, stage.officer), admin: await stage.token(0, stage.admin) };
  const { body: contest } = await stage.call(0, "GET", "/api/v1/contests/ppwp", { token: tokens.officer });
  await stage.backup("empty");
  return { tokens, contest };
}

/** Plays the seeds from `first` on, in groups that each get an empty cluster. Returns what they have reached. */
async function play(stage, folder, first, count) {
  const { tokens, contest } = await (shared ??= prepare(stage));
  const app = await loadApp(folder);
  const counts = {};
  for (let seed = first; seed < first + count; seed += stage.stations.length) {
    await stage.restore("empty");
    const world = new World(stage, app, tokens, contest);
    await world.play(seed);
    for (const [name, number] of Object.entries(world.counts)) counts[name] = (counts[name] ?? 0) + number;
  }
  return counts;
}

async function promisesHold(stage) {
  const counts = await play(stage, APP, stage.firstSeed, stage.seeds);
  stage.measured({ seeds: stage.seeds, ...counts });
  assert.deepEqual(Object.keys(counts).filter((name) => counts[name] === 0), [], "no story has reached these");
}

function findsBug([file, from, to, promise]) {
  return async (stage) => {
    const folder = mkdtempSync(join(tmpdir(), "rakit-app-"));
    try {
      cpSync(APP, folder, { recursive: true });
      const source = readFileSync(join(folder, file), "utf8");
      assert.ok(source.includes(from), `${file} lacks ${from}`);
      writeFileSync(join(folder, file), source.replace(from, to));
      await assert.rejects(play(stage, folder, 0, 4 * stage.stations.length), promise);
    } finally {
      rmSync(folder, { recursive: true });
    }
  };
}

export const cases = { promisesHold, ...Object.fromEntries(Object.entries(INJECTED_BUGS).map(([name, bug]) => [name, findsBug(bug)])) };
