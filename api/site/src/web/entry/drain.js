// Sends the queue from one tab at a time. Retries each write until its outcome is known.

import { LONGEST_MS, waitMs } from "./backoff.js";
import { changed, onChange } from "./bus.js";
import { digestOf } from "./canonical.js";
import { unchecked } from "./copies.js";
import { hurryPhotos, postponePhotos, sendPhotos, waitingPhotos } from "./photo-queue.js";
import { fetchProof, waitingProofs } from "./proofs.js";
import { accept, queueOf, receiptsOf, receiptsOfAccount, update, withPhotosFollowing } from "./queue.js";
import { askRehearsal, origin, rehearsal } from "./rehearsal.js";
import { get, load, send } from "./server.js";
import { session, signedOut } from "./session.js";
import { ownEntry, verdict } from "./verdict.js";

let timer = null;
/** The next check of the receipts. It is due at once if the cluster's origin is not that of the last check. */
const check = { origin: null, not_before: 0, asked_until: 0, failures: 0 };

/** Runs `work` under a lock shared by all tabs. Skips it if another tab has the lock. */
async function alone(lock, work) {
  // Without locks two tabs may both send. They use the same key, so the write takes effect once.
  if (!navigator.locks) return work();
  return navigator.locks.request(lock, { ifAvailable: true }, (held) => (held ? work() : undefined));
}

/** Runs `work(forced)` one call at a time. Calls during a run cause one more run. */
function lane(lock, work) {
  let running = false;
  /** Null if no call came during the run; otherwise whether one was forced. */
  let again = null;
  return async function run(forced) {
    if (running) {
      again = again || forced;
      return;
    }
    running = true;
    try {
      await alone(lock, () => work(forced));
    } catch (error) {
      console.warn(lock, error);
    } finally {
      running = false;
    }
    if (again === null) return plan();
    const firmly = again;
    again = null;
    return run(firmly);
  };
}

async function later(item, retryAfterMs) {
  const failures = item.failures + 1;
  const now = Date.now();
  await update(item, { failures, asked_until: now + retryAfterMs, not_before: now + waitMs(failures, retryAfterMs) });
  return "later";
}

async function refused(item, problem) {
  await update(item, { state: "refused", problem });
  return "done";
}

/** Handles a 412. The history shows whether the stored form is another one, or this write with an expired key. */
async function stale(item, end, problem, token) {
  const answer = await get(`/stations/${item.station}/${item.contest}`, token);
  if (!answer?.body?.history) return answer === null || end.own || answer.status >= 500 ? later(item, answer?.retryAfterMs ?? 0) : refused(item, problem);
  const entry = ownEntry(item, end, answer.body);
  if (!entry) return refused(item, problem);
  const { contest, station, digest } = item;
  const receipt = { contest, station, revision: entry.revision, index: entry.index, at: entry.at, digest };
  const newest = answer.body.revision === entry.revision;
  await accept(item, receipt, { state: newest ? answer.body.state : "reported", flags: newest ? answer.body.flags : [], late: true });
  return "done";
}

/**
 * Holds a correction back unless its revision still names the form that the officer saw. After a restore, that number may
 * belong to another form. Returns nothing if the correction may go.
 */
async function heldBack(item, token) {
  if (!(await askRehearsal(token))) return later(item, 0);
  const here = await origin();
  if (!here || here.startsWith("1 ")) return undefined;
  if ((await receiptsOf(item)).some((record) => !record.lost && unchecked(record, here))) return later(item, 0);
  const answer = await get(`/stations/${item.station}/${item.contest}`, token);
  // The write itself gets the reason for a 404.
  if (answer?.status === 404) return undefined;
  if (!answer?.body?.history) return later(item, answer?.retryAfterMs ?? 0);
  const { revision, form, history } = answer.body;
  // The base came from a receipt of this phone, or from a page like this one.
  const isBase = [history.at(-1)?.digest, await digestOf(form)].includes(item.base_digest);
  // At a higher revision, the server refuses the write or replays its answer.
  const fits = revision > item.base_revision || (revision === item.base_revision && isBase);
  return fits ? undefined : refused(item, { code: "stale-revision" });
}

/** Sends one write. Returns done, later or sign-in. */
async function sendOne(item, token) {
  const current = await withPhotosFollowing(item);
  const ready = current && (await update(current, { state: "sent" }));
  if (!ready) return "done";
  const headers = { ...ready.precondition, "Idempotency-Key": ready.key };
  const answer = await send(ready.method, ready.path, token, headers, ready.body);
  const end = verdict(ready, answer);
  if (end.next === "accepted") {
    const { receipt, state, flags, differences } = answer.body;
    await accept(ready, receipt, { state, flags: flags ?? [], differences: differences ?? null });
    return "done";
  }
  if (end.next === "stale") return stale(ready, end, answer.body, token);
  if (end.next === "sign-in") return "sign-in";
  // The server has lost the photos that an older app uploaded first, and stored nothing. They follow the next attempt.
  if (end.next === "photos") await update(ready, { state: "saved" });
  return end.next === "refused" ? refused(ready, answer.body) : later(ready, end.retryAfterMs ?? 0);
}

