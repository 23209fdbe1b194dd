// Verifies the transparency log (docs/reference/log.md) for the entry app and the public pages. It has no imports, no
// network and no storage. Malformed or false input throws `Invalid`; a missing browser feature throws `Unsupported`.

export class Invalid extends Error {}
export class Unsupported extends Error {}

const RECEIPT_HEADER = "c2sp.org/tlog-proof@v1";
/** Digits of a station's code that name its province, regency, district, village and itself. */
const CODE_DIGITS = [2, 4, 6, 10, 13];
const SIGNATURE_BYTES = 68;

function need(condition, what) {
  if (!condition) throw new Invalid(what);
  return condition;
}

const utf8 = (text) => new TextEncoder().encode(text);
const joined = (...parts) => Uint8Array.from(parts.flatMap((part) => [...part]));
const base64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
export const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
export const unhex = (text) => Uint8Array.from(text.match(/../g) ?? [], (pair) => parseInt(pair, 16));
const same = (left, right) => hex(left) === hex(right);
const match = (text, pattern) => need(pattern.exec(text), "format").slice(1);
const safe = (value) => need(Number.isSafeInteger(Number(value)), "number") && Number(value);

function decoded(text) {
  need(text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text), "base64");
  return Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
}

const hashOf = (text) => decoded(match(text, /^(\S{43}=)$/)[0]);

function reader(bytes) {
  let at = 0;
  const take = (count) => need(at + count <= bytes.length, "length") && bytes.subarray(at, (at += count));
  const number = (count) => safe(take(count).reduce((sum, byte) => sum * 256 + byte, 0));
  function varint() {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = number(1);
      value = safe(value + (byte & 127) * scale);
      if (byte < 128) return value;
    }
  }
  return { take, number, varint, left: () => bytes.length - at };
}

export async function sha256(...parts) {
  if (!globalThis.crypto?.subtle) throw new Unsupported("SHA-256");
  return new Uint8Array(await crypto.subtle.digest("SHA-256", joined(...parts)));
}

async function ed25519(key, signature, text) {
  const imported = await crypto.subtle.importKey("raw", key, "Ed25519", false, ["verify"]).catch((error) => {
    throw error.name === "DataError" ? new Invalid("key") : new Unsupported("Ed25519");
  });
  return crypto.subtle.verify("Ed25519", imported, signature, utf8(text));
}

/** Where RFC 6962 splits a tree of at least two leaves. */
function split(size) {
  let left = 1;
  while (left * 2 < size) left *= 2;
  return left;
}

/** The root that an inclusion proof leads to. */
async function rootOf(leaf, position, size, path) {
  need(position < size && (size === 1) === (path.length === 0), "path");
  if (size === 1) return sha256([0], leaf);
  const [left, below, sibling] = [split(size), path.slice(0, -1), path.at(-1)];
  if (position < left) return sha256([1], await rootOf(leaf, position, left, below), sibling);
  return sha256([1], sibling, await rootOf(leaf, position - left, size - left, below));
}

/**
 * Verifies that the smaller of two checkpoints is a prefix of the other. `tile(level, index, width)` gives a hash tile,
 * and must give the same bytes each time: both roots are then computed from the same subtrees.
 */
export async function verifyConsistent(one, other, tile) {
  const [older, newer] = one.size <= other.size ? [one, other] : [other, one];
  need(older.origin === newer.origin, "origin");
  if (older.size === 0) return;
  async function subtree(start, size) {
    const left = split(size);
    const complete = size === 1 || left * 2 === size;
    const level = [0, 1, 2, 3, 4, 5, 6].find((height) => 256 ** height === size);
    if (!complete || level === undefined || (start < older.size && older.size < start + size)) {
      return sha256([1], await subtree(start, left), await subtree(start + left, size - left));
    }
    const index = Math.floor(start / size / 256);
    const hashes = await tile(level, index, Math.min(256, Math.floor(newer.size / size) - index * 256));
    const at = ((start / size) % 256) * 32;
    return need(hashes.length >= at + 32, "tile") && hashes.subarray(at, at + 32);
  }
  if (older.size === newer.size) need(same(older.root, newer.root), "history");
  else for (const { size, root } of [older, newer]) need(same(await subtree(0, size), root), "history");
}

