//! Steps that apply only to the form that their page showed.

use crate::amendment::Amendment;
use crate::command::Principal;
use crate::outcome::Refusal;
use crate::principal::SHOWN_LEVEL;

use super::fixtures::whole_form;
use super::world::{
    ADMIN, CERTIFIER, HERE, OFFICER, READERS, World, amend, at_level, certification_of, hold_of, release_of,
    report_of, request, review_of, whole,
};

/// The session of `principal`, on a page that shows the form as it is now.
fn on_page(world: &World, principal: Principal) -> Principal {
    let Principal::Session { account, session } = principal else { unreachable!() };
    Principal::Shown { account, session, index: world.tally(HERE).index }
}

fn reported(level: u32) -> World {
    let mut world = at_level(level);
    world.accept(OFFICER, report_of(HERE, whole()));
    world
}

#[test]
fn release_of_an_earlier_hold_is_refused_but_its_retry_is_answered() {
    let mut world = reported(SHOWN_LEVEL);
    world.accept(CERTIFIER, hold_of(HERE, 1));
    let (old, reader) = (on_page(&world, CERTIFIER), on_page(&world, READERS[0]));
    world.accept(ADMIN, release_of(HERE, 1));
    world.accept(ADMIN, hold_of(HERE, 1));
    assert!(matches!(world.refusal(old, release_of(HERE, 1)), Refusal::StaleRevision { .. }));
    let fresh = on_page(&world, CERTIFIER);
    for replay in [false, true] {
        assert_eq!(world.submit(fresh, Some(request(1, 1)), release_of(HERE, 1)).replay, replay);
    }
    assert_eq!(world.tally(HERE).events, 5);
    // A hold leaves the paper as it is.
    world.accept(reader, review_of(HERE, 1, whole_form()));
}

#[test]
fn page_of_a_practice_form_does_not_act_on_the_real_one() {
    let mut world = at_level(SHOWN_LEVEL);
    world.accept(ADMIN, amend(Amendment::BeginRehearsal));
    world.accept(OFFICER, report_of(HERE, whole()));
    let (certifier, reader) = (on_page(&world, CERTIFIER), on_page(&world, READERS[0]));
    while world.model.ledger().master_data.rehearsal.is_some() {
        world.accept(ADMIN, amend(Amendment::EndRehearsal));
    }
    world.accept(OFFICER, report_of(HERE, whole()));
    for (principal, step) in
        [(certifier, certification_of(HERE, 1, None)), (reader, review_of(HERE, 1, whole_form()))]
    {
        assert!(matches!(world.refusal(principal, step), Refusal::StaleRevision { current_revision: 1, .. }));
    }
}

#[test]
fn shown_index_needs_its_level() {
    let level = SHOWN_LEVEL - 1;
    let mut world = reported(level);
    assert_eq!(world.refusal(on_page(&world, CERTIFIER), hold_of(HERE, 1)), Refusal::LevelTooLow { level });
}
