//! Tests of typed messages, SMS credentials and replies.

use tally::account::{Account, ActivationCode, Role, Scope, SecondFactor};
use tally::calendar::Day;
use tally::form::Form;
use tally::ids::{AccountId, FormDigest, LogTime, NodeId, hex};
use tally::rules::RuleId;
use tally::sample::{contest, ppwp, station};
use tally::station::Receipt;

use crate::answer::{Acceptance, Rejection, is_one_message, parts_missing};
use crate::secret::{is_code_of, of_app, printed_code};
use crate::typed::TypedMessage;

const CODE: &str = "0000 0425 2729 4880";

fn officer() -> Account {
    let digest = <sha2::Sha256 as sha2::Digest>::digest(b"kpps\0ABCDEFGHJKMNPQRS").into();
    Account {
        id: AccountId(42),
        username: "kpps".into(),
        role: Role::Officer,
        scope: Scope::Station(station("3175091001087")),
        password_hash: None,
        code: Some(ActivationCode { digest, used: None }),
        second_factor: None,
        active: true,
        sessions_after: LogTime(5),
        sms_key: None,
    }
}

fn form_of(text: &str) -> Result<Form, Rejection> {
    let (_, message) = TypedMessage::parse(text)?;
    if !is_code_of(&officer(), &message.code) {
        return Err(Rejection::Code);
    }
    message
        .wrong_word
        .clone()
        .map_or_else(|| message.form(&contest(), 999), |word| Err(Rejection::Word(word)))
}

#[test]
fn sms_credentials_of_an_active_officer_match_golden_values() {
    let (officer, digits) = (officer(), CODE.replace(' ', ""));
    assert_eq!(printed_code(officer.id, &officer.code.as_ref().unwrap().digest).unwrap(), CODE);
    assert_eq!(printed_code(AccountId(10_000_000), &[0; 32]), None);
    let key = tally::account::SmsKey { bytes: [7; 32], sessions_after: officer.sessions_after };
    let with_key = Account { sms_key: Some(key), ..officer.clone() };
    assert!(is_code_of(&with_key, &digits));
    let factor = Some(SecondFactor { secret: vec![1; 16], last_step: 0 });
    assert!(!is_code_of(&Account { second_factor: factor, ..officer.clone() }, &digits));
    for other in
        [Account { active: false, ..with_key.clone() }, Account { role: Role::SuperAdmin, ..with_key }]
    {
        assert!(!is_code_of(&other, &digits) && of_app(&other, Day(19_800)).is_none());
    }
}

#[test]
fn app_secret_is_derived_from_the_sms_key() {
    let mut account = Account { password_hash: Some("$argon2id$kpps".into()), ..officer() };
    assert_eq!(of_app(&account, Day(19_800)), None);
    account.sms_key = Some(tally::account::SmsKey { bytes: [7; 32], sessions_after: account.sessions_after });
    let secret = of_app(&account, Day(19_800)).unwrap();
    assert_eq!(hex(&secret), "a3e1d513976444a9299c3dba82fedb1fe9d20f73de9af74d899430142d6f93da");
    account.sessions_after = account.ending_sessions(LogTime(9));
    assert_eq!(of_app(&account, Day(19_800)), None);
}

#[test]
fn typed_form_is_parsed_despite_spelling_variants() {
    let expected = Form {
        votes: vec![201, 41, 0],
        valid: Some(242),
        invalid: Some(6),
        total: Some(248),
        ..Form::default()
    };
    let joined = CODE.replace(' ', "");
    for text in [
        format!("{CODE} 201 41 0 6 248"),
        format!("{joined},201,41,0,6,248."),
        format!("  {}\r\n201\r\n41\r\n0\r\n6\r\n248\r\n", CODE.replace(' ', "-")),
        format!("rakit kode: {CODE} Presiden 201#041#000#006#248"),
        format!("PRESIDEN{joined} 2O1 X4l XxX xx6 248"),
        format!("{CODE}201\u{a0}41;nol;6=248"),
        format!("tps 87 {CODE} 201 41 o 6 248"),
        format!("{} 201 41 OOO 6 248", CODE.replace('0', "O")),
    ] {
        assert_eq!(form_of(&text), Ok(expected.clone()), "{text}");
    }
    let (account, message) = TypedMessage::parse(&format!("{CODE} ralat2 Uji TPS87 gub 1 2 3 6")).unwrap();
    assert_eq!((account, message.revision, message.rehearsal), (AccountId(42), 2, true));
    assert_eq!((message.station.as_deref(), message.ballot), (Some("87"), Some("pkwkp")));
}

