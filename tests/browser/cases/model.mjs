// The app keeps its promises in seeded stories, without a browser.

import assert from "node:assert/strict";
import { APP, play } from "../model/run.mjs";

async function promisesHold(stage) {
  const counts = await play(stage, APP, stage.firstSeed, stage.seeds);
  stage.measured({ seeds: stage.seeds, ...counts });
  assert.deepEqual(Object.keys(counts).filter((name) => counts[name] === 0), [], "no story has reached these");
}

export const cases = { promisesHold };
