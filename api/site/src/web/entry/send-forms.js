// Sends an account's queued forms, and then their photos. The page and the worker both use it.

import { failure } from "./backoff.js";
import { digestOf } from "./canonical.js";
import { trimCopies } from "./copies.js";
import { unchecked } from "./form-state.js";
import { dispatch, readForm, storedPhase, writesOf } from "./forms.js";
import { isRehearsing } from "./phase.js";
import { postponePhotos, sendPhotos, waitingPhotos } from "./photo-queue.js";
import { get, send } from "./server.js";
import { signedOut } from "./session.js";
import { askStatus, currentPhase } from "./status.js";
import { ownEntry, verdict } from "./verdict.js";
import { withPhotosFollowing } from "./writes.js";

/**
 * @import { Problem, Write } from "./form-state.js"
 * @typedef {{username: string, token: string}} Account
 * @typedef {"done" | "later" | "sign-in"} End
 */

export const FORMS_LOCK = "rakit-entri-drain";
export const PHOTOS_LOCK = "rakit-entri-foto";

/** @type {(username: string) => Promise<import("./form-state.js").Work[]>} */
const waitingWork = async (username) => [...(await writesOf(username)).filter(({ state }) => state !== "refused"), ...(await waitingPhotos(username))];

/**
 * The number of forms, and of sets of photos, that need only a network.
 * @type {(username: string) => Promise<number>}
 */
export const waitingCount = async (username) => (await waitingWork(username)).length;

/**
 * Cancels the backoff of an account's forms and photos.
 * @param {string} username
 */
export async function hurry(username) {
  for (const work of await waitingWork(username)) await dispatch(work, { type: "hurried", now: Date.now() });
}

/**
 * Sends each write that is due. Returns whether one of them got its outcome.
 * @param {Account} account
 */
export async function sendForms({ username, token }) {
  if (!(await writesOf(username)).some(isDue)) return false;
  // A second reading has no rehearsal mark for the server to refuse, so check the status first.
  const unsure = isRehearsing(await currentPhase()) && !(await askStatus(token));
  let hasOutcome = false;
  for (const write of (await writesOf(username)).filter(isDue)) {
    const isHeldBack = write.kind === "review" ? unsure && (await later(write)) : write.base_revision > 0 && (await heldBack(write, token));
    const end = isHeldBack || (await sendOne(write, token));
    hasOutcome ||= end === "done";
    if (end !== "sign-in") continue;
    await signedOut(token);
    break;
  }
  return hasOutcome;
}

/** @param {Account} account */
export async function sendWaitingPhotos({ username, token }) {
  const due = async () => (await waitingPhotos(username)).filter(({ photos }) => (photos.not_before ?? 0) <= Date.now());
  if ((await due()).length === 0) return;
  // Photos have no such mark either, and their form may belong to a rehearsal unknown to this phone.
  const answered = await askStatus(token);
  const { origin } = await storedPhase();
  for (const record of await due()) {
    const end = answered && !unchecked(record, origin) ? await sendPhotos(record, token) : await postponePhotos(record);
    if (end === "sign-in") return signedOut(token);
  }
}

/** @type {(write: Write) => boolean} */
const isDue = ({ state, not_before }) => state !== "refused" && not_before <= Date.now();

/** @type {(write: Write, retryAfterMs?: number) => Promise<End>} */
async function later(write, retryAfterMs) {
  await dispatch(write, { type: "postponed", write, failure: failure(retryAfterMs) });
  return "later";
}

/** @type {(write: Write, problem: Problem) => Promise<End>} */
async function refused(write, problem) {
  await dispatch(write, { type: "refused", write, problem });
  return "done";
}

/** @type {(write: Write, outcome: import("./step-write.js").Outcome) => Promise<End>} */
async function accept(write, outcome) {
  await dispatch(write, { type: "accepted", write, outcome, host: location.host, now: Date.now() });
  await trimCopies();
  return "done";
}

/**
 * Holds a correction back unless its revision still names the form that the officer saw. After a restore, that number may
 * belong to another form. Returns nothing if the correction may go.
 * @param {Write} write
 * @param {string} token
 */
async function heldBack(write, token) {
  if (!(await askStatus(token))) return later(write);
  const { origin } = await storedPhase();
  if (!origin || origin.startsWith("1 ")) return undefined;
  if ((await readForm(write)).receipts.some((record) => !record.lost && unchecked(record, origin))) return later(write);
  const answer = await get(`/stations/${write.station}/${write.contest}`, token);
  // The write itself gets the reason for a 404.
  if (answer?.status === 404) return undefined;
  if (!answer?.body?.history) return later(write, answer?.retryAfterMs);
  const { revision, form, history } = answer.body;
  // The base came from a receipt of this phone, or from a page like this one.
  const isBase = [history.at(-1)?.digest, await digestOf(form)].includes(write.base_digest);
  // At a higher revision, the server refuses the write or replays its answer.
  const fits = revision > write.base_revision || (revision === write.base_revision && isBase);
  return fits ? undefined : refused(write, { code: "stale-revision" });
}

/** @type {(queued: Write, token: string) => Promise<End>} */
async function sendOne(queued, token) {
  const current = await withPhotosFollowing(queued);
  const { write } = await dispatch(current, { type: "sending", write: current });
  if (write?.state !== "sent" || write.key !== current.key) return "done";
  const answer = await send(write.method, write.path, token, { ...write.precondition, "Idempotency-Key": write.key }, write.body);
  const end = verdict(write, answer);
  if (!answer) return later(write);
  if (end.next === "accepted") {
    const { receipt, state, flags, differences } = answer.body;
    return accept(write, { receipt, state, flags: flags ?? [], differences: differences ?? null });
  }
  if (end.next === "stale") return stale(write, end, answer.body, token);
  if (end.next === "sign-in") return "sign-in";
  // The server has lost the photos that release 0.5.0 uploaded first, and stored nothing. They follow the next attempt.
  if (end.next === "photos") await dispatch(write, { type: "not-stored", write });
  return end.next === "refused" ? refused(write, answer.body) : later(write, end.retryAfterMs);
}

/**
 * Handles a 412. The history shows whether the stored form is another one, or this write with an expired key.
 * @param {Write} write
 * @param {{own?: boolean}} end
 * @param {Problem} problem
 * @param {string} token
 */
async function stale(write, end, problem, token) {
  const answer = await get(`/stations/${write.station}/${write.contest}`, token);
  const page = answer?.body;
  if (!page?.history) return answer === null || end.own || answer.status >= 500 ? later(write, answer?.retryAfterMs) : refused(write, problem);
  const entry = ownEntry(write, end, page);
  if (!entry) return refused(write, problem);
  const { contest, station, digest } = write;
  const receipt = { contest, station, revision: entry.revision, index: entry.index, at: entry.at, digest };
  const isNewest = page.revision === entry.revision;
  return accept(write, { receipt, state: isNewest ? page.state : "reported", flags: isNewest ? page.flags : [], late: true });
}
