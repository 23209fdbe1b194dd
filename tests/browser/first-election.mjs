// The people of docs/start/first-election.md. They know only their printed cards and the site's name.
// `election.mjs` says how a step is started.

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { add, picture } from "./cases/photos.mjs";
import { CONTEST, SITE, cards, folder, form, now, officerWithCard, otherAddress, ownAddress, phoneOf, play, read, request, stationPage } from "./election.mjs";
import { leaves } from "./phone.mjs";
import { equal, until } from "./stage.mjs";

const [STATION, SECOND_STATION] = ["1374011001001", "1374011001002"];
const PASSWORD = "sandi meja yang panjang";
const EVENTS_PER_ADDRESS_MAX = 256;

/** The links in the QR codes of all printed sheets, by account. It scans one card at a time, as a phone does. */
function scanCards() {
  const scratch = `${folder}/printed`;
  mkdirSync(scratch, { recursive: true });
  for (const name of readdirSync(cards).filter((file) => /^kode-.*\.pdf$/.test(file))) {
    for (let place = 0; place < 8; place += 1) {
      const card = ["-x", 56 + 539 * (place % 2), "-y", 56 + 393 * (place >> 1), "-W", 539, "-H", 393].map(String);
      execFileSync("pdftoppm", ["-r", "144", "-gray", ...card, `${cards}/${name}`, `${scratch}/${name}-${place}`]);
    }
  }
  const pages = readdirSync(scratch).map((name) => `${scratch}/${name}`);
  const links = spawnSync("zbarimg", ["--quiet", "--raw", "--nodbus", "-Sdisable", "-Sqrcode.enable", ...pages]).stdout.toString().trim().split("\n");
  rmSync(scratch, { recursive: true });
  return new Map(links.map((link) => [link.match(/akun=([^&]+)/)[1], link]));
}

async function sendWithPhoto(phone, station, first) {
  await phone.blankForm(CONTEST, station);
  await phone.fillIn(form(first));
  await add(phone, await picture(phone.page, 1200, 1000 + first));
  await phone.readBack();
  await phone.send();
  await phone.receipt();
  return until("the form with its photo", async () => {
    const page = await stationPage(station);
    return page?.attachments?.length === 1 && page;
  });
}

async function deskWithCard(links, account) {
  const desk = await phoneOf(account, { width: 1280, height: 900 });
  await desk.page.goto(links.get(account));
  await desk.page.locator("#f-baru").fill(PASSWORD);
  await desk.page.locator("#f-ulang").fill(PASSWORD);
  await desk.tap("Masuk");
  await desk.heading("Ringkasan");
  return desk;
}

/** Each client has its own limits, whatever it claims in X-Forwarded-For. */
async function limitsFollowTheClient() {
  const claiming = (number) => ({ "x-forwarded-for": `10.9.${number >> 8}.${number & 255}` });
  const streams = [];
  for (let number = 0; number <= EVENTS_PER_ADDRESS_MAX; number += 1) {
    streams.push(await request(`/api/v1/events?contest=${CONTEST}&region=1374`, { localAddress: otherAddress, headers: claiming(number) }));
  }
  streams.push(await request(`/api/v1/events?contest=${CONTEST}&region=1374`));
  equal(streams.slice(-3).map((stream) => stream.statusCode), [200, 429, 200], "the last streams of one address, and one of another");
  for (const stream of streams) stream.destroy();
  const mistype = async (localAddress, number) => {
    const headers = { "content-type": "application/json", "idempotency-key": crypto.randomUUID(), ...claiming(number) };
    const body = JSON.stringify({ username: "admin-1374", password: "salah ketik" });
    return (await request("/api/v1/session", { method: "POST", localAddress, headers, body })).resume().statusCode;
  };
  let tries = 0;
  await until("the block of one address", async () => (await mistype(otherAddress, (tries += 1))) === 429);
  equal(await mistype(ownAddress, 0), 401, "a wrong password from another address");
}

async function rehearsal() {
  const links = scanCards();
  equal([links.size, existsSync(`${cards}/panduan-petugas.pdf`)], [40 + 2 * 3 + 3, true], "the cards and the guide");
  writeFileSync(`${folder}/cards.json`, JSON.stringify([...links]));
  const phone = await officerWithCard(links, STATION);
  await phone.shows("LATIHAN.");
  equal((await sendWithPhoto(phone, STATION, 11)).history[0].count_kind, "rehearsal", "the mark of the practice form");
  await phone.close();
  await (await deskWithCard(links, "pengesah-137401")).close();
  await limitsFollowTheClient();
}

