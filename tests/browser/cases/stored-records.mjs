// The app opens the records that a release left on a phone, and loses nothing. `record-phone.mjs` writes the fixtures.

import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { leaves } from "../phone.mjs";
import { equal, until } from "../stage.mjs";

const PPWP = "ppwp";
const API = "**/api/v1/**";
const DAY_MS = 24 * 60 * 60 * 1000;

/** The fixture, with this cluster's identifier and token. Its session and its SMS key expire tomorrow. */
async function fixtureOf(stage) {
  const text = gunzipSync(readFileSync(stage.fixture)).toString();
  const token = await stage.token(0, stage.officer);
  const { body: status } = await stage.call(0, "GET", "/api/v1/status", { token });
  const own = text.replaceAll(JSON.parse(text).cluster, status.cluster);
  const tomorrow = new Date(Date.now() + DAY_MS);
  const renewed = new Map([["token", token], ["expires_at", tomorrow.toISOString()], ["expires_day", Math.floor(tomorrow / DAY_MS)]]);
  return { ...JSON.parse(own, (key, value) => renewed.get(key) ?? value), token, status };
}

/** A phone with this database, on which the app has not run yet. */
async function phoneWith(stage, database) {
  const phone = await stage.phone();
  await phone.page.goto(`${phone.base}/entri/sw.js`);
  await phone.page.evaluate((text) => new Promise((resolve, reject) => {
    const decode = (_, value) => (value?.base64 ? Uint8Array.from(atob(value.base64), (byte) => byte.charCodeAt(0)).buffer : value);
    const { name, version, stores } = JSON.parse(text, decode);
    const opening = indexedDB.open(name, version);
    opening.onupgradeneeded = () => {
      for (const { name, keyPath, records } of stores) {
        const store = opening.result.createObjectStore(name, { keyPath });
        for (const record of records) store.put(record);
      }
    };
    opening.onsuccess = () => resolve(opening.result.close());
    opening.onerror = () => reject(opening.error);
  }), JSON.stringify(database));
  return phone;
}

async function openStation(phone, { station }) {
  await phone.goto("tps", PPWP, station);
  await phone.page.locator(".place .code", { hasText: station }).waitFor();
}

async function expectDraft(phone, { station, form }) {
  await phone.blankForm(PPWP, station);
  for (const [pointer, number] of leaves(form)) equal(await phone.box(pointer).inputValue(), String(number), pointer);
  await phone.page.getByAltText("Foto 1").evaluate((image) => image.decode());
}

/** Waits until the server has the form and its photo. The form must have one revision. */
async function expectOnServer(stage, { station, form, photoWidth }) {
  const there = await until(`the form of ${station} with its photos`, async () => {
    const page = await stage.station(0, stage.officer, PPWP, station);
    return page.form && page.attachments.length === (photoWidth ? 1 : 0) && page;
  });
  equal([stage.revisions(there), there.form.votes], [[1], form.votes], `revisions and votes of ${station}`);
}

async function expectEverythingOffline(phone, forms) {
  await expectDraft(phone, forms.draft);
  await openStation(phone, forms.complete);
  equal(await phone.receipt(), forms.complete.index, "the receipt's number");
  await phone.shows("Bukti tersimpan di HP");
  await openStation(phone, forms.photoWaiting);
  equal(await phone.receipt(), forms.photoWaiting.index, "the receipt's number");
  await phone.shows("1 foto menyusul");
  await openStation(phone, forms.refused);
  await phone.shows("Sudah ada revisi lain");
  await openStation(phone, forms.unsent);
  await phone.shows("Kirim lewat SMS");
}

async function usualPhone(stage) {
  const { forms, usual, token, status } = await fixtureOf(stage);
  // The server has taken these two forms, but the phone has the answer to only one.
  for (const { station, request } of [forms.photoWaiting, forms.unanswered]) {
    const headers = { "if-none-match": "*", "idempotency-key": request.key };
    const answer = await stage.call(0, "PUT", `/api/v1/tallies/${PPWP}/${station}`, { token, headers, body: request.body });
    equal(answer.status, 201, `the form of ${station}`);
  }
  const phone = await phoneWith(stage, usual);
  await phone.page.route(API, (route) => route.abort());
  await phone.open();
  await expectEverythingOffline(phone, forms);

  await phone.page.unroute(API);
  await phone.page.reload();
  for (const work of [forms.photoWaiting, forms.unanswered, forms.unsent]) {
    await expectOnServer(stage, work);
    await openStation(phone, work);
    await phone.receipt();
  }
  equal([new Set(phone.puts).size, phone.puts.includes(forms.unanswered.request.key)], [2, true], "writes, and whether the stored key was used");
  // This cluster lacks the complete form, so its receipt is kept as an old one.
  await openStation(phone, forms.complete);
  await phone.shows("Server kembali memakai data yang lebih lama");
  await phone.page.getByText("Tanda terima lama").click();
  await phone.page.getByRole("heading", { name: new RegExp(`#${forms.complete.index}$`) }).waitFor();

  // A later epoch makes the phone send its copy.
  await phone.page.route("**/api/v1/status", (route) => route.fulfill({ json: { ...status, epoch: status.epoch + 1 } }));
  await phone.page.reload();
  await expectOnServer(stage, forms.complete);
  await expectDraft(phone, forms.draft);
  await phone.close();
}

async function phoneWithoutStatus(stage) {
  const { forms, withoutStatus } = await fixtureOf(stage);
  const phone = await phoneWith(stage, withoutStatus);
  await phone.open();
  await expectOnServer(stage, forms.unsentWithoutStatus);
  await openStation(phone, forms.unsentWithoutStatus);
  await phone.shows("1 foto sudah diterima");
  await phone.close();
}

export const cases = { usualPhone, phoneWithoutStatus };
