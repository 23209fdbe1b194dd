//! Finds what was revoked after a restore point: accounts that were disabled, and photos and texts that were withdrawn.
//!
//! Invariant: a restored cluster keeps a super admin, even if an intruder had disabled all of them.

use node_setup::failure::Failure;
use tally::account::Role;
use tally::audit::AuditRecord;
use tally::ids::AccountId;

use crate::medium::Medium;
use crate::place::Place;
use crate::point::{CheckedState, Choice, failed};

#[derive(Debug, Default)]
pub struct Revocations {
    pub accounts: Vec<AccountId>,
    /// The audit log's records of the withdrawals.
    pub withdrawals: Vec<AuditRecord>,
}

impl<D: Medium> CheckedState<D> {
    /// Compares this state with the newest one of its history, and of those that succeed it. Fails if such a state is
    /// damaged.
    pub async fn revoked_later(&self, place: &Place<D>) -> Result<Revocations, Failure> {
        let mut histories = self.catalog.heads_after(self.history);
        histories.extend(self.dropped_through().map(|_| self.history));
        let (mut disabled, mut super_admins) = (Vec::new(), Vec::new());
        let mut withdrawals: Vec<AuditRecord> = Vec::new();
        for history in histories {
            let newest = Self::find(&mut place.afresh()?, &Choice::newest(Some(history))).await?;
            let ((own, _own_guard), (later, _later_guard)) = (self.rows()?, newest.rows()?);
            for id in (1..=self.ledger().accounts).map(AccountId) {
                let Some(after) = later.account(id).map_err(failed)?.filter(|account| !account.active) else {
                    continue;
                };
                // Another history may have given the number to another account.
                let before = own.account(id).map_err(failed)?;
                match before.filter(|before| before.active && before.username == after.username) {
                    Some(before) if before.role == Role::SuperAdmin => super_admins.push(id),
                    Some(_) => disabled.push(id),
                    None => {}
                }
            }
            withdrawals.extend(later.withdrawals_after(self.last().index).map_err(failed)?);
        }
        // A history that began with a restore repeats the withdrawals of the earlier one.
        withdrawals.sort_by_cached_key(|record| (record.at, format!("{:?}", record.event)));
        withdrawals.dedup_by(|one, other| one.event == other.event);
        super_admins.sort_unstable();
        super_admins.dedup();
        if tally::units::to_u64(super_admins.len()) < self.ledger().super_admins {
            disabled.extend(super_admins);
        }
        disabled.sort_unstable();
        disabled.dedup();
        Ok(Revocations { accounts: disabled, withdrawals })
    }
}
