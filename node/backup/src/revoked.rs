//! Finds the accounts that were disabled after a restore point.
//!
//! Invariant: a restored cluster keeps a super admin, even if an intruder had disabled all of them.

use node_setup::failure::Failure;
use tally::account::Role;
use tally::ids::AccountId;

use crate::medium::Medium;
use crate::place::Place;
use crate::point::{CheckedState, Choice, failed};

impl<D: Medium> CheckedState<D> {
    /// The accounts that are active in this state, and disabled in the newest state of its history, or of one that
    /// succeeds it. Fails if such a state is damaged.
    pub async fn disabled_later(&self, place: &Place<D>) -> Result<Vec<AccountId>, Failure> {
        let mut histories = self.catalog.heads_after(self.history);
        histories.extend(self.dropped_through().map(|_| self.history));
        let (mut disabled, mut super_admins) = (Vec::new(), Vec::new());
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
        }
        super_admins.sort_unstable();
        super_admins.dedup();
        if tally::units::to_u64(super_admins.len()) < self.ledger().super_admins {
            disabled.extend(super_admins);
        }
        disabled.sort_unstable();
        disabled.dedup();
        Ok(disabled)
    }
}
