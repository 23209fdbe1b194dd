// Checks an account's receipts against another epoch, and sends the lost forms again. The app loads this file only then.
//
// Invariant: a form is sent only to a later epoch of its own cluster, and only over forms that are older than its first
// receipt. Each write names the revision that was checked, so a form that arrives meanwhile makes it fail.

import { canonical, keyOf } from "./canonical.js";
import { RESEND } from "./copies.js";
import { isIrregular, PHOTOS_FOLLOW, unchecked } from "./form-state.js";
import { dispatch, readForm, receiptsOf, storedPhase } from "./forms.js";
import { originOf } from "./phase.js";
import { named, photosOf } from "./photos.js";
import { get, send } from "./server.js";
import { signedOut } from "./session.js";
import { verdict } from "./verdict.js";
import { preconditionOf } from "./writes.js";

const FORMS = ["report", "correction"];
const REMOVALS = ["withdrawal", "move"];
/** The server keeps an idempotency key at least this long. */
const KEY_AGE_MS_MIN = 48 * 60 * 60 * 1000;

/** A check goes on after this many forms without an answer: the five ballots of a station. More mean that the server is busy. */
const FAILURES_MAX = 5;

const MISSING = "Formulir ini hilang saat data server dipulihkan.";
/** Why a form is not sent: `again` lets the officer send it by hand, and `retry` repeats the check. See `form-state.js` for `outdated`. */
const CAUSES = {
  unproven: { again: true, news: "Formulir ini tidak ada di server, dan aplikasi tidak bisa mengirimnya secara otomatis. Kalau ini hasil penghitungan yang asli, kirim lagi." },
  practice: { news: "Ini isian latihan. Isian latihan tidak dikirim ulang." },
  foreign: { news: "Tanda terima ini dari server lain. Formulirnya tidak dikirim ke server ini. Hubungi PPK kalau seharusnya tercatat di sini." },
  earlier: { again: true, news: "Server kembali memakai data yang lebih lama, tanpa formulir ini. Tanyakan kepada PPK sebelum mengirim lagi." },
  rehearsal: { again: true, news: `${MISSING} Pemulihan itu mengembalikan server ke masa latihan. Kalau ini hasil yang asli, kirim lagi setelah latihan selesai.` },
  outdated: { again: true, news: `${MISSING} Sebelumnya formulir ini sudah dikoreksi, ditahan, atau ditarik. Tanyakan kepada PPK sebelum mengirim lagi.` },
  removed: { again: true, outdated: true, news: `${MISSING} Sesudah itu formulir TPS ini dibatalkan atau ditarik. Tanyakan kepada PPK sebelum mengirim lagi.` },
  newer: { again: true, outdated: true, news: `${MISSING} Server sudah punya formulir yang lebih baru, jadi isian Anda tidak dikirim ulang. Kalau isian Anda yang benar, kirim sebagai koreksi.` },
  recounted: { outdated: true, news: `${MISSING} Server sudah punya hasil pemungutan atau penghitungan yang baru. Jangan kirim angka lama.` },
  sameCount: { again: true, news: `${MISSING} Server punya hasil pemungutan atau penghitungan ulang. Kirim koreksi Anda hanya kalau berasal dari kertas yang baru itu.` },
  replaced: { news: "Kiriman ini sudah diganti oleh kiriman Anda yang berikutnya." },
  unknown: { retry: true, news: `${MISSING} TPS atau pemilihannya belum ada di server. Hubungi PPK. Aplikasi akan mencoba lagi secara otomatis.` },
  forbidden: { retry: true, news: `${MISSING} Akun ini sekarang tidak berwenang untuk TPS ini. Hubungi PPK. Aplikasi akan mencoba lagi secara otomatis.` },
  reading: { news: "Bacaan kedua ini tidak ditemukan setelah data server dipulihkan. Baca formulirnya sekali lagi." },
};
const PHOTOS_GONE = "Foto hilang saat data server dipulihkan, dan sudah tidak ada di HP. Ambil foto lagi, lalu kirim sebagai koreksi.";

/** The server gave no definite answer. The check is repeated later. */
class Interruption extends Error {
  constructor(answer) {
    super("no definite answer");
    this.answer = answer;
  }
}

const entryOf = ({ receipt }, page) => page.history.find((entry) => entry.index === receipt.index && entry.digest === receipt.digest);

/** Why the cluster of `status` must not get a receipt's form, whatever it stores. */
function barred(record, status) {
  if (record.copy?.count_kind === "rehearsal") return "practice";
  if (!record.origin) return "unproven";
  const [epoch, ...clusters] = record.origin.split(" ");
  // Two restores of one backup share an earlier identifier, and have the same epoch.
  if (![...(status.earlier_clusters ?? []), status.cluster].some((id) => clusters.includes(id))) return "foreign";
  if (!record.copy) return "unproven";
  // Another recovery of the same data has the same epoch, and is not earlier.
  const isEarlier = status.epoch < parseInt(epoch, 10) || originOf(status) === record.origin;
  if (isEarlier && clusters.includes(status.cluster)) return "earlier";
  const ended = Date.parse(record.receipt.at) < Date.parse(status.rehearsal_ended_at);
  return status.rehearsal || ended ? "rehearsal" : null;
}

