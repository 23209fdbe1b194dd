//! The names and phone numbers of the holders of accounts.

use alloc::vec::Vec;

use crate::account::{Role, Scope};
use crate::command::Command;
use crate::contact::{CONTACT_LEVEL, Contact, ContactChange};
use crate::outcome::{Outcome, Refusal};
use crate::row::{Row, RowKey};

use super::world::{ADMIN, AUDITOR, FIRST, HERE, World, account_definition, at_level};

fn define(scope: &str, holder: Option<&str>, phone: Option<&str>) -> Command {
    let contact = ContactChange { holder: holder.map(Into::into), phone: phone.map(Into::into) };
    Command::define_accounts([(account_definition("kpps", Role::Officer, scope), contact)])
}

fn stored(world: &World) -> Vec<(Scope, &str, &str)> {
    let contacts = world.model.rows().iter().filter_map(|(key, row)| match (key, row) {
        (RowKey::Contact(scope, _), Row::Contact(Contact { holder, phone })) => {
            Some((*scope, &**holder, &**phone))
        }
        _ => None,
    });
    contacts.collect()
}

#[test]
fn contact_follows_its_account_and_is_erased_by_empty_values() {
    let mut world = at_level(CONTACT_LEVEL);
    let [here, first] = [HERE, FIRST].map(|code| Scope::parse(code).unwrap());
    world.accept(ADMIN, define(HERE, Some("Siti"), None));
    let changed = world.accept(ADMIN, define(HERE, None, Some("081234567890")));
    assert_eq!(changed, Outcome::Defined { created: 0, changed: 1, unchanged: 0 });
    assert_eq!(stored(&world), [(here, "Siti", "081234567890")]);
    let same = world.accept(ADMIN, define(HERE, Some("Siti"), None));
    assert_eq!(same, Outcome::Defined { created: 0, changed: 0, unchanged: 1 });
    world.accept(ADMIN, define(FIRST, None, None));
    assert_eq!(stored(&world), [(first, "Siti", "081234567890")]);
    world.accept(ADMIN, define(FIRST, Some(""), Some("")));
    assert_eq!(stored(&world), []);
    assert!(!alloc::format!("{:?}", world.model.rows()).contains("Siti"));
}

#[test]
fn contact_needs_its_level_an_admin_and_a_number() {
    let level = CONTACT_LEVEL - 1;
    assert_eq!(
        at_level(level).refusal(ADMIN, define(HERE, Some("Siti"), None)),
        Refusal::LevelTooLow { level }
    );
    let mut world = at_level(CONTACT_LEVEL);
    assert_eq!(world.refusal(AUDITOR, define(HERE, Some("Siti"), None)), Refusal::Forbidden);
    assert!(matches!(world.refusal(ADMIN, define(HERE, None, Some("0812"))), Refusal::DefinitionConflict(_)));
}
