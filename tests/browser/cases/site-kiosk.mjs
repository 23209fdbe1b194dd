// The unattended kiosk: navigation to a station, the reset after a visitor, printed slips, and network loss.

import { fits } from "../accessible.mjs";
import { scanned } from "../camera.mjs";
import { NETWORK } from "../phone.mjs";
import { equal, until } from "../stage.mjs";

const POINTS_PER_MM = 72 / 25.4;

/** The kiosk with its results, and a clock that can be put forward. */
async function opened(stage) {
  const reader = await stage.reader({ width: 1080, height: 1920 });
  await reader.page.clock.install();
  await reader.open("/kios");
  await reader.page.locator(".options li").first().waitFor();
  return reader;
}

/** In landscape the results are next to the keypad and have less space. */
async function landscapeFits(stage) {
  for (const [width, height] of [[1024, 768], [1280, 800], [1920, 1080]]) {
    const reader = await stage.reader({ width, height });
    await reader.open("/kios");
    await reader.page.locator(".options li").first().waitFor();
    await fits(reader.page, `the kiosk on a screen of ${width} by ${height}`);
    await reader.page.getByRole("button", { name: /^Cari TPS/ }).click();
    for (const size of ["usual", "large"]) {
      const outside = await reader.page.locator(".key").evaluateAll((keys) => keys.filter((key) => {
        const [own, all] = [key, key.closest(".keys")].map((one) => one.getBoundingClientRect());
        return own.left < all.left - 1 || own.right > Math.min(all.right + 1, innerWidth);
      }).map((key) => key.textContent));
      equal(outside, [], `${size} keys beyond the keyboard at ${width} pixels`);
      await reader.page.getByRole("button", { name: "Tulisan besar" }).click();
    }
    await reader.close();
  }
}

async function typed(page, name) {
  await page.getByRole("button", { name: /^Cari TPS/ }).click();
  for (const letter of name) await page.getByRole("button", { name: letter === " " ? "Spasi" : letter.toUpperCase(), exact: letter !== " " }).first().click();
}

/** From the first screen to a station, by its own keys. */
async function searchFindsStation(stage) {
  const { name, station } = stage.places;
  const reader = await opened(stage);
  const { page } = reader;
  // The tiles for the first letters are in other places than those for the whole name.
  const whole = page.waitForResponse((response) => new URL(response.url()).searchParams.get("q") === name.toLowerCase());
  await typed(page, name);
  await (await whole).finished();
  await page.locator(`.tile[data-code="${station.slice(0, 10)}"]`).waitFor();
  const colours = await page.locator(".tile-name").first().evaluate((one) => [one, document.body].map((element) => getComputedStyle(element).color));
  equal(colours[0], colours[1], "the colour of a place's name");
  await page.locator(`.tile[data-code="${station.slice(0, 10)}"]`).click();
  await page.locator(`[data-code="${station}"]`).click();
  await page.getByRole("heading", { level: 1, name: /TPS/ }).waitFor();
  await page.getByRole("button", { name: "Beranda" }).click();
  await page.getByRole("button", { name: /^Cari TPS/ }).waitFor();
  await reader.close();
}

/** An idle visitor gets a prompt, then the kiosk resets. A visitor who responds continues. */
async function idleKioskResets(stage) {
  const { name, station } = stage.places;
  const reader = await opened(stage);
  const { page } = reader;
  const field = page.locator("main input");
  const question = page.getByRole("dialog");
  await page.getByRole("button", { name: "Tulisan besar" }).click();
  await typed(page, name);
  await page.locator(`.tile[data-code="${station.slice(0, 10)}"]`).waitFor();
  await page.clock.fastForward(41_000);
  await page.getByText("Sentuh layar agar tidak kembali").waitFor();
  await page.clock.fastForward(10_000);
  await question.getByText("Layar kembali ke beranda").waitFor();
  await question.getByRole("button", { name: "Lanjutkan" }).click();
  equal([await question.isVisible(), (await field.inputValue()).toLowerCase()], [false, name.toLowerCase()], "the screen of somebody who is still there");
  await page.clock.fastForward(52_000);
  await question.waitFor();
  await page.clock.fastForward(10_000);
  await page.locator("main.home").waitFor();
  equal([await question.isVisible(), await page.evaluate(() => document.documentElement.className)], [false, ""], "the first screen, in its own size");
  await page.getByRole("button", { name: /^Cari TPS/ }).click();
  equal([await field.inputValue(), await page.locator(".found .tile").count()], ["", 0], "what the next visitor finds");
  const traces = await page.evaluate(async () => [history.length, location.search, ...Object.keys(localStorage), ...(await (await caches.open("kios-hasil")).keys()).map(({ url }) => url)].join(" "));
  if (/search|stations|\d{13}/.test(traces)) throw new Error(`the device remembers: ${traces}`);
  await reader.close();
}

