// Fifty phones send forms with photos while the scanner is away for ten minutes. No phone is touched after its receipt.

import { rmSync, symlinkSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";
import { add, opened, picture } from "./photos.mjs";

const OUTAGE_MS = 600_000;
/** Longer than a phone's longest wait between two attempts. */
const RETURN_MS_MAX = 420_000;

async function outage(stage) {
  rmSync(stage.scanner.link, { force: true });
  await stage.token(0, stage.officer);
  const began = Date.now();
  const waits = [];
  for (const [position, station] of stage.stations.entries()) {
    const phone = await opened(stage, station);
    await phone.fillIn(numbers({ 100025: 20 + position, 100026: 60, 100027: 40 }));
    await add(phone, await picture(phone.page, 400 + position, 300));
    await phone.readBack();
    const sent = Date.now();
    await phone.send();
    await phone.receipt();
    waits.push(Date.now() - sent);
  }
  async function count(wanted) {
    const forms = {};
    for (const station of stage.stations) {
      // A node that is busy with fifty photos may refuse a read.
      await until(`the form of ${station}`, async () => (forms[station] = await stage.station(0, stage.officer, "ppwp", station)));
    }
    return Object.values(forms).filter(wanted).length;
  }
  await pause(Math.max(0, began + OUTAGE_MS - Date.now()));
  equal(await count((form) => form.revision === 1 && form.attachments.length === 0), stage.stations.length, "forms without photos");
  symlinkSync(stage.scanner.socket, stage.scanner.link);
  const returned = Date.now();
  while ((await count((form) => form.attachments.length === 1 && form.flags.every(({ rule }) => rule !== "R31"))) < stage.stations.length) {
    if (Date.now() - returned > RETURN_MS_MAX) throw new Error("not all photos were attached");
    await pause(1000);
  }
  waits.sort((left, right) => left - right);
  stage.measured({ phones: waits.length, outageMs: returned - began, receiptMsMedian: waits[waits.length >> 1], receiptMsMax: waits.at(-1), photosMs: Date.now() - returned });
}

export const cases = { outage };
