// The state of a station's form: queued, being sent, refused, or accepted with a receipt.

import { follow } from "./bus.js";
import { button, h, notice, show } from "./dom.js";
import { blank, discard, draft as draftOf, partial, reasonFor, save } from "./drafts.js";
import { hope } from "./drain.js";
import { contest as contestOf, numbersLatest, station as stationOf, stationsKept, stationsLatest } from "./knowledge.js";
import { provable } from "./proofs.js";
import { PHOTOS_FOLLOW, queued, receiptsOf, takeBack } from "./queue.js";
import { receiptCard } from "./receipt.js";
import { FORM_ANSWERS, nameOf, placeOf } from "./screen-form.js";
import { kindOf } from "./screen-stations.js";
import { session, smsModule } from "./session.js";
import { COUNT_KINDS } from "./form-kind.js";
import { boxesOf, numberAt, valuesOf } from "./shape.js";
import { KEEP_DATA, photoWords, problemWords, stateKind, stateWords, waitingWords } from "./texts.js";
import { grouped } from "./words.js";

/** Shows the differences from a newer revision, and offers to correct it. */
async function conflict(work, contest, item) {
  const latest = await numbersLatest(work.contest, work.station);
  const rebase = async () => {
    const draft = await draftOf(work);
    if (!draft || !(await takeBack(item.id))) return;
    // After an undo, the write is the same as the refused one. It needs a new key, or the server replays the refusal.
    await save({ ...draft, attempt: (draft.attempt ?? 0) + 1, reason: draft.reason || reasonFor(latest.value.form), base: { revision: latest.value.revision, form: latest.value.form } });
    // Open the form, because a correction needs a reason.
    location.hash = `#/isi/${work.contest}/${work.station}`;
  };
  // The import that wrote that revision was undone.
  if (latest?.fresh && latest.value.state === "absent") return h("div", {}, h("p", {}, "Revisi itu sudah dibatalkan. TPS ini belum punya formulir."), h("div", { class: "actions" }, button("Jadikan laporan pertama", rebase, { class: "main" })));
  if (!latest?.fresh || !latest.value.form) return h("p", {}, "Revisi itu belum bisa dimuat; perlu sinyal.");
  const [theirs, ours] = [valuesOf(latest.value.form, contest), valuesOf(item.content.form, contest)];
  const different = boxesOf(contest).filter((box) => box.pointer in theirs && numberAt(theirs, box.pointer) !== numberAt(ours, box.pointer));
  // This phone may still have the numbers of the annulled vote.
  const repeated = !item.content.count_kind && COUNT_KINDS[latest.value.count_kind];
  const completes = !repeated && partial(latest.value.form);
  // An undo of the import would leave the station without this officer's numbers.
  const last = latest.value.history.at(-1);
  const imported = !repeated && different.length === 0 && Boolean(last?.import) && !last.undone;
  const rows = different.map((box) => h("tr", {}, h("th", { scope: "row" }, box.name), h("td", {}, grouped(numberAt(theirs, box.pointer) ?? 0)), h("td", {}, grouped(numberAt(ours, box.pointer) ?? 0))));
  const upon = button(`Jadikan koreksi atas revisi ${grouped(latest.value.revision)}`, rebase, { class: !repeated && (completes || imported || different.length > 0) && "main" });
  const drop = !completes && !imported && button("Pakai revisi yang sudah ada", async () => {
    const draft = await draftOf(work);
    if (!(await takeBack(item.id))) return;
    if (draft) await discard(draft);
    location.hash = "#/";
  }, { class: (repeated || different.length === 0) && "main" });
  return h("div", {}, repeated ? notice("warn", repeated, h("p", {}, "Revisi itu berasal dari formulir yang baru. Jangan kirim angka dari formulir lama sebagai koreksi.")) : null, h("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": "Perbandingan revisi" }, h("table", {}, h("caption", {}, different.length === 0 ? "Semua angka sama" : "Angka yang berbeda"),
    h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "Isian"), h("th", { scope: "col" }, `Revisi ${grouped(latest.value.revision)}`), h("th", { scope: "col" }, "Isian Anda"))), h("tbody", {}, rows))),
    completes ? h("p", {}, "Revisi itu baru terisi sebagian. Kirim isian Anda sebagai koreksi untuk melengkapinya.") : imported ? h("p", {}, "Revisi itu berasal dari impor dan masih bisa dibatalkan. Kirim isian Anda sebagai koreksi supaya tetap tercatat.") : different.length === 0 && h("p", {}, "Foto atau alasan Anda belum tercatat di revisi itu. Kirim sebagai koreksi kalau perlu ikut tercatat."), h("div", { class: "actions" }, upon, drop));
}

