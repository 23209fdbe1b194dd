// The stories of the model find bugs that are put into a copy of the app.

import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { APP, play } from "../model/run.mjs";

/** Each has a change to the app's source, and the promise that it breaks. */
const INJECTED_BUGS = {
  cacheOutlivesRehearsal: ["forms.js", "if (reset) await", 'if (reset === "unknown") await', /false claim/],
  correctionDropsPhotos: ["photo-queue.js", "page ? hashesOf(page.body) : []", "[]", /photo lost/],
  draftOutlivesRehearsal: ["step.js", "carried: true", "carried: false", /practice counts/],
};

function findsBug([file, from, to, promise]) {
  return async (stage) => {
    const folder = mkdtempSync(join(tmpdir(), "rakit-app-"));
    try {
      cpSync(APP, folder, { recursive: true });
      const source = readFileSync(join(folder, file), "utf8");
      assert.ok(source.includes(from), `${file} lacks ${from}`);
      writeFileSync(join(folder, file), source.replace(from, to));
      await assert.rejects(play(stage, folder, 0, stage.seeds), promise);
    } finally {
      rmSync(folder, { recursive: true });
    }
  };
}

export const cases = Object.fromEntries(Object.entries(INJECTED_BUGS).map(([name, bug]) => [name, findsBug(bug)]));
