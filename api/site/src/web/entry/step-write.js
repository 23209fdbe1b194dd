// The part of `step.js` for a queued write, from "Kirim" to its receipt or refusal.

import { withoutBackoff, withBackoff } from "./backoff.js";
import { earlierPhotos, isIrregular, isPending, correctedPhotos } from "./form-state.js";

/**
 * @import { Acceptance, Draft, Flag, FormState, Photos, Problem, Receipt, Write } from "./form-state.js"
 * @import { Phase } from "./phase.js"
 */

/**
 * @typedef {{receipt: Receipt, state: string, flags: Flag[], differences?: string[] | null, late?: boolean}} Outcome
 * @typedef {{now: number, chance: number, retryAfterMs: number}} Failure
 * @typedef {{type: "submitted", draft: Draft, sealed: Write}
 *   | {type: "taken-back"}
 *   | {type: "hurried", now: number}
 *   | {type: "sending" | "not-stored", write: Write}
 *   | {type: "resealed", write: Write, sealed: Write}
 *   | {type: "sms-opened", write: Write, number: string, link: string}
 *   | {type: "postponed", write: Write, failure: Failure}
 *   | {type: "refused", write: Write, problem: Problem}
 *   | {type: "accepted", write: Write, outcome: Outcome, host: string, now: number}} WriteEvent
 * `draft` is what the officer has read back. `write` is the write that the event is about.
 */

/**
 * @param {FormState} form
 * @param {import("./step.js").FormEvent} event
 * @param {Phase} phase
 * @returns {FormState}
 */
export function stepWrite(form, event, phase) {
  const { write } = form;
  if (event.type === "submitted") {
    const isCurrent = !event.draft.carried && JSON.stringify(event.draft) === JSON.stringify(form.draft);
    return isCurrent && !isPending(form) ? { ...form, write: event.sealed, draft: { ...event.draft, attempt: event.sealed.attempt, newer: false } } : form;
  }
  if (!write || write.state === "refused") return form;
  if ("write" in event && (event.write.key !== write.key || event.write.queued_at !== write.queued_at)) return form;
  const changed = (/** @type {Partial<Write>} */ fields) => ({ ...form, write: { ...write, ...fields } });
  switch (event.type) {
    case "taken-back":
      return write.state === "saved" ? { ...form, write: null } : form;
    case "hurried":
      return write.not_before > event.now ? changed(withoutBackoff(write, event.now)) : form;
    case "sending":
      return changed({ state: "sent" });
    case "not-stored":
      return changed({ state: "saved" });
    case "resealed":
      return write.state === "saved" ? changed(event.sealed) : form;
    case "sms-opened":
      return changed({ state: "sent", sms: { number: event.number, opened: [...new Set([...(write.sms?.opened ?? []), event.link])] } });
    case "postponed":
      return changed(withBackoff(write, event.failure));
    case "refused":
      return changed({ state: "refused", problem: event.problem });
    case "accepted":
      return accept(form, write, event, phase);
    default:
      return form;
  }
}

/**
 * Replaces write and draft by the receipt, which takes over all photos and a copy of the write.
 * @param {FormState} form
 * @param {Write} write
 * @param {WriteEvent & {type: "accepted"}} event
 * @param {Phase} phase
 * @returns {FormState}
 */
function accept(form, write, { outcome, host, now }, { origin, site }) {
  const { form: numbers, confirm, ...remarks } = write.content;
  const { revision } = outcome.receipt;
  const photos = photosOfReceipt(form, write, revision);
  /** @type {Acceptance} */
  const record = {
    id: `${write.id}|${String(revision).padStart(6, "0")}|${write.key}`, work: write.id, ...form.work, ...outcome, form: numbers, confirmed: confirm,
    base_revision: write.base_revision, host, site, origin, photos, copy: { ...remarks, base_digest: write.base_digest },
    // This orders the receipts, so a clock that was set back must not lower it.
    kept_at: Math.max(now, ...form.receipts.map(({ kept_at }) => kept_at + 1)),
  };
  const endsPhotos = photos !== null || isIrregular(remarks.count_kind);
  const older = form.receipts.filter(({ id }) => id !== record.id).map((one) => (endsPhotos && one.photos ? { ...one, photos: null } : one));
  const { draft } = form;
  const next = draft?.newer ? { ...draft, newer: false, base: { revision, form: numbers }, photos: draft.photos.filter((id) => !write.photos.includes(id)), replaced: {} } : null;
  return { ...form, write: null, draft: next, receipts: [...older, record] };
}

/**
 * @param {FormState} form
 * @param {Write} write
 * @param {number} revision
 * @returns {Photos | null}
 */
function photosOfReceipt(form, write, revision) {
  if (!write.photos_follow) return write.photos.length > 0 ? { ids: write.photos, state: "attached", bytes: write.photo_bytes } : null;
  const earlier = earlierPhotos(form, write.base_revision, write.content.count_kind);
  const ids = correctedPhotos(earlier.ids, write);
  const dropped = [...earlier.dropped, ...Object.keys(write.replaced ?? {}).flatMap((id) => earlier.names[id] ?? [])];
  return { ids, state: "waiting", revision, failures: 0, not_before: 0, names: earlier.names, kept: earlier.kept.filter((id) => ids.includes(id)), dropped };
}
