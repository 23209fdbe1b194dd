// Retry delays with full jitter, so phones that failed together do not retry together.

const FIRST_MS = 1000;
export const LONGEST_MS = 5 * 60 * 1000;

/** The delay after that many failures; at least the server's Retry-After. */
export function waitMs(failures, retryAfterMs = 0, chance = Math.random()) {
  const ceiling = Math.min(LONGEST_MS, FIRST_MS * 2 ** Math.min(failures, 20));
  return retryAfterMs + Math.floor(chance * ceiling);
}

/** Parses Retry-After, as seconds or a date. 0 if it is missing. */
export function retryAfterMs(header, now = Date.now()) {
  if (!header) return 0;
  const seconds = Number(header);
  const ms = Number.isFinite(seconds) ? seconds * 1000 : Date.parse(header) - now;
  return Number.isFinite(ms) ? Math.min(Math.max(0, ms), LONGEST_MS) : 0;
}

/** Describes a failed attempt for `withBackoff`. */
export function failure(retryAfterMs = 0) {
  return { now: Date.now(), chance: Math.random(), retryAfterMs };
}

/** The retry fields after one more failure. */
export function withBackoff(retry, { now, chance, retryAfterMs }) {
  const failures = (retry.failures ?? 0) + 1;
  return { failures, asked_until: now + retryAfterMs, not_before: now + waitMs(failures, retryAfterMs, chance) };
}

/** Cancels the backoff, but not a Retry-After. A wait longer than any of those was stored while the clock was wrong. */
export function withoutBackoff({ asked_until = 0 }, now) {
  return { not_before: asked_until - now > LONGEST_MS ? 0 : asked_until };
}
