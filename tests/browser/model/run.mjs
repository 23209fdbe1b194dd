// Plays seeds of the model, which drives the app's real modules against a real node. `judge.mjs` has the promises.

import { loadApp, takeOverGlobals } from "./handset.mjs";
import { fileURLToPath } from "node:url";
import { World } from "./world.mjs";

export const APP = fileURLToPath(new URL("../../../api/site/src/web/entry", import.meta.url));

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
export async function play(stage, folder, first, count) {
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
