// Accessibility checks: axe finds nothing, and the page is no wider than its window.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { equal } from "./stage.mjs";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const RULES = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];

/** Folder for screenshots of all screens, if they are wanted. */
export const PICTURES = process.env.RAKIT_SCREENSHOTS;

/** One session for each page. It stays attached, because detaching ends the page's emulated offline state. */
const sessions = new WeakMap();

/** Runs a script in an isolated world, since the page's content security policy forbids foreign scripts. */
async function beside(page, name, texts) {
  if (!sessions.has(page)) sessions.set(page, await page.context().newCDPSession(page));
  const session = sessions.get(page);
  const { frameTree } = await session.send("Page.getFrameTree");
  const { executionContextId } = await session.send("Page.createIsolatedWorld", { frameId: frameTree.frame.id, worldName: "judge" });
  const values = [];
  for (const expression of texts) {
    const { result, exceptionDetails } = await session.send("Runtime.evaluate", { expression, contextId: executionContextId, awaitPromise: true, returnByValue: true });
    if (exceptionDetails) throw new Error(`${name}: ${exceptionDetails.exception?.description ?? exceptionDetails.text}`);
    values.push(result.value);
  }
  return values;
}

/** The elements that reach furthest to the right, outside any box that scrolls by itself. */
const WIDEST = `[...document.body.querySelectorAll("*")].filter((one) => !one.parentElement.closest(".scroll, .window, svg"))
  .map((one) => [one.getBoundingClientRect().left + Math.max(one.getBoundingClientRect().width, one.matches(".scroll, .window") ? 0 : one.scrollWidth), one])
  .sort((left, right) => right[0] - left[0]).slice(0, 6).map(([right, one]) => Math.round(right) + " " + one.cloneNode().outerHTML.slice(0, 60))`;

/** Fails when the page scrolls sideways. A phone widens `innerWidth` to its content, so the window's own size counts. */
export async function fits(page, name) {
  const [width] = await beside(page, name, ["document.scrollingElement.scrollWidth"]);
  const wide = width - page.viewportSize().width;
  if (wide > 0) throw new Error(`${name} is ${wide} pixels too wide: ${await beside(page, name, [WIDEST])}`);
}

/** The same at 320 pixels with doubled text. */
async function fitsDoubled(page, name) {
  const size = page.viewportSize();
  const textSize = (value) => beside(page, name, [`document.documentElement.style.fontSize = "${value}"`]);
  await page.setViewportSize({ ...size, width: 320 });
  await textSize("200%");
  try {
    await fits(page, `${name} with doubled text`);
  } finally {
    await textSize("");
    await page.setViewportSize(size);
  }
}

/** Resolves when no colour is changing. After a change of the colour scheme, buttons have neither colour for a moment. */
const SETTLED = `Promise.allSettled(document.getAnimations().filter((one) => one instanceof CSSTransition).map((one) => one.finished))`;

/** Fails when axe finds something (a contrast below 4.5:1, for one), or the page scrolls sideways. */
export async function accessible(page, name) {
  const asked = `${SETTLED}.then(() => axe.run(document, { runOnly: { type: "tag", values: ${JSON.stringify(RULES)} }, resultTypes: ["violations"] }))
    .then((result) => JSON.stringify(result.violations.map((one) => [one.id, one.nodes.map((node) => node.html.slice(0, 160))])))`;
  // axe is half a megabyte of script, and an app keeps its document from screen to screen.
  const [loaded] = await beside(page, name, ["Boolean(globalThis.axe?.run)"]);
  const found = (await beside(page, name, loaded ? [asked] : [`${AXE};0`, asked])).at(-1);
  equal(JSON.parse(found), [], `axe about ${name}`);
  await fits(page, name);
  if (page.viewportSize().width <= 360) await fitsDoubled(page, name);
}
