// Builds a sheet, the data that both screen and slip show of a region or station.
// Invariant: every number, share and order is the server's. This file only formats them.

import { grouped, level, moment, NOTHING, percent } from "./kiosk-text.js";

const COUNT_KINDS = {
  revote: "Pemungutan Suara Ulang", delayed_vote: "Pemungutan Suara Susulan", continued_vote: "Pemungutan Suara Lanjutan",
  recount: "Penghitungan Suara Ulang", delayed_count: "Penghitungan Suara Susulan",
};
const POLL_MS = 15_000;

/** Picks the wanted ballot, or else the first. `wanted` names a contest or an election. */
export function choose(ballots, wanted) {
  const chosen = ballots.find(({ id, election }) => wanted && [id, election].includes(wanted)) ?? ballots[0];
  return { ...chosen, choices: ballots.length > 1 ? ballots.map(({ id, election, label }) => ({ id: election ?? id, name: label })) : [] };
}

/** The smallest region that holds all contests of `/catalog/0`. Only a national election has more than one page. */
export function commonRegion({ contests, next }) {
  const first = contests[0]?.region ?? "0";
  const holdsAll = (code) => contests.every(({ region }) => region.startsWith(code));
  return (!next && [10, 6, 4, 2].map((digits) => first.slice(0, digits)).find(holdsAll)) || "0";
}

function disqualified(onForms, counted) {
  return counted < onForms ? `${counted === 0 ? "Dibatalkan" : "Sebagian dibatalkan"}; di formulir ${grouped(onForms)} suara` : null;
}

/**
 * One row for each contestant of a response. A party's row has its total, with its own box and its candidates as parts.
 * `votes` differ from those on the forms where an option is disqualified. The cached `contest` may lack a new option.
 */
export function rows({ contestants = [] }, contest, onForms, votes = onForms) {
  const options = new Map(contest.options.map((option) => [option.id, option]));
  const colors = new Map(contest.labels.map(({ id, color }) => [id, color]));
  return contestants.map(({ id, number, name, short_name: shortName, candidates, ...score }) => {
    const party = options.get(id)?.party;
    const candidate = (own) => ({
      name: options.has(own) ? `${number}.${options.get(own).order} ${options.get(own).name}` : "Calon baru", votes: grouped(votes[own]), note: disqualified(onForms[own], votes[own]),
    });
    return {
      number, name, shortName, party: party === name ? null : party, color: colors.get(id) ?? "gray",
      votes: grouped(score.votes), share: percent(score.share_basis_points), note: disqualified(score.votes_on_forms, score.votes),
      own: candidates && { name: "Suara partai saja", votes: grouped(votes[id]) }, candidates: candidates?.map(candidate),
    };
  });
}

const FIGURES = [["valid", "Suara sah"], ["invalid", "Suara tidak sah"], ["total", "Jumlah suara"], ["turnout", "Pengguna hak pilih"]];

/** A region's figures, each with the forms that it rests on unless those are all counted forms. */
function figures(totals, { reported, counted: all }) {
  return FIGURES.map(([key, name]) => {
    const forms = totals.forms?.[key] ?? all;
    if (forms === 0 && reported > 0) return [name, NOTHING];
    return forms < all ? [name, grouped(totals[key]), `dari ${grouped(forms)} formulir`] : [name, grouped(totals[key])];
  });
}

/** The stations whose forms are in the sums. */
function counted({ stations, counted: forms, counted_basis_points: share, held }) {
  return { share: percent(share), text: `${grouped(forms)} dari ${grouped(stations)}`, whole: stations > 0 && forms === stations, held: held > 0 && `${grouped(held)} ditahan` };
}

/** The texts of all notices but those that every sheet has in its title and its banner. */
function notices({ notices: all = [] }) {
  return all.filter(({ kind }) => !["unofficial", "demo", "rehearsal"].includes(kind)).map(({ text }) => text);
}

function marks({ progress: { held, flagged, partial, certified }, short_form }) {
  const some = [[held, "ditahan, tidak dijumlahkan", "held"], [flagged, "ditandai", "flagged"], [partial, short_form ? "formulir ringkas" : "belum lengkap", "partial"], [certified, "disahkan", "certified"]];
  return some.filter(([count]) => count > 0).map(([count, words, kind]) => ({ kind, text: `${grouped(count)} ${words}` }));
}

function child(one, _, all) {
  if (one.state) return { code: one.code, name: one.name, state: one.state, flags: one.flags };
  const namesake = all.some((other) => other !== one && other.name.toUpperCase() === one.name.toUpperCase());
  return { code: one.code, name: namesake ? `${one.name} (${one.code})` : one.name, counted: counted(one.progress) };
}

function titled({ name }, { rehearsal, demo }) {
  return [demo, rehearsal && "LATIHAN, bukan hasil pemilu:", name].filter(Boolean).join(" ");
}

/** The sheet of a region out of `/results/{contest}/{region}`. */
export function regionSheet(body, contest, choices) {
  const { region, as_of: asOf, totals } = body;
  return {
    kind: "region", code: region.code, name: region.name, level: level(region.code), path: region.path.filter(({ code }) => code !== region.code),
    contest: contest.id, election: contest.election, contestName: titled(contest, asOf), choices, rows: rows(body, contest, totals.votes, totals.counted_votes),
    sums: figures(totals, body.progress), counted: counted(body.progress), marks: marks(body), notices: notices(asOf), rule: body.rule?.sentences ?? [],
    at: moment(asOf.at, region.code), changed: asOf.index, version: `versi ${grouped(asOf.version)}`,
    children: body.children.map(child), address: `/${contest.id}/${region.code}`, pollMs: body.next_poll_ms || POLL_MS,
  };
}

/** The sheet of a station out of `/stations/{station}` and `/stations/{station}/{contest}`. */
export function stationSheet(station, tally, contest, choices) {
  const latest = tally.history.at(-1);
  return {
    kind: "station", code: station.code, name: station.name, level: "TPS", path: station.path, registered: station.registered,
    contest: contest.id, election: contest.election, contestName: titled(contest, tally), choices, state: tally.state, flags: tally.flags,
    marks: tally.count_kind ? [{ kind: "flagged", text: COUNT_KINDS[tally.count_kind] ?? tally.count_kind }] : [],
    rows: tally.form ? rows(tally, contest, tally.form.votes, tally.counted_votes) : [], sums: tally.form ? FIGURES.slice(0, 3).map(([key, name]) => [name, grouped(tally.form[key])]) : [], notices: notices(tally),
    at: moment(latest?.at, station.code), changed: latest?.index ?? 0, version: `revisi ${grouped(tally.revision)}`,
    address: `/tps/${station.code}/${contest.id}`, pollMs: POLL_MS,
  };
}
