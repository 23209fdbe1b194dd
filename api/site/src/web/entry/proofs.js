// Fetches the proof of each accepted form from the transparency log. A write is answered before a checkpoint covers it.
//
// Invariant: a receipt keeps a proof only if the proof is about that receipt's revision and digest.

import { waitMs } from "./backoff.js";
import { changed } from "./bus.js";
import { receiptsOfAccount } from "./queue.js";
import { level } from "./rehearsal.js";
import { getLog } from "./server.js";
import { transact } from "./store.js";

const LOG_LEVEL = 7;

let verifier = null;
let loads = 0;

/** Whether the log proves the receipts of this work. It proves revisions, so a second reading has no proof of its own. */
export async function provable(work) {
  return work.kind === "report" && (await level()) >= LOG_LEVEL;
}

/** The receipts of an account that have no proof yet. */
export async function waitingProofs(account) {
  if ((await level()) < LOG_LEVEL) return [];
  return (await receiptsOfAccount(account)).filter((record) => record.kind === "report" && !record.proof?.text);
}

/** Verifies the proof of a receipt, and returns the digits for its QR code. `null` if the key list is of another checkpoint. */
async function verified(receipt, text, keys) {
  // It is not part of a first visit. Browsers remember a failed import, so each attempt has its own address.
  verifier ??= await import(`./verifier.js?${(loads += 1)}`);
  const { Invalid, linesOf, pack, parseKeys, parseReceipt, Unsupported, verifyIncluded, verifySigned } = verifier;
  const [proof, list] = [parseReceipt(text), await parseKeys(keys)];
  if (["contest", "station", "revision", "digest"].some((name) => proof.entry[name] !== receipt[name])) throw new Invalid("entry");
  await verifyIncluded(proof);
  if (proof.checkpoint.keys !== list.hash) return null;
  // An older phone cannot verify signatures. The phone that scans the code does.
  await verifySigned(proof.checkpoint, list).catch((error) => {
    if (!(error instanceof Unsupported)) throw error;
  });
  return pack(proof, linesOf(proof.checkpoint, list).slice(0, list.quorum));
}

/** Makes one attempt, and stores the proof or the time of the next attempt. Returns whether the server answered. */
export async function fetchProof({ id, receipt, proof: before }) {
  const answer = await getLog(`/receipts/${receipt.contest}/${receipt.station}/${receipt.revision}`);
  const keys = answer?.status === 200 ? await getLog("/keys") : null;
  const failures = (before?.failures ?? 0) + 1;
  let proof = { failures, invalid: before?.invalid, not_before: Date.now() + waitMs(failures, answer?.retryAfterMs) };
  try {
    const digits = keys?.status === 200 && keys.body && answer.body && (await verified(receipt, answer.body, keys.body));
    if (digits) proof = { text: answer.body, keys: keys.body, digits };
  } catch (error) {
    proof.invalid = verifier !== null && error instanceof verifier.Invalid;
  }
  await transact(["receipts"], async ({ receipts }) => {
    const now = await receipts.get(id);
    if (now && !now.proof?.text) await receipts.put({ ...now, proof });
  });
  changed();
  return answer !== null;
}
