// The screens show what the server has, and no step loses a photo or leaves a draft that cannot be dropped.

import { randomUUID } from "node:crypto";
import { accessible, PICTURES } from "../accessible.mjs";
import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";
import { add, opened, picture } from "./photos.mjs";

const PPWP = "ppwp";
const form = (first) => numbers({ 100025: first, 100026: 60, 100027: 40 });

export async function look({ page }, name) {
  await accessible(page, name);
  if (PICTURES) await page.screenshot({ path: `${PICTURES}/keadaan-${name}.png`, fullPage: true });
}

async function sent(phone, votes, reason) {
  await phone.fillIn(form(votes));
  if (reason) await phone.page.getByLabel(/Mengapa/).fill(reason);
  await phone.readBack();
  await phone.send();
}

async function takeStep(stage, station, step, body, account = stage.certifier) {
  const { revision } = await stage.station(0, stage.admin, PPWP, station);
  const options = { token: await stage.token(0, account), headers: { "idempotency-key": randomUUID(), "if-match": `"${revision}"` }, body };
  equal((await stage.call(0, "POST", `/api/v1/tallies/${PPWP}/${station}/${step}`, options)).status, 200, step);
}

const photosOf = async (stage, station) => (await stage.station(0, stage.admin, PPWP, station)).attachments.map(({ sha256 }) => sha256);

async function holdAndReleaseShowOnTheStation(stage) {
  const [station] = stage.stations;
  const phone = await opened(stage, station);
  await sent(phone, 41);
  await phone.receipt();
  await takeStep(stage, station, "holds", { reason: "Foto <b>buram</b>" });
  await phone.page.reload();
  await phone.shows("Alasan: Foto <b>buram</b>");
  await look(phone, "ditahan");
  await phone.tap("Koreksi", "link");
  await phone.shows("Koreksi atas revisi 1");
  await phone.shows("Alasan: Foto <b>buram</b>");
  await phone.goto("tps", PPWP, station);
  await takeStep(stage, station, "releases", { reason: "Sudah dicocokkan" });
  await phone.page.reload();
  await phone.shows("Penahanan sudah dicabut. Sudah dicocokkan");
  equal(await phone.page.getByText("Ditahan").count(), 0, "words about a hold");
  await takeStep(stage, station, "reviews", { form: form(42) }, stage.reviewer);
  await phone.page.reload();
  await phone.shows("Bacaan kedua berbeda");
  await phone.close();
}

async function holdByARuleShowsItsReasonOnTheReceipt(stage) {
  for (const [place, words] of [[6, "1 foto sudah diterima"], [7, "Alasan: Foto yang sama sudah dipakai"]]) {
    const phone = await opened(stage, stage.stations[place]);
    await add(phone, await picture(phone.page, 420, 290));
    await sent(phone, 20 + place);
    await phone.shows(words);
    await phone.close();
  }
}

async function correctionKeepsThePhotosThatItDoesNotReplace(stage) {
  const station = stage.stations[1];
  const phone = await opened(stage, station);
  for (const height of [300, 310, 320]) await add(phone, await picture(phone.page, 400, height));
  await sent(phone, 43);
  await phone.shows("3 foto sudah diterima");
  const first = await photosOf(stage, station);

  await phone.tap("Koreksi", "link");
  const [chooser] = await Promise.all([phone.page.waitForEvent("filechooser"), phone.tap("Ganti foto lama 2")]);
  await chooser.setFiles({ name: "foto.jpg", mimeType: "image/jpeg", buffer: await picture(phone.page, 400, 330) });
  await phone.shows("diganti foto baru");
  await look(phone, "ganti-foto");
  await phone.page.getByLabel(/Mengapa/).fill("Halaman 2 buram.");
  await phone.readBack();
  await phone.shows("1 foto ikut dikirim. 2 foto lama tetap tercatat. 1 foto lama diganti");
  await phone.send();
  const second = await until("the new photo", async () => {
    const now = await photosOf(stage, station);
    return now[1] !== first[1] && now;
  });
  equal(second.map((hash) => first.indexOf(hash)), [0, -1, 2], "the places of the first photos");

  // Another phone has none of these photos.
  const other = await opened(stage, station);
  await other.tap("Lihat foto lama 3");
  await other.page.getByAltText("foto lama 3").evaluate((image) => image.decode());
  await other.tap("Hapus foto lama 1");
  await other.shows("akan dihapus");
  await add(other, await picture(other.page, 400, 340));
  await sent(other, 44, "Halaman lain.");
  await other.shows("3 foto sudah diterima");
  equal((await photosOf(stage, station)).map((hash) => second.indexOf(hash)), [1, 2, -1], "the places of the second photos");
  await other.close();

  const options = { token: await stage.token(0, stage.admin), headers: { "idempotency-key": randomUUID() }, body: { reason: "Foto KTP" } };
  equal((await stage.call(0, "POST", `/api/v1/attachments/${second[1]}/withdrawal`, options)).status, 204, "the withdrawal");
  await phone.page.reload();
  await until("the end of the withdrawn photo's copy", async () => !(await phone.stored("photos")).some(({ sha256 }) => sha256 === second[1]));
  await phone.close();
}

