// Classifies the response to a queued write. Pure: the queue acts on the result.
//
// Invariant: only a definite response ends a write; timeouts and 5xx never do.

const ACCEPTED = [200, 201];

/**
 * Finds this write in a form's history after its response was lost: its digest at the expected or the newest revision.
 * Another account may have sent the same numbers, so the photos and the reason must match too.
 */
export function ownEntry(write, end, { history, attachments }) {
  const { attachments: photos, reason } = JSON.parse(write.body);
  const there = attachments.map((photo) => photo.sha256);
  if (!photos.every((photo) => there.includes(photo))) return undefined;
  // Later entries of the same revision are steps, not forms.
  const made = (revision) => history.find((entry) => entry.revision === revision);
  const candidates = [made(write.base_revision + 1), end.own ? made(end.revision) : undefined];
  // What an import wrote can be undone, so it is never this write.
  return candidates.find((entry) => entry?.digest === write.digest && !entry.import && (reason === null || entry.reason === reason));
}

/** Whether the server refused an unknown photo. The photos and the form are then sent again. */
function photoUnknown(problem) {
  const places = (problem.errors ?? []).map((error) => error.pointer ?? "");
  return places.some((place) => place === "/attachments" || place.startsWith("/attachments/"));
}

/**
 * answer: {status, body, retryAfterMs} or null if none came. write: {kind, digest}.
 * Returns one of: accepted, stale (412: another form, or this write with an expired key), sign-in, photos, again, refused.
 */
export function verdict(write, answer) {
  if (answer === null) return { next: "again", retryAfterMs: 0 };
  const { status, body } = answer;
  const problem = body ?? {};
  if (ACCEPTED.includes(status)) {
    // A success without a receipt came from a proxy, and proves nothing.
    return body?.receipt ? { next: "accepted" } : { next: "again", retryAfterMs: answer.retryAfterMs };
  }
  if (status === 401) return { next: "sign-in" };
  if (status === 412 && write.kind === "report" && problem.code === "stale-revision") {
    return { next: "stale", own: problem.digest === write.digest, revision: problem.current_revision };
  }
  // An upload gets 400 if it arrives too slowly or breaks off. The photo itself may be fine.
  const waits = status === 408 || status === 425 || status === 429 || status >= 500 || (status === 400 && write.kind === "upload");
  if (waits) return { next: "again", retryAfterMs: answer.retryAfterMs };
  if ((status === 422 || status === 400) && photoUnknown(problem)) return { next: "photos" };
  // An error without a problem code came from a proxy or a captive portal.
  if (!problem.code) return { next: "again", retryAfterMs: answer.retryAfterMs };
  return { next: "refused" };
}
