//! Tests with rows of the presidential count of 2024, as published by KPU.

use node_import::feed::Content;
use tally::form::{Form, People, Turnout};
use tally::region::StationCode;

use super::contents;

const HEADER: &str = "kode_tps,suara_p1,suara_p2,suara_p3,dpt_j,dpt_l,dpt_p,\
pengguna_dpt_j,pengguna_dpt_l,pengguna_dpt_p,pengguna_dptb_j,pengguna_dptb_l,pengguna_dptb_p,\
pengguna_dpk_j,pengguna_dpk_l,pengguna_dpk_p,pengguna_total_j,pengguna_total_l,pengguna_total_p,\
suara_sah,suara_tidak_sah,suara_total,ts_kpu,jumlah_foto";

fn read(row: &str) -> Content {
    contents(&format!("{HEADER}\n{row}\n"), "").unwrap().pop().unwrap()
}

fn form(row: &str) -> Form {
    let read = read(row);
    let Content::Form(_, form) = read else { panic!("expected a form, got {read:?}") };
    form
}

const fn people(male: u32, female: u32, total: u32) -> People {
    People { male, female, total }
}

#[test]
fn complete_row_becomes_a_form() {
    let row = "1101012001001,144,19,2,284,139,145,236,110,126,1,0,1,2,2,0,239,112,127,165,1,166,t,3";
    let expected = Form {
        registered: Some(people(139, 145, 284)),
        turnout: Some(Turnout {
            dpt: people(110, 126, 236),
            dptb: people(0, 1, 1),
            dpk: people(2, 0, 2),
            total: people(112, 127, 239),
        }),
        registered_total: None,
        turnout_total: None,
        ballots: None,
        disabled: None,
        votes: vec![144, 19, 2],
        valid: Some(165),
        invalid: Some(1),
        total: Some(166),
    };
    let station = StationCode::parse("1101012001001").expect("13 digits");
    assert_eq!(read(row), Content::Form(station, expected));
}

#[test]
fn row_without_votes_yields_no_form() {
    assert_eq!(read("1101022019002,,,,,,,,,,,,,,,,,,,,,,t,3"), Content::WithoutVotes);
    let row = "1101062011004,,,,260,120,140,242,108,734,0,0,0,2,1,1,244,109,135,240,4,244,t,2";
    assert_eq!(read(row), Content::WithoutVotes);
}

#[test]
fn empty_cells_are_read_as_unknown() {
    let form = form("1101042002001,210,34,7,,,,,,,,,,,,,,,,,,,t,3");
    assert_eq!(form.votes, [210, 34, 7]);
    let unknown = (form.registered, form.turnout, form.valid, form.invalid, form.total);
    assert_eq!(unknown, (None, None, None, None, None));
}

#[test]
fn all_zero_form_sections_are_read_as_unknown() {
    let form = form("1101042014001,197,22,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,t,3");
    let unknown = (form.registered, form.turnout, form.valid, form.invalid, form.total);
    assert_eq!(unknown, (None, None, None, None, None));
}

#[test]
fn all_zero_vote_totals_are_read_as_unknown_even_with_turnout() {
    let form = form("1101032003002,162,27,2,222,105,117,194,93,101,0,0,0,0,0,0,194,93,101,0,0,0,t,3");
    assert_eq!(form.registered, Some(people(105, 117, 222)));
    assert!(form.turnout.is_some());
    assert_eq!((form.valid, form.invalid, form.total), (None, None, None));
}

#[test]
fn all_zero_turnout_is_read_as_unknown_even_with_vote_totals() {
    let form = form("1101112009001,229,30,2,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,261,1,262,t,3");
    assert_eq!((form.registered, form.turnout), (None, None));
    assert_eq!((form.valid, form.invalid, form.total), (Some(261), Some(1), Some(262)));
}

#[test]
fn partly_zero_turnout_is_kept() {
    let form = form("1101112009002,211,30,1,0,0,0,0,0,0,0,0,0,0,0,0,248,116,132,242,6,248,t,3");
    assert_eq!(form.registered, None);
    let turnout = form.turnout.expect("known");
    assert_eq!((turnout.dpt, turnout.total), (people(0, 0, 0), people(116, 132, 248)));
}

#[test]
fn valid_and_invalid_votes_are_kept_when_total_is_missing() {
    let form = form("1118012023002,83,128,8,224,109,115,224,109,115,0,0,0,0,0,0,219,104,115,219,0,,t,3");
    assert_eq!((form.valid, form.invalid, form.total), (Some(219), Some(0), None));
}

#[test]
fn zero_totals_are_kept_if_no_candidate_has_votes() {
    let form = form("1101042014001,0,0,0,5,2,3,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,t,3");
    assert_eq!((form.valid, form.invalid, form.total), (Some(0), Some(0), Some(0)));
}

#[test]
fn invalid_count_is_distinguished_from_invalid_station_code() {
    for wrong in ["-1", "1.5", "1.234", "100000", "x", "", "N/A"] {
        let read = read(&format!("1101012001001,{wrong},19,2,,,,,,,,,,,,,,,,,,,t,3"));
        let Content::WrongCount(fault) = read else { panic!("{wrong}: {read:?}") };
        assert_eq!(
            (fault.line, fault.cell.map(|cell| *cell)),
            (Some(2), Some(("suara_p1".into(), wrong.into())))
        );
    }
    assert!(matches!(read("110101200100,1,19,2,,,,,,,,,,,,,,,,,,,t,3"), Content::WrongStation(_)));
}
