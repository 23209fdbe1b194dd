//! The organiser, and the profiles of contestants.

use alloc::vec::Vec;

use crate::amendment::Amendment;
use crate::command::Command;
use crate::organiser::{
    IMAGE_BYTES_MAX, Image, LogoChange, NAME_BYTES_MAX, ORGANISER_LEVEL, Organiser, OrganiserChange, Profile,
    ProfileProblem, profile_problem,
};
use crate::outcome::{Outcome, Refusal};
use crate::row::{Row, RowKey};
use crate::sample::{self, World};

use super::world::{ADMIN, ADMIN_OF_PROVINCE, OFFICER, amend, at_level, ppwp};

const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";
const JPEG: &[u8] = b"\xff\xd8\xff";

fn named(name: &str) -> OrganiserChange {
    OrganiserChange { name: Some(name.into()), ..OrganiserChange::default() }
}

fn with_logo(logo: Image) -> OrganiserChange {
    OrganiserChange { logo: LogoChange::Set(logo), ..OrganiserChange::default() }
}

fn stored(world: &World) -> &Organiser {
    let Some(Row::Organiser(organiser)) = world.model.rows().get(&RowKey::Organiser) else {
        panic!("no row")
    };
    organiser
}

/// A short name and a portrait for each option of the sample contest.
fn profiles() -> Vec<Profile> {
    let contest = sample::contest();
    let profiles = contest.options.iter().map(|option| Profile {
        option: option.id.clone(),
        name: option.name.clone(),
        short_name: Some(option.id.clone()),
        portrait: Some(Image::new(JPEG.into())),
    });
    profiles.collect()
}

fn define(profiles: Vec<Profile>) -> Command {
    Command::DefineProfiles { contest: ppwp(), profiles }
}

#[test]
fn organiser_and_profiles_need_their_feature_level_and_a_super_admin() {
    for command in [Command::DefineOrganiser(named("KPU")), define(profiles())] {
        let too_low = at_level(ORGANISER_LEVEL - 1).refusal(ADMIN, command.clone());
        assert_eq!(too_low, Refusal::LevelTooLow { level: 9 });
        for caller in [OFFICER, ADMIN_OF_PROVINCE] {
            assert_eq!(at_level(ORGANISER_LEVEL).refusal(caller, command.clone()), Refusal::Forbidden);
        }
    }
}

#[test]
fn organiser_change_keeps_omitted_values_and_removes_empty_ones() {
    let mut world = at_level(ORGANISER_LEVEL);
    let logo = Image::new(PNG.into());
    let term = OrganiserChange { officer_term: Some("saksi".into()), ..named("") };
    let steps = [
        (named("KPU"), (1, 0, 0)),
        (with_logo(logo.clone()), (0, 1, 0)),
        (named("KPU"), (0, 0, 1)),
        (term, (0, 1, 0)),
    ];
    for (change, (created, changed, unchanged)) in steps {
        let outcome = world.accept(ADMIN, Command::DefineOrganiser(change));
        assert_eq!(outcome, Outcome::Defined { created, changed, unchanged });
    }
    let organiser = stored(&world);
    assert_eq!((organiser.name(), organiser.officer_term(), organiser.helpdesk()), (None, "saksi", "PPK"));
    assert_eq!(organiser.logo, Some(logo));
}

#[test]
fn malformed_organiser_is_refused() {
    let mut world = at_level(ORGANISER_LEVEL);
    let changes = [
        named("A\nB"),
        named(&"a".repeat(NAME_BYTES_MAX + 1)),
        OrganiserChange { helpdesk: Some("a\"b".into()), ..named("KPU") },
        with_logo(Image::new(JPEG.into())),
        with_logo(Image::new([PNG, &[0; IMAGE_BYTES_MAX]].concat())),
        with_logo(Image { id: [0; 16], bytes: PNG.into() }),
    ];
    for change in changes {
        world.refusal(ADMIN, Command::DefineOrganiser(change));
    }
    assert!(!world.model.rows().contains_key(&RowKey::Organiser));
}

#[test]
fn uneven_or_malformed_profiles_are_refused() {
    let changed = |change: fn(&mut Profile)| {
        let mut all = profiles();
        change(&mut all[1]);
        all
    };
    let cases = [
        (profiles()[..2].to_vec(), ProfileProblem::PortraitsIncomplete),
        (changed(|one| one.portrait = None), ProfileProblem::PortraitsIncomplete),
        (changed(|one| one.short_name = Some("100-025".into())), ProfileProblem::ShortNameRepeated(1)),
        (changed(|one| one.name = "LAIN".into()), ProfileProblem::OptionUnknown(1)),
        (changed(|one| *one = profiles().remove(0)), ProfileProblem::OptionRepeated(1)),
        (changed(|one| one.portrait = Some(Image::new(PNG.into()))), ProfileProblem::Malformed(1)),
    ];
    let mut world = at_level(ORGANISER_LEVEL);
    for (profiles, problem) in cases {
        assert_eq!(profile_problem(&sample::contest(), &profiles), Some(problem));
        world.refusal(ADMIN, define(profiles));
    }
    let mut lists = sample::contest();
    lists.options[0].party = Some(lists.options[0].name.clone());
    assert_eq!(profile_problem(&lists, &profiles()), Some(ProfileProblem::PartyLists));
}

#[test]
fn organiser_and_profiles_outlast_a_rehearsal() {
    let mut world = at_level(ORGANISER_LEVEL);
    world.accept(ADMIN, amend(Amendment::BeginRehearsal));
    world.accept(ADMIN, Command::DefineOrganiser(named("KPU")));
    world.accept(ADMIN, define(profiles()));
    while world.model.ledger().master_data.rehearsal.is_some() {
        world.accept(ADMIN, amend(Amendment::EndRehearsal));
    }
    assert_eq!(stored(&world).name, "KPU");
    assert_eq!(
        world.accept(ADMIN, define(profiles())),
        Outcome::Defined { created: 0, changed: 0, unchanged: 1 }
    );
    world.accept(ADMIN, define(Vec::new()));
    assert!(!world.model.rows().contains_key(&RowKey::Profiles(ppwp())));
}
