//! States in words what each revision of a form says, or what it changed.

use std::collections::BTreeMap;

use api_contract::ballot::OWN_BOX;
use api_contract::dto::results::Totals;
use api_contract::dto::text::grouped;
use api_reads::standing::Contestant;
use tally::contest::Contest;
use tally::form::{Field, Form};
use tally::ids::AttachmentId;
use tally::station::{Event, EventKind, photos_of};

use super::complaints::box_name;
use super::number::omitted;
use super::options::COLUMNS_MAX;

/// Maximum number of changed boxes that a correction names.
const BOXES_MAX: usize = 6;

/// The sentences for the event at `position`. Empty if it brings no form.
pub(super) fn sentences(
    events: &[Event],
    position: usize,
    contest: &Contest,
    contestants: &[Contestant],
) -> Vec<String> {
    let Some((event, earlier)) = events.get(..=position).and_then(<[Event]>::split_last) else {
        return Vec::new();
    };
    let Some(form) = &event.form else { return Vec::new() };
    match earlier.iter().rev().find_map(|event| event.form.as_ref()) {
        Some(before) if event.kind == EventKind::Correction => {
            let photos = Vec::from_iter(photo_change(events, position).map(str::to_owned));
            [
                changes(before, form, contest, contestants),
                party_totals(before, form, contest, contestants),
                photos,
            ]
            .concat()
        }
        Some(_) | None => Vec::from_iter(votes(form, contest, contestants)),
    }
}

/// The photos of the form before and after the event at `position`.
fn photos_around(events: &[Event], position: usize) -> (&[AttachmentId], &[AttachmentId]) {
    (photos_of(&events[..position]), photos_of(&events[..=position]))
}

/// The photos that the event at `position` took off the form.
pub(super) fn replaced_photos(events: &[Event], position: usize) -> Vec<AttachmentId> {
    let (before, after) = photos_around(events, position);
    before.iter().filter(|photo| !after.contains(photo)).copied().collect()
}

fn photo_change(events: &[Event], position: usize) -> Option<&'static str> {
    let (before, after) = photos_around(events, position);
    let has_new = after.iter().any(|photo| !before.contains(photo));
    match (replaced_photos(events, position).is_empty(), has_new) {
        (true, false) => None,
        (true, true) => Some("Foto ditambahkan."),
        (false, true) => Some("Foto diganti."),
        (false, false) => Some("Foto sebelumnya tidak dipakai lagi."),
    }
}

/// The votes of a ballot with few contestants, by name. A party's votes include its candidates'.
fn votes(form: &Form, contest: &Contest, contestants: &[Contestant]) -> Option<String> {
    (contestants.len() <= COLUMNS_MAX).then_some(())?;
    let totals = Totals::of_form(form, contest);
    let votes = |one: &Contestant| {
        format!("{} {} suara", one.head.label.short_name, grouped(one.score(&totals).on_forms))
    };
    Some(format!("{}.", contestants.iter().map(votes).collect::<Vec<_>>().join(", ")))
}

/// One sentence for each party whose total changed.
fn party_totals(before: &Form, after: &Form, contest: &Contest, contestants: &[Contestant]) -> Vec<String> {
    let totals = [before, after].map(|form| Totals::of_form(form, contest));
    let sentence = |party: &Contestant| {
        let [old, new] = totals.each_ref().map(|totals| grouped(party.score(totals).on_forms));
        let name = &party.head.label.short_name;
        (old != new).then(|| format!("Jumlah suara {name} dan calonnya berubah dari {old} menjadi {new}."))
    };
    contestants.iter().filter(|one| one.head.is_own_box).filter_map(sentence).collect()
}

