// Stores the state of each form, and passes events through `step.js`. One event is one transaction.
//
// The state is spread over the stores `drafts`, `queue`, `receipts` and `answers`, in the records that release 0.5.0 reads.
// A phone may get that release again during a rollout. A photo is deleted when its form's state stops naming it.

import { changed } from "./bus.js";
import { canonical } from "./canonical.js";
import { photoIds, workId } from "./form-state.js";
import { stepPhase } from "./phase.js";
import { step } from "./step.js";
import { readAll, transact } from "./store.js";

/**
 * @import { Acceptance, FormState, Work, Write } from "./form-state.js"
 * @import { Phase, PhaseEvent } from "./phase.js"
 * @typedef {Record<string, {get(id: string): Promise<any>, all(prefix?: string): Promise<any[]>, put(value: object): Promise<void>, remove(id: string): Promise<void>}>} Stores
 */

const STORES = ["drafts", "queue", "receipts", "photos", "meta", "answers"];

/** @type {(work: Work) => string} */
const pageId = ({ account, contest, station }) => `${account}|/stations/${station}/${contest}`;
/** @type {(left: Acceptance, right: Acceptance) => number} */
const byAge = (left, right) => left.kept_at - right.kept_at;

/** @type {(work: Work) => FormState} */
export const emptyForm = ({ account, contest, station, kind }) => ({ work: { account, contest, station, kind }, draft: null, write: null, receipts: [], page: null });

/** @type {<T>(work: (stores: Stores) => Promise<T>) => Promise<T>} */
const readOnly = (work) => transact(STORES, work, "readonly");

/** @type {(work: Work) => Promise<FormState>} */
export const readForm = (work) => readOnly((stores) => load(stores, work));

/** @type {() => Promise<Phase>} */
export const storedPhase = () => transact(["meta"], loadPhase, "readonly");

/**
 * The queued writes of an account, or of all.
 * @type {(account?: string) => Promise<Write[]>}
 */
export const writesOf = (account) => readAll("queue", account && `${account}|`);

/** @type {(account?: string) => Promise<Acceptance[]>} */
export const receiptsOf = (account) => readAll("receipts", account && `${account}|`);

/**
 * The forms of an account that the phone knows anything about, by `workId`.
 * @param {string} account
 * @returns {Promise<Map<string, FormState>>}
 */
export function readForms(account) {
  return readOnly(async (stores) => {
    const forms = await loadAll(stores, `${account}|`);
    for (const page of await stores.answers.all(`${account}|/stations/`)) {
      if (!page.value.history) continue;
      const empty = emptyForm({ ...page.value, account, kind: "report" });
      const id = workId(empty.work);
      forms.set(id, { ...(forms.get(id) ?? empty), page });
    }
    return forms;
  });
}

/**
 * Applies an event to a form. Resolves to the new state once it is durable.
 * @param {Work} work
 * @param {import("./step.js").FormEvent} event
 * @param {{id: string}} [photo] The photo that the event adds.
 * @returns {Promise<FormState>}
 */
export async function dispatch(work, event, photo) {
  // `transact` deletes no photo to free space for a cached read.
  const names = event.type === "read" ? [...STORES].reverse() : STORES;
  const [before, after] = await transact(names, async (/** @type {Stores} */ stores) => {
    const form = await load(stores, work);
    const next = step(form, event, await loadPhase(stores));
    if (photo) await stores.photos.put(photo);
    await save(stores, form, next);
    return [form, next];
  });
  // Typing would wake every screen four times a second.
  if (event.type !== "edited" || !before.draft !== !after.draft) changed();
  return after;
}

/**
 * Applies an event to the phase, and its consequences to all forms and cached reads.
 * @param {PhaseEvent} event
 * @returns {Promise<void>}
 */
