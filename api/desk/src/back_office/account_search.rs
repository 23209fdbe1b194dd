//! Finds accounts by the start of their name, or by the code or name of their place.

use api_contract::dto::accounts::Accounts;
use tally::account::Scope;

use super::failure::Failure;
use super::places;
use super::urls::parameter;
use super::visitor::Visitor;

/// The API scans 5,000 accounts for each call, so this many reach the last officer of the country.
const CALLS_MAX: usize = 200;

/// The parameters of `/api/v1/accounts` for the user's filter.
pub(super) struct Filter(String);

impl Filter {
    pub(super) async fn read(visitor: &Visitor) -> Result<Self, Failure> {
        let text = visitor.query_value("nama").trim().to_lowercase();
        let (by_name, role) = (parameter("q", &text), parameter("role", visitor.query_value("peran")));
        let is_name = text.is_empty() || {
            let named: Accounts =
                visitor.client.read(format!("/api/v1/accounts?limit=1{by_name}")).await?.value;
            !named.accounts.is_empty() || named.next.is_some()
        };
        let place = match Scope::parse(&text) {
            _ if is_name => None,
            Some(scope) => Some(scope.to_string()),
            // A text that is too short for the search of places finds no account either.
            None => places::search(visitor, &text)
                .await
                .unwrap_or_default()
                .into_iter()
                .next()
                .map(|(code, _)| code),
        };
        Ok(Self(place.map_or(by_name, |code| parameter("within", &code)) + &role))
    }

    pub(super) fn path(&self, limit: usize, next: &str) -> String {
        format!("/api/v1/accounts?limit={limit}{}{}", self.0, parameter("next", next))
    }

    /// The cursor of the first page from `next` on that has an account, or of the last page.
    pub(super) async fn skip_empty_pages(&self, visitor: &Visitor, next: &str) -> Result<String, Failure> {
        let mut cursor = next.to_owned();
        for _ in 0..CALLS_MAX {
            let page: Accounts = visitor.client.read(self.path(1, &cursor)).await?.value;
            let Some(next) = page.next.filter(|_| page.accounts.is_empty()) else { break };
            cursor = next;
        }
        Ok(cursor)
    }
}
