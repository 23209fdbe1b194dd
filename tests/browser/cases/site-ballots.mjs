// Ballots of any length on television, and pages that are open while the master data changes.

import { randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PICTURES } from "../accessible.mjs";
import { numbers } from "../phone.mjs";
import { equal, until } from "../stage.mjs";

const VILLAGE = "3101011001";
const LONG_NAME = "MUHAMMAD ABDURRAHMAN WAHYUDI-SRI MULYANI";

async function send(stage, method, path, body, more = {}) {
  const headers = { "idempotency-key": randomUUID(), ...more };
  const answer = await stage.call(0, method, `/api/v1/${path}`, { token: await stage.token(0, stage.officer), headers, body });
  equal(answer.status < 300, true, `${path}: ${JSON.stringify(answer.body)}`);
}

const amend = (stage, amendment) => send(stage, "POST", "master/amendments", { reason: "SK 1", amendments: [amendment] });

function contest(id, count) {
  const option = (_, place) => ({ id: String(place + 1), name: place % 3 === 1 ? `${place + 1}${LONG_NAME}` : `Ani${place + 1} - Budi`, order: place + 1, color: null, party: null });
  return { id, name: "Presiden dan Wakil Presiden", kind: "ppwp", region: "0", regions: ["0"], partial_forms: true, photo_required: false, options: Array.from({ length: count }, option) };
}

/** Defines a contest, and waits until `path` shows it. Its options can change until it has a form. */
async function define(stage, id, count, path) {
  await send(stage, "POST", "master/contests", { contests: [contest(id, count)] });
  await until(`the contest on ${path}`, async () => (await fetch(stage.public[0] + path)).ok);
}

/** Reports one form, and waits until `path` shows it. */
async function report(stage, id, count, path) {
  const defined = contest(id, count);
  const form = numbers(Object.fromEntries(defined.options.map(({ id, order }) => [id, order === 2 ? 20 : 1 + (order % 7)])));
  await send(stage, "PUT", `tallies/${id}/${VILLAGE}001`, { form, confirm: [], reason: null, attachments: [], observed_at: null }, { "if-none-match": "*" });
  await until(`the form on ${path}`, async () => (await (await fetch(stage.public[0] + path)).text()).includes("Data per"));
}

/** Saves the television page and the sharing picture, if screenshots are wanted. */
async function keep({ page, base }, id) {
  if (!PICTURES) return;
  await page.screenshot({ path: join(PICTURES, `situs-layar-${id}.png`) });
  await writeFile(join(PICTURES, `situs-gambar-${id}.png`), (await fetch(`${base}/gambar/${id}/0.png`)).body);
}

/** Gives the page a nation's totals and, on a short ballot, portraits. */
function enlarge() {
  for (const votes of document.querySelectorAll(".got small")) votes.textContent = "164.227.475 suara";
  for (const number of document.querySelectorAll(".standings:not(.many) .number")) {
    number.after(Object.assign(new Image(), { src: document.querySelector("link[rel=icon]").href, alt: "" }));
  }
}

/** The parts of the television page that overlap another, or leave the screen. */
function collisions() {
  const box = (part) => part.getBoundingClientRect();
  const shown = [...document.querySelectorAll(".parts section")].find((part) => Math.abs(box(part).top - box(part.closest(".parts")).top) < 2);
  const parts = [...document.querySelectorAll(".head > *, .lead, #garis, .foot"), ...shown.querySelectorAll(".number, img, .who, .bar, .got > *, .note")];
  const screen = box(document.querySelector(".screen"));
  const overlap = (one, other) => Math.min(one.right, other.right) - Math.max(one.left, other.left) > 1 && Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top) > 1;
  const collides = (part) => parts.some((other) => other.parentNode !== part.parentNode && overlap(box(part), box(other)));
  const isOutside = (part) => box(part).bottom > screen.bottom || box(part).right > screen.right || part.scrollWidth > box(part).width + 1;
  return parts.filter((part) => collides(part) || isOutside(part)).map((part) => part.outerHTML.slice(0, 80));
}

/** The ballot numbers that a viewer sees now. */
function numbersOnScreen() {
  const isSeen = (number) => {
    const { left, top, width, height } = number.getBoundingClientRect();
    return document.elementFromPoint(left + width / 2, top + height / 2) === number;
  };
  return [...document.querySelectorAll("#suara .number")].filter(isSeen).map((number) => Number(number.textContent));
}

