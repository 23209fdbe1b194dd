// Refreshes a page's numbers in place, and sorts its table. The page works without it.
"use strict";
(() => {
  const news = document.getElementById("kabar");
  let table = null;
  // The sort column and direction; null means the order of region codes.
  let order = null;

  /** The table's rows in the order of region codes. */
  const register = () => [...table.tBodies[0].rows].sort((one, other) => one.dataset.place - other.dataset.place);

  /** The markup around the live parts, and the number of rows. Readers unfold lists, and other scripts fill a status. */
  function outlineOf(page) {
    const main = page.querySelector("main").cloneNode(true);
    for (const part of main.querySelectorAll("[data-live], [role=status]")) part.replaceWith(part.id);
    for (const part of main.querySelectorAll("[data-live-rows]")) part.replaceWith(part.rows.length);
    return main.innerHTML.replace(/ open=""/g, "");
  }

  function valueOf(row, column) {
    const text = row.cells[column]?.firstChild?.textContent.trim() ?? "";
    const number = text.replace(/\./g, "").replace(",", ".").match(/^-?\d+(\.\d+)?/);
    if (column === 0) return text;
    // Rows without a count sort last in both directions.
    return number ? Number(number[0]) : null;
  }

  function compare(one, other) {
    const [left, right] = [valueOf(one, order.column), valueOf(other, order.column)];
    if (left === null || right === null) return (left === null) - (right === null);
    const way = order.down ? -1 : 1;
    return way * (typeof left === "string" ? left.localeCompare(right, "id") : left - right);
  }

  /** Sorts the table. `rows` are in the order of region codes. */
  function arrange(rows) {
    const body = table.tBodies[0];
    const wanted = order ? [...rows].sort(compare) : rows;
    if (wanted.some((row, place) => body.rows[place] !== row)) body.append(...wanted);
  }

  function makeSortable() {
    table = document.querySelector("table[data-sortable]");
    order = null;
    if (!table) return;
    [...table.tBodies[0].rows].forEach((row, place) => { row.dataset.place = place; });
    [...table.tHead.rows[0].cells].forEach((head, column) => {
      const button = document.createElement("button");
      button.type = "button";
      button.className = "sort";
      button.append(...head.childNodes);
      head.append(button);
      button.addEventListener("click", () => {
        // Clicks cycle: largest first (A to Z for names), reversed, by region code.
        const first = column > 0;
        if (order?.column !== column) order = { column, down: first };
        else if (order.down === first) order = { column, down: !first };
        else order = null;
        for (const other of table.tHead.rows[0].cells) other.removeAttribute("aria-sort");
        if (order) head.setAttribute("aria-sort", order.down ? "descending" : "ascending");
        arrange(register());
        news.textContent = order ? `Diurutkan menurut ${button.textContent.trim()}` : "Urutan kode wilayah";
      });
    });
  }

  let outline = outlineOf(document);
  makeSortable();

  // Older browsers do not unfold the target of a link.
  document.querySelector(":target")?.closest("details")?.setAttribute("open", "");

  // Television shows a long ballot in parts, ten seconds each.
  let turn = 0;
  if (document.querySelector(".screen")) setInterval(() => {
    const parts = document.querySelectorAll(".parts section");
    turn = turn + 1 < parts.length ? turn + 1 : 0;
    document.querySelector(".parts")?.scrollTo(0, parts[turn].offsetTop);
  }, 10_000);

  const base = Number(document.body.dataset.pollMs);
  if (!base) return;
  // Older responses to ignore in a row. One node may lag; all of them lag only after a restore.
  const OLDER_MAX = 3;
  let older = 0;
  let shown = Number(document.body.dataset.index ?? 0);

  function isOlder(fresh) {
    const index = Number(fresh.body.dataset.index ?? 0);
    older = index < shown ? older + 1 : 0;
    if (older > 0 && older <= OLDER_MAX) return true;
    shown = index;
    return false;
  }

  function wait(factor) {
    // Jitter of a third, so that a million readers do not poll in the same second.
    setTimeout(look, base * factor * (0.67 + Math.random() * 0.66));
  }

  /** Replaces `now` by `next` if they differ. A focused link keeps the focus. */
  function put(now, next) {
    if (!next || now.innerHTML === next.innerHTML) return false;
    const held = now.contains(document.activeElement) && document.activeElement.getAttribute("href");
    const fresh = document.importNode(next, true);
    if (now.dataset.place) fresh.dataset.place = now.dataset.place;
    now.replaceWith(fresh);
    if (held) fresh.querySelector(`a[href="${CSS.escape(held)}"]`)?.focus({ preventScroll: true });
    return true;
  }

  function renewParts(fresh) {
    const parts = [...document.querySelectorAll("[data-live]")].map((now) => put(now, fresh.getElementById(now.id)));
    const rows = table ? register().map((now, place) => put(now, fresh.querySelector("[data-live-rows]").rows[place])) : [];
    if (order) arrange(register());
    return [...parts, ...rows].some(Boolean);
  }

  /** Replaces the whole content, as a change of master data needs. It keeps the verdict on a receipt. */
  function renewAll(fresh) {
    const kept = document.querySelectorAll("main [role=status][id]");
    put(document.querySelector("main"), fresh.querySelector("main"));
    for (const part of kept) document.getElementById(part.id)?.replaceWith(part);
    document.title = fresh.title;
    makeSortable();
    return true;
  }

  function renew(fresh) {
    if (isOlder(fresh)) return 1;
    const before = outline;
    outline = outlineOf(fresh);
    if (outline === before ? renewParts(fresh) : renewAll(fresh)) news.textContent = "Data diperbarui";
    const poll = Number(fresh.body.dataset.pollMs);
    return poll > 0 ? poll / base : 1;
  }

  let failures = 0;
  const lost = Object.assign(document.createElement("span"), { className: "lost", textContent: "Sambungan terputus. Angka di halaman ini belum diperbarui." });

  function failed() {
    failures += 1;
    if (failures === 2) {
      document.querySelector("h1").after(lost);
      news.textContent = lost.textContent;
    }
    wait(2);
  }

  async function look() {
    if (document.hidden) return wait(1);
    try {
      const answer = await fetch(location.pathname, { cache: "no-cache", signal: AbortSignal.timeout?.(30_000) });
      if (!answer.ok) return failed();
      const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
      failures = 0;
      lost.remove();
      wait(renew(fresh));
    } catch {
      failed();
    }
  }

  wait(1);
})();
