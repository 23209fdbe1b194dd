// The entry screen, in the layout of the paper. All input is saved on the phone a moment later.

import { beyondPaper, check } from "./checks.js";
import { canonical } from "./canonical.js";
import { observedNow } from "./clock.js";
import { button, h, NO_ROOM, notice, point, show } from "./dom.js";
import { blank, corrects, draft as draftOf, partial, reasonAsked, reasonMissing, save } from "./drafts.js";
import { Boxes } from "./form-boxes.js";
import { Findings } from "./form-findings.js";
import { kindSection } from "./form-kind.js";
import { Parties } from "./form-parties.js";
import { photoSection } from "./form-photos.js";
import { contest as contestOf, numbersKept, numbersLatest, station as stationOf, stationsKept, stationsLatest } from "./knowledge.js";
import { queued, receiptsOf } from "./queue.js";
import { rehearsal } from "./rehearsal.js";
import { repairs } from "./repairs.js";
import { kindOf } from "./screen-stations.js";
import { countMax, formOf, partyCheck, partyLists, valuesOf } from "./shape.js";
import { problemWords } from "./texts.js";
import { grouped } from "./words.js";

const SAVE_MS = 250;
/** Refusals that the officer resolves in the form. */
export const FORM_ANSWERS = ["confirmation-required", "invalid-form"];
const REASON_CHARACTERS_MAX = 1000;

export function nameOf(station) {
  return station.name ?? `TPS ${String(station.number).padStart(3, "0")}`;
}

/** A station's location, in a few words. */
export function placeOf(station, contest, named = true) {
  const names = (station.path ?? []).slice(1).reverse().map((one) => one.name);
  return h("p", { class: "place" }, named && h("b", {}, nameOf(station)), h("span", {}, names.join(", ")), h("span", { class: "code" }, `${station.code}, ${contest.name}`));
}

/** The revision that the next write is based on. A second reading never gets the first reading's numbers. */
async function baseOf(work) {
  if (work.kind === "review") {
    const listed = ((await stationsLatest(work.contest)) ?? (await stationsKept(work.contest)))?.value.stations.find((one) => one.code === work.station);
    return { revision: listed?.revision ?? 0, form: null };
  }
  const known = ((await numbersKept(work.contest, work.station)) ?? (await numbersLatest(work.contest, work.station)))?.value;
  const receipt = (await receiptsOf(work)).filter((record) => !record.lost).at(-1);
  // This phone's last receipt may be newer than its cached form.
  if (receipt && receipt.receipt.revision > (known?.revision ?? 0)) return { revision: receipt.receipt.revision, form: receipt.form };
  return { revision: known?.revision ?? 0, form: known?.form ?? null };
}

/** Loads or creates a draft. A correction starts with the stored numbers. */
async function opened(work, contest) {
  const old = await draftOf(work);
  // A reading applies to the current revision, and confirms no rules.
  if (old) return work.kind === "review" ? { ...old, confirm: [], base: await baseOf(work) } : old;
  const fresh = blank(work, await baseOf(work));
  if (fresh.base.form) {
    fresh.values = valuesOf(fresh.base.form, contest);
    // Only a party that is changed needs its subtotal again.
    fresh.subtotals = Object.fromEntries(partyLists(contest).map((list) => [list.id, String(partyCheck(list, fresh).sum)]));
  }
  return fresh;
}

/** The server's flags and proposals, while the form is unchanged. */
function judgedOf(item, form) {
  const problem = item?.problem;
  if (problem?.code !== "confirmation-required" || canonical(item.content.form) !== canonical(form)) return null;
  return { flags: problem.flags ?? [], proposals: problem.proposals ?? [] };
}

function toFirstMark() {
  return button("Ke angka pertama yang ditandai", () => {
    const marked = document.querySelector("[aria-invalid=true]");
    if (marked) point(marked);
  });
}

