// Starts the app and routes to a screen. The route is in the URL fragment, which no server sees.

import { onChange } from "./bus.js";
import { activation } from "./camera.js";
import { clockIsWrong } from "./clock.js";
import { announce, h } from "./dom.js";
import { hope, start } from "./drain.js";
import { waitingPhotos } from "./photo-queue.js";
import { queueOfAll } from "./queue.js";
import { demo, rehearsal } from "./rehearsal.js";
import { formScreen } from "./screen-form.js";
import { outcomeScreen } from "./screen-outcome.js";
import { readbackScreen } from "./screen-readback.js";
import { signInScreen } from "./screen-signin.js";
import { stationsScreen } from "./screen-stations.js";
import { get, reached } from "./server.js";
import { askSms, keepSmsModule, session, smsModule } from "./session.js";
import { NoDatabase, persist } from "./store.js";

const SCREENS = [
  [/^#\/masuk$/, () => signInScreen],
  [/^#\/isi\/([^/]+)\/(\d{13})$/, () => formScreen],
  [/^#\/baca\/([^/]+)\/(\d{13})$/, () => readbackScreen],
  [/^#\/tps\/([^/]+)\/(\d{13})$/, () => outcomeScreen],
];

let shown = null;
let offered = null;
/** Whether the browser refuses to install the app for offline use. */
let untrusted = !("serviceWorker" in navigator);

/** Removes an activation code from the URL before anything else runs. */
function takeActivation() {
  const found = activation(location.hash);
  if (!found && !location.hash.includes("kode=")) return;
  offered = found;
  history.replaceState(null, "", "/entri/#/masuk");
}

async function render() {
  takeActivation();
  const turn = {};
  await shown?.leave?.();
  shown = turn;
  const alive = () => shown === turn;
  try {
    const now = await session();
    // The card's QR code is also the app's URL. A signed-in officer does not need the code.
    if (now?.token && offered?.username === now.username && (await get("/me", now.token))?.status !== 401) {
      offered = null;
      history.replaceState(null, "", "/entri/#/");
    }
    const address = now?.role === "sms_gateway" ? "" : now ? location.hash : "#/masuk";
    const found = SCREENS.map(([pattern, screen]) => [address.match(pattern), screen]).find(([match]) => match);
    const screen = found ? found[1]() : stationsScreen;
    const [, contest, station] = found?.[0] ?? [];
    const context = { alive, contest, station, session: now, offered, went: () => (offered = null), onLeave: (leave) => (turn.leave = leave) };
    await screen(context);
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
  const waiting = (await queueOfAll().catch(() => [])).length + (now ? (await waitingPhotos(now.username).catch(() => [])).length : 0);
  const away = !navigator.onLine || reached() === false;
  const words = [!navigator.onLine ? "Tanpa jaringan" : reached() === false ? "Server belum menjawab" : "Ada jaringan"];
  if (waiting > 0) words.push(`${waiting} menunggu`);
  const place = document.getElementById("jaringan");
  if (place.textContent !== words.join(", ")) place.textContent = words.join(", ");
  place.classList.toggle("off", away);
}

async function showRehearsal() {
  const { since, ended, kept } = await rehearsal().catch(() => ({}));
  const place = document.getElementById("latihan");
  const over = `Latihan sudah selesai. Isian sekarang dihitung.${kept ? " Isian yang mungkin dibuat sesudah latihan menjadi draf. Kirim lagi hanya kalau angkanya dari C.Hasil yang asli." : ""}`;
  const words = [await demo().catch(() => null), since ? "LATIHAN. Isian tidak dihitung dan akan dihapus." : ended && over].filter(Boolean).join(" ");
  if (place.textContent !== words) place.textContent = words;
  place.hidden = !words;
}

function keepOffline() {
  if (untrusted) return;
  const address = "/entri/sw.js";
  // Trusted Types requires a policy for a script URL.
  const policy = globalThis.trustedTypes?.createPolicy("entri", { createScriptURL: () => address });
  navigator.serviceWorker.register(policy ? policy.createScriptURL("") : address, { scope: "/entri/", updateViaCache: "none" }).catch(async (error) => {
    // Any other error is a network error, and the next start retries. No browser trusts a demo's certificate.
    untrusted = error.name === "SecurityError" && !(await fetch(address).catch(() => null))?.headers.has("rakit-demo");
    showWarnings();
  });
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
addEventListener("online", prepareSms);
onChange(showNetwork);
onChange(showRehearsal);
await render();
void showNetwork();
void showRehearsal();
start();
// An update removes this release's files, so the module is loaded first.
await smsModule().catch(() => null);
keepOffline();
void prepareSms();
void persist();
