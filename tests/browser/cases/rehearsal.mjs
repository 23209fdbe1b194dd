// A phone marks a rehearsal, and sends none of its forms into the real count.

import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";
import { add, picture } from "./photos.mjs";
import { look } from "./truth.mjs";

async function amend(stage, action) {
  const [token, headers] = [await stage.token(0, stage.admin), { "idempotency-key": crypto.randomUUID() }];
  const answer = await stage.call(0, "POST", "/api/v1/master/amendments", { token, headers, body: { reason: "uji", amendments: [{ action }] } });
  equal(answer.status, 200, action);
  return answer.body.changed;
}

async function sent(phone, station, withPhoto = false) {
  await phone.blankForm("ppwp", station);
  await phone.fillIn(numbers({ 100025: 41, 100026: 60, 100027: 40 }));
  if (withPhoto) await add(phone, await picture(phone.page, 900, 700));
  await phone.readBack();
  await phone.send();
}

function firstEvent(stage, station) {
  return until("the form", async () => (await stage.station(0, stage.admin, "ppwp", station)).history[0]);
}

async function aWaitingFormEndsWithItsRehearsal(stage) {
  const [first, second] = stage.stations;
  await amend(stage, "begin_rehearsal");
  const phone = await stage.phone();
  await phone.open();
  await phone.signIn(stage.officer);
  await phone.prepared();
  await phone.shows("LATIHAN.");
  await sent(phone, first);
  await phone.receipt();
  equal((await firstEvent(stage, first)).count_kind, "rehearsal", "the mark");
  stage.door.shut();
  await sent(phone, second);
  await phone.shows("1 menunggu");
  while ((await amend(stage, "end_rehearsal")) > 0);
  stage.door.reopen();
  await phone.page.reload();
  await phone.shows("Latihan sudah selesai");
  equal((await stage.station(0, stage.admin, "ppwp", second)).state, "absent", "the form that waited");
  await sent(phone, first);
  await phone.receipt();
  const real = await firstEvent(stage, first);
  equal([real.revision, real.count_kind ?? null], [1, null], "the real form");
  await phone.close();
}

/** A phone that knows of a new rehearsal, and can open the forms of two stations offline. */
async function rehearsingPhone(stage) {
  const [first, second] = stage.stations;
  await amend(stage, "begin_rehearsal");
  const phone = await stage.phone();
  await phone.open();
  await phone.signIn(stage.officer);
  await phone.prepared();
  await phone.shows("LATIHAN.");
  // The app fetches these after it shows the list. Without them no form opens offline.
  for (const path of ["/contests/ppwp", `/stations/${first}`, `/stations/${second}`]) {
    await until(`${path} on the phone`, async () => (await phone.stored("answers")).some(({ id }) => id.endsWith(`|${path}`)));
  }
  return phone;
}

/** The phone still shows LATIHAN when the real form is typed. It leaves the cluster without a form. */
async function aPhoneThatMissedTheEndKeepsLaterFormsAsDrafts(stage) {
  const [first, second] = stage.stations;
  const phone = await rehearsingPhone(stage);
  stage.door.shut();
  await sent(phone, first, true);
  await phone.shows("1 menunggu");
  while ((await amend(stage, "end_rehearsal")) > 0);
  await sent(phone, second, true);
  await phone.shows("2 menunggu");
  stage.door.reopen();
  await phone.page.reload();
  await phone.shows("menjadi draf");
  const drafts = await phone.stored("drafts");
  equal(drafts.map((draft) => [draft.station, draft.values["/votes/100025"]]), [[first, "41"], [second, "41"]], "the drafts");
  equal(await phone.stored("queue"), [], "the queue");
  await phone.goto("tps", "ppwp", first);
  await phone.page.locator(".place .code", { hasText: first }).waitFor();
  await phone.tap("Hanya latihan, buang");
  await phone.tap("Ya, buang");
  await phone.page.getByRole("link", { name: "Isi formulir" }).waitFor();
  equal((await phone.stored("photos")).map(({ id }) => id), drafts[1].photos, "the photos");
  await phone.goto("tps", "ppwp", second);
  await phone.tap("Hasil asli, periksa dan kirim");
  await phone.shows("28 dari 28 kotak terisi");
  await phone.page.getByText("menjadi draf").waitFor({ state: "detached" });
  await phone.close();
}

/** The officer types the real numbers as a correction of the practice form. It leaves the cluster without a form. */
async function practiceReceiptIsNotShownAfterTheEnd(stage) {
  const [first] = stage.stations;
  const phone = await rehearsingPhone(stage);
  await sent(phone, first);
  await phone.shows("Latihan, tidak dihitung");
  await phone.tap("Kembali ke daftar TPS", "link");
  await phone.shows("Diterima #");
  stage.door.shut();
  while ((await amend(stage, "end_rehearsal")) > 0);
  await phone.blankForm("ppwp", first);
  await phone.fillIn(numbers({ 100025: 42, 100026: 60, 100027: 40 }));
  await phone.page.getByLabel(/Mengapa/).fill("Hasil asli.");
  await phone.readBack();
  await phone.send();
  stage.door.reopen();
  await phone.page.evaluate(() => dispatchEvent(new Event("online")));
  await phone.shows("Isian ini tidak tercatat di server");
  await look(phone, "draf-latihan");
  equal(await phone.page.getByText("Diterima").count(), 0, "claims on the station's screen");
  await phone.tap("Kembali ke daftar TPS", "link");
  await phone.shows("Draf dari masa latihan");
  equal(await phone.page.getByText("Diterima").count(), 0, "claims in the list");
  await phone.close();
}

