// What the app knows of one form, as one value. Only `step.js` changes it, and `forms.js` stores it.
//
// The draft, the write and the receipts are stored as they are, so a field keeps its name and meaning. Records of earlier
// releases lack the optional fields.

/**
 * @typedef {{account: string, contest: string, station: string, kind: "report" | "review"}} Work
 * @typedef {Record<string, any>} Numbers A form in the API's format.
 * @typedef {{revision: number, form: Numbers | null}} Base
 * @typedef {{rule: string, severity: string, message: string}} Flag
 * @typedef {{code?: string, title?: string, detail?: string, photo?: string, [field: string]: any}} Problem
 * @typedef {{contest: string, station: string, revision: number, index: number, at: string, digest: string}} Receipt
 * @typedef {{kind: string, revision: number, index: number, at: string, digest: string, reason: string | null, count_kind?: string,
 *   attachments?: {sha256: string, url: string | null}[]}} HistoryEntry A photo without `url` is withdrawn.
 * @typedef {{state: string, revision: number, form: Numbers | null, flags: Flag[], history: HistoryEntry[],
 *   attachments: {sha256: string}[], rehearsal?: boolean}} Page
 * @typedef {{failures: number, not_before: number, asked_until?: number}} Retry `asked_until` is the end of a Retry-After.
 */

/**
 * @typedef {object} Input The fields of a draft that the form's screen changes.
 * @property {Record<string, string>} values
 * @property {string[]} confirm
 * @property {string} reason
 * @property {string | null} observed_at
 * @property {string} [count_kind]
 * @property {Record<string, string>} [subtotals]
 * @property {Record<string, string | false>} [differences]
 * @property {number} [party]
 */

/**
 * @typedef {object} DraftFields
 * @property {string} id
 * @property {Base} base The form that the draft replaces.
 * @property {string[]} photos The new photos.
 * @property {Record<string, string | null>} [replaced] Earlier photos, each with the new one that takes its place.
 * @property {number} attempt The number of refusals. It gives the next write another key.
 * @property {boolean} [carried] It dates from a rehearsal. The officer must say whether it is real.
 * @property {boolean} [newer] Another tab has changed it since its write was queued.
 * @typedef {Work & Input & DraftFields} Draft
 */

/**
 * @typedef {object} WriteFields
 * @property {string} id
 * @property {"saved" | "sent" | "refused"} state While it is `sent`, its outcome is unknown and it cannot be changed.
 * @property {string} method
 * @property {string} path
 * @property {Record<string, string>} precondition
 * @property {string | null} body
 * @property {string | null} key
 * @property {{form: Numbers, confirm: string[], reason: string | null, observed_at: string | null, count_kind?: string}} content
 * @property {string} digest
 * @property {number} base_revision
 * @property {string | null} base_digest
 * @property {string[]} photos
 * @property {Record<string, string | null>} [replaced]
 * @property {boolean} [photos_follow] Release 0.5.0 could upload the photos first.
 * @property {number} [photo_bytes]
 * @property {number} attempt
 * @property {number} queued_at
 * @property {Problem | null} problem
 * @property {{number: string, opened: string[]}} [sms]
 * @typedef {Work & Retry & WriteFields} Write
 */

/**
 * @typedef {object} PhotoFields A photo's id is its key on the phone, or its hash if it never was on the phone.
 * @property {"waiting" | "attached" | "refused"} state
 * @property {string[]} ids All photos of the form, in order.
 * @property {Record<string, string>} [names] The hashes that the server gave them.
 * @property {string[]} [kept] Those that the form had before this revision.
 * @property {string[]} [dropped] The hashes of the photos that the officer took out.
 * @property {number} [revision] The revision that waits for them.
 * @property {number} [index] The log index at which the server had them.
 * @property {number} [bytes]
 * @property {boolean} [resend]
 * @property {string | null} [why] The cause of the last failure.
 * @property {number[] | null} [progress]
 * @property {Problem} [problem]
 * @typedef {Partial<Retry> & PhotoFields} Photos
 */

/**
 * @typedef {object} AcceptanceFields
 * @property {string} id
 * @property {string} work
 * @property {Receipt} receipt
 * @property {Receipt} [first] The receipt before the first restore.
 * @property {Numbers} form
 * @property {string[]} confirmed
 * @property {number} base_revision
 * @property {string} state
 * @property {Flag[]} flags
 * @property {string[] | null} [differences]
 * @property {boolean} [late] The form's history gave the receipt, because the write's key had expired.
 * @property {string} host
 * @property {string} [site]
 * @property {number} kept_at
 * @property {Photos | null} photos
 * @property {Partial<Retry> & {text?: string, invalid?: boolean} | null} [proof]
 * @property {string} [origin] The history in which the receipt is known to be valid.
 * @property {{reason?: string | null, observed_at?: string | null, count_kind?: string, base_digest?: string | null} | null} [copy] The rest of the write.
 * @property {boolean} [real] It belongs to no rehearsal.
 * @property {boolean} [outdated] The phone has seen the form replaced, held or withdrawn since.
 * @property {boolean} [missing] A later read of the form's history lacked it, or a rehearsal's end may have removed it.
 * @property {{origin: string | null, again?: boolean} | null} [lost] That history lacks it. `again`: the officer may send it by hand.
 * @property {string | null} [news] The result of the last check, in words.
 * @property {boolean} [unread]
 * @typedef {Work & AcceptanceFields} Acceptance A receipt, with what the phone needs to send its form again.
 */

/**
 * @typedef {object} FormState
 * @property {Work} work
 * @property {Draft | null} draft
 * @property {Write | null} write
 * @property {Acceptance[]} receipts Oldest first.
 * @property {{value: Page, index?: number} | null} page The last read of the form, with its log index. A reviewer has none.
 */

