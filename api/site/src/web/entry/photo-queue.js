// Sends the photos that follow a form. They are stored with its receipt and sent separately, so they delay no numbers.
//
// Invariant: the server replaces all photos of a form at once. So the request names each photo that the form has, unless
// the officer took it out.

import { failure } from "./backoff.js";
import { canonical, keyOf } from "./canonical.js";
import { RESEND, trimCopies } from "./copies.js";
import { PHOTOS_FOLLOW } from "./form-state.js";
import { dispatch, receiptsOf } from "./forms.js";
import { named, photosOf, uploaded } from "./photos.js";
import { get, send } from "./server.js";
import { verdict } from "./verdict.js";

/**
 * @import { Acceptance, Page, Photos, Problem } from "./form-state.js"
 * @typedef {Acceptance & {photos: Photos}} PhotoJob
 */

/**
 * The receipts of an account whose photos wait.
 * @param {string} account
 */
export async function waitingPhotos(account) {
  return /** @type {PhotoJob[]} */ ((await receiptsOf(account)).filter((record) => record.photos?.state === "waiting" && !record.lost));
}

/**
 * Returns the receipt if its photos still wait.
 * @param {PhotoJob} record
 * @param {import("./step-receipts.js").PhotoEvent} event
 */
async function note(record, event) {
  const now = (await dispatch(record, { ...event, record })).receipts.find(({ id }) => id === record.id);
  return now?.photos?.state === "waiting" && now.origin === record.origin ? /** @type {PhotoJob} */ (now) : undefined;
}

/**
 * Counts a failure.
 * @param {PhotoJob} record
 * @param {{retryAfterMs?: number, body?: Problem} | null} [answer]
 */
export async function postponePhotos(record, answer) {
  await note(record, { type: "photos-postponed", failure: failure(answer?.retryAfterMs), why: answer?.body?.code ?? "silence" });
}

/** @type {(record: PhotoJob, token: string) => ReturnType<typeof get>} */
const readPage = ({ station, contest }, token) => get(`/stations/${station}/${contest}`, token);
/** @type {(page: Page) => string[]} */
const hashesOf = ({ attachments }) => attachments.map(({ sha256 }) => sha256);

/**
 * Sends the photos of one receipt. Returns "sign-in" if the session has ended.
 * @param {PhotoJob} waiting
 * @param {string} token
 */
export async function sendPhotos(waiting, token) {
  const fresh = waiting.photos.ids.filter((id) => !waiting.photos.kept?.includes(id));
  const result = await uploaded(fresh, token, (/** @type {number[]} */ progress) => note(waiting, { type: "photo-progress", progress }));
  if (result.end === "sign-in") return "sign-in";
  if (result.end === "again") return postponePhotos(waiting, { retryAfterMs: result.retryAfterMs, body: result.problem });
  if (!result.names) return void (await note(waiting, { type: "photos-refused", problem: { ...result.problem, photo: result.photo } }));
  const record = await note(waiting, { type: "photos-uploaded", names: /** @type {Record<string, string>} */ (result.names), bytes: result.bytes });
  if (!record) return undefined;
  const page = record.base_revision > 0 ? await readPage(record, token) : undefined;
  if (page !== undefined && !page?.body?.history) return page?.status === 401 ? "sign-in" : postponePhotos(record, page);
  const there = page ? hashesOf(page.body) : [];
  const { ids, names = {}, kept = [], dropped = [] } = record.photos;
  // An official may have withdrawn a kept photo, and another phone may have added one.
  const own = ids.filter((id) => names[id] && (!kept.includes(id) || there.includes(names[id]))).map((id) => names[id]);
  return attach(record, [...new Set([...there.filter((hash) => !own.includes(hash) && !dropped.includes(hash)), ...own])], token);
}

/**
 * @param {PhotoJob} record
 * @param {string[]} hashes
 * @param {string} token
 */
async function attach(record, hashes, token) {
  if (hashes.length === 0) return void (await note(record, { type: "photos-refused" }));
  const { revision, resend } = record.photos;
  const path = `/api/v1/tallies/${record.contest}/${record.station}/photos`;
  const body = canonical({ attachments: hashes });
  // The first key may have a stored refusal, if a recovery has skipped the form.
  const key = await keyOf({ account: record.account, path, revision, body, ...(resend && { origin: record.origin }) });
  const answer = await send("POST", path, token, { "If-Match": `"${revision}"`, "Idempotency-Key": key, ...(resend && RESEND) }, body);
  const { next } = verdict({ kind: "photo" }, answer);
  if (next === "sign-in") return "sign-in";
  if (next === "photos") await forgetUnknown(record, hashes, token);
  if (!answer || (next !== "accepted" && next !== "refused")) return postponePhotos(record, answer);
  if (next === "accepted") return markAttached(record, hashes, answer.body.receipt.index, answer.body);
  if (![409, 412].includes(answer.status)) return void (await note(record, { type: "photos-refused", problem: answer.body }));
  // The form has changed: it awaits these photos at a later revision, has them, or needs none.
  const read = await readPage(record, token);
  /** @type {Page | undefined} */
  const page = read?.body;
  if (!read || !page?.history) return postponePhotos(record, read);
  if (page.flags.some(({ rule }) => rule === PHOTOS_FOLLOW) && page.revision > (revision ?? 0)) await note(record, { type: "photos-moved", revision: page.revision });
  else if (hashes.every((hash) => hashesOf(page).includes(hash))) await markAttached(record, hashesOf(page), record.receipt.index, page.revision === record.receipt.revision ? page : record);
  else await note(record, { type: "photos-refused" });
  return undefined;
}

/**
 * @param {PhotoJob} record
 * @param {string[]} hashes
 * @param {number} index
 * @param {Pick<Page, "state" | "flags">} form
 */
async function markAttached(record, hashes, index, { state, flags }) {
  await note(record, { type: "photos-attached", hashes, index, state, flags });
  await trimCopies();
}

/**
 * The server lacks one of these photos. The next attempt uploads it again, or leaves it out if that cannot help.
 * @param {PhotoJob} record
 * @param {string[]} hashes
 * @param {string} token
 */
async function forgetUnknown(record, hashes, token) {
  const local = await photosOf(record.photos.ids);
  const [gone, again] = [/** @type {string[]} */ ([]), /** @type {string[]} */ ([])];
  for (const hash of hashes) {
    const status = (await get(`/attachments/${hash}`, token))?.status;
    const photo = local.find((/** @type {{sha256: string}} */ { sha256 }) => sha256 === hash);
    if (photo && (record.photos.kept?.includes(photo.id) ? status === 404 : status !== 410)) {
      await named(photo.id, null);
      again.push(photo.id);
    } else if (status === 404 || status === 410) gone.push(hash);
  }
  await note(record, { type: "photos-gone", hashes: gone, again });
}