function headNotes(work, draft, item) {
  const notes = [];
  if (work.kind === "review") notes.push(notice("info", "Bacaan kedua", h("p", {}, "Isi dari kertas formulir, tanpa melihat angka orang lain. Hasilnya dibandingkan setelah dikirim.")));
  else if (corrects(draft)) notes.push(notice("info", `Koreksi atas revisi ${grouped(draft.base.revision)}`, h("p", {}, partial(draft.base.form) ? "Formulir baru terisi sebagian. Isi kotak yang kosong, dan cocokkan semua angka dengan kertas." : "Ubah angka yang salah, lalu tulis alasannya di bawah. Revisi lama tetap tercatat.")));
  if (item?.state === "refused") {
    const { title, action, detail } = problemWords(item.problem, work.kind);
    const places = (item.problem.errors ?? []).map((error) => h("li", {}, error.detail));
    notes.push(h("div", { role: "alert" }, notice("bad", title, h("p", {}, action), detail && h("p", {}, detail), places.length > 0 && h("ul", {}, places), FORM_ANSWERS.includes(item.problem.code) && item.problem.flags?.length !== 0 && toFirstMark())));
  }
  return notes;
}

const REASONS = {
  confirmation: ["Alasan konfirmasi", "Mengapa di kertas tertulis begitu?", "Contoh: ketua KPPS salah menjumlah, saksi setuju."],
  correction: ["Alasan koreksi", "Mengapa formulir ini dikoreksi?", "Contoh: salah ketik, di kertas tertulis 41. Kalau ada yang ditandai sesuai formulir, tulis juga sebabnya."],
};

function reasonField(draft, changed) {
  const [title, question, example] = corrects(draft) ? REASONS.correction : REASONS.confirmation;
  const area = h("textarea", { id: "alasan", rows: "3", maxlength: String(REASON_CHARACTERS_MAX), "aria-describedby": "alasan-ket", oninput: () => { draft.reason = area.value; changed(); } }, draft.reason);
  return h("section", { class: "part", hidden: true }, h("h2", {}, title), h("div", { class: "field" }, h("label", { for: "alasan" }, question),
    h("p", { id: "alasan-ket", class: "hint" }, `${example} Alasan ini bisa dibaca umum.`), area));
}

/** What blocks the read-back: {text, element} or null. */
function obstacle({ draft, boxes, parties, contest, station, reason, needsPhoto }) {
  const empty = boxes.firstEmpty();
  if (empty) return { text: "Masih ada kotak kosong. Isi 0 kalau di kertas nol atau strip.", element: empty };
  const party = parties?.unchecked();
  if (party) return { text: `Cocokkan jumlah suara ${party.list.name} dengan kertas.`, element: party.paper };
  const beyond = beyondPaper(draft.values, contest, station)[0];
  if (beyond) return { text: `Kotak ini paling besar ${grouped(countMax(station))}.`, element: boxes.inputs.get(beyond) };
  if (reasonMissing(draft)) return { text: corrects(draft) ? "Tulis alasan koreksi." : "Tulis alasan konfirmasi.", element: reason.querySelector("textarea") };
  if (draft.confirm.length > 0 && needsPhoto && draft.photos.length === 0) return { text: "Konfirmasi di pemilihan ini perlu foto formulir.", element: document.getElementById("foto") };
  return null;
}

/** Saves soon after typing, or at once on request. Calls `warn(text)` if saving fails. */
function saver(draft, warn) {
  let timer = null;
  let saving = Promise.resolve();
  const attempt = async () => {
    try {
      await save(draft);
      warn(null);
    } catch (error) {
      console.warn("save", error);
      warn(NO_ROOM);
    }
  };
  const now = () => {
    clearTimeout(timer);
    timer = null;
    saving = saving.then(attempt);
    return saving;
  };
  const soon = () => {
    timer ??= setTimeout(now, SAVE_MS);
  };
  return { now, soon, pending: () => timer !== null };
}

