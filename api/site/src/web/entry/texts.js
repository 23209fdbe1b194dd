// Words for states and refusals: what happened, and what to do now.

const STATES = {
  absent: "Belum masuk",
  unknown: "Belum diperiksa",
  withdrawn: "TPS ditarik",
  reported: "Diterima",
  reviewed: "Sesuai (dibaca dua kali)",
  disputed: "Tidak sesuai",
  held: "Ditahan untuk diperiksa",
  certified: "Disahkan",
};

export function stateWords(state) {
  return STATES[state] ?? state;
}

/** How a state looks: good, warn or plain. */
export function stateKind(state) {
  if (state === "absent" || state === "unknown") return "plain";
  return ["held", "disputed", "withdrawn"].includes(state) ? "warn" : "good";
}

const ROLES = {
  officer: "petugas KPPS",
  reviewer: "pemeriksa",
  certifier: "pengesah",
  auditor: "pengawas",
  admin: "admin",
  super_admin: "super admin",
  sms_gateway: "gerbang SMS",
};

export function roleWords(role) {
  return ROLES[role] ?? role;
}

const SCANNER_DOWN = "Pemeriksa virus di server sedang tidak menjawab.";
export const KEEP_DATA = "Jangan hapus data peramban, dan buka aplikasi ini lagi dalam sehari: yang belum diterima hanya ada di HP ini.";
export const LOST = "Tanda terima tidak berlaku";
export const CHECKING = "Tanda terima belum dicocokkan dengan data server terbaru. Biarkan aplikasi terbuka di tempat yang ada sinyal. Kalau lama, muat ulang aplikasi.";

/** The state of the photos that follow a form: {label, detail, kind}. */
export function photoWords(photos) {
  const { ids, kept = [], state, why, progress, problem } = photos;
  if (state === "attached") return { label: `${ids.length} foto sudah diterima`, detail: null, kind: "good" };
  if (state === "refused") return { label: "Foto belum tercatat", detail: problem ? (problem.detail ?? problem.title) : "Formulir ini sudah tidak menunggu foto. Kirim sebagai koreksi kalau foto Anda perlu ikut tercatat.", kind: "bad" };
  const cause = why === "scanner-unavailable" ? SCANNER_DOWN : progress ? `Mengunggah foto ${progress[0] + 1} dari ${progress[1]}.` : why && why !== "silence" ? "Server sedang sibuk." : "Menunggu sinyal.";
  return { label: `${ids.length - kept.length || "Perubahan"} foto menyusul`, detail: `Angka sudah diterima. ${cause} Aplikasi mencoba lagi sendiri. ${KEEP_DATA}`, kind: "warn" };
}

/** The state of a write in the queue: {label, detail, kind}. */
export function waitingWords(item, signedIn) {
  if (item.state === "refused") return { label: "Perlu diperiksa", detail: "Server meminta sesuatu diperbaiki atau dikonfirmasi.", kind: "bad" };
  if (!signedIn) return { label: item.state === "sent" ? "Terkirim" : "Tersimpan di HP", detail: "Masuk lagi supaya pengiriman dilanjutkan. Isian tidak hilang.", kind: "warn" };
  if (item.sms) return { label: "Lewat SMS", detail: "Saat ada internet, aplikasi mengambil tanda terima; formulir tidak tercatat dua kali.", kind: "info" };
  if (item.state === "sent") return { label: item.failures > 0 ? "Terkirim, belum dijawab" : "Terkirim", detail: "Menunggu jawaban server. Kalau sinyal putus, aplikasi menanyakan lagi dengan kunci yang sama; formulir tidak tercatat dua kali.", kind: "info" };
  return { label: "Tersimpan di HP", detail: "Menunggu sinyal. Boleh ditutup, tetapi buka lagi saat ada sinyal sampai tertulis Diterima.", kind: "info" };
}

