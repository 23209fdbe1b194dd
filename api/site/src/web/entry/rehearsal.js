// What the cluster's status says: its feature level, and whether a rehearsal runs.
// Invariant: nothing typed during one is sent after it has ended.

import { changed } from "./bus.js";
import { get } from "./server.js";
import { read, transact, write } from "./store.js";

const WORK = ["drafts", "queue", "receipts", "photos"];

/** {since, index, ended}: `since` is the log index at which a running rehearsal began. */
export async function rehearsal() {
  return (await read("meta", "rehearsal")) ?? { index: 0 };
}

/** The cluster's feature level as last heard. It only ever rises. */
export async function level() {
  return (await read("meta", "level"))?.level ?? 1;
}

/** Where the public reads, as last heard. */
export async function site() {
  return (await read("meta", "site"))?.url;
}

/** Forgets receipts from before the end of a rehearsal that this phone never heard of, and the photos that wait for them. */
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

/** Asks the server, and forgets the work of a rehearsal that is over. Answers whether the server answered. */
export async function askRehearsal(token) {
  const answer = token && (await get("/status", token));
  // Nothing can be sent with a dead token, and the next request leads to the sign-in.
  if (answer?.status === 401) return true;
  if (answer?.status !== 200 || !answer.body?.index) return false;
  const { rehearsal: since, index } = answer.body;
  if (answer.body.level > (await level())) await write("meta", { id: "level", level: answer.body.level });
  if (answer.body.public_url !== (await site())) await write("meta", { id: "site", url: answer.body.public_url });
  if (answer.body.rehearsal_ended_at) await forgetReceipts(answer.body.rehearsal_ended_at);
  if (since === (await rehearsal()).since) return true;
  await transact(["meta", "answers", ...WORK], async (stores) => {
    const known = await stores.meta.get("rehearsal");
    // A node that lags behind knows less than this phone.
    if (known && (index < known.index || known.since === since)) return;
    if (known?.since) {
      for (const name of WORK) for (const { id } of await stores[name].all()) await stores[name].remove(id);
      for (const { id, value } of await stores.answers.all()) if (value.history) await stores.answers.remove(id);
    }
    await stores.meta.put({ id: "rehearsal", since, index, ended: !since });
  });
  changed();
  return true;
}
