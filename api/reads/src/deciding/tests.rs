//! Tests of the rule of each kind of contest, on the fixture's country.

use std::sync::Arc;

use tally::amendment::Amendment;
use tally::command::{Command, FormStep, Principal};
use tally::form::Form;
use tally::sample::{self, ADMIN, region};
use tally::station::Submission;

use super::*;
use crate::elections;
use crate::fixture::{Country, station};
use crate::ports::Queries as _;

const PAIRS: [&str; 3] = ["Ani", "Budi", "Cici"];
const PART: &str = "Angka ini hanya sebagian dari suara yang menentukan.";

fn id() -> ContestId {
    ContestId::parse("uji").unwrap()
}

/// A country with the contest `uji`. Each of `forms` has a province and the votes of its first station.
fn country(kind: &str, regions: &[&str], names: &[&str], forms: &[(u32, &[u32])]) -> Arc<Country> {
    let option = |(order, name): (u32, &&str)| sample::option(&order.to_string(), name, order);
    let contest = Contest {
        id: id(),
        kind: kind.to_owned(),
        regions: regions.iter().map(|code| region(code)).collect(),
        options: (1..).zip(names).map(option).collect(),
        partial_forms: true,
        ..sample::contest()
    };
    let country = Country::new();
    for level in 2..=tally::LEVEL_NEWEST {
        country.accept(Principal::System, Command::RaiseLevel { level });
    }
    country.accept(Principal::Operator, Command::DefineContest(contest));
    for (province, votes) in forms {
        let form = Form { votes: votes.to_vec(), ..Form::default() };
        let submission = Submission { form, ..Submission::default() };
        let code = station(&format!("{province}01011001001"));
        country.accept(ADMIN, FormStep::Report { submission }.on(id(), code));
    }
    country
}

fn amend(country: &Country, amendment: Amendment) {
    country.accept(Principal::Operator, Command::Amend { amendment, reason: "SK".to_owned() });
}

fn disqualify(country: &Country, option: &str) {
    amend(
        country,
        Amendment::SetDisqualified { contest: id(), option: option.to_owned(), disqualified: true },
    );
}

fn decision(country: &Country, contest: &str, code: &str) -> Option<Decision> {
    let view = country.local().unwrap();
    let contest = elections::find(&*view, &ContestId::parse(contest).unwrap()).unwrap().unwrap();
    read(&*view, &contest, region(code)).unwrap()
}

/// The rule, and the position without the words that call it provisional.
fn stated(country: &Country, code: &str) -> (Rule, String) {
    let decision = decision(country, "uji", code).unwrap();
    let text = decision.position_text().unwrap_or_default();
    assert_eq!(text.starts_with("Hasil sementara: "), decision.position.is_some(), "{text}");
    (decision.rule, text.replace("Hasil sementara: ", ""))
}

#[test]
fn jakarta_governor_needs_more_than_half() {
    for (votes, text) in [
        ([101, 60, 39], "Ani memenuhi syarat itu (1 suara di atas separuh)."),
        ([101, 60, 40], "Ani memenuhi syarat itu (1 suara di atas separuh)."),
        ([100, 60, 40], "Ani belum memenuhi syarat itu (tepat separuh suara)."),
        ([60, 90, 51], "Budi belum memenuhi syarat itu (11 suara di bawah separuh)."),
        ([90, 90, 0], "suara terbanyak seri, dan belum ada yang memenuhi syarat itu."),
    ] {
        let country = country("pkwkp", &["31"], &PAIRS, &[(31, &votes)]);
        assert_eq!(stated(&country, "31"), (Rule::MajorityOrRunoff, text.to_owned()));
        assert_eq!(stated(&country, "0"), stated(&country, "31"));
    }
}

#[test]
fn margin_of_jakarta_2024_is_2925_votes() {
    let name = "Pramono".to_owned();
    let position = Some(Position::Majority { name, votes: 2_183_239, all_votes: 4_360_629, spread: None });
    let decision = Decision { rule: Rule::MajorityOrRunoff, position, is_part: false, line: None };
    assert!(
        decision.position_text().unwrap().ends_with("memenuhi syarat itu (2.925 suara di atas separuh).")
    );
}

#[test]
fn part_of_the_voters_is_never_compared_with_the_rule() {
    for (kind, regions, page) in [
        ("pkwkp", &["31"][..], "3101"),
        ("pkwkp", &["3101011001"], "0"),
        ("pdpd", &["31"], "3101"),
        ("ppwp", &["0"], "31"),
        ("ppwp", &["31"], "0"),
        ("ppwp", &["31", "32"], "0"),
    ] {
        let country = country(kind, regions, &PAIRS, &[(31, &[150, 20, 10])]);
        let decision = decision(&country, "uji", page).unwrap();
        assert_eq!((&decision.position, decision.line()), (&None, None), "{kind} {regions:?}");
        assert_eq!(decision.sentences()[1], PART);
    }
}

#[test]
fn contest_that_lists_all_parts_of_its_region_is_compared() {
    let all: Vec<&str> = crate::fixture::PROVINCES.iter().map(|(code, _)| *code).collect();
    let country = country("ppwp", &all, &PAIRS[..2], &[(32, &[9, 5])]);
    let expected = "Ani memenuhi syarat itu (2 suara di atas separuh).";
    assert_eq!(stated(&country, "0"), (Rule::MajorityOfTwo, expected.to_owned()));
}

