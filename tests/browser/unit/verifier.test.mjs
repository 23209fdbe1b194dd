// The browser's verifier against logs that this file builds with Node's own cryptography.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash, generateKeyPairSync, sign, webcrypto } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { generate } from "../../../api/site/src/web/entry/lean-qr.mjs";
import { proofAddress } from "../../../api/site/src/web/entry/qr.js";
import * as log from "../../../api/site/src/web/entry/verifier.js";

if (!globalThis.crypto) globalThis.crypto = webcrypto;

const ORIGIN = `rakit/${"5a".repeat(16)}`;
const STATION = "3175091001087";
const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const sha = (...parts) => createHash("sha256").update(bytes(...parts)).digest();
const integer = (value, length) => Buffer.from(value.toString(16).padStart(2 * length, "0"), "hex");
const b64 = (value) => value.toString("base64");
const half = (size) => 2 ** Math.ceil(Math.log2(size) - 1);
const root = (hashes) => (hashes.length === 1 ? hashes[0] : sha([1], root(hashes.slice(0, half(hashes.length))), root(hashes.slice(half(hashes.length)))));

function key(name, type) {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const encoded = bytes([type], publicKey.export({ type: "spki", format: "der" }).subarray(-32));
  const id = sha(name, "\n", encoded).subarray(0, 4);
  const line = (text, time = []) => `\u2014 ${name} ${b64(bytes(id, time, sign(null, Buffer.from(text), privateKey)))}\n`;
  return { text: `${name}+${id.toString("hex")}+${b64(encoded)}`, line };
}

const NODES = [1, 2, 3, 4, 5].map(() => key(ORIGIN, 1));
const KEYS = `rakit/keys@v1\nquorum 3\n${NODES.map((node, at) => `node ${at + 1} ${node.text}\n`).join("")}`;
const statement = (size, hash, more = "") => `${ORIGIN}\n${size}\n${b64(hash)}\nindex 9876543\ntime 1707900603000\nkeys ${b64(sha(KEYS))}\n${more}`;
const note = (text, signers = NODES) => `${text}\n${signers.map((node) => node.line(text)).join("")}`;

/** The proof of an entry with photos. The siblings are synthetic, so the tree can have any size. */
function receipt(contest, position, size, more) {
  const entry = bytes([1, 1, 1], integer(Number(STATION), 8), integer(1, 4), integer(1, 4), integer(position, 8), integer(77, 8), integer(1707900603000, 8), sha("form"), [contest.length], contest, sha("photos"));
  const path = [];
  function climb(at, leaves) {
    if (leaves === 1) return sha([0], entry);
    const [left, sibling] = [half(leaves), sha(`sibling ${leaves}`)];
    const below = at < left ? climb(at, left) : climb(at - left, leaves - left);
    path.push(`${b64(sibling)}\n`);
    return at < left ? sha([1], below, sibling) : sha([1], sibling, below);
  }
  const text = statement(size, climb(position, size), more);
  return `c2sp.org/tlog-proof@v1\nextra ${b64(entry)}\nindex ${position}\n${path.join("")}\n${note(text)}`;
}

async function verified(text) {
  const proof = log.parseReceipt(text);
  await log.verifyIncluded(proof);
  await log.verifySigned(proof.checkpoint, await log.parseKeys(KEYS));
  return proof;
}

async function packed(text) {
  const proof = await verified(text);
  return log.pack(proof, log.linesOf(proof.checkpoint, await log.parseKeys(KEYS)).slice(0, 3));
}

test("every position of small trees is proved, and no other position", async () => {
  for (let size = 1; size <= 9; size += 1) {
    for (let position = 0; position < size; position += 1) {
      const proof = log.parseReceipt(receipt("ppwp", position, size));
      await log.verifyIncluded(proof);
      await assert.rejects(log.verifyIncluded({ ...proof, position: position + 1 }), log.Invalid);
      await assert.rejects(log.verifyIncluded({ ...proof, path: [...proof.path, proof.checkpoint.root] }), log.Invalid);
    }
  }
});

test("a packed receipt with any byte changed is refused", async () => {
  const digits = await packed(receipt("ppwp", 2, 5));
  const { entry } = await verified(log.unpack(digits));
  assert.deepEqual([entry.contest, entry.station, entry.digest], ["ppwp", STATION, sha("form").toString("hex")]);
  const number = BigInt(digits);
  for (let bit = 0n; number >> bit > 0n; bit += 8n) {
    await assert.rejects(async () => verified(log.unpack(String(number ^ (1n << bit)))), log.Invalid, `bit ${bit}`);
  }
  for (const text of ["", "12x", digits.slice(0, -1), "9".repeat(8000)]) await assert.rejects(async () => verified(log.unpack(text)), log.Invalid);
});

test("a checkpoint needs a quorum of different keys of the list", async () => {
  const [text, list, [first, second]] = [statement(1, sha("root")), await log.parseKeys(KEYS), NODES];
  assert.equal(await log.verifySigned(log.parseCheckpoint(note(text, NODES.slice(2))), list), 3);
  for (const signers of [[first, second], [first, second, second], [first, second, key(ORIGIN, 1)]]) {
    await assert.rejects(log.verifySigned(log.parseCheckpoint(note(text, signers)), list), log.Invalid);
  }
  for (const keys of [KEYS.replace("quorum 3", "quorum 2"), KEYS.replace(second.text, first.text)]) await assert.rejects(log.parseKeys(keys), log.Invalid);
});

