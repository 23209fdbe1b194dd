// Turns a draft into a write: the exact request, and the key that makes it take effect once.

import { canonical, digestOf, keyOf } from "./canonical.js";
import { isIrregular, PHOTOS_FOLLOW, reasonAsked } from "./form-state.js";
import { dispatch } from "./forms.js";
import { isRehearsing } from "./phase.js";
import { currentPhase } from "./status.js";

/** @import { Draft, FormState, Numbers, Write } from "./form-state.js" */

/** @type {(revision: number) => Record<string, string>} */
export const preconditionOf = (revision) => (revision === 0 ? { "If-None-Match": "*" } : { "If-Match": `"${revision}"` });

/**
 * Queues the draft that the officer has read back. Returns false if it has changed since, or other numbers are on their way.
 * @param {FormState & {draft: Draft}} shown
 * @param {Numbers} numbers
 * @param {number} revision The revision that the write applies to.
 */
export async function submit({ work, draft, write }, numbers, revision = draft.base.revision) {
  const isReading = work.kind === "review";
  const countKind = isRehearsing(await currentPhase()) ? "rehearsal" : draft.count_kind;
  const replaced = isIrregular(draft.count_kind) ? {} : (draft.replaced ?? {});
  const follow = draft.photos.length + Object.keys(replaced).length > 0;
  const confirm = [...draft.confirm, ...(follow ? [PHOTOS_FOLLOW] : [])].sort();
  const reason = (reasonAsked(draft) && draft.reason.trim()) || null;
  const sealed = await withKey({
    id: draft.id, ...work, method: isReading ? "POST" : "PUT", path: `/api/v1/tallies/${work.contest}/${work.station}${isReading ? "/reviews" : ""}`,
    precondition: preconditionOf(revision), base_revision: revision, base_digest: draft.base.form && (await digestOf(draft.base.form)),
    content: { form: numbers, confirm, reason, observed_at: draft.observed_at, ...(countKind && { count_kind: countKind }) }, digest: await digestOf(numbers),
    photos: draft.photos, replaced, photos_follow: follow,
    // The server would replay a refusal for the same key, even after its cause is fixed.
    attempt: (draft.attempt ?? 0) + (write?.state === "refused" ? 1 : 0),
    state: "saved", failures: 0, not_before: 0, problem: null, queued_at: Date.now(),
  });
  const after = await dispatch(work, { type: "submitted", draft, sealed });
  // A second tap or tab finds the same write, or already its receipt.
  return after.write?.key === sealed.key || after.receipts.some(({ id }) => id.endsWith(sealed.key));
}

/**
 * Release 0.5.0 may have queued a write that uploads its photos first. Once sent, it keeps its body and key. Otherwise
 * its photos follow it.
 * @param {Write} write
 * @returns {Promise<Write>}
 */
export async function withPhotosFollowing(write) {
  if (write.photos.length === 0 || write.photos_follow || write.state === "sent") return write;
  const sealed = await withKey({ ...write, photos_follow: true, content: { ...write.content, confirm: [...write.content.confirm, PHOTOS_FOLLOW].sort() } });
  await dispatch(write, { type: "resealed", write, sealed });
  return sealed;
}

/**
 * @param {Omit<Write, "body" | "key">} write
 * @returns {Promise<Write & {key: string}>}
 */
async function withKey(write) {
  const { account, method, path, precondition, attempt, content } = write;
  const body = canonical(write.kind === "review" ? { form: content.form } : { ...content, attachments: [] });
  return { ...write, body, key: await keyOf({ account, method, path, precondition, body, ...(attempt > 0 && { attempt }) }) };
}
