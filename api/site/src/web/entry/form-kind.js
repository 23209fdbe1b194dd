// The choice of the kind of count, for a vote or count that was repeated or delayed.

import { h } from "./dom.js";
import { reasonFor } from "./form-state.js";
import { subtotalsOf, valuesOf } from "./shape.js";

export const COUNT_KINDS = {
  revote: "Pemungutan suara ulang (PSU)",
  delayed_vote: "Pemungutan suara susulan",
  continued_vote: "Pemungutan suara lanjutan",
  recount: "Penghitungan suara ulang",
  delayed_count: "Penghitungan suara susulan",
};

/** Such a count has a new paper, so boxes that were copied from the old form are emptied. They return with "Biasa". */
export function kindSection(draft, contest, { boxes, parties, reason }, changed) {
  const options = Object.entries({ "": "Biasa", ...COUNT_KINDS }).map(([value, words]) => h("option", { value, selected: value === (draft.count_kind ?? "") }, words));
  const select = h("select", { id: "jenis", "aria-describedby": "jenis-ket" }, options);
  select.addEventListener("change", () => {
    if (draft.base.form && Boolean(select.value) !== Boolean(draft.count_kind)) {
      const stored = valuesOf(draft.base.form, contest);
      const copied = (value) => (select.value ? [value, ""] : ["", value]);
      for (const [pointer, value] of Object.entries(stored)) {
        const [from, to] = copied(value);
        if ((draft.values[pointer] ?? "") === from) boxes.set(pointer, to);
      }
      parties?.resetSubtotals(select.value ? {} : subtotalsOf(stored, contest));
      const [from, to] = copied(reasonFor(draft.base.form, contest));
      if (draft.reason === from) draft.reason = reason.querySelector("textarea").value = to;
    }
    draft.count_kind = select.value || undefined;
    changed();
  });
  return h("details", { class: "part kind", open: Boolean(draft.count_kind) }, h("summary", {}, "Pemungutan ulang atau susulan?"),
    h("div", { class: "field" }, h("label", { for: "jenis" }, "Jenis formulir ini"),
      h("p", { id: "jenis-ket", class: "hint" }, "Pilih hanya untuk formulir baru dari pemungutan atau penghitungan itu. Semua angka diisi dari kertas yang baru. Untuk salah ketik, biarkan Biasa."), select));
}
