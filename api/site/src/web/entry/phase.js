// What the app knows of the cluster: its history, and whether a rehearsal runs. Pure; `status.js` fetches and stores it.

/**
 * @typedef {object} Phase
 * @property {string} [origin] The history of the last status.
 * @property {string} [site] The URL of the public site.
 * @property {string} [demo] The notice of a demo.
 * @property {number} [since] The log index at which the last status's rehearsal began.
 * @property {string} [until] The start of the poll day, which ends that rehearsal.
 * @property {boolean | "declared"} [passed] The phone's clock or the officer has ended it, without the server.
 * @property {boolean} [ended] The server has ended a rehearsal that the phone knew.
 * @property {string} [ended_at]
 * @property {number} index The log index of the status that last changed `since`.
 * @property {number} ends Counts the rehearsals that have ended.
 * @property {number} resets Counts the changes that void cached reads of forms.
 *
 * @typedef {{cluster: string, epoch: number, history?: string, earlier_clusters?: string[], index: number, rehearsal?: number,
 *   poll_begins_at?: string, rehearsal_ended_at?: string, public_url?: string, demo?: string}} Status
 * @typedef {{type: "status", status: Status, now: number, isClockWrong: boolean} | {type: "passed", passed: true | "declared"}} PhaseEvent
 * @typedef {{phase: Phase, events: import("./step.js").FormEvent[], reset?: "absent" | "unknown"}} PhaseChange
 * `events` go to every form. `reset` is the state that all stations get in cached lists.
 */

/** @type {(phase: Phase) => boolean} */
export const isRehearsing = ({ since, passed }) => Boolean(since) && !passed;

/**
 * Names the history that a status belongs to: the epoch and its recovery, then each identifier that the cluster has had.
 * @param {Status} status
 */
export function originOf({ epoch, history, earlier_clusters = [], cluster }) {
  return [history ? `${epoch}/${history}` : epoch, ...earlier_clusters, cluster].join(" ");
}

/**
 * @param {Phase} known
 * @param {PhaseEvent} event
 * @returns {PhaseChange}
 */
export function stepPhase(known, event) {
  if (event.type === "passed") return isRehearsing(known) ? ending({ ...known, passed: event.passed }, []) : { phase: known, events: [] };
  const { rehearsal: since, poll_begins_at: until, rehearsal_ended_at: endedAt, index, public_url: site, demo } = event.status;
  const origin = originOf(event.status);
  const isRestored = origin !== known.origin;
  // Another history may have lower indexes. In this one, they come from a lagging node.
  if (!isRestored && index < known.index) return { phase: known, events: [] };
  /** @type {PhaseChange["events"]} */
  const events = since || endedAt ? [{ type: "status", since, endedAt, index }] : [];
  // The server decides if the poll day has moved, or the phone has passed it too early.
  const hasPassedEarly = known.passed === "declared" || (known.passed && (event.isClockWrong || event.now < Date.parse(until ?? "")));
  const isSame = known.since === since && (!since || (known.until === until && !hasPassedEarly));
  const phase = { ...known, origin, site, demo, ended_at: endedAt, ...(isRestored && { index: 0 }), ...(!isSame && { since, until, index, passed: false, ended: !since }) };
  if (known.since && known.since !== since && !(known.passed && !since)) return ending(phase, events, isRestored ? "unknown" : "absent");
  const isVoid = known.origin !== undefined && (isRestored || endedAt !== known.ended_at);
  return isVoid ? { phase: { ...phase, resets: phase.resets + 1 }, events, reset: "unknown" } : { phase, events };
}

/**
 * @param {Phase} phase
 * @param {PhaseChange["events"]} events
 * @param {PhaseChange["reset"]} reset
 * @returns {PhaseChange}
 */
function ending(phase, events, reset = "absent") {
  return { phase: { ...phase, ends: phase.ends + 1, resets: phase.resets + 1 }, events: [...events, { type: "rehearsal-ended" }], reset };
}
