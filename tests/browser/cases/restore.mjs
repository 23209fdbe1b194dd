// All nodes are lost, and the cluster is restored from an older backup without photos. The phones return the rest.

import { randomUUID, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { accessible, PICTURES } from "../accessible.mjs";
import { numbers } from "../phone.mjs";
import { equal, keyHash, until } from "../stage.mjs";
import { add, picture } from "./photos.mjs";

export const PPWP = "ppwp";
export const LEAP = 1_000_000_000;
const form = (first) => numbers({ 100025: first, 100026: 60, 100027: 40 });

async function look(page, name) {
  await accessible(page, name);
  if (PICTURES) await page.screenshot({ path: `${PICTURES}/pulih-${name}.png`, fullPage: true });
}

export function phoneOn(stage) {
  return stage.phone({ base: stage.door.base.replace("127.0.0.1", "localhost"), spki: keyHash(new X509Certificate(readFileSync(stage.issuer))) });
}

export async function signedIn(phone, account) {
  await phone.open();
  await phone.signIn(account);
  await phone.prepared();
  return phone;
}

const settled = (phone) => until("all photos", async () => (await phone.stored("receipts")).every(({ photos, lost }) => lost || photos?.state !== "waiting"));

/** Sends a form with a photo of each height, or a correction if there is a reason. */
export async function sent(phone, station, votes, heights, reason) {
  const before = (await phone.stored("receipts")).length;
  await phone.blankForm(PPWP, station);
  await phone.fillIn(form(votes));
  if (reason) await phone.page.getByLabel(/Mengapa/).fill(reason);
  for (const height of heights) await add(phone, await picture(phone.page, 600, height));
  await phone.readBack();
  await phone.send();
  await until("the receipt", async () => (await phone.stored("receipts")).length > before);
  await settled(phone);
}

/** A station's forms in order, its events with photos, and the photos that can be downloaded. */
export async function stored(stage, station) {
  const { history, attachments } = await stage.station(0, stage.admin, PPWP, station);
  const token = await stage.token(0, stage.admin);
  const photos = [];
  for (const { url, sha256 } of attachments) if ((await stage.call(0, "GET", url, { token })).status === 200) photos.push(sha256);
  const forms = history.filter(({ kind }) => kind !== "photos");
  return { forms: forms.map((entry) => [entry.form.votes["100025"], entry.reason]), attached: history.length - forms.length, photos };
}

export async function returned(stage, station, before) {
  await until(`the form of ${station}`, async () => JSON.stringify(await stored(stage, station)) === JSON.stringify(before));
}

async function counted(stage, resent) {
  for (const node of [0, 1, 2]) equal((await stage.call(node, "GET", "/api/v1/status", { token: await stage.token(0, stage.admin) })).body.resent, resent, `the counts of node ${node}`);
}

async function restored(stage, name) {
  stage.door.shut();
  await stage.restore(name);
}

async function formsReturnOnceEach(stage) {
  const [early, corrected, overtaken] = stage.stations;
  const phone = await phoneOn(stage);
  await phone.context.clock.install();
  await signedIn(phone, stage.officer);
  await sent(phone, early, 41, [400]);
  await stage.backup();
  await sent(phone, corrected, 42, [410, 420]);
  await sent(phone, corrected, 43, [], "Salah ketik.");
  await sent(phone, overtaken, 44, [430]);
  // The backup lacks this session.
  const shared = await signedIn(await phoneOn(stage), stage.neighbour);
  await sent(shared, stage.neighbourStation, 45, [440]);
  const before = new Map();
  for (const station of [early, corrected, stage.neighbourStation]) before.set(station, await stored(stage, station));
  equal([...before.values()].map(({ photos }) => photos.length), [1, 2, 1], "the photos before the loss");
  await phone.goto("tps", PPWP, corrected);
  const tab = await phone.context.newPage();
  await tab.goto(`${phone.base}/entri/`);
  await tab.getByText("Diterima #").first().waitFor();

  await restored(stage, "second");
  equal([(await stored(stage, early)).photos, (await stored(stage, corrected)).forms], [[], []], "what the backup has");
  const headers = { "idempotency-key": randomUUID(), "if-none-match": "*" };
  const later = await stage.call(0, "PUT", `/api/v1/tallies/${PPWP}/${overtaken}`, { token: await stage.token(0, stage.admin), headers, body: { form: form(49) } });
  equal(later.status, 201, "the later form");
  stage.door.reopen();

  // The officer does nothing. Both tabs are open when the app's timer fires.
  await phone.context.clock.fastForward("05:00");
  await phone.shows("Tanda terima ini menggantikan");
  equal((await phone.receipt()) > LEAP, true, "whether the receipt is new");
  for (const station of [early, corrected]) await returned(stage, station, before.get(station));
  await phone.shows("2 foto sudah diterima");
  await phone.shows("Bukti tersimpan di HP");
  await look(phone.page, "baru");
  await tab.getByText("1 tanda terima tidak berlaku").waitFor();
  await tab.getByText("1 formulir sudah dikirim ulang").waitFor();
  await look(tab, "daftar");
  await tab.getByRole("button", { name: "Sudah saya baca" }).click();
  await tab.getByText("1 formulir sudah dikirim ulang").waitFor({ state: "detached" });
  await tab.close();
  equal(await stored(stage, overtaken), { forms: [[49, null]], attached: 0, photos: [] }, "the later form");

  await shared.open();
  await shared.shows("tanda terima diperiksa");
  await shared.tap("Masuk lagi", "link");
  await shared.signIn(stage.admin);
  await shared.shows(`Tanda terima akun ${stage.neighbour.username}`);
  await look(shared.page, "akun-lain");
  equal((await stored(stage, stage.neighbourStation)).forms, [], "the other account's form");
  await shared.open("#/masuk");
  await shared.signIn(stage.neighbour);
  await returned(stage, stage.neighbourStation, before.get(stage.neighbourStation));
  await counted(stage, { forms: 2, corrections: 1, photos: 3 });

  await shared.page.goto(`${shared.base}/meja/`);
  await shared.page.getByLabel("Nama akun").fill(stage.auditor.username);
  await shared.page.getByLabel("Kata sandi").fill(stage.auditor.password);
  await shared.tap("Masuk");
  await shared.shows("Dikirim ulang dari HP");
  equal((await shared.page.locator("dd").allTextContents()).slice(-3), ["2", "1", "3"], "the counts in the back office");
  await look(shared.page, "meja");
  await shared.close();

  // The officer decides that the overtaken form is the right one.
  await phone.goto("tps", PPWP, overtaken);
  await phone.page.getByRole("button", { name: "Periksa dan kirim lagi" }).waitFor();
  await look(phone.page, "hilang");
  await phone.tap("Periksa dan kirim lagi");
  await phone.page.getByLabel(/Mengapa/).fill("Sesuai kertas.");
  await phone.readBack();
  await phone.send();
  await phone.shows("1 foto sudah diterima");
  const decided = await stored(stage, overtaken);
  equal([decided.forms, decided.photos.length], [[[49, null], [44, "Sesuai kertas."]], 1], "the officer's correction");

  await restored(stage, "third");
  stage.door.reopen();
  await phone.page.reload();
  for (const station of [early, corrected]) await returned(stage, station, before.get(station));
  await until("the overtaken form's photo", async () => (await stored(stage, overtaken)).photos.length === 1);
  equal((await stored(stage, overtaken)).forms.at(-1), [44, "Sesuai kertas."], "the last form");
  await phone.close();
}

/** A JPEG of noise, which no encoder can make small. */
function noise(page, seed) {
  return page.evaluate(async (first) => {
    const canvas = new OffscreenCanvas(1200, 1200);
    const image = new ImageData(1200, 1200);
    let state = first;
    image.data.forEach((_, place) => (image.data[place] = place % 4 === 3 ? 255 : (state = (state * 48271) % 2147483647) % 256));
    canvas.getContext("2d").putImageData(image, 0, 0);
    return [...new Uint8Array(await (await canvas.convertToBlob({ type: "image/jpeg", quality: 0.7 })).arrayBuffer())];
  }, seed).then((bytes) => Buffer.from(bytes));
}

async function aFullPhoneGivesUpItsCopies(stage) {
  const [old, fresh] = stage.stations.slice(-2);
  const phone = await phoneOn(stage);
  // The phone keeps one copy of equal photos.
  const sentPhotos = [await noise(phone.page, 1), await noise(phone.page, 2), await noise(phone.page, 3)];
  const [large] = sentPhotos;
  // Room for the app and five photos. Chromium caches the free space, so the quota is set before the first write.
  const session = await phone.context.newCDPSession(phone.page);
  await session.send("Storage.overrideQuotaForOrigin", { origin: phone.base, quotaSize: 6 * large.length });
  await signedIn(phone, stage.officer);
  await phone.blankForm(PPWP, old);
  await phone.fillIn(form(46));
  for (const photo of sentPhotos) await add(phone, photo);
  await phone.readBack();
  await phone.send();
  await phone.shows("foto sudah diterima");
  await phone.blankForm(PPWP, fresh);
  for (let count = 1; count <= 4; count += 1) {
    await phone.page.locator("#foto").setInputFiles({ name: "foto.jpg", mimeType: "image/jpeg", buffer: large });
    await phone.page.getByRole("button", { name: `Hapus foto ${count}` }).waitFor();
  }
  const [{ photos }] = await phone.stored("drafts");
  equal((await phone.stored("photos")).map(({ id }) => id), photos.sort(), "the photos on the phone");
  await phone.close();
}

export const cases = { formsReturnOnceEach, aFullPhoneGivesUpItsCopies };
