//! Sirekap's lists: options, parties, candidates, regions and constituencies. They depend only on master data.

use api_contract::dto::text::station_name;
use serde_json::{Map, Value, json};
use tally::contest::{Contest, ContestOption};
use tally::election::{Catalog, Election};
use tally::ids::ContestId;
use tally::region::{Level, RegionCode};

use super::constituencies::{candidate_key, code_of, party_lists};
use super::fields::timestamp;
use crate::closed::ContestView;
use crate::elections;
use crate::ports::{ReadError, StateView};

pub(super) fn options(contest: &Contest) -> Value {
    let ts = timestamp(None, contest);
    let option = |option: &ContestOption| {
        let line =
            json!({ "ts": ts, "nama": option.name, "warna": option.color, "nomor_urut": option.order });
        (option.id.clone(), line)
    };
    Value::Object(contest.options.iter().map(option).collect())
}

/// `/pemilu/partai.json`: the parties of all elections, by ballot number.
pub(super) fn parties(view: &dyn StateView) -> Value {
    const ACEH: u64 = 11;
    let mut parties = Map::new();
    for election in view.catalog().elections() {
        let constituencies = election.constituencies_in(RegionCode::NATION);
        for (position, party) in election.summary().options.iter().enumerate() {
            let mut regions = constituencies
                .iter()
                .filter(|part| part.has_party(position))
                .map(|part| part.contest.region());
            let in_aceh = |region: RegionCode| {
                RegionCode::new(Level::Province, ACEH).is_some_and(|aceh| aceh.contains(region))
            };
            let local = election.kind().council != Some(Level::Nation) && regions.all(in_aceh);
            parties.entry(&party.id).or_insert(json!({
                "ts": timestamp(None, election.summary()),
                "id_partai": party.order.saturating_add(100_000),
                "id_pilihan": party.order,
                "is_aceh": local,
                "nama": party.name,
                "nama_lengkap": party.name,
                "nomor_urut": party.order,
                "warna": party.color.as_deref().unwrap_or("#8CB9BD"),
            }));
        }
    }
    Value::Object(parties)
}

/// The candidates of a constituency. Rakit stores neither sex nor residence, so both are null.
pub(super) fn candidates(catalog: &Catalog, code: ContestId, by_party: bool) -> Option<Value> {
    let (_, code) = code.as_str().split_once('-')?;
    let (election, constituency) = catalog.elections().find_map(|election| {
        let kind = election.kind();
        let listed = if by_party { kind.council.is_some() } else { kind.id == "pdpd" };
        let id = ContestId::parse(&format!("{}-{code}", kind.id)).filter(|_| listed)?;
        Some((election, election.constituency(&id)?))
    })?;
    let contest = &constituency.contest;
    let entry = |(position, option): (usize, &ContestOption)| {
        let fields = json!({
            "nama": option.name,
            "nomor_urut": option.order,
            "jenis_kelamin": null,
            "tempat_tinggal": null,
        });
        (candidate_key(contest, position), fields)
    };
    if !by_party {
        return Some(Value::Object(contest.options.iter().enumerate().map(entry).collect()));
    }
    let lists = party_lists(election, constituency).into_iter().map(|(party, options)| {
        let candidates = options.into_iter().filter(|(_, option)| !option.is_party());
        (party.to_owned(), Value::Object(candidates.map(entry).collect()))
    });
    Some(Value::Object(lists.collect()))
}

/// The constituencies of a council. Field names differ between the national council (DPR) and regional ones (DPRD).
pub(super) fn constituencies(election: &Election, council: RegionCode) -> Value {
    let lines = election.constituencies_in(council).iter().filter_map(|part| {
        let ((code, number), name) = (code_of(&part.contest)?, &part.contest.name);
        let name = name.strip_prefix(election.kind().name).map_or(name.as_str(), str::trim_start);
        Some(if council == RegionCode::NATION {
            json!({ "id": number, "kode": code, "nama": name })
        } else {
            json!({ "id_dapil": number, "kode_dapil": code, "nama_dapil": name })
        })
    });
    lines.collect()
}

/// A region or station as Sirekap lists it; stations are one level below villages.
fn line(name: &str, code: &str, number: u64, level: u8) -> Value {
    json!({ "nama": name, "id": number, "kode": code, "tingkat": level })
}

pub(super) fn regions(
    view: &dyn StateView,
    id: ContestId,
    above: RegionCode,
) -> Result<Option<Value>, ReadError> {
    let Some(contest) = &elections::find(view, &id)? else { return Ok(None) };
    let view = &*ContestView::of(view, contest);
    if !elections::held_in(view, contest, above) || view.region(above)?.is_none() {
        return Ok(None);
    }
    if let Some(election) = view.catalog().election(&id)
        && above != RegionCode::NATION
        && election.kind().council == Some(above.level())
    {
        return Ok(Some(constituencies(election, above)));
    }
    if above.level() == Level::Village {
        let level = above.level().number() + 1;
        let ballot = elections::narrowed(view, contest, above);
        let stations = view.stations_of(above)?.into_iter().filter(|station| ballot.held_at(station.code));
        let lines = stations.map(|station| {
            line(&station_name(&station), &station.code.to_string(), station.code.number(), level)
        });
        return Ok(Some(lines.collect()));
    }
    let below = view
        .regions_below(above)?
        .into_iter()
        .filter(|region| elections::held_in(view, contest, region.code));
    let lines = below.map(|region| {
        line(&region.name, &region.code.to_string(), region.code.number(), region.code.level().number())
    });
    Ok(Some(lines.collect()))
}
