// The only way in which a form's state changes. It is pure: time, chance and answers arrive in the event.
//
// Invariants:
// - A form's draft ends only with its receipt, or when the officer discards it or undoes every change.
// - A write keeps its key and body until its outcome is known, or its rehearsal ends.
// - Input of a rehearsal is not sent after its end, unless the officer calls it real.

import { NO_BASE } from "./form-state.js";
import { stepDraft } from "./step-draft.js";
import { stepReceipts } from "./step-receipts.js";
import { stepWrite } from "./step-write.js";

/**
 * @import { Acceptance, FormState, Page } from "./form-state.js"
 * @import { Phase } from "./phase.js"
 */

/**
 * @typedef {{type: "read", page: Page, index: number | undefined, before: FormState}
 *   | {type: "status", since?: number, endedAt?: string, index: number}
 *   | {type: "rehearsal-ended"}} ServerEvent `before` is the state from before the request.
 * @typedef {ServerEvent | import("./step-draft.js").DraftEvent | import("./step-write.js").WriteEvent
 *   | import("./step-receipts.js").ReceiptEvent} FormEvent
 */

/**
 * Returns the next state. The parts that the event leaves alone are the same objects.
 * @param {FormState} form
 * @param {FormEvent} event
 * @param {Phase} phase
 * @returns {FormState}
 */
export function step(form, event, phase) {
  switch (event.type) {
    case "read":
      // The server has not removed the practice forms yet.
      return phase.passed && event.page.rehearsal ? form : afterRead(form, event);
    case "status":
      return { ...form, receipts: form.receipts.flatMap((record) => (outlives(record, phase) ? record : markOrDrop(record, event))) };
    case "rehearsal-ended": {
      // Neither a clock nor a poll day proves that a draft is practice: both may be wrong. A reading's form is gone.
      const draft = form.draft && form.work.kind === "report" ? { ...form.draft, base: NO_BASE, replaced: {}, carried: true, newer: false } : null;
      // A receipt without either mark must be checked.
      const receipts = form.receipts.flatMap((record) => (outlives(record, phase) ? record : record.copy?.count_kind === "rehearsal" ? [] : { ...record, missing: true }));
      return { ...form, draft, write: null, receipts };
    }
    default:
      return stepReceipts(stepWrite(stepDraft(form, event, phase), event, phase), event);
  }
}

/**
 * Whether a receipt outlives a rehearsal. It may be of the last election, or a restore has brought back an old rehearsal.
 * @type {(record: Acceptance, phase: Phase) => boolean}
 */
const outlives = ({ real, origin, copy }, phase) => Boolean(real || (origin && origin !== phase.origin && copy?.count_kind !== "rehearsal"));

/**
 * Marks a receipt of a running rehearsal, and drops one of a past rehearsal. The phone may not have noticed either.
 * @param {Acceptance} record
 * @param {ServerEvent & {type: "status"}} status
 * @returns {Acceptance | []}
 */
function markOrDrop(record, { since, endedAt, index }) {
  if (endedAt && Date.parse(record.receipt.at) < Date.parse(endedAt)) return [];
  if (record.receipt.index > index || record.copy?.count_kind === "rehearsal") return record;
  return since && record.receipt.index >= since ? { ...record, copy: { count_kind: "rehearsal" } } : { ...record, real: true };
}

/**
 * Reads are linearizable, so a page has every form whose receipt the phone had before it asked.
 * @param {FormState} form
 * @param {ServerEvent & {type: "read"}} event
 * @returns {FormState}
 */
function afterRead(form, { page, index, before }) {
  // Another read has overtaken this one.
  if (form.page?.index !== before.page?.index && (index ?? 0) < (form.page?.index ?? 0)) return form;
  const withdrawn = page.history.flatMap(({ attachments = [] }) => attachments.filter(({ url }) => !url).map(({ sha256 }) => sha256));
  const receipts = form.receipts.map((record) => withoutPhotos(record, withdrawn)).map((record) => {
    const { index, digest } = record.receipt;
    if (page.history.some((entry) => entry.index === index && entry.digest === digest)) {
      // A restore may lose the later change too.
      const outdated = !page.form || page.history.at(-1)?.digest !== digest || (page.state === "held" && record.state !== "held");
      return outdated === Boolean(record.outdated) && !record.missing ? record : { ...record, outdated, missing: false };
    }
    const wasKnown = before.receipts.some(({ receipt }) => receipt.index === index);
    // The history of a moved station is at its new code.
    return wasKnown && !record.lost && page.state !== "withdrawn" ? { ...record, missing: true } : record;
  });
  return { ...form, receipts, page: { value: page, index } };
}

/**
 * Drops the copies of withdrawn photos, so that the phone does not return them after a restore.
 * @param {Acceptance} record
 * @param {string[]} hashes
 * @returns {Acceptance}
 */
function withoutPhotos(record, hashes) {
  const { ids = [], names = {} } = record.photos ?? {};
  const left = ids.filter((id) => !hashes.includes(names[id]));
  if (record.photos?.state !== "attached" || left.length === ids.length) return record;
  return { ...record, photos: left.length > 0 ? { ...record.photos, ids: left } : null };
}
