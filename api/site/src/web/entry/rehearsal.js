// The cluster's status: its feature level, and whether a rehearsal runs.
// Invariant: input from a rehearsal is not sent after its end.

import { changed } from "./bus.js";
import { get } from "./server.js";
import { read, transact, write } from "./store.js";

const WORK = ["drafts", "queue", "receipts", "photos"];

/** {since, index, ended, kept}: `since` is the log index at which a running rehearsal began. `kept`: see `forgetWork`. */
export async function rehearsal() {
  return (await read("meta", "rehearsal")) ?? { index: 0 };
}

/** The last known feature level. It only rises. */
export async function level() {
  return (await read("meta", "level"))?.level ?? 1;
}

/** The last known URL of the public site. */
export async function site() {
  return (await read("meta", "site"))?.url;
}

/** The last known demo notice. */
export async function demo() {
  return (await read("meta", "demo"))?.notice;
}

/** Deletes receipts and waiting photos from a past rehearsal, even one that this phone did not notice. */
async function forgetReceipts(endedAt) {
  const isPractice = (record) => Date.parse(record.receipt.at) < Date.parse(endedAt);
  const any = await transact(["receipts", "photos"], async ({ receipts, photos }) => {
    const practice = (await receipts.all()).filter(isPractice);
    for (const record of practice) {
      for (const id of record.photos?.ids ?? []) await photos.remove(id);
      await receipts.remove(record.id);
    }
    return practice.length > 0;
  });
  if (any) changed();
}

/**
 * Deletes the work of a rehearsal. A form that was typed after `endedAt` may be real, although the phone called it practice.
 * It stays as a draft, for the officer to send again. Returns whether there is one.
 */
async function forgetWork(stores, endedAt) {
  const isLater = (draft) => draft.kind === "report" && Date.parse(draft.observed_at) >= Date.parse(endedAt);
  const kept = (await stores.drafts.all()).filter(isLater);
  const photos = new Set(kept.flatMap((draft) => draft.photos));
  for (const name of WORK) for (const { id } of await stores[name].all()) if (!photos.has(id)) await stores[name].remove(id);
  for (const { id, value } of await stores.answers.all()) if (value.history) await stores.answers.remove(id);
  // The practice form that a draft may be based on is gone.
  for (const draft of kept) await stores.drafts.put({ ...draft, base: { revision: 0, form: null } });
  return kept.length > 0;
}

/** Fetches the status, and deletes the work of an ended rehearsal. Returns whether the server answered. */
export async function askRehearsal(token) {
  const answer = token && (await get("/status", token));
  // An expired token can send nothing, and the next request leads to the sign-in.
  if (answer?.status === 401) return true;
  if (answer?.status !== 200 || !answer.body?.index) return false;
  const { rehearsal: since, index } = answer.body;
  if (answer.body.level > (await level())) await write("meta", { id: "level", level: answer.body.level });
  if (answer.body.public_url !== (await site())) await write("meta", { id: "site", url: answer.body.public_url });
  if (answer.body.demo !== (await demo())) {
    await write("meta", { id: "demo", notice: answer.body.demo });
    changed();
  }
  if (answer.body.rehearsal_ended_at) await forgetReceipts(answer.body.rehearsal_ended_at);
  if (since === (await rehearsal()).since) return true;
  await transact(["meta", "answers", ...WORK], async (stores) => {
    const known = await stores.meta.get("rehearsal");
    // Ignore the status of a lagging node.
    if (known && (index < known.index || known.since === since)) return;
    const kept = known?.since && (await forgetWork(stores, since ? undefined : answer.body.rehearsal_ended_at));
    await stores.meta.put({ id: "rehearsal", since, index, ended: !since, kept });
  });
  changed();
  return true;
}