function parseEntry(bytes) {
  const { take, number, left } = reader(bytes);
  if (bytes[0] > 2) throw new Unsupported("entry");
  const version = need(number(1), "version") && bytes[0];
  const entry = {
    bytes, kind: number(1), state: number(1), station: String(number(8)), event: number(4), revision: number(4), leafIndex: number(8),
    index: number(8), at: number(8), digest: hex(take(32)), salt: take(version === 2 ? 16 : 0), contest: String.fromCharCode(...take(number(1))), photos: left() > 0 ? hex(take(32)) : null,
  };
  return need(left() === 0 && /^[a-z0-9-]+$/.test(entry.contest), "entry") && entry;
}

/** Parses a signed note. It verifies nothing. */
export function parseCheckpoint(note) {
  const [text, lines] = match(note, /^((?:.+\n)+)\n((?:\u2014 \S+ \S+\n){1,100})$/);
  const [origin, size, root, index, time, keys, totals, previous, kept] = match(text,
    /^(\S+)\n(\d+)\n(\S+)\nindex (\d+)\ntime (\d+)\nkeys (\S+)\n(?:totals (\S+)\n)?(?:previous (\S+) (\d+) \S+\n)?/);
  const signatures = lines.trimEnd().split("\n").map((line) => line.split(" ")).map(([, name, bytes]) => ({ name, bytes: decoded(bytes) }));
  return {
    text, signatures, origin, size: safe(size), root: hashOf(root), index: safe(index), time: safe(time), keys: hex(hashOf(keys)),
    totals: totals && hashOf(totals), previous: previous && { origin: previous, size: safe(kept) },
  };
}

/** A verifier key of this type: 1 for a node, 4 for a witness. */
function parseKey(text, type) {
  const [name, id, encoded] = match(text, /^([^+\s]+)\+([0-9a-f]{8})\+(\S+)$/);
  const bytes = decoded(encoded);
  return need(bytes.length === 33 && bytes[0] === type, "key") && { name, id, bytes: bytes.subarray(1) };
}

export async function parseKeys(text) {
  const [quorum, lines] = match(text, /^rakit\/keys@v1\nquorum ([1-9]\d*)\n((?:node .+\n)+)$/);
  const keys = lines.trimEnd().split("\n").map((line) => parseKey(match(line, /^node \d+ (\S+)$/)[0], 1));
  need(new Set(keys.map((key) => hex(key.bytes))).size === keys.length && keys.every((key) => key.name === keys[0].name) && quorum * 2 > keys.length, "keys");
  return { text, keys, quorum: safe(quorum), origin: keys[0].name, hash: hex(await sha256(utf8(text))) };
}

const lineOf = (checkpoint, key) => checkpoint.signatures.find(({ name, bytes }) => name === key.name && hex(bytes.subarray(0, 4)) === key.id);

/** The signatures that name a key of the list. It does not verify them. */
export const linesOf = (checkpoint, list) => list.keys.map((key) => lineOf(checkpoint, key)).filter(Boolean);

/** Verifies that a quorum of the list has signed a checkpoint, and returns the number of signers. */
export async function verifySigned(checkpoint, list) {
  const signers = list.keys.filter((key) => lineOf(checkpoint, key));
  need(checkpoint.origin === list.origin && signers.length >= list.quorum, "quorum");
  for (const key of signers) need(await ed25519(key.bytes, lineOf(checkpoint, key).bytes.subarray(4), checkpoint.text), "signature");
  return signers.length;
}

/** Verifies a witness's cosignature. */
export async function verifyCosigned(checkpoint, keyText) {
  const key = parseKey(keyText, 4);
  const { take, number, left } = reader(need(lineOf(checkpoint, key), "cosignature").bytes.subarray(4));
  const text = `cosignature/v1\ntime ${number(8)}\n${checkpoint.text}`;
  need(await ed25519(key.bytes, take(left()), text), "cosignature");
}

/** Parses a receipt's proof. It verifies nothing. */
export function parseReceipt(text) {
  const [header, extra, position, path, note] = match(text, /^(.+)\nextra (\S+)\nindex (\d+)\n((?:\S+\n){0,64})\n([^]+)$/);
  need(header === RECEIPT_HEADER, "format");
  return { entry: parseEntry(decoded(extra)), position: safe(position), path: (path.match(/\S+/g) ?? []).map(hashOf), checkpoint: parseCheckpoint(note) };
}

