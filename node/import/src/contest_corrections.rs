//! Works out how a contest in a file corrects the stored one.
//!
//! Invariant: a value that the file omits is kept. A disqualification stays with its person or party. If names move
//! between options that have votes, the operator must say what the votes follow.

use std::collections::BTreeMap;
use std::time::{Duration, UNIX_EPOCH};

use api_contract::dto::catalog::ContestPage;
use clap::ValueEnum;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use tally::contest::{Contest, ContestOption, same_name};
use tally::ids::ContestId;
use tally::phases::POLL_DAY_AGE_MS_MAX;

use super::contest_checks::{as_stored, validate};
use super::contest_matching::{
    self, Matches, Resemblance, by_id, by_name, by_number, is_placeholder, numbers, resemblance,
};

/// What the stored votes stay with if the file gives a name another number.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum VotesFollow {
    Name,
    Number,
}

/// How a file identifies an option.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum OptionKey {
    Id,
    /// By its ballot number. The file's identifiers serve only for new contests.
    Number,
}

/// The reason of each disqualified option, by identifier.
pub type Marks = BTreeMap<String, String>;

pub(super) struct Correction {
    pub(super) before: Contest,
    pub(super) after: Contest,
    /// The options that lose their disqualification, because it belongs to another option or to a removed person.
    pub(super) reinstated: Vec<String>,
    pub(super) disqualified: Marks,
    /// Whether a person or party gets another ballot number.
    pub(super) is_renumbered: bool,
    pub(super) warnings: Vec<String>,
}

/// Copies the JSON fields that `value` lacks from `stored`.
fn complete(value: &mut Value, stored: &Value) {
    if let Some((object, stored)) = value.as_object_mut().zip(stored.as_object()) {
        for (key, stored) in stored {
            object.entry(key).or_insert_with(|| stored.clone());
        }
    }
}

fn options(contest: &mut Value) -> impl Iterator<Item = &mut Value> {
    contest.get_mut("options").and_then(Value::as_array_mut).into_iter().flatten()
}

/// The file's contest, with the omitted values of the stored contest and of the options in `matches`.
fn completed(mut value: Value, page: &ContestPage, matches: &Matches) -> Result<Contest, Failure> {
    complete(&mut value, &json!(page.contest));
    for (option, stored) in options(&mut value).zip(matches) {
        complete(option, &json!(stored.map(|position| &page.contest.options[position])));
    }
    validate(&value, 0)
}