/** The screen for staff, behind a press of five seconds. */
async function paperOf(page, width) {
  const { x, y } = await page.locator("#merek").boundingBox();
  await page.mouse.move(x + 20, y + 20);
  await page.mouse.down();
  await page.clock.fastForward(5_100);
  await page.getByRole("heading", { name: "Layar petugas" }).waitFor();
  await page.mouse.up();
  const choice = page.getByRole("button", { name: `${width} mm` });
  await choice.click();
  equal(await choice.getAttribute("aria-pressed"), "true", `paper of ${width} mm`);
  await page.locator(".dock").getByRole("button", { name: "Beranda" }).click();
}

/** Width and height in millimetres of each page that the browser makes. */
async function printedPages(page) {
  const document = (await page.pdf({ preferCSSPageSize: true })).toString("latin1");
  const boxes = [...document.matchAll(/\/MediaBox\s*\[\s*0\s+0\s+([\d.]+)\s+([\d.]+)/g)];
  return boxes.map(([, width, height]) => [width, height].map((points) => Math.round(points / POINTS_PER_MM)));
}

/** One slip, as wide as the paper roll and as long as its text, with the screen's votes and a QR code of the page. */
async function slipIsPrinted(stage) {
  const reader = await opened(stage);
  const { page, base } = reader;
  const { totals } = await fetch(`${base}/api/v1/results/ppwp/0`).then((answer) => answer.json());
  for (const width of [80, 58]) {
    await paperOf(page, width);
    await page.locator("main.home").getByRole("button", { name: /^Cetak/ }).click();
    const slip = page.locator(`.slip[data-paper="${width}"]`);
    const text = (await slip.innerText()).replaceAll(".", "");
    for (const votes of Object.values(totals.votes)) if (!text.includes(`${votes} suara`)) throw new Error(`${votes} votes are not on the slip: ${text}`);
    equal(text.includes("indeks"), false, "a term of Raft on the slip");
    equal(await scanned(slip.locator(".qr")), `${base}/ppwp/0`, "where the code leads");
    await page.evaluate(() => (globalThis.print = () => (globalThis.printed = (globalThis.printed ?? 0) + 1)));
    await page.getByRole("button", { name: "Cetak sekarang" }).click();
    await page.getByText("Ambil struk").waitFor();
    equal(await page.evaluate(() => globalThis.printed), width === 80 ? 1 : 2, "slips asked for");
    const pages = await printedPages(page);
    equal(pages.map(([wide]) => wide), [width], "pages of a slip, by their width");
    if (pages[0][1] < width) throw new Error(`a slip of ${width} mm is only ${pages[0][1]} mm long`);
  }
  await reader.close();
}

/** Offline, the kiosk shows a notice and its last data, and can still restart. */
async function withoutNetwork(stage) {
  const reader = await opened(stage);
  const { page, context } = reader;
  const votes = () => page.locator(".options").innerText();
  const band = page.locator("#pita");
  const before = await votes();
  const kept = () => page.evaluate(async () => {
    const stores = await Promise.all((await caches.keys()).map(async (name) => [name, (await (await caches.open(name)).keys()).length]));
    return navigator.serviceWorker.controller !== null && stores.length === 2 && stores.every(([, count]) => count > 1);
  });
  await until("the kiosk on the device", kept);
  await context.setOffline(true);
  await page.clock.fastForward(30_000);
  await band.filter({ hasText: /Tidak ada jaringan\. Data per \d/ }).waitFor();
  equal(await votes(), before, "votes without a network");
  await page.reload();
  await band.filter({ hasText: /Tidak ada jaringan\. Data per \d/ }).waitFor();
  equal(await votes(), before, "votes of a kiosk that was switched on without a network");
  await context.setOffline(false);
  await until("news", async () => (await band.textContent()) === "");
  equal(await votes(), before, "votes with a network again");
  reader.complaints = reader.complaints.filter((complaint) => !NETWORK.test(complaint));
  await reader.close();
}

export const cases = { landscapeFits, searchFindsStation, idleKioskResets, slipIsPrinted, withoutNetwork };
