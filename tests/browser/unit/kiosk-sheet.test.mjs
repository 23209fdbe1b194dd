// How the kiosk presents results: ballot order, vote shares, and the contests of a region.

import assert from "node:assert/strict";
import test from "node:test";
import { choose, commonRegion, regionSheet, rows, stationSheet } from "../../../api/site/src/web/kiosk/kiosk-sheet.js";

const option = (id, order, color = null) => ({ id, name: `Calon ${order}`, order, color, party: null });
const labelled = (contest) => ({ ...contest, labels: contest.options.map(({ id, order }) => ({ id, short_name: `No. ${order}`, color: `#00000${order}` })) });
const PPWP = labelled({ id: "ppwp", name: "Presiden", kind: "ppwp", region: "0", regions: ["0"], options: [option("100027", 3), option("100025", 1, "#8CB9BD"), option("100026", 2, "red")] });
const TOTALS = { votes: { 100025: 25, 100026: 50, 100027: 25 }, valid: 90, invalid: 10, total: 110, registered: 200, turnout: 110 };
const PROGRESS = { stations: 4, reported: 3, counted: 2, counted_basis_points: 5000, held: 1, flagged: 0, partial: 0, certified: 0, registered: null, updated_at: null };
const contestant = (id, number, votes, share) => ({ id, number, name: `Calon ${number}`, short_name: `No. ${number}`, votes, share_basis_points: share });
const RESULTS = { contestants: [contestant("100025", "1", 25, 2500), contestant("100026", "2", 50, 5000), contestant("100027", "3", 25, 2500)] };

test("rows have the server's order, votes and shares", () => {
  const found = rows(RESULTS, PPWP, TOTALS.votes);
  assert.deepEqual(found.map(({ number }) => number), ["1", "2", "3"]);
  assert.deepEqual(found.map(({ share }) => share.text), ["25,00%", "50,00%", "25,00%"]);
  assert.deepEqual(rows({ contestants: [contestant("100025", "1", 0, null)] }, PPWP, {}).map(({ votes, share }) => [votes, share.text]), [["0", "\u2013"]]);
});

test("a contestant that the cached ballot lacks has its row", () => {
  const [row] = rows({ contestants: [contestant("100028", "4", 7, 700)] }, PPWP, { 100028: 7 });
  assert.deepEqual([row.name, row.votes, row.share.text], ["Calon 4", "7", "7,00%"]);
});

test("rows take short names and colours from the node", () => {
  const shown = rows(RESULTS, PPWP, TOTALS.votes).map(({ shortName, color }) => [shortName, color]);
  assert.deepEqual(shown, [["No. 1", "#000001"], ["No. 2", "#000002"], ["No. 3", "#000003"]]);
});

test("a party's row has its total, with its own box and its candidates as parts", () => {
  const line = (id, name, order, party) => ({ id, name, order, color: null, party });
  const options = [line("2", "Dua", 2, "Dua"), line("2-2", "Cici", 2, "Dua"), line("2-1", "Budi", 1, "Dua")];
  const contestants = [{ ...contestant("2", "2", 12, 8000), name: "Dua", candidates: ["2-1", "2-2"] }];
  const [row, ...others] = rows({ contestants }, labelled({ options }), { 2: 3, "2-2": 4, "2-1": 5 });
  assert.deepEqual([row.number, row.name, row.party, row.votes, row.share.text, others], ["2", "Dua", null, "12", "80,00%", []]);
  assert.deepEqual([row.own, ...row.candidates].map(({ name, votes }) => [name, votes]), [["Suara partai saja", "3"], ["2.1 Budi", "5"], ["2.2 Cici", "4"]]);
});

test("a region shows the chosen ballot if it has it, else its first", () => {
  const ballots = [{ id: "ppwp", label: "Presiden", election: null }, { id: "pdpr-3101", label: "DPR", election: "pdpr" }];
  assert.deepEqual(["pdpr", "pdpr-3101", "pdprdk", null].map((wanted) => choose(ballots, wanted).id), ["pdpr-3101", "pdpr-3101", "ppwp", "ppwp"]);
  assert.deepEqual(choose(ballots, null).choices, [{ id: "ppwp", name: "Presiden" }, { id: "pdpr", name: "DPR" }]);
  assert.deepEqual(choose([], null), { choices: [] });
});

test("a region's sheet has its progress, sums, children and page", () => {
  const children = [{ code: "317501", name: "MATRAMAN", version: 1, progress: { ...PROGRESS, reported: 4, counted: 4, held: 0 }, totals: TOTALS }];
  const body = { contest: "ppwp", region: { code: "3175", name: "KOTA JAKARTA TIMUR", level: "regency", path: [{ code: "0", name: "INDONESIA" }, { code: "31", name: "DKI JAKARTA" }] },
    as_of: { index: 456789, at: "2024-02-14T08:50:03Z", version: 1234 }, progress: PROGRESS, totals: TOTALS, children, next_poll_ms: 9000 };
  const sheet = regionSheet(body, PPWP, []);
  assert.deepEqual([sheet.at, sheet.version, sheet.address, sheet.pollMs], ["14 Februari 2024 15.50.03 WIB", "versi 1.234", "/ppwp/3175", 9000]);
  assert.deepEqual([sheet.counted.text, sheet.counted.share.text, sheet.marks], ["2 dari 4", "50,00%", [{ kind: "held", text: "1 ditahan, tidak dijumlahkan" }]]);
  assert.deepEqual(sheet.sums.map(([, count]) => count), ["90", "10", "110", "110"]);
  assert.equal(sheet.children[0].counted.whole, true);
});

test("a station's sheet has its state; a station without a form has no rows", () => {
  const station = { code: "3175011003012", number: 12, name: "TPS 012", kind: "home", path: [], registered: 250, location: null, contests: ["ppwp"] };
  const form = { votes: TOTALS.votes, valid: 100, invalid: null, total: 105 };
  const history = [{ revision: 1, at: "2024-02-14T08:00:00Z", index: 7 }, { revision: 2, at: "2024-02-14T09:00:00Z", index: 42 }];
  const sheet = stationSheet(station, { state: "reported", revision: 2, form, flags: [], history }, PPWP, []);
  assert.deepEqual([sheet.at, sheet.version, sheet.address], ["14 Februari 2024 16.00.00 WIB", "revisi 2", "/tps/3175011003012/ppwp"]);
  assert.deepEqual(sheet.sums.map(([, count]) => count), ["100", "\u2013", "105"]);
  const absent = stationSheet(station, { state: "absent", revision: 0, form: null, flags: [], history: [] }, PPWP, []);
  assert.deepEqual([absent.rows, absent.sums, absent.at], [[], [], null]);
});

test("the kiosk begins at the smallest region that holds all contests", () => {
  const top = (regions, next = null) => commonRegion({ contests: regions.map((region) => ({ region })), next });
  assert.deepEqual([top(["1374"]), top(["1374", "13"]), top(["1371", "1374"])], ["1374", "13", "13"]);
  assert.deepEqual([top([]), top(["0", "13"]), top(["13", "14"]), top(["1374"], "pkwkk-1374")], ["0", "0", "0", "0"]);
});
