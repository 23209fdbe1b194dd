// The part of `step.js` for the officer's input.

import { canonical } from "./canonical.js";
import { baseOf, isPending, NO_BASE, photoReceiptOf, PHOTOS_FOLLOW, reasonFor, workId } from "./form-state.js";
import { subtotalsOf, valuesOf } from "./shape.js";

/**
 * @import { Acceptance, Base, Draft, FormState } from "./form-state.js"
 * @import { Phase } from "./phase.js"
 */

/**
 * @typedef {{draft: Draft, saved?: Draft, contest: any, ends: number}} OpenForm A screen's copy of the draft, that copy at
 * its last save, and `Phase.ends` at its opening.
 * @typedef {{type: "edited", editor: OpenForm}
 *   | {type: "photo-added", editor: OpenForm, id: string, position?: number, replaces?: string}
 *   | {type: "photo-removed", editor: OpenForm, id: string}
 *   | {type: "earlier-photo", editor: OpenForm, id: string, keep: boolean}
 *   | {type: "discarded"}
 *   | {type: "called-real", observedAt: string | null}
 *   | {type: "rebased", contest?: any}
 *   | {type: "lost-form-reopened" | "refused-photos-reopened", contest: any, onPhone: string[]}} DraftEvent
 * `onPhone` has the photos whose copies are not evicted.
 */

/**
 * The draft with which the form opens. A correction starts with the stored numbers.
 * @param {FormState} form
 * @param {any} contest
 * @returns {Draft}
 */
export function openDraft(form, contest) {
  // A second reading never starts from other numbers.
  return form.draft ?? freshDraft(form, form.work.kind === "review" ? NO_BASE : baseOf(form), contest);
}

/**
 * @param {FormState} form
 * @param {Base} base
 * @param {any} contest
 * @param {Base["form"]} numbers
 * @returns {Draft}
 */
function freshDraft({ work }, base, contest, numbers = base.form) {
  const values = /** @type {Draft["values"]} */ (valuesOf(numbers, contest));
  const subtotals = numbers ? subtotalsOf(values, contest) : {};
  return { id: workId(work), ...work, values, subtotals, confirm: [], reason: reasonFor(base.form, contest), photos: [], base, observed_at: null, attempt: 0 };
}

/**
 * @param {FormState} form
 * @param {import("./step.js").FormEvent} event
 * @param {Phase} phase
 * @returns {FormState}
 */
export function stepDraft(form, event, phase) {
  const { draft, write } = form;
  switch (event.type) {
    case "edited":
    case "photo-added":
    case "photo-removed":
    case "earlier-photo": {
      const next = withPhotoChange(withInput(form, event.editor, phase), event);
      return { ...form, draft: write || hasChanges(next, event.editor.contest) ? next : null };
    }
    case "discarded":
      return write?.state === "sent" ? form : { ...form, draft: null, write: null };
    case "called-real":
      // The server refuses a form that is dated before the rehearsal's end.
      return draft?.carried ? { ...form, draft: { ...draft, carried: false, observed_at: event.observedAt } } : form;
    case "rebased": {
      if (!draft || write?.state !== "refused") return form;
      const base = baseOf(form);
      // After an undo, the write is the same as the refused one. It needs a new key, or the server replays the refusal.
      return { ...form, write: null, draft: { ...draft, base, attempt: (draft.attempt ?? 0) + 1, reason: draft.reason || reasonFor(base.form, event.contest) } };
    }
    case "lost-form-reopened":
      return draft ? form : withLostForm(form, event);
    case "refused-photos-reopened": {
      const record = photoReceiptOf(form);
      if (record?.photos?.state !== "refused" || isPending(form)) return form;
      const { ids, kept = [], problem } = record.photos;
      const next = draft ?? { ...openDraft(form, event.contest), confirm: confirmedRules(record) };
      return { ...form, draft: { ...next, photos: [...new Set([...next.photos, ...ids.filter((id) => id !== problem?.photo && !kept.includes(id) && event.onPhone.includes(id))])] } };
    }
    default:
      return form;
  }
}

/**
 * Takes only what was typed on a screen since its last save, because the rest of its copy may be out of date.
 * @param {FormState} form
 * @param {OpenForm} editor
 * @param {Phase} phase
 * @returns {Draft}
 */
function withInput(form, { draft, saved, ends }, phase) {
  const stored = form.draft ?? { ...draft, photos: [], replaced: {}, newer: false };
  const before = saved ?? stored;
  const next = merged(stored, before, draft, ["confirm", "reason", "observed_at", "count_kind", "differences", "party"]);
  next.values = merged(stored.values, before.values, draft.values);
  next.subtotals = merged(stored.subtotals ?? {}, before.subtotals ?? {}, draft.subtotals ?? {});
  if (isPending(form)) next.newer = true;
  return ends === phase.ends ? next : { ...next, base: NO_BASE, carried: true };
}

/**
 * `stored` with the changes from `before` to `after`.
 * @template {Record<string, any>} T
 * @param {T} stored
 * @param {T} before
 * @param {T} after
 * @param {(keyof T)[]} keys
 */
function merged(stored, before, after, keys = Object.keys({ ...before, ...after })) {
  const next = { ...stored };
  for (const key of keys.filter((one) => canonical(before[one]) !== canonical(after[one]))) {
    if (key in after) next[key] = after[key];
    else delete next[key];
  }
  return next;
}

/**
 * @param {Draft} draft
 * @param {DraftEvent} event
 * @returns {Draft}
 */
function withPhotoChange(draft, event) {
  if (!("id" in event)) return draft;
  const { id } = event;
  const photos = draft.photos.filter((other) => other !== id);
  const replaced = Object.fromEntries(Object.entries(draft.replaced ?? {}).filter((pair) => !pair.includes(id)));
  if (event.type === "earlier-photo" && !event.keep) replaced[id] = null;
  if (event.type === "photo-added") {
    photos.splice(event.position ?? photos.length, 0, id);
    if (event.replaces) replaced[event.replaces] = id;
  }
  return { ...draft, photos, replaced };
}

/** @type {(draft: Draft, contest: any) => boolean} */
function hasChanges({ values, base, reason, photos, replaced = {}, count_kind }, contest) {
  const hasRemarks = reason !== reasonFor(base.form, contest) || Boolean(count_kind);
  return hasRemarks || photos.length + Object.keys(replaced).length > 0 || canonical(values) !== canonical(valuesOf(base.form, contest));
}

/** @type {(record: Acceptance) => string[]} */
const confirmedRules = ({ confirmed }) => confirmed.filter((rule) => rule !== PHOTOS_FOLLOW);

/**
 * Turns the last lost form into a draft, which takes over the photos that were lost with it.
 * @param {FormState} form
 * @param {{contest: any, onPhone: string[]}} event
 * @returns {FormState}
 */
function withLostForm(form, { contest, onPhone }) {
  const record = form.receipts.at(-1);
  if (!record?.lost?.again) return form;
  const fresh = freshDraft(form, baseOf(form), contest, record.form);
  const photos = form.receipts.flatMap(({ lost, photos }) => (lost && photos?.ids.filter((id) => onPhone.includes(id))) || []);
  const draft = { ...fresh, photos, confirm: confirmedRules(record), count_kind: record.copy?.count_kind, reason: record.copy?.reason ?? fresh.reason };
  return { ...form, draft, receipts: form.receipts.map((one) => (one.lost && one.photos ? { ...one, photos: null } : one)) };
}
