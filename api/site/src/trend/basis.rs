//! Hashes all inputs of the series except the change feed. When this hash changes, the series are rebuilt.

use api_reads::ports::{ReadError, StateView};
use sha2::{Digest as _, Sha256};
use tally::disqualification::Recipient;
use tally::region::RegionCode;
use tally::units::to_u64;
use transparency::encoding::put_varint;

use super::subjects::{contests, party_election};

type Hash = [u8; 32];

/// Computes the hash, and caches its expensive part: a general election has half a million options.
#[derive(Debug, Default)]
pub(super) struct BasisCache {
    /// The hash of the contests, and the catalog's version, for which `basis` was computed.
    key: Option<(Hash, u64)>,
    basis: Hash,
}

impl BasisCache {
    pub(super) fn basis(&mut self, view: &dyn StateView) -> Result<Hash, ReadError> {
        let mut hash = hash_contests(view)?;
        let key = Some((hash.clone().finalize().into(), view.catalog().version()));
        if key != self.key {
            add_recipients(&mut hash, view);
            *self = Self { key, basis: hash.finalize().into() };
        }
        Ok(self.basis)
    }
}

fn hash_contests(view: &dyn StateView) -> Result<Sha256, ReadError> {
    let ledger = view.ledger()?;
    let mut hash = Sha256::new_with_prefix(ledger.cluster);
    hash.update(ledger.epoch.to_be_bytes());
    hash.update(ledger.master_data.rehearsal.map_or(0, |rehearsal| rehearsal.index).to_be_bytes());
    // Each identifier is prefixed with `kind`. That byte works as a separator, because no identifier contains a control
    // character.
    let mut add =
        |kind: u8, id: &str| [&[kind], id.as_bytes()].into_iter().for_each(|part| hash.update(part));
    for election in view.catalog().elections() {
        election
            .constituencies_in(RegionCode::NATION)
            .iter()
            .for_each(|part| add(1, part.contest.id.as_str()));
        election.summary().options.iter().for_each(|party| add(2, &party.id));
    }
    for contest in contests(view) {
        // Also hash the region that the contest covers. That region decides which series exist, and it can change when
        // a region is moved.
        add(5, &contest.region().to_string());
        for mark in &contest.status.disqualified {
            add(3, contest.id.as_str());
            add(4, &mark.option);
        }
    }
    Ok(hash)
}

/// Adds the party, or the other option, that gets the votes of each option. An amendment can change both.
fn add_recipients(hash: &mut Sha256, view: &dyn StateView) {
    for contest in contests(view) {
        let part = party_election(view, &contest.id).and_then(|election| election.constituency(&contest.id));
        let mut numbers = part.map(|part| part.parties().to_vec()).unwrap_or_default();
        if contest.has_disqualified() {
            numbers.extend(contest.recipients().into_iter().map(|recipient| match recipient {
                Recipient::Option => 0,
                Recipient::Void => 1,
                Recipient::Party(position) => position + 2,
            }));
        }
        if !numbers.is_empty() {
            let mut bytes = vec![6];
            for number in std::iter::once(numbers.len()).chain(numbers) {
                put_varint(&mut bytes, to_u64(number));
            }
            hash.update(bytes);
        }
    }
}
