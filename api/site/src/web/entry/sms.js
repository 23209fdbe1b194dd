// Sends a queued write as SMS. docs/reference/sms.md has the format. The app loads this file once it has a key.
//
// Invariant: a message stands for exactly the queued request, and the write is stored as sent before a link exists.

import { canonical } from "./canonical.js";
import { clockIsWrong } from "./clock.js";
import { askingButton, button, h, notice } from "./dom.js";
import { dispatch, dispatchPhase } from "./forms.js";

const VERSION = "RK1";
const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-*";
const PARTS_MAX = 4;
/** Characters of content in a single message, and in each of several. */
const SINGLE_MAX = 152;
const PIECE_MAX = 148;
const DAY_MS = 24 * 60 * 60 * 1000;

const utf8 = (text) => new TextEncoder().encode(text);
const bytesOfHex = (digits) => Uint8Array.from(digits.match(/../g), (pair) => parseInt(pair, 16));

/** A number in `width` bits, as a string of 0 and 1. Throws a RangeError if it does not fit. */
function bits(number, width) {
  if (!Number.isSafeInteger(number) || number < 0 || number >= 2 ** width) throw new RangeError(`${number} in ${width} bits`);
  return width === 0 ? "" : number.toString(2).padStart(width, "0");
}

const widthOf = (number) => (number === 0 ? 0 : number.toString(2).length);
const bitsOfBytes = (bytes) => [...new Uint8Array(bytes)].map((byte) => bits(byte, 8)).join("");
const optional = (field) => (field === null ? "0" : `1${field}`);

function golomb(number, order) {
  bits(number, 32);
  const shifted = number + 2 ** order;
  return bits(shifted, 2 * widthOf(shifted) - order - 1);
}

function characters(string) {
  return string.match(/.{1,6}/g).map((six) => ALPHABET[parseInt(six.padEnd(6, "0"), 2)]).join("");
}

const PEOPLE = ["male", "female", "total"];
const people = (row) => PEOPLE.map((column) => row[column]);
/** The parts of a form other than its votes, with their boxes in the order of the paper. */
const PARTS = {
  registered: people,
  turnout: (part) => [part.dpt, part.dptb, part.dpk, part.total].flatMap(people),
  ballots: (part) => [part.received, part.used, part.returned, part.unused],
  disabled: people,
  valid: (count) => [count],
  invalid: (count) => [count],
  total: (count) => [count],
};

/** Option identifiers are ASCII, so this is their byte order. */
const optionsOf = (form) => Object.keys(form.votes).sort();

function formBits(form) {
  const known = Object.keys(PARTS).map((name) => (form[name] === null ? "0" : "1"));
  const boxes = Object.entries(PARTS).flatMap(([name, boxesOf]) => (form[name] === null ? [] : boxesOf(form[name])));
  const width = widthOf(Math.max(0, ...boxes));
  const votes = optionsOf(form).map((option) => form.votes[option]);
  const trials = Array.from({ length: 32 }, (_, order) => bits(order, 5) + votes.map((count) => golomb(count, order)).join(""));
  const shortest = trials.reduce((best, trial) => (trial.length < best.length ? trial : best));
  return [...known, bits(width, 5), ...boxes.map((count) => bits(count, width)), golomb(votes.length, 2), shortest].join("");
}

const RULES = Array.from({ length: 32 }, (_, position) => `R${String(position + 1).padStart(2, "0")}`);

/** Whether a message with these values stands for the queued request. The server rebuilds the request in this way. */
function standsFor(item, { form, confirm, reason, observedMs, rehearsal }) {
  const body = {
    form: Object.fromEntries(["votes", ...Object.keys(PARTS)].map((name) => [name, form[name] ?? null])),
    confirm: RULES.filter((rule) => confirm.includes(rule)),
    reason: reason === null ? null : new TextDecoder("utf-8", { ignoreBOM: true }).decode(reason),
    attachments: [],
    observed_at: observedMs === null ? null : new Date(observedMs).toISOString(),
    ...(rehearsal ? { count_kind: "rehearsal" } : {}),
  };
  const precondition = item.base_revision === 0 ? { "If-None-Match": "*" } : { "If-Match": `"${item.base_revision}"` };
  const request = ["PUT", `/api/v1/tallies/${item.contest}/${item.station}`, precondition, canonical(body)];
  return canonical(request) === canonical([item.method, item.path, item.precondition, item.body]);
}

