//! A private count: when it can begin, and the salts of its events.

use alloc::collections::BTreeSet;

use crate::amendment::{Amendment, Obstacle};
use crate::outcome::Refusal;
use crate::phases::PHASES_LEVEL;

use super::world::{
    ADMIN, ADMIN_OF_PROVINCE, CERTIFIER, FIRST, HERE, OFFICER, World, amend, at_level, hold_of, release_of,
    report_of, station, whole,
};

fn private(key: u8) -> World {
    let mut world = at_level(PHASES_LEVEL);
    world.accept(ADMIN, amend(Amendment::KeepPrivate([key; 32])));
    world
}

#[test]
fn events_have_salts_of_their_own_until_the_count_is_opened() {
    let mut salts = BTreeSet::new();
    for key in [1, 2] {
        let mut world = private(key);
        world.accept(OFFICER, report_of(HERE, whole()));
        world.accept(CERTIFIER, hold_of(HERE, 1));
        world.accept(ADMIN, amend(Amendment::WithdrawStation { station: station(HERE), merged_into: None }));
        world.accept(ADMIN, amend(Amendment::RestoreStation(station(HERE))));
        world.accept(ADMIN, amend(Amendment::OpenCount));
        world.accept(CERTIFIER, release_of(HERE, 1));
        salts.extend((1..=4).map(|event| world.event(HERE, event).salt.unwrap()));
        assert_eq!(world.event(HERE, 5).salt, None);
    }
    assert_eq!(salts.len(), 8);
}

#[test]
fn count_becomes_private_only_before_its_first_real_form() {
    let keep = || amend(Amendment::KeepPrivate([1; 32]));
    let mut world = at_level(PHASES_LEVEL);
    world.accept(OFFICER, report_of(HERE, whole()));
    assert_eq!(world.refusal(ADMIN, keep()), Refusal::Obstructed(Obstacle::CountPublic));

    let mut world = at_level(PHASES_LEVEL);
    world.accept(ADMIN, amend(Amendment::BeginRehearsal));
    world.accept(OFFICER, report_of(HERE, whole()));
    world.accept(ADMIN, keep());
}

#[test]
fn only_a_national_super_admin_opens_the_count() {
    for principal in [ADMIN_OF_PROVINCE, CERTIFIER, OFFICER] {
        assert_eq!(private(1).refusal(principal, amend(Amendment::OpenCount)), Refusal::Forbidden);
    }
}

#[test]
fn no_flag_of_a_private_count_compares_a_form_with_its_neighbours() {
    for (mut world, flags) in [(at_level(PHASES_LEVEL), 1), (private(1), 0)] {
        world.accept(OFFICER, report_of(FIRST, whole()));
        world.accept(OFFICER, report_of(HERE, whole()));
        assert_eq!(world.tally(HERE).flags.len(), flags);
    }
}
