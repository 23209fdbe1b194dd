// What an officer does to a form, through the functions that the screens call.

import { Editor } from "../../../api/site/src/web/entry/editor.js";
import { readForm, storedPhase } from "../../../api/site/src/web/entry/forms.js";
import { submit } from "../../../api/site/src/web/entry/writes.js";
import { boxes, CONTEST } from "./ballot.mjs";

export const photo = (id) => ({ id, sha256: null, bytes: new TextEncoder().encode(id).buffer, type: "image/jpeg" });

export const queued = async (work) => (await readForm(work)).write;
export const receiptsOf = async (work) => (await readForm(work)).receipts;

/** Opens a form, types into it and adds photos. `fields` go into the draft. */
export async function type(work, { photos = [], ...fields } = {}) {
  const editor = new Editor(await readForm(work), CONTEST, await storedPhase(), () => undefined);
  Object.assign(editor.draft, { values: boxes({ "/invalid": 999 }) }, fields);
  await editor.save();
  for (const id of photos) await editor.change({ type: "photo-added", id }, photo(id));
  return editor;
}

/** Taps "Kirim" on the stored draft, with these numbers. */
export async function enqueue(work, numbers) {
  return submit(await readForm(work), numbers);
}