async function waitingCard(work, contest, item, signedIn) {
  const words = waitingWords(item, signedIn);
  const form = `#/isi/${work.contest}/${work.station}`;
  if (item.state === "refused") {
    const { title, action, detail } = problemWords(item.problem, work.kind);
    const stale = item.problem.code === "stale-revision" && work.kind === "report";
    return h("section", { class: "card" }, h("h2", {}, title), h("p", {}, action), detail && h("p", {}, detail), stale && (await conflict(work, contest, item)), h("div", { class: "actions" }, h("a", { class: "button", href: form }, "Buka isian")));
  }
  return h("section", { class: "card" }, h("h2", {}, words.label), h("p", {}, words.detail), h("p", { class: "hint" }, KEEP_DATA),
    h("div", { class: "actions" }, signedIn ? button("Coba kirim sekarang", () => hope(true)) : h("a", { class: "button main", href: "#/masuk" }, "Masuk lagi"), item.state === "saved" && button("Ubah isian", async () => {
      if (await takeBack(item.id)) location.hash = form;
    })));
}

/** The state of the photos that follow a form. Refused ones can be sent as a correction. */
function photoNotice(work, contest, record, signedIn) {
  const { label, detail, kind } = photoWords(record.photos, signedIn);
  const { ids, state, problem } = record.photos;
  const again = button("Kirim foto sebagai koreksi", async () => {
    const { revision, form } = (await numbersLatest(work.contest, work.station))?.value ?? {};
    const base = revision >= record.receipt.revision ? { revision, form } : { revision: record.receipt.revision, form: record.form };
    const draft = (await draftOf(work)) ?? { ...blank(work, base), values: valuesOf(base.form, contest), confirm: record.confirmed.filter((rule) => rule !== PHOTOS_FOLLOW) };
    await save({ ...draft, photos: [...new Set([...draft.photos, ...ids.filter((id) => id !== problem?.photo)])] });
    location.hash = `#/isi/${work.contest}/${work.station}`;
  });
  const retry = signedIn ? button("Coba kirim foto sekarang", () => hope(true)) : h("a", { class: "button main", href: "#/masuk" }, "Masuk lagi");
  return notice(kind, label, detail && h("p", {}, detail), state !== "attached" && h("div", { class: "actions" }, state === "refused" ? again : retry));
}

/** The station's state on the server, for when this phone has no receipt. */
async function known(work) {
  const review = work.kind === "review";
  const list = review ? await stationsLatest(work.contest) : await stationsKept(work.contest);
  const listed = list?.value.stations.find((one) => one.code === work.station);
  if (review) return listed;
  const latest = await numbersLatest(work.contest, work.station);
  return latest ? { state: latest.value.state, revision: latest.value.revision, partial: partial(latest.value.form) } : listed;
}

