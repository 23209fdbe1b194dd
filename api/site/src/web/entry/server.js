// Calls to the server: same host, with a deadline. A missing response is distinct from an error.

import { retryAfterMs } from "./backoff.js";
import { noteServerTime } from "./clock.js";

const READ_MS_MAX = 12_000;
const WRITE_MS_MAX = 25_000;
const UPLOAD_MS_MAX = 180_000;

let answered = null;

/** Whether the server answered the last call; null before the first. */
export function reached() {
  return answered;
}

async function bodyOf(response, wantsText) {
  const type = response.headers.get("Content-Type") ?? "";
  const plain = response.ok && type.startsWith("text/plain");
  if (!type.includes("json") && !(plain && wantsText)) return null;
  try {
    return await (plain ? response.text() : response.json());
  } catch {
    return undefined;
  }
}

/** Returns {status, body, retryAfterMs, replay}, or null without a response. The outcome is then unknown. */
async function ask(path, options, deadlineMs) {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), deadlineMs);
  try {
    const response = await fetch(path, { cache: "no-store", ...options, signal: abort.signal, credentials: "omit", redirect: "error" });
    noteServerTime(response.headers.get("Date"));
    const body = await bodyOf(response, path.startsWith("/log/"));
    // A truncated body counts as none.
    answered = body !== undefined;
    if (!answered) return null;
    return { status: response.status, body, retryAfterMs: retryAfterMs(response.headers.get("Retry-After")), replay: response.headers.get("Idempotent-Replay") === "true" };
  } catch {
    answered = false;
    return null;
  } finally {
    clearTimeout(timer);
    dispatchEvent(new Event("rakit-jaringan"));
  }
}

function bearer(token) {
  return token ? { Authorization: `Bearer ${token}` } : {};
}

export function get(path, token) {
  // Always revalidate; a 304 saves bandwidth on a slow network.
  return ask(`/api/v1${path}`, { headers: bearer(token), cache: "no-cache" }, READ_MS_MAX);
}

/** A text file of the transparency log. */
export function getLog(path) {
  return ask(`/log${path}`, {}, READ_MS_MAX);
}

/** A call that may change something. `text` is the exact body. */
export function send(method, path, token, headers, text) {
  const all = { ...bearer(token), ...headers };
  if (text !== null) all["Content-Type"] = "application/json";
  return ask(path, { method, headers: all, body: text }, WRITE_MS_MAX);
}

export function upload(token, blob) {
  return ask("/api/v1/attachments", { method: "POST", headers: { ...bearer(token), "Content-Type": blob.type }, body: blob }, UPLOAD_MS_MAX);
}
