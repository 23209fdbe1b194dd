// Requests to the server: same host, with a deadline. The last results are cached for offline use.
// Invariant: the cache is bounded and holds only regions' sums and ballots, never a station or a query.

import { retryAfterMs } from "./backoff.js";
import { choose, commonRegion } from "./kiosk-sheet.js";
import { home, setTop, shownRegion } from "./kiosk-settings.js";

const DEADLINE_MS = 8_000;
const STORE = "kios-hasil";
const CATALOG = "/catalog/0";
const KEPT_MAX = 100;
/** How long master data is used before it is revalidated. An unchanged response costs a 304. */
export const MASTER_DATA_MS = 60_000;

/** The node's headers from its last response. */
export const heard = { node: null, index: null, leaderAgeMs: null, at: null };

function hear(headers) {
  const age = headers.get("Rakit-Leader-Age-Ms");
  Object.assign(heard, { node: headers.get("Rakit-Node"), index: headers.get("Rakit-Index"), leaderAgeMs: age === null ? null : Number(age), at: Date.now() });
}

async function store() {
  return "caches" in globalThis ? caches.open(STORE) : null;
}

async function keepCopy(path, response) {
  const kept = await store();
  // Skip an unchanged response, to spare the kiosk's cheap disk.
  const same = (await kept?.match(path, { ignoreVary: true }))?.headers.get("ETag") ?? null;
  if (!kept || (same !== null && same === response.headers.get("ETag"))) return;
  await kept.put(path, response);
  const first = shownRegion(home());
  const atHome = (await keptCopy(`/api/v1/ballots/${first}`))?.ballots ?? [];
  const needed = ({ url }) => url.endsWith(`/${first}`) || url.endsWith(CATALOG) || atHome.some(({ id, election }) => [id, election].some((one) => url.endsWith(`/contests/${one}`)));
  const others = (await kept.keys()).filter((one) => !needed(one));
  await Promise.all(others.slice(0, Math.max(0, others.length - KEPT_MAX)).map((one) => kept.delete(one)));
}

export async function keptCount() {
  return (await (await store())?.keys())?.length ?? 0;
}

async function keptCopy(path) {
  const found = await (await store())?.match(path, { ignoreVary: true });
  return found ? found.json() : null;
}

/** Returns {status, body, lost, retryAfterMs}. Status 0 means no response; `lost` says why no fresh body came. */
async function call(path, keep, signal) {
  try {
    const response = await fetch(path, { cache: keep ? "no-cache" : "no-store", credentials: "same-origin", redirect: "error", signal });
    const copy = keep && response.ok ? response.clone() : null;
    const body = await response.json().catch(() => null);
    const busy = response.status === 429 || response.status >= 500;
    // A body that is not JSON is from a captive portal.
    if (!body && !busy) return { status: 0, body: null, lost: "network", retryAfterMs: 0 };
    hear(response.headers);
    // A full disk loses a copy and nothing else.
    if (copy) await keepCopy(path, copy).catch(() => undefined);
    return { status: response.status, body: response.ok ? body : null, lost: busy ? "busy" : null, retryAfterMs: retryAfterMs(response.headers.get("Retry-After")) };
  } catch {
    return { status: 0, body: null, lost: "network", retryAfterMs: 0 };
  }
}

/** Fetches a path below /api/v1. With `keep`, it falls back to the cached response. */
export async function ask(path, { keep = false, signal } = {}) {
  const abort = new AbortController();
  const stop = () => abort.abort();
  const timer = setTimeout(stop, DEADLINE_MS);
  signal?.addEventListener("abort", stop);
  const address = `/api/v1${path}`;
  const answer = await call(address, keep, abort.signal);
  clearTimeout(timer);
  signal?.removeEventListener("abort", stop);
  const body = keep && answer.lost ? await keptCopy(address).catch(() => null) : null;
  return body ? { ...answer, status: 200, body } : answer;
}

/** Responses that seldom change, so that a refresh fetches only the results. */
const recent = new Map();

async function askSeldom(path, options) {
  const known = recent.get(path);
  if (known && Date.now() - known.at < MASTER_DATA_MS) return known.answer;
  const answer = await ask(path, options);
  if (recent.size >= KEPT_MAX) recent.clear();
  if (options.keep && answer.body && (answer.body.ballots ?? answer.body.contests)?.length !== 0 && !answer.lost) recent.set(path, { answer, at: Date.now() });
  return answer.body ? answer : (known?.answer ?? answer);
}

/** Finds the region that holds all contests. Without a response, the last one stays. */
export async function learnTop(signal) {
  const { body } = await askSeldom(CATALOG, { keep: true, signal });
  if (body?.contests) setTop(commonRegion(body));
}

/** The contest to show at a place and those to choose from: {contest, choices}, or the {status, lost} of the failure. */
export async function contestFor({ code, contest: wanted, exact }, options) {
  const list = await askSeldom(`/ballots/${code}`, options);
  if (!list.body) return list;
  const { id, election, choices } = choose(list.body.ballots, wanted);
  if (!id) return { status: 404, lost: null, retryAfterMs: 0 };
  // A region shows the parties' totals first; its candidates are one tap further.
  const parties = options.keep && election && !exact && (await askSeldom(`/contests/${election}`, options)).body;
  if (parties?.options?.length > 0) return { contest: parties, choices, constituency: id !== election && id };
  const answer = await askSeldom(`/contests/${exact ? wanted : id}`, options);
  return answer.body ? { contest: answer.body, choices } : answer;
}
