//! The short name, colour and portrait of each contestant.
//!
//! Invariant: a label depends only on its ballot and its profiles, so it is the same on every page. No short name is
//! derived for a ballot if any two would be equal, or if any name cannot be shortened safely.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tally::contest::{Contest, ContestOption, same_name};
use tally::organiser::Profile;
use utoipa::ToSchema;

use crate::dto::organiser::portrait_path;

/// The parties of the 2024 election. Each entry has the short name that the press uses, a colour close to that of the
/// party's logo, and alternative names.
const PARTIES: [(&str, &str, &[&str]); 24] = [
    ("PKB", "#0B8457", &["Kebangkitan Bangsa"]),
    ("Gerindra", "#B08A5A", &["Gerakan Indonesia Raya"]),
    ("PDIP", "#D5281F", &["Demokrasi Indonesia Perjuangan", "PDI Perjuangan"]),
    ("Golkar", "#F2CC0C", &["Golongan Karya"]),
    ("NasDem", "#27367D", &["Nasional Demokrat"]),
    ("Buruh", "#E2620F", &[]),
    ("Gelora", "#3DBFE3", &["Gelombang Rakyat Indonesia"]),
    ("PKS", "#FA8B3C", &["Keadilan Sejahtera"]),
    ("PKN", "#A8323E", &["Kebangkitan Nusantara"]),
    ("Hanura", "#E9A93A", &["Hati Nurani Rakyat"]),
    ("Garuda", "#7A5C1E", &["Garda Republik Indonesia", "Garda Perubahan Indonesia"]),
    ("PAN", "#6FA8F0", &["Amanat Nasional"]),
    ("PBB", "#5A9367", &["Bulan Bintang"]),
    ("Demokrat", "#2566C4", &[]),
    ("PSI", "#EE5C74", &["Solidaritas Indonesia"]),
    ("Perindo", "#5B5FA8", &["Persatuan Indonesia"]),
    ("PPP", "#3FAE3F", &["Persatuan Pembangunan"]),
    ("PNA", "#D9822B", &["Nanggroe Aceh"]),
    ("Gabthat", "#8E5A8A", &["Generasi Atjeh Beusaboh Tha'at dan Taqwa"]),
    ("PDA", "#2F6F62", &["Darul Aceh"]),
    ("Partai Aceh", "#8C1515", &["Aceh"]),
    ("PAS Aceh", "#88B04B", &["Adil Sejahtera Aceh"]),
    ("SIRA", "#4A90A4", &["Soliditas Independen Rakyat Aceh"]),
    ("Ummat", "#4A4A4A", &[]),
];
/// Default colours by ballot number, for contestants that have no colour of their own. The first three are KPU's
/// neutral colours.
const COLORS: [&str; 12] = [
    "#8CB9BD", "#C7B7A3", "#B67352", "#A3B18A", "#B8A1C9", "#D4B483", "#5B7FA6", "#C98B9B", "#5F8F7B",
    "#8A7B9E", "#9A9A5A", "#7D8B94",
];
/// Separators between the names of a candidate and the running mate.
pub const SEPARATORS: [&str; 7] = [" - ", " \u{2013} ", " \u{2014} ", " / ", " & ", " dan ", " DAN "];
/// Titles and ranks that are written without a dot.
const TITLES: &str = "akbp brigjen dr dra drs haji hajjah hj ir irjen jenderal kapten kh kolonel kombes komjen laksamana letjen letkol \
    letnan marsekal mayjen mayor pol polisi prof purn tni";
/// Words that begin many people's names. A short name that starts with one of them also includes the next word.
const COMMON_PREFIXES: &str = "abdul andi baiq cut i ida la lalu mochamad mohamad mohammad muhamad muhammad ni ode raden siti sri \
    tengku teuku wa";
/// Abbreviations of four letters or more that stand before a name.
const ABBREVIATIONS: &str = "brigjend letjend mayjend moch mochd mohd much muhd ustad ustadz";

