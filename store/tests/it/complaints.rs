//! Tests of stored complaints: their encoding matches golden bytes, and open ones can be listed by region.

use store::engine::Engine;
use store::{Dirty, Machine};
use tally::account::Role;
use tally::audit::{Actor, AuditEvent, AuditRecord};
use tally::command::{Command, FormStep, Header, Item, Principal, Proposal};
use tally::complaint::{
    Complaint, ComplaintAnswer, ComplaintKind, ComplaintReceipt, ComplaintVerdict, Complaints, NewComplaint,
    TextState,
};
use tally::form::Field;
use tally::ids::{AccountId, AttachmentId, LogTime, NodeId};
use tally::outcome::{Answer, ComplaintProblem, Outcome, Refusal};
use tally::query::ComplaintPosition;
use tally::query::StateQueries as _;
use tally::region::RegionCode;
use tally::row::{Change, Row, RowKey};

use crate::fixture::{apply, founding, memory, ppwp, proposal, reports, rocks, station};
use crate::golden::golden_values;

fn complain(number: u64) -> Command {
    let complaint = NewComplaint {
        kind: ComplaintKind::WrongNumber,
        field: Some(Field(256)),
        read: Some(91),
        text: "41 terbaca 91".to_owned(),
    };
    FormStep::Complain { revision: 1, complaint }.on(ppwp(), station(number))
}

fn answer(number: u64) -> Command {
    let verdict = ComplaintVerdict::Accepted;
    let text = "dikoreksi".to_owned();
    FormStep::AnswerComplaint { number: 1, verdict, text }.on(ppwp(), station(number))
}

fn by_the_public(at: u64, command: Command) -> Proposal {
    let header = Header { principal: Principal::Public, node: NodeId(1), proposed_at: LogTime(at) };
    Proposal { header, items: vec![Item { request: None, command }] }
}

fn complaint(answer: Option<ComplaintAnswer>) -> Row {
    Row::Complaint(Complaint {
        revision: 1,
        kind: ComplaintKind::Other,
        field: None,
        read: None,
        text: "foto tertukar".to_owned(),
        text_state: TextState::Unreleased,
        at: LogTime(5),
        index: 300,
        answer,
    })
}

/// One row of each kind used for complaints.
fn rows() -> Vec<(RowKey, Row)> {
    let contest = ppwp();
    let station = station(0);
    let answer = ComplaintAnswer {
        verdict: ComplaintVerdict::Duplicate,
        text: "lihat nomor 1".to_owned(),
        account: AccountId(3),
        role: Role::Reviewer,
        at: LogTime(6),
        index: 301,
    };
    let line = |actor, event| Row::Audit(AuditRecord { at: LogTime(5), actor, event });
    let complained = AuditEvent::Complained { contest, station, number: 1, kind: ComplaintKind::Other };
    let verdict = ComplaintVerdict::Declined;
    let answered = AuditEvent::ComplaintAnswered { contest, station, number: 1, verdict };
    vec![
        (RowKey::Audit(300, 0, 0), line(Actor::Public, complained)),
        (RowKey::Audit(301, 0, 0), line(Actor::Account(AccountId(3)), answered)),
        (RowKey::Complaint(contest, station, 1), complaint(None)),
        (RowKey::Complaint(contest, station, 2), complaint(Some(answer))),
        (RowKey::Complaints(station, contest), Row::Complaints(Complaints { all: 2, open: 1 })),
    ]
}

fn answers() -> Vec<Answer> {
    let receipt = |verdict| ComplaintReceipt {
        contest: ppwp(),
        station: station(0),
        number: 1,
        verdict,
        index: 300,
        term: 3,
        at: LogTime(5),
        node: NodeId(2),
    };
    let refusals = [
        Refusal::ComplaintsFull,
        Refusal::ComplaintUnknown,
        Refusal::ComplaintAnswered,
        Refusal::InvalidComplaint(ComplaintProblem::Text),
        Refusal::InvalidComplaint(ComplaintProblem::Field),
        Refusal::InvalidComplaint(ComplaintProblem::Count),
    ];
    let taken = [None, Some(ComplaintVerdict::Accepted)].map(receipt).map(Outcome::Complained);
    let outcomes = taken.into_iter().chain(refusals.map(Outcome::Refused));
    outcomes.map(|outcome| Answer { outcome, replay: false }).collect()
}

#[test]
fn complaints_match_golden_bytes() {
    let proposals =
        [by_the_public(9, complain(0)), proposal(9, vec![Item { request: None, command: answer(0) }])];
    golden_values("complaints-v1", &proposals, &answers(), &rows());
}

