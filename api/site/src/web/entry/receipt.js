// The receipt of an accepted form.

import { h, notice } from "./dom.js";
import { PHOTOS_FOLLOW } from "./form-state.js";
import { picture, proofAddress, receiptAddress } from "./qr.js";
import { boxesOf, numberAt, valuesOf } from "./shape.js";
import { grouped, moment } from "./words.js";

const VOTES_SHOWN_MAX = 12;

function fact(name, value) {
  return h("div", {}, h("dt", {}, name), h("dd", {}, value));
}

function differences(record, contest) {
  if (record.kind !== "review") return null;
  const places = record.differences ?? [];
  if (places.length === 0) return notice("good", "Kedua bacaan sama", h("p", {}, "Formulir ini sekarang sudah dibaca dua kali dengan hasil sama."));
  const names = new Map(boxesOf(contest).map((box) => [box.pointer, box.name]));
  const list = h("ul", {}, places.map((pointer) => h("li", {}, `${names.get(pointer) ?? pointer}: bacaan Anda ${grouped(numberAt(valuesOf(record.form, contest), pointer) ?? 0)}`)));
  // A third reading that equals the second replaces the form, as a new revision.
  const decided = record.receipt.revision > record.base_revision;
  const outlook = decided ? "Bacaan Anda sama dengan bacaan kedua, jadi angka itu yang sekarang dipakai." : "Pemeriksa lain akan menentukan. Anda tidak perlu mengubah apa-apa.";
  return notice(decided ? "good" : "warn", `${places.length} angka berbeda dari bacaan pertama`, list, h("p", {}, outlook));
}

function facts(boxes, record, contest, kind = "facts") {
  const values = valuesOf(record.form, contest);
  return h("dl", { class: kind }, boxes.map((box) => fact(box.name, grouped(numberAt(values, box.pointer) ?? 0))));
}

/** The votes of a short ballot, which witnesses compare first. */
function votes(record, contest) {
  return contest.options.length <= VOTES_SHOWN_MAX && facts(boxesOf(contest).filter((box) => box.pointer.startsWith("/votes/")), record, contest, "facts votes");
}

/** Every number that was sent, after a tap. */
function numbers(record, contest) {
  const all = h("details", { ontoggle: () => all.children.length > 1 || all.append(facts(boxesOf(contest), record, contest)) }, h("summary", {}, "Semua angka yang dikirim"));
  return all;
}

/** A link that saves a text as a file. */
function download(label, name, text) {
  return h("a", { class: "button", download: name, href: `data:application/octet-stream,${encodeURIComponent(text)}` }, label);
}

/** The QR code: with the proof once the log has one, and always the short one, which any camera reads. */
function codes(record, provable) {
  const { receipt, proof, contest, station } = record;
  const site = record.site ?? `https://${record.host}`;
  const short = picture(receiptAddress({ site, contest, station, receipt }), "Kode QR tanda terima: alamat halaman TPS, revisi, dan sidik data");
  if (!proof?.text) {
    const wrong = notice("bad", "Bukti dari server tidak cocok", h("p", {}, "Simpan tanda terima ini dan laporkan kepada PPK dan pengawas."));
    return [short, h("p", { class: "hint" }, "Saksi dan pengawas boleh memindai kode ini. Halaman TPS lalu mencocokkan sidik datanya."),
      proof?.invalid ? wrong : provable && h("p", { class: "hint" }, "Bukti dari catatan publik menyusul saat ada sinyal.")];
  }
  const full = picture(proofAddress({ site, receipt, digits: proof.digits }), "Kode QR tanda terima dengan bukti");
  full.classList.add("dense");
  return [h("p", {}, h("span", { class: "chip good" }, "Bukti tersimpan di HP")), full,
    h("p", { class: "hint" }, "Saksi dan pengawas boleh memindai kode ini. HP mereka lalu memeriksa sendiri bahwa formulir ini ada dalam catatan publik."),
    h("details", {}, h("summary", {}, "Sulit dipindai? Pakai kode ringkas"), short),
    h("div", { class: "actions" }, download("Simpan bukti", `bukti-${receipt.contest}-${station}-${receipt.revision}.tlog-proof`, proof.text), download("Simpan daftar kunci", "kunci.txt", proof.keys))];
}

/** `isAccepted`: the server has the form. Otherwise the card is only a record of the receipt. */
export function receiptCard(record, contest, isAccepted) {
  const { receipt } = record;
  const flags = (record.flags ?? []).filter((flag) => flag.rule !== PHOTOS_FOLLOW && flag.severity !== "hold").map((flag) => h("li", {}, flag.message));
  return h("section", { class: "card receipt", "aria-labelledby": "tanda-terima" },
    h("h2", { id: "tanda-terima" }, `${isAccepted ? "Diterima" : "Tanda terima"} #${grouped(receipt.index)}`),
    record.copy?.count_kind === "rehearsal" && h("p", {}, h("span", { class: "chip warn" }, "Latihan, tidak dihitung")), differences(record, contest),
    votes(record, contest),
    h("dl", { class: "facts" }, fact("Suara sah", grouped(record.form.valid)), fact("Suara tidak sah", grouped(record.form.invalid)), fact("Jumlah suara", grouped(record.form.total))),
    record.late && h("p", { class: "hint" }, "Server sudah menerima kiriman ini sebelumnya; dikenali dari sidik datanya."),
    flags.length > 0 && notice("warn", "Dicatat bersama tanda", h("ul", {}, flags)),
    codes(record, isAccepted && record.kind === "report"),
    h("dl", { class: "facts" }, fact("Revisi", grouped(receipt.revision)), fact("Waktu", moment(receipt.at)), fact("Sidik data", h("code", {}, receipt.digest))),
    numbers(record, contest));
}
