//! Generates command histories for one feature level. The store's tests apply them, and compare the answers and hashes
//! with recorded ones.
//!
//! Invariant: the same input bytes give the same history. If a feature level adds a command, histories for lower levels
//! must not contain that command.

use alloc::string::String;
use alloc::vec::Vec;

use crate::amendment::Amendment;
use crate::audit::REQUESTS_LEVEL;
use crate::command::{Command, FormStep, Item, Proposal};
use crate::complaint::{ComplaintVerdict, TEXTS_LEVEL};
use crate::contact::CONTACT_LEVEL;
use crate::contest::Contest;
use crate::earlier::{Contestant, EarlierResult};
use crate::flag::RuleSet;
use crate::form::LONE_TOTAL_LEVEL;
use crate::ids::{AccountId, AttachmentId, ContestId, ImportId, LogTime, NodeId};
use crate::log::{CheckpointKind, Cosigned, LogCommand, NodeSignature, SignedText};
use crate::organiser::{Image, LogoChange, ORGANISER_LEVEL, OrganiserChange, Profile};
use crate::phases::PHASES_LEVEL;
use crate::principal::Principal;
use crate::row::{Row, RowKey};
use crate::sample::{self, FOUNDED_AT, World, item, ppwp, region, station};
use crate::seats::{ConstituencySeats, SeatPlan};
use crate::sites::SitesChange;
use crate::station::{CountKind, IMPORT_LEVEL, Submission};

use super::script::Script;
use super::{phases, steps, world};

/// Station codes that are unused at the start of a history.
const FREE_CODES: [&str; 2] = ["1101012002002", "1201012001002"];

const EMPTY_VILLAGE: &str = "1101012003";

struct Recorder {
    world: World,
    proposals: Vec<Proposal>,
}

impl Recorder {
    fn entry(&mut self, principal: Principal, mut items: Vec<Item>) {
        // Officers must send whole forms, so only a few entries get lone totals.
        if self.world.model.ledger().level >= LONE_TOTAL_LEVEL && self.world.index.is_multiple_of(3) {
            for item in &mut items {
                reduce_form(&mut item.command, self.world.index);
            }
        }
        self.world.entry(principal, items.clone());
        self.proposals.push(sample::proposal(principal, self.world.now - FOUNDED_AT, items));
    }

    fn operator(&mut self, command: Command) {
        self.entry(Principal::Operator, [item(command)].into());
    }

    fn step(&mut self, script: &mut Script<'_>, level: u32) -> Option<()> {
        let choice = script.byte()?;
        if choice < 0x50 {
            let rare = rare_command(&self.world).filter(|_| choice < 0x10);
            let (principal, command) = rare.or_else(|| later_command(script, &self.world))?;
            // Add a report after the command, in the same entry. This tests that the command's events shift the
            // report's position in the change feed.
            self.entry(principal, [item(command), item(report(script, ppwp())?)].into());
            return Some(());
        }
        if level >= ORGANISER_LEVEL && choice >= 0xf8 {
            if choice == 0xff {
                let nodes =
                    [(NodeId(1), script.choose(&[None, Some("a"), Some("B")])?.map(String::from))].into();
                self.operator(Command::SetSites(SitesChange { nodes, preferred: None }));
            } else {
                self.entry(sample::ADMIN, [item(presentation(script)?)].into());
            }
            return Some(());
        }
        if level >= TEXTS_LEVEL
            && (0xb8..0xc0).contains(&choice)
            && let Some((principal, command)) = steps::takedown(script, &self.world)
        {
            self.entry(principal, [item(command)].into());
            return Some(());
        }
        if level >= CONTACT_LEVEL && (0xb4..0xb8).contains(&choice) {
            self.entry(sample::ADMIN, [item(steps::contact(script)?)].into());
            return Some(());
        }
        if level >= REQUESTS_LEVEL && choice == 0xb3 {
            self.entry(Principal::System, [item(steps::denial(script)?)].into());
            return Some(());
        }
        if level >= PHASES_LEVEL && (0xc0..0xd0).contains(&choice) {
            let (principal, amendment) = phases::next(script)?;
            self.entry(principal, [item(amend(amendment))].into());
            return Some(());
        }
        if level >= IMPORT_LEVEL && choice >= 0xd0 {
            let (principal, command) = import_step(script, &self.world, level)?;
            self.entry(principal, [item(command)].into());
            return Some(());
        }
        let step = steps::next(script, &self.world)?;
        if matches!(step.command, Command::RaiseLevel { level: raised } if raised > level) {
            return Some(());
        }
        let item = Item { request: step.request, command: step.command };
        self.world.now += step.wait_ms;
        self.entry(step.principal, alloc::vec![item; if step.twice { 2 } else { 1 }]);
        Some(())
    }
}

