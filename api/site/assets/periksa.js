// Verifies a page's proofs in the browser and shows the result in Indonesian. `verifier.js` has the cryptography; this
// file fetches the log's files, remembers the key list, and compares the proofs with the numbers on the page.

const place = document.getElementById("periksa");
const log = await import(place.dataset.verifier);

const DEADLINE_MS = 20_000;
const FILE_BYTES_MAX = 1024 * 1024;
const WITNESSES_MAX = 32;
/** A witness that is further behind the newest one does not count, as in `transparency::witnesses`. */
const BEHIND_MS_MAX = 600_000;
const STORAGE_KEY = "rakit-kunci";
const [WITHDRAWAL, HELD] = [8, 4];
/** The last kind of entry in docs/reference/log.md. A later kind may mean anything for the form and the sums. */
const KIND_MAX = 12;
/** The mark of each outcome, the worst first. */
const MARKS = { bad: "Gagal", warn: "Perhatian", open: "Belum diperiksa", good: "Cocok", note: "Info" };
const VERDICTS = {
  bad: ["Bukti tidak cocok.", "Simpan bukti ini dan laporkan kepada pengawas pemilu."],
  warn: ["Bukti cocok, tetapi ada yang perlu diperhatikan.", ""],
  open: ["Bukti belum diperiksa seluruhnya.", ""],
  good: ["Bukti cocok.", "Perangkat Anda sendiri yang memeriksanya."],
};
const UNSUPPORTED = {
  "SHA-256": "Peramban hanya mau memeriksa lewat alamat https. Buka alamat https, atau pakai perintah rakit verify.",
  Ed25519: "Peramban ini belum bisa memeriksa tanda tangan. Perbarui peramban, atau pakai perintah rakit verify.",
  entry: "Jenis catatan ini belum dikenal. Muat ulang halaman ini, atau pakai rakit verify yang lebih baru.",
};
const PHOTOS_UNCHECKED = ["note", "Sidik foto tidak diperiksa di halaman ini."];

class Missing extends Error {}

const grouped = (number) => number.toLocaleString("id-ID");
const minute = (ms) => new Date(ms).toLocaleString("id-ID", { day: "numeric", month: "long", year: "numeric", hour: "2-digit", minute: "2-digit", timeZoneName: "short" });
const textOf = (id) => document.getElementById(id)?.textContent;

function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children.filter(Boolean));
  return made;
}

function need(condition) {
  if (!condition) throw new log.Invalid("page");
}

async function download(path) {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), DEADLINE_MS);
  try {
    const answer = await fetch(`/log/${path}`, { cache: "no-cache", signal: abort.signal });
    if (!answer.ok) throw answer.status === 404 ? new Missing(path) : new Error(path);
    const [stream, bytes] = [answer.body.getReader(), []];
    for (let part = await stream.read(); !part.done; part = await stream.read()) {
      if (bytes.length + part.value.length > FILE_BYTES_MAX) throw new Error(path);
      for (const byte of part.value) bytes.push(byte);
    }
    return Uint8Array.from(bytes);
  } finally {
    clearTimeout(timer);
    abort.abort();
  }
}

const downloadText = async (path) => new TextDecoder().decode(await download(path));
const tiles = new Map();

/** Downloads each tile once. The query keeps a cache from answering with the tile of an earlier log. */
function tile(origin, level, index, width) {
  const digits = String(index);
  const name = `tile/${level}/${digits.padStart(Math.ceil(digits.length / 3) * 3, "0").replace(/(\d{3})(?!$)/g, "x$1/")}`;
  const query = `?${origin.slice(-12)}`;
  const path = `${name}${width < 256 ? `.p/${width}` : ""}${query}`;
  if (!tiles.has(path)) tiles.set(path, download(path).catch((error) => (width < 256 ? download(name + query) : Promise.reject(error))));
  return tiles.get(path);
}

const consistent = (one, other) => log.verifyConsistent(one, other, (...which) => tile(one.origin, ...which));

/** Reads or writes the remembered key list. `null` if there is none, or the browser allows no storage. */
function remembered(text) {
  try {
    if (text) localStorage.setItem(STORAGE_KEY, text);
    return localStorage.getItem(STORAGE_KEY);
  } catch {
    return null;
  }
}

/** Whether a verification passes. Throws if it could not be made. */
const passes = (verification) => verification.then(() => true, (error) => (error instanceof log.Invalid ? false : Promise.reject(error)));

