//! Checks the sentences about the rule that decides a contest, and the scale and the reference line of the vote bars.

use api_contract::dto::text::grouped;
use tally::region::{Level, RegionCode};

use super::layout::{ABROAD, COLUMNS_MAX, Child, Layout, List, WHOLE, percent, share, strings, text_at};
use crate::finding::Mismatch;
use crate::pages::Numbers;

const THRESHOLD: &str = "Garis tegak: ambang batas ";
const JAKARTA: u64 = 31;
const DPD_SEATS: usize = 4;

const PRESIDENT: &str = "Menang satu putaran perlu lebih dari 50% suara sah nasional, dan sedikitnya 20% di lebih dari \
    separuh provinsi; jika tidak, ada putaran kedua.";
const TWO_PAIRS: &str = "Dengan dua pasangan calon, menang perlu lebih dari 50% suara sah.";
const RUNOFF: &str =
    "Menang satu putaran perlu lebih dari 50% suara sah se-Jakarta; jika tidak, ada putaran kedua.";
const EMPTY_BOX: &str =
    "Melawan kotak kosong, calon tunggal perlu lebih dari 50% suara sah; jika tidak, pemilihan diulang.";
const MOST_VOTES: &str = "Yang terpilih adalah pasangan calon dengan suara terbanyak.";
const FOUR_SEATS: &str = "Tiap provinsi mendapat 4 kursi DPD, untuk empat calon dengan suara terbanyak.";
const COUNCIL: &str = "Kursi tiap dapil dibagi menurut suara partai (Sainte-Lagu\u{eb}), lalu diisi calonnya yang \
    suaranya terbanyak.";
const PROVISIONAL: &str = "Hasil sementara: ";
const PART: &str = "Angka ini hanya sebagian dari suara yang menentukan.";

/// The axis of the vote bars. `scale` is the vote share that a full-length bar represents, and `line` is the position
/// of the reference line. Both are in hundredths of a percent.
#[derive(Clone, Copy)]
pub(super) struct Axis {
    pub(super) scale: u128,
    pub(super) line: Option<u128>,
}

/// Reads a share such as `4,00%` from the start of a text.
fn leading_share(text: &str) -> Option<u128> {
    text.split_once('%')?.0.replace(',', "").parse::<u16>().ok().map(u128::from)
}

fn is_empty_box(list: &List<'_>) -> bool {
    let name: String = list.head.option.name.to_lowercase().matches(char::is_alphanumeric).collect();
    let parts = ["kotakkosong", "kolomkosong", "tidakbergambar", "tidaksetuju"];
    name == "kosong" || parts.iter().any(|part| name.contains(part))
}

