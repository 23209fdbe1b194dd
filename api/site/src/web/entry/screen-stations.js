// The account's stations with the state of each form. It shows the cached list at once, and then the server's.

import { follow } from "./bus.js";
import { askingButton, button, h, notice, show } from "./dom.js";
import { awaitsCheck, photoReceiptOf, workId } from "./form-state.js";
import { viewOf } from "./form-view.js";
import { emptyForm, readForms, receiptsOf } from "./forms.js";
import { ballots, contestKept, prepare, stationKept, stationsKept, stationsLatest } from "./knowledge.js";
import { addressOf, expiredNotice, kindOf, nameOf, reopen, storageNotice } from "./screen-parts.js";
import { waitingCount } from "./send-forms.js";
import { load } from "./server.js";
import { session, signOut } from "./session.js";
import { askStatus, currentPhase } from "./status.js";
import { CHECKING, leavingWords, roleWords } from "./texts.js";
import { grouped, moment } from "./words.js";

/**
 * @import { FormState } from "./form-state.js"
 * @import { Context } from "./screen-parts.js"
 * @typedef {{code: string, name: string, number: number, village: string, district: string, contest: string, label: string,
 *   state: string, revision: number, index: number}} Task One ballot of a station.
 */

const PREPARED_MAX = 12;
const FILTER_FROM = 8;
/** Maximum cards on the screen; a filter finds the others. */
const CARDS_MAX = 100;

/**
 * A station with its ballots.
 * @param {Task[]} tasks
 * @param {(task: Task) => {kind: string, label: string}} chipOf
 */
function card(tasks, chipOf) {
  const [{ name, code, village, district }] = tasks;
  const place = [village, district, code].filter(Boolean).join(", ");
  /** @type {(task: Task, style: string, title: unknown, detail: string | null) => HTMLElement} */
  const link = (task, style, title, detail) => {
    const { kind, label } = chipOf(task);
    return h("a", { class: style, href: addressOf("tps", { contest: task.contest, station: code }) },
      h("span", { class: "station-name" }, title), h("span", { class: "code" }, detail), h("span", { class: `chip ${kind}` }, label));
  };
  if (tasks.length === 1) return h("li", {}, link(tasks[0], "card station", name, `${place}, ${tasks[0].label}`));
  return h("li", { class: "card" }, h("h2", {}, name, " ", h("span", { class: "code" }, place)),
    tasks.map((task) => link(task, "station task", [h("span", { class: "unseen" }, `${name} `), task.label], null)));
}

/**
 * For each station its tasks. Null while no list is on the phone.
 * @param {string} scope
 * @param {boolean} fresh
 * @returns {Promise<{stations: Task[][], at: number} | null>}
 */
async function tasksOf(scope, fresh) {
  /** @type {{id: string, label: string}[]} */
  const all = await ballots(scope, fresh);
  const lists = await Promise.all(all.map(({ id }) => (fresh ? stationsLatest : stationsKept)(id)));
  /** @type {Map<string, Task[]>} */
  const stations = new Map();
  all.forEach(({ id, label }, position) => {
    const { value, index = 0 } = lists[position] ?? {};
    for (const station of value?.stations ?? []) stations.set(station.code, [...(stations.get(station.code) ?? []), { contest: id, label, index, ...station }]);
  });
  const times = lists.filter(Boolean).map(({ at }) => at);
  return times.length === 0 ? null : { stations: [...stations.values()], at: Math.min(...times) };
}

/**
 * Work on the phone for which the list has no line, for example in a contest that has closed.
 * @param {FormState[]} forms
 * @param {Task[][]} stations
 * @returns {Promise<Task[][]>}
 */
function unlisted(forms, stations) {
  const isListed = (/** @type {FormState} */ { work }) => stations.some((tasks) => tasks.some(({ code, contest }) => code === work.station && contest === work.contest));
  return Promise.all(forms.filter((form) => hasWork(form) && !isListed(form)).map(async ({ work: { contest, station: code } }) => {
    const [station, ballot] = await Promise.all([stationKept(code), contestKept(contest)]);
    return [{ code, name: nameOf(station), number: station.number, village: "", district: "", contest, label: ballot?.name ?? contest, state: "unknown", revision: 0, index: 0 }];
  }));
}

/**
 * A short number matches the station's number, not its code.
 * @type {(task: Task, word: string) => boolean}
 */
const fits = ({ name, number, village, district, code }, word) =>
  (/^\d{1,3}$/.test(word) ? number === Number(word) || ` ${village} `.includes(` ${word} `) : [name, village, district, code].join(" ").toLowerCase().includes(word));

/** @param {Context["session"]} now */
function accountCard(now) {
  const leave = askingButton("Keluar", "Keluar dari akun ini?", async () => leavingWords(await waitingCount(now.username), /** @type {any} */ (now)), "Ya, keluar", async () => {
    await signOut();
    location.hash = "#/masuk";
  });
  return h("section", { class: "card account", "aria-label": "Akun" }, h("p", {}, "Akun ", h("b", {}, now.username), `, ${roleWords(now.role)}`),
    h("div", { class: "actions" }, !now.token && h("a", { class: "button main", href: "#/masuk" }, "Masuk lagi"), leave));
}

