// Keeps the phase current, from the server's status and from the phone's clock.

import { clockIsWrong } from "./clock.js";
import { dispatchPhase, storedPhase } from "./forms.js";
import { isRehearsing } from "./phase.js";
import { get } from "./server.js";
import { noteStatus, signedOut } from "./session.js";

/**
 * The phase now. The poll day ends a rehearsal, also without a signal.
 * @returns {Promise<import("./phase.js").Phase>}
 */
export async function currentPhase() {
  const known = await storedPhase();
  if (!isRehearsing(known) || clockIsWrong() || !(Date.now() >= Date.parse(known.until ?? ""))) return known;
  await dispatchPhase({ type: "passed", passed: true });
  return storedPhase();
}

/**
 * Fetches the status. Returns whether the server answered.
 * @param {string | null} token
 */
export async function askStatus(token) {
  const answer = token ? await get("/status", token) : null;
  if (answer?.status === 401) await signedOut(token);
  if (answer?.status !== 200 || !answer.body?.index) return answer?.status === 401;
  await dispatchPhase({ type: "status", status: answer.body, now: Date.now(), isClockWrong: clockIsWrong() });
  await noteStatus(token);
  return true;
}