impl Layout<'_> {
    /// Checks the notes below the vote bars, and returns the axis that the bars must use. The electoral threshold for
    /// parties is read from the page, because the transparency log does not contain it.
    pub(super) fn axis(
        &self,
        region: RegionCode,
        numbers: &Numbers,
        children: &[Child],
    ) -> Result<Axis, Mismatch> {
        let (mut notes, marks_half) = self.rule(region, numbers, children);
        let threshold =
            text_at(self.page.block("garis"), notes.len()).strip_prefix(THRESHOLD).and_then(leading_share);
        let mut line = threshold.filter(|_| self.election.is_some());
        if line.is_some() {
            notes.push(format!("{THRESHOLD}{}.", percent(line)));
        } else if marks_half {
            line = Some(WHOLE / 2);
            notes.push("Garis tegak: batas 50,00%.".to_owned());
        }
        let shares = self.lists.iter().filter_map(|list| share(list.votes(numbers), numbers.counted_sum()));
        let longest = shares.chain(line).max().filter(|_| self.lines.len() > COLUMNS_MAX);
        let scale = longest.map_or(WHOLE, |longest| longest.max(1).next_multiple_of(500));
        notes.extend((scale < WHOLE).then(|| format!("Batang penuh: {}% suara.", scale / 100)));
        self.block("garis", &notes).map(|()| Axis { scale, line })
    }

    /// Whether the page says that only a part of the voters is counted. The log lacks the register, so the page is trusted.
    pub(super) fn is_partial(&self) -> bool {
        self.page.block("pita").iter().any(|notice| notice.starts_with("Hanya sebagian "))
    }

    /// The sentences about the rule and the count's position, and whether the bars must mark half of the votes.
    fn rule(&self, region: RegionCode, numbers: &Numbers, children: &[Child]) -> (Vec<String>, bool) {
        if self.is_partial() {
            return (Vec::new(), false);
        }
        let (contest, shown) = (self.contest, self.page.block("garis"));
        let kind = contest.kind.trim().to_ascii_lowercase();
        let level = match kind.as_str() {
            "ppwp" => Level::Nation,
            "pdpd" | "pkwkp" => Level::Province,
            "pkwkk" => Level::Regency,
            "pdpr" | "pdprdp" | "pdprdk" => {
                let share =
                    text_at(shown, 0).split_once("Partai perlu ").and_then(|(_, rest)| leading_share(rest));
                let threshold =
                    share.map(|_| format!(" Partai perlu {} suara sah dari semua dapil.", percent(share)));
                return (vec![format!("{COUNCIL}{}", threshold.unwrap_or_default())], false);
            }
            _ => return (Vec::new(), false),
        };
        // The log lacks the register. If the contest's regions do not settle where its voters live, or whether it
        // covers them all, the page is trusted in that.
        let voters = contest.region().ancestry().find(|above| above.level() == level);
        let is_jakarta = voters
            .map_or([RUNOFF, TWO_PAIRS].contains(&text_at(shown, 0)), |voters| voters.number() == JAKARTA);
        let provinces = children.iter().filter(|child| child.code != ABROAD).count();
        let is_whole = match voters {
            Some(RegionCode::NATION) if provinces < 2 => false,
            Some(voters) if !region.contains(voters) || contest.region() != voters => false,
            Some(voters) if contest.regions.contains(&voters) => true,
            Some(_) | None => text_at(shown, 1) != PART,
        };
        let rule = if kind == "pdpd" { Some(FOUR_SEATS) } else { self.rule_of_pairs(level, is_jakarta) };
        let Some(rule) = rule.filter(|rule| voters.is_some() || text_at(shown, 0) == *rule) else {
            return (Vec::new(), false);
        };
        let is_comparable = match rule {
            FOUR_SEATS => voters.is_some() || text_at(shown, 1).starts_with(PROVISIONAL),
            _ => self.lists.len() > 1,
        };
        let is_compared = is_whole && is_comparable && !contest.status.retired;
        let mut expected = strings![rule];
        expected.extend((!is_whole).then(|| PART.to_owned()));
        if is_compared && numbers.counted_sum() > 0 {
            let position = if rule == FOUR_SEATS {
                Some(self.four_seats(numbers))
            } else {
                self.position(rule, numbers, children)
            };
            expected.extend(position.map(|position| format!("{PROVISIONAL}{position}")));
        }
        (expected, is_compared && ![MOST_VOTES, FOUR_SEATS].contains(&rule))
    }

    fn is_running(&self, list: &List<'_>) -> bool {
        self.contest.disqualification(&list.head.option.id).is_none()
    }

    fn rule_of_pairs(&self, level: Level, is_jakarta: bool) -> Option<&'static str> {
        let pairs: Vec<_> = self.lists.iter().filter(|list| !is_empty_box(list)).collect();
        let running = pairs.iter().filter(|list| self.is_running(list)).count();
        if level != Level::Nation && pairs.len() == 1 && running == 1 {
            Some(EMPTY_BOX)
        } else if running < 2 || pairs.len() < self.lists.len() {
            None
        } else if level == Level::Nation {
            Some(if pairs.len() == 2 { TWO_PAIRS } else { PRESIDENT })
        } else if level == Level::Province && is_jakarta {
            Some(if pairs.len() == 2 { TWO_PAIRS } else { RUNOFF })
        } else {
            Some(MOST_VOTES)
        }
    }

    fn position(&self, rule: &str, numbers: &Numbers, children: &[Child]) -> Option<String> {
        let mut leaders = self.leaders(numbers).1;
        if rule == EMPTY_BOX {
            leaders = self.lists.iter().copied().filter(|list| !is_empty_box(list)).collect();
        }
        let leader = match (&leaders[..], rule) {
            ([_], MOST_VOTES) => return None,
            ([leader], _) => *leader,
            (_, MOST_VOTES) => {
                return Some(
                    "suara terbanyak seri. Jika tetap seri, sebaran suara yang lebih merata menentukan."
                        .into(),
                );
            }
            _ => return Some("suara terbanyak seri, dan belum ada yang memenuhi syarat itu.".into()),
        };
        let (own, all) = (leader.votes(numbers), numbers.counted_sum());
        let mut is_met = own > all / 2;
        let mut detail = match all.div_ceil(2).checked_sub(own).filter(|_| !is_met) {
            None => format!("{} suara di atas separuh", grouped(own - all / 2)),
            Some(0) => "tepat separuh suara".to_owned(),
            Some(lacking) => format!("{} suara di bawah separuh", grouped(lacking)),
        };
        if rule == PRESIDENT {
            let (reached, provinces) = spread(leader, children);
            is_met &= reached > provinces / 2;
            detail = format!("{detail}, dan sedikitnya 20% di {reached} dari {provinces} provinsi");
        }
        let not = if is_met { "" } else { "belum " };
        Some(format!("{} {not}memenuhi syarat itu ({detail}).", self.name(leader.head)))
    }

    fn four_seats(&self, numbers: &Numbers) -> String {
        let mut running: Vec<_> = self.lists.iter().filter(|list| self.is_running(list)).collect();
        running.sort_by_key(|list| std::cmp::Reverse(list.votes(numbers)));
        let fifth = running.get(DPD_SEATS).map(|list| list.votes(numbers));
        let ahead = running.iter().filter(|list| Some(list.votes(numbers)) > fifth);
        let names: Vec<&str> = ahead.map(|list| list.head.option.name.as_str()).collect();
        let holders = match names.join("; ").trim_end_matches('.') {
            "" => "belum ada kursi yang terisi.".to_owned(),
            names => format!("kursi untuk {names}."),
        };
        let open = DPD_SEATS - names.len();
        if open == 0 || fifth.unwrap_or(0) == 0 {
            return holders;
        }
        let tied = running.iter().filter(|list| Some(list.votes(numbers)) == fifth).count();
        format!("{holders} {tied} calon seri untuk {open} kursi; sebaran suara yang lebih merata menentukan.")
    }
}

/// The number of provinces in which a pair has a fifth of the votes, and the number of all provinces.
fn spread(pair: List<'_>, children: &[Child]) -> (usize, usize) {
    let provinces = || children.iter().filter(|child| child.code != ABROAD).map(|child| &child.numbers);
    let has_fifth = |of: &&Numbers| pair.votes(of) >= of.counted_sum().div_ceil(5).max(1);
    (provinces().filter(has_fifth).count(), provinces().count())
}
