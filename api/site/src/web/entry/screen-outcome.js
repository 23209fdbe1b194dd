// A station's screen: the state of its form, its receipt, and what the officer can do next.

import { follow } from "./bus.js";
import { observedNow } from "./clock.js";
import { button, h, notice, show } from "./dom.js";
import { hope } from "./drain.js";
import { reopenAsDraft } from "./editor.js";
import { photoReceiptOf } from "./form-state.js";
import { hasForm, viewOf } from "./form-view.js";
import { dispatch, readForm } from "./forms.js";
import { listedKept, refreshForm, stationsLatest } from "./knowledge.js";
import { isRehearsing } from "./phase.js";
import { receiptCard } from "./receipt.js";
import { addressOf, backLink, discardButton, expiredNotice, nameOf, placeOf } from "./screen-parts.js";
import { load } from "./server.js";
import { session, smsModule } from "./session.js";
import { currentPhase } from "./status.js";
import { CHECKING, FORM_ANSWERS, KEEP_DATA, LOST, problemWords, stateKind, stateWords, waitingWords } from "./texts.js";
import { grouped, moment } from "./words.js";

/**
 * @import { Draft, FormState, Write } from "./form-state.js"
 * @import { FormView } from "./form-view.js"
 * @import { FormContext } from "./screen-parts.js"
 */

/** @type {Record<string, string | undefined>} */
const STARTS = { enter: "Isi formulir", complete: "Lengkapi formulir", correct: "Koreksi", read: "Mulai bacaan kedua" };
/** @type {Record<string, string | undefined>} */
const MEANINGS = {
  held: "Angka TPS ini belum ikut dihitung sampai penahanannya dicabut.",
  disputed: "Bacaan kedua berbeda dari formulir ini. Angkanya tetap dihitung, dan akan diperiksa lagi.",
  certified: "Formulir ini tidak bisa diubah lagi dari sini.",
  withdrawn: "Angka TPS ini tidak dihitung. Hubungi PPK.",
};

/** @type {(...children: unknown[]) => HTMLElement} */
const actions = (...children) => h("div", { class: "actions" }, children);

/**
 * A button that changes the draft, and then opens it.
 * @type {(text: string, context: FormContext, change: () => Promise<FormState>) => HTMLElement}
 */
const opener = (text, { work }, change) => button(text, async () => {
  const { draft, write } = await change();
  if (draft && write?.state !== "sent") location.hash = addressOf("isi", work);
});

/**
 * @param {FormContext} context
 * @param {Write} write
 * @param {boolean} isSignedIn
 * @param {unknown} comparison
 */
function writeCard(context, write, isSignedIn, comparison) {
  if (write.state === "refused") {
    const { title, action, detail } = problemWords(write.problem, write.kind);
    const open = h("a", { class: "button", href: addressOf("isi", write) }, "Buka isian");
    return h("section", { class: "card" }, h("h2", {}, title), h("p", {}, action), detail && h("p", {}, detail), comparison, actions(open, discardButton(context.work, "Buang isian")));
  }
  const { label, detail } = waitingWords(write, isSignedIn);
  const retry = isSignedIn ? button("Coba kirim sekarang", () => hope(true)) : h("a", { class: "button main", href: "#/masuk" }, "Masuk lagi");
  return h("section", { class: "card" }, h("h2", {}, label), h("p", {}, detail), h("p", { class: "hint" }, KEEP_DATA),
    actions(retry, write.state === "saved" && opener("Ubah isian", context, () => dispatch(write, { type: "taken-back" }))));
}

/**
 * @param {FormContext} context
 * @param {Draft} draft
 */
function draftNotice(context, { carried, observed_at, values }) {
  const { work } = context;
  if (!carried) {
    const open = h("a", { class: "button main", href: addressOf("isi", work) }, work.kind === "review" ? "Lanjutkan bacaan kedua" : "Lanjutkan draf");
    return notice("warn", "Draf di HP", h("p", {}, "Isian ini belum dikirim."), actions(open, discardButton(work)));
  }
  const facts = [observed_at && `Diisi ${moment(observed_at)}.`, values["/valid"] && `Suara sah ${grouped(values["/valid"])}.`].filter(Boolean).join(" ");
  return notice("warn", "Draf dari masa latihan", h("p", {}, `Isian ini tidak tercatat di server. ${facts} Apakah angkanya dari C.Hasil yang asli?`),
    actions(discardButton(work, "Hanya latihan, buang"), opener("Hasil asli, periksa dan kirim", context, () => dispatch(work, { type: "called-real", observedAt: observedNow() }))));
}

/**
 * What the server has, unless the receipt says it all.
 * @param {FormView} view
 * @param {FormState} form
 */
function serverNotice({ server, isSure, receipt, isAccepted, lost, holdReasons, release }, { work }) {
  const { state, revision } = server;
  if (!isSure || state === "unknown") return null;
  if (state === "absent") {
    if (receipt) return notice("bad", "Server tidak punya formulir TPS ini", h("p", {}, "Tanda terima di bawah tidak berlaku lagi."));
    return work.kind === "review" && notice("info", "Belum ada yang bisa dibaca ulang", h("p", {}, "Formulir TPS ini belum masuk."));
  }
  const isOwn = isAccepted && revision === receipt?.receipt.revision;
  const released = release && `Penahanan sudah dicabut. ${release.reason ?? ""}`;
  if (isOwn && state === "reported") return released && notice("good", null, released);
  const other = hasForm(state) && !isOwn && `Revisi ${grouped(revision)} sudah tercatat di server${receipt || lost ? ", bukan dari HP ini" : ""}.`;
  const lines = [other, ...holdReasons.map((reason) => `Alasan: ${reason}`), MEANINGS[state], released];
  const isReplaced = other && (receipt || lost) && stateKind(state) === "good";
  const title = isReplaced ? `${lost ? "Formulir lain" : "Ada revisi lebih baru"}: ${stateWords(state).toLowerCase()}` : stateWords(state);
  return notice(isReplaced ? "info" : stateKind(state), title, lines.filter(Boolean).map((line) => h("p", {}, line)));
}

