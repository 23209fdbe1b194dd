//! The codes that identify officers when they report by SMS. Each is shown with the officer's new activation code.

use api_contract::credentials::code;
use api_contract::dto::accounts::AccountEntry;
use api_contract::dto::sms::OwnSms;
use tally::ids::AccountId;

use super::failure::Failure;
use super::visitor::Visitor;

/// The gateways' phone numbers; none while SMS is off.
pub(super) async fn numbers(visitor: &Visitor) -> Result<Vec<String>, Failure> {
    Ok(visitor.client.read::<OwnSms>("/api/v1/me/sms").await?.value.numbers)
}

/// Derives the account's SMS code from its activation code. `None` unless the account is an officer's.
pub(super) fn of(account: &AccountEntry, activation_code: &str) -> Option<String> {
    let digest = code::digest(&account.username, activation_code).filter(|_| account.role == "officer")?;
    sms::secret::printed_code(AccountId(account.number), &digest)
}
