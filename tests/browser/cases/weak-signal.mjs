// No screen waits for the network, a second tap does no harm, and a closed app still sends.

import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";
import { add, opened, picture } from "./photos.mjs";
import { look } from "./truth.mjs";

const PPWP = "ppwp";
const FORM = numbers({ 100025: 41, 100026: 60, 100027: 40 });

/** Taps the same place twice, the second time once the next screen is there. */
async function tapTwice(phone, name, heading) {
  const button = phone.page.getByRole("button", { name, exact: true });
  await button.scrollIntoViewIfNeeded();
  const { x, y, width, height } = await button.boundingBox();
  const place = [x + width / 2, y + height / 2];
  await button.click();
  await phone.page.getByRole("heading", { level: 1, name: heading }).waitFor();
  await phone.page.mouse.click(...place);
}

/** The server never answers, and the app's timeouts never come: a screen that waited would not appear. */
async function screensOpenWhileTheServerIsSilent(stage) {
  const [first, station] = stage.stations;
  const phone = await opened(stage, first);
  await phone.page.evaluate(() => {
    globalThis.fetch = () => new Promise(() => undefined);
  });
  await phone.tap("Kembali ke daftar TPS", "link");
  await phone.page.locator(`a[href$="${station}"]`).first().click();
  await phone.tap("Isi formulir", "link");
  await phone.shows("0 dari 28 kotak terisi");
  await phone.fillIn(FORM);
  await phone.readBack();
  await phone.send();
  await phone.shows("Menunggu jawaban server");
  await look(phone, "sunyi");
  await phone.page.reload();
  await phone.receipt();
  equal(stage.revisions(await stage.station(0, stage.officer, PPWP, station)), [1], "revisions");
  await phone.close();
}

async function secondTapDoesNoHarm(stage) {
  const phone = await opened(stage, stage.stations[2]);
  await phone.fillIn(FORM);
  await phone.context.setOffline(true);
  await tapTwice(phone, "Baca ulang", "Baca ulang");
  await phone.heading("Baca ulang");
  equal(await phone.stored("queue"), [], "a form that was not read back");

  // A second tab still shows the read-back when the first one sends.
  const tab = await phone.context.newPage();
  await tab.goto(phone.page.url());
  await tab.getByRole("button", { name: "Kirim" }).waitFor();
  await tapTwice(phone, "Kirim", /^TPS \d/);
  await tab.getByRole("button", { name: "Kirim" }).click();
  await tab.getByRole("heading", { name: "Tersimpan di HP" }).waitFor();
  await phone.context.setOffline(false);
  await phone.receipt();
  equal(new Set(phone.puts).size, 1, "keys that were used");
  await phone.close();
}

/** The test fires the event that the browser fires when the network returns. */
async function closedAppSendsItsQueue(stage) {
  const station = stage.stations[3];
  const phone = await opened(stage, station);
  await phone.fillIn(FORM);
  await add(phone, await picture(phone.page, 400, 300));
  await phone.readBack();
  await until("the worker", () => phone.page.evaluate(async () => (await navigator.serviceWorker.getRegistrations()).some(({ active }) => active?.scriptURL.includes("sender.js"))));
  await phone.page.evaluate(() => {
    globalThis.syncs = [];
    globalThis.SyncManager.prototype.register = async (tag) => globalThis.syncs.push(tag);
  });
  stage.door.shut();
  await phone.send();
  const tag = await until("the request for a sync", () => phone.page.evaluate(() => globalThis.syncs[0]));
  await phone.page.goto("about:blank");
  stage.door.reopen();

  const session = await phone.context.newCDPSession(phone.page);
  let registrationId;
  session.on("ServiceWorker.workerRegistrationUpdated", ({ registrations }) => {
    registrationId ??= registrations.find(({ scopeURL }) => !scopeURL.endsWith("/entri/"))?.registrationId;
  });
  await session.send("ServiceWorker.enable");
  await until("the worker's registration", () => registrationId);
  await session.send("ServiceWorker.dispatchSyncEvent", { origin: phone.base, registrationId, tag, lastChance: false });
  const there = await until("the form with its photo", async () => {
    const page = await stage.station(0, stage.officer, PPWP, station);
    return page.attachments.length === 1 && page;
  });
  await phone.open(`#/tps/${PPWP}/${station}`);
  equal([await phone.receipt(), stage.revisions(there)], [there.history[0].index, [1]], "the receipt and the revisions");
  await phone.close();
}

export const cases = { screensOpenWhileTheServerIsSilent, secondTapDoesNoHarm, closedAppSendsItsQueue };
