// Complete forms sent from a phone: valid, misread and fixed, confirmed, corrected, and with many candidates.

import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";

const PPWP = "ppwp";
const sound = () => numbers({ 100025: 41, 100026: 60, 100027: 40 });

async function ready(stage, more) {
  const phone = await stage.phone(more);
  await phone.open();
  await phone.signIn(stage.officer);
  await phone.prepared();
  return phone;
}

async function sent(phone, form, station, contest = PPWP) {
  await phone.blankForm(contest, station);
  await phone.fillIn(form);
  await phone.readBack();
  await phone.send();
}

async function firstVisitIsSmall(stage) {
  // A node's first request starts Brotli. The load balancer routes to node 0.
  await until("the app in Brotli", async () => (await stage.encoding(0, "/entri/")) === "br");
  const phone = await stage.phone();
  const session = await phone.context.newCDPSession(phone.page);
  let bytes = 0;
  await session.send("Network.enable");
  session.on("Network.loadingFinished", (event) => (bytes += event.encodedDataLength));
  await phone.open();
  await phone.prepared();
  if (bytes === 0 || bytes > 60 * 1024) throw new Error(`a first visit brings ${bytes} bytes`);
  process.stdout.write(`${JSON.stringify({ measured: { first_visit_bytes: bytes } })}\n`);
  // From now on the app opens without any network.
  stage.door.shut();
  await phone.page.reload();
  await phone.heading("Masuk");
  stage.door.reopen();
  await phone.close();
}

async function wholeForm(stage) {
  const [station] = stage.stations;
  const phone = await ready(stage);
  await phone.blankForm(PPWP, station);
  await phone.type("/votes/100025", 41);
  await phone.shows("41 = empat puluh satu");
  await phone.fillIn(sound());
  equal(await phone.page.locator(".finding").count(), 0, "findings on a sound form");
  await phone.readBack();
  await phone.shows("seratus empat puluh enam");
  await phone.send();
  const number = await phone.receipt();
  const seen = await stage.station(0, stage.officer, PPWP, station);
  equal([seen.state, seen.form.votes, stage.revisions(seen)], ["reported", sound().votes, [1]], "what the server has");
  equal(number, seen.history[0].index, "the number of the receipt");
  const [kept] = await phone.stored("receipts");
  equal(kept.receipt.digest, seen.history[0].digest, "the digest of the receipt");
  equal([await phone.stored("queue"), await phone.stored("drafts")], [[], []], "nothing is left behind");
  // The receipt stays readable without any network.
  stage.door.shut();
  await phone.page.reload();
  equal(await phone.receipt(), number, "the receipt after a reload without network");
  await phone.page.getByRole("img", { name: /Kode QR/ }).waitFor();
  stage.door.reopen();
  await phone.close();
}

async function misread(stage) {
  const [, station] = stage.stations;
  const phone = await ready(stage);
  await phone.blankForm(PPWP, station);
  await phone.fillIn(sound());
  await phone.type("/votes/100025", 44);
  await phone.shows("Jumlah suara semua pilihan 144 tidak sama dengan suara sah 141.");
  equal(await phone.box("/votes/100025").getAttribute("aria-invalid"), "true", "the mark of the box");
  // Sent unchanged, the form is refused with the server's findings. Nothing is stored.
  await phone.readBack();
  await phone.shows("Ada yang belum cocok");
  await phone.tap("Kirim");
  await phone.shows("Ada angka yang tidak cocok");
  equal((await stage.station(0, stage.officer, PPWP, station)).revision, 0, "the revision after a refusal");
  await phone.shows("Mungkin salah baca satu angka: 44 menjadi 41.");
  equal(await phone.box("/votes/100025").inputValue(), "44", "nothing is applied by itself");
  await phone.page.getByRole("button", { name: /Mungkin salah baca satu angka: 44 menjadi 41/ }).click();
  equal(await phone.box("/votes/100025").inputValue(), "41", "one tap applies it");
  await phone.readBack();
  await phone.send();
  await phone.receipt();
  const seen = await stage.station(0, stage.officer, PPWP, station);
  equal([seen.form.votes, stage.revisions(seen), flags(seen)], [sound().votes, [1], []], "what the server has");
  equal(new Set(phone.puts).size, 2, "a mended form is another content with another key");
  await phone.close();
}