/// Builds log entries. The first ones set up test master data at feature `level`; the rest are generated from `data`.
pub fn history(level: u32, data: &[u8]) -> Vec<Proposal> {
    let mut script = Script::of(data);
    let country = world::country();
    let mut recorder = Recorder { world: World::empty(), proposals: Vec::new() };
    recorder.entry(Principal::Operator, country.master_data().into_iter().map(item).collect());
    recorder.entry(Principal::System, country.sign_in().into_iter().map(item).collect());
    (2..=level).for_each(|level| recorder.operator(Command::RaiseLevel { level }));
    recorder.operator(Command::DefineRegions([sample::region_definition(EMPTY_VILLAGE)].into()));
    let start = script.byte().unwrap_or(0);
    let optional = [
        (start.is_multiple_of(4), amend(Amendment::BeginRehearsal)),
        (start & 0x0c != 0, Command::Log(LogCommand::Extend)),
        (start & 0x30 != 0, Command::DefineContest(constituency("1101"))),
    ];
    optional.into_iter().filter(|(chosen, _)| *chosen).for_each(|(_, command)| recorder.operator(command));
    while recorder.step(&mut script, level).is_some() {}
    recorder.proposals
}

/// Gives the command's form lone totals, if it has a form. See [`sample::to_lone_totals`] for `parts`.
fn reduce_form(command: &mut Command, parts: u64) {
    if let Command::OnForm { step, .. } = command
        && let FormStep::Report { submission: Submission { form, .. } }
        | FormStep::Correct { submission: Submission { form, .. }, .. }
        | FormStep::Review { form, .. } = step
    {
        sample::to_lone_totals(form, parts);
    }
}

fn amend(amendment: Amendment) -> Command {
    Command::Amend { amendment, reason: String::from("SK 1") }
}

fn named(id: &str) -> ContestId {
    ContestId::parse(id).unwrap_or_else(ppwp)
}

fn constituency(area: &str) -> Contest {
    let mut contest = sample::contest();
    for option in contest.options.iter_mut() {
        option.party = Some(option.name.clone());
    }
    Contest { id: named("pdpr-1101"), kind: "pdpr".into(), regions: [region(area)].into(), ..contest }
}

fn report(script: &mut Script<'_>, contest: ContestId) -> Option<Command> {
    let form = script.plausible_form()?;
    let reason = Some(String::from("sesuai formulir"));
    let submission = Submission { form, confirm: RuleSet(!1), reason, ..Submission::default() };
    Some(FormStep::Report { submission }.on(contest, station(script.choose(&world::stations())?)))
}

/// A form that one of two imports writes or confirms, or an undo of that import.
fn import_step(script: &mut Script<'_>, world: &World, level: u32) -> Option<(Principal, Command)> {
    let choice = script.byte()?;
    let number = choice % 2;
    // Two stations only, so that an undo often meets a form of its import.
    let code = station(script.choose(&sample::STATIONS[..2])?);
    if level >= PHASES_LEVEL && choice >= 0xe0 {
        let digest = world.model.tally(ppwp(), code).map(|tally| tally.digest).unwrap_or_default();
        return Some((sample::importer(number), FormStep::Confirm { digest }.on(ppwp(), code)));
    }
    if choice >= 0x80 {
        let step = FormStep::Undo { import: ImportId([number; 8]), reason: "berkas keliru".into() };
        return Some((sample::ADMIN, step.on(ppwp(), code)));
    }
    let submission = Submission {
        form: script.plausible_form()?,
        confirm: RuleSet(!1),
        reason: Some("dari berkas".into()),
        count_kind: if choice < 0x10 { CountKind::Revote } else { CountKind::Regular },
        ..Submission::default()
    };
    let step = match world.revision(code) {
        0 => FormStep::Report { submission },
        revision => FormStep::Correct { revision, submission },
    };
    Some((sample::importer(number), step.on(ppwp(), code)))
}

/// A change of the organiser or of profiles, or a regional contest with its own spare ballot papers.
fn presentation(script: &mut Script<'_>) -> Option<Command> {
    let choice = script.byte()?;
    let image = |magic: &[u8]| Image::new([magic, &[choice]].concat());
    Some(match choice % 4 {
        0 => Command::DefineContest(Contest {
            id: named("pkwkp-11"),
            kind: "pkwkp".into(),
            regions: [region("11")].into(),
            ..sample::contest()
        }),
        1 => Command::DefineOrganiser(OrganiserChange {
            name: Some(script.choose(&["KPU", "", " KPU"])?.into()),
            logo: if choice < 0x80 {
                LogoChange::Set(image(b"\x89PNG\r\n\x1a\n"))
            } else {
                LogoChange::Remove
            },
            ..OrganiserChange::default()
        }),
        _ => {
            let contest = sample::contest();
            let profiles =
                contest.options.iter().take(usize::from(script.byte()? % 4)).map(|option| Profile {
                    option: option.id.clone(),
                    name: option.name.clone(),
                    short_name: Some(option.id.clone()),
                    portrait: (choice < 0x80).then(|| image(b"\xff\xd8\xff")),
                });
            Command::DefineProfiles { contest: contest.id, profiles: profiles.collect() }
        }
    })
}

