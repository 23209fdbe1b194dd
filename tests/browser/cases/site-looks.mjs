// Every page of the public site, narrow and wide, light and dark, on paper, and without a script.

import { mkdir } from "node:fs/promises";
import { createServer } from "node:http";
import { accessible, fits, PICTURES } from "../accessible.mjs";
import { equal } from "../stage.mjs";

/** The pages to check, by screenshot name. */
function pages({ places }) {
  const { province, regency, village, absent, photographed } = places;
  return {
    nasional: "/", provinsi: `/ppwp/${province}`, kabupaten: `/ppwp/${regency}`, desa: `/ppwp/${village}`, tps: `/tps/${photographed}`,
    "tps-belum": `/tps/${absent}`, cari: "/cari", "cari-hasil": "/cari?q=kebon+jeruk", "cari-nihil": "/cari?q=zzzzzz", janggal: "/janggal/ppwp/0",
    tren: "/tren/ppwp/0", sisip: "/sisip/ppwp/31", layar: "/layar/ppwp/0",
    status: "/status", tentang: "/tentang", docs: "/docs", kios: "/kios", lapor: `/lapor/${photographed}/ppwp`, "lapor-belum": `/lapor/${absent}/ppwp`,
  };
}

async function kept(page, name, fullPage = true) {
  if (!PICTURES) return;
  await mkdir(PICTURES, { recursive: true });
  await page.screenshot({ path: `${PICTURES}/situs-${name}.png`, fullPage });
}

/** Loads a page and everything that it fetches later. */
async function opened(reader, name, path) {
  await reader.open(path);
  const { page } = reader;
  if (name === "kios") await page.locator("#suara li, .options li").first().waitFor();
  if (name === "tps") {
    const image = page.locator(".photos img").first();
    await image.scrollIntoViewIfNeeded();
    equal(await image.evaluate((one) => one.decode().then(() => one.naturalWidth)), 720, "the photo's width");
    await page.evaluate(() => scrollTo(0, 0));
  }
}

/** Checks all pages before it reports failures. */
async function walk(stage, { dark = false, widths, judged = accessible }) {
  const wrong = [];
  for (const width of widths) {
    const reader = await stage.reader({ dark, width, height: width > 2000 ? 2160 : width < 500 ? 640 : 900 });
    for (const [name, path] of Object.entries(pages(stage))) {
      await opened(reader, name, path);
      const called = `${dark ? "gelap" : "terang"}-${width}-${name}`;
      await judged(reader.page, called).catch((error) => wrong.push(error.message));
      await kept(reader.page, called, width < 2000);
    }
    await reader.close();
  }
  if (wrong.length > 0) throw new Error(wrong.join("\n"));
}

/** The printed page has no controls and all rows of the table. */
async function paper(stage) {
  const reader = await stage.reader({ width: 794, height: 1123 });
  for (const name of ["nasional", "desa", "tps"]) {
    await opened(reader, name, pages(stage)[name]);
    await reader.page.emulateMedia({ media: "print" });
    for (const pressed of [".top nav", ".files", "footer .links"]) {
      for (const one of await reader.page.locator(pressed).all()) equal(await one.isVisible(), false, `${pressed} on paper, ${name}`);
    }
    equal(await reader.page.getByText("bukan hasil resmi").first().isVisible(), true, `the notice on paper, ${name}`);
    await fits(reader.page, `cetak-${name}`);
    await kept(reader.page, `cetak-${name}`);
  }
  await reader.close();
}

