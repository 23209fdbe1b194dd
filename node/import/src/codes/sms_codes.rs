//! The SMS codes of officers, for their cards and for `rakit accounts`.

use std::collections::BTreeMap;

use api_contract::credentials::code;
use api_contract::dto::accounts::{AccountEntry, Accounts};
use api_contract::dto::sms::OwnSms;
use api_loading::accounts::AccountRow;
use node_client::client::Client;
use node_setup::failure::Failure;
use tally::account::Role;
use tally::ids::AccountId;

use super::store::CodeStore;

/// The gateway phone numbers and SMS codes to print on the cards. Empty while SMS is off.
#[derive(Debug, Default)]
pub(super) struct SmsCodes {
    pub(super) numbers: Vec<String>,
    /// The SMS codes as printed, keyed by username.
    pub(super) codes: BTreeMap<String, String>,
}

/// Returns the SMS gateways' phone numbers. The list is empty if SMS is off.
pub async fn gateway_numbers(client: &Client) -> Result<Vec<String>, Failure> {
    Ok(client.get::<OwnSms>("/api/v1/me/sms").await?.value.numbers)
}

/// Derives the SMS code from a one-time code. `None` if the account may not send forms by SMS.
pub fn sms_code(account: &AccountEntry, one_time_code: &str) -> Option<String> {
    let may_send = account.role == Role::Officer.name() && account.code != "none" && !account.second_factor;
    let digest = code::digest(&account.username, one_time_code).filter(|_| may_send)?;
    sms::secret::printed_code(AccountId(account.number), &digest)
}

impl SmsCodes {
    /// Derives the officers' SMS codes, which depend on their account numbers. Fetches the accounts in pages of 1,000,
    /// and skips pages that contain none of the officers in `rows`.
    pub(super) async fn read(
        client: &Client,
        rows: &[AccountRow],
        issued: &CodeStore,
    ) -> Result<Self, Failure> {
        let (numbers, mut codes) = (gateway_numbers(client).await?, BTreeMap::new());
        let officers = rows.iter().filter(|row| row.role == Role::Officer && !numbers.is_empty());
        let mut names: Vec<&str> = officers.map(|row| row.username.as_str()).collect();
        names.sort_unstable();
        let mut after = String::new();
        while let Some(name) = names.get(names.partition_point(|name| *name <= after.as_str())) {
            // A page starts after its cursor, so the cursor must sort before `name`. Dropping the last character of
            // `name` gives such a cursor.
            let prefix = name.get(..name.len() - 1).unwrap_or_default();
            let cursor = prefix.max(after.as_str());
            let next = if cursor.is_empty() { String::new() } else { format!("&next={cursor}") };
            let path = format!("/api/v1/accounts?limit=1000{next}");
            let page = client.get::<Accounts>(&path).await?.value;
            codes.extend(page.accounts.into_iter().filter_map(|account| {
                let code = sms_code(&account, issued.code(&account.username)?)?;
                Some((account.username, code))
            }));
            let Some(next) = page.next else { break };
            after = next;
        }
        Ok(Self { numbers, codes })
    }
}
