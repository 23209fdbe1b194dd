// Sends what waits. One tab at a time, each write until the server has proved what became of it.

import { LONGEST_MS, waitMs } from "./backoff.js";
import { changed, onChange } from "./bus.js";
import { hurryPhotos, postponePhotos, sendPhotos, waitingPhotos } from "./photo-queue.js";
import { named, uploaded } from "./photos.js";
import { fetchProof, waitingProofs } from "./proofs.js";
import { accept, queueOf, sealed, update } from "./queue.js";
import { askRehearsal, rehearsal } from "./rehearsal.js";
import { get, send } from "./server.js";
import { session, signedOut } from "./session.js";
import { ownEntry, verdict } from "./verdict.js";

/** How often photos of one write may be sent again because the server no longer knows them, in one go. */
const PHOTO_ROUNDS_MAX = 3;

let timer = null;

/** Runs alone among all tabs; another tab that is at it already will do it. */
async function alone(lock, work) {
  // Without locks two tabs may both send: with the same key, so that it still takes effect once.
  if (!navigator.locks) return work();
  return navigator.locks.request(lock, { ifAvailable: true }, (held) => (held ? work() : undefined));
}

/** Makes `work(forced)` run once at a time, and once more if somebody asked meanwhile. */
function lane(lock, work) {
  let running = false;
  /** Whether somebody asked while this was at work, and how firmly; null when nobody did. */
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

async function later(item, retryAfterMs, why) {
  const failures = item.failures + 1;
  const now = Date.now();
  await update(item, { failures, asked_until: now + retryAfterMs, not_before: now + waitMs(failures, retryAfterMs), why });
  return "later";
}

async function refused(item, problem) {
  await update(item, { state: "refused", problem });
  return "done";
}

/** Another form is there, or our own, taken so long ago that its key is forgotten: the history tells. */
async function stale(item, end, problem, token) {
  const answer = await get(`/stations/${item.station}/${item.contest}`, token);
  if (!answer?.body?.history) return answer === null || end.own || answer.status >= 500 ? later(item, answer?.retryAfterMs ?? 0, "server") : refused(item, problem);
  const entry = ownEntry(item, end, answer.body);
  if (!entry) return refused(item, problem);
  const { contest, station, digest } = item;
  const receipt = { contest, station, revision: entry.revision, index: entry.index, at: entry.at, digest };
  const newest = answer.body.revision === entry.revision;
  await accept(item, receipt, { state: newest ? answer.body.state : "reported", flags: newest ? answer.body.flags : [], late: true });
  return "done";
}

async function photosForgotten(item) {
  await Promise.all(item.photos.map((id) => named(id, null)));
}

/** Whether a write has to upload its photos first. */
const uploadsFirst = (item) => item.photos.length > 0 && !item.photos_follow;

/** Sends one write. Answers done, later or sign-in. */
async function sendOne(item, token, rounds = 0) {
  let ready = item;
  if (uploadsFirst(item)) {
    const result = await uploaded(item.photos, token, (progress) => update(item, { progress }));
    if (result.end === "sign-in") return "sign-in";
    if (result.end === "again") return later(item, result.retryAfterMs, result.problem?.code ?? "photos");
    if (result.end === "refused") return refused(item, { ...result.problem, photo: result.photo });
    // Other names are another content, and that has another key.
    ready = await update(item, { ...(await sealed(item, result.names)), progress: null });
    if (!ready) return "done";
  }
  ready = await update(ready, { state: "sent", why: null });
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
  if (end.next === "photos") {
    await photosForgotten(ready);
    // Refused at the door, so nothing was stored and it may change again.
    const back = await update(ready, { state: "saved" });
    return back && rounds < PHOTO_ROUNDS_MAX ? sendOne(back, token, rounds + 1) : later(back ?? ready, 0, "photos");
  }
  return end.next === "refused" ? refused(ready, answer.body) : later(ready, end.retryAfterMs, answer === null ? "silence" : "server");
}

/** Sends the writes that upload photos first, or the others. */
async function drainForms(forced, uploads) {
  const now = await session();
  // Another account's writes wait for that account. A phone that knows to be without network does not even try, so that
  // what never left it is not told as sent.
  if (!now?.token || !(forced || navigator.onLine)) return;
  const waiting = async () => (await queueOf(now.username)).filter((item) => uploadsFirst(item) === uploads);
  if (uploads && (await waiting()).length === 0) return;
  // A second reading has no mark that the server could refuse, so the phone asks first.
  const unsure = (await rehearsal()).since && !(await askRehearsal(now.token));
  for (const item of await waiting()) {
    if ((unsure && item.kind === "review") || item.state === "refused" || item.not_before > Date.now()) continue;
    if ((await sendOne(item, now.token)) === "sign-in") {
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
  // Photos have no mark either, and their form may have entered a rehearsal that this phone has not heard of.
  const answered = await askRehearsal(now.token);
  for (const record of await due()) {
    const end = answered ? await sendPhotos(record, now.token) : await postponePhotos(record);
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

const formLane = lane("rakit-entri-drain", (forced) => drainForms(forced, false));
// An upload can take minutes, and other forms must not wait for it.
const uploadLane = lane("rakit-entri-unggah", (forced) => drainForms(forced, true));
const photoLane = lane("rakit-entri-foto", drainPhotos);
const proofLane = lane("rakit-entri-bukti", drainProofs);

/** Sets the timer for the next write that waits. Without a database there is none: the next event tries again. */
async function plan() {
  try {
    await setTimer();
  } catch (error) {
    console.warn("plan", error);
  }
}

async function setTimer() {
  clearTimeout(timer);
  const now = await session();
  // Without network there is nothing to wake up for; the browser says when there is one.
  if (!now?.token || !navigator.onLine) return;
  const waiting = (await queueOf(now.username)).filter((item) => item.state !== "refused");
  waiting.push(...(await waitingPhotos(now.username)).map((record) => record.photos));
  waiting.push(...(await waitingProofs(now.username)).map((record) => record.proof ?? { not_before: 0 }));
  if (waiting.length === 0) return;
  const next = Math.min(...waiting.map((item) => item.not_before)) - Date.now();
  timer = setTimeout(() => drain(), Math.min(Math.max(next, 1000), 5 * 60 * 1000));
}

/** Sends whatever may be sent now; `forced` by somebody who does not believe that there is no network. */
export async function drain(forced = false) {
  await formLane(forced);
  await Promise.all([uploadLane(forced), photoLane(forced), proofLane(forced)]);
}

/** Something says that waiting may be over: only what a server asked for is still waited for. */
export async function hope(forced = false) {
  try {
    const now = await session();
    for (const item of now ? await queueOf(now.username) : []) {
      const asked = item.asked_until ?? 0;
      // What lies further ahead than any server asks for was noted by a clock that has been put right since.
      if (item.not_before > Date.now()) await update(item, { not_before: asked - Date.now() > LONGEST_MS ? 0 : asked });
    }
    if (now) await hurryPhotos(now.username);
  } catch (error) {
    // Whoever pressed a button is told.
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
