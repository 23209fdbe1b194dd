// The back office in a browser: a reviewer re-reads a form from its photo, a certifier certifies it, and an admin
// creates an account. axe checks every page in light and dark, narrow and wide.

import { createHash, randomUUID } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { accessible, PICTURES } from "../accessible.mjs";
import { numbers } from "../phone.mjs";
import { equal } from "../stage.mjs";
import { picture } from "./photos.mjs";

const PPWP = "ppwp";

async function judged(page, name) {
  await accessible(page, name);
  if (!PICTURES) return;
  await mkdir(PICTURES, { recursive: true });
  await page.screenshot({ path: `${PICTURES}/meja-${name}.png`, fullPage: true });
}

async function signedIn(stage, account, more = {}) {
  const phone = await stage.phone({ width: 1280, height: 900, ...more });
  const { page } = phone;
  await page.goto(`${stage.door.base}/meja/`);
  await page.getByLabel("Nama akun").fill(account.username);
  await page.getByLabel("Kata sandi").fill(account.password);
  await page.getByRole("button", { name: "Masuk" }).click();
  await page.getByRole("heading", { name: "Ringkasan" }).waitFor();
  return { phone, page };
}

/** A form with a photo, sent by the officer. */
async function reported(stage, page, station, height) {
  const token = await stage.token(0, stage.officer);
  const photo = await picture(page, 900, height);
  const uploaded = await stage.bytes(0, "/api/v1/attachments", { token, kind: "image/jpeg", bytes: photo });
  equal(uploaded.status, 201, `the photo ${createHash("sha256").update(photo).digest("hex").slice(0, 8)}`);
  const body = { form: numbers({ 100025: 41, 100026: 60, 100027: 40 }), confirm: [], reason: null, attachments: [uploaded.body.sha256], observed_at: null };
  const headers = { "idempotency-key": randomUUID(), "if-none-match": "*" };
  const stored = await stage.call(0, "PUT", `/api/v1/tallies/${PPWP}/${station}`, { token, headers, body });
  equal(stored.status, 201, "the first reading");
}

/** Types a form into the boxes of the page, one after the other. */
async function typed(page, value, at = "") {
  for (const [key, inner] of Object.entries(value)) {
    if (typeof inner === "object") await typed(page, inner, `${at}/${key}`);
    else await page.locator(`[name="${at}/${key}"]`).fill(String(inner));
  }
}

/** From the list to the photo and empty boxes, then to the next form, whose reading does not add up. */
async function readings(stage, page, [first, second]) {
  await page.getByRole("link", { name: "Belum dibaca dua kali" }).click();
  await page.getByRole("link", { name: first }).click();
  const photo = page.locator(".viewer img");
  equal(await photo.evaluate((image) => image.decode().then(() => image.naturalWidth)), 900, "the photo's width");
  const beside = async (other) => {
    const [left, right] = [await page.locator(".window").boundingBox(), await other.boundingBox()];
    equal([left.x + left.width < right.x, left.y >= 0 && left.y < 900], [true, true], "the photo is beside the numbers, and in view");
  };
  const send = page.getByRole("button", { name: "Kirim bacaan" });
  const sound = numbers({ 100025: 41, 100026: 60, 100027: 40 });
  await typed(page, sound);
  await beside(page.locator('[name="/total"]'));
  await send.click();
  await page.getByText("Bacaan kedua sama").waitFor();
  equal(new URL(page.url()).pathname, `/meja/formulir/${PPWP}/${second}/baca`, "the next form");
  await typed(page, { ...sound, votes: { ...sound.votes, 100025: 91 } });
  await page.getByText("Jumlah perolehan suara = 191, tetapi kotak ini berisi 141.").waitFor();
  await send.click();
  await page.getByRole("alert").waitFor();
  await judged(page, "baca-tidak-cocok");
  await page.getByRole("checkbox").check();
  await send.click();
  const differences = page.getByRole("table", { name: "Kotak yang dibaca berbeda" });
  await differences.scrollIntoViewIfNeeded();
  equal(await differences.locator("td").allTextContents(), ["41", "91"], "both readings");
  await beside(differences);
  await judged(page, "beda");
  equal(await page.getByRole("link", { name: "Baca kedua kali" }).count(), 0, "offers to read the same form again");
}