/** The log's newest checkpoint and its key list. Keys may be replaced between the two downloads, so it tries twice. */
async function newest(again = true) {
  const [note, keys] = await Promise.all(["checkpoint", "keys"].map(downloadText));
  const [checkpoint, list] = [log.parseCheckpoint(note), await log.parseKeys(keys)];
  if (checkpoint.keys === list.hash) return { checkpoint, list };
  if (again) return newest(false);
  throw new Error("keys");
}

/** Compares the log's key list with the remembered one. Without the old keys' signatures, only the reader adopts a new one. */
async function trust({ checkpoint, list }) {
  await log.verifySigned(checkpoint, list);
  const text = remembered();
  const known = text && (await log.parseKeys(text).catch(() => null));
  const print = `Sidik daftar kunci: ${list.hash.slice(0, 16).replace(/(.{4})(?!$)/g, "$1 ")}.`;
  if (!known) return ["note", `Perangkat ini baru pertama kali melihat kunci penyelenggara${remembered(list.text) ? " dan akan mengingatnya" : " dan tidak bisa mengingatnya"}. ${print}`];
  if (known.hash === list.hash) return ["good", `Kuncinya sama dengan yang diingat perangkat ini. ${print}`];
  if (await passes(log.verifySigned(checkpoint, known))) {
    remembered(list.text);
    return ["good", `Daftar kunci sudah diganti, dan kunci yang lama menyetujuinya. ${print}`];
  }
  const adopt = element("button", { type: "button", onclick: () => remembered(list.text) && location.reload() }, "Ingat kunci yang baru");
  let what = "Daftar kunci berbeda dari yang diingat perangkat ini, tanpa persetujuan kunci yang lama.";
  if (known.origin !== list.origin) what = "Ini catatan baru, bukan catatan yang pernah dilihat perangkat ini. Catatan baru dimulai setelah latihan atau pemulihan data.";
  return ["warn", `${what} Cocokkan dengan pengumuman penyelenggara. ${print}`, adopt];
}

/** Verifies a checkpoint's signatures, and that the newest checkpoint continues it. */
async function sealed(checkpoint, now) {
  const { list, checkpoint: last } = await now;
  // The keys were replaced after the page was rendered.
  if (checkpoint.keys !== list.hash) throw new Error("keys");
  const signers = await log.verifySigned(checkpoint, list);
  await consistent(checkpoint, last);
  return `${signers} dari ${list.keys.length} server`;
}

/** Counts the witnesses whose cosigned checkpoint is of the same history as the newest one. */
async function witnesses(now, position = -1) {
  const [{ checkpoint: last }, text] = await Promise.all([now, downloadText("witnesses")]);
  const listed = [...new Map(JSON.parse(text).witnesses.slice(0, WITNESSES_MAX).map((witness) => [witness.key, witness])).values()];
  if (listed.length === 0) return ["note", "Belum ada saksi luar yang terdaftar."];
  const agreed = [];
  for (const { key, checkpoint: note } of listed.filter((witness) => witness.checkpoint)) {
    const checkpoint = log.parseCheckpoint(note);
    if (checkpoint.origin !== last.origin) continue;
    await log.verifyCosigned(checkpoint, key);
    await consistent(checkpoint, last);
    if (checkpoint.size > position) agreed.push(checkpoint.time);
  }
  if (agreed.length === 0) return ["note", `Dari ${listed.length} saksi luar, belum ada yang menyetujui ${position < 0 ? "catatan" : "baris"} ini.`];
  const recent = agreed.filter((time) => Math.max(...agreed) - time <= BEHIND_MS_MAX);
  return ["good", `${recent.length} dari ${listed.length} saksi luar menyetujui catatan yang sama, sampai ${minute(Math.min(...recent))}.`];
}

function logChecks(now, position) {
  const history = async () => {
    const { origin, previous } = (await now.catch(() => null))?.checkpoint ?? {};
    if (origin?.startsWith("rakit/rehearsal/")) return ["warn", "Ini catatan latihan. Isinya tidak dihitung dan akan dihapus."];
    return previous && ["note", `Catatan ini dimulai setelah pemulihan data. ${grouped(previous.size)} baris pertamanya berasal dari catatan lama.`];
  };
  return [["Kunci penyelenggara", async () => trust(await now)], ["Asal catatan", history], ["Tanda tangan saksi luar", async () => witnesses(now, await position)]];
}

/** The numbers in these cells as a reader sees them; a dash is `null`. */
function numbersIn(cells) {
  return [...cells].map(({ textContent: text }) => {
    need(/^(\u2013|\d{1,3}(\.\d{3})*)$/.test(text));
    return text === "\u2013" ? null : Number(text.replaceAll(".", ""));
  });
}

