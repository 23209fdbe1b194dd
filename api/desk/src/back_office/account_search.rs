//! Finds accounts by the start of their name, by their holder, or by the code or name of their place.

use api_contract::dto::accounts::Accounts;
use tally::account::Scope;

use super::blocks::{Block, Link};
use super::failure::Failure;
use super::places;
use super::urls::parameter;
use super::visitor::Visitor;

/// The API scans 5,000 accounts for each call, so this many reach the last officer of the country.
const CALLS_MAX: usize = 200;
const NAME_CHARS_MIN: usize = 3;

/// The parameters of `/api/v1/accounts` for the user's filter.
pub(super) struct Filter {
    parameters: String,
    /// The codes and names of the places that the text names. The list is of the first, unless it is of holders.
    places: Vec<(String, String)>,
    is_of_holders: bool,
}

impl Filter {
    pub(super) async fn read(visitor: &Visitor) -> Result<Self, Failure> {
        let text = visitor.query_value("nama").trim().to_lowercase();
        let (by_name, role) = (parameter("q", &text), parameter("role", visitor.query_value("peran")));
        let is_name = text.is_empty() || {
            let named: Accounts =
                visitor.client.read(format!("/api/v1/accounts?limit=1{by_name}")).await?.value;
            !named.accounts.is_empty() || named.next.is_some()
        };
        let is_place_name =
            !is_name && Scope::parse(&text).is_none() && text.chars().count() >= NAME_CHARS_MIN;
        let mut places = if is_place_name { places::search(visitor, &text).await? } else { Vec::new() };
        places.retain(|(code, _)| visitor.covers(code));
        let by_holder = parameter("holder", &text);
        if is_place_name {
            let held =
                match visitor.client.read::<Accounts>(format!("/api/v1/accounts?limit=1{by_holder}")).await {
                    Ok(held) => held.value.accounts,
                    // Too many holders may have a place's name.
                    Err(_) if !places.is_empty() => Vec::new(),
                    Err(error) => return Err(error.into()),
                };
            if !held.is_empty() {
                return Ok(Self { parameters: by_holder + &role, places, is_of_holders: true });
            }
        }
        let code = Scope::parse(&text).filter(|_| !is_name).map(|scope| scope.to_string());
        let code = code.or_else(|| Some(places.first()?.0.clone()));
        Ok(Self {
            parameters: code.map_or(by_name, |code| parameter("within", &code)) + &role,
            places,
            is_of_holders: false,
        })
    }

    /// Names the place that was chosen, and links to the others of that name.
    pub(super) fn choices(&self) -> Vec<Block> {
        let Some(((_, chosen), others)) = self.places.split_first() else { return Vec::new() };
        let link = |(code, name): &(String, String)| Link::new(format!("/meja/akun?nama={code}"), name);
        if self.is_of_holders {
            let text = Block::text("Akun menurut nama pemegangnya. Tempat dengan nama yang mirip:");
            return vec![text, Block::Links(self.places.iter().map(link).collect())];
        }
        let links = others.iter().map(link);
        let more = if others.is_empty() { "" } else { " Tempat lain yang cocok:" };
        vec![Block::Text(format!("Akun di {chosen}.{more}")), Block::Links(links.collect())]
    }

    pub(super) fn path(&self, limit: usize, next: &str) -> String {
        format!("/api/v1/accounts?limit={limit}{}{}", self.parameters, parameter("next", next))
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