/** The content before the MAC. Throws a RangeError if the format cannot hold the write. */
function fieldsOf(item, body, key) {
  const { form, confirm } = body;
  const reason = typeof body.reason === "string" ? utf8(body.reason) : null;
  const observedMs = body.observed_at ? Date.parse(body.observed_at) : null;
  const rehearsal = body.count_kind === "rehearsal";
  if (!standsFor(item, { form, confirm, reason, observedMs, rehearsal })) throw new RangeError("another request");
  return characters([
    golomb(key.account, 20),
    bits(key.expires_day, 16),
    bitsOfBytes(bytesOfHex(item.key.replaceAll("-", ""))),
    bits(Number(item.station), 44),
    bits(item.contest.length, 5),
    ...[...item.contest].map((character) => bits(ALPHABET.indexOf(character), 6)),
    golomb(item.base_revision, 0),
    rehearsal ? "1" : "0",
    optional(observedMs === null ? null : bits(observedMs, 42)),
    optional(confirm.length === 0 ? null : RULES.map((rule) => (confirm.includes(rule) ? "1" : "0")).join("")),
    formBits(form),
    reason === null ? golomb(0, 0) : golomb(reason.length + 1, 0) + bitsOfBytes(reason),
    item.base_revision && item.base_digest ? bitsOfBytes(bytesOfHex(item.base_digest.slice(0, 6))) : "",
  ].join(""));
}

