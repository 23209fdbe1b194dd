// Every number once more, large and in words, before anything is sent.

import { check } from "./checks.js";
import { button, h, notice, blockSecondTap, show } from "./dom.js";
import { drain } from "./drain.js";
import { COUNT_KINDS } from "./form-kind.js";
import { photoOutlook } from "./form-photos.js";
import { isPending, reasonAsked, reasonMissing } from "./form-state.js";
import { readForm } from "./forms.js";
import { listedKept } from "./knowledge.js";
import { addressOf, placeOf, reopen } from "./screen-parts.js";
import { boxesOf, formOf, numberAt, partsOf, valuesOf, votePointers } from "./shape.js";
import { grouped, inWords } from "./words.js";
import { submit } from "./writes.js";

function entry(box, label, values, before) {
  const number = numberAt(values, box.pointer);
  const old = before === null ? null : numberAt(before, box.pointer);
  const changed = before !== null && old !== number;
  return h("div", { class: `said${changed ? " changed" : ""}` }, h("dt", {}, label), h("dd", {}, h("b", { class: "big" }, grouped(number)), h("span", {}, inWords(number)),
    changed && h("span", { class: "was" }, old === null ? "baru diisi" : `berubah, sebelumnya ${grouped(old)}`)));
}

function rowNodes(row, values, before) {
  if (row.kind === "single") return [entry(row.boxes[0], h("span", {}, row.number && h("span", { class: "number" }, row.number), row.label), values, before)];
  return [h("div", { class: "said-title" }, h("dt", {}, row.number && h("span", { class: "number" }, row.number), row.label), h("dd", { class: "said-row" }, row.boxes.map((box) => {
    const number = numberAt(values, box.pointer);
    const old = before === null ? null : numberAt(before, box.pointer);
    const changed = before !== null && old !== number;
    return h("span", { class: `said-cell${changed ? " changed" : ""}` }, h("span", { class: "column-name" }, box.column), h("b", { class: "big" }, grouped(number)), h("span", {}, inWords(number)),
      changed && h("span", { class: "was" }, old === null ? "baru diisi" : `sebelumnya ${grouped(old)}`));
  })))];
}

/** A party with its sum. Most of 200 boxes are 0; unchanged zeros share one line. */
function partyNodes(group, values, before) {
  const number = (row, source) => numberAt(source ?? {}, row.boxes[0].pointer);
  const shown = group.rows.filter((row) => number(row, values) || number(row, before));
  const sum = shown.reduce((total, row) => total + number(row, values), 0);
  const zeros = group.rows.length - shown.length;
  return [h("h3", {}, group.title), shown.length > 0 && h("dl", {}, shown.flatMap((row) => rowNodes(row, values, before))),
    h("p", { class: "subtotal" }, zeros > 0 && `${zeros} kotak berisi nol. `, h("b", {}, `Jumlah ${grouped(sum)} = ${inWords(sum)}`))];
}

function partNode(part, values, before) {
  return h("section", { class: "part readback", "aria-labelledby": `ulang-${part.id}` }, h("h2", { id: `ulang-${part.id}` }, h("span", { class: "roman" }, `${part.id}.`), ` ${part.title}`),
    part.groups.map((group) => part.paged ? partyNodes(group, values, before) : [group.title && h("h3", {}, group.title), h("dl", {}, group.rows.flatMap((row) => rowNodes(row, values, before)))]));
}

/** The server's expected response to these numbers. */
function outlook(flags, draft) {
  const open = flags.filter((flag) => flag.severity === "confirm" && !draft.confirm.includes(flag.rule));
  const held = flags.filter((flag) => flag.severity === "hold");
  const items = (list) => h("ul", {}, list.map((flag) => h("li", {}, flag.message)));
  if (draft.kind === "review") {
    // Any reading is accepted, and an account reads a form once.
    const odd = [...open, ...held];
    return odd.length === 0 ? [] : [notice("warn", "Ada yang belum cocok", items(odd), h("p", {}, "Cocokkan sekali lagi dengan kertas. Kalau di kertas memang begitu, kirim saja. Bacaan yang sudah dikirim tidak bisa diubah."))];
  }
  return [
    open.length > 0 && notice("warn", "Ada yang belum cocok", items(open), h("p", {}, "Kembali untuk memperbaiki atau menandai sesuai formulir. Kalau tetap dikirim, server memeriksa dan memberi usulan; belum ada yang dicatat.")),
    held.length > 0 && notice("bad", "Akan ditahan", items(held), h("p", {}, "Formulir diterima, tetapi belum ikut dihitung sampai diperiksa.")),
    reasonAsked(draft) && notice("info", draft.confirm.length > 0 ? "Dikonfirmasi sesuai formulir" : "Alasan koreksi", h("p", {}, draft.reason)),
  ].filter(Boolean);
}

