// Repair suggestions fix the form, break no other rule, and are ordered best first.

import assert from "node:assert/strict";
import test from "node:test";
import { repairs } from "../../../api/site/src/web/entry/repairs.js";
import { boxes, CONTEST, STATION } from "./ballot.mjs";

const proposed = (changes) => repairs(boxes(changes), CONTEST, STATION);

test("a valid form gets no repair suggestions", () => {
  assert.deepEqual(proposed({}), []);
});

test("a wrong sum gets the right value and the rules that it fixes", () => {
  const [first] = proposed({ "/disabled/total": 4 });
  assert.deepEqual([first.fields, first.repairs], [{ "/disabled/total": 3 }, ["R12"]]);
});

test("the repair that fixes the most rules comes first", () => {
  const [first] = proposed({ "/total": 263 });
  assert.deepEqual(first.fields, { "/total": 253 });
  assert.deepEqual([...first.repairs].sort(), ["R08", "R09", "R10"]);
});

test("a misread vote is among the proposals", () => {
  const fields = proposed({ "/votes/100025": 209 }).map((one) => JSON.stringify(one.fields));
  assert.ok(fields.includes('{"/votes/100025":202}'), fields.join());
});

test("impossible values are not proposed", () => {
  const all = proposed({ "/valid": 30, "/disabled/male": 900 });
  assert.ok(all.flatMap((one) => Object.values(one.fields)).every((count) => count >= 0 && count <= 999), JSON.stringify(all));
});

test("of equal repairs the look-alike digit comes first", () => {
  const sound = boxes({ "/votes/100025": 160, "/votes/100026": 41, "/votes/100027": 0 });
  const rest = Number(sound["/valid"]) - 201;
  const [first] = proposed({ "/votes/100025": 160, "/votes/100026": 91, "/votes/100027": rest });
  assert.deepEqual(first.fields, { "/votes/100026": 41 });
});

test("a number that no misreading explains is not proposed", () => {
  const rest = Number(boxes({})["/valid"]) - 160;
  const fields = proposed({ "/votes/100025": 119, "/votes/100026": 91, "/votes/100027": rest }).map((one) => one.fields);
  assert.ok(fields.some((one) => one["/votes/100026"] === 41) && !fields.some((one) => one["/votes/100025"]), JSON.stringify(fields));
});