/** The form that `votes.html` and `paper.html` show, and its votes in the order of the log. */
function shownForm() {
  const { options, positions } = place.dataset;
  const numbers = numbersIn(document.querySelectorAll(".paper td.count"));
  const named = (names) => Object.fromEntries(names.split(" ").map((name) => [name, numbers.shift()]));
  const known = (part) => (Object.values(part).every((value) => value === null) ? null : part);
  const people = () => known(named("male female total"));
  const votes = named(options);
  const form = {
    votes, ...named("valid invalid total"), registered: people(), turnout: known({ dpt: people(), dptb: people(), dpk: people(), total: people() }),
    ballots: known(named("received used returned unused")), disabled: people(),
  };
  // A part that shows only its total has a key of its own.
  const lone = (row) => row?.male === null && row.female === null;
  if (lone(form.registered)) Object.assign(form, { registered: null, registered_total: form.registered.total });
  const { dpt, dptb, dpk, total } = form.turnout ?? {};
  if (lone(total) && !(dpt || dptb || dpk)) Object.assign(form, { turnout: null, turnout_total: total.total });
  return { form, votes: options.split(" ").map((option, at) => [Number(positions.split(" ")[at]), votes[option]]) };
}

async function totals(text, entry, now) {
  const { contest, station, digest, levels, checkpoint } = await log.verifyTotals(text);
  need(contest === entry.contest && station === entry.station && digest === entry.digest);
  const { form, votes } = shownForm();
  const [reported, held, valid, invalid, total, registered, turnout, ...counted] = levels.at(-1);
  const adds = (found, number) => (found ?? 0) === (held ? 0 : (number ?? 0));
  need(reported === 1 && held === Number(entry.state === HELD) && adds(valid, form.valid) && adds(invalid, form.invalid) && adds(total, form.total));
  need(adds(registered, form.registered?.total ?? form.registered_total) && adds(turnout, form.turnout?.total.total ?? form.turnout_total));
  need(votes.every(([position, number]) => adds(counted[position], number)));
  const steps = document.querySelectorAll("#rantai > li");
  // A regional contest omits the levels above its own region. They are verified all the same.
  const omitted = levels.length - steps.length;
  need(omitted >= 0 && steps.length >= 2);
  steps.forEach((step, depth) => {
    const [received, onHold] = levels[omitted + depth];
    const options = levels[omitted + depth].slice(7);
    const expected = [received - onHold, options.reduce((sum, count) => sum + count, 0), ...votes.map(([position]) => options[position] ?? 0)];
    const shown = numbersIn(step.querySelectorAll("dd"));
    need(shown.length >= 2 && shown.every((number, at) => number === expected[at]));
  });
  await sealed(checkpoint, now);
  return ["good", held ? "Formulir ini ditahan dan tidak menambah suara. Jumlah tiap wilayah di atasnya cocok." : "Suara TPS ini ikut dijumlahkan, dari kelurahan atau desa sampai jumlah keseluruhan."];
}

function included(proof) {
  return log.verifyIncluded(proof).then(() => {
    if (proof.entry.kind > KIND_MAX) throw new log.Unsupported("entry");
    need(proof.entry.station === place.dataset.station && proof.entry.contest === place.dataset.contest);
    return ["good", `Revisi ${proof.entry.revision} tercatat di baris ke-${grouped(proof.position + 1)} dari ${grouped(proof.checkpoint.size)}.`];
  });
}

async function photos(text, now) {
  const proof = log.parseReceipt(text);
  await log.verifyIncluded(proof);
  // An entry from before a move names the station's former code.
  if (proof.entry.station !== place.dataset.station || proof.entry.contest !== place.dataset.contest) return PHOTOS_UNCHECKED;
  const hashes = [...document.querySelectorAll("#sidik-foto code")].map((code) => log.unhex(code.textContent));
  need(log.hex(await log.sha256(...hashes)) === proof.entry.photos);
  await sealed(proof.checkpoint, now);
  return ["good", `Sidik ${hashes.length} foto sama dengan yang tercatat. Berkas fotonya tidak diunduh.`];
}

