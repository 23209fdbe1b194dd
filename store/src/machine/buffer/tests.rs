//! Tests that a buffer on top of a database behaves like an ordered map.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::mpsc;

use proptest::prelude::*;

use super::{Buffer, Chunk};
use crate::engine::memory::MemoryEngine;
use crate::engine::{Direction, Engine, Reader};

type Map = BTreeMap<Vec<u8>, Vec<u8>>;

const ALL: (&[u8], &[u8]) = (&[], &[0xff]);

/// Some keys differ only in trailing zeros, and some only after their first 40 bytes.
fn key(number: u8) -> Vec<u8> {
    match number % 3 {
        0 => vec![number],
        1 => [vec![7], vec![0; usize::from(number)]].concat(),
        _ => [vec![9; 44], vec![number]].concat(),
    }
}

#[derive(Clone, Debug)]
enum Step {
    Change(BTreeMap<u8, Option<Vec<u8>>>),
    /// Begins a flush, or finishes the flush in progress.
    Flush,
    Scan(u8, u8, usize),
}

fn step() -> impl Strategy<Value = Step> {
    let value = proptest::option::weighted(0.8, proptest::collection::vec(any::<u8>(), 0..3));
    prop_oneof![
        6 => proptest::collection::btree_map(0..48_u8, value, 0..12).prop_map(Step::Change),
        2 => Just(Step::Flush),
        2 => (0..48_u8, 0..48_u8, 1..20_usize).prop_map(|(lower, upper, limit)| Step::Scan(lower, upper, limit)),
    ]
}

fn check(reader: &impl Reader, model: &Map, (lower, upper): (&[u8], &[u8]), limit: usize) {
    for direction in [Direction::Forward, Direction::Reverse] {
        let mut expected: Vec<_> = model.clone().into_iter().collect();
        expected.retain(|(key, _)| (lower..upper).contains(&key.as_slice()));
        if direction == Direction::Reverse {
            expected.reverse();
        }
        expected.truncate(limit);
        let mut found = Vec::new();
        let mut visit = |key: &[u8], value: &[u8]| {
            found.push((key.to_vec(), value.to_vec()));
            if found.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        };
        reader.scan(lower, upper, direction, &mut visit).unwrap();
        assert_eq!(found, expected, "{direction:?}");
    }
    let mut borders: Vec<_> = (0..48).step_by(limit.min(5)).map(key).collect();
    borders.sort();
    let ranges: Vec<_> = borders.chunks_exact(2).map(|pair| (pair[0].clone(), pair[1].clone())).collect();
    let mut found = Vec::new();
    reader.scan_ranges(&ranges, &mut |key, value| found.push((key.to_vec(), value.to_vec()))).unwrap();
    let expected = ranges.iter().flat_map(|(lower, upper)| model.range(lower.clone()..upper.clone()));
    assert_eq!(found, expected.map(|(key, value)| (key.clone(), value.clone())).collect::<Vec<_>>());
    for key in (0..48).map(key) {
        assert_eq!(reader.get(&key).unwrap().as_deref(), model.get(&key).map(Vec::as_slice));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn buffer_clone_is_unaffected_by_later_writes(
        steps in proptest::collection::vec(step(), 0..50),
        table_keys in proptest::sample::select(&[0, 20, 400]),
    ) {
        let engine = MemoryEngine::default();
        let mut buffer = Buffer::new(table_keys, 1);
        let mut model = Map::new();
        let mut flushing: Option<Buffer> = None;
        let mut views = Vec::new();
        for step in steps {
            match step {
                Step::Change(rows) => {
                    let mut chunk = Chunk::with_capacity(0);
                    for (number, value) in rows {
                        chunk.add(&key(number), value.as_deref());
                        model.remove(&key(number));
                        model.extend(value.map(|value| (key(number), value)));
                    }
                    buffer.push(chunk).unwrap();
                }
                Step::Flush => {
                    if let Some(closed) = flushing.take() {
                        engine.ingest(&mut closed.rows(ALL, Direction::Forward)).unwrap();
                        buffer.forget(&closed);
                    } else {
                        buffer.close();
                        flushing = Some(buffer.clone());
                    }
                }
                Step::Scan(lower, upper, limit) => check(&buffer.over(&engine), &model, (&key(lower), &key(upper)), limit),
            }
            views.push((buffer.clone(), engine.snapshot(), model.clone()));
        }
        for (buffer, snapshot, model) in views.iter().rev() {
            check(&buffer.over(snapshot), model, ALL, usize::MAX);
        }
    }
}

#[test]
fn readers_see_stable_snapshots_during_concurrent_writes() {
    let engine = MemoryEngine::default();
    let mut buffer = Buffer::new(40_000, 1);
    std::thread::scope(|scope| {
        let readers = [(); 3].map(|()| {
            let (sender, views) = mpsc::sync_channel::<(Buffer, Map)>(8);
            let engine = &engine;
            scope.spawn(move || {
                for (view, model) in views {
                    check(&view.over(engine), &model, ALL, usize::MAX);
                }
            });
            sender
        });
        let mut model = Map::new();
        for round in 0..3_000_u16 {
            let mut chunk = Chunk::with_capacity(2);
            for number in [0, u8::try_from(1 + round / 64).unwrap()] {
                chunk.add(&key(number), Some(&round.to_be_bytes()));
                model.insert(key(number), round.to_be_bytes().to_vec());
            }
            buffer.push(chunk).unwrap();
            readers[usize::from(round % 3)].send((buffer.clone(), model.clone())).unwrap();
        }
    });
}
