// The account's stations with the state of each form. Offline, it shows the cached list.

import { follow } from "./bus.js";
import { awaitsCheck } from "./copies.js";
import { button, h, notice, show } from "./dom.js";
import { draftsOf, workId } from "./drafts.js";
import { ballots, prepare, stationsKept, stationsLatest } from "./knowledge.js";
import { waitingPhotos } from "./photo-queue.js";
import { queueOf, receiptsOfAccount } from "./queue.js";
import { askRehearsal, origin } from "./rehearsal.js";
import { load } from "./server.js";
import { session, signOut } from "./session.js";
import { readAll } from "./store.js";
import { CHECKING, leavingWords, LOST, photoWords, roleWords, stateKind, stateWords, waitingWords } from "./texts.js";
import { grouped, moment } from "./words.js";

const PREPARED_MAX = 12;
const FILTER_FROM = 8;
/** Maximum cards on the screen; a filter finds the others. */
const CARDS_MAX = 100;

export function kindOf(role) {
  return role === "reviewer" ? "review" : "report";
}

function chip(kind, text) {
  return h("span", { class: `chip ${kind}` }, text);
}

/** A station's state. Local work takes precedence. */
function standing(station, local, signedIn) {
  const item = local.queue.get(local.id(station));
  if (item) {
    const words = waitingWords(item, signedIn);
    return chip(words.kind, words.label);
  }
  const receipt = local.receipts.get(local.id(station));
  const draft = local.drafts.has(local.id(station)) ? chip("warn", "Draf di HP") : null;
  if (draft) return draft;
  if (receipt?.lost) return chip("bad", LOST);
  const photos = local.photos.get(local.id(station));
  if (photos) return chip(photoWords(photos, signedIn).kind, photoWords(photos, signedIn).label);
  const ours = receipt && (station.revision < receipt.receipt.revision || (station.revision === receipt.receipt.revision && station.state === receipt.state));
  if (ours) return chip(stateKind(receipt.state), receipt.state === "held" ? `Ditahan #${grouped(receipt.receipt.index)}` : `Diterima #${grouped(receipt.receipt.index)}`);
  return chip(stateKind(station.state), stateWords(station.state));
}

async function localOf(now) {
  const kind = kindOf(now.role);
  const [queue, receipts, drafts] = await Promise.all([queueOf(now.username), receiptsOfAccount(now.username), draftsOf(now.username)]);
  const newest = [...receipts].sort((left, right) => left.kept_at - right.kept_at);
  return {
    id: ({ contest, code: station }) => workId({ account: now.username, contest, station, kind }),
    queue: new Map(queue.map((item) => [item.id, item])),
    receipts: new Map(newest.map((receipt) => [receipt.work, receipt])),
    photos: new Map(newest.filter(({ photos, lost }) => photos && !lost && photos.state !== "attached").map(({ work, photos }) => [work, photos])),
    drafts: new Set(drafts.filter((draft) => Object.keys(draft.values).length > 0).map((draft) => draft.id)),
  };
}

/** A station with its ballots, each a task of its own. */
function card(tasks, local, signedIn) {
  const [{ name, code, village, district }] = tasks;
  const place = [village, district, code].filter(Boolean).join(", ");
  const link = (task, style, title, detail) => h("a", { class: style, href: `#/tps/${task.contest}/${code}` },
    h("span", { class: "station-name" }, title), h("span", { class: "code" }, detail), standing(task, local, signedIn));
  if (tasks.length === 1) return h("li", {}, link(tasks[0], "card station", name, `${place}, ${tasks[0].label}`));
  return h("li", { class: "card" }, h("h2", {}, name, " ", h("span", { class: "code" }, place)),
    tasks.map((task) => link(task, "station task", [h("span", { class: "unseen" }, `${name} `), task.label], null)));
}

/** {stations, at}: for each station its tasks. Null while no list is on the phone. */
async function tasksOf(scope, fresh) {
  const all = await ballots(scope, fresh);
  const lists = await Promise.all(all.map(({ id }) => (fresh ? stationsLatest : stationsKept)(id)));
  const stations = new Map();
  all.forEach(({ id, label }, position) => {
    for (const station of lists[position]?.value.stations ?? []) stations.set(station.code, [...(stations.get(station.code) ?? []), { contest: id, label, ...station }]);
  });
  const times = lists.filter(Boolean).map(({ at }) => at);
  return times.length === 0 ? null : { stations: [...stations.values()], at: Math.min(...times) };
}

function leave(now) {
  const place = h("div", {});
  const ask = button("Keluar", async () => {
    const waiting = (await queueOf(now.username)).length + (await waitingPhotos(now.username)).length;
    const go = button("Ya, keluar", async () => {
      await signOut();
      location.hash = "#/masuk";
    }, { class: "danger" });
    place.replaceChildren(notice("warn", "Keluar dari akun ini?", leavingWords(waiting, now).map((words) => h("p", {}, words)), h("div", { class: "actions" }, go, button("Batal", () => place.replaceChildren()))));
    go.focus();
  });
  return h("section", { class: "card account", "aria-label": "Akun" }, h("p", {}, "Akun ", h("b", {}, now.username), `, ${roleWords(now.role)}`), place, h("div", { class: "actions" }, now.token ? null : h("a", { class: "button main", href: "#/masuk" }, "Masuk lagi"), ask));
}

