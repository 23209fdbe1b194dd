// Limits the copies that let the phone send an accepted form again after a restore. `resend.js` sends them.

import { dispatch, receiptsOf } from "./forms.js";
import { transact } from "./store.js";

/** Copies are kept of the newest forms and photos of all accounts. A station's five ballots need about 20 MiB. */
export const COPIES_MAX = 1000;
export const PHOTO_BYTES_MAX = 50 * 1024 * 1024;

/** The header that lets the server count a write as resent. */
export const RESEND = { "Rakit-Resend": "true" };

/** @type {(records: import("./form-state.js").Acceptance[]) => import("./form-state.js").Acceptance[]} */
const newestFirst = (records) => records.sort((left, right) => right.kept_at - left.kept_at);

/** Deletes the copies beyond the limits. Receipts, and photos that the server has not attached, stay. */
export async function trimCopies() {
  for (const record of newestFirst(await receiptsOf()).slice(COPIES_MAX)) if (record.copy) await dispatch(record, { type: "copy-evicted", record });
  await transact(["receipts", "photos"], async (/** @type {import("./forms.js").Stores} */ { receipts, photos: stored }) => {
    let bytes = 0;
    for (const { photos } of newestFirst(await receipts.all())) {
      if (photos?.state !== "attached") continue;
      bytes += photos.bytes ?? 0;
      if (bytes > PHOTO_BYTES_MAX) for (const id of photos.ids) await stored.remove(id);
    }
  });
}
