// Messages depend on who reads them.

import assert from "node:assert/strict";
import test from "node:test";
import { leavingWords, problemWords } from "../../../api/site/src/web/entry/texts.js";

test("an officer who signed in by code is warned before signing out", () => {
  const warned = (signed_in_by) => leavingWords(1, { signed_in_by }).some((words) => words.includes("kode baru dari PPK"));
  assert.deepEqual(["code", "password", undefined].map(warned), [true, false, true]);
});

test("a correction without a reason asks for the reason, not for other numbers", () => {
  const title = (flags) => problemWords({ code: "confirmation-required", flags }).title;
  assert.notEqual(title([]), title([{ rule: "R07" }]));
});

test("a forbidden review and a forbidden report have different messages", () => {
  const title = (kind) => problemWords({ code: "forbidden" }, kind).title;
  assert.notEqual(title("review"), title("report"));
});
