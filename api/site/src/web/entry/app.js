// Starts the app and routes to a screen. The route is in the URL fragment, which no server sees.

import { onChange } from "./bus.js";
import { activation } from "./camera.js";
import { clockIsWrong } from "./clock.js";
import { announce, button, h, notice, show } from "./dom.js";
import { hope, start } from "./drain.js";
import { storedPhase, writesOf } from "./forms.js";
import { contest as contestOf, contestKept, stationKept, stationLatest } from "./knowledge.js";
import { keepOffline } from "./offline.js";
import { isRehearsing } from "./phase.js";
import { waitingPhotos } from "./photo-queue.js";
import { formScreen } from "./screen-form.js";
import { outcomeScreen } from "./screen-outcome.js";
import { backLink, kindOf, reopen } from "./screen-parts.js";
import { readbackScreen } from "./screen-readback.js";
import { signInScreen } from "./screen-signin.js";
import { stationsScreen } from "./screen-stations.js";
import { get, reached } from "./server.js";
import { askSms, keepSmsModule, session, signedOut, smsModule } from "./session.js";
import { currentPhase } from "./status.js";
import { NoDatabase, persist, readAll } from "./store.js";

const FORM_SCREENS = { isi: formScreen, baca: readbackScreen, tps: outcomeScreen };

let shown = null;
let offered = null;
/** Whether the browser refuses to install the app for offline use. */
let untrusted = false;

/** Removes an activation code from the URL before anything else runs. */
function takeActivation() {
  const found = activation(location.hash);
  if (!found && !location.hash.includes("kode=")) return;
  offered = found;
  history.replaceState(null, "", "/entri/#/masuk");
}

/** The card's QR code is also the app's URL. A signed-in officer needs its code only if the session has ended. */
async function checkSession({ token }, card) {
  if ((await get("/me", token))?.status !== 401) return;
  await signedOut(token);
  offered = card;
  location.hash = "#/masuk";
}

/** Opens a screen of one form. Only a ballot that the phone has never seen makes it wait. */
async function openForm(context, screen, id, code) {
  const asked = contestOf(id);
  let contest = await contestKept(id);
  if (!contest && context.alive()) show("Memuat surat suara…", backLink());
  contest ??= await asked;
  const station = await stationKept(code);
  if (!context.alive()) return;
  if (!contest) return show("Surat suara belum bisa dimuat", notice("info", null, h("p", {}, "Perlu sinyal satu kali untuk memuatnya."), button("Coba lagi", reopen)), backLink());
  const work = { account: context.session.username, contest: id, station: code, kind: kindOf(context.session.role) };
  await screen({ ...context, work, contest, station, details: stationLatest(code).then((details) => Object.assign(station, details)) });
}