/** Without JavaScript, a reader sees the same numbers, can search, and can navigate to a station. */
async function withoutScript(stage) {
  const reader = await stage.reader({ script: false, width: 1024 });
  const { page, base } = reader;
  for (const [name, path] of Object.entries(pages(stage))) {
    await reader.open(path);
    const text = await page.locator("body").innerText();
    if (text.length < 120) throw new Error(`${name} says next to nothing without a script: ${text}`);
  }
  // The kiosk needs JavaScript. Without it, it links to the results.
  await reader.open("/kios");
  await page.getByRole("link", { name: "Hasil hitung suara" }).waitFor();
  await page.goto(base);
  const rows = await page.locator("#baris tr").count();
  equal(rows, 38, "provinces in the table");
  const answer = await fetch(`${base}/api/v1/results/ppwp/0`).then((one) => one.json());
  const shown = [];
  for (const place of [0, 1, 2]) shown.push(await reader.number(`#suara li:nth-child(${place + 1}) .got small`));
  equal(shown, ["100025", "100026", "100027"].map((option) => answer.totals.votes[option]), "votes on the page and in its data");
  const { station } = stage.places;
  for (const digits of [2, 4, 6, 10]) await page.locator(`#baris a[href="/ppwp/${station.slice(0, digits)}"]`).click();
  await page.locator(`#baris a[href^="/tps/${station}"]`).click();
  await page.getByRole("heading", { name: "Isi formulir C.Hasil" }).waitFor();
  await page.getByRole("link", { name: "Cari TPS" }).click();
  await page.getByRole("searchbox").fill(stage.places.name);
  await page.getByRole("button", { name: "Cari" }).click();
  await page.locator(`.found a[href="/ppwp/${station.slice(0, 10)}"]`).click();
  await page.getByRole("heading", { level: 1, name: stage.places.name }).waitFor();
  await reader.close();
}

/** On a phone the first screen says who leads. The map and the order change without a script. */
async function firstScreen(stage) {
  const reader = await stage.reader({ script: false, width: 360, height: 740 });
  const { page } = reader;
  await reader.open("/");
  for (const part of ["#ringkas", "#suara li:last-child"]) {
    const { y, height } = await page.locator(part).boundingBox();
    equal(y + height <= 740, true, `${part} ends at ${y + height}, on the first screen`);
  }
  const share = await page.locator("#nomor-2 .got strong").textContent();
  equal((await page.locator("#ringkas").textContent()).includes(`unggul dengan ${share}`), true, "the sentence has the leader's share");
  const [aceh, bali, papua] = await Promise.all(["11", "51", "91"].map((code) => page.locator(`#petak a[href="/ppwp/${code}"]`).boundingBox()));
  equal([aceh.x < bali.x && bali.x < papua.x, aceh.y < papua.y && papua.y < bali.y], [true, true], "the map has the shape of Indonesia");
  const namePixels = await page.locator("#petak a > text").first().evaluate((name) => parseFloat(getComputedStyle(name).fontSize) * name.getScreenCTM().a);
  equal(namePixels >= 10, true, `a province's name is ${namePixels} pixels high`);
  await page.locator("#baris tr").last().scrollIntoViewIfNeeded();
  equal((await page.locator("#baris").locator("xpath=../thead").boundingBox()).y >= 0, true, "the table's header stays in view");
  await reader.close();
}

/** With doubled text on the narrowest phone, the region's name is not broken. */
async function doubledText(stage) {
  const reader = await stage.reader({ width: 320, height: 640 });
  await reader.open("/");
  const lines = await reader.page.locator("h1").evaluate((heading) => {
    document.documentElement.style.fontSize = "200%";
    const name = document.createRange();
    name.selectNode(heading.lastChild);
    return name.getClientRects().length;
  });
  equal(lines, 1, "lines of the nation's name");
  await reader.close();
}

/** A reader files a complaint from a station's page and returns to it. An empty complaint gets an error message. */
async function complaint(stage) {
  const reader = await stage.reader({ width: 320, height: 640 });
  const { page } = reader;
  await reader.open(`/tps/${stage.places.photographed}`);
  await page.getByRole("link", { name: "Laporkan kesalahan pada formulir ini" }).click();
  await page.getByLabel("Jenis kesalahan").selectOption("other");
  await page.getByRole("button", { name: "Kirim laporan" }).click();
  await page.getByRole("alert").waitFor();
  await accessible(page, "lapor-ditolak");
  await page.getByLabel("Jenis kesalahan").selectOption("wrong_number");
  await page.getByLabel("Kotak yang salah").selectOption("/votes/100025");
  await page.getByLabel("Angka yang benar").fill("47");
  await page.getByLabel("Keterangan").fill("Di foto terbaca 47.");
  await page.getByRole("button", { name: "Kirim laporan" }).click();
  await page.getByRole("status").filter({ hasText: "Laporan nomor 1 tersimpan" }).waitFor();
  await accessible(page, "lapor-terkirim");
  equal(await page.locator("a[href^='/']").count(), 0, "links that stay on the officers' listener");
  await page.getByRole("link", { name: "Kembali ke halaman TPS" }).click();
  await page.getByText("Keterangan pelapor tidak ditampilkan").waitFor();
  equal(stage.public.includes(new URL(page.url()).origin), true, `a public listener at ${page.url()}`);
  await page.locator("main img").first().evaluate((photo) => photo.decode());
  reader.complaints = reader.complaints.filter((said) => !/status of 4\d\d/.test(said));
  await reader.close();
}