/// Merges a contest of a file with the stored one.
pub(super) fn correction(
    page: &ContestPage,
    value: Value,
    key: OptionKey,
    follow: Option<VotesFollow>,
    has_forms: bool,
) -> Result<Correction, Failure> {
    let before = as_stored(&page.contest)?;
    let (id, stored) = (before.id, before.options.as_slice());
    let mut listed = validate(&value, 0)?.options;
    let keyed = match key {
        OptionKey::Id => by_id(stored, &listed),
        OptionKey::Number => by_number(stored, &listed),
    };
    if key == OptionKey::Id {
        // A candidate's ballot number depends on the party, which the file may omit.
        listed = completed(value.clone(), page, &keyed)?.options;
    }
    let persons = by_name(stored, &listed, &keyed);
    let moves =
        (0..listed.len()).filter_map(|new| Some((persons[new].filter(|old| keyed[new] != Some(*old))?, new)));
    let moves: Vec<(usize, usize)> = moves.collect();
    let is_same_size = stored.len() == listed.len();
    let votes = match (follow, moves.first()) {
        (None, Some(&(old, new))) if has_forms && is_same_size => {
            return Err(ambiguous(&before, old, &listed, new));
        }
        (None, _) => keyed,
        (Some(VotesFollow::Name), _) => persons.clone(),
        (Some(VotesFollow::Number), _) => by_number(stored, &listed),
    };
    for namesake in namesakes(stored, &moves) {
        let is_marked = page.disqualified.iter().any(|mark| mark.option == namesake.id);
        if is_marked || (has_forms && follow == Some(VotesFollow::Name)) {
            let name = &namesake.name;
            return Err(Failure::precondition(text!(
                "{id}: dua calon bernama {name:?}, jadi nama tidak menunjukkan siapa yang pindah; ubah order mereka menurut id, dengan `rakit import contests`",
                "{id}: two candidates are called {name:?}, so the name does not tell who moves; change their order by id, with `rakit import contests`"
            )));
        }
    }
    let mut after = completed(value, page, &persons)?;
    let mut warnings = Vec::new();
    if let Some(votes) = votes.iter().copied().collect::<Option<Vec<usize>>>().filter(|_| is_same_size) {
        for (option, old) in after.options.iter_mut().zip(votes.into_iter().map(|position| &stored[position]))
        {
            option.id.clone_from(&old.id);
            if has_forms {
                warnings.extend(check_rename(id, &old.name, &option.name, follow)?);
            }
        }
    } else if has_forms {
        let matches = if is_same_size { &votes } else { &persons };
        let removed = (0..stored.len()).find(|old| !matches.contains(&Some(*old))).map(|old| &stored[old]);
        let added = listed.iter().zip(matches).find(|(_, old)| old.is_none()).map(|(new, _)| new);
        let option =
            removed.or(added).map(|option| format!("{} ({})", option.id, option.name)).unwrap_or_default();
        return Err(Failure::precondition(text!(
            "{id} sudah mempunyai formulir, jadi pilihan {option} tidak dapat ditambah atau dihapus; lihat `rakit contests replace --help`",
            "{id} has forms, so option {option} cannot be added or removed; see `rakit contests replace --help`"
        )));
    }
    let mut disqualified = Marks::new();
    for (old, new, reason) in marked(page, stored, &after.options, &persons) {
        let (old_name, name) = (&old.name, &new.name);
        if resemblance(old_name, name) != Resemblance::Same {
            return Err(Failure::precondition(text!(
                "{id}: {old_name:?} dibatalkan, dan berkas menggantinya dengan {name:?}; cabut dulu dengan `rakit contests reinstate`, lalu batalkan lagi jika orangnya sama",
                "{id}: {old_name:?} is disqualified, and the file has {name:?} instead; run `rakit contests reinstate` first, and disqualify again if it is the same person"
            )));
        }
        disqualified.insert(new.id.clone(), reason.clone());
    }
    let mut reinstated = Vec::new();
    for mark in &page.disqualified {
        if disqualified.get(&mark.option) == Some(&mark.reason) {
            disqualified.remove(&mark.option);
        } else if after.options.iter().any(|option| option.id == mark.option) {
            reinstated.push(mark.option.clone());
        }
    }
    let is_renumbered = persons != by_number(stored, &after.options);
    Ok(Correction { before, after, reinstated, disqualified, is_renumbered, warnings })
}

/// Checks the new name of an option that has votes. Returns a warning if it may be another person's. An unrelated name,
/// or a pair with another person, needs `--votes-follow`, unless the old one is a placeholder with a number, such as `Paslon 1`.
fn check_rename(
    id: ContestId,
    old: &str,
    new: &str,
    follow: Option<VotesFollow>,
) -> Result<Option<String>, Failure> {
    let resemblance = resemblance(old, new);
    let doubtful =
        if contest_matching::persons(old).is_some() { Resemblance::Related } else { Resemblance::Unrelated };
    if resemblance <= doubtful && follow.is_none() && !is_placeholder(old) {
        return Err(Failure::precondition(text!(
            "{id} sudah mempunyai formulir, dan berkas mengganti {old:?} dengan {new:?}. Tidak ada yang disimpan. Tambahkan --votes-follow number jika suaranya memang milik {new:?}; untuk pemungutan baru, pakai `rakit setup` atau `rakit contests replace`",
            "{id} has forms, and the file replaces {old:?} with {new:?}. Nothing was stored. Add --votes-follow number if the votes belong to {new:?}; for a new vote, use `rakit setup` or `rakit contests replace`"
        )));
    }
    Ok((resemblance < Resemblance::Alike).then(|| {
        text!(
            "{id}: suara yang tersimpan untuk {old:?} menjadi suara {new:?}",
            "{id}: the votes stored for {old:?} become the votes of {new:?}"
        )
    }))
}

