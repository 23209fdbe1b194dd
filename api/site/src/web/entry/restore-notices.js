// Tells the officer what became of the receipts after a restore. The app loads this file only then.

import { changed } from "./bus.js";
import { button, h, notice } from "./dom.js";
import { blank } from "./drafts.js";
import { numbersLatest } from "./knowledge.js";
import { PHOTOS_FOLLOW } from "./queue.js";
import { valuesOf } from "./shape.js";
import { transact } from "./store.js";

/** Maximum lost receipts in the notice. The list of stations marks them all. */
const LISTED_MAX = 10;

async function markRead(account) {
  await transact(["receipts"], async ({ receipts }) => {
    for (const record of await receipts.all(`${account}|`)) if (record.unread) await receipts.put({ ...record, unread: false });
  });
  changed();
}

/** The notices above the list of stations: about the `unread` results, and the `others` whose receipts are unchecked. */
export function summary(account, unread, others) {
  const lost = unread.filter((record) => record.lost);
  const resent = unread.length - lost.length;
  const line = ({ contest, station, news }) => h("p", {}, h("a", { href: `#/tps/${contest}/${station}` }, `TPS ${station}, ${contest}`), `: ${news}`);
  return [
    others.length > 0 && notice("info", "Akun lain perlu masuk", h("p", {}, `Tanda terima akun ${others.join(", ")} baru diperiksa setelah akun itu masuk di HP ini.`)),
    resent > 0 && notice("good", `${resent} formulir sudah dikirim ulang`, h("p", {}, "Data server dipulihkan. Tunjukkan tanda terima yang baru kepada saksi.")),
    lost.length > 0 && notice("bad", `${lost.length} tanda terima tidak berlaku`, lost.slice(0, LISTED_MAX).map(line)),
    unread.length > 0 && button("Sudah saya baca", () => markRead(account)),
  ].filter(Boolean);
}

/** Turns a lost form into a draft. The draft takes over the photos that were lost with it. */
async function toDraft(work, contest, { form, confirmed, copy }) {
  const latest = (await numbersLatest(work.contest, work.station))?.value;
  const draft = { ...blank(work, { revision: latest?.revision ?? 0, form: latest?.form ?? null }), values: valuesOf(form, contest), confirm: confirmed.filter((rule) => rule !== PHOTOS_FOLLOW), count_kind: copy?.count_kind };
  draft.reason = copy?.reason ?? draft.reason;
  await transact(["receipts", "drafts", "photos"], async ({ receipts, drafts, photos }) => {
    const ids = [];
    for (const record of await receipts.all(`${draft.id}|`)) {
      if (!record.lost || !record.photos) continue;
      for (const id of record.photos.ids) if (await photos.get(id)) ids.push(id);
      await receipts.put({ ...record, photos: null });
    }
    await drafts.put({ ...draft, photos: ids });
  });
  location.hash = `#/isi/${work.contest}/${work.station}`;
}

/** The button with which the officer sends a lost form by hand. */
export function offer(work, contest, record) {
  return h("div", { class: "actions" }, button("Periksa dan kirim lagi", () => toDraft(work, contest, record)));
}
