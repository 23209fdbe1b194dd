// From an empty installation to a closed count, without a terminal: five pairs, a slow link, double clicks and a stale tab.

import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { accessible, PICTURES } from "../accessible.mjs";
import { numbers } from "../phone.mjs";
import { equal } from "../stage.mjs";
import { picture } from "./photos.mjs";

const PASSWORD = "sandi pilihan sendiri";
const DISTRICT = "137401";
const [FIRST, SECOND] = ["1374011001001", "1374011001002"];
const PAIRS = ["Rahmat Hidayat;Yusuf Anwar", "Siti Aminah;Budi Santoso", "Hendra Wijaya;Dewi Lestari", "Arif Budiman;Lina Marlina", "Fajar Nugraha;Ratna Sari"];
const CANDIDATES = `Nomor Urut;Calon;Wakil;Foto\n${PAIRS.map((pair, place) => `${place + 1};${pair};rakit.toml`).join("\n")}\n`;
const STATIONS = "kecamatan,kelurahan,tps,dpt\nPadang Panjang Timur,Ganting,1,250\nPadang Panjang Timur,Ganting,2,398\nPadang Panjang Barat,Pasar Usang,1,505\n";

const table = (name, text) => ({ name, mimeType: "text/csv", buffer: Buffer.from(text) });
const button = (page, name) => page.getByRole("button", { name, exact: true });
const link = (page, name) => page.getByRole("link", { name, exact: true }).first();
const shows = (page, text) => page.getByText(text).first().waitFor();

async function judged(page, name) {
  await accessible(page, name);
  if (PICTURES) await page.screenshot({ path: `${PICTURES}/panitera-${name}.png`, fullPage: true });
}

async function slowed(page) {
  const session = await page.context().newCDPSession(page);
  await session.send("Network.emulateNetworkConditions", { offline: false, latency: 150, downloadThroughput: 200_000, uploadThroughput: 100_000 });
  return page;
}

