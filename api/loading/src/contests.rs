//! Checks of a contest that is loaded from a file, beyond those of the API.

use api_contract::ballot::ballot;
use api_contract::dto::contests::{known_kind, known_kinds};
use table::Cause;
use tally::contest::{Contest, ContestOption};
use tally::election::Kind;
use texts::text;

/// Refuses two options with one ballot number. Candidates on the lists of different parties may share a number.
pub fn check_numbers(contest: &Contest) -> Result<(), Cause> {
    let has_lists = Kind::of(&contest.kind).is_some_and(|kind| kind.council.is_some());
    let is_listed = |option: &ContestOption| {
        let is_shared = || contest.options.iter().filter(|other| other.party == option.party).count() > 1;
        option.party.is_some() && !option.is_party() && (has_lists || is_shared())
    };
    let mut numbers = std::collections::BTreeMap::new();
    for choice in ballot(&contest.options) {
        let list = choice.option.party.as_ref().filter(|_| is_listed(choice.option));
        let (id, number, name) = (contest.id, choice.number(), &choice.option.name);
        if let Some(other) = numbers.insert((list, number.clone()), name) {
            return Err(text!(both:
                "{id}: {other:?} dan {name:?} sama-sama bernomor urut {number}; perbaiki order salah satunya",
                "{id}: {other:?} and {name:?} both have the ballot number {number}; correct the order of one"
            ));
        }
    }
    Ok(())
}

/// Warns if the kind keeps a contest out of an election, or puts it into another one than its identifier names.
pub fn kind_warning(id: &str, kind: &str) -> Option<Cause> {
    let named = id.split_once('-').and_then(|(prefix, _)| Kind::of(prefix)).map(|named| named.id);
    match (known_kind(kind), named) {
        (Some(known), _) if known != kind => Some(text!(both:
            "{id}: tersimpan dengan kind {kind:?}, sehingga tidak dihitung sebagai {known}; muat lagi dengan --corrections",
            "{id}: is stored with the kind {kind:?}, so it does not count as {known}; load it again with --corrections"
        )),
        (_, Some(named)) if named != kind => Some(text!(both:
            "{id}: kind {kind:?} membuatnya tidak ikut jumlah {named}; jika ini dapil {named}, tulis kind itu dan muat dengan --corrections",
            "{id}: the kind {kind:?} keeps it out of the sums of {named}; if it belongs there, write that kind and load it with --corrections"
        )),
        (Some(_), _) => None,
        (None, _) => {
            let known = known_kinds().collect::<Vec<_>>().join(", ");
            Some(text!(both:
                "{id}: kind {kind:?} tidak dikenal, jadi kontes ini tidak ikut jumlah pemilihan mana pun; yang dikenal: {known}",
                "{id}: the kind {kind:?} is unknown, so this contest is in the sums of no election; known kinds: {known}"
            ))
        }
    }
}
