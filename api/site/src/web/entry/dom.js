// Builds elements without parsing markup. Also sets a screen's title and focus, and makes announcements.

/** An element: `h("p", {class: "x"}, "text", child)`. Function properties become listeners; null children are skipped. */
export function h(name, properties = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(properties)) {
    if (typeof value === "function") element.addEventListener(key.replace(/^on/, ""), value);
    else if (value === true) element.setAttribute(key, "");
    else if (value !== false && value !== null && value !== undefined) element.setAttribute(key, value);
  }
  element.append(...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

export function announce(text) {
  const voice = document.getElementById("kabar");
  voice.textContent = "";
  // Set in a later task, so that a repeated text is read again.
  setTimeout(() => (voice.textContent = text), 50);
}

/** A repeated tap comes within this time. */
const SECOND_TAP_MS = 700;
let lastTap = null;
globalThis.addEventListener?.("pointerup", (event) => (lastTap = event), true);

/** Covers the place of the last tap for a moment, so that a second tap does not hit what has just appeared there. */
export function blockSecondTap() {
  if (!lastTap) return;
  const cover = h("div", { class: "shield" });
  Object.assign(cover.style, { left: `${lastTap.clientX}px`, top: `${lastTap.clientY}px` });
  lastTap = null;
  document.body.append(cover);
  setTimeout(() => cover.remove(), SECOND_TAP_MS);
}

/** Shows a screen, sets the tab's title and focuses the heading. */
export function show(title, ...children) {
  const heading = h("h1", { tabindex: "-1" }, title);
  const main = document.getElementById("utama");
  main.replaceChildren(heading, ...children.flat(Infinity).filter(Boolean));
  document.getElementById("kabar").textContent = "";
  document.title = `${title} - Entri C.Hasil`;
  scrollTo(0, 0);
  blockSecondTap();
  heading.focus({ preventScroll: true });
  return main;
}

/** The phone holds the only copy, so the officer must be warned when saving fails. */
export const NO_ROOM = "HP tidak bisa menyimpan. Jangan tutup layar ini; kosongkan sebagian penyimpanan lalu coba lagi.";

function tellTrouble(element) {
  const trouble = h("p", { class: "stop", role: "alert" }, NO_ROOM);
  if (element.previousElementSibling?.classList.contains("stop")) element.previousElementSibling.remove();
  element.before(trouble);
}

/** A button that cannot be pressed twice while it works. */
export function button(text, action, properties = {}) {
  const element = h("button", { type: "button", ...properties }, text);
  element.addEventListener("click", async () => {
    if (element.getAttribute("aria-disabled") === "true") return;
    element.setAttribute("aria-disabled", "true");
    try {
      await action();
    } catch (error) {
      console.warn("button", error);
      tellTrouble(element);
    } finally {
      element.removeAttribute("aria-disabled");
    }
  });
  return element;
}

/** A button that asks once more before an action that cannot be undone. `words` are the paragraphs of the question. */
export function askingButton(text, question, words, yes, action) {
  const place = h("div", {});
  const ask = button(text, async () => {
    const go = button(yes, action, { class: "danger" });
    const paragraphs = (await words()).map((one) => h("p", {}, one));
    place.replaceChildren(notice("warn", question, paragraphs, h("div", { class: "actions" }, go, button("Batal", () => place.replaceChildren(ask)))));
    blockSecondTap();
    go.focus();
  });
  place.append(ask);
  return place;
}

/** A notice: kind is info, good, warn or bad. */
export function notice(kind, title, ...children) {
  return h("div", { class: `notice ${kind}` }, title && h("p", { class: "notice-title" }, title), ...children);
}

/** Brings an element into view and focus. */
export function point(element) {
  // The element may be on another party's page.
  element.dispatchEvent(new Event("rakit-reveal", { bubbles: true }));
  element.scrollIntoView({ block: "center" });
  element.focus({ preventScroll: true });
}
