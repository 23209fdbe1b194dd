// Tells the officer what became of the receipts after a restore. The app loads this file only then.

import { button, h, notice } from "./dom.js";
import { dispatch, receiptsOf } from "./forms.js";

/** Maximum lost receipts in the notice. The list of stations marks them all. */
const LISTED_MAX = 10;

async function markRead(account) {
  for (const record of await receiptsOf(account)) if (record.unread) await dispatch(record, { type: "news-read" });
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