/**
 * Decides about one of `records`, the receipts of a form in order. `page` is the form as the server has it.
 * Returns {entry} if the history has the write, {cause} if it must not be sent, and otherwise {}.
 */
export function judge(record, records, page, status) {
  const stored = entryOf(record, page);
  if (stored) return { entry: stored };
  const position = records.indexOf(record);
  if (records.slice(position + 1).some((next) => entryOf(next, page))) return { cause: "replaced" };
  const cause = barred(record, status);
  if (cause && cause !== "earlier") return { cause };
  const { copy, receipt, first = receipt } = record;
  const ownIndex = Math.max(0, ...records.slice(0, position).map((previous) => entryOf(previous, page)?.index ?? 0));
  // A new epoch's clock may lag, and the indexes of two restores overlap. So an older entry must be older by both.
  const isOlder = (entry) => entry.index <= ownIndex || (entry.index < first.index && Date.parse(entry.at) <= Date.parse(first.at));
  const later = page.history.filter((entry) => [...FORMS, ...REMOVALS].includes(entry.kind) && !isOlder(entry));
  const isOwn = (entry) => FORMS.includes(entry.kind) && !entry.import && entry.digest === receipt.digest && entry.reason === copy.reason && entry.count_kind === copy.count_kind;
  // The form that the officer corrected may have come back from another phone, or from a repeated import.
  const baseWasOwn = records.slice(0, position).some((previous) => previous.receipt.digest === copy.base_digest);
  const isBase = (entry) => entry.digest === copy.base_digest && entry.revision <= record.base_revision && !entry.count_kind && !(entry.import && baseWasOwn) && !isOwn(entry);
  const removal = later.findIndex((entry) => REMOVALS.includes(entry.kind) || entry.undone);
  const next = later[later.slice(0, removal < 0 ? undefined : removal).map(isBase).lastIndexOf(true) + 1];
  if (next && isOwn(next)) return { entry: next };
  if (cause) return { cause };
  if (!next) return records.at(-1).outdated ? { cause: "outdated" } : {};
  const recount = later.filter((entry) => isIrregular(entry.count_kind) && !entry.undone).pop();
  // With the numbers that the officer corrected, it may be that very count, or a later one that confirms them.
  if (recount) return { cause: recount.digest === copy.base_digest && !baseWasOwn ? "sameCount" : "recounted" };
  return { cause: page.form ? "newer" : "removed" };
}

/** Returns the body of a 200, or null for a 404 of the API. A body without `field` came from a proxy. */
async function fetched(path, field, token) {
  const answer = await get(path, token);
  if (answer?.status === 404 && answer.body?.code) return null;
  if (answer?.status !== 200 || !answer.body?.[field]) throw new Interruption(answer);
  return answer.body;
}

/** Applies an event to a receipt, and updates `record` for the later steps of the check. */
async function amend(record, event) {
  const { receipts } = await dispatch(record, { ...event, record });
  Object.assign(record, receipts.find(({ id }) => id === record.id));
}

function markLost(record, cause, { here }) {
  return amend(record, { type: "lost", here, ...cause });
}

/** The photos of a receipt that the form names, and that no node has. A backup may lack them. */
async function lostPhotos(photos, page, token) {
  const lost = [];
  for (const photo of photos) {
    if (!page.attachments.some(({ sha256, size }) => sha256 === photo.sha256 && size === null)) continue;
    // Another node may have it.
    const answer = await get(`/attachments/${photo.sha256}`, token);
    if (answer?.status === 404) lost.push(photo);
    else if (![200, 410].includes(answer?.status)) throw new Interruption(answer);
  }
  return lost;
}

/** What becomes of the photos of a receipt whose form is `entry`. The queue of photos sends those that wait. */
async function photosAfter(record, records, page, entry, token) {
  const kept = record.photos;
  if (!kept || kept.state === "refused") return kept;
  const laterKinds = [...page.history.filter(({ index }) => index > entry.index), ...records.slice(records.indexOf(record) + 1).map(({ copy }) => copy)];
  // They show the paper of an annulled count.
  if (laterKinds.some((one) => isIrregular(one?.count_kind) && !one.undone)) return null;
  const waiting = { ids: kept.ids, names: kept.names, dropped: kept.dropped, state: "waiting", revision: entry.revision, failures: 0, not_before: 0, resend: kept.resend || kept.state === "attached" };
  if (kept.state === "waiting") return waiting;
  const photos = await photosOf(kept.ids);
  const lost = await lostPhotos(photos, page, token);
  const hashes = [...photos.map(({ sha256 }) => sha256), ...kept.ids.flatMap((id) => kept.names?.[id] ?? [])];
  const isNamed = hashes.length > 0 && hashes.every((hash) => page.attachments.some(({ sha256 }) => sha256 === hash));
  const awaited = page.flags.some(({ rule }) => rule === PHOTOS_FOLLOW);
  if (lost.length === 0 && (isNamed || (!awaited && entry.index === record.receipt.index))) return { ...kept, index: undefined };
  if (photos.length === 0) return { ids: [], state: "refused", problem: { detail: PHOTOS_GONE } };
  for (const { id } of lost) await named(id, null);
  return waiting;
}

