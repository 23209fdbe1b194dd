// The printed slip: the screen's data, as wide as the paper roll and as long as the text.
// Invariant: it prints the sheet on the screen without a new request, so both agree. It leaves out the parties'
// candidates, which would take more than a metre of paper.

import { paper } from "./kiosk-settings.js";
import { NOTICE, stateWords } from "./kiosk-text.js";
import { h } from "./kiosk-view.js";
import { picture } from "./qr.js";

/** Left blank below the text so that the cutter does not take the last line. */
const TAIL_MM = 6;
/** A ballot with more rows is printed with short names. */
const FULL_NAMES_MAX = 6;

/** The test print, for checking the paper width. */
export const TEST = {
  kind: "test", name: "Uji cetak", path: [], contestName: "Kios", address: "/kios", state: null, sums: [["Jumlah contoh", "2.469.134"]], version: "",
  rows: ["1", "2"].map((number) => ({ number, name: "Baris contoh dengan nama yang panjang", votes: "1.234.567", share: { text: "50,00%" } })),
};

function line([name, count, basis]) {
  return h("div", {}, h("dt", {}, basis ? `${name} (${basis})` : name), h("dd", {}, count));
}

function slip(sheet) {
  const address = location.origin + sheet.address;
  const path = sheet.path.filter(({ code }) => code !== "0").map(({ name }) => name).reverse().join(", ");
  const row = ({ number, name, shortName, note, votes, share, own }) => h("li", {},
    h("span", {}, `${number}. ${sheet.rows.length > FULL_NAMES_MAX ? shortName : name}`, note && ` (${note})`),
    h("span", { class: "slip-got" }, h("b", {}, `${votes} suara`), h("b", {}, share.text)), own && h("small", {}, `${own.name}: ${own.votes}`));
  return h("section", { class: "slip", "data-paper": paper(), "aria-label": "Isi struk" },
    h("p", { class: "slip-brand" }, document.getElementById("merek").textContent), h("p", {}, sheet.contestName), h("h2", {}, sheet.name), path && h("p", {}, path),
    sheet.state && h("p", {}, `Status: ${stateWords(sheet.state)}`), sheet.counted && h("p", {}, `TPS masuk ${sheet.counted.text} (${sheet.counted.share.text})`),
    sheet.marks?.map(({ text }) => h("p", {}, text)),
    sheet.rows.length > 0 && [h("ol", {}, sheet.rows.map(row)), h("dl", {}, sheet.sums.map(line))],
    sheet.rows.some(({ own }) => own) && h("p", {}, "Suara partai termasuk suara calonnya. Pindai kode QR untuk suara tiap calon."),
    sheet.rule?.map((text) => h("p", {}, text)), sheet.notices?.map((text) => h("p", {}, text)),
    h("p", {}, sheet.at ? `Data per ${[sheet.at, sheet.version].filter(Boolean).join(", ")}` : sheet.kind !== "test" && "Belum ada formulir yang masuk"),
    h("p", { class: "slip-notice" }, NOTICE), picture(address, `Kode QR ke ${address}`), h("p", { class: "slip-address" }, address));
}

let rule = null;

/** Sets the page size to the slip's length, so that the printer cuts the roll once. */
function setPage() {
  const shown = document.querySelector(".slip");
  const width = paper();
  const tall = Math.ceil((shown.offsetHeight / shown.offsetWidth) * width) + TAIL_MM;
  const sheet = [...document.styleSheets].at(-1);
  if (rule !== null) sheet.deleteRule(rule);
  rule = sheet.insertRule(`@page { margin: 0; size: ${width}mm ${tall}mm; }`, rule ?? sheet.cssRules.length);
}

export const print = {
  title: () => "Cetak",
  view: (place) => [h("h1", { tabindex: "-1" }, "Cetak"),
    h("p", { class: "lead" }, place.done ? "Ambil struk di bawah layar. Kalau kertas tidak keluar, beri tahu petugas." : `Ini yang akan dicetak, di kertas ${paper()} mm.`),
    h("button", { type: "button", class: "button main-button", "data-act": "print-now" }, place.done ? "Cetak lagi" : "Cetak sekarang"), slip(place.sheet)],
  drawn: setPage,
};