async function count() {
  // The cards are those that were printed before the rehearsal.
  const links = new Map(JSON.parse(readFileSync(`${folder}/cards.json`)));
  // These cards are first used on the day of the poll.
  for (const account of ["admin-1374", "pengawas-1374", "pengesah-1374", "pemeriksa2-137402"]) {
    await (await deskWithCard(links, account)).close();
  }
  await (await officerWithCard(links, SECOND_STATION)).close();

  let events = "";
  const stream = await request(`/api/v1/events?contest=${CONTEST}&region=1374`, { headers: { "accept-encoding": "gzip, br" } });
  stream.on("data", (part) => (events += part));
  await until("the first event", () => events.includes("data:"));
  const before = events.length;
  // The officer who practised is still signed in.
  const phone = await phoneOf(`kpps-${STATION}`);
  await phone.open();
  await phone.shows("Latihan sudah selesai");
  const { history, attachments } = await sendWithPhoto(phone, STATION, 41);
  await phone.close();
  equal([history[0].revision, history[0].count_kind ?? null], [1, null], "the real form");
  equal(Math.abs(Date.parse(history[0].at) - now()) < 3_600_000, true, `the cluster's day (${history[0].at})`);
  await until("the form's event", () => events.slice(before).includes("data:"));
  stream.destroy();
  const photo = await until("the public photo", () => read(`/api/v1/attachments/${attachments[0].sha256}`));
  equal(photo.subarray(0, 2).toString("hex"), "ffd8", "the start of a JPEG");

  const reviewer = await deskWithCard(links, "pemeriksa1-137401");
  await reviewer.page.goto(`${SITE}/meja/formulir/${CONTEST}/${STATION}/baca`);
  equal(await reviewer.page.locator(".viewer img").evaluate((image) => image.decode().then(() => image.naturalWidth)), 1200, "the photo's width");
  for (const [pointer, number] of leaves(form(41))) await reviewer.page.locator(`[name="${pointer}"]`).fill(String(number));
  await reviewer.tap("Kirim bacaan");
  await reviewer.shows("Bacaan kedua sama");
  await reviewer.close();

  // The certifier chose a password in the rehearsal.
  const certifier = await phoneOf("certifier-at-another-computer", { width: 1280, height: 900 });
  await certifier.page.goto(`${SITE}/meja/`);
  await certifier.page.locator("#f-akun").fill("pengesah-137401");
  await certifier.page.locator("#f-sandi").fill(PASSWORD);
  await certifier.tap("Masuk");
  await certifier.tap("Siap disahkan", "link");
  await certifier.page.getByRole("checkbox").first().check();
  await certifier.page.getByLabel("Dasar pengesahan").fill("Berita acara nomor 12");
  await certifier.tap("Sahkan yang dipilih");
  await certifier.shows("Formulir disahkan.");
  await until("the certified form", async () => (await stationPage(STATION)).state === "certified");
  // The back office's cookie does not keep a browser from the public side.
  const status = await certifier.page.evaluate((source) => new Promise((resolve) => {
    Object.assign(new Image(), { onload: () => resolve("shown"), onerror: () => resolve("refused"), src: source });
  }), `/api/v1/attachments/${attachments[0].sha256}`);
  equal(status, "shown", "the public photo, in a browser that is signed in");
  await certifier.close();

  const reader = await phoneOf("reader");
  await reader.page.goto(SITE);
  for (const text of ["Wali Kota dan Wakil Wali Kota Padang Panjang", "KPU Kota Padang Panjang", "Siti-Budi"]) {
    await reader.page.locator("body", { hasText: text }).waitFor();
  }
  await reader.close();
}

async function failover() {
  equal((await stationPage(STATION)).state, "certified", "the form of the lost machine");
  const phone = await phoneOf(`kpps-${SECOND_STATION}`);
  await phone.open();
  await sendWithPhoto(phone, SECOND_STATION, 42);
  await phone.close();
}

await play({ rehearsal, count, failover });