/// How pages show an option.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct OptionLabel {
    /// The option's ID, which is its key in a form's `votes`.
    pub id: String,
    /// The chosen short name. Without one, a party's acronym, the first names of a pair, or a candidate's name without
    /// titles (unchanged on a party list).
    pub short_name: String,
    /// The colour as `#RRGGBB`. A candidate on a party list has the party's colour.
    pub color: String,
    /// Path of a square JPEG. All options of a contest have one, or none has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub portrait: Option<String>,
}

/// One label for each option, in their order, with the chosen short names and the portraits.
pub fn with_profiles(contest: &Contest, profiles: &[Profile]) -> Vec<OptionLabel> {
    let mut labels = labels(&contest.options);
    let own = |option| profiles.iter().find(|profile| profile.describes(option));
    let profiles: Vec<Option<&Profile>> = contest.options.iter().map(own).collect();
    let chosen: Vec<&String> = profiles.iter().flatten().filter_map(|one| one.short_name.as_ref()).collect();
    // An amendment can add or rename an option. The others then lose their portraits, so that none is favoured.
    let has_portraits = profiles.iter().all(|profile| profile.is_some_and(|one| one.portrait.is_some()));
    for ((label, option), profile) in labels.iter_mut().zip(&contest.options).zip(profiles) {
        if let Some(name) = profile.and_then(|profile| profile.short_name.as_ref()) {
            label.short_name.clone_from(name);
        } else if chosen.iter().any(|name| same_name(name, &label.short_name)) {
            label.short_name.clone_from(&option.name);
        }
        let portrait = profile.and_then(|profile| profile.portrait.as_ref()).filter(|_| has_portraits);
        label.portrait = portrait.map(|portrait| portrait_path(contest.id, portrait));
    }
    labels
}

/// One label for each option, in their order, derived from the ballot alone.
pub fn labels(options: &[ContestOption]) -> Vec<OptionLabel> {
    let parties: Vec<_> = options.iter().filter(|option| option.is_party()).collect();
    let list_of = |option: &ContestOption| parties.iter().copied().find(|party| party.party == option.party);
    let party_colors: Vec<String> = parties.iter().map(|party| color(party)).collect();
    let label = |option: &ContestOption| {
        let listed = parties.iter().zip(&party_colors).find(|(party, _)| party.party == option.party);
        let short_name = match listed {
            Some(_) if option.is_party() => party_name(&option.name).to_owned(),
            Some(_) => option.name.clone(),
            None => people_name(&option.name),
        };
        let color = listed.map_or_else(|| color(option), |(_, color)| color.clone());
        OptionLabel { id: option.id.clone(), short_name, color, portrait: None }
    };
    let mut labels: Vec<OptionLabel> = options.iter().map(label).collect();
    let mut seen = BTreeSet::new();
    let mut heads = options.iter().zip(&labels).filter(|(one, _)| one.is_party() || list_of(one).is_none());
    if !heads.all(|(_, label)| !label.short_name.is_empty() && seen.insert(label.short_name.to_lowercase())) {
        for (label, option) in labels.iter_mut().zip(options) {
            label.short_name.clone_from(&option.name);
        }
    }
    labels
}

/// A party's acronym. An unknown party keeps its name.
pub fn party_name(name: &str) -> &str {
    known_party(name).map_or(name, |(short, _)| short)
}

fn known_party(name: &str) -> Option<(&'static str, &'static str)> {
    let rest = name.split_once(' ').filter(|(first, _)| first.eq_ignore_ascii_case("partai"));
    let name = rest.map_or(name, |(_, rest)| rest);
    let is_known = |(short, _, others): &&(&str, &str, &[&str])| {
        others.iter().chain([short]).any(|known| same_name(known, name))
    };
    PARTIES.iter().find(is_known).map(|(short, color, _)| (*short, *color))
}