/// A valid command of a kind that the random steps seldom produce.
fn rare_command(world: &World) -> Option<(Principal, Command)> {
    let certifier = sample::signed_in(9);
    let mut waiting = world.model.rows().iter().filter_map(|row| match row {
        (&RowKey::Tally(contest, station), Row::Tally(tally)) if tally.approval_pending => {
            Some(FormStep::Approve { revision: tally.revision, reason: "sesuai".into() }.on(contest, station))
        }
        (&RowKey::Complaint(contest, station, number), _) => {
            let verdict = ComplaintVerdict::ALL[0];
            Some(FormStep::AnswerComplaint { number, verdict, text: "benar".into() }.on(contest, station))
        }
        _ => None,
    });
    if world.index.is_multiple_of(8) {
        let before = Some(sample::password_hash("auditor"));
        let after = sample::password_hash("lain");
        return Some((sample::signed_in(4), Command::SetPassword { before, after }));
    }
    waiting.next().map(|command| (certifier, command))
}

/// Generates a command and its sender. At least one of the two needs feature level 3 or higher.
fn later_command(script: &mut Script<'_>, world: &World) -> Option<(Principal, Command)> {
    let choice = script.byte()?;
    let contest = named("pdpr-1101");
    let command = match choice % 16 {
        0..7 => amend(amendment(script)?),
        7..11 => return Some((Principal::System, Command::Log(log_command(script, world)?))),
        11 => report(script, contest)?,
        12 => {
            let officer = Principal::Sms { account: AccountId(2), sessions_after: LogTime::default() };
            return Some((officer, report(script, ppwp())?));
        }
        13 => {
            let code = station(script.choose(&world::stations())?);
            let attachments = [AttachmentId([choice; 32])].into();
            let holders = [NodeId(1)].into();
            FormStep::Attach { revision: world.revision(code), attachments, holders }.on(ppwp(), code)
        }
        14 => {
            let constituencies = [ConstituencySeats { contest, seats: u32::from(choice / 16) }].into();
            Command::DefineSeats(SeatPlan {
                election: named("pdpr"),
                threshold_basis_points: 400,
                constituencies,
            })
        }
        _ => {
            let contestants =
                [Contestant { name: "A".into(), votes: choice.into(), number_now: None }].into();
            let results = [EarlierResult { region: region("11"), name: "2019".into(), contestants }].into();
            Command::DefineEarlier { contest: ppwp(), results }
        }
    };
    Some((sample::ADMIN, command))
}

fn amendment(script: &mut Script<'_>) -> Option<Amendment> {
    let codes: Vec<&str> = sample::STATIONS.into_iter().chain(FREE_CODES).collect();
    let mut any_station = || script.choose(&codes).map(station);
    let station = any_station()?;
    let to = any_station()?;
    let choice = script.byte()?;
    let contest = named("pdpr-1101");
    let flag = choice >= 0x80;
    let village = if flag { region(EMPTY_VILLAGE) } else { station.village() };
    Some(match choice % 16 {
        0 => Amendment::CorrectContest(constituency(script.choose(&["1101", "11", "110101", "12"])?)),
        1 => {
            let successor = flag.then(|| Contest { id: named("pdpr-1102"), ..constituency("1101") });
            Amendment::RetireContest { contest, successor }
        }
        2 => Amendment::RestoreContest(contest),
        3 | 4 => Amendment::WithdrawStation { station, merged_into: flag.then_some(to) },
        5 | 6 => Amendment::RestoreStation(station),
        7..10 => Amendment::MoveStation { station, to },
        10 => Amendment::DissolveRegion { region: village, successor: to.village() },
        11 => Amendment::RestoreRegion(village),
        12 => Amendment::SetDisqualified { contest, option: "100026".into(), disqualified: flag },
        13 => Amendment::BeginRehearsal,
        _ => Amendment::EndRehearsal,
    })
}

fn log_command(script: &mut Script<'_>, world: &World) -> Option<LogCommand> {
    let choice = script.byte()?;
    let rows = world.model.rows();
    let flag = choice >= 0x80;
    let text = || String::from("text");
    let node = NodeId(flag.into());
    Some(match (choice % 8, rows.get(&RowKey::Signatures), rows.get(&RowKey::Log)) {
        (0, ..) => LogCommand::SetSigners([node].into()),
        (1, ..) => LogCommand::SetKey { node, key: [choice; 32] },
        (2, Some(Row::Signatures(signatures)), _) => {
            let generation = signatures.generation;
            let signatures = [NodeSignature { node, line: text() }].into();
            let checkpoint = SignedText { index: world.index, text: text(), keys: text(), signatures };
            let kind = if flag { CheckpointKind::Tree } else { CheckpointKind::Totals };
            LogCommand::Sign { generation, kind, opens: true, checkpoint }
        }
        (3, ..) => LogCommand::SetWitness { name: text(), key: flag.then(text) },
        (4, _, Some(Row::Log(log))) => {
            let cosigned =
                Cosigned { index: world.index, at: LogTime(world.now), size: log.size, note: text() };
            LogCommand::Cosign { log: log.name.id, key: text(), cosigned }
        }
        _ => LogCommand::Extend,
    })
}