/** A form is sent before its photos, and confirms this rule. */
export const PHOTOS_FOLLOW = "R31";
/** @type {Base} */
export const NO_BASE = { revision: 0, form: null };

/** @type {(work: Work) => string} */
export const workId = ({ account, contest, station, kind }) => [account, contest, station, kind].join("|");

/**
 * Whether a form lacks parts that its contest asks for, like one that was typed as an SMS.
 * @type {(form: Numbers | null, contest?: {short_form?: boolean}) => boolean}
 */
export const partial = (form, contest) => Object.entries(form ?? {}).some(([part, boxes]) => boxes === null && (!contest?.short_form || part === "invalid"));

/**
 * The reason that the app proposes for correcting a form.
 * @type {(form: Numbers | null, contest?: {short_form?: boolean}) => string}
 */
export const reasonFor = (form, contest) => (partial(form, contest) ? "Melengkapi formulir." : "");

/** @type {(draft: Draft) => boolean} */
export const corrects = ({ kind, base }) => kind === "report" && base.revision > 0;

/**
 * Only the server knows which corrections need a reason, so the app asks for all.
 * @type {(draft: Draft) => boolean}
 */
export const reasonAsked = (draft) => draft.confirm.length > 0 || corrects(draft);

/** @type {(draft: Draft) => boolean} */
export const reasonMissing = (draft) => reasonAsked(draft) && draft.reason.trim() === "";

/**
 * Whether a kind of count has a paper of its own.
 * @type {(kind: string | undefined) => boolean}
 */
export const isIrregular = (kind) => Boolean(kind) && kind !== "rehearsal" && kind !== "unmarked";

/**
 * Whether a write is queued and has no outcome yet.
 * @type {(form: FormState) => boolean}
 */
export const isPending = ({ write }) => write !== null && write.state !== "refused";

/**
 * Whether a receipt has yet to be checked against the history `here`.
 * @type {(record: Acceptance, here: string | undefined) => boolean}
 */
export const unchecked = (record, here) => Boolean(record.missing) || (record.lost ?? record).origin !== here;

/**
 * Whether the phone has a reason to doubt a receipt, and no result yet.
 * @type {(record: Acceptance, here: string | undefined) => boolean}
 */
export const awaitsCheck = (record, here) => Boolean(record.origin || record.missing) && !record.lost && unchecked(record, here);

/** @type {(form: FormState) => number} */
export const pageIndex = ({ page }) => page?.index ?? page?.value.history.at(-1)?.index ?? 0;

/**
 * The newest receipt whose photos are on the server or on their way.
 * @type {(form: FormState) => Acceptance | undefined}
 */
export const photoReceiptOf = ({ receipts }) => receipts.filter((record) => record.photos && !record.lost).at(-1);

/**
 * The newest form that the phone knows.
 * @param {FormState} form
 * @returns {Base}
 */
export function baseOf(form) {
  const record = form.receipts.filter(({ lost, missing }) => !lost && !missing).at(-1);
  if (record && record.receipt.index > pageIndex(form)) return { revision: record.receipt.revision, form: record.form };
  return { revision: form.page?.value.revision ?? 0, form: form.page?.value.form ?? null };
}

/**
 * The photos that a correction keeps, unless it replaces them. A repeated count has a new paper, and keeps none.
 * @param {FormState} form
 * @param {number} baseRevision
 * @param {string | undefined} countKind
 * @returns {{ids: string[], names: Record<string, string>, kept: string[], dropped: string[]}}
 */
export function earlierPhotos(form, baseRevision, countKind) {
  if (baseRevision === 0 || isIrregular(countKind)) return { ids: [], names: {}, kept: [], dropped: [] };
  const record = photoReceiptOf(form);
  const { state, ids = [], names = {}, kept = [], dropped = [], index = record?.receipt.index ?? 0 } = record?.photos ?? {};
  if (state === "waiting") return { ids, names, kept, dropped };
  if (state === "attached" && index > pageIndex(form)) return { ids, names, kept: ids, dropped };
  const isAnnulled = form.receipts.some(({ copy, receipt }) => isIrregular(copy?.count_kind) && receipt.index > pageIndex(form));
  // A lost receipt may hold the last copy of a photo that a restored form names.
  const known = Object.assign({}, ...form.receipts.map(({ photos }) => photos?.names), names);
  const listed = identifyPhotos(isAnnulled ? [] : (form.page?.value.attachments ?? []).map(({ sha256 }) => sha256), known);
  return { ...listed, kept: listed.ids, dropped: dropped.filter((name) => !Object.values(listed.names).includes(name)) };
}

/**
 * Gives photos their ids.
 * @param {string[]} hashes
 * @param {Record<string, string>} known The hashes of the phone's own photos.
 */
export function identifyPhotos(hashes, known) {
  const ids = hashes.map((hash) => Object.keys(known).find((id) => known[id] === hash) ?? hash);
  return { ids, names: Object.fromEntries(ids.map((id, position) => [id, hashes[position]])) };
}

/**
 * The photos of a form after a correction.
 * @param {string[]} earlier
 * @param {{photos: string[], replaced?: Record<string, string | null>}} correction
 */
export function correctedPhotos(earlier, { photos, replaced = {} }) {
  const staying = earlier.flatMap((id) => (id in replaced ? (replaced[id] ?? []) : id));
  return [...new Set([...staying, ...photos])];
}

/**
 * The photos that must stay on the phone.
 * @type {(form: FormState) => string[]}
 */
export const photoIds = ({ draft, write, receipts }) => [draft?.photos, write?.photos, ...receipts.map(({ photos }) => photos?.ids)].flatMap((ids) => ids ?? []);