async function draftsCanBeDropped(stage) {
  const station = stage.stations[2];
  const phone = await opened(stage, station);
  await sent(phone, 45);
  const receipt = await phone.receipt();
  await phone.page.goBack();
  await until("the receipt, and no correction", () => phone.page.evaluate(() => location.hash.startsWith("#/tps/") && history.state === null));
  equal(await phone.receipt(), receipt, "the receipt after going back");

  const drafts = (count) => until(`${count} drafts`, async () => (await phone.stored("drafts")).length === count);
  await phone.blankForm(PPWP, station);
  await phone.type("/votes/100025", 46);
  await drafts(1);
  await phone.type("/votes/100025", 45);
  await drafts(0);
  await phone.page.getByText("Pemungutan ulang atau susulan?").click();
  await phone.page.getByLabel("Jenis formulir ini").selectOption("revote");
  await drafts(1);
  await phone.page.getByLabel("Jenis formulir ini").selectOption("");
  await phone.shows("28 dari 28 kotak terisi");
  await drafts(0);

  await add(phone, await picture(phone.page, 400, 350));
  await phone.goto("tps", PPWP, station);
  await phone.tap("Buang draf");
  await look(phone, "buang");
  await phone.tap("Ya, buang");
  await drafts(0);
  equal(await phone.stored("photos"), [], "the draft's photo");

  await phone.blankForm(PPWP, station);
  await takeStep(stage, station, "certifications", { reason: "Pleno" });
  await sent(phone, 47, "Terlambat.");
  await phone.tap("Buang isian");
  await phone.tap("Ya, buang");
  await phone.shows("tidak bisa diubah lagi");
  equal([await phone.stored("queue"), await phone.stored("drafts")], [[], []], "the refused correction");
  await phone.close();
}

async function lostSessionPutsReceiptsInDoubt(stage) {
  const phone = await opened(stage, stage.stations[3]);
  await sent(phone, 48);
  await phone.receipt();
  const { token } = (await phone.stored("meta")).find(({ id }) => id === "session");
  equal((await stage.call(0, "DELETE", "/api/v1/session", { token, headers: { "idempotency-key": randomUUID() } })).status, 204, "the end of the session");
  await phone.tap("Kembali ke daftar TPS", "link");
  await phone.shows("Sesi berakhir");
  await phone.shows("Belum diperiksa");
  equal(await phone.page.locator(".chip.good").count(), 0, "green marks");
  await phone.close();
}

async function hiddenEmptyBoxIsRevealed(stage) {
  const phone = await opened(stage, stage.stations[4]);
  await phone.blankForm("pdpr", stage.stations[4]);
  await phone.page.getByLabel("Cari dalam daftar").waitFor();
  await phone.fillIn(numbers(Object.fromEntries(stage.candidates.slice(1).map((id) => [id, 1]))));
  await phone.page.getByLabel("Cari dalam daftar").fill("Pinisi");
  await phone.tap("Baca ulang");
  await phone.box(`/votes/${stage.candidates[0]}`).waitFor();
  await phone.close();
}

async function secondTabKeepsWhatTheFirstTyped(stage) {
  const station = stage.stations[5];
  const phone = await opened(stage, station);
  const tab = await phone.context.newPage();
  await tab.goto(phone.page.url());
  await tab.getByText("0 dari 28 kotak terisi").waitFor();
  const typed = async () => (await phone.stored("drafts"))[0]?.values ?? {};
  await phone.type("/votes/100025", 41);
  await tab.getByText("1 dari 28 kotak terisi").waitFor();
  // Only a draft's first change is announced to other tabs.
  await phone.type("/votes/100026", 60);
  await until("the second box", async () => "/votes/100026" in (await typed()));
  await tab.locator("#kotak-votes-100027").fill("40");
  await until("the third box", async () => "/votes/100027" in (await typed()));
  equal(await typed(), { "/votes/100025": "41", "/votes/100026": "60", "/votes/100027": "40" }, "the draft");
  await tab.close();
  await phone.page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
  await phone.shows("3 dari 28 kotak terisi");
  await phone.close();
}

async function refusedFormOfAClosedContestStaysInTheList(stage) {
  const phone = await opened(stage, stage.stations[5]);
  const amend = async (action) => {
    const options = { token: await stage.token(0, stage.admin), headers: { "idempotency-key": randomUUID() }, body: { reason: "Pleno", amendments: [{ action, contest: PPWP }] } };
    equal((await stage.call(0, "POST", "/api/v1/master/amendments", options)).status, 200, action);
  };
  await amend("retire_contest");
  await sent(phone, 49);
  await phone.shows("Buang isian");
  await phone.tap("Kembali ke daftar TPS", "link");
  await until("a list without that contest", async () => (await phone.stored("answers")).some(({ id, value }) => id.includes("|/ballots/") && value.ballots.every((ballot) => ballot.id !== PPWP)));
  await phone.page.reload();
  await phone.page.locator(`a[href="#/tps/${PPWP}/${stage.stations[5]}"] .chip.bad`).waitFor();
  await amend("restore_contest");
  await phone.close();
}

async function iPhoneIsToldHowToKeepItsData(stage) {
  const phone = await stage.phone();
  await phone.page.addInitScript(() => (navigator.standalone = false));
  await phone.open();
  await phone.shows("Tambah ke Layar Utama");
  await look(phone, "iphone");
  await phone.close();
}

export const cases = {
  holdAndReleaseShowOnTheStation, correctionKeepsThePhotosThatItDoesNotReplace, draftsCanBeDropped, lostSessionPutsReceiptsInDoubt, hiddenEmptyBoxIsRevealed,
  holdByARuleShowsItsReasonOnTheReceipt, secondTabKeepsWhatTheFirstTyped, refusedFormOfAClosedContestStaysInTheList, iPhoneIsToldHowToKeepItsData,
};