/** The checks of a station's proof page. */
function stationChecks(now) {
  const proof = log.parseReceipt(textOf("berkas-baris"));
  const [sums, photographed] = [textOf("berkas-jumlah"), textOf("berkas-foto")];
  const numbers = async () => {
    need((await log.digestOf(shownForm().form)) === proof.entry.digest);
    return ["good", "Angka di halaman ini sama dengan yang tercatat."];
  };
  const waiting = proof.entry.kind === WITHDRAWAL ? ["note", "Formulir ini disisihkan, jadi tidak ikut dijumlahkan."] : ["open", "Bukti penjumlahan belum terbit. Muat ulang sebentar lagi."];
  const logged = [
    ["Tempat formulir dalam catatan", () => included(proof)],
    ["Segel catatan", async () => ["good", `Catatan disegel oleh ${await sealed(proof.checkpoint, now)}.`]],
  ];
  if (proof.entry.kind > KIND_MAX) return [...logged, ...logChecks(now, proof.position)];
  return [
    ["Angka formulir", numbers],
    ...logged,
    ["Penjumlahan", () => (sums ? totals(sums, proof.entry, now) : waiting)],
    ["Sidik foto", () => (photographed ? photos(photographed, now) : textOf("sidik-foto") && PHOTOS_UNCHECKED)],
    ...logChecks(now, proof.position),
  ];
}

/** Verifies the seal of a scanned receipt. After keys or log were replaced, the current log must prove the same entry. */
async function receiptSeal(proof, now) {
  const { entry, checkpoint } = proof;
  if (checkpoint.keys === (await now).list.hash) return ["good", `Catatan disegel oleh ${await sealed(checkpoint, now)} dan tidak berubah sejak itu.`];
  const gone = (error) => Promise.reject(error instanceof Missing ? new log.Invalid("entry") : error);
  const fresh = log.parseReceipt(await downloadText(`receipts/${entry.contest}/${entry.station}/${entry.revision}`).catch(gone));
  need(log.hex(fresh.entry.bytes) === log.hex(entry.bytes) && fresh.position === proof.position);
  await log.verifyIncluded(fresh);
  const why = checkpoint.origin === fresh.checkpoint.origin ? "Kunci sudah diganti" : "Catatan baru sudah dimulai";
  return ["good", `${why} sejak tanda terima ini dibuat. Bukti baru untuk baris yang sama disegel oleh ${await sealed(fresh.checkpoint, now)}.`];
}

async function outcome([name, check]) {
  try {
    return await check();
  } catch (error) {
    if (error instanceof log.Invalid) return ["bad", `${name} tidak cocok dengan buktinya.`];
    return ["open", `${name}: ${error instanceof log.Unsupported ? UNSUPPORTED[error.message] : "Berkasnya belum bisa diambil. Muat ulang halaman ini."}`];
  }
}

let runs = 0;

/** Runs the checks that `list` returns and shows their outcomes. A later run replaces an earlier one. */
async function show(list, ...more) {
  const run = (runs += 1);
  place.hidden = false;
  place.replaceChildren(element("p", { className: "state absent" }, "Sedang memeriksa bukti\u2026"));
  const now = newest();
  now.catch(() => undefined);
  let checks = [];
  const unreadable = await outcome(["Isi berkas", () => void (checks = list(now))]);
  const outcomes = [unreadable, ...(await Promise.all(checks.map(outcome)))].filter(Boolean);
  if (run !== runs) return;
  const worst = ["bad", "open", "warn"].find((kind) => outcomes.some(([found]) => found === kind)) ?? "good";
  const [heading, advice] = VERDICTS[worst];
  const lines = outcomes.map(([kind, text, action]) => element("li", { className: kind }, element("strong", {}, MARKS[kind]), ` ${text}`, action));
  const verdict = element("p", { className: `state ${worst}` }, element("strong", {}, heading), ` ${advice}`);
  place.replaceChildren(verdict, element("ul", { className: "checks" }, ...lines), ...more);
}

/** Verifies the proof of a receipt's QR code and returns its entry. Throws if the digits are not a proof. */
export function scanned(digits) {
  const text = log.unpack(digits);
  const proof = log.parseReceipt(text);
  const { contest, station, revision } = proof.entry;
  const file = { href: URL.createObjectURL(new Blob([text])), download: `bukti-${contest}-${station}-${revision}.tlog-proof` };
  const links = element("p", { className: "links" }, element("a", file, "Simpan bukti ini"), element("a", { href: "/periksa" }, "Apa artinya?"));
  void show((now) => [["Tempat tanda terima dalam catatan", () => included(proof)], ["Segel catatan", () => receiptSeal(proof, now)], ...logChecks(now, proof.position)], links);
  return proof.entry;
}

/** Removes the outcome of an earlier code. */
export function clear() {
  runs += 1;
  place.hidden = true;
}

if (place.dataset.checks === "station") void show(stationChecks);
if (place.dataset.checks === "log") void show((now) => logChecks(now));
