//! Messages of the entry app.

use proptest::collection::vec;
use proptest::prelude::*;
use tally::calendar::Day;
use tally::form::{Ballots, Form, People, Turnout};
use tally::ids::{AccountId, LogTime, RequestKey};
use tally::rules::{PHOTOS_FOLLOW, RuleSet};
use tally::sample::{ppwp, station};
use tally::station::{CountKind, Submission};

use crate::answer::is_one_message;
use crate::packed::{PackedWrite, SealedWrite};
use crate::part::{self, Part, PartError};

const OPTIONS: [&str; 3] = ["100025", "100026", "100027"];
const ONE: &str = "RK111gAFSasRwHLxyBqwfReSbRKUr*JkhcaEV63-SmnCmsbTXlegP6UUm5KdkE-AAAQCAgEBDwhX7K36ABcAQEA3uBn7yDabXgJikcKzd2QWm6vv";
const TWO: [&str; 2] = [
    "RK112pfeDgAFSasRwHLxyBqwfReSbRKUr*JkhcaEV63-SmnClLG015XoEAAAAC*pRSbkp2QT4AABAICAQEPCFfsrfoAFwBAQDe4GfvINptcHqm6sLkwkDgwubY3txAZEDmwtjC0EDWyujS1lhA5urIwtBAyNLc85",
    "RK122pfeDG3sbe1tbC3EDIytzOwtxAhlyQwubS2ApfeDsaYxM4S016",
];

fn secret() -> [u8; 32] {
    std::array::from_fn(|position| u8::try_from(position).unwrap())
}

fn form(boxes: [u32; 25], votes: &[u32]) -> Form {
    let people =
        |first: usize| People { male: boxes[first], female: boxes[first + 1], total: boxes[first + 2] };
    Form {
        registered: Some(people(0)),
        turnout: Some(Turnout { dpt: people(3), dptb: people(6), dpk: people(9), total: people(12) }),
        registered_total: None,
        turnout_total: None,
        ballots: Some(Ballots {
            received: boxes[15],
            used: boxes[16],
            returned: boxes[17],
            unused: boxes[18],
        }),
        disabled: Some(people(19)),
        votes: votes.to_vec(),
        valid: Some(boxes[22]),
        invalid: Some(boxes[23]),
        total: Some(boxes[24]),
    }
}

fn write() -> PackedWrite {
    let boxes = [
        138, 155, 293, 118, 130, 248, 0, 1, 1, 2, 2, 4, 120, 133, 253, 299, 253, 0, 46, 1, 2, 3, 247, 6, 253,
    ];
    PackedWrite {
        account: AccountId(42),
        expires: Day(19_800),
        key: RequestKey(0x8e03_978e_40d5_83e8_bc93_6894_a57f_9324_u128.to_be_bytes()),
        contest: ppwp(),
        station: station("3175091001087"),
        revision: 0,
        base_digest: None,
        submission: Submission {
            form: form(boxes, &[202, 38, 7]),
            observed_at: Some(LogTime(1_707_899_400_000)),
            ..Submission::default()
        },
    }
}

fn read<T: AsRef<str>>(texts: &[T], options: &[&str]) -> Option<PackedWrite> {
    let parts = texts.iter().map(|text| Part::parse(text.as_ref()).ok()).collect::<Option<_>>()?;
    SealedWrite::decode(&part::join(parts)?)?.open(&secret(), options)
}

#[test]
fn app_messages_match_golden_texts() {
    let mut write = write();
    assert_eq!(write.messages(&secret(), &OPTIONS).unwrap(), [ONE]);
    assert_eq!(read(&[ONE], &OPTIONS), Some(write.clone()));
    write.revision = 1;
    write.submission.confirm = RuleSet::default().with(PHOTOS_FOLLOW);
    write.submission.reason = Some("Suara paslon 2 salah ketik, sudah dicocokkan dengan C.Hasil".into());
    assert_eq!(write.messages(&secret(), &OPTIONS).unwrap(), TWO);
    assert_eq!(read(&[TWO[1], TWO[0], TWO[1]], &OPTIONS), Some(write));
    assert_eq!(read(&TWO[..1], &OPTIONS), None);
    let reference = include_str!("../../../../docs/reference/sms.md");
    assert!([ONE, TWO[0], TWO[1]].iter().all(|message| reference.contains(message)));
}

