// Fetches the proof of each accepted form from the transparency log. A write is answered before a checkpoint covers it.
//
// Invariant: a receipt keeps a proof only if the proof is about that receipt's revision and digest.

import { waitMs } from "./backoff.js";
import { dispatch, receiptsOf } from "./forms.js";
import { getLog, load } from "./server.js";

/** The receipts of an account that have no proof yet. The log proves revisions, so a second reading gets none. */
export async function waitingProofs(account) {
  return (await receiptsOf(account)).filter((record) => record.kind === "report" && !record.proof?.text && !record.lost);
}

/** Makes one attempt, and stores the proof or the time of the next attempt. Returns whether the server answered. */
export async function fetchProof(record, token) {
  const { receipt, proof: before } = record;
  const answer = await getLog(`/receipts/${receipt.contest}/${receipt.station}/${receipt.revision}`, token);
  const keys = answer?.status === 200 ? await getLog("/keys") : null;
  const failures = (before?.failures ?? 0) + 1;
  let proof = { failures, invalid: before?.invalid, not_before: Date.now() + waitMs(failures, answer?.retryAfterMs) };
  let verifier = null;
  try {
    if (keys?.status === 200 && keys.body && answer.body) {
      verifier = await load("verifier");
      const digits = await (await load("proof-check")).verified(verifier, receipt, answer.body, keys.body);
      if (digits) proof = { text: answer.body, keys: keys.body, digits };
    }
  } catch (error) {
    proof.invalid = verifier !== null && error instanceof verifier.Invalid;
  }
  await dispatch(record, { type: "proof", record, proof });
  return answer !== null;
}
