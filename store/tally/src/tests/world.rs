//! Commands and assertions for scenarios in the sample country.

use crate::command::{Command, FormStep, Item, RequestIdentity};
use crate::complaint::{ComplaintKind, ComplaintVerdict, NewComplaint};
use crate::form::Form;
use crate::outcome::{Answer, Outcome, Refusal};
use crate::principal::Principal;
use crate::region::Level;
use crate::row::{Row, RowKey};
use crate::sample::{Country, signed_in};
use crate::station::{Event, Submission, Tally};

use super::fixtures;

pub(super) use crate::sample::{
    ADMIN, FOUNDED_AT, STATIONS, World, account_definition, amend, found, item, open_session, ppwp, region,
    region_definition, request, station, station_definition,
};

pub(super) const OFFICER: Principal = signed_in(2);
pub(super) const CERTIFIER: Principal = signed_in(3);
pub(super) const AUDITOR: Principal = signed_in(4);
pub(super) const STATION_OFFICER: Principal = signed_in(5);
pub(super) const ADMIN_OF_PROVINCE: Principal = signed_in(6);
pub(super) const READERS: [Principal; 3] = [signed_in(7), signed_in(8), signed_in(9)];

pub(super) const FIRST: &str = STATIONS[0];
/// The station that most tests use.
pub(super) const HERE: &str = STATIONS[1];
/// An unused station code in the next village.
pub(super) const FREE: &str = "1101012002007";

/// A `World` with the sample country, raised to feature level `newest`.
pub(super) fn at_level(newest: u32) -> World {
    let mut world = World::new();
    for level in 2..=newest {
        world.accept(Principal::Operator, Command::RaiseLevel { level });
    }
    world
}

/// A `World` in which [`HERE`] has reported a form that breaks no rule.
pub(super) fn reported() -> World {
    let mut world = World::new();
    world.accept(OFFICER, report_of(HERE, whole()));
    world
}

pub(super) fn report_of(code: &str, submission: Submission) -> Command {
    FormStep::Report { submission }.on(ppwp(), station(code))
}

pub(super) fn correction_of(code: &str, revision: u32, submission: Submission) -> Command {
    FormStep::Correct { revision, submission }.on(ppwp(), station(code))
}

pub(super) fn hold_of(code: &str, revision: u32) -> Command {
    FormStep::Hold { revision, reason: "foto terbalik".into() }.on(ppwp(), station(code))
}

pub(super) fn release_of(code: &str, revision: u32) -> Command {
    FormStep::Release { revision, reason: "foto benar".into() }.on(ppwp(), station(code))
}

pub(super) fn review_of(code: &str, revision: u32, form: Form) -> Command {
    FormStep::Review { revision, form }.on(ppwp(), station(code))
}

pub(super) fn certification_of(code: &str, revision: u32, level: Option<Level>) -> Command {
    let reason = "sesuai rekapitulasi".into();
    FormStep::Certify { revision, level, reason }.on(ppwp(), station(code))
}

pub(super) fn approval_of(code: &str, revision: u32) -> Command {
    FormStep::Approve { revision, reason: "sudah dicocokkan".into() }.on(ppwp(), station(code))
}

/// A complaint about a station's form.
pub(super) fn complaint_of(code: &str, revision: u32) -> Command {
    let complaint = NewComplaint {
        kind: ComplaintKind::Other,
        field: None,
        read: None,
        text: "foto dan angka tidak sama".into(),
    };
    FormStep::Complain { revision, complaint }.on(ppwp(), station(code))
}

pub(super) fn answer_of(code: &str, number: u32) -> Command {
    let verdict = ComplaintVerdict::Declined;
    let text = "angka sama dengan foto".into();
    FormStep::AnswerComplaint { number, verdict, text }.on(ppwp(), station(code))
}

/// A submission that breaks no rule.
pub(super) fn whole() -> Submission {
    Submission { form: fixtures::whole_form(), ..Submission::default() }
}

impl World {
    /// Founds a world from `Country::default()`, and asserts that its state breaks no invariant.
    pub(super) fn new() -> Self {
        let world = Self::founded(&Country::default());
        assert_eq!(world.model.violations(), []);
        world
    }

    /// Applies one command without an idempotency key, in its own log entry.
    pub(super) fn ask(&mut self, principal: Principal, command: Command) -> Outcome {
        self.submit(principal, None, command).outcome
    }

    /// Applies one command with an optional idempotency key, in its own log entry.
    pub(super) fn submit(
        &mut self,
        principal: Principal,
        request: Option<RequestIdentity>,
        command: Command,
    ) -> Answer {
        let [answer] = self.entry(principal, [Item { request, command }].into()).try_into().unwrap();
        assert_eq!(self.model.violations(), []);
        answer
    }

    pub(super) fn refusal(&mut self, principal: Principal, command: Command) -> Refusal {
        match self.ask(principal, command) {
            Outcome::Refused(refusal) => refusal,
            outcome => panic!("not refused: {outcome:?}"),
        }
    }

    pub(super) fn accept(&mut self, principal: Principal, command: Command) -> Outcome {
        let outcome = self.ask(principal, command);
        assert!(!refused(&outcome), "refused: {outcome:?}");
        outcome
    }

    pub(super) fn tally(&self, code: &str) -> &Tally {
        self.model.tally(ppwp(), station(code)).unwrap()
    }

    /// Treats the command's revision as an offset, and adds the form's current revision to it. Turns a correction into
    /// a report if there is no form yet.
    pub(super) fn with_revision(&self, command: &Command) -> Command {
        let current = |contest, station| self.model.tally(contest, station).map(|tally| tally.revision);
        let mut command = command.clone();
        if let Command::OnForm { contest, station, step: FormStep::Correct { submission, .. } } = &command
            && current(*contest, *station).is_none()
        {
            let contest = *contest;
            let station = *station;
            let submission = submission.clone();
            return FormStep::Report { submission }.on(contest, station);
        }
        if let Command::OnForm { contest, station, step } = &mut command
            && let FormStep::Correct { revision, .. }
            | FormStep::Hold { revision, .. }
            | FormStep::Release { revision, .. }
            | FormStep::Review { revision, .. }
            | FormStep::Certify { revision, .. }
            | FormStep::Approve { revision, .. } = step
        {
            *revision += current(*contest, *station).unwrap_or(0);
        }
        command
    }

    pub(super) fn event(&self, code: &str, sequence: u32) -> &Event {
        match self.model.rows().get(&RowKey::Event(ppwp(), station(code), sequence)) {
            Some(Row::Event(event)) => event,
            row => panic!("no event: {row:?}"),
        }
    }

    /// The first option's votes in a region.
    pub(super) fn votes(&self, code: &str) -> u64 {
        self.model.aggregate(ppwp(), region(code)).map_or(0, |sums| sums.totals.votes[0])
    }
}

pub(super) fn refused(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Refused(_))
}
