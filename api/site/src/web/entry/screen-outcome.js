// The state of a station's form: queued, being sent, refused, or accepted with a receipt.

import { follow } from "./bus.js";
import { awaitsCheck } from "./copies.js";
import { button, h, notice, show } from "./dom.js";
import { blank, draft as draftOf, partial, save } from "./drafts.js";
import { hope } from "./drain.js";
import { contest as contestOf, numbersLatest, station as stationOf, stationsKept, stationsLatest } from "./knowledge.js";
import { PHOTOS_FOLLOW, queued, receiptsOf, takeBack } from "./queue.js";
import { receiptCard } from "./receipt.js";
import { origin, rehearsal } from "./rehearsal.js";
import { FORM_ANSWERS, nameOf, placeOf } from "./screen-form.js";
import { expiredNotice, kindOf } from "./screen-stations.js";
import { load } from "./server.js";
import { session, smsModule } from "./session.js";
import { valuesOf } from "./shape.js";
import { CHECKING, KEEP_DATA, LOST, photoWords, problemWords, stateKind, stateWords, waitingWords } from "./texts.js";
import { grouped } from "./words.js";

/** The comparison with a newer revision. It needs the network. */
async function conflict(work, contest, item) {
  const [module, latest] = await Promise.all([load("conflict").catch(() => null), numbersLatest(work.contest, work.station)]);
  return (latest?.fresh && module?.comparison(work, contest, item, latest.value)) || h("p", {}, "Revisi itu belum bisa dimuat. Cari sinyal, lalu muat ulang aplikasi.");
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

/** Why a receipt is void. With `offer`, the officer may send its form by hand. */
function lostNotice(work, contest, record, offer) {
  const node = notice("bad", LOST, h("p", {}, record.news));
  if (offer && record.lost.again) load("restore-notices").then((module) => node.append(module.offer(work, contest, record)), () => undefined);
  return node;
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
  let thereOrigin = await origin();
  let there = await known(work);
  let seen = null;
  let turns = 0;

  async function draw() {
    const turn = (turns += 1);
    const [item, receipts, draft, account] = await Promise.all([queued(work), receiptsOf(work), draftOf(work), session()]);
    const [here, { since }] = await Promise.all([origin(), rehearsal()]);
    if (here !== thereOrigin) {
      there = await known(work);
      thereOrigin = here;
    }
    const stuck = item?.kind === "report" && item.state !== "refused" && (item.sms || item.failures > 0 || !navigator.onLine || !account?.token);
    const sms = stuck && account?.sms && (await (await smsModule())?.smsCard(item, account.sms));
    // A later call may have overtaken this one.
    if (!context.alive() || turn < turns) return;
    if (item?.state === "refused" && FORM_ANSWERS.includes(item.problem.code) && !item.problem.photo) {
      location.replace(`#/isi/${work.contest}/${work.station}`);
      return;
    }
    const last = receipts.at(-1);
    const receipt = last?.lost ? undefined : last;
    const checking = awaitsCheck(last, here);
    const photographed = receipts.filter((one) => one.photos && !one.lost).at(-1);
    const photos = photographed && photoWords(photographed.photos, Boolean(account?.token));
    const text = JSON.stringify([sms && [item.sms, account.sms], item?.state, item?.problem, photos, receipt?.id, last?.news, checking, here, since, Boolean(receipt?.proof?.text), Boolean(receipt?.proof?.invalid), Boolean(draft), Boolean(account?.token)]);
    if (text === seen) return;
    seen = text;
    const accepted = receipt && { state: receipt.state, revision: receipt.receipt.revision };
    const state = accepted && (there?.revision ?? 0) < accepted.revision ? accepted : (there ?? accepted);
    const newer = accepted && state.revision > accepted.revision && notice("warn", `Ada revisi lebih baru: ${grouped(state.revision)}`, h("p", {}, `Bukan dari HP ini. Status sekarang: ${stateWords(state.state)}.`));
    const nodes = item
      ? [sms, await waitingCard(work, contest, item, Boolean(account?.token)), receipt && receiptCard(receipt, contest)]
      : [newer, photographed && photoNotice(work, contest, photographed, Boolean(account?.token)), receipt ? receiptCard(receipt, contest) : state && state.state !== "absent" && notice(last ? "info" : stateKind(state.state), last ? "Formulir lain" : stateWords(state.state), h("p", {}, `Revisi ${grouped(state.revision)} sudah tercatat di server.`)), starting(work, state, draft, receipt)];
    // A form that is sent during a rehearsal would be deleted with it.
    nodes.unshift(checking && notice("warn", null, CHECKING), last?.lost ? lostNotice(work, contest, last, !item && !draft && !since) : last?.news && notice("good", "Sudah dikirim ulang", h("p", {}, last.news)));
    if (receipt && !item && !account?.token) nodes.unshift(expiredNotice());
    if (last?.lost) nodes.push(h("details", {}, h("summary", {}, "Tanda terima lama"), receiptCard(last, contest, false)));
    // A conflict waits for the network, so a later call may have drawn another state.
    if (context.alive() && text === seen) place.replaceChildren(...nodes.filter(Boolean));
    if (receipt && !item) void stationsLatest(work.contest);
  }

  await follow(context, draw);
  if (!context.alive() || seen === null) return;
  show(nameOf(station), placeOf(station, contest, false), place, h("p", {}, h("a", { class: "link", href: "#/" }, "Kembali ke daftar TPS")));
}
