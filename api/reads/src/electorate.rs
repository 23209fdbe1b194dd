//! Finds the region whose voters decide a contest: the nation, a province or a regency.
//!
//! A contest may be defined for only a part of that region, for example by observers who count one city. Its votes
//! then decide nothing.

use api_contract::dto::text::grouped;
use tally::contest::Contest;
use tally::phases::PHASES_LEVEL;
use tally::region::{Level, RegionCode};

use crate::elections;
use crate::ports::{ReadError, StateView};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Electorate {
    pub(crate) region: RegionCode,
    /// Whether the contest is held in the whole region.
    pub(crate) is_covered: bool,
}

/// The code of the votes abroad, which are no province.
pub(crate) const ABROAD: u64 = 99;

/// The level of the region whose voters elect this kind of contest; `None` for a council, which has constituencies.
pub(crate) fn level_of(contest: &Contest) -> Option<Level> {
    match contest.kind.trim().to_ascii_lowercase().as_str() {
        "ppwp" => Some(Level::Nation),
        "pkwkp" | "pdpd" => Some(Level::Province),
        "pkwkk" => Some(Level::Regency),
        _ => None,
    }
}

/// The notice of a contest whose register has only a part of its voters; `None` if nothing shows that.
pub(crate) fn partial_count(view: &dyn StateView, contest: &Contest) -> Result<Option<String>, ReadError> {
    // The verifier of the previous release, which runs until the level is raised, expects the rule on every page.
    if contest.options.is_empty() || view.ledger()?.level < PHASES_LEVEL {
        return Ok(None);
    }
    let electorate = level_of(contest).map(|level| read(view, contest, level)).transpose()?.flatten();
    let whole = electorate.map_or_else(|| contest.region(), |electorate| electorate.region);
    let mut covered = contest.region();
    let mut amount = String::new();
    if let Some(part) = contest.status.coverage {
        let [villages, all] = [part.villages, part.villages_all].map(|count| grouped(count.into()));
        amount = if part.villages < part.villages_all {
            format!(" ({villages} dari {all} desa/kelurahan)")
        } else {
            " (tidak semua TPS)".to_owned()
        };
    } else if let Some(electorate) = electorate {
        let mut parts = view.regions_below(whole)?;
        parts.retain(|part| part.code.number() != ABROAD);
        let all = parts.len();
        parts.retain(|part| part.stations > 0 && contest.held_in(part.code));
        let is_one_province = whole == RegionCode::NATION && parts.len() == 1;
        if electorate.is_covered && !is_one_province && (parts.is_empty() || parts.len() == all) {
            return Ok(None);
        }
        if let [only] = &parts[..]
            && covered.contains(only.code)
        {
            covered = only.code;
        }
    } else {
        return Ok(None);
    }
    let name = |code| Ok::<_, ReadError>(view.region(code)?.map(|region| region.name).unwrap_or_default());
    let place = if covered.contains(whole) { String::new() } else { format!(", di {}", name(covered)?) };
    Ok(Some(format!(
        "Hanya sebagian {} yang dihitung{place}{amount}. Angka ini tidak menentukan hasil.",
        name(whole)?
    )))
}

/// The region of `level` in which the contest is held. `None` if its stations lie in several such regions.
pub(crate) fn read(
    view: &dyn StateView,
    contest: &Contest,
    level: Level,
) -> Result<Option<Electorate>, ReadError> {
    let smallest = contest.region();
    let mut region = smallest.ancestry().find(|above| above.level() == level).unwrap_or(smallest);
    // A contest may name the nation although the register has the stations of only one province or regency.
    while region.level() < level {
        let mut children = view.regions_below(region)?;
        children.retain(|child| child.stations > 0 && contest.held_in(child.code));
        let [only] = &children[..] else { return Ok(None) };
        region = only.code;
    }
    let is_covered = if contest.regions.iter().any(|listed| listed.contains(region)) {
        true
    } else if smallest == region
        && let Some(row) = view.region(region)?
    {
        elections::coverage_of_regions(view, contest, &row)?.stations == row.stations
    } else {
        false
    };
    Ok(Some(Electorate { region, is_covered }))
}