/// One sentence for each changed box, the votes first. Boxes that were empty before are only counted.
fn changes(before: &Form, after: &Form, contest: &Contest, contestants: &[Contestant]) -> Vec<String> {
    let (before, after): (BTreeMap<_, _>, BTreeMap<_, _>) =
        (before.boxes().collect(), after.boxes().collect());
    let mut changed: Vec<_> =
        before.iter().filter(|(field, count)| after.get(*field) != Some(*count)).collect();
    changed.sort_by_key(|(field, _)| field.option_position().is_none());
    let sentence = |(field, count): &(&Field, &u32)| {
        let (name, old) = (name(**field, contest, contestants), grouped(u64::from(**count)));
        match after.get(*field) {
            Some(new) => format!("{name} diubah dari {old} menjadi {}.", grouped(u64::from(*new))),
            None => format!("{name} dikosongkan, semula {old}."),
        }
    };
    let mut sentences: Vec<String> = changed.iter().take(BOXES_MAX).map(sentence).collect();
    let more = omitted(&changed, BOXES_MAX);
    sentences.extend((more > 0).then(|| format!("{more} angka lain juga diubah.")));
    let added = after.keys().filter(|field| !before.contains_key(*field)).count();
    sentences.extend((added > 0).then(|| format!("{added} kotak yang semula kosong diisi.")));
    if sentences.is_empty() {
        sentences.push("Angkanya tidak berubah.".to_owned());
    }
    sentences
}

fn name(field: Field, contest: &Contest, contestants: &[Contestant]) -> String {
    if let Some(name) = field.option_position().and_then(|position| votes_name(position, contestants)) {
        return name;
    }
    // A line of the paper form begins with its number, such as "B.1.", which a sentence does not need.
    let line = box_name(field, contest);
    line.split_once(". ")
        .filter(|(number, _)| !number.contains(' '))
        .map_or(&*line, |(_, name)| name)
        .to_owned()
}

/// The name of the box for the option at `position`. A party's candidate has number and party, because names repeat.
fn votes_name(position: usize, contestants: &[Contestant]) -> Option<String> {
    let Contestant { head, candidates } =
        contestants.iter().find(|one| one.positions().any(|own| own == position))?;
    let name = &head.label.short_name;
    Some(match candidates.iter().find(|line| line.position == position) {
        Some(candidate) => format!("Suara calon {} {} ({name})", candidate.number, candidate.option.name),
        None if head.is_own_box => format!("Suara {name} ({OWN_BOX})"),
        None => format!("Suara {name}"),
    })
}

#[cfg(test)]
mod tests {
    use tally::contest::ContestOption;
    use tally::sample;

    use super::*;

    #[test]
    fn history_names_the_own_box_the_candidate_and_the_total_of_a_party() {
        let (one, two) = ("Partai Kebangkitan Bangsa", "Partai Golkar");
        let lines = [("1", one, 1, one), ("1-1", "Ani", 1, one), ("4", two, 4, two), ("4-2", "Ani", 2, two)];
        let options = lines.map(|(id, name, order, party)| ContestOption {
            party: Some(party.to_owned()),
            ..sample::option(id, name, order)
        });
        let contest = Contest { options: options.into_iter().collect(), ..sample::contest() };
        let all = Contestant::all(&contest, &[]);
        let [before, after] =
            [[6, 19, 3, 7], [8, 19, 4, 6]].map(|votes| Form { votes: votes.to_vec(), ..Form::default() });
        assert_eq!(votes(&before, &contest, &all).unwrap(), "PKB 25 suara, Golkar 10 suara.");
        assert_eq!(
            changes(&before, &after, &contest, &all),
            [
                "Suara PKB (suara partai saja) diubah dari 6 menjadi 8.",
                "Suara Golkar (suara partai saja) diubah dari 3 menjadi 4.",
                "Suara calon 4.2 Ani (Golkar) diubah dari 7 menjadi 6.",
            ]
        );
        assert_eq!(
            party_totals(&before, &after, &contest, &all),
            ["Jumlah suara PKB dan calonnya berubah dari 25 menjadi 27."]
        );
    }
}
