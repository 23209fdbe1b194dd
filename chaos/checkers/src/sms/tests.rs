//! A valid history, and an invalid one for each kind of violation.

use super::*;

const OFFICER: u64 = 1;
const FORGER: u64 = 2;
const STRANGER: u64 = 3;

fn id(revision: u32) -> RevisionId {
    RevisionId { contest: "ppwp".to_owned(), station: "3101011001001".to_owned(), revision }
}

fn message(sender: u64, part: Option<(usize, usize)>) -> Delivery {
    Delivery { gateway: 0, sender, part, damaged: false, resent: false }
}

fn answer(recipient: u64, text: &str) -> SmsAnswer {
    SmsAnswer { gateway: 0, recipient, text: text.to_owned() }
}

/// A valid history with a two-part form, a correction, a forged form, and two texts from an unknown sender. The
/// correction arrives before the two-part form is complete, and is resent later.
fn history() -> SmsHistory {
    let sent = |revision, digest: &str, parts, sender| SentForm {
        id: id(revision),
        digest: digest.to_owned(),
        parts,
        sender,
        forged: sender == FORGER,
    };
    let stored = |revision, index, digest: &str, counts: [u64; 2]| StoredForm {
        id: id(revision),
        index,
        digest: digest.to_owned(),
        counts: counts.into(),
    };
    let (contest, region) = ("ppwp".to_owned(), "31".to_owned());
    SmsHistory {
        forms: vec![sent(1, "aa", 2, OFFICER), sent(2, "bb", 1, OFFICER), sent(1, "ff", 1, FORGER)],
        deliveries: vec![
            message(OFFICER, Some((0, 1))),
            message(OFFICER, Some((1, 0))),
            message(OFFICER, Some((0, 0))),
            Delivery { resent: true, ..message(OFFICER, Some((1, 0))) },
            message(FORGER, Some((2, 0))),
            message(STRANGER, None),
            message(STRANGER, None),
        ],
        online: vec![OnlineWrite { form: 0, receipt: Ok((1, 10, "aa".to_owned())) }],
        answers: vec![
            answer(OFFICER, "DITERIMA. Bukti: http://127.0.0.1/b/3101011001001-1-AA"),
            answer(OFFICER, "DITERIMA. Bukti: 3101011001001-2-BB"),
            answer(OFFICER, "DITOLAK. Belum ada angka."),
            answer(FORGER, "DITOLAK. Kode salah."),
            answer(STRANGER, "Nomor ini hanya menerima hasil TPS."),
        ],
        stored: vec![stored(1, 10, "aa", [5, 1]), stored(2, 11, "bb", [7, 2])],
        totals: vec![RegionTotals { node: 1, contest, region, reported: 1, counts: vec![7, 2] }],
    }
}

/// Applies `change` to the valid history, and returns the kinds of violations that the checker finds.
fn kinds(change: impl FnOnce(&mut SmsHistory)) -> Vec<String> {
    let mut history = history();
    change(&mut history);
    check(&history).iter().map(|violation| violation.split(" (").next().unwrap().to_owned()).collect()
}

fn without_correction(history: &mut SmsHistory) {
    history.stored.pop();
    history.answers.remove(1);
    history.totals[0].counts = vec![5, 1];
}

#[test]
fn valid_sms_history_passes() {
    assert_eq!(check(&history()), [""; 0]);
}

#[test]
fn fully_delivered_sms_form_must_be_stored() {
    assert_eq!(kinds(without_correction), ["lost form"]);
    let excuses: [fn(&mut Delivery); 2] = [|it| it.resent = false, |it| it.damaged = true];
    for excuse in excuses {
        let found = kinds(|history| {
            without_correction(history);
            excuse(&mut history.deliveries[3]);
        });
        assert_eq!(found, [""; 0]);
    }
    let split = kinds(|history| {
        history.deliveries[0].gateway = 1;
        history.online.clear();
    });
    assert_eq!(split, ["stored without a message"]);
}

#[test]
fn duplicate_altered_or_forged_form_is_detected() {
    let again = |revision| {
        kinds(|history| history.stored.push(StoredForm { id: id(revision), ..history.stored[1].clone() }))
    };
    assert_eq!([again(2), again(3)], [["counted twice"]; 2]);
    assert_eq!(kinds(|history| history.stored[1].digest = "bc".into()), ["false receipt", "wrong numbers"]);
    assert!(kinds(|history| history.stored[0].digest = "ff".into()).contains(&"forged form stored".into()));
}

#[test]
fn totals_must_sum_newest_revisions() {
    assert_eq!(kinds(|history| history.totals[0].counts = vec![12, 3]), ["wrong totals"]);
    assert_eq!(kinds(|history| history.totals[0].reported = 2), ["wrong totals"]);
    assert_eq!(kinds(|history| history.totals[0].region = "32".into()), ["wrong totals"]);
}

#[test]
fn http_retry_of_sms_form_must_get_original_receipt() {
    for receipt in [Ok((1, 11, "aa".to_owned())), Err("stale-revision".to_owned())] {
        assert_eq!(kinds(|history| history.online[0].receipt = receipt), ["other receipt online"]);
    }
}

#[test]
fn incorrect_sms_replies_are_detected() {
    let with = |recipient, text: &str| kinds(|history| history.answers.push(answer(recipient, text)));
    assert_eq!(with(FORGER, "DITOLAK. Kode salah."), ["answered twice"]);
    assert_eq!(with(STRANGER, "Halo."), ["not one answer to an unknown sender"]);
    assert_eq!(with(OFFICER, "DITERIMA. Bukti: 3101011001001-3-BB"), ["false receipt"]);
    assert_eq!(kinds(|history| drop(history.answers.pop())), ["not one answer to an unknown sender"]);
    assert_eq!(kinds(|history| drop(history.answers.remove(0))), ["no receipt"]);
    let rejected = kinds(|history| {
        history.answers[0].text = "DITOLAK.".into();
        history.answers.push(answer(OFFICER, "DITOLAK."));
    });
    assert_eq!(rejected, ["no receipt", "valid form rejected"]);
}