const PROBLEMS = {
  "bad-request": ["Permintaan tidak dipahami server", "Muat ulang aplikasi lalu kirim lagi. Kalau tetap begini, hubungi PPK."],
  forbidden: ["Akun ini tidak berwenang untuk TPS ini", "Periksa apakah TPS sudah benar. Kalau benar, minta PPK memeriksa wilayah akun Anda."],
  "not-found": ["TPS atau pemilihan ini tidak ada di daftar", "Kembali ke daftar TPS dan muat ulang. Kalau TPS Anda hilang dari daftar, hubungi PPK."],
  "invalid-state": ["Formulir ini sudah disahkan atau sedang dikunci", "Kalau ada yang salah, sampaikan koreksi ke PPK saat rekapitulasi. Setelah PPK membuka kuncinya, buka isian lalu kirim lagi."],
  gone: ["Layanan di alamat ini sudah tidak dipakai", "Muat ulang aplikasi. Isian tetap tersimpan di HP."],
  "stale-revision": ["Sudah ada revisi lain untuk TPS ini", "Bandingkan dengan revisi itu di bawah. Kalau isian Anda yang benar, kirim sebagai koreksi."],
  "too-large": ["Kiriman terlalu besar", "Hapus foto yang tidak perlu lalu kirim lagi."],
  "unsupported-media-type": ["Jenis berkas tidak diterima", "Ambil foto lagi dengan kamera HP."],
  "idempotency-mismatch": ["Kiriman ini bertabrakan dengan kiriman lain", "Buka isian, periksa, lalu kirim lagi."],
  "confirmation-required": ["Ada angka yang tidak cocok", "Periksa angka yang ditandai. Perbaiki kalau salah ketik, atau tandai sesuai formulir kalau di kertas memang begitu."],
  "invalid-form": ["Isian belum bisa diterima", "Perbaiki bagian yang disebut di bawah ini."],
  infected: ["Foto ditolak pemeriksa virus", "Hapus foto itu, ambil lagi dengan kamera HP, lalu kirim."],
  "too-many-requests": ["Terlalu banyak permintaan", "Tunggu sebentar. Aplikasi mencoba lagi sendiri."],
  "precondition-required": ["Aplikasi perlu dimuat ulang", "Muat ulang aplikasi lalu kirim lagi. Isian tetap tersimpan di HP."],
};

/** Refusals that the officer resolves in the form. */
export const FORM_ANSWERS = ["confirmation-required", "invalid-form"];

/** Refusals for which the server's detail is shown too. */
const SERVER_TEXTS = ["bad-request", "invalid-form", "gone", "infected"];

/** A refusal in words: {title, action, detail}. */
export function problemWords(problem, kind = "report") {
  if (problem?.photo) {
    return { title: "Foto belum bisa diterima server", action: "Hapus foto itu atau ambil lagi dengan kamera, lalu kirim.", detail: problem.detail ?? null };
  }
  if (kind === "review" && problem?.code === "stale-revision") {
    return { title: "Formulir ini baru saja dikoreksi", action: "Buka isian lalu kirim lagi. Bacaan Anda tetap tersimpan di HP.", detail: null };
  }
  if (kind === "review" && problem?.code === "forbidden") {
    return { title: "Akun ini tidak bisa membaca formulir ini", action: "Satu akun hanya boleh membaca satu formulir satu kali. Kalau Anda belum pernah membacanya, minta PPK memeriksa wilayah akun Anda.", detail: null };
  }
  if (problem?.code === "invalid-state" && !problem.state) return { title: "Kiriman tidak diterima", action: "Hubungi PPK.", detail: problem.detail };
  if (problem?.code === "confirmation-required" && problem.flags?.length === 0) {
    return { title: "Alasannya belum ditulis", action: "Tulis alasan di bagian bawah isian, lalu kirim lagi.", detail: null };
  }
  const [title, action] = PROBLEMS[problem?.code] ?? [problem?.title ?? "Kiriman ditolak", "Buka isian, periksa, lalu kirim lagi. Kalau tetap ditolak, hubungi PPK."];
  const detail = SERVER_TEXTS.includes(problem?.code) || !PROBLEMS[problem?.code] ? problem?.detail : null;
  return { title, action, detail: detail ?? null };
}

/** The consequences of signing out, one text per paragraph. */
export function leavingWords(waiting, { signed_in_by }) {
  const kept = waiting > 0 ? `Masih ada ${waiting} kiriman yang belum diterima. Kiriman tetap tersimpan di HP dan dikirim setelah akun ini masuk lagi.` : "Isian yang tersimpan di HP tetap ada.";
  if (signed_in_by === "password") return [kept];
  return [kept, "Kode aktivasi Anda sudah terpakai. Tanpa kata sandi, akun ini hanya bisa masuk lagi dengan kode baru dari PPK."];
}

export function signInWords(answer) {
  if (answer === null) return "Server tidak menjawab. Periksa sinyal lalu coba lagi; isian Anda aman di HP.";
  if (answer.status === 401) return "Nama akun, kode, atau kata sandi tidak cocok. Kode aktivasi hanya berlaku satu kali; kalau sudah dipakai, minta kode baru ke PPK.";
  if (answer.status === 429) return `Terlalu banyak percobaan. Tunggu ${Math.max(1, Math.ceil(answer.retryAfterMs / 60000))} menit lalu coba lagi.`;
  if (answer.status >= 500) return "Server sedang sibuk. Coba lagi sebentar lagi.";
  return answer.body?.errors?.[0]?.detail ?? answer.body?.detail ?? "Isian tidak lengkap. Periksa lalu coba lagi.";
}
