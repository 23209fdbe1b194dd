// A form never waits for its photos: they follow, also after an outage of the scanner.

import { rmSync, symlinkSync } from "node:fs";
import { accessible } from "../accessible.mjs";
import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";
import { add, opened, picture } from "./photos.mjs";

const PPWP = "ppwp";

async function sentWithPhoto(phone, votes, width) {
  await phone.fillIn(numbers({ 100025: votes, 100026: 60, 100027: 40 }));
  await add(phone, await picture(phone.page, width, 300));
  await phone.readBack();
  await phone.send();
  await phone.receipt();
}

async function seen(stage, station) {
  const { flags, attachments, history } = await stage.station(0, stage.officer, PPWP, station);
  return [flags.map((flag) => flag.rule), attachments.length, history.map((entry) => entry.kind)];
}

async function alarm(stage) {
  return (await (await fetch(`${stage.ops}/metrics`)).text()).includes("\nrakit_scanner_failing 1");
}

async function whileTheScannerIsDown(stage) {
  const [first, second] = stage.stations;
  rmSync(stage.scanner.link, { force: true });
  const phone = await opened(stage, first);
  await sentWithPhoto(phone, 41, 400);
  await phone.shows("Pemeriksa virus di server sedang tidak menjawab");
  await accessible(phone.page, "a receipt whose photo waits");
  equal([await seen(stage, first), await alarm(stage)], [[["R31"], 0, ["report"]], true], "the form and the alarm");
  // Neither another form nor a correction waits behind that photo.
  await phone.blankForm(PPWP, second);
  await sentWithPhoto(phone, 45, 500);
  await phone.blankForm(PPWP, first);
  await phone.fillIn(numbers({ 100025: 42, 100026: 60, 100027: 40 }));
  await phone.page.getByLabel(/Mengapa/).fill("Salah ketik.");
  await phone.readBack();
  await phone.send();
  await until("the correction", async () => (await phone.stored("receipts")).length === 3);
  symlinkSync(stage.scanner.socket, stage.scanner.link);
  await phone.page.reload();
  await phone.shows("1 foto sudah diterima");
  await until("no waiting photo", async () => (await phone.stored("receipts")).every(({ photos }) => !photos || photos.state === "attached"));
  equal(await seen(stage, first), [[], 1, ["report", "correction", "photos"]], "the corrected form");
  equal([await seen(stage, second), await alarm(stage)], [[[], 1, ["report", "photos"]], false], "the other form and the alarm");
  await phone.close();
}

/** The server has attached the photo, and its answer is lost. The photo is not uploaded again. */
async function attachedOnce(stage) {
  const [, , station] = stage.stations;
  rmSync(stage.scanner.link, { force: true });
  symlinkSync(stage.scanner.socket, stage.scanner.link);
  const phone = await opened(stage, station);
  const uploads = [];
  phone.page.on("response", (response) => response.url().endsWith("/api/v1/attachments") && uploads.push(response.status()));
  await phone.page.evaluate(() => {
    const real = fetch;
    globalThis.fetch = async (path, options) => {
      const answer = await real(path, options);
      if (!path.endsWith("/photos")) return answer;
      globalThis.fetch = real;
      throw new TypeError("lost");
    };
  });
  await sentWithPhoto(phone, 48, 600);
  await phone.shows("1 foto sudah diterima");
  equal([await seen(stage, station), uploads], [[[], 1, ["report", "photos"]], [201]], "the form and the uploads");
  await phone.close();
}

export const cases = { whileTheScannerIsDown, attachedOnce };
