// Proposes changes of one box that would fix a wrong sum. They are shown, never applied automatically.
// Invariant: one misread, extra or dropped digit explains each. Merely fixing the sum is not enough.

import { check } from "./checks.js";
import { countMax, numberAt, votePointers } from "./shape.js";

/** Per wrong sum; more than a few are no help. */
const PROPOSALS_MAX = 4;

/** The sums of the form: [the total's box, its addends]. */
function sumsOf(contest) {
  const rows = ["/registered", "/turnout/dpt", "/turnout/dptb", "/turnout/dpk", "/turnout/total", "/disabled"];
  const columns = ["male", "female", "total"];
  return [
    ...rows.map((row) => [`${row}/total`, [`${row}/male`, `${row}/female`]]),
    ...columns.map((column) => [`/turnout/total/${column}`, ["dpt", "dptb", "dpk"].map((row) => `/turnout/${row}/${column}`)]),
    ["/ballots/received", ["/ballots/used", "/ballots/returned", "/ballots/unused"]],
    ["/valid", votePointers(contest)],
    ["/total", ["/valid", "/invalid"]],
    ["/total", ["/ballots/used"]],
    ["/total", ["/turnout/total/total"]],
  ];
}

/** The fixes for one wrong sum: change the total, or one of a few addends. */
function candidates(values, [whole, addends]) {
  const numbers = addends.map((pointer) => numberAt(values, pointer));
  const stands = numberAt(values, whole);
  if (stands === null || numbers.includes(null)) return [];
  const added = numbers.reduce((total, number) => total + number, 0);
  if (added === stands) return [];
  const found = [{ pointer: whole, to: added }];
  if (addends.length <= 4) addends.forEach((pointer, place) => found.push({ pointer, to: numbers[place] + stands - added }));
  return found;
}

/** A score of the errors: 100 per broken rule, plus 1 per flagged box. */
function weight(flags) {
  return flags.filter((flag) => flag.severity !== "note").reduce((total, flag) => total + 100 + flag.fields.length, 0);
}

/** Digits that look alike in handwriting. */
const ALIKE = ["49", "17", "38", "08", "06", "56", "68", "27"];

/** How likely `typed` is a typo of `meant`: 2 for a look-alike digit, 1 for another error in one digit. */
function likelihood(typed, meant) {
  if (typed.length !== meant.length) {
    const [short, long] = [typed, meant].sort((left, right) => left.length - right.length);
    return Number([...long].some((_, place) => long.slice(0, place) + long.slice(place + 1) === short));
  }
  const pairs = [...typed].map((digit, place) => [digit, meant[place]].sort().join("")).filter(([one, other]) => one !== other);
  return pairs.length === 1 ? 1 + Number(ALIKE.includes(pairs[0])) : 0;
}

function slipWords(typed, meant) {
  if (typed.length === meant.length) return "Mungkin salah baca satu angka.";
  return `Mungkin ada satu angka yang ${typed.length > meant.length ? "berlebih" : "hilang"}.`;
}

/** Proposals in the API's format, ordered by errors fixed, then by likelihood. None breaks another rule. */
export function repairs(values, contest, station) {
  const before = check(values, contest, station);
  const most = countMax(station);
  const seen = new Set();
  const ranked = [];
  for (const { pointer, to, sum } of sumsOf(contest).flatMap((one, sum) => candidates(values, one).map((found) => ({ ...found, sum })))) {
    const name = `${pointer}=${to}`;
    const [typed, meant] = [String(numberAt(values, pointer)), String(to)];
    const likely = likelihood(typed, meant);
    if (to < 0 || to > most || likely === 0 || seen.has(name)) continue;
    seen.add(name);
    const after = check({ ...values, [pointer]: String(to) }, contest, station);
    const left = new Set(after.map((flag) => flag.rule));
    const mended = before.map((flag) => flag.rule).filter((rule) => !left.has(rule));
    const gain = weight(before) - weight(after);
    if (gain <= 0 || after.some((flag) => flag.severity !== "note" && !before.some((old) => old.rule === flag.rule))) continue;
    ranked.push({ gain, sum, likely, proposal: { fields: { [pointer]: to }, reason: slipWords(typed, meant), repairs: mended } });
  }
  ranked.sort((left, right) => right.gain - left.gain || right.likely - left.likely);
  const ofSum = (one, place) => ranked.slice(0, place).filter((other) => other.sum === one.sum).length;
  return ranked.filter((one, place) => ofSum(one, place) < PROPOSALS_MAX).map(({ proposal }) => proposal);
}
