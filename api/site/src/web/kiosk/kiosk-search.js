// Searches for a station or region, with on-screen keys or a keyboard.
// Invariant: the query is only in the screen's state, which a reset clears, and in an uncached request.

import { waitMs } from "./backoff.js";
import { ask } from "./kiosk-server.js";
import { level, troubleWords } from "./kiosk-text.js";
import { announce, h, icon } from "./kiosk-view.js";

const LETTERS = ["1234567890", "qwertyuiop", "asdfghjkl", "zxcvbnm"];
const DIGITS = ["123", "456", "789", "0"];
/** The first tiles, the tiles that each "more" adds, and the most that the server lists. */
const TILES_FIRST = 8;
const TILES_MORE = 24;
const TILES_MAX = 1_000;
const SHORTEST = 2;
const PAUSE_MS = 250;
const AGAIN_MS_MAX = 20_000;

/** On-screen keys. They type into the screen's only field. */
function keys(rows, more) {
  const key = (text, value, name) => h("button", { type: "button", class: `key ${name ?? ""}`, "data-key": value }, text);
  const back = () => h("button", { type: "button", class: "key broad", "data-key": "back", "aria-label": "Hapus satu huruf" }, icon("erase"));
  const row = (letters, place) => h("div", {}, [...letters].map((letter) => key(letter.toUpperCase(), letter)), place === rows.length - 1 && back());
  return h("div", { class: "keys", role: "group", "aria-label": "Papan ketik" }, rows.map(row), more && h("div", {}, key("Kosongkan", "clear", "broad"), key("Spasi", " ", "space")));
}

export const digits = () => keys(DIGITS, false);

export function press(field, key) {
  const [from, to] = [field.selectionStart, field.selectionEnd];
  if (key === "clear") field.value = "";
  else if (key === "back") field.setRangeText("", from === to ? Math.max(0, from - 1) : from, to, "end");
  else if (field.value.length < field.maxLength) field.setRangeText(key, from, to, "end");
  field.dispatchEvent(new Event("input", { bubbles: true }));
}

function result({ kind, code, name, path }) {
  const above = path.filter((step) => step.code !== "0" && step.code !== code).reverse().map((step) => step.name).join(", ");
  return h("li", {}, h("button", { type: "button", class: "tile", "data-screen": kind === "station" ? "station" : "region", "data-code": code, "data-name": name },
    h("span", { class: "tile-name" }, name), h("span", { class: "above" }, kind === "region" && `${level(code)}${above && " \u00b7 "}`, above)));
}

function option({ name, short_name: shortName, party, contest, contest_name: contestName, region }) {
  return h("li", {}, h("button", { type: "button", class: "tile", "data-screen": "region", "data-code": region, "data-name": contestName ?? name, "data-contest": contest, "data-exact": "true" },
    h("span", { class: "tile-name" }, name), h("span", { class: "above" }, [shortName, party, contestName ?? "Daerah pemilihan"].filter(Boolean).join(" \u00b7 "))));
}

/** Constituencies first, then places. Parties and candidates get up to half of the first tiles, and the last ones. */
function tiles({ results: places, options = [], constituencies = [] }) {
  const all = [...constituencies.map(option), ...places.map(result), ...options.slice(TILES_FIRST / 2).map(option)];
  const early = options.slice(0, TILES_FIRST / 2).map(option);
  const before = Math.min(constituencies.length + places.length, TILES_FIRST - early.length);
  return [...all.slice(0, before), ...early, ...all.slice(before)];
}

function results({ answer, count }) {
  if (!answer) return h("p", { class: "hint-text" }, "Contoh: kayu manis 12");
  if (!answer.body) return h("div", { class: "card trouble" }, answer.lost === "network" ? [h("h2", {}, "Tidak ada jaringan"), h("p", {}, "Pencarian perlu jaringan dan dicoba lagi sendiri. Hasil terakhir tetap dapat dilihat lewat Beranda.")]
    : troubleWords(answer).map((text, place) => h(place === 0 ? "h2" : "p", {}, text)));
  const found = tiles(answer.body);
  if (found.length === 0) return h("p", { class: "hint-text" }, "Tidak ditemukan. Periksa ejaan, atau ketik nama kelurahan atau desa saja.");
  return [h("p", { class: "banner", hidden: !answer.body.notice }, answer.body.notice), h("ul", { class: "tiles" }, found.slice(0, count)),
    found.length > count && count < TILES_MAX && h("button", { type: "button", class: "button", "data-act": "more" }, "Tampilkan hasil lain")];
}

async function find(turn, text, draw, count, failures = 0) {
  const { place, abort } = turn;
  const { signal } = place.asking;
  // One match more shows whether others follow.
  const answer = await ask(`/search?q=${encodeURIComponent(text)}&limit=${Math.min(count + 1, TILES_MAX)}`, { signal });
  if (abort.signal.aborted || signal.aborted) return;
  Object.assign(place, { answer, count });
  draw();
  if (answer.body) return announce(answer.body.notice ?? `${Math.min(tiles(answer.body).length, count)} hasil`);
  if (answer.lost) place.timer = setTimeout(() => find(turn, text, draw, count, failures + 1), answer.retryAfterMs + Math.min(AGAIN_MS_MAX, waitMs(failures + 1)));
}

export const search = {
  title: () => "Cari TPS",
  view: (place) => [h("h1", { tabindex: "-1" }, "Cari TPS"),
    h("label", { class: "ask" }, h("span", {}, "Nama kelurahan atau desa, boleh dengan nomor TPS"),
      h("input", { value: place.text, inputmode: "none", autocomplete: "off", autocapitalize: "off", spellcheck: "false", maxlength: "60", enterkeyhint: "search", "data-first": true })),
    h("div", { class: "found" }, results(place)), keys(LETTERS, true)],
  /** Handles a change of the field. */
  typed(turn, value, draw) {
    const { place } = turn;
    const text = value.trim();
    clearTimeout(place.timer);
    place.asking?.abort();
    place.text = value;
    if (text.length < SHORTEST) {
      place.answer = null;
      return draw();
    }
    place.asking = new AbortController();
    place.timer = setTimeout(() => find(turn, text, draw, TILES_FIRST), PAUSE_MS);
  },
  /** Adds the next matches below those on the screen. */
  more(turn, draw) {
    const { place } = turn;
    search.leave(turn);
    place.asking = new AbortController();
    find(turn, place.text.trim(), draw, place.count + TILES_MORE);
  },
  /** Cancels the search on leaving. */
  leave({ place }) {
    clearTimeout(place.timer);
    place.asking?.abort();
  },
};
