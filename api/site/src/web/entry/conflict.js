// Lets the officer choose between a refused write and the stored form. The app loads this file at the first conflict.

import { button, h, notice } from "./dom.js";
import { COUNT_KINDS } from "./form-kind.js";
import { partial } from "./form-state.js";
import { dispatch } from "./forms.js";
import { boxesOf, numberAt, valuesOf } from "./shape.js";
import { grouped } from "./words.js";

/** Shows the differences between a refused write and the form `latest`, and offers to correct that. */
export function comparison(work, contest, item, latest) {
  const rebase = async () => {
    await dispatch(work, { type: "rebased", contest });
    // Open the form, because a correction needs a reason.
    location.hash = `#/isi/${work.contest}/${work.station}`;
  };
  // The import that wrote that revision was undone, or a restore has lost it.
  if (latest.state === "absent") return h("div", {}, h("p", {}, "Revisi itu sudah dibatalkan atau hilang. TPS ini belum punya formulir."), h("div", { class: "actions" }, button("Jadikan laporan pertama", rebase, { class: "main" })));
  if (!latest.form) return null;
  const [theirs, ours] = [valuesOf(latest.form, contest), valuesOf(item.content.form, contest)];
  const different = boxesOf(contest).filter((box) => box.pointer in theirs && numberAt(theirs, box.pointer) !== numberAt(ours, box.pointer));
  // This phone may still have the numbers of the annulled vote.
  const repeated = !item.content.count_kind && COUNT_KINDS[latest.count_kind];
  const completes = !repeated && partial(latest.form, contest);
  // An undo of the import would leave the station without this officer's numbers.
  const last = latest.history.at(-1);
  const imported = !repeated && different.length === 0 && Boolean(last?.import) && !last.undone;
  const rows = different.map((box) => h("tr", {}, h("th", { scope: "row" }, box.name), h("td", {}, grouped(numberAt(theirs, box.pointer) ?? 0)), h("td", {}, grouped(numberAt(ours, box.pointer) ?? 0))));
  const upon = button(`Jadikan koreksi atas revisi ${grouped(latest.revision)}`, rebase, { class: !repeated && (completes || imported || different.length > 0) && "main" });
  const drop = !completes && !imported && button("Pakai revisi yang sudah ada", async () => {
    await dispatch(work, { type: "discarded" });
    location.hash = "#/";
  }, { class: (repeated || different.length === 0) && "main" });
  return h("div", {}, repeated ? notice("warn", repeated, h("p", {}, "Revisi itu berasal dari formulir yang baru. Jangan kirim angka dari formulir lama sebagai koreksi.")) : null, h("div", { class: "scroll", tabindex: "0", role: "region", "aria-label": "Perbandingan revisi" }, h("table", {}, h("caption", {}, different.length === 0 ? "Semua angka sama" : "Angka yang berbeda"),
    h("thead", {}, h("tr", {}, h("th", { scope: "col" }, "Isian"), h("th", { scope: "col" }, `Revisi ${grouped(latest.revision)}`), h("th", { scope: "col" }, "Isian Anda"))), h("tbody", {}, rows))),
    completes ? h("p", {}, "Revisi itu baru terisi sebagian. Kirim isian Anda sebagai koreksi untuk melengkapinya.") : imported ? h("p", {}, "Revisi itu berasal dari impor dan masih bisa dibatalkan. Kirim isian Anda sebagai koreksi supaya tetap tercatat.") : different.length === 0 && h("p", {}, "Foto atau alasan Anda belum tercatat di revisi itu. Kirim sebagai koreksi kalau perlu ikut tercatat."), h("div", { class: "actions" }, upon, drop));
}
