// The entry screen, in the layout of the paper. All input is saved on the phone a moment later.

import { onChange } from "./bus.js";
import { canonical } from "./canonical.js";
import { beyondPaper, check } from "./checks.js";
import { observedNow } from "./clock.js";
import { button, h, NO_ROOM, notice, point, show } from "./dom.js";
import { Editor } from "./editor.js";
import { Boxes } from "./form-boxes.js";
import { Findings } from "./form-findings.js";
import { kindSection } from "./form-kind.js";
import { Parties } from "./form-parties.js";
import { photoOutlook, photoSection } from "./form-photos.js";
import { corrects, isPending, partial, reasonAsked, reasonMissing } from "./form-state.js";
import { viewOf } from "./form-view.js";
import { readForm } from "./forms.js";
import { refreshForm, stationsLatest } from "./knowledge.js";
import { isRehearsing } from "./phase.js";
import { repairs } from "./repairs.js";
import { addressOf, backLink, discardButton, placeOf, reopen } from "./screen-parts.js";
import { countMax, formOf, partyLists } from "./shape.js";
import { currentPhase } from "./status.js";
import { openDraft } from "./step-draft.js";
import { FORM_ANSWERS, problemWords } from "./texts.js";
import { grouped } from "./words.js";

const REASON_CHARACTERS_MAX = 1000;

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

