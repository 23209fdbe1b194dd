// From the printed sheet to the receipt on a small phone: offline half-way, one node killed. Then a witness scans the receipt.

import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { accessible } from "../accessible.mjs";
import { leaves, numbers } from "../phone.mjs";
import { equal, keyHash, until } from "../stage.mjs";
import { add, picture } from "./photos.mjs";

/** What the sheet's QR code says, put together from its text. */
function scanned(sheet) {
  const code = sheet.match(/(\w{4}-\w{4})\s+(\w{4}-\w{4})/).slice(1).join("-");
  return `${sheet.match(/https:\S+/)[0]}#akun=kpps-1&kode=${code}`;
}

async function officer(stage) {
  const phone = await stage.phone({ width: 320, height: 568, spki: keyHash(new X509Certificate(readFileSync(stage.issuer))) });
  const { page } = phone;
  const effort = { taps: 0, keys: 0 };
  const tap = async (target) => {
    await target.first().click();
    effort.taps += 1;
  };
  const button = (name) => page.getByRole("button", { name });
  const began = Date.now();
  await page.goto(scanned(stage.sheet));
  await tap(button("Masuk"));
  await tap(page.locator(`a[href$="/ppwp/${stage.code}"]`));
  await tap(page.locator(`a[href="#/isi/ppwp/${stage.code}"]`));
  await page.getByText("kotak terisi").waitFor();
  await phone.prepared();
  const boxes = leaves(numbers({ 100025: 41, 100026: 60, 100027: 40 }));
  await tap(phone.box(boxes[0][0]));
  for (const [position, [pointer, number]] of boxes.entries()) {
    if (position === boxes.length / 2) {
      await phone.context.setOffline(true);
      stage.door.shut();
      await stage.kill(0);
    }
    if (!(await phone.box(pointer).evaluate((box) => box === document.activeElement))) await tap(phone.box(pointer));
    await page.keyboard.type(String(number));
    await page.keyboard.press("Enter");
    effort.keys += String(number).length + 1;
  }
  await add(phone, await picture(page, 1200, 1600));
  effort.taps += 1;
  await tap(button("Baca ulang"));
  await phone.heading("Baca ulang");
  await tap(button("Kirim"));
  await until("the form in the queue", async () => (await phone.stored("queue")).length === 1);
  const online = Date.now();
  stage.door.reopen();
  await phone.context.setOffline(false);
  await phone.receipt();
  stage.measured({ ...effort, seconds: (Date.now() - began) / 1000, secondsAfterSignal: (Date.now() - online) / 1000 });
  await until("the photo", async () => (await stage.station(1, stage.admin, "ppwp", stage.code)).attachments.length === 1);
  await stage.start(0);
  return phone;
}

/** The receipt's address opens the public page, which compares it. */
async function witness(stage, phone) {
  const [{ site, receipt }] = await phone.stored("receipts");
  const reader = await stage.reader({ base: site, width: 320, height: 568 });
  const says = async (revision, digest, verdict) => {
    await reader.page.goto(`${site}/tps/${stage.code}#pemilihan=ppwp&revisi=${revision}&sidik=${digest}`);
    await reader.page.getByRole("status").filter({ hasText: verdict }).waitFor();
  };
  await until("the form on the public side", async () => (await fetch(`${site}/api/v1/stations/${stage.code}/ppwp?min_index=${receipt.index}`).catch(() => null))?.ok);
  await says(1, receipt.digest, "Tanda terima cocok.");
  await accessible(reader.page, "a receipt that was checked");
  await says(1, `${receipt.digest.slice(0, 63)}${receipt.digest.endsWith("0") ? 1 : 0}`, "Tanda terima tidak cocok.");
  await says(2, receipt.digest, "belum ditemukan");
  await says(1, receipt.digest.slice(0, 12), "tidak terbaca");
  await reader.close();
}

async function journey(stage) {
  const phone = await officer(stage);
  equal(stage.revisions(await stage.station(1, stage.admin, "ppwp", stage.code)), [1], "revisions");
  await witness(stage, phone);
  await phone.close();
}

export const cases = { journey };
