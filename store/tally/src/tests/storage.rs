//! The identity of the cluster's bucket.

use crate::command::Command;
use crate::outcome::Refusal;
use crate::principal::Principal;
use crate::row::{Row, RowKey};
use crate::storage::{BUCKET_IDENTITY_LEVEL, BUCKET_LEVEL, Storage};

use super::world::{ADMIN, at_level};

fn identify(before: Option<u8>, after: u8) -> Command {
    Command::SetBucketIdentity { before: before.map(|byte| [byte; 16]), after: [after; 16] }
}

#[test]
fn bucket_identity_changes_only_from_the_value_that_the_caller_read() {
    let too_low = at_level(BUCKET_LEVEL).refusal(Principal::System, identify(None, 1));
    assert_eq!(too_low, Refusal::LevelTooLow { level: 9 });
    let mut world = at_level(BUCKET_IDENTITY_LEVEL);
    let set = |storage| Command::SetStorage { storage, url: "s3://a".into() };
    world.refusal(Principal::System, identify(None, 1));
    world.accept(Principal::Operator, set(Storage::MovingToBucket));
    assert_eq!(world.refusal(ADMIN, identify(None, 1)), Refusal::Forbidden);
    world.accept(Principal::System, identify(None, 1));
    world.accept(Principal::System, identify(None, 1));
    world.refusal(Principal::System, identify(None, 2));
    world.accept(Principal::Operator, identify(Some(1), 3));
    world.accept(Principal::Operator, set(Storage::Bucket));
    let row = world.model.rows().get(&RowKey::Storage);
    assert!(matches!(row, Some(Row::Storage(choice)) if choice.identity == Some([3; 16])));
}
