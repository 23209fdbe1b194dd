// Photos that follow their form. They are stored with its receipt and sent separately, so they delay no numbers.
//
// Invariant: a photo is deleted only after the server has attached it, or newer photos have replaced it.

import { LONGEST_MS, waitMs } from "./backoff.js";
import { changed } from "./bus.js";
import { canonical, keyOf } from "./canonical.js";
import { RESEND, trimCopies } from "./copies.js";
import { named, uploaded } from "./photos.js";
import { PHOTOS_FOLLOW, receiptsOfAccount } from "./queue.js";
import { get, send } from "./server.js";
import { transact } from "./store.js";
import { verdict } from "./verdict.js";

/** The receipts of an account whose photos wait. */
export async function waitingPhotos(account) {
  return (await receiptsOfAccount(account)).filter((record) => record.photos?.state === "waiting" && !record.lost);
}

/** Updates waiting photos, and with `more` their receipt. Returns whether they were still waiting. */
async function note(record, change, more = {}) {
  const waited = await transact(["receipts"], async ({ receipts }) => {
    const now = await receipts.get(record.id);
    // The answer of an earlier epoch says nothing about a receipt that was checked since.
    if (now?.photos?.state !== "waiting" || now.origin !== record.origin) return false;
    await receipts.put({ ...now, ...more, photos: { ...now.photos, progress: null, ...change } });
    return true;
  });
  changed();
  return waited;
}

function later(record, retryAfterMs, problem) {
  const [failures, now] = [record.photos.failures + 1, Date.now()];
  return note(record, { failures, asked_until: now + retryAfterMs, not_before: now + waitMs(failures, retryAfterMs), why: problem?.code ?? "silence" });
}

/** Counts a failure for photos that could not be tried. */
export function postponePhotos(record) {
  return later(record, 0);
}

async function attached(record, state) {
  await note(record, { state: "attached" }, { state, flags: record.flags.filter((flag) => flag.rule !== PHOTOS_FOLLOW) });
  await trimCopies();
}

/** Handles a changed form: it has these photos, awaits them at a later revision, or needs none. */
async function reconcile(record, names, token) {
  const answer = await get(`/stations/${record.station}/${record.contest}?consistency=linearizable`, token);
  if (!answer?.body?.history) return later(record, answer?.retryAfterMs ?? 0, answer?.body);
  const { attachments, flags, revision, state } = answer.body;
  const waits = flags.some((flag) => flag.rule === PHOTOS_FOLLOW);
  if (waits && revision > record.photos.revision) return note(record, { revision });
  if (names.every((name) => attachments.some((photo) => photo.sha256 === name))) return attached(record, state);
  return note(record, { state: "refused" });
}

/** Sends the photos of one receipt. Returns "sign-in" if the session has ended. */
export async function sendPhotos(record, token) {
  const { ids, revision, resend } = record.photos;
  const result = await uploaded(ids, token, (progress) => note(record, { progress }));
  if (result.end === "sign-in") return "sign-in";
  if (result.end === "again") return later(record, result.retryAfterMs, result.problem);
  if (result.end === "refused") return note(record, { state: "refused", problem: { ...result.problem, photo: result.photo } });
  if (!(await note(record, { why: null, bytes: result.bytes }))) return undefined;
  const [path, body] = [`/api/v1/tallies/${record.contest}/${record.station}/photos`, canonical({ attachments: result.names })];
  // The first key may have a stored refusal, if a recovery has skipped the form.
  const headers = { "If-Match": `"${revision}"`, "Idempotency-Key": await keyOf({ account: record.account, path, revision, body, ...(resend && { origin: record.origin }) }), ...(resend && RESEND) };
  const answer = await send("POST", path, token, headers, body);
  const end = verdict({ kind: "photo" }, answer);
  if (end.next === "accepted") return attached(record, answer.body.state);
  if (end.next === "sign-in") return "sign-in";
  if (end.next === "photos") await Promise.all(ids.map((id) => named(id, null)));
  if (end.next !== "refused") return later(record, end.retryAfterMs ?? 0, answer?.body);
  return [409, 412].includes(answer.status) ? reconcile(record, result.names, token) : note(record, { state: "refused", problem: answer.body });
}

/** Cancels the backoff of an account's photos, but not a Retry-After. */
export async function hurryPhotos(account) {
  for (const record of await waitingPhotos(account)) {
    const asked = record.photos.asked_until ?? 0;
    if (record.photos.not_before > Date.now()) await note(record, { not_before: asked - Date.now() > LONGEST_MS ? 0 : asked });
  }
}