#[test]
fn longest_presidential_form_fits_one_message() {
    let mut write = PackedWrite { account: AccountId(7_000_000), revision: 1_000, ..write() };
    write.submission.form = form([99_999; 25], &[99_999; 3]);
    write.submission.confirm = RuleSet(0xffff_fffe);
    write.submission.count_kind = CountKind::Rehearsal;
    let messages = write.messages(&secret(), &OPTIONS).unwrap();
    assert_eq!(messages.iter().map(String::len).collect::<Vec<_>>(), [159]);
    assert_eq!(read(&messages, &OPTIONS), Some(write.clone()));
    write.base_digest = Some([0xff; 3]);
    write.submission.form = form([65_535; 25], &[65_535; 3]);
    assert_eq!(write.messages(&secret(), &OPTIONS).unwrap().len(), 1);
}

#[test]
fn form_with_200_options_fits_two_messages() {
    let names: Vec<String> = (100..300).map(|number| number.to_string()).collect();
    let options: Vec<&str> = names.iter().map(String::as_str).collect();
    let mut write = write();
    write.submission.form.votes = (0..200).map(|option| option % 4).collect();
    assert_eq!(write.messages(&secret(), &options).unwrap().len(), 2);
    write.submission.reason = Some("a".repeat(400));
    assert_eq!(write.messages(&secret(), &options), None);
}

#[test]
fn mac_check_fails_with_wrong_option_ids_or_wrong_secret() {
    let reordered = read(&[ONE], &["100027", "100025", "100026"]).unwrap();
    assert_eq!(reordered.submission.form.votes, [7, 202, 38]);
    assert_eq!(read(&[ONE], &["100025", "100026", "100028"]), None);
    assert_eq!(read(&write().messages(&[9; 32], &OPTIONS).unwrap(), &OPTIONS), None);
}

#[test]
fn sms_parser_detects_damage_but_ignores_white_space() {
    for text in [format!(" {ONE}\r\n"), format!("{}\n{}", &ONE[..70], &ONE[70..]), format!("{ONE}\n- Budi")] {
        assert_eq!(read(&[text], &OPTIONS), Some(write()));
    }
    for position in 0..ONE.len() {
        for other in ["", "?", "A", "\u{a7}"].into_iter().filter(|other| *other != &ONE[position..=position])
        {
            let text = format!("{}{other}{}", &ONE[..position], &ONE[position + 1..]);
            assert_eq!(Part::parse(&text), Err(PartError::Damaged), "{text}");
        }
    }
}

proptest! {
    #[test]
    fn form_submission_round_trips_through_sms(
        boxes in prop::array::uniform25(0_u32..100_000),
        votes in vec(0_u32..1_000, 0..120),
        known in any::<[bool; 4]>(),
        reason in prop::option::of(".{0,20}"),
        (account, revision) in (1_u64..1 << 40, any::<u32>()),
    ) {
        let names: Vec<String> = (0..votes.len()).map(|number| format!("{number:03}")).collect();
        let options: Vec<&str> = names.iter().map(String::as_str).collect();
        let mut form = form(boxes, &votes);
        form.registered.take_if(|_| known[0]);
        form.turnout.take_if(|_| known[1]);
        form.ballots.take_if(|_| known[2]);
        form.valid.take_if(|_| known[3]);
        let submission = Submission { form, reason, ..Submission::default() };
        let write = PackedWrite { account: AccountId(account), revision, base_digest: (revision % 2 == 1).then_some([0, 0, 0]), submission, ..write() };
        let messages = write.messages(&secret(), &options).unwrap();
        prop_assert!(messages.iter().all(|message| is_one_message(message)));
        prop_assert_eq!(read(&messages, &options), Some(write));
    }

    #[test]
    fn parsers_never_panic_on_arbitrary_text(text in "(RK1[0-9]{2})?[-*A-Za-z0-9]{0,200}|[0-9 XORALTPS]{0,60}|.{0,80}") {
        crate::fuzzing::texts(text.as_bytes());
    }
}
