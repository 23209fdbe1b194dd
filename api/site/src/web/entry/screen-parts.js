// The parts that several screens share.

import { askingButton, h, notice } from "./dom.js";
import { dispatch } from "./forms.js";

/**
 * @typedef {{code: string, number: number, name: string | null, path?: {name: string}[]}} Station
 * @typedef {{alive: () => boolean, onLeave: (leave: () => unknown) => void, session: {username: string, role: string, scope: string, token: string | null}}} Context
 * @typedef {Context & {work: import("./form-state.js").Work, contest: any, station: Station, details: Promise<unknown>}} FormContext
 * `station` has what the phone knows. It is complete once `details` resolves.
 */

/** @type {(role: string) => "report" | "review"} */
export const kindOf = (role) => (role === "reviewer" ? "review" : "report");

/**
 * The address of a form's screen.
 * @type {(screen: "isi" | "baca" | "tps", work: {contest: string, station: string}) => string}
 */
export const addressOf = (screen, { contest, station }) => `#/${screen}/${contest}/${station}`;

/** Opens the current screen again. */
export const reopen = () => dispatchEvent(new Event("hashchange"));

export const backLink = () => h("p", {}, h("a", { class: "link", href: "#/" }, "Kembali ke daftar TPS"));

/** @type {(station: Station) => string} */
export const nameOf = (station) => station.name ?? `TPS ${String(station.number).padStart(3, "0")}`;

/**
 * A station's location, in a few words.
 * @param {FormContext} context
 */
export function placeOf({ station, contest, details }, isNamed = true) {
  const names = () => (station.path ?? []).slice(1).reverse().map(({ name }) => name).join(", ");
  const path = h("span", {}, names());
  void details.then(() => (path.textContent = names()));
  return h("p", { class: "place" }, isNamed && h("b", {}, nameOf(station)), path, h("span", { class: "code" }, `${station.code}, ${contest.name}`));
}

/** A restore may have lost the session together with a form, so signing in matters even if nothing waits. */
export function expiredNotice() {
  return notice("warn", "Sesi berakhir", h("p", {}, h("a", { href: "#/masuk" }, "Masuk lagi"), " supaya kiriman dilanjutkan dan tanda terima diperiksa. Isian dan kiriman tetap tersimpan di HP."));
}

/**
 * @param {import("./form-state.js").Work} work
 * @param {string} text
 */
export function discardButton(work, text = "Buang draf") {
  const words = () => ["Angka dan foto yang belum diterima server dihapus dari HP ini. Yang sudah diterima tidak berubah."];
  return askingButton(text, "Buang isian ini?", words, "Ya, buang", () => dispatch(work, { type: "discarded" }));
}

/** Safari deletes a site's data after seven days of use without it, but not that of an app on the home screen. */
export function storageNotice() {
  if (/** @type {{standalone?: boolean}} */ (navigator).standalone !== false) return null;
  return notice("warn", "iPhone: pasang di Layar Utama", h("p", {}, "Safari menghapus data aplikasi yang tujuh hari tidak dibuka. Sebelum masuk, tekan Bagikan, lalu Tambah ke Layar Utama, dan buka dari ikon itu. Sudah masuk di Safari? Buka aplikasi ini sedikitnya seminggu sekali, dan sehari sebelum pemungutan suara."));
}
