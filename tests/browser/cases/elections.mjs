// Five ballots: an officer's way through a DPR form on a small phone, a reader's way to a candidate, and the kiosk.

import { join } from "node:path";
import { accessible, PICTURES } from "../accessible.mjs";
import { Door } from "../door.mjs";
import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";
import { add, picture } from "./photos.mjs";

const BALLOTS = ["Presiden", "DPR", "DPD", "DPRD Provinsi", "DPRD Kabupaten/Kota"];
const DPR = "pdpr-3201";

async function look(page, name) {
  await accessible(page, name);
  if (PICTURES) await page.screenshot({ path: join(PICTURES, `pemilu-${name}.png`) });
}

/** A reader whose downloads are counted on the wire. */
async function metered(stage, more) {
  const door = await Door.beforePublic(stage.public[0]);
  return { door, reader: await stage.reader({ base: door.base, ...more }) };
}

async function longBallot(stage) {
  const [station] = stage.stations;
  const phone = await stage.phone({ height: 640 });
  const { page } = phone;
  await phone.open();
  await phone.prepared();
  const appBytes = stage.door.bytes;
  await phone.signIn(stage.officer);
  const kept = (part) => phone.stored("answers").then((all) => all.filter(({ id }) => id.includes(part)));
  await until("five ballots on the phone", async () => (await kept("/contests/")).length === 5 && (await kept("|/stations/")).length > 0);
  const signInBytes = stage.door.bytes - appBytes;
  equal(signInBytes < 100_000, true, `${signInBytes} bytes after sign-in`);
  equal((await page.locator(".task .station-name").allTextContents()).map((text) => text.replace(/^TPS \d+ /, "")), BALLOTS, "tasks");
  await look(page, "tugas");

  const { options } = (await kept(`/contests/${DPR}`))[0].value;
  const parties = options.filter(({ name, party }) => name === party).map(({ id }) => id);
  // Eight larger parties, five small ones, five without a vote.
  const paper = parties.map((_, position) => (position < 8 ? [4, 11, 3, 2, 0, 1] : position < 13 ? [1, 2] : []));
  const votes = Object.fromEntries(options.map(({ id }) => [id, paper[parties.indexOf(id.split("-")[0])][id.split("-")[1] ?? 0] ?? 0]));
  const form = numbers(votes);
  const effort = { taps: 0, keys: 0, numbers: 0 };
  // Clicks: at this speed the browser would take two touches of one spot for a double tap.
  const tap = (locator) => (effort.taps += 1) && locator.click();
  const type = async (...counts) => {
    const text = counts.map((count) => `${count}\n`).join("");
    effort.keys += text.length;
    effort.numbers += counts.filter((count) => count !== "").length;
    await page.keyboard.type(text);
  };
  const leaves = (part) => (typeof part === "object" ? Object.values(part).flatMap(leaves) : [part]);
  stage.door.shut();
  await tap(page.locator(`a[href*="${DPR}"]`));
  await tap(page.getByRole("link", { name: "Isi formulir" }));
  await tap(phone.box("/registered/male"));
  await type(...leaves([form.registered, form.turnout, form.ballots, form.disabled]));
  for (const [position, party] of parties.entries()) {
    const subtotal = page.locator(`#jumlah-${party}`);
    await type(...paper[position].map((count) => (position === 2 && count === 11 ? 17 : count || "")));
    await tap(subtotal);
    await type(paper[position].reduce((sum, count) => sum + count, 0));
    if (position !== 2) continue;
    await phone.shows("Di HP 27, di kertas 21: selisih 6");
    await look(page, "selisih");
    await until("the subtotal in the draft", async () => (await phone.stored("drafts"))[0]?.subtotals[party] === "21");
    await page.reload();
    await phone.shows("selisih 6");
    await phone.tap(/^24 Partai Ummat: belum/);
    equal(await subtotal.isVisible(), false, "one party at a time");
    await phone.tap(/: ada selisih$/);
    await look(page, "partai");
    await phone.type(`/votes/${party}-1`, 11);
    await tap(page.getByRole("button", { name: /kotak kosong = 0/ }));
  }
  await type(form.valid, form.invalid, form.total);
  await page.getByLabel("Halaman yang difoto").selectOption({ index: 19 });
  for (let count = 0; count < 20; count += 1) {
    if (count === 18) await phone.shows("Belum ada: halaman 18, 19.");
    await add(phone, await picture(page, 80 + count, 60));
  }
  const pages = new Map((await phone.stored("photos")).map((photo) => [photo.id, photo.pages[0]]));
  equal((await phone.stored("drafts"))[0].photos.map((id) => pages.get(id)), Array.from({ length: 20 }, (_, position) => position + 1), "order of photos");
  stage.door.reopen();
  await tap(page.getByRole("button", { name: "Baca ulang" }));
  await phone.heading("Baca ulang");
  await look(page, "baca");
  await tap(page.getByRole("button", { name: "Kirim" }));
  await phone.receipt();
  // The photos follow their form.
  await until("no waiting photo", async () => (await phone.stored("receipts")).every(({ photos }) => !photos || photos.state === "attached"));
  const stored = await stage.station(0, stage.officer, DPR, station);
  equal([stored.form.votes, stored.attachments.length], [votes, 20], "the stored form");
  stage.measured({ appBytes, signInBytes, options: options.length, ...effort });
  await phone.close();
}

