//! Tests that the shares which a store keeps in memory equal the sum over its forms.

use std::collections::BTreeMap;

use store::engine::Engine;
use store::{Options, StoreError, View, open_on};
use tally::command::{FormStep, Proposal};
use tally::fuzzing::history;
use tally::ids::ContestId;
use tally::query::StateQueries as _;
use tally::region::RegionCode;
use tally::row::{Row, RowKey};
use tally::sample::{item, region};
use tally::shares::{FigureKind, Shares};

use crate::elections::counted;
use crate::fixture::{STATIONS, apply, entries, founded, memory, ppwp, proposal, station, transfer};
use crate::fsck::{first, put, state};
use crate::histories::script;

/// The first byte of the key of a form.
const FORM_KEYS: u8 = 0x17;

type Sums = BTreeMap<(ContestId, RegionCode), Shares>;

/// Adds up the counted forms. The regions of `earlier` get an entry too, even if they have lost their forms.
fn recount<E: Engine>(view: &View<E>, earlier: &Sums) -> Sums {
    let mut sums: Sums = earlier.keys().map(|key| (*key, Shares::default())).collect();
    let (first, last) = RegionCode::NATION.station_range().unwrap();
    let range = [RowKey::Tally(ContestId::FIRST, first), RowKey::Tally(ContestId::LAST, last)];
    for (key, row) in view.range(&range[0], &range[1], usize::MAX).unwrap() {
        let (RowKey::Tally(contest, station), Row::Tally(tally)) = (key, row) else { panic!("not a form") };
        for region in station.village().ancestry() {
            let sum = sums.entry((contest, region)).or_default();
            if tally.state.counted() {
                sum.add(Shares::of(&tally.form));
            }
        }
    }
    sums
}

#[test]
fn every_view_has_the_shares_of_its_own_forms_whichever_view_is_read_first() {
    let (mut after_restart, mut lowered) = (0, 0);
    for seed in 0..96 {
        let log = entries(1, &history(tally::LEVEL_NEWEST, &script(tally::LEVEL_NEWEST, seed)));
        let seed = usize::try_from(seed).unwrap();
        let (before, after) = log.split_at(log.len() * (seed % 4) / 4);
        let (disk, (first_log, machine)) = memory();
        machine.apply(before.to_vec()).unwrap();
        machine.flush().unwrap();
        drop((first_log, machine));
        let (_log, machine) = open_on(&disk, None, Options::default()).unwrap();

        let mut sums = recount(&machine.view(), &Sums::new());
        after_restart += sums.len();
        let mut views = vec![(machine.view(), sums.clone())];
        for round in after.chunks(1 + seed % 5) {
            machine.apply(round.to_vec()).unwrap();
            if views.len() % 3 == 0 {
                machine.flush().unwrap();
            }
            let next = recount(&machine.view(), &sums);
            lowered += sums.iter().filter(|(key, old)| next[key].invalid.whole < old.invalid.whole).count();
            sums = next;
            views.push((machine.view(), sums.clone()));
        }
        let first = seed * 7 % views.len();
        views.rotate_left(first);
        for (view, sums) in &views {
            for ((contest, region), expected) in sums {
                let index = view.index();
                assert_eq!(
                    view.shares(contest, *region).unwrap(),
                    *expected,
                    "seed {seed}, {region} at {index}"
                );
            }
        }
    }
    assert!(after_restart > 100 && lowered > 100, "{after_restart} sums at a restart, {lowered} lowered");
}

/// A counted form for each of the first `count` stations.
fn reports(count: u64) -> Vec<Proposal> {
    let report = |number| {
        let votes = [10 + u32::try_from(number).unwrap(), 40, 7];
        FormStep::Report { submission: counted(votes) }.on(ppwp(), station(number))
    };
    (0..count).map(|number| proposal(50 + number, vec![item(report(number))])).collect()
}

fn forms<E: Engine>(view: &View<E>, code: &str) -> Result<u64, StoreError> {
    Ok(view.shares(&ppwp(), region(code))?.forms(FigureKind::Valid))
}

#[test]
fn installed_snapshot_brings_its_own_shares() {
    let ((_source_disk, (_source_log, source)), (_disk, (_log, machine))) = (founded(), founded());
    apply(&source, 5, &reports(STATIONS));
    apply(&machine, 5, &reports(2));
    let old_view = machine.view();
    assert_eq!(forms(&old_view, "0").unwrap(), 2);

    let built = source.build_snapshot().unwrap();
    let mut receiving = machine.receive_snapshot(built.manifest().clone()).unwrap();
    transfer(&built, &mut receiving).unwrap();
    machine.install_snapshot(receiving.finish().unwrap()).unwrap();
    assert_eq!([&old_view, &machine.view()].map(|view| forms(view, "0").unwrap()), [2, STATIONS]);
}

#[test]
fn damaged_form_costs_only_its_own_regions_their_shares() {
    let (disk, (log, machine)) = founded();
    apply(&machine, 5, &reports(STATIONS));
    machine.flush().unwrap();
    drop((log, machine));
    let engine = state(&disk);
    engine.write(&put(first(&engine, FORM_KEYS).0, vec![0xff])).unwrap();
    engine.flush().unwrap();
    drop(engine);

    let (_log, machine) = open_on(&disk, None, Options::default()).unwrap();
    let view = machine.view();
    for code in ["0", "11", "110101", "1101012001"] {
        assert!(matches!(forms(&view, code), Err(StoreError::Damaged { .. })), "{code}");
    }
    assert_eq!(["12", "120101", "1101012002"].map(|code| forms(&view, code).unwrap()), [3; 3]);
}

#[test]
fn form_with_a_damaged_key_is_not_left_out_silently() {
    let (disk, (log, machine)) = founded();
    apply(&machine, 5, &reports(STATIONS));
    machine.flush().unwrap();
    drop((log, machine));
    let engine = state(&disk);
    let (mut key, value) = first(&engine, FORM_KEYS);
    key.push(0);
    engine.write(&put(key, value)).unwrap();
    engine.flush().unwrap();
    drop(engine);

    let (_log, machine) = open_on(&disk, None, Options::default()).unwrap();
    assert!(matches!(forms(&machine.view(), "0"), Err(StoreError::Damaged { .. })));
}