#[test]
fn president_needs_a_fifth_in_more_than_half_of_the_provinces() {
    let (strong, fifth, weak): (&[u32], &[u32], &[u32]) = (&[200, 5, 5], &[2, 4, 4], &[2, 5, 4]);
    for (last, text) in [(fifth, "Ani memenuhi"), (weak, "Ani belum memenuhi")] {
        let forms =
            [(11, strong), (12, fifth), (13, fifth), (14, fifth), (16, fifth), (99, fifth), (31, last)];
        let (rule, stated) = stated(&country("ppwp", &["0"], &PAIRS, &forms), "0");
        let reached = if last == fifth { 6 } else { 5 };
        assert_eq!(rule, Rule::MajorityAndSpread);
        assert!(
            stated.starts_with(text) && stated.ends_with(&format!("{reached} dari 11 provinsi).")),
            "{stated}"
        );
    }
}

#[test]
fn single_pair_is_compared_with_half_even_if_the_empty_box_leads() {
    for name in [
        "Kotak Kosong",
        "KOLOM KOSONG TIDAK BERGAMBAR",
        "kotak-kosong",
        "KotakKosong",
        "(Kosong)",
        "Tidak Setuju",
    ] {
        let country = country("pkwkk", &["3201"], &[name, "Ani"], &[(32, &[120, 80])]);
        let expected = "Ani belum memenuhi syarat itu (20 suara di bawah separuh).";
        assert_eq!(stated(&country, "3201"), (Rule::MajorityAgainstEmptyBox, expected.to_owned()), "{name}");
    }
    let without_box = country("pkwkp", &["31"], &["Ani"], &[(31, &[40])]);
    assert_eq!(stated(&without_box, "31"), (Rule::MajorityAgainstEmptyBox, String::new()));
}

#[test]
fn other_heads_need_the_most_votes_and_a_tie_is_named() {
    let leading = country("pkwkp", &["32"], &PAIRS, &[(32, &[80, 70, 50])]);
    assert_eq!(stated(&leading, "32"), (Rule::MostVotes, String::new()));
    assert_eq!(decision(&leading, "uji", "32").unwrap().line(), None);
    let tied = country("pkwkk", &["3101"], &PAIRS, &[(31, &[80, 80, 40])]);
    assert!(stated(&tied, "3101").1.starts_with("suara terbanyak seri. Jika tetap seri"));
}

#[test]
fn disqualified_votes_leave_the_half_and_one_remaining_pair_has_no_rule() {
    let country = country("pkwkp", &["31"], &PAIRS, &[(31, &[90, 70, 40])]);
    disqualify(&country, "1");
    assert_eq!(stated(&country, "31").1, "Budi memenuhi syarat itu (15 suara di atas separuh).");
    disqualify(&country, "3");
    assert_eq!(decision(&country, "uji", "31"), None);
}

#[test]
fn closed_contest_and_contest_without_votes_have_no_position() {
    assert_eq!(stated(&country("pkwkp", &["31"], &PAIRS, &[]), "31").1, "");
    let country = country("pkwkp", &["31"], &PAIRS, &[(31, &[150, 20, 10])]);
    amend(&country, Amendment::RetireContest { contest: id(), successor: None });
    assert_eq!(stated(&country, "31"), (Rule::MajorityOrRunoff, String::new()));
}

#[test]
fn dpd_names_its_four_without_disqualified_or_tied_candidates() {
    let names = ["Ani", "Budi", "Cici", "Dedi", "Eka", "Fajar"];
    let country = country("pdpd", &["32"], &names, &[(32, &[10, 50, 40, 30, 10, 60])]);
    assert_eq!(stated(&country, "32"), (Rule::FourSeats, "kursi untuk Fajar; Budi; Cici; Dedi.".to_owned()));
    disqualify(&country, "2");
    assert!(
        stated(&country, "32").1.starts_with("kursi untuk Fajar; Cici; Dedi. 2 calon seri untuk 1 kursi")
    );
    assert_eq!(decision(&country, "pdpd", "0").unwrap().sentences().len(), 1);
}

#[test]
fn unknown_kind_and_heads_of_several_regions_name_no_rule() {
    assert_eq!(decision(&country("pilkades", &["31"], &PAIRS, &[]), "uji", "31"), None);
    assert_eq!(decision(&country("pkwkp", &["0"], &PAIRS, &[]), "uji", "0"), None);
    assert_eq!(decision(&country("pkwkp", &["31"], &PAIRS, &[]), "pkwkp", "0"), None);
}

#[test]
fn second_round_in_jakarta_announces_no_further_round() {
    let country = country("pkwkp", &["31"], &PAIRS[..2], &[(31, &[120, 80])]);
    let expected = "Ani memenuhi syarat itu (20 suara di atas separuh).";
    assert_eq!(stated(&country, "31"), (Rule::MajorityOfTwo, expected.to_owned()));
}

#[test]
fn register_of_one_province_is_a_part_of_the_nation() {
    let world = sample::World::founded(&sample::Country::with_stations([station("3101011001001")]));
    let view = crate::fixture::ModelView::new(world.model.rows().clone(), world.index, 0, "");
    let decision = read(&view, &sample::contest(), RegionCode::NATION).unwrap().unwrap();
    assert_eq!((decision.position_text().as_deref(), decision.line()), (Some(PART), None));
}