export async function dispatchPhase(event) {
  const hasChanged = await transact(STORES, async (/** @type {Stores} */ stores) => {
    const known = await loadPhase(stores);
    const { phase, events, reset } = stepPhase(known, event);
    let writes = 0;
    for (const form of events.length > 0 ? (await loadAll(stores)).values() : []) {
      writes += await save(stores, form, events.reduce((state, next) => step(state, next, phase), form));
    }
    if (reset) await resetReads(stores, reset);
    if (canonical(phase) === canonical(known)) return writes > 0;
    const { origin, site, demo, ...rehearsal } = phase;
    const records = [{ id: "origin", origin }, { id: "site", url: site }, { id: "demo", notice: demo }, { ...rehearsal, id: "rehearsal" }];
    for (const record of records) await stores.meta.put(record);
    return true;
  });
  if (hasChanged) changed();
}

/** @type {(stores: Stores) => Promise<Phase>} */
async function loadPhase({ meta }) {
  const [rehearsal, origin, site, demo] = await Promise.all(["rehearsal", "origin", "site", "demo"].map((id) => meta.get(id)));
  return { index: 0, ends: 0, resets: 0, ended_at: undefined, ...rehearsal, origin: origin?.origin, site: site?.url, demo: demo?.notice };
}

/** @type {(stores: Stores, work: Work) => Promise<FormState>} */
async function load({ drafts, queue, receipts, answers, photos }, work) {
  const id = workId(work);
  const [draft = null, write = null, page = null, all] = await Promise.all([drafts.get(id), queue.get(id), answers.get(pageId(work)), receipts.all(`${id}|`)]);
  // Release 0.5.0 stored a photo's hash only with the photo.
  for (const { photos: set } of all.filter((record) => record.photos && !record.photos.names)) {
    const stored = await Promise.all(set.ids.map((/** @type {string} */ photo) => photos.get(photo)));
    set.names = Object.fromEntries(stored.filter((photo) => photo?.sha256).map((photo) => [photo.id, photo.sha256]));
  }
  return { ...emptyForm(work), draft, write, page, receipts: all.sort(byAge) };
}

/**
 * Loads the forms that have a draft, a write or a receipt, without their pages.
 * @param {Stores} stores
 * @param {string} [prefix]
 */
async function loadAll({ drafts, queue, receipts }, prefix) {
  /** @type {Map<string, FormState>} */
  const forms = new Map();
  const formOf = (/** @type {Work} */ work) => {
    const form = forms.get(workId(work)) ?? emptyForm(work);
    forms.set(workId(work), form);
    return form;
  };
  for (const draft of await drafts.all(prefix)) formOf(draft).draft = draft;
  for (const write of await queue.all(prefix)) formOf(write).write = write;
  for (const record of (await receipts.all(prefix)).sort(byAge)) formOf(record).receipts.push(record);
  return forms;
}

/**
 * Writes what has changed, and returns the number of these records.
 * @param {Stores} stores
 * @param {FormState} before
 * @param {FormState} after
 */
async function save({ drafts, queue, receipts, answers, photos }, before, after) {
  const id = workId(before.work);
  const needed = photoIds(after);
  const requests = photoIds(before).filter((photo) => !needed.includes(photo)).map((photo) => photos.remove(photo));
  if (after.draft !== before.draft) requests.push(after.draft ? drafts.put(after.draft) : drafts.remove(id));
  if (after.write !== before.write) requests.push(after.write ? queue.put(after.write) : queue.remove(id));
  if (after.page !== before.page) requests.push(answers.put({ ...after.page, id: pageId(before.work), at: Date.now() }));
  for (const record of before.receipts) if (!after.receipts.some(({ id }) => id === record.id)) requests.push(receipts.remove(record.id));
  for (const record of after.receipts) if (!before.receipts.includes(record)) requests.push(receipts.put(record));
  return (await Promise.all(requests)).length;
}

/**
 * Forgets the cached states of forms. The lists stay, because they lead to the stations without a signal.
 * @param {Stores} stores
 * @param {string} state
 */
async function resetReads({ answers }, state) {
  for (const answer of await answers.all()) {
    if (answer.value.history) await answers.remove(answer.id);
    if (!Array.isArray(answer.value.stations)) continue;
    const stations = answer.value.stations.map((/** @type {object} */ station) => ({ ...station, state, revision: 0 }));
    await answers.put({ ...answer, index: 0, value: { ...answer.value, stations } });
  }
}