async function render() {
  takeActivation();
  const previous = shown;
  const turn = { left: previous?.left.then(() => previous.leave?.()).catch((error) => console.warn("leave", error)) ?? Promise.resolve() };
  shown = turn;
  await turn.left;
  const alive = () => shown === turn;
  try {
    const [now, { resets }] = [await session(), await currentPhase()];
    if (!alive()) return;
    if (now?.token && offered?.username === now.username) {
      void checkSession(now, offered);
      offered = null;
      history.replaceState(null, "", "/entri/#/");
    }
    const address = now?.role === "sms_gateway" ? "" : now ? location.hash : "#/masuk";
    const context = { alive, session: now, offered, went: () => (offered = null), onLeave: (leave) => (turn.leave = leave) };
    if (address === "#/masuk") return await signInScreen(context);
    turn.resets = resets;
    const [, name, contest, station] = address.match(/^#\/(isi|baca|tps)\/([^/]+)\/(\d{13})$/) ?? [];
    await (name ? openForm(context, FORM_SCREENS[name], contest, station) : stationsScreen(context));
  } catch (error) {
    console.warn("screen", error);
    if (!alive()) return;
    document.getElementById("utama").replaceChildren(
      h("h1", {}, "Aplikasi tidak bisa membuka layar ini"),
      h("p", {}, error instanceof NoDatabase ? "Peramban tidak mengizinkan penyimpanan. Buka alamat ini di jendela biasa, bukan jendela penyamaran atau pribadi, dan izinkan data situs." : "Muat ulang halaman. Isian yang sudah tersimpan tidak hilang. Kalau penyimpanan HP penuh, kosongkan dulu sebagian."),
      h("a", { class: "button", href: "/entri/" }, "Muat ulang"),
    );
  }
}

function showWarnings() {
  const words = [
    clockIsWrong() && "Tanggal atau jam HP ini salah. Betulkan di pengaturan HP.",
    untrusted && "Aplikasi ini tidak akan terbuka tanpa sinyal: HP tidak memercayai sertifikat server, atau jendelanya pribadi. Jangan tutup halaman ini, dan hubungi PPK.",
  ].filter(Boolean).join(" ");
  const place = document.getElementById("peringatan");
  if (place.textContent !== words) place.textContent = words;
  place.hidden = !words;
}

async function showNetwork() {
  showWarnings();
  const now = await session().catch(() => null);
  const waiting = (await writesOf().catch(() => [])).length + (now ? (await waitingPhotos(now.username).catch(() => [])).length : 0);
  const away = !navigator.onLine || reached() === false;
  const words = [!navigator.onLine ? "Tanpa jaringan" : reached() === false ? "Server belum menjawab" : "Ada jaringan"];
  if (waiting > 0) words.push(`${waiting} menunggu`);
  const place = document.getElementById("jaringan");
  if (place.textContent !== words.join(", ")) place.textContent = words.join(", ");
  place.classList.toggle("off", away);
}

async function showPhase() {
  const [phase, drafts] = await Promise.all([storedPhase(), readAll("drafts")]).catch(() => [{}, []]);
  // A restore or a rehearsal's end voids what the screen has read.
  if (phase.resets > shown?.resets) reopen();
  const place = document.getElementById("latihan");
  const over = `Latihan sudah selesai. Isian sekarang dihitung.${drafts.some(({ carried }) => carried) ? " Isian yang belum terkirim menjadi draf: buka TPS-nya." : ""}`;
  const words = [phase.demo, isRehearsing(phase) ? "LATIHAN. Isian tidak dihitung dan akan dihapus." : (phase.ended || phase.passed) && over].filter(Boolean).join(" ");
  if (place.textContent !== words) place.textContent = words;
  place.hidden = !words;
}

/** Gets the key and the module for SMS while there is a network. */
async function prepareSms() {
  if (document.hidden) return;
  await askSms().catch((error) => console.warn("sms", error));
  await Promise.allSettled([keepSmsModule(), smsModule()]);
}

takeActivation();
document.getElementById("lewati").addEventListener("click", (event) => {
  event.preventDefault();
  document.getElementById("utama").focus();
});
addEventListener("hashchange", render);
addEventListener("online", () => announce("Ada jaringan. Kiriman yang menunggu dikirim."));
addEventListener("offline", () => announce("Jaringan putus. Isian tetap tersimpan di HP."));
addEventListener("online", showNetwork);
addEventListener("offline", showNetwork);
addEventListener("rakit-jaringan", showNetwork);
document.addEventListener("rakit-masuk", () => hope());
document.addEventListener("rakit-masuk", prepareSms);
document.addEventListener("visibilitychange", prepareSms);
// The poll day may have begun while the app was hidden.
document.addEventListener("visibilitychange", () => currentPhase().catch(() => undefined));
addEventListener("online", prepareSms);
onChange(showNetwork);
onChange(showPhase);
await render();
void showNetwork();
void showPhase();
start();
// An update removes this release's files, so the module is loaded first.
await smsModule().catch(() => null);
void prepareSms();
void persist();
untrusted = await keepOffline();
showWarnings();
