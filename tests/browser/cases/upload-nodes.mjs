// Photos go to an upload node on another origin, and to the app's own host only if that node fails.

import https from "node:https";
import { Door } from "../door.mjs";
import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";
import { add, opened, picture } from "./photos.mjs";

const PPWP = "ppwp";
const PATH = "/api/v1/attachments";
/** The position of the learner among the stage's nodes. */
const LEARNER = 3;
const UPLOADS_PER_ACCOUNT_MAX = 16;

/** Runs `work(door, phone, uploads)` with a balancer in front of the learner. `uploads` gets [origin, status] of each upload. */
async function withUploadNode(stage, station, work) {
  const door = await Door.before([stage.addresses[LEARNER]], stage.uploadPort);
  try {
    const [phone, uploads] = [await opened(stage, station), []];
    const note = (request, status) => request.method() === "POST" && request.url().endsWith(PATH) && uploads.push([new URL(request.url()).origin, status]);
    phone.page.on("response", (response) => note(response.request(), response.status()));
    phone.page.on("requestfailed", (request) => note(request, null));
    // The reloaded page and its content security policy come from the service worker.
    await phone.page.reload();
    await work(door, phone, uploads);
    await phone.close();
  } finally {
    door.close();
  }
}

async function sendWithPhotos(phone, votes, beforeSending) {
  await phone.fillIn(numbers({ 100025: votes, 100026: 60, 100027: 40 }));
  for (const height of [200, 300, 400]) await add(phone, await picture(phone.page, 10 * votes, height));
  await phone.readBack();
  await beforeSending?.();
  await phone.send();
  await phone.receipt();
}

async function attached(stage, phone, station) {
  await phone.shows("3 foto sudah diterima");
  equal((await stage.station(0, stage.officer, PPWP, station)).attachments.length, 3, "attachments");
}

function workingNodeTakesAllPhotos(stage) {
  const [station] = stage.stations;
  return withUploadNode(stage, station, async (door, phone, uploads) => {
    await sendWithPhotos(phone, 41);
    await attached(stage, phone, station);
    equal(uploads, Array(3).fill([door.base, 201]), "uploads");
  });
}

function unreachableNodeIsSkipped(stage) {
  const [, station] = stage.stations;
  return withUploadNode(stage, station, async (door, phone, uploads) => {
    door.shut();
    await sendWithPhotos(phone, 42);
    await attached(stage, phone, station);
    const [failed, stored] = [[door.base, null], [phone.base, 201]];
    equal(uploads, [failed, stored, failed, stored, stored], "uploads");
  });
}

/** Unfinished uploads take all of the account's slots at the learner. */
function busyNodeKeepsPhotosOnThePhone(stage) {
  const [, , station] = stage.stations;
  return withUploadNode(stage, station, async (door, phone, uploads) => {
    const token = await stage.token(LEARNER, stage.officer);
    const headers = { authorization: `Bearer ${token}`, "content-type": "image/jpeg", "content-length": 1_000_000 };
    const unfinished = [];
    await sendWithPhotos(phone, 43, () => {
      const options = { ...stage.addresses[LEARNER], method: "POST", path: PATH, headers, ca: stage.authority };
      while (unfinished.length <= UPLOADS_PER_ACCOUNT_MAX) unfinished.push(https.request(options));
      for (const request of unfinished) request.flushHeaders();
      // One is refused as soon as the others have their slots.
      return new Promise((resolve) => unfinished.forEach((request) => request.on("response", resolve).on("error", resolve)));
    });
    await until("a refusal", () => uploads.length > 0);
    for (const request of unfinished) request.destroy();
    await attached(stage, phone, station);
    equal([uploads[0], uploads.filter(([origin]) => origin !== door.base)], [[door.base, 503], []], "the first upload, and those elsewhere");
  });
}

export const cases = { workingNodeTakesAllPhotos, unreachableNodeIsSkipped, busyNodeKeepsPhotosOnThePhone };