/** Votes come first, and the photo turns and grows without a script. */
async function station(stage) {
  const reader = await stage.reader({ script: false, width: 360, height: 640 });
  const { page } = reader;
  await reader.open(`/tps/${stage.places.photographed}`);
  const { y } = await page.locator("#perolehan .bar").first().boundingBox();
  equal(y < 640, true, `the first bar is at ${y}, on the first screen`);
  const photo = page.locator(".photos img");
  await photo.scrollIntoViewIfNeeded();
  const { width } = await photo.boundingBox();
  await page.getByText("2×").click();
  await page.getByText("90°").click();
  const grown = await photo.boundingBox();
  equal([grown.width, grown.height].map(Math.round), [2 * width, 2 * width].map(Math.round), "the photo, turned and doubled");
  await reader.open("/");
  const progress = await page.locator("#baris .status").first().boundingBox();
  equal(progress.x + progress.width <= 360, true, "a province's progress is in view");
  await reader.close();
}

/** A link has a preview with a picture, and another site can frame the result but no other page. */
async function shared(stage) {
  const reader = await stage.reader();
  const { page, base } = reader;
  await reader.open("/");
  const share = await page.locator("#nomor-2 .got strong").textContent();
  const change = (Number(share.replace(/\D/g, "")) - 2500) / 100;
  const earlier = await page.locator("#banding tbody tr").evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.firstChild.textContent)));
  equal(earlier, [["<b>A</b>", "75,00%", "–", "–"], ["B", "25,00%", share, `+${change.toFixed(2).replace(".", ",")}`]], "the comparison");
  const tag = (name) => page.locator(`meta[property="og:${name}"]`).getAttribute("content");
  equal((await tag("description")).includes(share), true, "the preview names the shares");
  const picture = await fetch(await tag("image"));
  const bytes = Buffer.from(await picture.arrayBuffer());
  equal([picture.headers.get("content-type"), bytes.readUInt32BE(16), bytes.length < 40_000], ["image/png", 720, true], "the preview's picture");
  const news = createServer((_, answer) => answer.setHeader("content-type", "text/html").end(`<iframe src="${base}/sisip/ppwp/0"></iframe><iframe src="${base}/ppwp/0"></iframe>`));
  await new Promise((resolve) => news.listen(0, "127.0.0.1", resolve));
  await page.goto(`http://127.0.0.1:${news.address().port}/`);
  equal(await page.frameLocator("iframe >> nth=0").locator("#nomor-2 .got strong").textContent(), share, "the share in the frame");
  equal(await page.frameLocator("iframe >> nth=1").locator("#suara").count(), 0, "results in a frame of another page");
  reader.complaints = reader.complaints.filter((said) => !said.includes("frame-ancestors 'none'"));
  await reader.close();
  news.close();
}

/** The API reference loads on request, finds a call by a word of its path, and sends it to the node. */
async function reference(stage) {
  const reader = await stage.reader();
  const { page } = reader;
  await reader.open("/docs");
  await page.getByRole("link", { name: "Buka referensi lengkap" }).click();
  await page.locator(".operation-filter-input").fill("get /api/v1/results/");
  const call = page.locator(".opblock", { has: page.locator('[data-path="/api/v1/results/{contest}/{region}"]') }).first();
  await page.locator('[data-path="/api/v1/session"]').first().waitFor({ state: "detached" });
  await call.locator(".opblock-summary-control").click();
  await call.getByRole("button", { name: "Try it out" }).click();
  await call.locator('[data-param-name="contest"] input').fill("ppwp");
  await call.locator('[data-param-name="region"] input').fill("0");
  await call.getByRole("button", { name: "Execute" }).click();
  await call.locator(".live-responses-table").getByText('"INDONESIA"').first().waitFor();
  await kept(page, "referensi");
  await reader.close();
}

export const cases = {
  light: (stage) => walk(stage, { widths: [320, 1440] }),
  dark: (stage) => walk(stage, { dark: true, widths: [320, 1440] }),
  between: (stage) => walk(stage, { widths: [768, 3840], judged: fits }),
  firstScreen,
  doubledText,
  station,
  shared,
  complaint,
  paper,
  reference,
  withoutScript,
};