#[test]
fn typed_votes_are_read_in_ballot_number_order() {
    let mut contest = contest();
    contest.options.rotate_left(1);
    let (_, message) = TypedMessage::parse(&format!("{CODE} 1 2 3 0 6")).unwrap();
    assert_eq!(message.form(&contest, 999).unwrap().votes, [2, 3, 1]);
}

#[test]
fn single_typo_never_yields_a_wrong_form() {
    let text = format!("{CODE} 201 41 10 6 258");
    let right = form_of(&text).unwrap();
    for position in 0..text.len() {
        let (before, rest) = text.split_at(position);
        let mut slips = vec![format!("{before}{}", &rest[1..])];
        slips.extend(rest.get(1..2).map(|next| format!("{before}{next}{}{}", &rest[..1], &rest[2..])));
        for other in " 0123456789OXA".chars() {
            slips.extend([format!("{before}{other}{}", &rest[1..]), format!("{before}{other}{rest}")]);
        }
        for slip in slips {
            assert!(form_of(&slip).ok().is_none_or(|form| form == right), "{slip}");
        }
    }
}

#[test]
fn every_rejection_text_fits_in_one_sms() {
    let long = "9".repeat(200);
    for rejection in [
        Rejection::Unknown,
        Rejection::Damaged,
        Rejection::Key,
        Rejection::CodeLength,
        Rejection::CodeTypo,
        Rejection::Code,
        Rejection::Word("\u{1f600}<b>".repeat(40)),
        Rejection::StationMissing,
        Rejection::Station,
        Rejection::OtherGateway,
        Rejection::Ballot(vec![]),
        Rejection::Ballot(vec!["PRESIDEN", "DPD", "GUBERNUR", "BUPATI"]),
        Rejection::Count { options: 200, found: 800 },
        Rejection::TooLarge { digits: long, count_max: 99_999 },
        Rejection::Sum { votes: vec![999; 54], invalid: 1, total: 2 },
        Rejection::RehearsalRuns,
        Rejection::RehearsalOver,
        Rejection::BeforePoll,
        Rejection::NothingToReplace,
        Rejection::Replaceable { revision: 1, votes: vec![999; 3], invalid: Some(999) },
        Rejection::Replaceable { revision: u32::MAX, votes: vec![999; 200], invalid: None },
        Rejection::FinalFormExists,
        Rejection::Stale,
        Rejection::Rules((7..=14).filter_map(RuleId::new).collect()),
        Rejection::Locked,
    ] {
        // A reply that is too long for one SMS is replaced by a short fallback text. Requiring more than 60 characters
        // shows that this reply is not the fallback.
        assert!(is_one_message(&rejection.text()) && rejection.text().len() > 60, "{rejection:?}");
    }
    assert!(is_one_message(&parts_missing(&[1, 2, 3], 4)));
}

#[test]
fn shortened_acceptance_sms_keeps_its_receipt_code() {
    let receipt = Receipt {
        contest: ppwp(),
        station: station("3175091001087"),
        revision: 1,
        index: 9,
        term: 1,
        at: LogTime(0),
        digest: FormDigest([0xab; 32]),
        leaf_index: 0,
        node: NodeId(1),
    };
    let (votes, site_url) = (vec![202, 38, 7], "https://hasil.example");
    let short = Acceptance {
        receipt: &receipt,
        ballot: "PRESIDEN",
        votes,
        invalid: Some(6),
        held: false,
        replaced_by: None,
        site_url,
    };
    assert_eq!(
        short.text(),
        "DITERIMA. TPS 87 PRESIDEN: suara 202 38 7, tidak sah 6. Bukti: https://hasil.example/b/3175091001087-1-ABABABABABAB"
    );
    let site_url = &"a".repeat(99);
    assert_eq!(
        Acceptance { votes: vec![1; 200], held: true, site_url, ..short }.text(),
        "DITERIMA, ditahan untuk diperiksa. TPS 87 PRESIDEN: suara sah 200, tidak sah 6. Bukti: 3175091001087-1-ABABABABABAB"
    );
}

#[test]
fn masked_text_hides_secret() {
    assert_eq!(
        crate::masked(&format!("{CODE} ralat 201,41,0,6,248")),
        "0000042********* RALAT1 201 41 0 6 248"
    );
    assert_eq!(crate::masked("Halo\nini Budi, TPS 7"), "Halo ini Budi, TPS 7");
    let secret = &CODE[10..14];
    for text in [format!("201 41 0 6 248 {CODE}"), format!("{CODE} {CODE}"), format!("{} 1 2", &CODE[1..])] {
        assert!(!crate::masked(&text).contains(secret), "{text}");
    }
}
