// Prints a card, and checks a second reading's sums during typing. The server supplies the sums and checks them again.
"use strict";
(() => {
  const printer = document.querySelector(".print button");
  printer?.removeAttribute("hidden");
  printer?.addEventListener("click", () => window.print());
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
