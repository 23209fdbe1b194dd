// What the screens say about a form. A pure function of its state.
//
// Invariant: a form is called accepted only if the newest answer that the phone has seen shows it, and nothing has put
// that answer in doubt.

import { awaitsCheck, isPending, pageIndex, partial, photoReceiptOf } from "./form-state.js";
import { LOST, photoWords, stateKind, stateWords, waitingWords } from "./texts.js";
import { grouped } from "./words.js";

/**
 * @import { Acceptance, Flag, FormState, HistoryEntry } from "./form-state.js"
 * @typedef {{state: string, revision: number, index: number, flags?: Flag[], history?: HistoryEntry[], isPartial?: boolean}} ServerState
 * What the server had at a log index.
 * @typedef {{phase: import("./phase.js").Phase, listed?: ServerState, contest?: {short_form?: boolean},
 *   account: {token: string | null, unchecked?: boolean} | null}} ViewInput
 * `listed` is the station's line in the account's list.
 */

/**
 * @typedef {object} FormView
 * @property {{kind: string, label: string}} chip The state in the list of stations.
 * @property {ServerState} server
 * @property {boolean} isSure Whether `server` is beyond doubt. A lost session may mean a restore.
 * @property {boolean} isChecking
 * @property {Acceptance} [receipt] The last receipt, unless it is void.
 * @property {boolean} isAccepted Whether the server has the form of that receipt.
 * @property {Acceptance} [lost] The last receipt, if it is void.
 * @property {{label: string, detail: string | null, kind: string}} [photos]
 * @property {string[]} holdReasons
 * @property {HistoryEntry} [release] The end of a hold on this revision.
 * @property {"wait" | "decide" | "continue" | "enter" | "complete" | "correct" | "read" | "nothing"} next What the officer can do.
 */

/** @type {(state: string) => boolean} */
export const hasForm = (state) => !["absent", "withdrawn", "unknown"].includes(state);

/**
 * @param {FormState} form
 * @param {ViewInput} input
 * @returns {FormView}
 */
export function viewOf(form, { phase, listed, account, contest }) {
  const isSignedIn = Boolean(account?.token);
  // The server may have been restored between two sessions, or may still be rehearsing.
  const awaitsStatus = Boolean(account?.unchecked || phase.passed);
  // Release 0.5.0 stored no index, and kept its list after a rehearsal.
  const isVoid = listed?.index === 0 && phase.ended && hasForm(listed.state);
  const last = form.receipts.at(-1);
  const receipt = last?.lost ? undefined : last;
  const isChecking = last !== undefined && (awaitsStatus || awaitsCheck(last, phase.origin));
  const server = serverStateOf(form, isChecking ? undefined : receipt, isVoid ? undefined : listed, contest);
  const isSure = isSignedIn && !isChecking && !awaitsStatus;
  const isAccepted = receipt !== undefined && isSure && hasForm(server.state) && server.revision >= receipt.receipt.revision;
  const waiting = photoReceiptOf(form)?.photos;
  const photos = waiting && isAccepted ? photoWords(waiting) : undefined;
  const lastStep = server.history?.filter(({ kind }) => kind === "hold" || kind === "release").at(-1);
  const byRule = (server.flags ?? []).filter(({ severity }) => severity === "hold").map(({ message }) => message);
  const holdReasons = server.state === "held" ? [...(lastStep?.kind === "hold" && lastStep.reason ? [lastStep.reason] : []), ...byRule] : [];
  const release = lastStep?.kind === "release" && lastStep.revision === server.revision && server.state !== "held" ? lastStep : undefined;
  const view = { server, isSure, isChecking, receipt, isAccepted, lost: last?.lost ? last : undefined, photos, holdReasons, release };
  return { ...view, chip: chipOf(form, view, isSignedIn), next: nextOf(form, view) };
}

/**
 * The newest of the list's line, the form's page and the receipt.
 * @param {FormState} form
 * @param {Acceptance | undefined} record
 * @param {ServerState | undefined} listed
 * @param {ViewInput["contest"]} contest
 * @returns {ServerState}
 */
function serverStateOf(form, record, listed, contest) {
  /** @type {ServerState[]} */
  const known = [];
  const page = form.page?.value;
  if (page) known.push({ ...page, index: pageIndex(form), isPartial: partial(page.form, contest) });
  if (record) known.push({ state: record.state, flags: record.flags, revision: record.receipt.revision, index: Math.max(record.receipt.index, record.photos?.index ?? 0) });
  const [newest] = known.sort((left, right) => right.index - left.index);
  const addsNothing = newest && (!listed || listed.index <= newest.index || (listed.state === newest.state && listed.revision === newest.revision));
  return addsNothing ? newest : (listed ?? { state: "unknown", revision: 0, index: 0 });
}

/**
 * Work on the phone takes precedence.
 * @param {FormState} form
 * @param {Omit<FormView, "chip" | "next">} view
 * @param {boolean} isSignedIn
 */
function chipOf({ write, draft }, { server, isSure, receipt, isAccepted, lost, photos }, isSignedIn) {
  if (write) return waitingWords(write, isSignedIn);
  if (draft) return { kind: "warn", label: draft.carried ? "Draf dari masa latihan" : "Draf di HP" };
  if (lost) return { kind: "bad", label: LOST };
  if (!isSure && (receipt || hasForm(server.state))) return { kind: "warn", label: stateWords("unknown") };
  if (photos && photos.kind !== "good" && server.state !== "held") return photos;
  const isOwn = receipt && isAccepted && server.revision === receipt.receipt.revision && ["reported", "held"].includes(server.state);
  const label = isOwn ? `${server.state === "held" ? "Ditahan" : "Diterima"} #${grouped(receipt.receipt.index)}` : stateWords(server.state);
  return { kind: stateKind(server.state), label };
}

/**
 * @param {FormState} form
 * @param {Omit<FormView, "chip" | "next">} view
 * @returns {FormView["next"]}
 */
function nextOf(form, { server, receipt }) {
  if (isPending(form)) return "wait";
  if (form.draft) return form.draft.carried ? "decide" : "continue";
  if (server.state === "certified" || server.state === "withdrawn") return "nothing";
  if (form.work.kind === "review") {
    // A corrected form needs a new reading, unless a third reading settled it.
    const isRead = receipt && (receipt.receipt.revision >= server.revision || server.state === "reviewed");
    return hasForm(server.state) && !isRead ? "read" : "nothing";
  }
  if (hasForm(server.state)) return server.isPartial ? "complete" : "correct";
  return receipt && server.state === "unknown" ? "correct" : "enter";
}