/** Signs in with a password, or for the first time with the code on a card. */
async function desk(stage, username, { password, code }) {
  const page = await slowed((await stage.phone({ width: 1280, height: 900 })).page);
  await page.goto(`${stage.door.base}/meja/masuk${code ? `#akun=${username}&kode=${code}` : ""}`);
  const boxes = code ? { "#f-baru": PASSWORD, "#f-ulang": PASSWORD } : { "#f-akun": username, "#f-sandi": password };
  for (const [box, text] of Object.entries(boxes)) await page.locator(box).fill(text);
  await button(page, "Masuk").click();
  await page.getByRole("heading", { name: "Ringkasan" }).waitFor();
  return page;
}

async function downloaded(page, control) {
  const [download] = await Promise.all([page.waitForEvent("download"), control.click()]);
  if (PICTURES) await download.saveAs(`${PICTURES}/${download.suggestedFilename()}`);
  return download.path();
}

/** The activation code of each account in a PDF of cards. */
async function cards(page, name) {
  const text = execFileSync("pdftotext", ["-raw", await downloaded(page, button(page, name)), "-"], { encoding: "utf8" });
  const found = [...text.matchAll(/Nama akun\s+(\S+)\s+Kode aktivasi[^\n]*\s+(\w{4}-\w{4})\s+(\w{4}-\w{4})/g)];
  return Object.fromEntries(found.map(([, username, first, last]) => [username, `${first}-${last}`]));
}

async function loadsTheElection(stage, page) {
  await shows(page, "unggah berkas calon dan TPS di halaman Muat pemilihan");
  equal(await page.getByText("belum ada jawaban").count(), 0, "checks that lack a node's answer");
  await shows(page, "tidak ada cadangan dalam sehari terakhir");
  await judged(page, "kosong");
  await link(page, "Muat pemilihan").click();
  await judged(page, "berkas");
  await page.getByLabel("Wilayah").fill("kota padang panjang");
  await page.getByLabel("Hari pemungutan suara").fill(`${new Date().getFullYear() + 2}-06-27`);
  for (const stations of [STATIONS.replace("398", "banyak"), STATIONS]) {
    await page.getByLabel("Berkas calon").setInputFiles(table("calon.csv", CANDIDATES));
    await page.getByLabel("Berkas TPS").setInputFiles(table("tps.csv", stations));
    await button(page, "Periksa berkas").click();
    await shows(page, stations === STATIONS ? "Fajar Nugraha" : /Berkas TPS: baris 3/);
  }
  await shows(page, "1.153");
  await shows(page, "Kolom foto tidak dibaca");
  await judged(page, "pratinjau");
  const token = await stage.token(0, stage.admin);
  const contests = async () => (await stage.call(0, "GET", "/api/v1/contests", { token })).body.contests;
  equal(await contests(), [], "contests after the preview");
  await button(page, "Simpan pemilihan").dblclick();
  await page.getByRole("heading", { name: "Pemilihan dimuat" }).waitFor();
  await shows(page, "Masa latihan.");
  const [contest, ...others] = await contests();
  equal([contest.options.length, others], [5, []], "the stored contests");
  return contest;
}

async function printsCards(stage, page) {
  await page.goto(`${stage.door.base}/meja/penyelenggara`);
  await page.getByLabel("Nama penyelenggara").fill("KPU Kota Padang Panjang");
  await page.getByLabel("Logo").setInputFiles({ name: "logo.jpg", mimeType: "image/jpeg", buffer: await picture(page, 200, 200) });
  await button(page, "Simpan").click();
  await page.locator(".brand img").waitFor();
  await judged(page, "penyelenggara");
  await page.goto(`${stage.door.base}/meja/kartu?wilayah=1374`);
  await judged(page, "kartu");
  const codes = await cards(page, "Buat akun dan unduh kartu");
  equal(Object.keys(codes).length, 12, "cards of three stations, two districts and the city");
  equal(await cards(page, "Buat akun dan unduh kartu"), codes, "the cards of a second click");
  await page.reload();
  await button(page, "Buat akun dan unduh kartu").click();
  await shows(page, "Tidak ada kartu baru");
  await link(page, "Akun").waitFor();
  const witness = { username: "saksi.1", role: "reviewer", scope: "137402" };
  const request = { token: await stage.token(0, stage.admin), headers: { "idempotency-key": randomUUID() }, body: witness };
  codes[witness.username] = (await stage.call(0, "POST", "/api/v1/accounts", request)).body.code;
  await page.goto(`${stage.door.base}/meja/kartu?wilayah=137402`);
  await page.getByRole("checkbox").check();
  const replaced = await cards(page, "Ganti dan unduh semua kartu");
  equal(Object.keys(replaced).filter((username) => replaced[username] !== codes[username]).length, 5, "new cards of one district");
  const signIn = async (code) => (await stage.call(0, "POST", "/api/v1/session", { body: { username: witness.username, code } })).status;
  equal([await signIn(codes[witness.username]), await signIn(replaced[witness.username])], [401, 201], "the old and new card of an account made by hand");
  return codes;
}

async function namesAnOfficer(stage, page) {
  await page.goto(`${stage.door.base}/meja/akun/kpps-${SECOND}`);
  await page.getByLabel("Nama pemegang").fill("Nur Aini");
  await page.getByLabel("Telepon").fill("+62 812-3456-7890");
  await button(page, "Simpan").click();
  await shows(page, "Akun diubah");
  await page.goto(`${stage.door.base}/meja/akun?nama=AINI`);
  await link(page, `kpps-${SECOND}`).click();
  await button(page, "Beri kode baru").dblclick();
  const code = await page.locator(".secret code").first().textContent();
  const signedIn = await stage.call(0, "POST", "/api/v1/session", { body: { username: `kpps-${SECOND}`, code } });
  equal(signedIn.status, 201, "a sign-in with the card of a double click");
}

async function certifies(stage, contest, codes) {
  const session = await stage.call(0, "POST", "/api/v1/session", { body: { username: `kpps-${FIRST}`, code: codes[`kpps-${FIRST}`] } });
  const form = numbers(Object.fromEntries(contest.options.map(({ id }, place) => [id, 20 + place])));
  const request = { token: session.body.token, headers: { "idempotency-key": randomUUID(), "if-none-match": "*" }, body: { form } };
  equal((await stage.call(0, "PUT", `/api/v1/tallies/${contest.id}/${FIRST}`, request)).status, 201, "the officer's form");
  const username = `pengesah-${DISTRICT}`;
  const page = await desk(stage, username, { code: codes[username] });
  await page.goto(`${stage.door.base}/meja/formulir?keadaan=absent`);
  await shows(page, "Nur Aini 081234567890");
  await judged(page, "belum-masuk");
  const stale = await slowed(await page.context().newPage());
  for (const tab of [stale, page]) await tab.goto(`${stage.door.base}/meja/formulir/${contest.id}/${FIRST}`);
  for (const [step, name] of [["holds", "Tahan"], ["releases", "Cabut penahanan"]]) {
    await page.locator(`#f-alasan${step}`).fill("Dicocokkan dengan salinan saksi");
    await button(page, name).dblclick();
    await button(page, name).waitFor({ state: "detached" });
  }
  await stale.locator("#f-alasancertifications").fill("Pleno");
  await button(stale, "Sahkan").click();
  await shows(stale, "berubah sesudah halamannya dibuka");
  await link(stale, "Pengesahan").waitFor();
}

async function audits(stage, codes) {
  const page = await desk(stage, "pengawas-1374", { code: codes["pengawas-1374"] });
  await page.goto(`${stage.door.base}/meja/catatan?akun=pengesah-${DISTRICT}`);
  await page.getByRole("cell", { name: "Penahanan dicabut" }).waitFor();
  await judged(page, "catatan");
  const lines = readFileSync(await downloaded(page, link(page, "Unduh CSV")), "utf8");
  equal(lines.match(/form_\w+/g), ["form_release", "form_hold"], "the certifier's steps in the download");
  const printed = execFileSync("pdftotext", [await downloaded(page, link(page, "Unduh PDF")), "-"], { encoding: "utf8" });
  equal([printed.includes("Formulir ditahan"), printed.includes("form_")], [true, false], "words in the PDF");
  await page.goto(`${stage.door.base}/meja/akun/kpps-${SECOND}`);
  await shows(page, "Nur Aini");
  equal(await page.getByText("081234567890").count(), 0, "phone numbers for an auditor");
  await page.goto(`${stage.door.base}/meja/rekap`);
  await judged(page, "rekap");
  await downloaded(page, link(page, "Unduh PDF"));
}

async function amends(stage, page, contest) {
  const step = async (name, label, then) => {
    await page.locator(`#f-alasan${name}`).fill("Keputusan KPU nomor 12");
    await button(page, label).dblclick();
    await button(page, then).waitFor();
  };
  await page.goto(`${stage.door.base}/meja/perawatan?wilayah=${SECOND.slice(0, 10)}`);
  await judged(page, "data");
  await link(page, SECOND).click();
  await step("tarik", "Tarik TPS", "Pulihkan TPS");
  await judged(page, "tps");
  await step("pulihkan", "Pulihkan TPS", "Tarik TPS");
  await page.getByLabel("Digabung ke").fill(FIRST);
  await page.locator("#f-alasantarik").fill("Keputusan KPU nomor 13");
  await button(page, "Tarik TPS").click();
  await shows(page, `Muat jumlah pemilih ${FIRST} yang baru dengan Unggah berkas`);
  await link(page, "Lanjut").click();
  await button(page, "Pulihkan TPS").waitFor();
  await link(page, "Data").click();
  await link(page, contest.id).click();
  await page.locator("#f-batalkan").selectOption({ index: 5 });
  await step("batalkan", "Batalkan calon", "Cabut pembatalan");
  await judged(page, "pemilihan");
  await step("tutup", "Tutup penghitungan", "Buka lagi");
  const { body } = await stage.call(0, "GET", `/api/v1/contests/${contest.id}`, { token: await stage.token(0, stage.admin) });
  equal([body.retired, body.disqualified.map(({ option }) => option)], [true, [contest.options[4].id]], "the closed contest");
  await link(page, "Data").click();
  await shows(page, "Sudah ditutup: ");
}

async function aDayOfEachRole(stage) {
  const clerk = await desk(stage, stage.admin.username, stage.admin);
  const contest = await loadsTheElection(stage, clerk);
  const codes = await printsCards(stage, clerk);
  await namesAnOfficer(stage, clerk);
  await certifies(stage, contest, codes);
  await audits(stage, codes);
  await amends(stage, clerk, contest);
}

export const cases = { aDayOfEachRole };
