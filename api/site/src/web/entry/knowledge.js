// A cache of the server's responses, for offline use.

import { dispatch, readForm, storedPhase } from "./forms.js";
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

/** Fetches; null on failure. A restore or a rehearsal's end voids an answer that is on its way. */
async function fetched(now, path) {
  if (!now?.token) return null;
  const { resets } = await storedPhase();
  const answer = await whole(path, now.token);
  if (answer?.status === 401) await signedOut(now.token);
  if (answer?.status !== 200 || !answer.body) return null;
  return resets === (await storedPhase()).resets ? answer : fetched(now, path);
}

/** Fetches and caches; null on failure. */
async function asked(now, path) {
  const answer = await fetched(now, path);
  if (!answer) return null;
  const answered = { id: `${now.username}|${path}`, value: answer.body, index: answer.index, at: Date.now() };
  // Use the response even if caching it fails.
  await write("answers", answered).catch((error) => console.warn("answer", error));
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

/** Network first, then the cache: {value, at}. */
async function latestOf(path) {
  const now = await session();
  if (!now) return null;
  return (await asked(now, path)) ?? kept(now.username, path);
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

/** A contest, from the phone only. */
export async function contestKept(id) {
  return (await keptOf(`/contests/${id}`))?.value ?? (await contestsOfEarlierRelease()).find((one) => one.id === id) ?? null;
}

/** A contest. It waits for the network if the phone lacks it. */
export function contest(id) {
  return settledOf(`/contests/${id}`);
}

const stationsPath = (id) => `/me/stations?contest=${encodeURIComponent(id)}&limit=${STATIONS_MAX}`;

/** {stations, next} of an account in a contest or else in its election, from the phone only. */
export async function stationsKept(id) {
  const election = (await keptOf(`/contests/${id}`))?.value.election;
  const lists = await Promise.all([id, election].filter(Boolean).map((one) => keptOf(stationsPath(one))));
  return lists.filter(Boolean).sort((left, right) => (right.index ?? 0) - (left.index ?? 0) || right.at - left.at)[0] ?? null;
}

export function stationsLatest(id) {
  return latestOf(stationsPath(id));
}

/** A station's line in the account's list, with the list's log index. */
export async function listedKept({ contest: id, station: code }) {
  const list = await stationsKept(id);
  const line = list?.value.stations.find((one) => one.code === code);
  return line && { ...line, index: list.index ?? 0 };
}

/** Reads a form from the server into its state. Returns whether the server answered. */
export async function refreshForm(work) {
  const before = await readForm(work);
  const answer = await fetched(await session(), `/stations/${work.station}/${work.contest}`);
  if (!answer?.body.history) return false;
  await dispatch(work, { type: "read", page: answer.body, index: answer.index, before }).catch((error) => console.warn("read", error));
  return true;
}

/** A station's details, from the phone only. Without them it returns the code alone, which is enough to fill in the form. */
export async function stationKept(code) {
  return (await keptOf(`/stations/${code}`))?.value ?? { code, number: Number(code.slice(10)), name: null, kind: null, registered: null, path: [] };
}

/** A station's details from the server; null on failure. */
export async function stationLatest(code) {
  return (await asked(await session(), `/stations/${code}`))?.value ?? null;
}

/** Prefetches the data for filling in the forms of these lines of the list offline. A reviewer must not get their numbers. */
export async function prepare(tasks, account, kind) {
  for (const id of new Set(tasks.map((task) => task.contest))) await contest(id);
  for (const { contest: id, code, state, revision } of tasks) {
    if (!(await keptOf(`/stations/${code}`))) await stationLatest(code);
    const work = { account, contest: id, station: code, kind };
    const { page, receipts } = await readForm(work);
    const known = page?.value ?? { state: receipts.length > 0 ? "unknown" : "absent", revision: 0 };
    if (kind === "report" && (known.state !== state || known.revision !== revision)) await refreshForm(work);
  }
}
