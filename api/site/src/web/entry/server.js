// Calls to the server, with a deadline. A missing response is distinct from an error.

import { retryAfterMs } from "./backoff.js";
import { noteServerTime } from "./clock.js";

const READ_MS_MAX = 12_000;
const WRITE_MS_MAX = 25_000;
const UPLOAD_MS_MAX = 180_000;
/** After this long without a response, a repeatable call is also sent over a second connection. */
const SECOND_TRY_MS = 3000;
/** The upload nodes are skipped for `SKIP_MS` once the app's own host has taken this many photos in a row instead. */
const FALLBACKS_MIN = 2;
const SKIP_MS = 10 * 60 * 1000;

let answered = null;
/** Browsers keep separate connections for requests with and without credentials. This chooses the one that last worked. */
let usual = "omit";
let fallbacks = 0;
let skipUntil = 0;
const modules = {};
const attempts = {};

/** Whether the server answered the last call; null before the first. */
export function reached() {
  return answered;
}

async function bodyOf(response, wantsText, wantsFile) {
  const type = response.headers.get("Content-Type") ?? "";
  if (wantsFile && response.ok) return response.blob();
  const plain = response.ok && type.startsWith("text/plain");
  if (!type.includes("json") && !(plain && wantsText)) return null;
  try {
    return await (plain ? response.text() : response.json());
  } catch {
    return undefined;
  }
}

/**
 * Fetches over the connection that last worked, and after a pause also over the other. A browser needs up to 20 s to give
 * up a connection to a machine without power. A new connection reaches another machine.
 * @param {string} path
 * @param {RequestInit} options
 * @returns {Promise<Response>}
 */
function fetchEither(path, options) {
  const credentials = usual === "omit" ? "same-origin" : "omit";
  let timer;
  return new Promise((resolve, reject) => {
    fetch(path, options).then(resolve, reject);
    // With the cache, the second request would wait for the first.
    timer = setTimeout(() => fetch(path, { ...options, credentials, cache: "no-store" }).then((response) => {
      usual = credentials;
      resolve(response);
    }, () => {}), SECOND_TRY_MS);
  }).finally(() => clearTimeout(timer));
}

/** Returns {status, body, retryAfterMs, index}, or null without a response. The outcome is then unknown. */
async function ask(path, options, deadlineMs, wantsFile = false) {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), deadlineMs);
  try {
    const needsCookie = path.includes("?app=");
    const repeatable = !needsCookie && (!options.method || options.headers["Idempotency-Key"]);
    const all = { cache: "no-store", ...options, signal: abort.signal, credentials: needsCookie ? "same-origin" : usual, redirect: "error" };
    const response = await (repeatable ? fetchEither(path, all) : fetch(path, all));
    noteServerTime(response.headers.get("Date"));
    const body = await bodyOf(response, path.startsWith("/log/"), wantsFile);
    // A truncated body counts as none.
    answered = body !== undefined;
    if (!answered) return null;
    return { status: response.status, body, retryAfterMs: retryAfterMs(response.headers.get("Retry-After")), index: Number(response.headers.get("Rakit-Index")) || undefined };
  } catch {
    answered = false;
    return null;
  } finally {
    clearTimeout(timer);
    // Ends the slower of two requests.
    abort.abort();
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

/** A stored photo. The body is a Blob. */
export function getPhoto(hash, token) {
  return ask(`/api/v1/attachments/${hash}`, { headers: bearer(token), cache: "default" }, UPLOAD_MS_MAX, true);
}

/** A text file of the transparency log. In a private count, a proof needs the token. */
export function getLog(path, token) {
  return ask(`/log${path}`, { headers: bearer(token) }, READ_MS_MAX);
}

/** A call that may change something. `text` is the exact body. */
export function send(method, path, token, headers, text) {
  const all = { ...bearer(token), ...headers };
  if (text !== null) all["Content-Type"] = "application/json";
  return ask(path, { method, headers: all, body: text }, WRITE_MS_MAX);
}

/** Whether a node took the photo, refused it, or is busy. The load of busy upload nodes must not move to the voters. */
function nodeWorks(answer) {
  const { sha256, code } = answer?.body ?? {};
  return Boolean(sha256 || code === "overloaded" || (code && [400, 413, 415, 422].includes(answer.status)));
}

/** The address of the upload nodes, or "". A worker has no page, and gets it in its URL. */
export function uploadOrigin() {
  return (globalThis.document ? document.querySelector("meta[name=unggah]")?.content : new URL(location.href).searchParams.get("unggah")) ?? "";
}

/** Uploads to the upload nodes if the page names their address. If they fail, it uploads to the app's own host. */
export async function upload(token, blob) {
  // With "no-store", Chrome would repeat the CORS preflight for each photo.
  const options = { method: "POST", headers: { ...bearer(token), "Content-Type": blob.type }, body: blob, cache: "default" };
  const post = (origin) => ask(`${origin}/api/v1/attachments`, options, UPLOAD_MS_MAX);
  const origin = performance.now() >= skipUntil && uploadOrigin();
  const first = origin ? await post(origin) : null;
  const answer = nodeWorks(first) ? first : await post("");
  // One fallback proves nothing, because the phone's own link may have failed.
  fallbacks = answer !== first && answer?.body?.sha256 ? fallbacks + 1 : 0;
  if (fallbacks < FALLBACKS_MIN) skipUntil = 0;
  else if (origin) skipUntil = performance.now() + SKIP_MS;
  return answer;
}

/** A module that is not part of a first visit. Rejects without a network, and if the server has another release. */
export async function load(name) {
  attempts[name] = (attempts[name] ?? 0) + 1;
  // Browsers remember a failed import, so each attempt has its own address.
  return (modules[name] ??= await import(`./${name}.js?${attempts[name]}`));
}
