// An officer's first report at a station whose imported form was undone.

import { randomUUID } from "node:crypto";
import { numbers } from "../phone.mjs";
import { equal } from "../stage.mjs";

const form = (first) => numbers({ 100025: first, 100026: 60, 100027: 40 });

/** Sends a form with 35 votes for the first option, after the import `id` has stored one with `votes`. */
async function sentAfterImport(stage, station, id, votes) {
  const [token, phone] = [await stage.token(0, stage.admin), await stage.phone()];
  await phone.open();
  await phone.signIn(stage.officer);
  await phone.prepared();
  await phone.blankForm("ppwp", station);
  await phone.fillIn(form(35));
  await phone.readBack();
  const items = [{ key: randomUUID(), contest: "ppwp", station, if_revision: 0, form: form(votes) }];
  const imported = await stage.call(0, "POST", "/api/v1/batches", { token, headers: { "rakit-import": id }, body: { items } });
  equal(imported.body.results[0].status, 201, "the imported form");
  await phone.send();
  await phone.shows("Jadikan koreksi atas revisi 1");
  return phone;
}

async function undo(stage, id) {
  const token = await stage.token(0, stage.admin);
  return (await stage.call(0, "POST", `/api/v1/imports/${id}/undo`, { token, body: { reason: "berkas keliru" } })).body.forms[0].status;
}

/** The imported form refuses the officer's. After the undo, the same entry is the first report. */
async function refusedFormBecomesFirstReport(stage) {
  const [[station], id] = [stage.stations, "00000000000000aa"];
  const phone = await sentAfterImport(stage, station, id, 36);
  equal(await undo(stage, id), "undone", "the undo");
  await phone.page.reload();
  await phone.tap("Jadikan laporan pertama");
  await phone.heading("Isi formulir");
  await phone.readBack();
  await phone.send();
  await phone.receipt();
  const seen = await stage.station(0, stage.officer, "ppwp", station);
  equal([seen.history.map(({ kind }) => kind), seen.form.votes["100025"]], [["report", "withdrawal", "report"], 35], "the officer's form");
  await phone.close();
}

/** The phone takes no imported form for its own write, so an undo cannot remove what it shows as accepted. */
async function equalFormSurvivesTheUndo(stage) {
  const [[, station], id] = [stage.stations, "00000000000000bb"];
  const phone = await sentAfterImport(stage, station, id, 35);
  await phone.shows("Revisi itu berasal dari impor");
  await phone.tap("Jadikan koreksi atas revisi 1");
  await phone.heading("Isi formulir");
  await phone.page.getByLabel(/Mengapa/).fill("Sama dengan kertas.");
  await phone.readBack();
  await phone.send();
  await phone.receipt();
  equal(await undo(stage, id), "changed", "the undo");
  await phone.close();
}

export const cases = { refusedFormBecomesFirstReport, equalFormSurvivesTheUndo };