/** What becomes of the photos, in one line. */
function photoLine(draft, { earlier, keptCount }) {
  const goneCount = earlier.ids.length - keptCount;
  const parts = [draft.photos.length > 0 && `${draft.photos.length} foto ikut dikirim.`, keptCount > 0 && `${keptCount} foto lama tetap tercatat.`, goneCount > 0 && `${goneCount} foto lama diganti atau dihapus.`];
  return parts.filter(Boolean).join(" ");
}

export async function readbackScreen(context) {
  const { work, contest, station } = context;
  const form = await readForm(work);
  const { draft } = form;
  if (!context.alive()) return;
  if (!draft || draft.carried || isPending(form)) return location.replace(addressOf("tps", work));
  if (boxesOf(contest).some((box) => numberAt(draft.values, box.pointer) === null) || reasonMissing(draft)) return location.replace(addressOf("isi", work));
  const before = draft.base.form && work.kind === "report" && !draft.count_kind ? valuesOf(draft.base.form, contest) : null;
  const changes = before === null ? 0 : boxesOf(contest).filter((box) => numberAt(before, box.pointer) !== numberAt(draft.values, box.pointer)).length;
  const flags = check(draft.values, contest, station);
  const photos = await photoOutlook(form, draft, contest);
  const missing = photos.ids.length > 0 ? photos.missing : [];
  const photoWords = photoLine(draft, photos);
  if (!context.alive()) return;
  const stop = h("div", { role: "alert" });
  let question = votePointers(contest).every((pointer) => numberAt(draft.values, pointer) === 0);
  const send = button("Kirim", async () => {
    if (question) {
      question = false;
      send.textContent = "Ya, kirim";
      stop.replaceChildren(notice("warn", "Semua suara nol", h("p", {}, "Benarkah di kertas tidak ada satu pun suara sah?")));
      blockSecondTap();
      return;
    }
    // A reading applies to the current revision.
    const revision = work.kind === "review" ? ((await listedKept(work))?.revision ?? 0) : undefined;
    if (!(await submit(form, formOf(draft.values, contest), revision))) {
      stop.replaceChildren(notice("bad", "Angka di layar ini tidak dikirim", h("p", {}, "Isian ini sudah diubah atau dikirim dari tab lain."), button("Lihat keadaan terbaru", reopen)));
      return;
    }
    location.replace(addressOf("tps", work));
    void drain();
  }, { class: "main" });
  show("Baca ulang", placeOf(context), h("p", { class: "lead" }, "Bacakan keras-keras dan cocokkan setiap angka dengan kertas, juga hurufnya."),
    draft.count_kind && notice("warn", COUNT_KINDS[draft.count_kind], h("p", {}, "Formulir ini menggantikan semua angka sebelumnya dari TPS ini, dan ditandai di halaman umum.")),
    before !== null && notice("info", changes === 0 ? "Tidak ada angka yang berubah" : `${changes} angka berubah dari revisi ${grouped(draft.base.revision)}`), ...outlook(flags, draft),
    missing.length > 0 && notice("warn", "Foto belum lengkap", h("p", {}, `Belum ada halaman ${missing.map(({ label }) => label).join(", ")}.`)),
    partsOf(contest).map((part) => partNode(part, draft.values, before)), photoWords && h("p", {}, photoWords),
    // The buttons come after the last number, and not where "Baca ulang" was.
    stop, h("div", { class: "foot-row" }, h("a", { class: "button", href: addressOf("isi", work) }, "Perbaiki"), send));
}