/**
 * @param {FormContext} context
 * @param {FormState} form
 * @param {NonNullable<FormView["photos"]>} words
 */
function photoNotice(context, form, { kind, label, detail }) {
  const state = photoReceiptOf(form)?.photos?.state;
  const again = opener("Kirim foto sebagai koreksi", context, () => reopenAsDraft(form, "refused-photos-reopened", context.contest));
  return notice(kind, label, detail && h("p", {}, detail), state !== "attached" && actions(state === "refused" ? again : button("Coba kirim foto sekarang", () => hope(true))));
}

/**
 * @param {FormContext} context
 * @param {FormState} form
 * @param {FormView} view
 * @param {{isSignedIn: boolean, mayResend: boolean, comparison: unknown, sms: unknown}} extras
 */
function nodesOf(context, form, view, { isSignedIn, mayResend, comparison, sms }) {
  const { contest, work } = context;
  const { write, draft } = form;
  const { receipt, lost, photos, next } = view;
  const resend = lost?.lost?.again && mayResend && !draft && actions(opener("Periksa dan kirim lagi", context, () => reopenAsDraft(form, "lost-form-reopened", contest)));
  const old = write ? (receipt ?? lost) : lost;
  // Refused photos have their own way to a correction, which keeps them.
  const start = photos?.kind !== "bad" && STARTS[next];
  return [
    !isSignedIn && !write && expiredNotice(),
    view.isChecking && notice("warn", null, CHECKING),
    lost ? notice("bad", LOST, h("p", {}, lost.news), resend) : view.isAccepted && receipt?.news && notice("good", "Sudah dikirim ulang", h("p", {}, receipt.news)),
    write ? [writeCard(context, write, isSignedIn, comparison), sms] : [
      draft && draftNotice(context, draft), serverNotice(view, form), photos && photoNotice(context, form, photos), receipt && receiptCard(receipt, contest, view.isAccepted),
      start && h("a", { class: next === "correct" ? "button" : "button main", href: addressOf("isi", work) }, start),
    ],
    old && h("details", {}, h("summary", {}, "Tanda terima lama"), receiptCard(old, contest, false)),
  ].flat().filter(Boolean);
}

/** @param {FormContext} context */
export async function outcomeScreen(context) {
  const { work, contest } = context;
  const place = h("div", { class: "stack", "aria-live": "polite" });
  /** What arrives from the network. No drawing waits for it. */
  const loaded = { sms: /** @type {any} */ (null), conflict: /** @type {any} */ (null), refusal: "", held: "" };
  let drawn = "";
  let turns = 0;

  async function refresh() {
    const { write } = await readForm(work);
    const isRead = work.kind === "report" && (await refreshForm(work));
    if (isRead && write?.state === "refused") loaded.conflict = await load("conflict").catch(() => null);
    // The list may be newer by its index, and yet from before a rollback.
    if (work.kind === "review" || (isRead && ((await listedKept(work))?.index ?? 0) > ((await readForm(work)).page?.index ?? 0))) await stationsLatest(work.contest);
    await draw();
  }

  async function draw() {
    const turn = (turns += 1);
    const [form, phase, listed, account] = await Promise.all([readForm(work), currentPhase(), listedKept(work), session()]);
    const { write, page } = form;
    const isSignedIn = Boolean(account?.token);
    const isStuck = write?.kind === "report" && write.state !== "refused" && (write.sms || write.failures > 0 || !navigator.onLine || !isSignedIn);
    const sms = isStuck && account?.sms && (await loaded.sms?.smsCard(write, account.sms));
    // A later call may have overtaken this one.
    if (!context.alive() || turn < turns) return;
    const problem = write?.state === "refused" ? write.problem : null;
    if (problem && FORM_ANSWERS.includes(problem.code ?? "") && !problem.photo) return location.replace(addressOf("isi", work));
    const isConflict = problem?.code === "stale-revision" && work.kind === "report";
    if (isConflict && loaded.refusal !== write?.key) {
      Object.assign(loaded, { refusal: write?.key, conflict: null });
      void refresh();
    }
    const comparison = isConflict && ((page && loaded.conflict?.comparison(work, contest, write, page.value)) || [h("p", {}, "Revisi itu belum termuat. Perlu sinyal."), button("Coba lagi", refresh)]);
    const view = viewOf(form, { phase, listed, account, contest });
    // A receipt and the list tell of a hold, but only the form's page has its reason.
    const held = view.server.state === "held" && !view.server.history ? String(view.server.index) : "";
    if (held && held !== loaded.held && work.kind === "report") {
      loaded.held = held;
      void refresh();
    }
    // A form that is sent during a rehearsal would be deleted with it.
    const nodes = nodesOf(context, form, view, { isSignedIn, mayResend: !isRehearsing(phase), comparison, sms });
    // An unchanged screen stays, with its focus and its open parts.
    const text = [...nodes.map((node) => /** @type {Node} */ (node).textContent), JSON.stringify(write?.sms)].join();
    if (text !== drawn) place.replaceChildren(...nodes);
    drawn = text;
  }

  void smsModule().then((module) => module && ((loaded.sms = module), draw()));
  await follow(context, draw, refresh);
  if (context.alive()) show(nameOf(context.station), placeOf(context, false), place, backLink());
}
