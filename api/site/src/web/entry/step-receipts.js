// The part of `step.js` for what follows a receipt: its photos, its proof, and its check after a restore.

import { withoutBackoff, withBackoff } from "./backoff.js";
import { identifyPhotos, PHOTOS_FOLLOW } from "./form-state.js";
import { grouped } from "./words.js";

/**
 * @import { Acceptance, Flag, FormState, HistoryEntry, Page, Photos, Problem } from "./form-state.js"
 */

/**
 * @typedef {{type: "photo-progress", progress: number[]}
 *   | {type: "photos-uploaded", names: Record<string, string>, bytes: number}
 *   | {type: "photos-gone", hashes: string[], again: string[]}
 *   | {type: "photos-postponed", failure: import("./step-write.js").Failure, why: string}
 *   | {type: "photos-moved", revision: number}
 *   | {type: "photos-refused", problem?: Problem}
 *   | {type: "photos-attached", hashes: string[], index: number, state: string, flags?: Flag[]}} PhotoEvent
 * @typedef {{type: "proof", proof: Acceptance["proof"]}
 *   | {type: "copy-evicted"}
 *   | {type: "lost", here: string, news: string, again?: boolean, retry?: boolean, outdated?: boolean}
 *   | {type: "found", here: string, entry?: HistoryEntry, page?: Page, photos?: Photos | null}} CheckEvent
 * @typedef {{type: "news-read"} | {record: Acceptance} & (PhotoEvent | CheckEvent)} ReceiptEvent
 * `record` is the receipt as the event's sender has read it.
 */

/**
 * @param {FormState} form
 * @param {import("./step.js").FormEvent} event
 * @returns {FormState}
 */
export function stepReceipts(form, event) {
  return { ...form, receipts: form.receipts.map((record) => stepReceipt(record, event)) };
}

/**
 * @param {Acceptance} record
 * @param {import("./step.js").FormEvent} event
 * @returns {Acceptance}
 */
function stepReceipt(record, event) {
  const { photos } = record;
  const waits = photos?.state === "waiting";
  if (event.type === "news-read") return record.unread ? { ...record, unread: false } : record;
  if (event.type === "hurried") return waits && (photos.not_before ?? 0) > event.now ? { ...record, photos: { ...photos, ...withoutBackoff(photos, event.now) } } : record;
  if (!("record" in event) || event.record.id !== record.id) return record;
  switch (event.type) {
    case "proof":
      return event.record.receipt.index === record.receipt.index && !record.proof?.text ? { ...record, proof: event.proof } : record;
    case "copy-evicted":
      return { ...record, copy: null };
    case "lost": {
      const { here, news, again, retry, outdated } = event;
      return { ...record, lost: { origin: retry ? null : here, again }, missing: false, outdated: record.outdated || outdated, news, unread: record.unread || news !== record.news };
    }
    case "found":
      return markValid(record, event);
    default: {
      // The answer of an earlier epoch does not apply to a receipt that was checked since.
      if (!waits || event.record.origin !== record.origin) return record;
      const next = { ...record, photos: { ...photos, progress: null, ...photoChange(photos, event) } };
      if (event.type !== "photos-attached") return next;
      return { ...next, state: event.state, flags: (event.flags ?? record.flags).filter(({ rule }) => rule !== PHOTOS_FOLLOW) };
    }
  }
}

/**
 * @param {Photos} photos
 * @param {PhotoEvent} event
 * @returns {Partial<Photos>}
 */
function photoChange(photos, event) {
  const { ids, names = {}, dropped = [], bytes = 0, kept = [] } = photos;
  switch (event.type) {
    case "photo-progress":
      return { progress: event.progress };
    case "photos-uploaded":
      return { why: null, names: { ...names, ...event.names }, bytes: kept.length > 0 ? Math.max(bytes, event.bytes) : event.bytes };
    case "photos-gone":
      return { ids: ids.filter((id) => !event.hashes.includes(names[id])), dropped: [...dropped, ...event.hashes], kept: kept.filter((id) => !event.again.includes(id)) };
    case "photos-postponed":
      return { ...withBackoff(photos, event.failure), why: event.why };
    case "photos-moved":
      return { revision: event.revision };
    case "photos-refused":
      return { state: "refused", problem: event.problem };
    case "photos-attached":
      return { state: "attached", index: event.index, ...identifyPhotos(event.hashes, names) };
  }
}

/**
 * Marks a receipt as valid here. If `entry` is another event than the receipt's, its receipt replaces the old one.
 * @param {Acceptance} record
 * @param {CheckEvent & {type: "found"}} event
 * @returns {Acceptance}
 */
function markValid(record, { here, entry, page, photos = null }) {
  const valid = { ...record, origin: here, lost: null, missing: false, ...(record.lost && { news: null, unread: false }) };
  // A second reading is found by its key.
  if (!entry || !page) return valid;
  const { revision, index, at, digest, reason, count_kind } = entry;
  const isRenewed = index !== record.receipt.index;
  const isNewest = page.revision === revision;
  return {
    ...valid,
    // Newer photos may have taken these over meanwhile.
    photos: record.photos && photos,
    // Each epoch has its own transparency log.
    proof: record.origin || isRenewed ? null : record.proof,
    // A receipt of release 0.4.0 has no copy, but the history has all that a copy needs.
    copy: record.copy === undefined ? { reason, observed_at: null, count_kind } : record.copy,
    ...(isRenewed && {
      receipt: { contest: record.contest, station: record.station, revision, index, at, digest }, first: record.first ?? record.receipt,
      state: isNewest ? page.state : "reported", flags: isNewest ? page.flags : [], late: false,
      unread: true, news: `Data server dipulihkan. Tanda terima ini menggantikan #${grouped(record.receipt.index)}.`,
    }),
  };
}