/// Refuses a poll day that moves back to one that has begun, because practice forms would turn real.
pub(super) fn check_earlier_day(before: &Contest, after: &Contest) -> Result<(), Failure> {
    let Some((old, new)) = before.poll_day.zip(after.poll_day).filter(|(old, new)| new < old) else {
        return Ok(());
    };
    let age =
        after.poll_begins_at().and_then(|begin| (UNIX_EPOCH + Duration::from_millis(begin.0)).elapsed().ok());
    if age.is_none_or(|age| age >= Duration::from_millis(POLL_DAY_AGE_MS_MAX)) {
        return Ok(());
    }
    let id = before.id;
    Err(Failure::precondition(text!(
        "{id}: dengan {new} sebagai ganti {old}, semua formulir sejak {new} menjadi hasil sebenarnya, juga yang bertanda latihan. Jika harinya memang {new}, tambahkan --mistyped-day. Tidak ada yang disimpan",
        "{id}: with {new} in place of {old}, all forms since {new} become real, also those marked as practice. If {new} is the right day, add --mistyped-day. Nothing was stored"
    )))
}

/// The disqualifications of a contest, for the same persons and parties in the contest that replaces it.
pub fn inherited_marks(page: &ContestPage, successor: &Contest) -> Result<Marks, Failure> {
    let (stored, listed) = (as_stored(&page.contest)?.options, &successor.options);
    let persons = by_name(&stored, listed, &by_id(&stored, listed));
    let same = marked(page, &stored, listed, &persons)
        .filter(|(old, new, _)| resemblance(&old.name, &new.name) == Resemblance::Same);
    Ok(same.map(|(_, new, reason)| (new.id.clone(), reason.clone())).collect())
}

/// Each disqualified option that has a match: the stored option, the listed one, and the reason.
fn marked<'a>(
    page: &'a ContestPage,
    stored: &'a [ContestOption],
    listed: &'a [ContestOption],
    persons: &'a Matches,
) -> impl Iterator<Item = (&'a ContestOption, &'a ContestOption, &'a String)> {
    listed.iter().zip(persons).filter_map(move |(new, old)| {
        let old = &stored[(*old)?];
        Some((old, new, &page.disqualified.iter().find(|mark| mark.option == old.id)?.reason))
    })
}

/// The stored options that share their name with another of their party, if a name moves within that party.
fn namesakes<'a>(
    stored: &'a [ContestOption],
    moves: &'a [(usize, usize)],
) -> impl Iterator<Item = &'a ContestOption> {
    stored.iter().filter(move |option| {
        let is_namesake = |other: &ContestOption| {
            other.id != option.id && other.party == option.party && same_name(&other.name, &option.name)
        };
        moves.iter().any(|(old, _)| stored[*old].party == option.party) && stored.iter().any(is_namesake)
    })
}

fn ambiguous(before: &Contest, old: usize, listed: &[ContestOption], new: usize) -> Failure {
    let place = |options: &[ContestOption], position: usize| {
        format!("{} (id {})", numbers(options)[position], options[position].id)
    };
    let (id, name) = (before.id, &listed[new].name);
    let (from, to) = (place(&before.options, old), place(listed, new));
    Failure::precondition(text!(
        "{id} sudah mempunyai formulir, dan {name:?} pindah dari nomor {from} ke {to}. Tidak ada yang disimpan. Tambahkan --votes-follow name jika petugas mengisi menurut nama, atau --votes-follow number jika menurut nomor urut",
        "{id} has forms, and {name:?} moves from number {from} to {to}. Nothing was stored. Add --votes-follow name if officers typed the votes by name, or --votes-follow number if by ballot number"
    ))
}