async function drainForms(forced) {
  const now = await session();
  // Another account's writes wait for that account. An offline phone does not try, so that a write which never left it
  // is not shown as sent.
  if (!now?.token || !(forced || navigator.onLine)) return;
  // A second reading has no rehearsal mark for the server to refuse, so check the status first.
  const unsure = (await rehearsal()).since && !(await askRehearsal(now.token));
  for (const item of await queueOf(now.username)) {
    if ((unsure && item.kind === "review") || item.state === "refused" || item.not_before > Date.now()) continue;
    if (item.kind === "report" && item.base_revision > 0 && (await heldBack(item, now.token))) continue;
    const end = await sendOne(item, now.token);
    // The status after a write shows whether its receipt is a rehearsal's.
    if (end === "done") check.not_before = check.asked_until;
    if (end === "sign-in") {
      await signedOut(now.token);
      return;
    }
  }
}

async function drainPhotos(forced) {
  const now = await session();
  if (!now?.token || !(forced || navigator.onLine)) return;
  const due = async () => (await waitingPhotos(now.username)).filter((record) => record.photos.not_before <= Date.now());
  if ((await due()).length === 0) return;
  // Photos have no such mark either, and their form may belong to a rehearsal unknown to this phone.
  const answered = await askRehearsal(now.token);
  const here = await origin();
  for (const record of await due()) {
    const end = answered && !unchecked(record, here) ? await sendPhotos(record, now.token) : await postponePhotos(record);
    if (end === "sign-in") return signedOut(now.token);
  }
}

async function drainProofs(forced) {
  const now = await session();
  if (!now?.token || !(forced || navigator.onLine)) return;
  for (const record of await waitingProofs(now.username)) {
    const leftMs = (record.proof?.not_before ?? 0) - Date.now();
    // A wait longer than any backoff was stored while the clock was wrong.
    if ((forced || leftMs <= 0 || leftMs > 2 * LONGEST_MS) && !(await fetchProof(record))) return;
  }
}

async function nextCheck() {
  return (await origin()) === check.origin ? check : { not_before: 0 };
}

/** Asks for the cluster's epoch, and checks the receipts of earlier ones. Returns nothing if that is done, or else a delay. */
async function checkReceipts(now) {
  const answered = await askRehearsal(now.token);
  check.origin = await origin();
  if (!answered) return 0;
  if (!(await receiptsOfAccount(now.username)).some((record) => unchecked(record, check.origin))) return undefined;
  return (await load("resend")).resendLost(now);
}

async function drainReceipts(forced) {
  const now = await session();
  if (!now?.token || !(forced || navigator.onLine) || (await nextCheck()).not_before > Date.now()) return;
  if ((await receiptsOfAccount(now.username)).length === 0) return;
  // A write that is accepted meanwhile resets this, and so gets a check of its own.
  check.not_before = Date.now() + LONGEST_MS;
  const retryAfterMs = await checkReceipts(now).catch((error) => {
    console.warn("receipts", error);
    return 0;
  });
  check.failures = retryAfterMs === undefined ? 0 : check.failures + 1;
  check.asked_until = retryAfterMs ? Date.now() + retryAfterMs : 0;
  if (check.failures > 0) check.not_before = Date.now() + waitMs(check.failures, retryAfterMs);
}

const formLane = lane("rakit-entri-drain", drainForms);
const photoLane = lane("rakit-entri-foto", drainPhotos);
const proofLane = lane("rakit-entri-bukti", drainProofs);
const receiptLane = lane("rakit-entri-pulih", drainReceipts);

/** Sets the timer for the next retry. If the database fails, the next event tries again. */
async function plan() {
  try {
    await setTimer();
  } catch (error) {
    console.warn("plan", error);
  }
}

async function setTimer() {
  const now = await session();
  // Offline, no timer is needed: the `online` event starts the next attempt.
  if (!now?.token || !navigator.onLine) return;
  const waiting = (await queueOf(now.username)).filter((item) => item.state !== "refused");
  waiting.push(...(await waitingPhotos(now.username)).map((record) => record.photos));
  waiting.push(...(await waitingProofs(now.username)).map((record) => record.proof ?? { not_before: 0 }));
  // An app in the foreground notices a restore by itself.
  if (document.visibilityState === "visible" && (await receiptsOfAccount(now.username)).length > 0) waiting.push(await nextCheck());
  clearTimeout(timer);
  if (waiting.length === 0) return;
  const next = Math.min(...waiting.map((item) => item.not_before)) - Date.now();
  timer = setTimeout(() => drain(), Math.min(Math.max(next, 1000), 5 * 60 * 1000));
}

/** Sends all that is due. With `forced`, it tries even if the browser reports no network. */
export async function drain(forced = false) {
  await formLane(forced);
  await Promise.all([photoLane(forced), proofLane(forced), receiptLane(forced)]);
}

/** Cancels the backoff and sends. A server's Retry-After still applies. */
export async function hope(forced = false) {
  check.not_before = check.asked_until - Date.now() > LONGEST_MS ? 0 : check.asked_until;
  try {
    const now = await session();
    for (const item of now ? await queueOf(now.username) : []) {
      const asked = item.asked_until ?? 0;
      // A wait longer than any Retry-After was stored while the clock was wrong.
      if (item.not_before > Date.now()) await update(item, { not_before: asked - Date.now() > LONGEST_MS ? 0 : asked });
    }
    if (now) await hurryPhotos(now.username);
  } catch (error) {
    // The button shows the error.
    if (forced) throw error;
    console.warn("hope", error);
  }
  await drain(forced);
}

/** Starts draining for the life of the page. */
export function start() {
  addEventListener("online", () => hope());
  document.addEventListener("visibilitychange", () => {
    if (document.visibilityState === "visible") hope();
  });
  onChange(plan);
  hope().finally(changed);
}
