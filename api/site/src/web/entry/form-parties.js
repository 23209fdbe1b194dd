// A ballot with party lists, one party at a time like the pages of the paper.
//
// Invariant: a party counts as checked only while its boxes add up to the paper's subtotal, or the officer has confirmed
// that very difference. Subtotals stay in the draft and are never sent.

import { announce, button, h, point } from "./dom.js";
import { guarded } from "./form-boxes.js";
import { boxAfterVotes, partyCheck, partyLists } from "./shape.js";
import { grouped, inWords } from "./words.js";

export class Parties {
  /** `changed()` is called when the draft should be saved. */
  constructor(contest, draft, boxes, changed) {
    Object.assign(this, { draft, boxes, changed });
    draft.subtotals ??= {};
    draft.differences ??= {};
    this.pages = partyLists(contest).map((list, position) => this.page(list, position));
    this.pages[0].node.before(h("nav", { class: "jump", "aria-label": "Nomor partai" }, this.pages.map(({ jump }) => jump)));
    this.open(draft.party ?? 0);
    this.refresh();
  }

  page(list, position) {
    const first = this.boxes.inputs.get(list.pointers[0]);
    const node = first.closest(".group");
    const paper = h("input", { id: `jumlah-${list.id}`, class: "digits", type: "text", inputmode: "numeric", autocomplete: "off", enterkeyhint: "next", value: this.draft.subtotals[list.id] ?? "" });
    guarded(paper, () => this.note("subtotals", list, paper.value));
    paper.addEventListener("keydown", (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      this.confirm(position);
    });
    const accept = h("input", { type: "checkbox", onchange: () => this.note("differences", list, accept.checked && partyCheck(list, this.draft).pair) });
    const message = h("p", { class: "finding-title", role: "status" });
    const finding = h("div", { class: "finding warn" }, message, h("label", { class: "choice" }, accept, "Di kertas memang tertulis begitu"));
    const next = button("", () => this.confirm(position), { class: "main wide" });
    const words = h("p", { class: "words" });
    node.append(h("div", { class: "row single strong" }, h("div", { class: "line" }, h("label", { for: paper.id }, "Jumlah suara partai dan calon, di kertas"), paper), words), finding, next);
    node.addEventListener("rakit-reveal", () => {
      this.open(position);
      this.changed();
    });
    const jump = button(String(list.order), () => point(first));
    return { list, node, first, paper, accept, message, finding, next, words, jump };
  }

  resetSubtotals(subtotals) {
    Object.assign(this.draft, { subtotals, differences: {} });
    for (const { list, paper } of this.pages) paper.value = subtotals[list.id] ?? "";
    this.refresh();
  }

  note(field, list, value) {
    this.draft[field][list.id] = value;
    this.changed();
    this.refresh(field === "subtotals" ? list : null);
  }

  open(shown) {
    this.draft.party = shown;
    this.pages.forEach(({ node, jump }, position) => {
      node.hidden = position !== shown;
      jump.setAttribute("aria-current", String(position === shown));
    });
  }

  /** Shows the state of every party. A half-typed subtotal does not count as a difference. */
  refresh(typing = null) {
    for (const page of this.pages) {
      const { sum, paper, empty, agreed, done } = partyCheck(page.list, this.draft);
      const differs = paper !== null && paper !== sum && !(page.list === typing && String(sum).startsWith(paper));
      page.finding.hidden = !differs;
      page.accept.checked = differs && agreed;
      page.message.textContent = differs ? `Di HP ${grouped(sum)}, di kertas ${grouped(paper)}: selisih ${grouped(Math.abs(sum - paper))}. Periksa tiap kotak partai ini.` : "";
      page.words.textContent = paper === null ? "" : `${grouped(paper)} = ${inWords(paper)}`;
      const action = empty.length > 0 ? `${empty.length} kotak kosong = 0, lanjut` : "Lanjut";
      if (page.next.textContent !== action) page.next.textContent = action;
      page.jump.className = done ? "good" : differs ? "warn" : "";
      page.jump.setAttribute("aria-label", `${page.list.order} ${page.list.name}: ${done ? "selesai" : differs ? "ada selisih" : "belum selesai"}`);
    }
  }

  /** Fills the empty boxes with 0 and goes on, if the sums agree. */
  confirm(position) {
    const { list, paper, message } = this.pages[position];
    const { empty, agreed } = partyCheck(list, this.draft);
    if (!agreed) {
      this.refresh();
      announce(message.textContent || "Isi jumlah yang tertulis di kertas.");
      return point(paper);
    }
    for (const pointer of empty) this.boxes.set(pointer, 0);
    this.boxes.left();
    point(this.unchecked(position)?.first ?? this.boxes.inputs.get(boxAfterVotes(this.boxes.contest)));
  }

  /** The next party that is not done. */
  unchecked(from = 0) {
    return [...this.pages.slice(from), ...this.pages.slice(0, from)].find(({ list }) => !partyCheck(list, this.draft).done);
  }
}