/** A tab is restored on the form. It leaves the cluster without a form. */
async function practiceDraftIsNotInTheRealForm(stage) {
  const [first] = stage.stations;
  const phone = await rehearsingPhone(stage);
  await phone.blankForm("ppwp", first);
  await phone.fillIn(numbers({ 100025: 41, 100026: 60, 100027: 40 }));
  await add(phone, await picture(phone.page, 900, 700));
  while ((await amend(stage, "end_rehearsal")) > 0);
  await phone.page.reload();
  await phone.tap("Hanya latihan, buang");
  await phone.tap("Ya, buang");
  await phone.tap("Isi formulir", "link");
  await phone.shows("0 dari 28 kotak terisi");
  equal([await phone.stored("photos"), await phone.stored("drafts")], [[], []], "the practice input");
  await phone.close();
}

/** The phone dates the real form a day early, which is before the end. It leaves the cluster without a form. */
async function aWrongClockCostsNoRealForm(stage) {
  const [first] = stage.stations;
  const phone = await rehearsingPhone(stage);
  stage.door.shut();
  while ((await amend(stage, "end_rehearsal")) > 0);
  await phone.page.clock.setSystemTime(Date.now() - 24 * 60 * 60 * 1000);
  await sent(phone, first, true);
  await phone.shows("1 menunggu");
  stage.door.reopen();
  await phone.page.reload();
  await phone.shows("menjadi draf");
  const drafts = await phone.stored("drafts");
  equal(drafts.map((draft) => [draft.station, draft.values["/votes/100025"]]), [[first, "41"]], "the drafts");
  equal((await phone.stored("photos")).map(({ id }) => id), drafts[0].photos, "the photos");
  await phone.close();
}

async function setPollDay(stage, at) {
  const token = await stage.token(0, stage.admin);
  const [definition] = (await stage.call(0, "GET", "/api/v1/contests", { token })).body.contests;
  const day = at && new Date(at).toISOString().slice(0, 10);
  const body = { reason: "uji", amendments: [{ action: "correct_contest", definition: { ...definition, poll_day: day } }] };
  const answer = await stage.call(0, "POST", "/api/v1/master/amendments", { token, headers: { "idempotency-key": crypto.randomUUID() }, body });
  equal(answer.status, 200, "the poll day");
}

/** The phone practises, and is next opened on the poll day without a signal. It leaves the cluster without a form. */
async function offlinePhoneKnowsThatThePollDayHasBegun(stage) {
  const [first] = stage.stations;
  const DAY_MS = 24 * 60 * 60 * 1000;
  await setPollDay(stage, Date.now() + 7 * DAY_MS);
  const phone = await rehearsingPhone(stage);
  await sent(phone, first);
  await phone.receipt();
  stage.door.shut();
  await phone.page.clock.setSystemTime(Date.now() + 8 * DAY_MS);
  await phone.page.reload();
  await phone.shows("Latihan sudah selesai");
  await sent(phone, first);
  await phone.shows("1 menunggu");
  const queue = await phone.stored("queue");
  equal(queue.map((item) => [item.base_revision, item.content.count_kind ?? null]), [[0, null]], "the real form");
  equal(await phone.stored("receipts"), [], "the practice receipt");
  await phone.close();
  stage.door.reopen();
  await setPollDay(stage, null);
  while ((await amend(stage, "end_rehearsal")) > 0);
}

/** The phone gets no status while the rehearsal runs, so it marks nothing. It leaves the cluster without a form. */
async function offlinePhoneSendsNoRehearsalForm(stage) {
  const [first, second] = stage.stations;
  const phone = await stage.phone();
  await phone.open();
  await phone.signIn(stage.officer);
  await phone.prepared();
  await until("the first status", async () => (await phone.stored("meta")).some(({ id }) => id === "origin"));
  await phone.page.route("**/api/v1/status", (route) => route.abort());
  await amend(stage, "begin_rehearsal");
  await sent(phone, first, true);
  await phone.receipt();
  stage.door.shut();
  await sent(phone, second);
  await until("the waiting form", async () => (await phone.stored("queue")).length === 1);
  equal((await phone.stored("photos")).length, 1, "the waiting photo");
  while ((await amend(stage, "end_rehearsal")) > 0);
  await phone.page.unroute("**/api/v1/status");
  stage.door.reopen();
  await phone.page.reload();
  await until("the refusal", async () => (await phone.stored("queue"))[0].state === "refused");
  await until("the end of the photo", async () => (await phone.stored("photos")).length === 0);
  equal((await stage.station(0, stage.admin, "ppwp", second)).state, "absent", "the form that waited");
  await phone.close();
}

export const cases = { offlinePhoneSendsNoRehearsalForm, aPhoneThatMissedTheEndKeepsLaterFormsAsDrafts, practiceReceiptIsNotShownAfterTheEnd, practiceDraftIsNotInTheRealForm, aWrongClockCostsNoRealForm, offlinePhoneKnowsThatThePollDayHasBegun, aWaitingFormEndsWithItsRehearsal };
