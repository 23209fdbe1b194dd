// An open form: the screen's copy of the draft, which is saved a moment after each change.

import { photoIds } from "./form-state.js";
import { dispatch } from "./forms.js";
import { photosOf } from "./photos.js";
import { openDraft } from "./step-draft.js";

const SAVE_MS = 250;

/**
 * Makes a draft of a lost form, or of refused photos.
 * @param {import("./form-state.js").FormState} form
 * @param {"lost-form-reopened" | "refused-photos-reopened"} type
 * @param {any} contest
 */
export async function reopenAsDraft(form, type, contest) {
  const onPhone = (await photosOf(photoIds(form))).map((/** @type {{id: string}} */ { id }) => id);
  return dispatch(form.work, { type, contest, onPhone });
}

export class Editor {
  /** Whether the officer has changed anything since the form was opened. */
  isTouched = false;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  timer;
  saving = Promise.resolve(true);

  /**
   * @param {import("./form-state.js").FormState} form
   * @param {any} contest
   * @param {import("./phase.js").Phase} phase
   * @param {(isSaved: boolean) => void} report Gets the result of each save.
   */
  constructor(form, contest, { ends }, report) {
    this.form = form;
    this.draft = structuredClone(openDraft(form, contest));
    /** @type {typeof this.draft | undefined} The draft as it was last read or saved; undefined after a failed save. */
    this.saved = structuredClone(this.draft);
    this.contest = contest;
    this.ends = ends;
    this.report = report;
  }

  /**
   * Stores the typed fields together with an event.
   * @param {import("./form-photos.js").Change | {type: "edited"}} event
   * @param {{id: string}} [photo]
   */
  async change(event, photo) {
    const { draft, saved, contest, ends } = this;
    this.isTouched = true;
    this.saved = structuredClone(draft);
    this.form = await dispatch(this.form.work, { ...event, editor: { draft: this.saved, saved, contest, ends } }, photo).catch((error) => {
      this.saved = undefined;
      throw error;
    });
    draft.photos = this.form.draft?.photos ?? [];
    draft.replaced = this.form.draft?.replaced;
  }

  saveSoon() {
    this.isTouched = true;
    this.timer ??= setTimeout(() => this.save(), SAVE_MS);
  }

  /** Resolves to whether the draft is stored. */
  save() {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.saving = this.saving.then(async () => {
      const isSaved = await this.change({ type: "edited" }).then(() => true, (error) => (console.warn("save", error), false));
      this.report(isSaved);
      return isSaved;
    });
    return this.saving;
  }

  /** Saves what has been typed since the last save. */
  flush() {
    return this.timer === undefined ? this.saving : this.save();
  }
}