/** Verifies that a parsed receipt's entry is in its checkpoint's tree. Signatures are for `verifySigned`. */
export async function verifyIncluded({ entry, position, path, checkpoint }) {
  need(same(await rootOf(entry.bytes, position, checkpoint.size, path), checkpoint.root), "inclusion");
}

/** A row's numbers: reported, held, valid, invalid, total, registered, turnout, then the votes. */
function parseTable(bytes) {
  const { take, number, varint, left } = reader(bytes);
  const varints = (count) => need(count <= left(), "length") && Array.from({ length: count }, varint);
  const rows = [];
  while (left() > 0) rows.push({ code: number(8), hash: take(32), numbers: [...varints(7), ...varints(varint())] });
  return need(rows.every((row, at) => at === 0 || rows[at - 1].code < row.code), "order") && rows;
}

function sumOf(rows) {
  const sums = [];
  for (const { numbers } of rows) numbers.forEach((number, at) => (sums[at] = safe((sums[at] ?? 0) + number)));
  return sums;
}

/** Verifies a totals proof, except for signatures. `levels` has the numbers of the nation, four regions and the station. */
export async function verifyTotals(text) {
  const [contest, position, count, station, path, lines, note] = match(text,
    /^rakit\/totals-proof@v1\ncontest (\S+) (\d+) (\d+)\nstation (\d{13})\n((?:path \S+\n){0,64})((?:table \S+\n){5})\n([^]+)$/);
  const values = (list) => list.split("\n").filter(Boolean).map((line) => line.split(" ")[1]);
  const [checkpoint, tables] = [parseCheckpoint(note), values(lines).map(decoded)];
  const leaf = joined([contest.length], utf8(contest), await sha256([2], tables[0]));
  need(checkpoint.totals && same(await rootOf(leaf, safe(position), safe(count), values(path).map(hashOf)), checkpoint.totals), "totals");
  const levels = [];
  let above = null;
  for (const [depth, table] of tables.entries()) {
    const rows = parseTable(table);
    const sums = sumOf(rows);
    if (above) need(same(await sha256([2], table), above.hash) && [...sums, ...above.numbers].every((_, at) => (sums[at] ?? 0) === (above.numbers[at] ?? 0)), "sum");
    levels.push(sums);
    above = need(rows.find((row) => row.code === Number(station.slice(0, CODE_DIGITS[depth]))), "row");
  }
  return { contest, station, checkpoint, digest: hex(above.hash), levels: [...levels, above.numbers] };
}

/** Canonical JSON: keys sorted by byte, no white space. All keys that occur are ASCII, where code units sort like bytes. */
function canonical(value) {
  if (value === null || typeof value !== "object") return JSON.stringify(value);
  return `{${Object.keys(value).sort().map((key) => `${JSON.stringify(key)}:${canonical(value[key])}`).join(",")}}`;
}

/** The digest of a form, as receipts and entries name it. */
export async function digestOf(form) {
  return hex(await sha256(utf8(canonical(form))));
}

/** A parsed receipt with these signatures as one decimal number: QR codes store digits almost without loss. */
export function pack({ entry, position, path, checkpoint }, signatures) {
  const parts = [[1, entry.bytes.length], entry.bytes, unhex(position.toString(16).padStart(12, "0")), [path.length], ...path, [signatures.length]];
  return BigInt(`0x${hex(joined(...parts, ...signatures.map(({ bytes }) => bytes), utf8(checkpoint.text)))}`).toString();
}

/** The proof file that `pack` was given, with the packed signatures. */
export function unpack(digits) {
  const { take, number, left } = reader(unhex(`0${BigInt(match(digits, /^(\d{1,7089})$/)[0]).toString(16)}`));
  need(number(1) === 1, "version");
  const list = (bytes) => Array.from({ length: number(1) }, () => base64(take(bytes)));
  const [entry, position, path, signatures] = [base64(take(number(1))), number(6), list(32), list(SIGNATURE_BYTES)];
  const text = new TextDecoder().decode(take(left()));
  const lines = signatures.map((signature) => `\u2014 ${text.split("\n")[0]} ${signature}`);
  return [RECEIPT_HEADER, `extra ${entry}`, `index ${position}`, ...path, "", text, ...lines, ""].join("\n");
}
