// Decides when the page sends forms, photos and checks, from one tab at a time.

import { LONGEST_MS, waitMs } from "./backoff.js";
import { onChange } from "./bus.js";
import { unchecked } from "./form-state.js";
import { receiptsOf, storedPhase, writesOf } from "./forms.js";
import { waitingPhotos } from "./photo-queue.js";
import { fetchProof, waitingProofs } from "./proofs.js";
import { FORMS_LOCK, hurry, PHOTOS_LOCK, sendForms, sendWaitingPhotos } from "./send-forms.js";
import { load } from "./server.js";
import { session } from "./session.js";
import { askStatus } from "./status.js";

/** @import { Account } from "./send-forms.js" */

/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;
/** The next check of the status and the receipts. It is due at once if its `subject` has changed. */
const check = { subject: "", not_before: 0, asked_until: 0, failures: 0 };

/**
 * Runs `work` one call at a time, and in one tab at a time. Calls during a run cause one more run.
 * @param {string} lock
 * @param {(account: Account, forced: boolean) => Promise<unknown>} work
 * @returns {(forced: boolean) => Promise<void>}
 */
function lane(lock, work) {
  let running = false;
  /** @type {boolean | null} Null if no call came during the run; otherwise whether one was forced. */
  let again = null;
  async function attempt(/** @type {boolean} */ forced) {
    const account = await session();
    // An offline phone does not try, so that a write which never left it is not shown as sent.
    if (!account?.token || !(forced || navigator.onLine)) return;
    // Without locks two tabs may both send. They use the same key, so the write takes effect once.
    await (navigator.locks?.request(lock, { ifAvailable: true }, (held) => held && work(account, forced)) ?? work(account, forced));
  }
  return async function run(forced) {
    if (running) {
      again ||= forced;
      return;
    }
    running = true;
    await attempt(forced).catch((error) => console.warn(lock, error));
    running = false;
    if (again === null) return plan();
    const firmly = again;
    again = null;
    return run(firmly);
  };
}

const formLane = lane(FORMS_LOCK, async (account) => {
  // The status after a write shows whether its receipt is a rehearsal's.
  if (await sendForms(account)) check.not_before = check.asked_until;
});

const photoLane = lane(PHOTOS_LOCK, sendWaitingPhotos);

const proofLane = lane("rakit-entri-bukti", async ({ username, token }, forced) => {
  for (const record of await waitingProofs(username)) {
    const leftMs = (record.proof?.not_before ?? 0) - Date.now();
    // A wait longer than any backoff was stored while the clock was wrong.
    if ((forced || leftMs <= 0 || leftMs > 2 * LONGEST_MS) && !(await fetchProof(record, token))) return;
  }
});

const receiptLane = lane("rakit-entri-pulih", async (account) => {
  if ((await nextCheckAt(account.username)) > Date.now()) return;
  // A write that is accepted meanwhile resets this, and so gets a check of its own.
  check.not_before = Date.now() + LONGEST_MS;
  const retryAfterMs = await checkReceipts(account).catch((error) => {
    console.warn("receipts", error);
    return 0;
  });
  check.failures = retryAfterMs === undefined ? 0 : check.failures + 1;
  check.asked_until = retryAfterMs ? Date.now() + retryAfterMs : 0;
  if (check.failures > 0) check.not_before = Date.now() + waitMs(check.failures, retryAfterMs);
});

/**
 * The history, and the receipts that a read has put in doubt.
 * @param {string} username
 */
async function subjectOfCheck(username) {
  const missing = (await receiptsOf(username)).filter((record) => record.missing);
  return [(await storedPhase()).origin, ...missing.map(({ id }) => id)].join();
}

/** @param {string} username */
async function nextCheckAt(username) {
  return (await subjectOfCheck(username)) === check.subject ? check.not_before : 0;
}

/**
 * Asks for the cluster's history, and checks the receipts of others. Returns nothing if that is done, or else a delay.
 * @param {Account} account
 * @returns {Promise<number | undefined>}
 */
async function checkReceipts(account) {
  const answered = await askStatus(account.token);
  check.subject = await subjectOfCheck(account.username);
  if (!answered) return 0;
  const { origin } = await storedPhase();
  if (!(await receiptsOf(account.username)).some((record) => unchecked(record, origin))) return undefined;
  return (await load("resend")).resendLost(account);
}

/** Sets the timer for the next retry. If the database fails, the next event tries again. */
function plan() {
  return setTimer().catch((error) => console.warn("plan", error));
}

async function setTimer() {
  const now = await session();
  // Offline, no timer is needed: the `online` event starts the next attempt.
  if (!now?.token || !navigator.onLine) return;
  const times = [
    ...(await writesOf(now.username)).filter(({ state }) => state !== "refused"),
    ...(await waitingPhotos(now.username)).map(({ photos }) => photos),
    ...(await waitingProofs(now.username)).map((/** @type {any} */ { proof }) => proof),
  ].map((retry) => retry?.not_before ?? 0);
  // An app in the foreground notices a restore or a rehearsal's end by itself.
  if (document.visibilityState === "visible") times.push(await nextCheckAt(now.username));
  clearTimeout(timer);
  const next = Math.min(...times);
  if (next < Infinity) timer = setTimeout(() => drain(), Math.min(Math.max(next - Date.now(), 1000), LONGEST_MS));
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
    if (now) await hurry(now.username);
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
  document.addEventListener("visibilitychange", () => document.hidden || hope());
  onChange(plan);
  void hope();
}
