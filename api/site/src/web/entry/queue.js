// The queue of writes that the server has not confirmed.
//
// Invariant: a write has one key for all its content, stored in the transaction that stores the content and before the
// first byte is sent. While its outcome is unknown (`sent`), it cannot be changed or withdrawn. A refusal ends
// it: the same content sent again is another write.

import { changed } from "./bus.js";
import { canonical, digestOf, keyOf } from "./canonical.js";
import { trimCopies } from "./copies.js";
import { reasonAsked, workId } from "./drafts.js";
import { origin, rehearsal, site } from "./rehearsal.js";
import { read, readAll, transact } from "./store.js";

/** A form is sent before its photos, and confirms this rule. */
export const PHOTOS_FOLLOW = "R31";

const PATHS = {
  report: { method: "PUT", path: (work) => `/api/v1/tallies/${work.contest}/${work.station}` },
  review: { method: "POST", path: (work) => `/api/v1/tallies/${work.contest}/${work.station}/reviews` },
};

export function preconditionOf(revision) {
  return revision === 0 ? { "If-None-Match": "*" } : { "If-Match": `"${revision}"` };
}

/** Body and key of a write. */
async function sealed(item) {
  const { form, confirm, reason, observed_at, ...mark } = item.content;
  const body = item.kind === "review" ? { form } : { form, confirm, reason, attachments: [], observed_at, ...mark };
  const text = canonical(body);
  const { method, path, precondition, account, attempt } = item;
  // The server would replay a refusal for the same key, even after its cause is fixed. So each attempt has its own key.
  const again = attempt > 0 ? { attempt } : {};
  return { body: text, key: await keyOf({ account, method, path, precondition, body: text, ...again }) };
}

/** Builds a write from a draft. */
async function itemOf(draft, form) {
  const { account, contest, station, kind, attempt } = draft;
  const { method, path } = PATHS[kind];
  const reason = reasonAsked(draft) ? draft.reason.trim() || null : null;
  const countKind = (await rehearsal()).since ? "rehearsal" : draft.count_kind;
  const mark = countKind ? { count_kind: countKind } : {};
  const follow = draft.photos.length > 0;
  const item = {
    id: workId(draft), account, contest, station, kind, method, path: path(draft), attempt,
    precondition: preconditionOf(draft.base.revision), base_revision: draft.base.revision, photos: [...draft.photos], photos_follow: follow,
    content: { form, confirm: [...draft.confirm, ...(follow ? [PHOTOS_FOLLOW] : [])].sort(), reason, observed_at: draft.observed_at, ...mark },
    base_digest: draft.base.form && (await digestOf(draft.base.form)), digest: await digestOf(form), state: "saved", failures: 0, not_before: 0, problem: null, queued_at: Date.now(),
  };
  return { ...item, ...(await sealed(item)) };
}

const same = (left, right) => canonical([left.content, left.precondition, left.photos]) === canonical([right.content, right.precondition, right.photos]);

/** Queues and saves a draft. Returns false while an earlier write of it is in flight. */
export async function enqueue(draft, form) {
  const refused = (await queued(draft))?.state === "refused";
  // The draft holds the attempt count, so a withdrawn write cannot bring back a refused key.
  const counted = { ...draft, attempt: (draft.attempt ?? 0) + (refused ? 1 : 0) };
  const item = await itemOf(counted, form);
  const taken = await transact(["queue", "drafts"], async ({ queue, drafts }) => {
    const waiting = await queue.get(item.id);
    if (waiting?.state === "sent") return false;
    await drafts.put(counted);
    // The same content is the same write, and keeps its state.
    const goesOn = waiting?.state === "saved" && same(waiting, item);
    await queue.put(goesOn ? { ...waiting, not_before: 0 } : item);
    return true;
  });
  changed();
  return taken;
}

/** Withdraws an unsent or refused write. Returns whether it could. */
export async function takeBack(id) {
  const taken = await transact(["queue"], async ({ queue }) => {
    const item = await queue.get(id);
    if (item?.state === "sent") return false;
    await queue.remove(id);
    return true;
  });
  changed();
  return taken;
}

export function queued(work) {
  return read("queue", workId(work));
}

export function queueOf(account) {
  return readAll("queue", `${account}|`);
}

export function queueOfAll() {
  return readAll("queue");
}

/** Updates a queued write, unless it was refused or replaced. */
export async function update(item, change) {
  const after = await transact(["queue"], async ({ queue }) => {
    const now = await queue.get(item.id);
    if (!now || now.state === "refused" || now.queued_at !== item.queued_at || !same(now, item)) return null;
    const next = { ...now, ...change };
    await queue.put(next);
    return next;
  });
  changed();
  return after;
}

/**
 * An older app may have queued a write that uploads its photos first. Once sent, it keeps its body and key. Otherwise
 * its photos follow it. Returns the write to send, or null like `update`.
 */
export async function withPhotosFollowing(item) {
  if (item.photos.length === 0 || item.photos_follow || item.state === "sent") return item;
  const content = { ...item.content, confirm: [...item.content.confirm, PHOTOS_FOLLOW].sort() };
  return update(item, { content, photos_follow: true, ...(await sealed({ ...item, content })) });
}

/** Replaces queue item and draft by the receipt, in one transaction. The photos and a copy of the write move to the receipt. */
export async function accept(item, receipt, more) {
  const { form, confirm, ...remarks } = item.content;
  const photos = item.photos_follow ? { state: "waiting", revision: receipt.revision, failures: 0, not_before: 0 } : { state: "attached", bytes: item.photo_bytes };
  const record = {
    id: `${item.id}|${String(receipt.revision).padStart(6, "0")}|${item.key}`, work: item.id, account: item.account, contest: item.contest,
    station: item.station, kind: item.kind, base_revision: item.base_revision, receipt, form, confirmed: confirm, host: location.host, site: await site(), kept_at: Date.now(), ...more,
    origin: await origin(), copy: { ...remarks, base_digest: item.base_digest }, photos: item.photos.length > 0 ? { ids: item.photos, ...photos } : null,
  };
  await transact(["queue", "receipts", "drafts", "photos"], async ({ queue, receipts, drafts, photos: stored }) => {
    // New photos replace those of an older revision.
    for (const older of item.photos.length > 0 ? await receipts.all(`${item.id}|`) : []) {
      if (!older.photos) continue;
      for (const id of older.photos.ids) if (!item.photos.includes(id)) await stored.remove(id);
      await receipts.put({ ...older, photos: null });
    }
    await receipts.put(record);
    await queue.remove(item.id);
    await drafts.remove(item.id);
  });
  changed();
  await trimCopies();
  return record;
}

/** Receipts of a piece of work, the newest last. */
export async function receiptsOf(work) {
  const found = await readAll("receipts", `${workId(work)}|`);
  return found.sort((left, right) => left.kept_at - right.kept_at);
}

export function receiptsOfAccount(account) {
  return readAll("receipts", `${account}|`);
}
