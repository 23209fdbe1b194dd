//! Expired sessions are removed automatically.

use tally::account::Role;
use tally::command::{Command, Item, Principal};
use tally::ids::SessionId;
use tally::outcome::Outcome;
use tally::query::StateQueries as _;
use tally::sample::{account_definition, item, password_hash, session_with};

use super::harness::{World, until};

fn open(number: u8, lifetime_ms: u64) -> Item {
    item(session_with(number, 1, password_hash("admin"), lifetime_ms))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sweeper_removes_only_expired_sessions() {
    let (_world, leader) = World::with_leader(3).await;
    let account = account_definition("admin", Role::SuperAdmin, "0");
    let items = vec![item(Command::DefineAccounts(vec![account])), open(1, 1), open(2, 36_000_000)];
    for result in leader.propose(Principal::System, items).await {
        assert!(!matches!(result.unwrap().outcome, Outcome::Refused(_)));
    }
    let kept = |number: u8| leader.view().session(SessionId([number; 16])).unwrap().is_some();
    assert!(kept(2));
    until("the first is gone", || !kept(1)).await;
    assert!(kept(2));
}