export async function formScreen(context) {
  const work = { account: context.session.username, contest: context.contest, station: context.station, kind: kindOf(context.session.role) };
  const [contest, station, item] = await Promise.all([contestOf(work.contest), stationOf(work.station), queued(work)]);
  const here = `#/tps/${work.contest}/${work.station}`;
  if (!contest) throw new Error("contest not known");
  // A queued write is edited only on request. Returning to this screen does not withdraw it.
  if (item && item.state !== "refused") {
    location.replace(here);
    return;
  }
  const draft = await opened(work, contest);
  const status = h("p", { class: "progress", role: "status" });
  const stop = h("div", { role: "alert" });
  let full = false;
  const keep = saver(draft, (text) => {
    if (full || text) stop.replaceChildren(...(text ? [h("p", { class: "stop" }, text)] : []));
    full = text !== null;
  });
  const reason = reasonField(draft, keep.soon);

  function touched() {
    draft.observed_at = observedNow();
    keep.soon();
  }

  const boxes = new Boxes(contest, station, draft.values, {
    typed: (pointer, text) => {
      if (text === "") delete draft.values[pointer];
      else draft.values[pointer] = text;
      touched();
      count();
      parties?.refresh();
      // A flagged box is checked on every key; other boxes when they lose the focus.
      if (boxes.inputs.get(pointer).getAttribute("aria-invalid") === "true") judge();
    },
    left: () => judge(),
  });
  const parties = partyLists(contest).length > 0 ? new Parties(contest, draft, boxes, keep.soon) : null;
  const findings = new Findings(contest, draft, boxes, () => {
    keep.soon();
    judge();
  });

  function count() {
    const filled = [...boxes.inputs.values()].filter((input) => input.value !== "").length;
    const text = `${filled} dari ${boxes.inputs.size} kotak terisi`;
    if (status.textContent !== text) status.textContent = text;
  }

  function judge() {
    const complete = boxes.firstEmpty() === null;
    const judged = complete ? judgedOf(item, formOf(draft.values, contest)) : null;
    const own = check(draft.values, contest, station);
    const flags = judged ? [...judged.flags, ...own.filter((flag) => !judged.flags.some((known) => known.rule === flag.rule))] : own;
    const proposals = judged?.proposals.length > 0 ? judged.proposals : repairs(draft.values, contest, station);
    const asked = flags.filter((flag) => flag.severity === "confirm").map((flag) => flag.rule);
    draft.confirm = draft.confirm.filter((rule) => asked.includes(rule));
    reason.hidden = !reasonAsked(draft);
    findings.show(flags, proposals);
  }

  const photos = work.kind === "review" ? null : await photoSection(draft, contest);
  // A form has one kind. The rehearsal kind keeps it out of the real count.
  const kind = work.kind === "review" || (await rehearsal()).since ? null : kindSection(draft, contest, { boxes, parties, reason }, () => {
    touched();
    judge();
  });
  const next = button("Baca ulang", async () => {
    await photos?.done();
    judge();
    const found = obstacle({ draft, boxes, parties, contest, station, reason, needsPhoto: contest.photo_required });
    stop.replaceChildren(...(found ? [h("p", { class: "stop" }, found.text)] : []));
    if (found) return point(found.element);
    await keep.now();
    if (full) return;
    location.hash = `#/baca/${work.contest}/${work.station}`;
  }, { class: "main" });
  if (!context.alive()) return;
  const title = work.kind === "review" ? "Bacaan kedua" : "Isi formulir";
  // In a correction the choice empties the boxes, so it comes before them.
  show(title, placeOf(station, contest), headNotes(work, draft, item), corrects(draft) ? [kind, boxes.nodes] : [boxes.nodes, kind], photos?.node, reason,
    h("div", { class: "foot" }, stop, h("div", { class: "foot-row" }, status, next)), h("p", {}, h("a", { class: "link", href: "#/" }, "Kembali ke daftar TPS")));
  count();
  judge();
  // An interrupted form opens at the party that was being typed.
  if (draft.party > 0 && !item && parties.unchecked()) point(parties.pages[draft.party].first);
  const hidden = () => keep.pending() && keep.now();
  addEventListener("pagehide", hidden);
  document.addEventListener("visibilitychange", hidden);
  context.onLeave(async () => {
    removeEventListener("pagehide", hidden);
    document.removeEventListener("visibilitychange", hidden);
    photos?.leave();
    if (keep.pending()) await keep.now();
  });
}

