// The layout of the paper form: parts, rows, boxes. A box is named by its JSON pointer into the form.

const COLUMNS = [
  ["male", "L", "laki-laki"],
  ["female", "P", "perempuan"],
  ["total", "J", "jumlah"],
];

function people(pointer, number, label, name, strong = false) {
  const boxes = COLUMNS.map(([key, column, word]) => ({ pointer: `${pointer}/${key}`, column, name: `${name}, ${word}` }));
  return { kind: "people", number, label, name, strong, boxes };
}

function single(pointer, number, label, name, more = {}) {
  return { kind: "single", number, label, name, boxes: [{ pointer, column: "J", name }], ...more };
}

const VOTERS = {
  id: "I",
  title: "Data pemilih dan pengguna hak pilih",
  groups: [
    { title: "A. Data pemilih", rows: [people("/registered", "A", "Jumlah pemilih dalam Daftar Pemilih Tetap (DPT)", "Pemilih DPT")] },
    {
      title: "B. Pengguna hak pilih",
      rows: [
        people("/turnout/dpt", "B.1", "Pengguna hak pilih dalam DPT", "Pengguna DPT"),
        people("/turnout/dptb", "B.2", "Pengguna hak pilih dalam Daftar Pemilih Tambahan (DPTb)", "Pengguna DPTb"),
        people("/turnout/dpk", "B.3", "Pengguna hak pilih dalam Daftar Pemilih Khusus (DPK)", "Pengguna DPK"),
        people("/turnout/total", "B.4", "Jumlah pengguna hak pilih (B.1 + B.2 + B.3)", "Jumlah pengguna hak pilih", true),
      ],
    },
  ],
};

const ballots = ({ kind }) => ({
  id: "II",
  title: "Data penggunaan surat suara",
  groups: [
    {
      title: null,
      rows: [
        single("/ballots/received", "1", `Surat suara diterima, termasuk cadangan ${/^pkwk[pk]$/.test(kind) ? "2,5" : 2}% dari DPT`, "Surat suara diterima"),
        single("/ballots/used", "2", "Surat suara digunakan", "Surat suara digunakan"),
        single("/ballots/returned", "3", "Surat suara dikembalikan (rusak atau keliru coblos)", "Surat suara dikembalikan"),
        single("/ballots/unused", "4", "Surat suara tidak digunakan, termasuk sisa cadangan", "Surat suara tidak digunakan"),
      ],
    },
  ],
});

const DISABLED = {
  id: "III",
  title: "Data pemilih disabilitas",
  groups: [{ title: null, rows: [people("/disabled", "", "Pemilih disabilitas yang menggunakan hak pilih", "Pemilih disabilitas")] }],
};

const SUMS = {
  id: "V",
  title: "Data suara sah dan suara tidak sah",
  groups: [
    {
      title: null,
      rows: [
        single("/valid", "A", "Jumlah seluruh suara sah", "Suara sah"),
        single("/invalid", "B", "Jumlah suara tidak sah", "Suara tidak sah"),
        single("/total", "C", "Jumlah suara sah dan tidak sah (A + B)", "Jumlah suara", { strong: true }),
      ],
    },
  ],
};

/** Part V of a short form. Its valid votes and its total are sums. */
const INVALID = { id: "V", title: "Suara tidak sah", groups: [{ title: null, rows: SUMS.groups[0].rows.slice(1, 2) }] };

function escaped(id) {
  return id.replaceAll("~", "~0").replaceAll("/", "~1");
}

function optionRow(option) {
  return single(`/votes/${escaped(option.id)}`, String(option.order), option.name, `Suara nomor ${option.order} ${option.name}`, {
    option: option.id,
    party: option.party,
  });
}

const isParty = (option) => option.party === option.name;
const byOrder = (left, right) => left.order - right.order;

/** The party lists of a ballot, each with the party's own line first. Empty unless every option is in one. */
export function partyLists({ options }) {
  const lists = options.filter(isParty).sort(byOrder).map((party) => {
    const candidates = options.filter((option) => option.party === party.name && option !== party).sort(byOrder);
    return { ...party, candidates, pointers: votePointers({ options: [party, ...candidates] }) };
  });
  const listed = lists.reduce((count, list) => count + list.pointers.length, 0);
  return listed === options.length && listed > lists.length ? lists : [];
}

/** A party's boxes against the subtotal of the paper. Empty boxes count as 0. */
export function partyCheck({ id, pointers }, { values, subtotals = {}, differences = {} }) {
  const sum = pointers.reduce((total, pointer) => total + numberAt(values, pointer), 0);
  const paper = numberAt(subtotals, id);
  const empty = pointers.filter((pointer) => numberAt(values, pointer) === null);
  const pair = `${sum}/${paper}`;
  const agreed = sum === paper || differences[id] === pair;
  return { sum, paper, empty, pair, agreed, done: agreed && empty.length === 0 };
}

/** Each party's sum as its subtotal. In a correction, only a party that is changed needs the paper's again. */
export function subtotalsOf(values, contest) {
  return Object.fromEntries(partyLists(contest).map((list) => [list.id, String(partyCheck(list, { values }).sum)]));
}

/** The pages of a DPD form. Its candidates take one page or several, so pages have names and no numbers. */
const DPD_PAGES = ["pertama (data pemilih)", "suara calon", "terakhir (suara sah dan tidak sah)"].map((label, position) => ({ pages: [position + 1], label }));

