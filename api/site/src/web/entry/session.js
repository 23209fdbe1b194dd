// The signed-in account. Invariant: drafts and queue survive the loss of the session.

import { changed } from "./bus.js";
import { keyOf } from "./canonical.js";
import { get, load, send } from "./server.js";
import { read, remove, transact, write } from "./store.js";

const ID = "session";
const ATTEMPT = "attempt";

/**
 * {username, role, scope, token, expires_at, signed_in_by, sms, unchecked}; token is null once the server refuses it, and
 * `unchecked` lasts until its first status. Null before the first sign-in.
 */
export async function session() {
  return (await read("meta", ID)) ?? null;
}

/** The idempotency key of the sign-in. If the response is lost, only this phone can use the one-time code again. */
async function attempt() {
  const kept = await read("meta", ATTEMPT);
  if (kept) return kept.key;
  const key = crypto.randomUUID();
  await write("meta", { id: ATTEMPT, key });
  return key;
}

/** Signs in with {username, code} or {username, password[, totp]}. Returns the server's response, or null. */
export async function signIn(credential) {
  const headers = { "Idempotency-Key": await attempt() };
  const answer = await send("POST", "/api/v1/session?app=entry", null, headers, JSON.stringify(credential));
  if (answer?.status === 201 && answer.body?.token) {
    const { token, expires_at, account } = answer.body;
    await write("meta", { id: ID, ...account, token, expires_at, signed_in_by: credential.code ? "code" : "password", unchecked: true });
    await remove("meta", ATTEMPT);
    changed();
  }
  return answer;
}

/** Updates the session of a token, unless a newer session exists. */
async function amend(token, change) {
  await transact(["meta"], async ({ meta }) => {
    const now = await meta.get(ID);
    if (now?.token === token) await meta.put({ ...now, ...change });
  });
  changed();
}

/** Records that the phone has applied a status of this session. */
export async function noteStatus(token) {
  if ((await session())?.unchecked) await amend(token, { unchecked: false });
}

/** Clears a refused token. */
export function signedOut(token) {
  return amend(token, { token: null });
}

/** Refreshes an officer's numbers and key for SMS. Any answer but 200 changes nothing. */
export async function askSms() {
  const now = await session();
  const answer = now?.role === "officer" && now.token && navigator.onLine && (await get("/me/sms", now.token));
  if (answer?.status === 200 && answer.body) await amend(now.token, { sms: answer.body.key && answer.body });
}

/** Adds the module for SMS to this release's files on the phone. The service worker then does so for later releases. */
export async function keepSmsModule() {
  if (!(await session())?.sms) return;
  const path = new URL("sms.js", import.meta.url).pathname;
  const store = await caches.open(`entri-${path.split("/")[2]}`);
  if (!(await store.match(path))) await store.add(path);
}

/** The module for SMS; null without a key, or if it cannot be loaded. It is not part of a first visit. */
export async function smsModule() {
  return (await session())?.sms && load("sms").catch(() => null);
}

/** Signs out locally. It does not wait for the server, which ends the session if it gets the request. */
export async function signOut() {
  const now = await session();
  await remove("meta", ID);
  changed();
  if (!now?.token) return;
  const key = await keyOf({ sign_out: now.token });
  void send("DELETE", "/api/v1/session", now.token, { "Idempotency-Key": key }, null);
}