async function markValid(record, records, page, entry, { here, token }) {
  await amend(record, { type: "found", here, entry, page, photos: await photosAfter(record, records, page, entry, token) });
}

/** Sends a form over the revision of `page`. Returns {receipt}, {refusal}, or {} if the form has changed. */
async function sendAgain(record, page, { here, token }) {
  const { reason, observed_at, count_kind } = record.copy;
  const confirm = record.confirmed.filter((rule) => rule !== PHOTOS_FOLLOW);
  if (record.photos || record.confirmed.includes(PHOTOS_FOLLOW)) confirm.push(PHOTOS_FOLLOW);
  const body = canonical({ form: record.form, confirm, reason, attachments: [], observed_at, ...(count_kind && { count_kind }) });
  const precondition = preconditionOf(page.revision);
  // The first key may have a stored refusal, if a recovery has skipped an entry.
  const key = await keyOf({ resend: record.id, origin: here, precondition, body });
  const answer = await send("PUT", `/api/v1/tallies/${record.contest}/${record.station}`, token, { ...precondition, ...RESEND, "Idempotency-Key": key }, body);
  const { next } = verdict({ kind: "report" }, answer);
  if (next === "accepted") return { receipt: answer.body.receipt };
  if (next === "stale") return {};
  if (next !== "refused") throw new Interruption(answer);
  if (answer.status === 403) return { refusal: CAUSES.forbidden };
  if (answer.status === 404) return { refusal: CAUSES.unknown };
  const why = (answer.body.detail ?? answer.body.title).replace(/\.$/, "");
  return { refusal: { again: true, news: `${MISSING} Server menolak kiriman ulangnya: ${why}. Hubungi PPK.` } };
}

/** Checks the receipts of one form, oldest first. */
async function checkForm(records, cluster) {
  const [{ contest, station }] = records;
  // The receipts are judged here, so the page puts none in doubt.
  const before = { ...(await readForm(records[0])), receipts: [] };
  const read = () => fetched(`/stations/${station}/${contest}?consistency=linearizable`, "history", cluster.token);
  let page = await read();
  for (const record of records.filter((one) => unchecked(one, cluster.here))) {
    const decide = () => (page ? judge(record, records, page, cluster.status) : { cause: barred(record, cluster.status) ?? "unknown" });
    let { entry, cause } = decide();
    let sent = {};
    if (!entry && !cause) {
      sent = await sendAgain(record, page, cluster);
      page = await read();
      ({ entry, cause } = sent.receipt && page ? { entry: entryOf(sent, page) } : decide());
    }
    if (entry) await markValid(record, records, page, entry, cluster);
    else if (cause || sent.refusal) await markLost(record, CAUSES[cause] ?? sent.refusal, cluster);
    else throw new Interruption(null);
  }
  if (page) await dispatch(records[0], { type: "read", page, before });
}

/** Looks a second reading up by its key, because the form's page would show the first numbers. It is not sent again. */
async function checkReadings(records, cluster) {
  for (const record of records.filter((one) => unchecked(one, cluster.here))) {
    const mayHaveExpired = Date.now() - Date.parse(record.receipt.at) > KEY_AGE_MS_MIN;
    const found = mayHaveExpired || (await fetched(`/requests/${record.id.split("|").at(-1)}`, "outcome", cluster.token))?.index === record.receipt.index;
    if (found) await amend(record, { type: "found", here: cluster.here });
    else await markLost(record, CAUSES.reading, cluster);
  }
}

/** Checks the account's unchecked receipts. Returns nothing if each has a result, or else the least delay in milliseconds. */
export async function resendLost({ username, token }) {
  try {
    const status = await fetched("/status", "epoch", token);
    const here = (await storedPhase()).origin;
    if (!status || originOf(status) !== here) return 0;
    const open = (await receiptsOf(username)).filter((record) => unchecked(record, here));
    // The newest forms are the most likely to be lost.
    open.sort((left, right) => right.kept_at - left.kept_at);
    const failures = [];
    for (const work of new Map(open.map((record) => [record.work, record])).values()) {
      await (work.kind === "review" ? checkReadings : checkForm)((await readForm(work)).receipts, { status, here, token }).catch((error) => {
        if (!(error instanceof Interruption) || [401, 429].includes(error.answer?.status) || failures.length === FAILURES_MAX) throw error;
        failures.push(error.answer?.retryAfterMs ?? 0);
      });
    }
    return failures.length > 0 ? Math.max(...failures) : undefined;
  } catch (error) {
    if (!(error instanceof Interruption)) throw error;
    if (error.answer?.status === 401) await signedOut(token);
    return error.answer?.retryAfterMs ?? 0;
  }
}