fn color(option: &ContestOption) -> String {
    let is_color = |color: &&str| {
        color
            .strip_prefix('#')
            .is_some_and(|hex| hex.len() == 6 && hex.bytes().all(|d| d.is_ascii_hexdigit()))
    };
    let of_party = || option.is_party().then(|| known_party(&option.name))?.map(|(_, color)| color);
    let by_number =
        || COLORS.get(usize::try_from(option.order).ok()?.saturating_sub(1) % COLORS.len()).copied();
    option
        .color
        .as_deref()
        .filter(is_color)
        .or_else(of_party)
        .or_else(by_number)
        .unwrap_or_default()
        .to_owned()
}

/// Whether a name joins a candidate and a running mate.
pub fn is_pair(name: &str) -> bool {
    SEPARATORS.iter().any(|separator| name.contains(separator))
}

fn people_name(name: &str) -> String {
    match SEPARATORS.iter().find_map(|separator| name.split_once(separator)) {
        Some((head, deputy)) => match (first_name(head), first_name(deputy)) {
            (head, deputy) if head.is_empty() || deputy.is_empty() => String::new(),
            (head, deputy) => format!("{head}\u{2013}{deputy}"),
        },
        // Return no short name, because this may be two people joined by an unknown separator. Shortening drops
        // academic degrees by cutting at the first comma, so it could drop the second person too.
        None if name.contains(['-', '/', '&', '\u{2013}']) => String::new(),
        None => without_titles(&without_stray_dot(name)).collect::<Vec<_>>().join(" "),
    }
}

fn is_among(words: &str, word: &str) -> bool {
    words.split(' ').any(|known| known.eq_ignore_ascii_case(word))
}

/// Removes the dot of `Cendana. SY`, where a whole name stands before initials.
fn without_stray_dot(person: &str) -> String {
    let person = person.split(',').next().unwrap_or_default();
    let is_initials = |word: &str| {
        let has_vowel = word.contains(['A', 'E', 'I', 'O', 'U']);
        let length = word.chars().count();
        !word.contains(char::is_lowercase) && (length < 3 || length == 3 && !has_vowel)
    };
    let is_name =
        |word: &str| word.chars().count() > 3 && !is_among(TITLES, word) && !is_among(ABBREVIATIONS, word);
    for (dot, _) in person.match_indices('.') {
        let (before, after) = (&person[..dot], &person[dot + 1..]);
        if before.rsplit([' ', '.']).next().is_some_and(is_name) && after.split([' ', '.']).all(is_initials) {
            return format!("{before} {after}");
        }
    }
    person.to_owned()
}

/// Returns the words of a name, without titles and initials. Drops everything after the first comma, where academic
/// degrees are listed. Also drops words that contain a dot or a bracket, and words in `TITLES`.
fn without_titles(person: &str) -> impl Iterator<Item = &str> {
    let words = person.split(',').next().unwrap_or_default().split_whitespace();
    words.filter(|word| !word.contains(['.', '(', ')']) && !is_among(TITLES, word))
}

