// When the phone treats a rehearsal as over.

import assert from "node:assert/strict";
import test from "node:test";
import { isRehearsing, stepPhase } from "../../../api/site/src/web/entry/phase.js";

const POLL = "2024-02-13T17:00:00Z";
const status = { cluster: "a", epoch: 1, index: 9, rehearsal: 5, poll_begins_at: POLL };

test("a phone whose clock passed the poll day too early rehearses again once the clock is right", () => {
  const after = (phase, now) => stepPhase(phase, { type: "status", status, now, isClockWrong: false }).phase;
  const early = Date.parse(POLL) - 1;
  const passed = stepPhase(after({ index: 0, ends: 0, resets: 0 }, early), { type: "passed", passed: true }).phase;
  assert.deepEqual([passed, after(passed, early), after(passed, early + 1)].map(isRehearsing), [false, true, false]);
});
