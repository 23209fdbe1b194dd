// Checks the phone's clock against the time in the server's responses.

const KEY = "rakit-jam";
const OFFSET_MS_MAX = 10 * 60 * 1000;
/** Longer than any session. After such a gap, the phone's date must have jumped. */
const ABSENCE_MS_MAX = 60 * 24 * 60 * 60 * 1000;

/** {at, offsetMs}: the server's time at its last response, and the phone's offset then. */
let known = null;

/** Another tab may have had a later response. */
function lastKnown() {
  try {
    return JSON.parse(localStorage.getItem(KEY)) ?? known;
  } catch {
    // A worker has no such storage.
    return known;
  }
}

/** Records the `Date` header of a response. */
export function noteServerTime(date) {
  const at = Date.parse(date);
  if (Number.isNaN(at)) return;
  known = { at, offsetMs: Date.now() - at };
  try {
    localStorage.setItem(KEY, JSON.stringify(known));
  } catch {
    // The value stays in memory.
  }
}

export function clockIsWrong() {
  const last = lastKnown();
  if (!last) return false;
  const sinceMs = Date.now() - last.at;
  return Math.abs(last.offsetMs) > OFFSET_MS_MAX || sinceMs < -OFFSET_MS_MAX || sinceMs > ABSENCE_MS_MAX;
}

/** The time for `observed_at`. A wrong one would get an honest form a public flag (R28), so it is left out. */
export function observedNow() {
  return clockIsWrong() ? null : new Date(Date.now()).toISOString();
}
