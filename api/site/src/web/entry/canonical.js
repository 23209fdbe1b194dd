// Canonical JSON, and two hashes of it: a form's digest and a write's key.

/** Keys sorted by byte, no white space. All keys that occur are ASCII, where code units sort like bytes. */
export function canonical(value) {
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  const keys = Object.keys(value).sort((left, right) => (left < right ? -1 : left > right ? 1 : 0));
  return `{${keys.map((key) => `${JSON.stringify(key)}:${canonical(value[key])}`).join(",")}}`;
}

async function sha256(text) {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text)));
}

function hex(bytes) {
  return [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** The digest of a form, as receipts and refusals name it. */
export async function digestOf(form) {
  return hex(await sha256(canonical(form)));
}

/**
 * The Idempotency-Key of a write: a UUID (version 8) derived from the write's whole content.
 * Equal content always has the same key, even after a crash or restore, or in another tab. Other content has another key.
 */
export async function keyOf(write) {
  const bytes = (await sha256(`rakit-entri-1\n${canonical(write)}`)).slice(0, 16);
  bytes[6] = (bytes[6] & 0x0f) | 0x80;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  return hex(bytes).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
}