function starting(work, there, draft, receipt) {
  const form = `#/isi/${work.contest}/${work.station}`;
  const begin = (text, more = "main") => h("a", { class: `button ${more}`, href: form }, text);
  const typed = draft && Object.keys(draft.values).length > 0;
  const state = there?.state ?? "absent";
  if (work.kind === "review") {
    if (state === "absent") return notice("info", "Belum ada yang bisa dibaca ulang", h("p", {}, "Formulir TPS ini belum masuk."));
    // A corrected form needs a new reading, unless a third reading settled it.
    if (receipt && (receipt.receipt.revision >= there.revision || ["reviewed", "certified"].includes(state))) return null;
    return begin(typed ? "Lanjutkan bacaan kedua" : "Mulai bacaan kedua");
  }
  if (state === "certified") return notice("info", "Sudah disahkan", h("p", {}, "Formulir ini tidak bisa diubah lagi dari sini."));
  if (typed) return begin("Lanjutkan draf");
  return state === "absent" ? begin("Isi formulir") : there.partial ? begin("Lengkapi formulir") : begin("Koreksi", "");
}

export async function outcomeScreen(context) {
  const work = { account: context.session.username, contest: context.contest, station: context.station, kind: kindOf(context.session.role) };
  const [contest, station] = await Promise.all([contestOf(work.contest), stationOf(work.station)]);
  if (!contest) throw new Error("contest not known");
  const place = h("div", { class: "stack", "aria-live": "polite" });
  const there = await known(work);
  let seen = null;
  let turns = 0;

  async function draw() {
    const turn = (turns += 1);
    const [item, receipts, draft, account] = await Promise.all([queued(work), receiptsOf(work), draftOf(work), session()]);
    const follows = await provable(work);
    const stuck = item?.kind === "report" && item.state !== "refused" && (item.sms || item.failures > 0 || !navigator.onLine || !account?.token);
    const sms = stuck && account?.sms && (await (await smsModule())?.smsCard(item, account.sms));
    // A later call may have overtaken this one.
    if (!context.alive() || turn < turns) return;
    if (item?.state === "refused" && FORM_ANSWERS.includes(item.problem.code) && !item.problem.photo) {
      location.replace(`#/isi/${work.contest}/${work.station}`);
      return;
    }
    const receipt = receipts.at(-1);
    const photographed = receipts.filter((one) => one.photos).at(-1);
    const photos = photographed && photoWords(photographed.photos, Boolean(account?.token));
    const text = JSON.stringify([sms && [item.sms, account.sms], item?.state, item?.problem, item?.progress, item?.why, photos, receipt?.id, follows, Boolean(receipt?.proof?.text), Boolean(receipt?.proof?.invalid), Boolean(draft), Boolean(account?.token)]);
    if (text === seen) return;
    seen = text;
    const accepted = receipt && { state: receipt.state, revision: receipt.receipt.revision };
    const state = accepted && (there?.revision ?? 0) < accepted.revision ? accepted : (there ?? accepted);
    const newer = accepted && state.revision > accepted.revision && notice("warn", `Ada revisi lebih baru: ${grouped(state.revision)}`, h("p", {}, `Bukan dari HP ini. Status sekarang: ${stateWords(state.state)}.`));
    const nodes = item
      ? [sms, await waitingCard(work, contest, item, Boolean(account?.token)), receipt && receiptCard(receipt, contest, follows)]
      : [newer, photographed && photoNotice(work, contest, photographed, Boolean(account?.token)), receipt ? receiptCard(receipt, contest, follows) : state && state.state !== "absent" && notice(stateKind(state.state), stateWords(state.state), h("p", {}, `Revisi ${grouped(state.revision)} sudah tercatat di server.`)), starting(work, state, draft, receipt)];
    // A conflict waits for the network, so a later call may have drawn another state.
    if (context.alive() && text === seen) place.replaceChildren(...nodes.filter(Boolean));
    if (receipt && !item) void stationsLatest(work.contest);
  }

  await follow(context, draw);
  if (!context.alive() || seen === null) return;
  show(nameOf(station), placeOf(station, contest, false), place, h("p", {}, h("a", { class: "link", href: "#/" }, "Kembali ke daftar TPS")));
}