async function confirmed(stage) {
  const [, , station] = stage.stations;
  const phone = await ready(stage);
  await phone.blankForm(PPWP, station);
  const form = { ...sound(), disabled: { male: 1, female: 1, total: 3 } };
  await phone.fillIn(form);
  await phone.page.getByText("Sesuai formulir").click();
  await phone.tap("Baca ulang");
  await phone.shows("Tulis alasan konfirmasi.");
  await phone.page.getByLabel(/Mengapa/).fill("Ketua KPPS salah menjumlah, saksi setuju.");
  await phone.readBack();
  await phone.send();
  await phone.receipt();
  const seen = await stage.station(0, stage.officer, PPWP, station);
  equal([seen.history[0].reason, flags(seen)], ["Ketua KPPS salah menjumlah, saksi setuju.", ["R12"]], "what the server has");
  // A correction starts from the stored form, marks the changes, and gets the next revision.
  await phone.tap("Koreksi", "link");
  await phone.shows("Koreksi atas revisi 1");
  equal(await phone.box("/disabled/total").inputValue(), "3", "the number to correct");
  await phone.type("/disabled/total", 2);
  await phone.tap("Baca ulang");
  await phone.shows("Tulis alasan koreksi.");
  await phone.page.getByLabel(/Mengapa/).fill("Salah ketik.");
  await phone.readBack();
  await phone.shows("1 angka berubah dari revisi 1");
  await phone.shows("sebelumnya 3");
  await phone.send();
  const corrected = await until("the second revision", async () => {
    const there = await stage.station(0, stage.officer, PPWP, station);
    return there.revision === 2 ? there : null;
  });
  equal(corrected.history.at(-1).reason, "Salah ketik.", "why it was corrected");
  await phone.shows("Diterima #");
  await phone.close();
}

async function manyCandidates(stage) {
  const [, , , station] = stage.stations;
  const phone = await ready(stage);
  const votes = Object.fromEntries(stage.candidates.map((id) => [id, 1]));
  const form = numbers(votes, 0);
  await phone.blankForm("pdpr", station);
  equal(await phone.page.getByRole("group", { name: /^Partai/ }).count(), 4, "candidates stand below their parties");
  await phone.page.getByLabel("Cari dalam daftar").fill("Pinisi");
  await phone.shows(/terlihat. Semua tetap dihitung/);
  await phone.page.getByLabel("Cari dalam daftar").fill("");
  await phone.fillIn(form);
  await phone.readBack();
  await phone.send();
  await phone.receipt();
  const seen = await stage.station(0, stage.officer, "pdpr", station);
  equal(seen.form.votes, votes, "the votes of all candidates");
  await phone.close();
}

/** A second reader never sees the first reading. The app does not even request it. */
async function blankReading(stage) {
  const [station] = stage.stations;
  const phone = await stage.phone();
  const asked = [];
  phone.page.on("request", (request) => asked.push(new URL(request.url()).pathname));
  await phone.open();
  await phone.signIn(stage.reviewer);
  await phone.goto("tps", PPWP, station);
  await phone.tap("Mulai bacaan kedua", "link");
  await phone.shows("0 dari 28 kotak terisi");
  await phone.fillIn(sound());
  await phone.readBack();
  equal(await phone.page.locator(".changed").count(), 0, "marks against the first reading");
  equal(asked.filter((path) => path === `/api/v1/stations/${station}/${PPWP}`), [], "looks at the first reading");
  await phone.close();
}

async function typingIsKept(stage) {
  const [, , , , station] = stage.stations;
  const phone = await ready(stage);
  await phone.blankForm(PPWP, station);
  const box = phone.box("/valid");
  const paste = (text) => box.evaluate((input, pasted) => {
    const data = new DataTransfer();
    data.setData("text", pasted);
    input.dispatchEvent(new ClipboardEvent("paste", { clipboardData: data, cancelable: true, bubbles: true }));
  }, text);
  await box.pressSequentially("1a2.3 4");
  equal([await box.inputValue(), await box.getAttribute("aria-invalid")], ["1234", "true"], "every digit, and a mark");
  await phone.shows("1.234 terlalu besar");
  await box.fill("");
  await box.pressSequentially("0041");
  await phone.shows("41 = empat puluh satu");
  await paste("141 suara");
  await paste("dua");
  await phone.page.locator(".row .stop", { hasText: "bukan satu bilangan bulat" }).waitFor();
  equal(await box.inputValue(), "141", "what is pasted must be a number");
  await until("the draft on the disk", async () => (await phone.stored("drafts")).some((draft) => draft.values["/valid"] === "141"));
  await phone.page.reload();
  await phone.page.getByText("kotak terisi").waitFor();
  equal(await phone.box("/valid").inputValue(), "141", "the draft after a reload");
  await phone.close();
}