async function candidatePages(stage) {
  const phone = await stage.phone();
  await phone.open();
  await phone.signIn(stage.officer);
  await phone.blankForm("pdpd-32", stage.stations[0]);
  for (const [count, label] of ["pertama (data pemilih)", "suara calon", "suara calon, lembar berikutnya"].entries()) {
    await phone.page.getByLabel("Halaman yang difoto").selectOption({ label });
    await add(phone, await picture(phone.page, 80 + count, 60));
  }
  await phone.shows("Belum ada: halaman terakhir (suara sah dan tidak sah).");
  const choice = phone.page.getByLabel("Halaman yang difoto");
  await choice.selectOption({ label: "suara calon, lembar berikutnya" });
  await phone.tap("Hapus foto 1");
  await phone.shows("Belum ada: halaman pertama");
  equal(await choice.inputValue(), "suara calon, lembar berikutnya", "the chosen page after another drawing");
  await phone.close();
}

async function severalConstituencies(stage) {
  const phone = await stage.phone();
  await phone.open();
  await phone.signIn({ ...stage.officer, username: "provinsi" });
  await phone.page.locator(`a[href="#/tps/pdpr-3205/${stage.stations[1]}"]`).tap();
  await phone.shows("DPR JAWA BARAT V");
  await phone.close();
}

async function ballotThenPlace(stage) {
  for (const width of [360, 1280]) {
    const { door, reader } = await metered(stage, { width });
    const { page } = reader;
    const ballots = page.getByRole("navigation", { name: "Pemilihan" }).getByRole("link");
    await reader.open("/");
    equal(await ballots.allTextContents(), BALLOTS, "ballots of the nation");
    await ballots.nth(1).click();
    await page.waitForURL("**/pdpr/0");
    await look(page, `nasional-${width}`);
    equal((await page.locator(".hemicycle").boundingBox()).y < 600, true, "the seats are on the first screen");
    for (const fold of await page.locator("summary").all()) await fold.click();
    await page.getByRole("link", { name: "DPR JAWA BARAT I", exact: true }).click();
    await page.waitForURL(`**/${DPR}/32`);
    await look(page, `dapil-${width}`);
    stage.measured({ readerBytes: door.bytes });
    await page.getByRole("link", { name: "Perkiraan kursi" }).click();
    await page.locator(`#dapil-${DPR}`).waitFor();
    await until("the constituency's seats on the screen", async () => (await page.locator(`#dapil-${DPR}`).boundingBox()).y < page.viewportSize().height);
    await reader.open(`/tps/${stage.stations[0]}/${DPR}`);
    equal(await ballots.locator("small").count(), 5, "states at a station");
    await look(page, `tps-${width}`);
    await reader.open("/kursi/pdpr/0");
    await page.locator("summary").first().click();
    await look(page, `kursi-${width}`);
    await reader.close();
    door.close();
  }
}

async function kiosk(stage) {
  const { door, reader } = await metered(stage, {});
  const { page } = reader;
  await reader.open("/kios?wilayah=32");
  await page.getByRole("button", { name: "DPR", exact: true }).click();
  await until("18 parties", async () => (await page.locator(".options li").count()) === 18);
  await look(page, "kios");
  await page.getByRole("button", { name: /^Lihat rincian/ }).click();
  await page.locator('.tile[data-code="3201"]').click();
  await page.getByRole("button", { name: "Lihat suara calon" }).click();
  await page.getByRole("heading", { name: /DPR JAWA BARAT V / }).waitFor();
  equal([await page.locator(".options li").count(), await page.getByText("Suara partai saja").count()], [18, 18], "parties of a constituency, and their own boxes");
  await page.locator("#cetak").click();
  const slipMm = await page.locator(".slip").evaluate((slip) => (80 * slip.offsetHeight) / slip.offsetWidth);
  equal([await page.locator(".slip li").count(), slipMm < 400], [18, true], `parties on a slip of ${slipMm} mm`);
  await page.locator(".dock").getByRole("button", { name: "Kembali" }).click();
  await page.locator('.trail [data-code="0"]').click();
  await until("the parties of the nation", async () => (await page.locator(".options li").count()) === 18);
  equal(door.bytes < 200_000, true, `${door.bytes} bytes for a kiosk`);
  stage.measured({ kioskBytes: door.bytes });
  await reader.close();
  door.close();
}

export const cases = { longBallot, candidatePages, severalConstituencies, ballotThenPlace, kiosk };