/** What may be photographed besides the missing pages. */
export function extraPhotos(contest) {
  return contest.kind === "pdpd" ? [{ pages: [2.5], label: "suara calon, lembar berikutnya" }] : [];
}

/**
 * The photos that a legislative form still needs: [{pages, label}]. With party lists it has a first page, a page for
 * each party, and a last one. Where the cluster takes fewer photos than that, neighbouring pages share one.
 */
export function missingPhotos(contest, photos) {
  const taken = photos.flatMap((photo) => photo.pages ?? []);
  if (contest.kind === "pdpd") return DPD_PAGES.filter(({ pages }) => !taken.includes(pages[0]));
  const lists = partyLists(contest);
  if (lists.length === 0) return [];
  const titles = ["data pemilih", ...lists.map((list) => list.name), "suara sah dan tidak sah"];
  const missing = titles.map((_, position) => position + 1).filter((page) => !taken.includes(page));
  const together = Math.ceil(titles.length / photosMax(contest));
  return Array.from({ length: Math.ceil(missing.length / together) }, (_, position) => {
    const pages = missing.slice(position * together, (position + 1) * together);
    return { pages, short: pages.join(", "), label: pages.map((page) => `${page} (${titles[page - 1]})`).join(" dan ") };
  });
}

export function photosMax(contest) {
  return contest.photos_max ?? 16;
}

function partyGroup(list) {
  const own = single(list.pointers[0], "", "Suara partai", `Suara ${list.name}`);
  return { title: `${list.order}. ${list.name}`, rows: [own, ...list.candidates.map(optionRow)] };
}

/** If parties have several options each, those are legislators, grouped under their party's name. */
function votes(contest) {
  const part = { id: "IV", title: "Data rincian perolehan suara" };
  const lists = partyLists(contest);
  if (lists.length > 0) return { ...part, groups: lists.map(partyGroup), parties: true, paged: true };
  const rows = contest.options.map(optionRow);
  const parties = new Set(contest.options.map((option) => option.party).filter(Boolean));
  const grouped = parties.size > 0 && parties.size < rows.length;
  const groups = grouped
    ? [...new Set(rows.map((row) => row.party ?? ""))].map((party) => ({ title: party || null, rows: rows.filter((row) => (row.party ?? "") === party) }))
    : [{ title: null, rows }];
  return { ...part, groups, parties: grouped };
}

/** All parts of a contest's form, in the order of the paper. */
export function partsOf(contest) {
  return contest.short_form ? [votes(contest), INVALID] : [VOTERS, ballots(contest), DISABLED, votes(contest), SUMS];
}

/** All boxes, in the order of the paper. */
export function boxesOf(contest) {
  return partsOf(contest).flatMap((part) => part.groups.flatMap((group) => group.rows.flatMap((row) => row.boxes)));
}

/** The box that follows the votes. */
export function boxAfterVotes(contest) {
  return contest.short_form ? "/invalid" : "/valid";
}

export function votePointers(contest) {
  return contest.options.map((option) => `/votes/${escaped(option.id)}`);
}

/** The largest number in a box. The digits on the paper depend on the kind of station. */
export function countMax(station) {
  const kind = station.kind ?? (station.code.startsWith("99") ? "pos" : "home");
  if (kind === "pos") return 99999;
  return kind === "ksk" || kind === "tpsln" ? 9999 : 999;
}

/** Reads text typed into boxes: an integer, or null where a box is empty. */
export function numberAt(values, pointer) {
  const text = values[pointer];
  return text === undefined || text === "" ? null : Number(text);
}

/** Converts the boxes to the API's form. All boxes must be filled. */
export function formOf(values, contest) {
  const at = (pointer) => numberAt(values, pointer);
  const row = (pointer) => ({ male: at(`${pointer}/male`), female: at(`${pointer}/female`), total: at(`${pointer}/total`) });
  const votes = Object.fromEntries(contest.options.map((option) => [option.id, at(`/votes/${escaped(option.id)}`)]));
  if (contest.short_form) {
    const valid = Object.values(votes).reduce((sum, count) => sum + count, 0);
    return { registered: null, turnout: null, ballots: null, disabled: null, votes, valid, invalid: at("/invalid"), total: valid + at("/invalid") };
  }
  return {
    registered: row("/registered"),
    turnout: { dpt: row("/turnout/dpt"), dptb: row("/turnout/dptb"), dpk: row("/turnout/dpk"), total: row("/turnout/total") },
    ballots: { received: at("/ballots/received"), used: at("/ballots/used"), returned: at("/ballots/returned"), unused: at("/ballots/unused") },
    disabled: row("/disabled"),
    votes,
    valid: at("/valid"),
    invalid: at("/invalid"),
    total: at("/total"),
  };
}

/** Converts the API's form to box values. Parts that are null leave their boxes empty. */
export function valuesOf(form, contest) {
  const values = {};
  const lone = { "/registered/total": form?.registered_total, "/turnout/total/total": form?.turnout_total };
  for (const { pointer } of boxesOf(contest)) {
    const keys = pointer.split("/").slice(1).map((key) => key.replaceAll("~1", "/").replaceAll("~0", "~"));
    const number = keys.reduce((part, key) => part?.[key], form) ?? lone[pointer];
    if (Number.isInteger(number)) values[pointer] = String(number);
  }
  return values;
}
