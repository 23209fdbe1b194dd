// The copies that let the phone send an accepted form again after a restore. `resend.js` sends them.
//
// A receipt's record holds them, with these fields:
// - `origin`: the history in which the receipt is known to be valid. See `originOf`.
// - `copy`: the rest of the write. Its `count_kind` is "rehearsal" for a practice form.
// - `outdated`: the phone has seen the form replaced, held or withdrawn since.
// - `lost`: {origin, again} if that history lacks the receipt. `again` lets the officer send the form by hand.
// - `news`, `unread`: the result of the last check, in words.

import { transact } from "./store.js";

/** Copies are kept of the newest forms and photos of all accounts. A station's five ballots need about 20 MiB. */
export const COPIES_MAX = 1000;
export const PHOTO_BYTES_MAX = 50 * 1024 * 1024;

/** The header that lets the server count a write as resent. */
export const RESEND = { "Rakit-Resend": "true" };

/** Whether a receipt has yet to be checked against the history `here`. */
export function unchecked(record, here) {
  return (record.lost ?? record).origin !== here;
}

/** Whether a receipt is of another history, and has no result yet. */
export function awaitsCheck(record, here) {
  return Boolean(record?.origin) && !record.lost && unchecked(record, here);
}

/** Deletes the copies beyond the limits. Receipts, and photos that the server has not attached, stay. */
export function trimCopies() {
  return transact(["receipts", "photos"], async ({ receipts, photos }) => {
    let bytes = 0;
    for (const [position, record] of (await receipts.all()).sort((left, right) => right.kept_at - left.kept_at).entries()) {
      if (position >= COPIES_MAX && record.copy) await receipts.put({ ...record, copy: null });
      if (record.photos?.state !== "attached") continue;
      bytes += record.photos.bytes ?? 0;
      if (bytes > PHOTO_BYTES_MAX) for (const id of record.photos.ids) await photos.remove(id);
    }
  });
}

/** Records whether a form's page shows a change after this phone's receipts. A restore may lose that change too. */
export function noteChanges(account, { contest, station, state, form, history }) {
  return transact(["receipts"], async ({ receipts }) => {
    for (const record of await receipts.all(`${account}|${contest}|${station}|report|`)) {
      const { index, digest } = record.receipt;
      if (!history.some((entry) => entry.index === index && entry.digest === digest)) continue;
      const outdated = !form || history.at(-1).digest !== digest || (state === "held" && record.state !== "held");
      if (outdated !== Boolean(record.outdated)) await receipts.put({ ...record, outdated });
    }
  });
}
