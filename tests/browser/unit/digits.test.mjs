// A pasted text gives the intended number, or none.

import assert from "node:assert/strict";
import test from "node:test";
import { pastedNumber } from "../../../api/site/src/web/entry/words.js";

test("separators, units and other scripts are read", () => {
  const read = { "1.234": "1234", "1 234": "1234", "1,234": "1234", "245 suara": "245", "245\u00a0": "245", "\u0662\u0664\u0665": "245", "\u06f2\u06f4\u06f5": "245", "\uff12\uff14\uff15": "245", "0041": "0041" };
  for (const [text, digits] of Object.entries(read)) assert.equal(pastedNumber(text), digits, text);
});

test("text that is not one whole number is refused", () => {
  for (const text of ["", "dua", "1,5", "12.34", "-5", "41 60", "41\t600", "2 ribu", "1e3"]) assert.equal(pastedNumber(text), null, text);
});