function nothing(now) {
  if (!now.token) return notice("warn", "Sesi berakhir", h("p", {}, "Masuk lagi untuk melihat daftar TPS. Isian yang sudah tersimpan tidak hilang."));
  return notice("info", "Daftar TPS belum bisa dimuat", h("p", {}, "Perlu sinyal satu kali untuk memuat daftar. Setelah itu semua bisa dibuka tanpa sinyal."), button("Coba lagi", () => dispatchEvent(new Event("hashchange"))));
}

/** A restore may have lost the session together with a form, so signing in matters even if nothing waits. */
export function expiredNotice() {
  return notice("warn", "Sesi berakhir", h("p", {}, h("a", { href: "#/masuk" }, "Masuk lagi"), " supaya kiriman dilanjutkan dan tanda terima diperiksa. Isian dan kiriman tetap tersimpan di HP."));
}

let newsTurns = 0;

/** Shows what became of the receipts after a restore. The list does not wait for it, because it may need the network. */
async function drawNews(place, account, local, signedIn) {
  const turn = (newsTurns += 1);
  const [all, here] = await Promise.all([readAll("receipts"), origin()]);
  const waiting = new Set(all.filter((record) => awaitsCheck(record, here)).map((record) => record.account));
  const nodes = [!signedIn && expiredNotice(), waiting.delete(account) && notice("warn", null, CHECKING)].filter(Boolean);
  const unread = [...local.receipts.values()].filter((record) => record.unread);
  const module = unread.length + waiting.size > 0 && (await load("restore-notices").catch(() => null));
  if (module) nodes.push(...module.summary(account, unread, [...waiting]));
  if (turn === newsTurns && place.textContent !== nodes.map((node) => node.textContent).join("")) place.replaceChildren(...nodes);
}

export async function stationsScreen(context) {
  const now = context.session;
  if (now.role === "sms_gateway") return show("Akun ini bukan untuk petugas", leave(now));
  const list = h("ul", { class: "stations" });
  const news = h("div", { class: "news", role: "status" });
  const age = h("p", { class: "hint", role: "status" });
  const filter = h("input", { id: "saring", type: "search", autocomplete: "off", oninput: () => draw() });
  const filterBox = h("div", { class: "field", hidden: true }, h("label", { for: "saring" }, "Cari TPS (nama, desa, kecamatan, atau kode)"), filter);
  let known = await tasksOf(now.scope, false);
  let seen = "";

  async function draw() {
    const [account, local] = await Promise.all([session(), localOf(now)]);
    drawNews(news, now.username, local, Boolean(account?.token)).catch((error) => console.warn("news", error));
    const stations = known?.stations ?? [];
    filterBox.hidden = stations.length < FILTER_FROM;
    const wanted = filter.value.toLowerCase().split(/\s+/);
    // A short number matches the station's number, not its code.
    const fits = (one, word) => (/^\d{1,3}$/.test(word) ? one.number === Number(word) || ` ${one.village} `.includes(` ${word} `) : [one.name, one.village, one.district, one.code].join(" ").toLowerCase().includes(word));
    const fitting = stations.filter(([one]) => wanted.every((word) => fits(one, word)));
    // Stations with local work come first.
    const waits = (tasks) => tasks.some((task) => [local.queue, local.drafts, local.photos].some((kept) => kept.has(local.id(task))));
    fitting.sort((left, right) => waits(right) - waits(left));
    const items = fitting.slice(0, CARDS_MAX).map((one) => card(one, local, Boolean(account?.token)));
    if (fitting.length > CARDS_MAX) items.push(h("li", { class: "hint" }, `Masih ada ${grouped(fitting.length - CARDS_MAX)} TPS lain; pakai kotak cari.`));
    const text = items.map((item) => item.textContent).join("|");
    // Unchanged cards stay, so that they keep the focus.
    if (context.alive() && text !== seen) list.replaceChildren(...items);
    seen = text;
    age.textContent = known ? `Daftar per ${moment(known.at)}.` : "";
  }

  await follow(context, draw);
  if (!context.alive()) return;
  show(now.role === "reviewer" ? "TPS untuk bacaan kedua" : "TPS saya", news, filterBox, list, age, leave(now));
  const [latest] = await Promise.all([tasksOf(now.scope, true), askRehearsal(now.token)]);
  if (!context.alive()) return;
  known = latest ?? known;
  await draw();
  if (!known) list.replaceChildren(h("li", {}, nothing(now)));
  else if (known.stations.length === 0) list.replaceChildren(h("li", {}, notice("info", "Belum ada TPS", h("p", {}, "Akun ini belum diberi TPS untuk pemilihan ini. Hubungi PPK."))));
  void prepare((known?.stations ?? []).slice(0, PREPARED_MAX).flat(), kindOf(now.role) === "report");
}