async function lifeOfAForm(stage) {
  const [station, , next] = stage.stations;
  const { phone, page } = await signedIn(stage, stage.reviewer);
  await reported(stage, page, station, 700);
  await reported(stage, page, next, 1200);
  await page.reload();
  await readings(stage, page, [station, next]);
  await phone.close();

  const certifier = await signedIn(stage, stage.certifier);
  await certifier.page.getByRole("link", { name: "Siap disahkan" }).click();
  await certifier.page.getByRole("checkbox").first().check();
  await certifier.page.getByLabel("Dasar pengesahan").fill("Berita acara nomor 12");
  await certifier.page.getByRole("button", { name: "Sahkan yang dipilih" }).click();
  await certifier.page.getByText("Formulir disahkan.").waitFor();
  const there = await stage.station(0, stage.officer, PPWP, station);
  equal(there.state, "certified", "the form's state");
  await certifier.phone.close();
}

/** A node dies between loading and submitting a page. The form goes through another node and takes effect once. */
async function aNodeDies(stage) {
  const { phone, page } = await signedIn(stage, stage.admin);
  await page.goto(`${stage.door.base}/meja/akun`);
  const node = stage.place(stage.door.current());
  await stage.kill(node);
  await page.getByLabel("Nama akun baru").fill("saksi-utara");
  await page.getByLabel("Peran").last().selectOption("auditor");
  await page.getByRole("textbox", { name: "Lingkup" }).fill("310101");
  await page.getByRole("button", { name: "Buat akun" }).click();
  await page.getByRole("heading", { name: "Kode aktivasi untuk saksi-utara" }).waitFor();
  await judged(page, "kartu");
  await page.getByRole("button", { name: "Cetak kartu" }).waitFor();
  await page.emulateMedia({ media: "print" });
  equal([await page.locator("svg.square").isVisible(), await page.locator("h1").isVisible()], [true, false], "only the card is printed");
  await stage.start(node);
  await phone.close();
}

async function walk(stage, dark, width) {
  const name = (what) => `${dark ? "gelap" : "terang"}-${width}-${what}`;
  const outside = await stage.phone({ dark, width, height: 900 });
  await outside.page.goto(`${stage.door.base}/meja/masuk`);
  await judged(outside.page, name("masuk"));
  await outside.close();
  const { phone, page } = await signedIn(stage, stage.admin, { dark, width });
  const [, station] = stage.stations;
  const token = await stage.token(0, stage.officer);
  const body = { form: { ...numbers({ 100025: 44, 100026: 60, 100027: 40 }), total: 149 }, confirm: [], reason: null, attachments: [], observed_at: null };
  const headers = { "idempotency-key": randomUUID(), "if-none-match": "*" };
  await stage.call(0, "PUT", `/api/v1/tallies/${PPWP}/${station}`, { token, headers, body });
  const pages = {
    ringkasan: "", formulir: "formulir", satu: `formulir/${PPWP}/${station}`, baca: `formulir/${PPWP}/${stage.stations[2]}/baca`, sahkan: "sahkan",
    rekap: "rekap", desa: `rekap?pemilihan=${PPWP}&wilayah=${station.slice(0, 10)}`, akun: "akun", sesi: "sesi", catatan: "catatan",
    transaksi: "transaksi?indeks=12", perawatan: "perawatan", profil: "profil", tiada: "tiada",
  };
  for (const [what, path] of Object.entries(pages)) {
    await page.goto(`${stage.door.base}/meja/${path}`);
    await page.locator("h1").waitFor();
    await judged(page, name(what));
  }
  await page.goto(`${stage.door.base}/meja/profil`);
  await page.getByRole("button", { name: "Pasang" }).click();
  await page.locator("svg.square").waitFor();
  await judged(page, name("totp"));
  await phone.close();
}

export const cases = {
  lifeOfAForm,
  light: (stage) => walk(stage, false, 1280),
  dark: (stage) => walk(stage, true, 1280),
  narrow: (stage) => walk(stage, false, 320),
  aNodeDies,
};