#[test]
fn releases_and_withdrawals_match_golden_bytes() {
    let (contest, station, attachment) = (ppwp(), station(0), AttachmentId([7; 32]));
    let reason = || "memuat NIK".to_owned();
    let commands = [
        FormStep::ReleaseText { number: 1 }.on(contest, station),
        FormStep::WithdrawText { number: 1, reason: reason() }.on(contest, station),
        Command::WithdrawAttachment { attachment, reason: reason() },
    ];
    let proposals = [proposal(9, commands.map(|command| Item { request: None, command }).into())];
    let answers = [Refusal::ComplaintWithoutText, Refusal::AttachmentUnknown]
        .map(|refusal| Answer { outcome: Outcome::Refused(refusal), replay: false });
    let events = [
        AuditEvent::TextReleased { contest, station, number: 1 },
        AuditEvent::TextWithdrawn { contest, station, number: 1, sha256: [8; 32], reason: reason() },
        AuditEvent::AttachmentWithdrawn { contest, station, attachment, reason: reason() },
    ];
    let record = |event| Row::Audit(AuditRecord { at: LogTime(5), actor: Actor::Operator, event });
    let mut rows = Vec::from(events.map(|event| (RowKey::Audit(300, 0, 0), record(event))));
    let Row::Complaint(unreleased) = complaint(None) else { unreachable!() };
    for text_state in [TextState::Released, TextState::Withdrawn] {
        let row = Row::Complaint(Complaint { text_state, ..unreleased.clone() });
        rows.push((RowKey::Complaint(contest, station, 1), row));
    }
    rows.push((RowKey::Withdrawn(attachment), Row::Withdrawn(Change { contest, station, event: 1 })));
    golden_values("takedown-v1", &proposals, &answers, &rows);
}

#[test]
fn contacts_and_shown_pages_match_golden_bytes() {
    use tally::account::{Role, Scope};
    use tally::command::{AccountDefinition, NewCredential, Principal};
    use tally::contact::{Contact, ContactChange};
    use tally::ids::{AccountId, SessionId};

    let (username, scope, account) = ("kpps".to_owned(), Scope::Station(station(0)), AccountId(2));
    let event = AuditEvent::ContactChanged { username: username.clone() };
    let definition = AccountDefinition {
        username,
        role: Role::Officer,
        scope,
        credential: NewCredential::Kept,
        active: true,
    };
    let command =
        Command::define_accounts([(definition, ContactChange { holder: Some("Siti".into()), phone: None })]);
    let mut proposal = proposal(9, vec![Item { request: None, command }]);
    proposal.header.principal = Principal::Shown { account, session: SessionId([3; 16]), index: 300 };
    let rows = [
        (
            RowKey::Contact(scope, account),
            Row::Contact(Contact { holder: "Siti".into(), phone: "081234567890".into() }),
        ),
        (RowKey::Audit(300, 0, 0), Row::Audit(AuditRecord { at: LogTime(5), actor: Actor::Operator, event })),
    ];
    golden_values("contacts-v1", &[proposal], &[], &rows);
}

/// Stations 0, 1 and 2 are in three different villages. Stations 0 and 1 each have an open complaint; station 2 has an
/// answered one.
fn check_open_complaints<E: Engine>(machine: &Machine<E>) {
    let at = |number: u64| 1_707_890_500_000 + number;
    let reported: Vec<Proposal> = founding().into_iter().chain(reports(3)).collect();
    apply(machine, 1, &reported);
    drop(machine.take_dirty());
    let mut proposals = Vec::new();
    proposals.extend((0..3).map(|number| by_the_public(at(number), complain(number))));
    proposals.push(proposal(200_000, vec![Item { request: None, command: answer(2) }]));
    apply(machine, 8, &proposals);
    let villages = (0..3).map(|number| (ppwp(), station(number).village())).collect();
    assert_eq!(machine.take_dirty(), Dirty::Regions(villages), "their pages are checked again");
    let view = machine.view();
    let place = |number| ComplaintPosition { station: station(number), contest: ppwp() };
    let shown = |region: &str, after, limit| {
        let page = view.open_complaints(RegionCode::parse(region).unwrap(), after, limit).unwrap();
        let places: Vec<_> = page.complaints.iter().map(|(place, number, _)| (*place, *number)).collect();
        (places, page.next)
    };
    assert_eq!(shown("0", None, 100), (vec![(place(0), 1), (place(1), 1)], None));
    assert_eq!(shown("0", None, 1), (vec![(place(0), 1)], Some(place(0))));
    assert_eq!(shown("0", Some(place(0)), 1), (vec![(place(1), 1)], Some(place(1))));
    assert_eq!(shown("0", Some(place(1)), 1), (vec![], None));
    assert_eq!(shown("1101012002", None, 100), (vec![(place(1), 1)], None));
    assert_eq!(shown("12", None, 100), (vec![], None));
    assert_eq!(shown("13", None, 100), (vec![], None));
    let counts = view.complaint_counts(&ppwp(), station(2)).unwrap();
    assert_eq!(counts, Complaints { all: 1, open: 0 });
    let kept = view.complaints(&ppwp(), station(2)).unwrap();
    assert_eq!(kept[0].1.answer.as_ref().map(|answer| answer.text.as_str()), Some("dikoreksi"));
}

#[test]
fn open_complaints_are_paged_by_region_on_both_engines() {
    let (_disk, (_log, machine)) = memory();
    check_open_complaints(&machine);
    let (_rocks, (_log, machine)) = rocks();
    check_open_complaints(&machine);
}