/** A phone reports a full disk at once, and continues when space is free again. */
async function fullDisk(stage) {
  const [, , , , , station] = stage.stations;
  const phone = await ready(stage);
  await phone.blankForm(PPWP, station);
  // Chromium allows small writes under any quota, so the test injects the quota error.
  await phone.page.evaluate(() => {
    globalThis.put = IDBObjectStore.prototype.put;
    IDBObjectStore.prototype.put = () => {
      throw new DOMException("full", "QuotaExceededError");
    };
  });
  await phone.type("/valid", 141);
  await phone.shows("HP tidak bisa menyimpan");
  await phone.page.evaluate(() => (IDBObjectStore.prototype.put = globalThis.put));
  await phone.type("/invalid", 5);
  await phone.page.getByText("HP tidak bisa menyimpan").waitFor({ state: "detached" });
  await until("the draft on the disk", async () => (await phone.stored("drafts")).some((draft) => draft.values["/valid"] === "141"));
  await phone.close();
}

/** A phone that is two days behind says so, and its time is not sent: R28 would flag the form. */
async function wrongClockAndNoVotes(stage) {
  const phone = await stage.phone();
  await phone.page.clock.setSystemTime(Date.now() - 2 * 24 * 60 * 60 * 1000);
  const bodies = [];
  phone.page.on("request", (request) => request.method() === "PUT" && bodies.push(request.postDataJSON()));
  await phone.open();
  await phone.signIn(stage.officer);
  await phone.shows("Tanggal atau jam HP ini salah");
  await phone.page.getByLabel(/^Cari TPS/).fill("tps 12");
  await until("one station", async () => (await phone.page.locator(".stations > li").count()) === 1);
  await phone.blankForm(PPWP, stage.stations[11]);
  await phone.fillIn(numbers({ 100025: 0, 100026: 0, 100027: 0 }, 0));
  await phone.readBack();
  await phone.tap("Kirim");
  await phone.shows("Semua suara nol");
  equal(bodies.length, 0, "forms sent before the answer");
  await phone.tap("Ya, kirim");
  await phone.receipt();
  await phone.shows(/pukul \d\d\.\d\d WIB/);
  equal(bodies.map((body) => body.observed_at), [null], "the phone's time");
  await phone.close();
}

async function repeatedVote(stage) {
  const [phone, station] = [await ready(stage), stage.stations[7]];
  await sent(phone, sound(), station);
  await phone.receipt();
  await phone.blankForm(PPWP, station);
  equal(await phone.box("/votes/100025").inputValue(), "41", "a correction begins with the stored numbers");
  await phone.page.getByText("Pemungutan ulang atau susulan?").click();
  await phone.page.getByLabel("Jenis formulir ini").selectOption("revote");
  await phone.shows(/^0 dari \d+ kotak terisi/);
  await phone.fillIn(numbers({ 100025: 30, 100026: 50, 100027: 20 }));
  await phone.page.locator("#alasan").fill("Rekomendasi Bawaslu");
  await phone.readBack();
  await phone.shows("Pemungutan suara ulang (PSU)");
  await phone.send();
  await until("the mark", async () => (await stage.station(0, stage.admin, PPWP, station)).count_kind === "revote");
  await phone.close();
}

async function noDatabase(stage) {
  const phone = await stage.phone();
  await phone.page.addInitScript(() => (IDBFactory.prototype.open = () => {
    throw new DOMException("denied", "SecurityError");
  }));
  await phone.open();
  await phone.shows("Buka alamat ini di jendela biasa");
  await phone.close();
}

/** Rules that a form breaks. The stations of these cases have the same numbers, which R26 notes. */
function flags(seen) {
  return seen.flags.map((flag) => flag.rule).filter((rule) => rule !== "R26");
}

export const cases = { firstVisitIsSmall, wholeForm, misread, confirmed, manyCandidates, blankReading, typingIsKept, fullDisk, wrongClockAndNoVotes, repeatedVote, noDatabase };
