// Checks a proof against its receipt with `verifier.js`. The app loads both files with the first proof.

/** Verifies the proof of a receipt, and returns the digits for its QR code. `null` if the key list is of another checkpoint. */
export async function verified(verifier, receipt, text, keys) {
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
