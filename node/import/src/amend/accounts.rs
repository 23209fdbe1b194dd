//! Updates the scopes of accounts after stations or regions have moved.

use api_contract::client::Call;
use api_contract::dto::accounts::{AccountEntry, AccountPatch, Accounts};
use api_contract::dto::regions::RegionPage;
use api_contract::dto::stations::StationPage;
use api_loading::Change;
use http::Method;
use node_client::client::CallError;
use node_setup::failure::Failure;
use tally::region::StationCode;
use uuid::Uuid;

use super::Amender;

/// Finds the accounts within `from` whose station or region has moved to a new code. Sets each such account's scope to
/// the new code, and returns the changes.
pub async fn follow(amender: &Amender<'_>, from: &str) -> Result<Vec<Change>, Failure> {
    let (mut changes, mut next) = (Vec::new(), String::new());
    loop {
        let page = amender.client.get::<Accounts>(&format!("/api/v1/accounts?limit=1000{next}")).await?.value;
        for account in page.accounts.iter().filter(|account| account.scope.starts_with(from)) {
            let Some(scope) = successor(amender, &account.scope).await? else { continue };
            let patch = AccountPatch { scope: Some(scope.clone()), ..AccountPatch::default() };
            let call = Call::new(Method::PATCH, format!("/api/v1/accounts/{}", account.username));
            let call = call
                .with_json(&patch)
                .and_then(|call| call.with_key(Uuid::new_v4()))
                .map_err(CallError::from)?;
            amender.client.call::<AccountEntry>(&call).await?;
            let (key, stored) = (account.username.clone(), account.scope.clone());
            changes.push(Change { key, column: "scope".to_owned(), stored, new: scope });
        }
        let Some(after) = page.next else { return Ok(changes) };
        next = format!("&next={after}");
    }
}

/// The new code of a station or region that has moved. `None` for a merged station: its officers keep their old scope,
/// because the target station already has officers.
async fn successor(amender: &Amender<'_>, scope: &str) -> Result<Option<String>, Failure> {
    let closure = if StationCode::parse(scope).is_some() {
        let page = amender.client.find_current::<StationPage>(&format!("stations/{scope}")).await?;
        page.and_then(|page| page.closure).filter(|closure| closure.cause == "moved")
    } else {
        let page = amender.client.find_current::<RegionPage>(&format!("regions/{scope}")).await?;
        page.and_then(|page| page.closure)
    };
    Ok(closure.and_then(|closure| closure.successor))
}
