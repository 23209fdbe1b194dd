// A parallel count: a volunteer sends a short form in a private night, and an outsider checks it after the opening.

import { execFile } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { accessible, PICTURES } from "../accessible.mjs";
import { equal, until } from "../stage.mjs";
import { add, opened, picture } from "./photos.mjs";

const file = (stage, path) => fetch(`${stage.public[0]}${path}`).then((answer) => (answer.ok ? answer.text() : ""));
const button = (page, name) => page.getByRole("button", { name, exact: true });

async function judged(page, name) {
  await accessible(page, name);
  if (!PICTURES) return;
  await mkdir(PICTURES, { recursive: true });
  await page.screenshot({ path: `${PICTURES}/relawan-${name}.png`, fullPage: true });
}

async function desk(stage, { username, password }) {
  const { page } = await stage.phone({ width: 1280, height: 900 });
  await page.goto(`${stage.door.base}/meja/masuk`);
  await page.locator("#f-akun").fill(username);
  await page.locator("#f-sandi").fill(password);
  await button(page, "Masuk").click();
  await page.getByRole("heading", { name: "Ringkasan" }).waitFor();
  return page;
}

async function volunteerSendsAShortForm(stage) {
  const [token, headers] = [await stage.token(0, stage.admin), { "idempotency-key": crypto.randomUUID() }];
  const amendments = [{ action: "keep_private" }, { action: "set_short_form", contest: "ppwp", short_form: true }];
  equal((await stage.call(0, "POST", "/api/v1/master/amendments", { token, headers, body: { reason: "uji", amendments } })).body.changed, 2, "amendments");
  const phone = await opened(stage, stage.stations[0]);
  await phone.shows("0 dari 4 kotak terisi");
  await phone.fillIn({ votes: { 100025: 91, 100026: 60, 100027: 40 }, invalid: 3 });
  await phone.tap("Baca ulang");
  await phone.shows("Ambil foto formulir C.Hasil.");
  await add(phone, await picture(phone.page, 600, 800));
  await judged(phone.page, "isi");
  await phone.readBack();
  await judged(phone.page, "baca");
  await phone.send();
  await phone.shows("Bukti tersimpan di HP");
  await until("the photo", async () => (await phone.stored("receipts"))[0].photos.state === "attached");
  equal(await phone.page.getByText(/lengkapi/i).count(), 0, "requests to complete the form");
  await judged(phone.page, "diterima");
  const { form } = await stage.station(0, stage.admin, "ppwp", stage.stations[0]);
  equal([form.valid, form.total, form.registered], [191, 194, null], "the stored form");
  await phone.close();
}

async function outsiderKeepsACheckpoint(stage) {
  for (const [width, dark] of [[360, false], [360, true], [1280, false], [1280, true]]) {
    const { page, base } = await stage.reader({ width, dark });
    await until("the notice", async () => (await page.goto(`${base}/ppwp/0`)).status() === 403);
    await page.getByRole("heading", { name: "Hitungan belum dibuka" }).waitFor();
    await judged(page, `rahasia-${width}${dark ? "-gelap" : ""}`);
  }
  await until("a checkpoint with the form and its photo", async () => (await file(stage, "/log/checkpoint")).split("\n")[1] === "2");
  for (const name of ["checkpoint", "keys"]) await writeFile(join(stage.folder, name), await file(stage, `/log/${name}`));
}

async function certifierCorrectsItInPrivate(stage) {
  const page = await desk(stage, stage.certifier);
  await page.getByRole("link", { name: "Lihat halaman hasil" }).click();
  await page.getByText("1 formulir ringkas").waitFor();
  await judged(page, "hasil");
  await page.goto(`${stage.door.base}/meja/formulir/ppwp/${stage.stations[0]}/koreksi`);
  equal(await page.locator("input[name^='/']").count(), 4, "boxes of the correction");
  await page.locator("input[name='/votes/100025']").fill("41");
  await page.getByLabel("Alasan").fill("Di foto tertulis 41");
  await judged(page, "koreksi");
  await button(page, "Simpan formulir").click();
  await until("the correction", async () => (await stage.station(0, stage.admin, "ppwp", stage.stations[0])).form.total === 144);
}

async function outsiderVerifiesAfterTheOpening(stage) {
  const page = await desk(stage, stage.admin);
  await judged(page, "meja");
  await page.goto(`${stage.door.base}/meja/ubah/pemilihan/ppwp`);
  await page.locator("form", { has: button(page, "Buka hitungan untuk umum") }).getByLabel("Alasan").fill("Rekapitulasi selesai");
  await judged(page, "buka");
  await button(page, "Buka hitungan untuk umum").click();
  const proof = `/tps/${stage.stations[0]}/ppwp/periksa`;
  await until("signed totals with the correction", async () => (await file(stage, "/log/totals")).split("\n")[1] === "3" && (await file(stage, proof)).includes("berkas-jumlah"));
  const reader = await stage.reader();
  await reader.open(proof);
  await reader.page.getByText(/^Bukti cocok/).waitFor();

  const [keys, kept] = ["keys", "checkpoint"].map((name) => join(stage.folder, name));
  const { stdout } = await promisify(execFile)(stage.program, ["verify", "results", stage.public[0], "--keys", keys, "--checkpoint", kept, "--strict", "--json"]).catch((failure) => failure);
  const report = JSON.parse(stdout);
  equal([report.verified, report.since_checkpoint?.contests], [true, { ppwp: { added: 0, changed: [stage.stations[0]] } }], JSON.stringify(report));
}

async function privateCountIsProvedLater(stage) {
  await volunteerSendsAShortForm(stage);
  await outsiderKeepsACheckpoint(stage);
  await certifierCorrectsItInPrivate(stage);
  await outsiderVerifiesAfterTheOpening(stage);
}

export const cases = { privateCountIsProvedLater };