async function macOf(secret, text) {
  const key = await crypto.subtle.importKey("raw", bytesOfHex(secret), { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
  return characters(bitsOfBytes(await crypto.subtle.sign("HMAC", key, utf8(text)))).slice(0, 11);
}

async function withChecksum(text) {
  return text + characters(bitsOfBytes(await crypto.subtle.digest("SHA-256", utf8(text)))).slice(0, 3);
}

/** The messages of a queued write: none if it needs more than four, null if no message can stand for it. */
export async function messagesOf(item, key) {
  if (item.body === null) return null;
  const body = JSON.parse(item.body);
  let fields;
  try {
    fields = fieldsOf(item, body, key);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
  const mac = await macOf(key.secret, [VERSION + fields, ...optionsOf(body.form)].join("\n"));
  const content = fields + mac;
  if (content.length <= SINGLE_MAX) return [await withChecksum(`${VERSION}11${content}`)];
  const pieces = content.match(new RegExp(`.{1,${PIECE_MAX}}`, "g"));
  if (pieces.length > PARTS_MAX) return [];
  return Promise.all(pieces.map((piece, position) => withChecksum(`${VERSION}${position + 1}${pieces.length}${mac.slice(0, 4)}${piece}`)));
}

/** The link that opens a message. RFC 5724 escapes "*" and puts "?" before the body; Apple's devices need "&". */
export function linkOf(number, text, userAgent) {
  return `sms:${number}${/iPhone|iPad|iPod|Macintosh/.test(userAgent) ? "&" : "?"}body=${text.replaceAll("*", "%2A")}`;
}

const TITLE = "Tidak ada internet?";
const TYPED = "Cari tempat yang ada internet, atau ketik SMS dengan kode di lembar petugas.";

/** The number that the officer chose in this page's lifetime. */
let chosen = null;

function numberField(numbers, number, redraw) {
  const options = numbers.map((one) => h("option", { value: one, selected: one === number }, one));
  const choose = (event) => {
    chosen = event.target.value;
    redraw();
  };
  return h("div", { class: "field" }, h("label", { for: "nomor-sms" }, "Nomor tujuan"),
    h("p", { id: "nomor-sms-ket", class: "hint" }, "Kalau tidak ada balasan, kirim semua SMS lagi ke nomor lain."),
    h("select", { id: "nomor-sms", "aria-describedby": "nomor-sms-ket", onchange: choose }, options));
}

/** Stores that a message may leave the phone. Returns false if the write has been withdrawn or has its outcome. */
async function noteOpened(item, number, link) {
  const { write } = await dispatch(item, { type: "sms-opened", write: item, number, link });
  return write?.key === item.key && write.state === "sent";
}

/** A phone without internet learns of a rehearsal's end only from the answer to its SMS. */
function rehearsalEnd() {
  const words = () => ["Lakukan ini hanya kalau balasan SMS menyebut uji coba sudah selesai. Isian ini lalu menjadi draf, dan kiriman berikutnya dihitung."];
  return askingButton("Akhiri latihan di HP ini", "Latihan sudah selesai?", words, "Ya, akhiri", () => dispatchPhase({ type: "passed", passed: "declared" }));
}

/** Before the first tap. */
function offer(item, texts, number, links) {
  const start = button("Kirim lewat SMS", async () => {
    if (await noteOpened(item, number, links[0])) location.href = links[0];
  }, { class: "main wide" });
  return [h("p", {}, `Angka formulir ini muat dalam ${texts.length} SMS ke ${number}. Tarif SMS biasa berlaku.`, item.photos.length > 0 && " Foto menyusul saat ada internet."),
    notice("warn", null, h("p", {}, "Setelah tombol ini ditekan, isian dianggap terkirim dan tidak bisa diubah. Koreksi baru bisa dibuat saat ada internet.")), start];
}

/** After the first tap. The phone cannot know whether a message left, so every link stays. */
function messageLinks(item, texts, number, links) {
  const next = links.find((link) => !item.sms.opened.includes(link));
  const anchor = (link, position) => {
    const name = links.length === 1 ? "SMS" : `SMS ${position + 1} dari ${links.length}`;
    const opened = item.sms.opened.includes(link);
    const note = () => opened || noteOpened(item, number, link);
    return h("a", { class: link === next ? "button main" : "button", href: link, onclick: note }, `Buka ${opened ? "lagi " : ""}${name}`);
  };
  return [h("p", {}, `Kirim ${links.length === 1 ? "SMS itu" : `${links.length} SMS ini satu per satu`} ke ${number}, tanpa mengubah isinya. Angka baru tercatat kalau ada balasan DITERIMA.`),
    h("div", { class: "stack" }, links.map(anchor)),
    h("details", {}, h("summary", {}, "SMS kosong? Salin teksnya"), texts.map((text) => h("p", {}, h("code", {}, text)))),
    item.content.count_kind === "rehearsal" ? rehearsalEnd() : ""];
}

/** The card for a write that waits for a network; null if SMS is not possible for it. */
export async function smsCard(item, { numbers, key }) {
  const card = (...children) => h("section", { class: "card", "aria-labelledby": "sms" }, h("h2", { id: "sms" }, item.sms ? "Kirim lewat SMS" : TITLE), children);
  if (!clockIsWrong() && Date.now() >= (key.expires_day + 1) * DAY_MS) return card(h("p", {}, `Kunci SMS di HP ini sudah kedaluwarsa. ${TYPED}`));
  const texts = await messagesOf(item, key);
  if (!texts) return null;
  if (texts.length === 0) return card(h("p", {}, "Formulir ini tidak bisa dikirim lewat SMS, karena perlu lebih dari empat SMS. Cari tempat yang ada internet.", item.content.reason && item.state === "saved" && " Alasan yang lebih pendek mungkin membuatnya muat."));
  // The default spreads the officers over the gateways.
  const number = () => [chosen, item.sms?.number].find((one) => numbers.includes(one)) ?? numbers[key.account % numbers.length];
  const place = h("div", {});
  const draw = () => {
    const links = texts.map((text) => linkOf(number(), text, navigator.userAgent));
    place.replaceChildren(...(item.sms ? messageLinks : offer)(item, texts, number(), links));
  };
  draw();
  return card(numbers.length > 1 && numberField(numbers, number(), draw), place);
}