function headNotes({ work, contest }, draft, item, { server, holdReasons }) {
  const notes = [];
  if (work.kind === "report" && server.state === "held") notes.push(notice("warn", "Ditahan untuk diperiksa", holdReasons.map((reason) => h("p", {}, `Alasan: ${reason}`))));
  if (work.kind === "review") notes.push(notice("info", "Bacaan kedua", h("p", {}, "Isi dari kertas formulir, tanpa melihat angka orang lain. Hasilnya dibandingkan setelah dikirim.")));
  else if (corrects(draft)) notes.push(notice("info", `Koreksi atas revisi ${grouped(draft.base.revision)}`, h("p", {}, partial(draft.base.form, contest) ? "Formulir baru terisi sebagian. Isi kotak yang kosong, dan cocokkan semua angka dengan kertas." : "Ubah angka yang salah, lalu tulis alasannya di bawah. Revisi lama tetap tercatat.")));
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
function obstacle({ draft, boxes, parties, contest, station, reason, outlook }) {
  const empty = boxes.firstEmpty();
  if (empty) return { text: "Masih ada kotak kosong. Isi 0 kalau di kertas nol atau strip.", element: empty };
  const party = parties?.unchecked();
  if (party) return { text: `Cocokkan jumlah suara ${party.list.name} dengan kertas.`, element: party.paper };
  const beyond = beyondPaper(draft.values, contest, station)[0];
  if (beyond) return { text: `Kotak ini paling besar ${grouped(countMax(station))}.`, element: boxes.inputs.get(beyond) };
  if (contest.short_form && formOf(draft.values, contest).total > countMax(station)) return { text: `Jumlah semua suara paling besar ${grouped(countMax(station))}. Cocokkan lagi dengan kertas.`, element: [...boxes.inputs.values()][0] };
  if (reasonMissing(draft)) return { text: corrects(draft) ? "Tulis alasan koreksi." : "Tulis alasan konfirmasi.", element: reason.querySelector("textarea") };
  if (draft.confirm.length > 0 && contest.photo_required && draft.photos.length === 0) return { text: "Konfirmasi di pemilihan ini perlu foto formulir.", element: document.getElementById("foto") };
  if (contest.short_form && outlook?.ids.length === 0) return { text: "Ambil foto formulir C.Hasil.", element: document.getElementById("foto") };
  if (outlook?.earlier.ids.length > 0 && outlook.ids.length === 0) return { text: "Foto terakhir tidak bisa dihapus tanpa pengganti.", element: document.getElementById("foto") };
  return null;
}

/** Whether the officer came back to a form that has been sent since. */
function wasSentSince({ draft, receipts }) {
  if (!draft && history.state?.receipts < receipts.length) return true;
  history.replaceState({ receipts: receipts.length }, "");
  return false;
}

export async function formScreen(context) {
  const { work, contest, station } = context;
  const phase = await currentPhase();
  const form = await readForm(work);
  if (!context.alive()) return;
  // A queued write is edited only on request. Returning to this screen does not withdraw it.
  if (isPending(form) || form.draft?.carried || wasSentSince(form)) return location.replace(addressOf("tps", work));
  const item = form.write;
  const status = h("p", { class: "progress", role: "status" });
  const stop = h("div", { role: "alert" });
  let full = false;
  const editor = new Editor(form, contest, phase, (isSaved) => {
    if (full || !isSaved) stop.replaceChildren(...(isSaved ? [] : [h("p", { class: "stop" }, NO_ROOM)]));
    full = !isSaved;
  });
  const { draft } = editor;
  const saveSoon = () => editor.saveSoon();
  const reason = reasonField(draft, saveSoon);

  function touched() {
    draft.observed_at = observedNow();
    saveSoon();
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
  const parties = partyLists(contest).length > 0 ? new Parties(contest, draft, boxes, saveSoon) : null;
  const findings = new Findings(contest, draft, boxes, () => {
    saveSoon();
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

  const photos = work.kind === "review" ? null : await photoSection(editor, contest);
  // A form has one kind. The rehearsal kind keeps it out of the real count.
  const kind = work.kind === "review" || isRehearsing(phase) ? null : kindSection(draft, contest, { boxes, parties, reason }, () => {
    touched();
    judge();
    void photos.draw();
  });
  const next = button("Baca ulang", async () => {
    await photos?.done();
    judge();
    const found = obstacle({ draft, boxes, parties, contest, station, reason, outlook: photos && (await photoOutlook(editor.form, draft, contest)) });
    stop.replaceChildren(...(found ? [h("p", { class: "stop" }, found.text)] : []));
    if (found) return point(found.element);
    if (await editor.save()) location.hash = addressOf("baca", work);
  }, { class: "main" });
  if (!context.alive()) return;
  const title = work.kind === "review" ? "Bacaan kedua" : "Isi formulir";
  // In a correction the choice empties the boxes, so it comes before them.
  show(title, placeOf(context), headNotes(context, draft, item, viewOf(form, { phase, account: context.session })), corrects(draft) ? [kind, boxes.nodes] : [boxes.nodes, kind], photos?.node, reason,
    h("div", { class: "foot" }, stop, h("div", { class: "foot-row" }, status, next)), item && discardButton(work, "Buang isian"), backLink());
  count();
  judge();
  // An interrupted form opens at the party that was being typed.
  if (draft.party > 0 && !item && parties.unchecked()) point(parties.pages[draft.party].first);
  void context.details.then(() => {
    boxes.countMax = countMax(station);
    judge();
  });
  const flush = () => editor.flush();
  addEventListener("pagehide", flush);
  document.addEventListener("visibilitychange", flush);
  // Another tab may change, send or discard the draft, and the server's form may arrive after the screen.
  const watch = async () => {
    const { saved } = editor;
    const now = await readForm(work);
    const hasOtherInput = !document.hidden && now.draft && saved && saved === editor.saved && canonical(now.draft.values) !== canonical(saved.values);
    const hasOtherStart = !editor.isTouched && canonical(openDraft(now, contest).base) !== canonical(draft.base);
    if (context.alive() && (isPending(now) || hasOtherStart || hasOtherInput || (item && !now.write))) return reopen();
    if (canonical(now.page?.value.attachments) === canonical(editor.form.page?.value.attachments)) return;
    editor.form = now;
    await photos?.draw();
  };
  const stopWatching = onChange(watch);
  document.addEventListener("visibilitychange", watch);
  context.onLeave(async () => {
    stopWatching();
    document.removeEventListener("visibilitychange", watch);
    removeEventListener("pagehide", flush);
    document.removeEventListener("visibilitychange", flush);
    photos?.leave();
    await flush();
  });
  void watch();
  void (work.kind === "review" ? stationsLatest(work.contest) : refreshForm(work));
}
