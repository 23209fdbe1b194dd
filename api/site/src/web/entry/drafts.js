// Input that is not accepted yet: one draft per account, contest, station and kind of work.

import { read, readAll, transact } from "./store.js";

/** The storage key of a task's draft, queue item and receipts. */
export function workId({ account, contest, station, kind }) {
  return [account, contest, station, kind].join("|");
}

/** Whether a stored form lacks parts, like one that was typed as an SMS. */
export function partial(form) {
  return Object.values(form ?? {}).includes(null);
}

/** The reason that the app proposes for correcting a form. */
export function reasonFor(form) {
  return partial(form) ? "Melengkapi formulir." : "";
}

/** An empty draft based on a known revision: {revision, form}. */
export function blank(work, base) {
  return { id: workId(work), ...work, values: {}, confirm: [], reason: reasonFor(base.form), photos: [], base, observed_at: null, judged: null, attempt: 0 };
}

/** Whether a draft replaces a stored form. */
export function corrects({ kind, base }) {
  return kind === "report" && base.revision > 0;
}

/** Whether a draft needs a reason. Only the server knows which corrections need one, so the app asks for all. */
export function reasonAsked(draft) {
  return draft.confirm.length > 0 || corrects(draft);
}

export function reasonMissing(draft) {
  return reasonAsked(draft) && draft.reason.trim() === "";
}

export async function draft(work) {
  return (await read("drafts", workId(work))) ?? null;
}

export function draftsOf(account) {
  return readAll("drafts", `${account}|`);
}

export async function save(one) {
  await transact(["drafts"], ({ drafts }) => drafts.put(one));
}

/** Puts a photo into a draft, by default at the end. */
export async function withPhoto(one, photo, position = one.photos.length) {
  one.photos = [...one.photos.slice(0, position), photo.id, ...one.photos.slice(position)];
  try {
    await transact(["drafts", "photos"], async ({ drafts, photos }) => {
      await photos.put(photo);
      await drafts.put(one);
    });
  } catch (error) {
    // Saving failed, so undo the change.
    one.photos = one.photos.filter((id) => id !== photo.id);
    throw error;
  }
}

/** Removes a photo from a draft and deletes it. */
export async function withoutPhoto(one, id) {
  one.photos = one.photos.filter((other) => other !== id);
  await transact(["drafts", "photos"], async ({ drafts, photos }) => {
    await photos.remove(id);
    await drafts.put(one);
  });
}

/** Deletes a draft and its photos. */
export async function discard(one) {
  await transact(["drafts", "photos"], async ({ drafts, photos }) => {
    for (const id of one.photos) await photos.remove(id);
    await drafts.remove(one.id);
  });
}
