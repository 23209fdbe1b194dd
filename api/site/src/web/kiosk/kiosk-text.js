// Words, numbers and times as the site writes them. Pure: the same in a browser and in a test.

const MONTHS = ["Januari", "Februari", "Maret", "April", "Mei", "Juni", "Juli", "Agustus", "September", "Oktober", "November", "Desember"];
/** After this long without leader contact, the data is marked as stale. */
const LEADER_AGE_MS_MAX = 10_000;

export const NOTICE = "Hasil sementara, bukan hasil resmi";
export const NOTHING = "\u2013";

/** 1234567 is "1.234.567"; an unknown value is a dash. */
export function grouped(count) {
  return count === null || count === undefined ? NOTHING : String(count).replace(/\B(?=(\d{3})+$)/g, ".");
}

/** The server's hundredths of a percent: as text, and as the length of a bar. An unknown share is a dash. */
export function percent(basisPoints) {
  const digits = String(basisPoints ?? 0).padStart(3, "0");
  const [whole, decimals] = [digits.slice(0, -2), digits.slice(-2)];
  return { text: Number.isInteger(basisPoints) ? `${whole},${decimals}%` : NOTHING, length: `${whole}.${decimals}%` };
}

/** The time zone of a region or station; the capital's for the nation and abroad. */
export function zone(code) {
  const province = Number(code.slice(0, 2));
  if ((province >= 51 && province <= 53) || (province >= 63 && province <= 65) || (province >= 71 && province <= 76)) return { name: "WITA", hours: 8 };
  if (province === 81 || province === 82 || (province >= 91 && province <= 97)) return { name: "WIT", hours: 9 };
  return { name: "WIB", hours: 7 };
}

function local(time, code) {
  const { name, hours } = zone(code);
  const date = new Date(new Date(time).getTime() + hours * 3_600_000);
  const two = (number) => String(number).padStart(2, "0");
  return { name, date, clock: `${two(date.getUTCHours())}.${two(date.getUTCMinutes())}`, seconds: two(date.getUTCSeconds()) };
}

/** "14 Februari 2024 15.50.03 WIB" in the region's zone; null for an invalid time. */
export function moment(time, code) {
  if (!time || Number.isNaN(new Date(time).getTime())) return null;
  const { name, date, clock, seconds } = local(time, code);
  return `${date.getUTCDate()} ${MONTHS[date.getUTCMonth()]} ${date.getUTCFullYear()} ${clock}.${seconds} ${name}`;
}

/** "15.50 WIB". */
export function clock(time, code) {
  const now = local(time, code);
  return `${now.clock} ${now.name}`;
}

const LEVELS = { 1: "Nasional", 2: "Provinsi", 4: "Kabupaten/Kota", 6: "Kecamatan", 10: "Kelurahan/Desa", 13: "TPS" };
const BELOW = { 1: 2, 2: 4, 4: 6, 6: 10, 10: 13 };

/** The name of a code's level. */
export function level(code) {
  return LEVELS[code.length] ?? "Wilayah";
}

/** The name of the next level. */
export function levelBelow(code) {
  return LEVELS[BELOW[code.length]] ?? "TPS";
}

const STATES = {
  withdrawn: ["Ditarik", "TPS ini ditarik atau sudah pindah ke kode lain, dan tidak dihitung di sini."],
  absent: ["Belum masuk", "Formulir TPS ini belum diterima."],
  reported: ["Diterima", "Formulir sudah diterima dan ikut dijumlahkan; belum diperiksa ulang."],
  reviewed: ["Sesuai", "Dua pembacaan formulir sesuai; ikut dijumlahkan."],
  disputed: ["Tidak sesuai", "Dua pembacaan formulir tidak sesuai; tetap dijumlahkan dan ditandai."],
  held: ["Ditahan", "Formulir tersimpan, tetapi tidak ikut dijumlahkan sampai diperiksa."],
  certified: ["Disahkan", "Formulir sudah disahkan dan ikut dijumlahkan."],
};
const SEVERITIES = { note: "Ditandai", confirm: "Sesuai formulir, janggal", hold: "Ditahan" };

export function stateWords(state) {
  return STATES[state]?.[0] ?? state;
}

export function stateMeaning(state) {
  return STATES[state]?.[1] ?? "";
}

export function severityWords(severity) {
  return SEVERITIES[severity] ?? "Ditandai";
}

/** The banner that warns of stale data; empty if the data is current. */
export function bandWords({ lost, leaderAgeMs, at }) {
  const per = at ? `Data per ${at}` : "";
  if (lost === "network") return `Tidak ada jaringan. ${per}`.trim();
  if (lost === "busy") return `Server sedang penuh. ${per}`.trim();
  const late = leaderAgeMs !== null && (leaderAgeMs < 0 || leaderAgeMs > LEADER_AGE_MS_MAX);
  return late && per ? `Data tertunda, mungkin bukan yang terbaru. ${per}` : "";
}

/** The heading and advice for a screen that failed to load. */
export function troubleWords({ status, lost }) {
  if (status === 404) return ["Data tidak ditemukan", "Wilayah, TPS, atau pemilihan itu tidak terdaftar. Tekan Kembali, atau mulai lagi dari Beranda."];
  if (lost === "network") return ["Tidak ada jaringan", "Layar ini belum pernah tersimpan di kios. Dicoba lagi sendiri; Anda boleh menunggu atau kembali ke Beranda. Jika lama, beri tahu petugas."];
  if (lost === "busy") return ["Server sedang penuh", "Tidak perlu menekan apa pun: kios mencoba lagi sendiri sebentar lagi."];
  return ["Layar ini belum bisa ditampilkan", "Kembali ke Beranda dan coba lagi. Jika terulang, beri tahu petugas."];
}
