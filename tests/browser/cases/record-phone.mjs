// Makes the app store every kind of record. If RAKIT_PHONE_RECORDS names a file, the records are written to it, as the
// fixture of a release. `stored-records.mjs` opens these fixtures.

import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";
import { add, opened, picture } from "./photos.mjs";

const PPWP = "ppwp";
/** The states in which a form is recorded. Each has its own station. */
const STATES = ["complete", "photoWaiting", "unanswered", "refused", "unsent", "draft", "unsentWithoutStatus"];

/** The app's database as JSON values. An ArrayBuffer becomes {base64}. */
function databaseOf(phone) {
  return phone.page.evaluate(async () => {
    const settled = (request) => new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });
    const database = await settled(indexedDB.open("rakit-entri"));
    const transaction = database.transaction([...database.objectStoreNames]);
    const stores = [];
    for (const name of database.objectStoreNames) {
      const store = transaction.objectStore(name);
      stores.push({ name, keyPath: store.keyPath, records: await settled(store.getAll()) });
    }
    database.close();
    const encode = (_, value) => (value instanceof ArrayBuffer ? { base64: btoa(String.fromCharCode(...new Uint8Array(value))) } : value);
    return JSON.parse(JSON.stringify({ name: database.name, version: database.version, stores }, encode));
  });
}

async function type(phone, { station, form, photoWidth }) {
  await phone.blankForm(PPWP, station);
  await phone.fillIn(form);
  if (photoWidth) await add(phone, await picture(phone.page, photoWidth, 60));
}

async function submit(phone, work) {
  await type(phone, work);
  await phone.readBack();
  await phone.send();
}

/** Submits a form, and returns the request that the app sent. */
async function requestOf(phone, work) {
  const [request] = await Promise.all([phone.page.waitForRequest((one) => one.method() === "PUT"), submit(phone, work)]);
  return { key: request.headers()["idempotency-key"], body: request.postDataJSON() };
}

async function usualPhone(stage, forms) {
  const phone = await opened(stage, forms.complete.station);
  await submit(phone, forms.complete);
  await phone.shows("1 foto sudah diterima");
  await phone.shows("Bukti tersimpan di HP");
  forms.complete.index = await phone.receipt();

  await phone.page.route("**/api/v1/attachments", (route) => route.abort());
  forms.photoWaiting.request = await requestOf(phone, forms.photoWaiting);
  forms.photoWaiting.index = await phone.receipt();

  await type(phone, forms.refused);
  await phone.readBack();
  const rival = await stage.call(0, "PUT", `/api/v1/tallies/${PPWP}/${forms.refused.station}`, {
    token: await stage.token(0, stage.officer),
    headers: { "if-none-match": "*", "idempotency-key": randomUUID() },
    body: { form: forms.complete.form },
  });
  equal(rival.status, 201, "another phone's form");
  await phone.send();
  await phone.shows("Sudah ada revisi lain");

  await phone.page.route("**/api/v1/tallies/**", (route) => route.abort());
  forms.unanswered.request = await requestOf(phone, forms.unanswered);
  await phone.shows("Terkirim, belum dijawab");

  await phone.context.setOffline(true);
  await submit(phone, forms.unsent);
  await phone.shows("Kirim lewat SMS");
  await type(phone, forms.draft);
  await phone.page.evaluate(() => (location.hash = "#/"));
  await phone.shows("Draf di HP");
  return phone;
}

/** A phone that loses its signal before it has the cluster's status. */
async function phoneWithoutStatus(stage, work) {
  const phone = await stage.phone();
  await phone.page.route("**/api/v1/status", (route) => route.abort());
  await phone.open();
  await phone.signIn(stage.officer);
  await phone.blankForm(PPWP, work.station);
  await phone.context.setOffline(true);
  await submit(phone, work);
  await until("the form in the queue", async () => (await phone.stored("queue")).length === 1);
  return phone;
}

async function everyKindOfRecord(stage) {
  const forms = Object.fromEntries(STATES.map((state, position) => [state, {
    station: stage.stations[position],
    form: numbers({ 100025: 41 + position, 100026: 60, 100027: 40 }),
    photoWidth: ["unanswered", "refused"].includes(state) ? null : 80 + position,
  }]));
  const phones = [await usualPhone(stage, forms), await phoneWithoutStatus(stage, forms.unsentWithoutStatus)];
  const [usual, withoutStatus] = await Promise.all(phones.map(databaseOf));
  equal(usual.stores.filter(({ records }) => records.length === 0), [], "empty stores");
  const { body: status } = await stage.call(0, "GET", "/api/v1/status", { token: await stage.token(0, stage.officer) });
  const file = process.env.RAKIT_PHONE_RECORDS;
  if (file) writeFileSync(file, gzipSync(JSON.stringify({ cluster: status.cluster, forms, usual, withoutStatus }, null, 2)));
  await Promise.all(phones.map((phone) => phone.close()));
}

export const cases = { everyKindOfRecord };
