//! Place names and place search. The module picks the region that a page shows, builds the input fields for choosing a
//! region, and looks up the names of account scopes.

use api_contract::client::Client;
use api_contract::dto::regions::{RegionChild, RegionPage};
use api_contract::dto::search::SearchPage;

use super::blocks::{Field, Kind};
use super::failure::Failure;
use super::transport::InProcessTransport;
use super::urls::escaped;
use super::visitor::Visitor;

const MATCHES_MAX: usize = 50;
const NATION: &str = "Seluruh Indonesia";

/// A code and its name.
type Choice = (String, String);

/// The region of a scope. For a station, this is its village.
pub(super) fn region_of(scope: &str) -> &str {
    scope.get(..10).filter(|_| scope.len() > 10).unwrap_or(scope)
}

async fn region(client: &Client<InProcessTransport>, code: &str) -> Option<RegionPage> {
    Some(client.read(format!("/api/v1/regions/{}?consistency=local", escaped(code))).await.ok()?.value)
}

/// The name of a region or station; its code if the name cannot be read.
pub(super) async fn scope_name(client: &Client<InProcessTransport>, scope: &str) -> String {
    if scope == "0" {
        return NATION.to_owned();
    }
    match (region(client, region_of(scope)).await, scope.get(10..)) {
        (None, _) => scope.to_owned(),
        (Some(region), None | Some("")) => region.name,
        (Some(village), Some(number)) => format!("TPS {number} {}", village.name),
    }
}

/// Whether a region or station has this code.
pub(super) async fn exists(visitor: &Visitor, code: &str) -> Result<bool, Failure> {
    let kind = if region_of(code) == code { "regions" } else { "stations" };
    let place =
        visitor.client.read::<serde::de::IgnoredAny>(format!("/api/v1/{kind}/{}", escaped(code))).await;
    Ok(code == "0" || super::failure::optional(place)?.is_some())
}

/// The regions and stations that match `text`. Each label includes the place's parent regions. Places in the account's
/// scope come first.
pub(super) async fn search(visitor: &Visitor, text: &str) -> Result<Vec<Choice>, Failure> {
    let path = format!("/api/v1/search?limit={MATCHES_MAX}&q={}", escaped(text));
    let mut found = visitor.client.read::<SearchPage>(path).await?.value.results;
    found.sort_by_key(|place| !visitor.covers(&place.code));
    let choices = found.into_iter().map(|place| {
        let above = place.path.iter().rev().filter(|step| step.code != "0" && step.code != place.code);
        let names: Vec<&str> =
            [place.name.as_str()].into_iter().chain(above.map(|step| step.name.as_str())).collect();
        (place.code.clone(), names.join(", "))
    });
    Ok(choices.collect())
}

/// The region that a page shows.
pub(super) struct Place {
    pub(super) code: String,
    pub(super) name: String,
    /// The places that the user can select: this region, its ancestors, its children, and any other places that the
    /// search found.
    choices: Vec<Choice>,
    is_not_found: bool,
}

impl Place {
    /// Picks the page's region: the best search match, or else the region in the query, or else the account's own.
    pub(super) async fn read(visitor: &Visitor) -> Result<Self, Failure> {
        let text = visitor.query_value("cari").trim();
        let mut found = if text.is_empty() { Vec::new() } else { search(visitor, text).await? };
        let is_not_found = !text.is_empty() && found.is_empty();
        let named = found.first().map_or(visitor.query_value("wilayah"), |(code, _)| code);
        let code = region_of(if named.is_empty() { &visitor.account.scope } else { named }).to_owned();
        let page = region(&visitor.client, &code).await;
        let shown = |code: &str, name: &str| if code == "0" { NATION } else { name }.to_owned();
        let name = shown(&code, page.as_ref().map_or(&code, |page| &page.name));
        let above = page.iter().flat_map(|page| &page.path).filter(|step| step.code != code);
        let mut choices: Vec<Choice> =
            above.map(|step| (step.code.clone(), shown(&step.code, &step.name))).collect();
        choices.push((code.clone(), name.clone()));
        for child in page.into_iter().flat_map(|page| page.children) {
            if let RegionChild::Region(child) = child {
                choices.push((child.code, format!("\u{203a} {}", child.name)));
            }
        }
        found.retain(|(other, _)| region_of(other) != code);
        choices.extend(found);
        Ok(Self { code, name, choices, is_not_found })
    }

    pub(super) fn fields(&self) -> [Field; 2] {
        let hint = if self.is_not_found { "Tidak ditemukan. Coba nama lain." } else { "nama atau kode" };
        [
            Field::new("wilayah", "Wilayah", Kind::Choice(self.choices.clone())).with_value(&self.code),
            Field::new("cari", "Atau cari wilayah", Kind::Text).optional().with_hint(hint),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn region_of_a_station_is_its_village() {
        assert_eq!(["3175091001087", "3175091001", "0"].map(region_of), ["3175091001", "3175091001", "0"]);
    }
}
