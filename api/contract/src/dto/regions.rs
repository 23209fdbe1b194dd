//! Regions on the wire.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::amendments::Closure;
use super::sets;

/// An ancestor region.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct PathStep {
    /// Code of the region.
    pub code: String,
    /// Name of the region.
    pub name: String,
}

/// Response of `/regions/{region}`.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct RegionPage {
    /// The region's code.
    pub code: String,
    /// Name.
    pub name: String,
    /// `nation`, `province`, `regency`, `district` or `village`.
    #[schema(value_type = sets::RegionLevel)]
    pub level: String,
    /// Ancestors, from the nation down.
    pub path: Vec<PathStep>,
    /// Number of stations in the region, regardless of contest.
    pub stations: u64,
    /// Direct children, by code.
    pub children: Vec<RegionChild>,
    /// Set if it is dissolved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closure: Option<Closure>,
    /// Withdrawn or dissolved direct children, by code. They are not counted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub closed_children: Vec<ClosedChild>,
}

/// A withdrawn station or a dissolved region.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct ClosedChild {
    /// The code of the station or region.
    pub code: String,
    /// Name of the region or station.
    pub name: String,
    /// Why the station was withdrawn or the region was dissolved.
    pub closure: Closure,
}

/// A region or, below a village, a station.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(untagged)]
pub enum RegionChild {
    /// A station of a village.
    Station(StationLine),
    /// A region.
    Region(RegionLine),
}

/// A child region.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct RegionLine {
    /// The region's code.
    pub code: String,
    /// Name.
    pub name: String,
    /// Stations in it.
    pub stations: u64,
}

/// A station of a village.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct StationLine {
    /// Code of the station.
    pub code: String,
    /// Number within the village.
    pub number: u16,
    /// The station's name.
    pub name: String,
    /// `home`, `special`, `tpsln`, `ksk` or `pos`.
    #[schema(value_type = sets::StationKind)]
    pub kind: String,
    /// Voters in the register, if known.
    #[schema(required)]
    pub registered: Option<u32>,
}