async function televisionHoldsAnyBallot(stage) {
  await amend(stage, { action: "begin_rehearsal" });
  const reader = await stage.reader({ width: 1280, height: 720 });
  const { page } = reader;
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(3_600_000);
  for (const count of [2, 4, 5, 8, 18, 24, 25, 54]) {
    const id = `uji-${count}`;
    await define(stage, id, count, `/layar/${id}/0`);
    await report(stage, id, count, `/layar/${id}/0`);
    if (count === 4) {
      await amend(stage, { action: "disqualify_option", contest: id, option: "2" });
      await until("the disqualification", async () => (await (await fetch(`${reader.base}/layar/${id}/0`)).text()).includes("Dibatalkan"));
    }
    await reader.open(`/layar/${id}/0`);
    await page.evaluate(enlarge);
    await keep(reader, id);
    const seen = [];
    for (let part = 0; part <= Math.ceil(count / 24); part += 1) {
      equal(await page.evaluate(collisions), [], `collisions among ${count} contestants`);
      seen.push(await page.evaluate(numbersOnScreen));
      await page.clock.runFor(10_000);
    }
    equal(seen.pop(), seen[0], "the first part after the last");
    equal(seen.flat(), Array.from({ length: count }, (_, place) => place + 1), "the contestants of all parts");
    equal(await page.locator(".head").getByText("LATIHAN").isVisible(), true, "the rehearsal's badge");
  }
  await reader.close();
}

/** Advances the page's clock until `look` succeeds. */
function passes(page, what, look) {
  return until(what, async () => {
    await page.clock.fastForward(25_000);
    return look();
  });
}

async function opened(stage, path, more = {}) {
  const reader = await stage.reader(more);
  await reader.page.clock.install();
  await reader.open(path);
  return reader;
}

/** The text of an open page equals that of a page that is opened later. */
async function catchesUp(stage, reader, path, words) {
  await until(`${words} on ${path}`, async () => (await (await fetch(reader.base + path)).text()).includes(words));
  const later = await stage.reader({});
  const text = ({ page }) => page.locator("main").textContent();
  await passes(reader.page, `the open ${path}`, async () => {
    await later.open(path);
    return (await text(reader)) === (await text(later));
  });
  await later.close();
}

async function openPagesFollowMasterData(stage) {
  const paths = [`/ubah/${VILLAGE}`, "/layar/ubah/0", `/tps/${VILLAGE}001/ubah`];
  await define(stage, "ubah", 4, paths[0]);
  const readers = [];
  for (const path of paths) readers.push(await opened(stage, path));
  const { page } = readers[0];
  await page.locator("thead button").nth(1).click();
  await amend(stage, { action: "move_station", station: `${VILLAGE}002`, to: "3101011002900" });
  await passes(page, "a table without the station", async () => (await page.locator(`#baris a[href*="${VILLAGE}002"]`).count()) === 0);
  await amend(stage, { action: "correct_contest", definition: contest("ubah", 5) });
  await report(stage, "ubah", 5, paths[0]);
  for (const [place, path] of paths.entries()) await catchesUp(stage, readers[place], path, "5MUHAMMAD");
  await passes(page, "five pairs", async () => (await page.locator("thead .number").count()) === 5);
  equal(await page.locator("#baris tr").first().locator("th, td").count(), await page.locator("thead:has(.sort) th").count(), "cells under the headings");
  await page.locator("thead button").nth(5).click();
  equal(await page.locator("thead th").nth(5).getAttribute("aria-sort"), "descending", "the order by the new pair");
  for (const reader of readers) await reader.close();
}

async function kioskFollowsMasterData(stage) {
  await define(stage, "layani", 4, "/layar/layani/0");
  const reader = await opened(stage, "/kios?contest=layani");
  const { page } = reader;
  await page.locator(".options li").nth(3).waitFor();
  await amend(stage, { action: "correct_contest", definition: { ...contest("layani", 5), name: "Nama baru" } });
  await report(stage, "layani", 5, "/layar/layani/0");
  const began = await page.evaluate(() => Date.now());
  await until("the change on the server", async () => (await (await fetch(`${reader.base}/api/v1/results/layani/0`)).json()).contestants.length === 5);
  await page.clock.setSystemTime(began + 61_000);
  await page.evaluate(() => dispatchEvent(new Event("online")));
  await page.locator("#ringkas").getByText("Nama baru").waitFor();
  equal((await page.locator(".options .edge").evaluateAll((bars) => bars.map((bar) => bar.getAttribute("fill")[0]))).join(""), "#####", "bars with their colours");
  await reader.close();
}

async function kioskHasTheOrganisersTitle(stage) {
  await send(stage, "POST", "master/organiser", { name: "KPU <Kota>" });
  const reader = await opened(stage, "/kios");
  await passes(reader.page, "the title", async () => (await reader.page.title()) === "Beranda - Kios KPU <Kota>");
  await reader.close();
}

export const cases = { televisionHoldsAnyBallot, openPagesFollowMasterData, kioskFollowsMasterData, kioskHasTheOrganisersTitle };
