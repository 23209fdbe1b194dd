// The cluster's status: its epoch, and whether a rehearsal runs.
// Invariant: input from a rehearsal is not sent after its end.

import { changed } from "./bus.js";
import { clockIsWrong } from "./clock.js";
import { get } from "./server.js";
import { signedOut } from "./session.js";
import { read, transact, write } from "./store.js";

const WORK = ["drafts", "queue", "receipts", "photos"];

const stored = async () => (await read("meta", "rehearsal")) ?? { index: 0 };

/**
 * {since, index, ended, kept}: `since` is the log index at which a running rehearsal began. `kept`: see `forgetWork`.
 * The rehearsal ends when the poll day begins (`until`), also without a signal.
 */
export async function rehearsal() {
  let known = await stored();
  if (known.since && !known.passed && !clockIsWrong() && Date.now() >= Date.parse(known.until)) {
    const here = await origin();
    known = await transact(["meta", "answers", ...WORK], async (stores) => {
      const now = await stores.meta.get("rehearsal");
      if (!now.since || now.passed) return now;
      const passed = { ...now, passed: true, kept: await forgetWork(stores, here) };
      await stores.meta.put(passed);
      return passed;
    });
    changed();
  }
  return known.passed ? { ...known, since: undefined, ended: true } : known;
}

/** Names the history that a status belongs to: the epoch and its recovery, then each identifier that the cluster has had. */
export function originOf({ epoch, history, earlier_clusters = [], cluster }) {
  return [history ? `${epoch}/${history}` : epoch, ...earlier_clusters, cluster].join(" ");
}

/** The origin of the last status. */
export async function origin() {
  return (await read("meta", "origin"))?.origin;
}

/** The last known URL of the public site. */
export async function site() {
  return (await read("meta", "site"))?.url;
}

/** The last known demo notice. */
export async function demo() {
  return (await read("meta", "demo"))?.notice;
}

/** Whether a receipt outlives a rehearsal of `here`. It may be of the last election, or a restore has brought back an old rehearsal. */
const outlives = (record, here) => record.real || (record.origin && record.origin !== here && record.copy?.count_kind !== "rehearsal");

/** Marks the receipts of a running rehearsal, and deletes those of a past one. The phone may not have noticed either. */
async function sortReceipts(here, { rehearsal: since, rehearsal_ended_at: endedAt, index }) {
  const any = await transact(["receipts", "photos"], async ({ receipts, photos }) => {
    let removed = false;
    for (const record of await receipts.all()) {
      if (outlives(record, here)) continue;
      if (Date.parse(record.receipt.at) < Date.parse(endedAt)) {
        for (const id of record.photos?.ids ?? []) await photos.remove(id);
        await receipts.remove(record.id);
        removed = true;
      } else if (record.receipt.index <= index && record.copy?.count_kind !== "rehearsal") {
        const mark = record.receipt.index >= since ? { copy: { count_kind: "rehearsal" } } : { real: true };
        await receipts.put({ ...record, ...mark });
      }
    }
    return removed;
  });
  if (any) changed();
}

/**
 * Deletes the work of a rehearsal. A form may be real, although the phone called it practice, unless a right clock dates it
 * before `endedAt`. It stays as a draft, for the officer to send again. Returns whether there is one.
 */
async function forgetWork(stores, here, endedAt) {
  const isPractice = (draft) => !clockIsWrong() && Date.parse(draft.observed_at) < Date.parse(endedAt);
  const kept = (await stores.drafts.all()).filter((draft) => draft.kind === "report" && !isPractice(draft));
  const real = (await stores.receipts.all()).filter((record) => outlives(record, here));
  const spared = new Set([...kept.flatMap((draft) => draft.photos), ...real.flatMap((record) => [record.id, ...(record.photos?.ids ?? [])])]);
  for (const name of WORK) for (const { id } of await stores[name].all()) if (!spared.has(id)) await stores[name].remove(id);
  for (const answer of await stores.answers.all()) {
    if (answer.value.history) await stores.answers.remove(answer.id);
    if (!Array.isArray(answer.value.stations)) continue;
    const stations = answer.value.stations.map((station) => ({ ...station, state: "absent", revision: 0 }));
    await stores.answers.put({ ...answer, value: { ...answer.value, stations } });
  }
  // The practice form that a draft may be based on is gone.
  for (const draft of kept) await stores.drafts.put({ ...draft, base: { revision: 0, form: null } });
  return kept.length > 0;
}

/** Fetches the status, and deletes the work of an ended rehearsal. Returns whether the server answered. */
export async function askRehearsal(token) {
  const answer = token && (await get("/status", token));
  if (answer?.status === 401) {
    await signedOut(token);
    return true;
  }
  if (answer?.status !== 200 || !answer.body?.index) return false;
  const { rehearsal: since, index, poll_begins_at: until } = answer.body;
  const here = originOf(answer.body);
  if (here !== (await origin())) {
    // Another history may have lower indexes.
    await transact(["meta"], async ({ meta }) => {
      await meta.put({ id: "rehearsal", ...(await meta.get("rehearsal")), index: 0 });
      await meta.put({ id: "origin", origin: here });
    });
    changed();
  }
  if (answer.body.public_url !== (await site())) await write("meta", { id: "site", url: answer.body.public_url });
  if (answer.body.demo !== (await demo())) {
    await write("meta", { id: "demo", notice: answer.body.demo });
    changed();
  }
  if (since || answer.body.rehearsal_ended_at) await sortReceipts(here, answer.body);
  // The server's word counts if the poll day has moved, or the phone's clock has passed it too early.
  const isCurrent = (known) => known.since === since && (!since || (known.until === until && !(known.passed && clockIsWrong())));
  if (isCurrent(await stored())) return true;
  await transact(["meta", "answers", ...WORK], async (stores) => {
    const known = await stores.meta.get("rehearsal");
    // Ignore the status of a lagging node.
    if (known && (index < known.index || isCurrent(known))) return;
    const hasEnded = known?.since && known.since !== since && !(known.passed && !since);
    // A poll day may be mistyped, so its end dates no form as practice.
    const kept = hasEnded ? await forgetWork(stores, here, known.until ? undefined : answer.body.rehearsal_ended_at) : known?.kept;
    await stores.meta.put({ id: "rehearsal", since, until, index, ended: !since, kept });
  });
  changed();
  return true;
}