fn first_name(person: &str) -> String {
    // Add a space after each dot, because a title may be joined to the name. An initial may have no dot at all.
    let person = without_stray_dot(person).replace('.', ". ");
    let words =
        || without_titles(&person).filter(|word| word.chars().count() > 1 || is_among(COMMON_PREFIXES, word));
    let prefixes = words().take_while(|word| is_among(COMMON_PREFIXES, word)).count();
    words().take(prefixes + 1).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ballot(names: &[&str], are_parties: bool) -> Vec<OptionLabel> {
        let option = |(order, name): (u32, &&str)| ContestOption {
            id: order.to_string(),
            name: (*name).to_owned(),
            order,
            color: None,
            party: are_parties.then(|| (*name).to_owned()),
        };
        labels(&(1..).zip(names).map(option).collect::<Vec<_>>())
    }

    fn short(names: &[&str], are_parties: bool) -> Vec<String> {
        ballot(names, are_parties)
            .into_iter()
            .map(|label| label.short_name.replace('\u{2013}', "-"))
            .collect()
    }

    #[test]
    fn short_name_includes_both_running_mates() {
        let pairs = [
            "H. Anies Rasyid Baswedan, Ph.D. - Dr. (H.C.) H. A. Muhaimin Iskandar",
            "H. Prabowo Subianto - Gibran Rakabuming Raka",
            "H. Ganjar Pranowo, S.H., M.I.P. - Prof. Dr. H. M. Mahfud MD",
            "Jenderal TNI (Purn.) BUDI SANTOSO DAN I NYOMAN GIRI, S.Sos.",
            "Kotak Kosong",
            "Mayor Jenderal H Dedi - Hj.Eka Putri",
        ];
        let expected = [
            "Anies-Muhaimin",
            "Prabowo-Gibran",
            "Ganjar-Mahfud",
            "BUDI-I NYOMAN",
            "Kotak Kosong",
            "Dedi-Eka",
        ];
        assert_eq!(short(&pairs, false), expected);
    }

    #[test]
    fn short_name_is_neither_initials_nor_an_honorific() {
        let pairs = [
            "H. Cendana. SY - Damar.M.S., S.H.",
            "Lalu Gaharu - Lalu Kenari",
            "MOCH. ALI - Prof. AB Meranti",
        ];
        assert_eq!(short(&pairs, false), ["Cendana-Damar", "Lalu Gaharu-Lalu Kenari", "ALI-AB"]);
    }

    #[test]
    fn ambiguous_short_names_fall_back_to_full_names() {
        for names in [
            ["Ani Satu - Budi Satu", "Ani Dua - Budi Dua"],
            ["H. Ani - Budi", "Dr. X.Y. - Cici"],
            ["Ani, Ph.D.-Budi", "Cici Satu - Dedi"],
        ] {
            assert_eq!(short(&names, false), names);
        }
    }

    #[test]
    fn renamed_contestant_loses_the_short_name_and_all_lose_their_portraits() {
        let mut contest = tally::sample::contest();
        let profile = |(option, short_name): (&ContestOption, Option<&str>)| Profile {
            option: option.id.clone(),
            name: option.name.clone(),
            short_name: short_name.map(str::to_owned),
            portrait: Some(tally::organiser::Image::new(option.id.clone().into_bytes())),
        };
        contest.options[2].name = "H. Budi".to_owned();
        let profiles: Vec<Profile> =
            contest.options.iter().zip([Some("SATU"), Some("BUDI"), None]).map(profile).collect();
        let shown = |contest: &Contest| {
            let labels = with_profiles(contest, &profiles);
            let portraits = labels.iter().filter(|label| label.portrait.is_some()).count();
            (labels.into_iter().map(|label| label.short_name).collect::<Vec<_>>().join(", "), portraits)
        };
        assert_eq!(shown(&contest), ("SATU, BUDI, H. Budi".to_owned(), 3), "no two share a short name");
        contest.options[0].name = "Ani".to_owned();
        assert_eq!(shown(&contest), ("Ani, BUDI, H. Budi".to_owned(), 0));
    }

    #[test]
    fn all_spellings_of_a_party_get_the_same_label() {
        let names = ["PARTAI GERAKAN INDONESIA RAYA", "PDI-Perjuangan", "Partai Aceh", "Partai Contoh"];
        assert_eq!(short(&names, true), ["Gerindra", "PDIP", "Partai Aceh", "Partai Contoh"]);
        assert_eq!(ballot(&names, true)[0].color, ballot(&["Lain", "Partai Gerindra"], true)[1].color);
        assert_eq!(PARTIES.iter().map(|(_, color, _)| color).collect::<BTreeSet<_>>().len(), PARTIES.len());
    }
}
