// A cache of the server's responses, for offline use.

import { noteChanges } from "./copies.js";
import { session, signedOut } from "./session.js";
import { get } from "./server.js";
import { read, write } from "./store.js";

const STATIONS_MAX = 1000;
/** Maximum pages fetched of a list; enough for any district. */
const PAGES_MAX = 10;

/** The account's cached {value, at}, or null. */
async function kept(account, path) {
  return (await read("answers", `${account}|${path}`)) ?? null;
}

/** Fetches all pages of a response. */
async function whole(path, token) {
  const answer = await get(path, token);
  for (let page = 1; answer?.body?.next && page < PAGES_MAX; page += 1) {
    const more = await get(`${path}&next=${encodeURIComponent(answer.body.next)}`, token);
    if (more?.status !== 200 || !more.body) return more;
    answer.body = { stations: [...answer.body.stations, ...more.body.stations], next: more.body.next };
  }
  return answer;
}

/** Fetches and caches; null on failure. */
async function asked(now, path) {
  if (!now?.token) return null;
  const answer = await whole(path, now.token);
  if (answer?.status === 401) await signedOut(now.token);
  if (answer?.status !== 200 || !answer.body) return null;
  const answered = { id: `${now.username}|${path}`, value: answer.body, at: Date.now() };
  // Use the response even if caching it fails.
  await write("answers", answered).catch((error) => console.warn("answer", error));
  if (answer.body.history) await noteChanges(now.username, answer.body).catch((error) => console.warn("changes", error));
  return answered;
}

/** Cache first, refreshed in the background. For data that seldom changes. */
async function settledOf(path) {
  const now = await session();
  if (!now) return null;
  const old = await kept(now.username, path);
  const fresh = asked(now, path);
  return (old ?? (await fresh))?.value ?? null;
}

/** Network first, then the cache: {value, at, fresh}. */
async function latestOf(path) {
  const now = await session();
  if (!now) return null;
  const fresh = await asked(now, path);
  if (fresh) return { ...fresh, fresh: true };
  const old = await kept(now.username, path);
  return old && { ...old, fresh: false };
}

async function keptOf(path) {
  const now = await session();
  return now && (await kept(now.username, path));
}

/** Releases before 0.3.0 cached all contests in one response. An updated phone uses that while offline. */
async function contestsOfEarlierRelease() {
  return (await keptOf("/contests"))?.value.contests ?? [];
}

/** The ballots in an account's scope: [{id, name, label}]. `id` names a contest, or an election where the scope has several. */
export async function ballots(scope, fresh) {
  const answer = await (fresh ? latestOf : keptOf)(`/ballots/${scope}`);
  if (answer) return answer.value.ballots;
  const held = ({ regions }) => regions.some((region) => region === "0" || scope.startsWith(region));
  return (await contestsOfEarlierRelease()).filter(held).map(({ id, name }) => ({ id, name, label: name }));
}

export async function contest(id) {
  return (await settledOf(`/contests/${id}`)) ?? (await contestsOfEarlierRelease()).find((one) => one.id === id) ?? null;
}

const stationsPath = (id) => `/me/stations?contest=${encodeURIComponent(id)}&limit=${STATIONS_MAX}`;

/** {stations, next} of an account in a contest or else in its election, from the phone only. */
export async function stationsKept(id) {
  const election = (await keptOf(`/contests/${id}`))?.value.election;
  const lists = await Promise.all([id, election].filter(Boolean).map((one) => keptOf(stationsPath(one))));
  return lists.filter(Boolean).sort((left, right) => right.at - left.at)[0] ?? null;
}

export function stationsLatest(id) {
  return latestOf(stationsPath(id));
}

const numbersPath = (id, station) => `/stations/${station}/${id}`;

/** The newest form of a station that this phone knows of: {value: {state, revision, form}, at, fresh}. */
export function numbersLatest(id, station) {
  return latestOf(numbersPath(id, station));
}

export function numbersKept(id, station) {
  return keptOf(numbersPath(id, station));
}

/** A station's details. Without them it returns the code alone, which is enough to fill in the form. */
export async function station(code) {
  return (await settledOf(`/stations/${code}`)) ?? { code, number: Number(code.slice(10)), name: null, kind: null, registered: null, path: [] };
}

/** Prefetches the data for filling in these forms offline. */
export async function prepare(tasks, reads) {
  for (const id of new Set(tasks.map((task) => task.contest))) await contest(id);
  for (const { contest: id, code, revision } of tasks) {
    if (!(await keptOf(`/stations/${code}`))) await settledOf(`/stations/${code}`);
    const known = reads ? await numbersKept(id, code) : null;
    if (reads && (known?.value.revision ?? 0) !== revision) await numbersLatest(id, code);
  }
}