test("a cosignature covers its time and its checkpoint", async () => {
  const [text, witness] = [statement(1, sha("root")), key("kampus.example", 4)];
  const line = (time) => witness.line(`cosignature/v1\ntime 1707900604\n${text}`, integer(time, 8));
  await log.verifyCosigned(log.parseCheckpoint(note(text) + line(1707900604)), witness.text);
  for (const wrong of [note(text), note(text) + line(1707900605), note(statement(2, sha("root"))) + line(1707900604)]) {
    await assert.rejects(log.verifyCosigned(log.parseCheckpoint(wrong), witness.text), log.Invalid);
  }
});

test("tiles show that a tree continues another, and not a rewritten one", async () => {
  const leaves = Array.from({ length: 777 }, (_, at) => sha([0], String(at)));
  const levels = [leaves, [0, 256, 512].map((start) => root(leaves.slice(start, start + 256)))];
  const tile = (level, index, width) => Buffer.concat(levels[level].slice(index * 256, index * 256 + width));
  const head = (hashes) => ({ origin: ORIGIN, size: hashes.length, root: root(hashes) });
  for (const [old, size] of [[1, 2], [3, 7], [255, 256], [256, 257], [100, 512], [300, 777], [512, 777], [777, 777], [777, 5]]) {
    await log.verifyConsistent(head(leaves.slice(0, old)), head(leaves.slice(0, size)), tile);
    await assert.rejects(log.verifyConsistent(head([sha("other"), ...leaves.slice(1, old)]), head(leaves.slice(0, size)), tile), log.Invalid);
  }
});

/** A totals proof in which each table has two rows. `extra` votes appear in the row of that depth from nowhere. */
function totals(extra = {}) {
  const row = (code, hash, forms, more = 0) => bytes(integer(Number(code), 8), hash, [forms, 0, 3 * forms, 0, 3 * forms, 9 * forms, 3 * forms, 2, forms + more, 2 * forms]);
  const tables = [];
  let hash = sha("form");
  for (const [depth, digits] of [13, 10, 6, 4, 2].entries()) {
    const code = Number(STATION.slice(0, digits));
    tables.unshift(bytes(row(code, hash, depth + 1, extra[depth]), row(code + 1, sha("sibling"), 1)));
    hash = sha([2], tables[0]);
  }
  const text = statement(6, sha("root"), `totals ${b64(sha([0, 4], "ppwp", hash))}\n`);
  return `rakit/totals-proof@v1\ncontest ppwp 0 1\nstation ${STATION}\n${tables.map((table) => `table ${b64(table)}\n`).join("")}\n${note(text)}`;
}

test("totals must add up at every level, even if they are signed", async () => {
  const { levels, digest } = await log.verifyTotals(totals());
  assert.deepEqual([levels.map((numbers) => numbers.at(-1)), digest], [[12, 10, 8, 6, 4, 2], sha("form").toString("hex")]);
  for (const depth of [0, 1, 2, 3, 4]) await assert.rejects(log.verifyTotals(totals({ [depth]: 1 })), log.Invalid);
  for (const [from, to] of [["contest ppwp", "contest pdpr"], [STATION, "3175091001086"], [STATION, "3275091001087"]]) {
    await assert.rejects(log.verifyTotals(totals().replace(from, to)), log.Invalid);
  }
});

/** Decodes a QR code with ZBar, from a picture with three pixels for each module. */
function decoded(code) {
  const side = 3 * (code.size + 8);
  const pixels = Buffer.alloc(side * side).map((_, at) => (code.get(Math.floor((at % side) / 3) - 4, Math.floor(at / side / 3) - 4) ? 0 : 255));
  const folder = mkdtempSync(join(tmpdir(), "rakit-qr-"));
  try {
    writeFileSync(join(folder, "code.pgm"), bytes(`P5 ${side} ${side} 255\n`, pixels));
    return execFileSync("zbarimg", ["--quiet", "--raw", "--nodbus", "-Sdisable", "-Sqrcode.enable", join(folder, "code.pgm")], { encoding: "utf8" }).trim();
  } finally {
    rmSync(folder, { recursive: true });
  }
}

test("the proof in a log of five million entries and five nodes fits a QR code", async (context) => {
  const restored = `previous ${ORIGIN} 4000000 ${b64(sha("old"))}\n`;
  for (const [contest, more, modulesMax] of [["ppwp", "", 121], ["pdprdk-317501", restored, 129]]) {
    const digits = await packed(receipt(contest, 1_234_567, 5_000_000, more));
    const address = proofAddress({ site: "https://hitung.pemilu.example", receipt: { contest, station: STATION }, digits });
    const code = generate(address);
    context.diagnostic(`${address.length} characters, ${code.size} modules`);
    assert.ok(code.size <= modulesMax, `${code.size} modules`);
    assert.equal((await verified(log.unpack(decoded(code).split("#bukti=")[1]))).position, 1_234_567);
  }
});