/**
 * What stands in place of an empty list.
 * @param {"asking" | "failed" | "empty"} cause
 */
function emptyNotice(cause) {
  if (cause === "asking") return h("p", { class: "wait" }, "Memuat daftar TPS…");
  if (cause === "empty") return notice("info", "Belum ada TPS", h("p", {}, "Akun ini belum diberi TPS untuk pemilihan ini. Hubungi PPK."));
  return notice("info", "Daftar TPS belum bisa dimuat", h("p", {}, "Perlu sinyal satu kali untuk memuat daftar. Setelah itu semua bisa dibuka tanpa sinyal."), button("Coba lagi", reopen));
}

/** @param {Context} context */
export async function stationsScreen(context) {
  const now = context.session;
  if (now.role === "sms_gateway") return void show("Akun ini bukan untuk petugas", accountCard(now));
  const kind = kindOf(now.role);
  const list = h("ul", { class: "stations" });
  const news = h("div", { class: "news", role: "status" });
  const age = h("p", { class: "hint", role: "status" });
  const filter = h("input", { id: "saring", type: "search", autocomplete: "off", oninput: () => draw() });
  const filterBox = h("div", { class: "field", hidden: true }, h("label", { for: "saring" }, "Cari TPS (nama, desa, kecamatan, atau kode)"), filter);
  let known = await tasksOf(now.scope, false);
  let hasAsked = false;
  /** @type {any} The module for the results of a restore. No drawing waits for it. */
  let notices = null;
  let turns = 0;

  async function draw() {
    const turn = (turns += 1);
    const [account, forms, phase, receipts] = await Promise.all([session(), readForms(now.username), currentPhase(), receiptsOf()]);
    const own = [...forms.values()].filter(({ work }) => work.kind === kind);
    const stations = known ? [...(await unlisted(own, known.stations)), ...known.stations] : [];
    if (!context.alive() || turn < turns) return;
    const isSignedIn = Boolean(account?.token);
    const formOf = (/** @type {Task} */ { contest, code }) => {
      const work = { account: now.username, contest, station: code, kind };
      return forms.get(workId(work)) ?? emptyForm(work);
    };
    filterBox.hidden = stations.length < FILTER_FROM;
    const wanted = filter.value.toLowerCase().split(/\s+/);
    const fitting = stations.filter(([one]) => wanted.every((/** @type {string} */ word) => fits(one, word)));
    const busy = new Set(fitting.filter((tasks) => tasks.map(formOf).some(hasWork)));
    fitting.sort((left, right) => Number(busy.has(right)) - Number(busy.has(left)));
    const items = fitting.slice(0, CARDS_MAX).map((tasks) => card(tasks, (listed) => viewOf(formOf(listed), { phase, listed, account }).chip));
    if (fitting.length > CARDS_MAX) items.push(h("li", { class: "hint" }, `Masih ada ${grouped(fitting.length - CARDS_MAX)} TPS lain; pakai kotak cari.`));
    if (stations.length === 0 && isSignedIn) items.push(h("li", {}, emptyNotice(known ? "empty" : hasAsked ? "failed" : "asking")));
    replaceIfChanged(list, items);
    age.textContent = known ? `Daftar per ${moment(known.at)}.` : "";

    const unchecked = new Set(receipts.filter((record) => awaitsCheck(record, phase.origin)).map((record) => record.account));
    const isChecking = unchecked.delete(now.username);
    const unread = [...forms.values()].flatMap((form) => form.receipts.slice(-1)).filter((record) => record.unread);
    if (!notices && unread.length + unchecked.size > 0) load("restore-notices").then((module) => ((notices = module), draw()), () => undefined);
    replaceIfChanged(news, [!isSignedIn && expiredNotice(), isChecking && notice("warn", null, CHECKING), ...(notices?.summary(now.username, unread, [...unchecked]) ?? [])].filter(Boolean));
  }

  async function refresh() {
    const [latest] = await Promise.all([tasksOf(now.scope, true), askStatus(now.token)]);
    known = latest ?? known;
    hasAsked = true;
    await draw();
    if (context.alive()) await prepare((known?.stations ?? []).slice(0, PREPARED_MAX).flat(), now.username, kind);
  }

  await follow(context, draw, refresh);
  if (context.alive()) show(kind === "review" ? "TPS untuk bacaan kedua" : "TPS saya", news, filterBox, list, age, storageNotice(), accountCard(now));
}

/** @type {(form: FormState) => boolean} */
const hasWork = (form) => Boolean(form.draft || form.write) || (photoReceiptOf(form)?.photos?.state ?? "attached") !== "attached";

/**
 * Unchanged elements stay, so that they keep the focus.
 * @param {HTMLElement} place
 * @param {HTMLElement[]} nodes
 */
function replaceIfChanged(place, nodes) {
  if (place.textContent !== nodes.map((node) => node.textContent).join("")) place.replaceChildren(...nodes);
}
