// Prints a card, reads a card's link, selects all rows, and checks a form's sums during typing. The server checks them again.
"use strict";
(() => {
  const printer = document.querySelector(".print button");
  printer?.removeAttribute("hidden");
  printer?.addEventListener("click", () => window.print());

  /** Moves a card's name and code from the URL into the sign-in form, which then asks only for a new password. */
  function takeCard() {
    const [name, code, password] = ["f-akun", "f-kode", "f-baru"].map((id) => document.getElementById(id));
    const card = new URLSearchParams(location.hash.slice(1));
    if (!code || !password || !card.has("kode")) return;
    [name.value, code.value] = [card.get("akun") ?? "", card.get("kode")];
    history.replaceState(null, "", location.pathname + location.search);
    // The card is also the way back to this page, so the fields of a later sign-in stay.
    code.form.querySelector("fieldset").before(code.closest("fieldset"));
    password.focus();
  }
  takeCard();
  addEventListener("hashchange", takeCard);

  const picks = [...document.querySelectorAll("input[name=pilih]")];
  if (picks.length > 1) {
    const all = Object.assign(document.createElement("input"), { type: "checkbox" });
    const label = Object.assign(document.createElement("label"), { className: "pick" });
    label.append(all, `Pilih semua (${picks.length})`);
    picks[0].closest(".scroll").before(label);
    all.addEventListener("change", () => picks.forEach((pick) => (pick.checked = all.checked)));
    picks.forEach((pick) => pick.addEventListener("change", () => (all.checked = picks.every((one) => one.checked))));
  }

  const form = document.querySelector("form[data-sums]");
  if (!form) return;
  const sums = JSON.parse(form.dataset.sums);
  const box = (pointer) => form.elements.namedItem(pointer);
  const count = (pointer) => (/^\d+$/.test(box(pointer).value.trim()) ? Number(box(pointer).value) : NaN);

  function mark(input, text) {
    const note = document.getElementById(input.getAttribute("aria-describedby"));
    if (note.textContent !== text) note.textContent = text;
    input.setAttribute("aria-invalid", String(text !== ""));
  }

  /** The message for the first wrong sum whose total is this box. */
  function fault(total) {
    for (const { parts, words } of sums.filter((sum) => sum.total === total)) {
      const sum = parts.map(count).reduce((left, right) => left + right, 0);
      if (Math.abs(sum - count(total)) > 0) return `${words} = ${sum}, tetapi kotak ini berisi ${count(total)}.`;
    }
    return "";
  }

  function check({ target, type }) {
    if (!target.name?.startsWith("/")) return;
    const typing = type === "input";
    const odd = target.value.trim() !== "" && Number.isNaN(count(target.name));
    // While the user types, error marks are only removed, never added.
    for (const { total } of sums.filter((sum) => sum.parts.includes(target.name))) {
      if (!typing || !fault(total)) mark(box(total), fault(total));
    }
    mark(target, odd ? "Tulis angka saja." : typing ? "" : fault(target.name));
  }

  /** Enter moves to the next box, and from the last one to the button, as in the entry app. */
  function advance(event) {
    if (event.key !== "Enter" || !event.target.matches("input")) return;
    event.preventDefault();
    const stops = [...form.querySelectorAll("input:not([type=hidden]), button")];
    stops[stops.indexOf(event.target) + 1]?.focus();
  }

  form.addEventListener("keydown", advance);
  form.addEventListener("input", check);
  form.addEventListener("focusout", check);
})();
