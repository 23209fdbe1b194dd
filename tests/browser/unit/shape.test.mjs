// The form's paper layout, and activation codes in URLs.

import assert from "node:assert/strict";
import test from "node:test";
import { activation } from "../../../api/site/src/web/entry/camera.js";
import { extraPhotos, missingPhotos, partyCheck, partyLists, boxesOf, countMax, formOf, partsOf, valuesOf } from "../../../api/site/src/web/entry/shape.js";
import { boxes, CONTEST, FORM } from "./ballot.mjs";

test("a form survives a round trip through its boxes", () => {
  assert.deepEqual(formOf(valuesOf(FORM, CONTEST), CONTEST), FORM);
  assert.equal(boxesOf(CONTEST).length, 18 + 4 + 3 + 3);
  assert.deepEqual(partsOf(CONTEST).map((part) => part.id), ["I", "II", "III", "IV", "V"]);
});

test("unknown parts of a form leave their boxes empty", () => {
  const values = valuesOf({ ...FORM, ballots: null, valid: null }, CONTEST);
  assert.equal(values["/ballots/used"], undefined);
  assert.equal(values["/valid"], undefined);
  assert.equal(values["/total"], boxes()["/total"]);
});

test("a lone total fills its box, and leaves men and women empty", () => {
  const values = valuesOf({ ...FORM, registered: null, registered_total: 280, turnout: null, turnout_total: 0 }, CONTEST);
  const filled = Object.entries(values).filter(([pointer]) => /^\/(registered|turnout)/.test(pointer));
  assert.deepEqual(filled, [["/registered/total", "280"], ["/turnout/total/total", "0"]]);
});

test("candidates are grouped by party, and pairs are not", () => {
  const option = (id, party) => ({ id, name: id, order: 1, color: null, party });
  const groups = (options) => partsOf({ ...CONTEST, options })[3].groups.map((group) => [group.title, group.rows.length]);
  assert.deepEqual(groups([option("a", "Satu"), option("b", "Satu"), option("c", "Dua")]), [["Satu", 2], ["Dua", 1]]);
  assert.deepEqual(groups([option("a", "Satu"), option("b", "Dua")]), [[null, 2]]);
});

test("the kind of station sets the number of digits", () => {
  const most = (kind, code = "3101011001001") => countMax({ kind, code });
  assert.deepEqual([most("home"), most("special"), most("ksk"), most("tpsln"), most("pos"), most(null), most(null, "9949010001007")], [999, 999, 9999, 9999, 99999, 999, 99999]);
});

test("only an activation code is read from a URL", () => {
  assert.deepEqual(activation("https://entri.example/entri/#akun=kpps-1&kode=AB-12"), { username: "kpps-1", code: "AB-12" });
  assert.deepEqual(activation("#akun=kpps%201&kode=x"), { username: "kpps 1", code: "x" });
  for (const text of ["https://entri.example/entri/", "#akun=x", "#kode=x", "", "#/isi/ppwp/3101011001001"]) assert.equal(activation(text), null);
});

const lists = (count) => Array.from({ length: count }, (_, position) => position + 1)
  .flatMap((order) => [{ id: `${order}-1`, name: "Ani", order: 1, party: `P${order}` }, { id: `${order}`, name: `P${order}`, order, party: `P${order}` }]);

test("every page of a long form fits the cluster's limit of photos", () => {
  for (const [parties, limit, photos] of [[18, 40, 20], [24, 40, 26], [18, 16, 10], [24, 16, 13]]) {
    const missing = missingPhotos({ options: lists(parties), photos_max: limit }, []);
    assert.deepEqual([missing.length, missing.flatMap(({ pages }) => pages).length], [photos, parties + 2]);
  }
});

test("a DPD form names its missing pages, however many its candidates take", () => {
  const contest = { kind: "pdpd", options: [] };
  const [first, candidates, last] = missingPhotos(contest, []);
  const [more] = extraPhotos(contest);
  assert.deepEqual(missingPhotos(contest, [first, more, more]), [candidates, last]);
  assert.deepEqual(missingPhotos(contest, [first, candidates, more, last]), []);
  assert.ok(candidates.pages[0] < more.pages[0] && more.pages[0] < last.pages[0]);
  assert.deepEqual([missingPhotos(CONTEST, []), extraPhotos(CONTEST)], [[], []]);
});

test("a confirmed difference holds only for the numbers that were confirmed", () => {
  const [list] = partyLists({ options: lists(2) });
  const done = (votes, differences) => partyCheck(list, { values: { "/votes/1": "1", "/votes/1-1": votes }, subtotals: { 1: "42" }, differences }).done;
  assert.deepEqual([done("41"), done("91"), done("91", { 1: "92/42" }), done("90", { 1: "92/42" })], [true, false, true, false]);
});
