//! What `rakit setup` has understood of its files. The operator sees it before anything is stored.

use api_loading::commands::{self, District};
use node_client::output::Output;
use node_setup::text;
use serde::Serialize;
use tally::region::Level;

use super::files::{Ballot, Election, Reading};

/// The terminal names at most this many regions of a level that have no station.
const UNCOVERED_SHOWN_MAX: usize = 40;

#[derive(Serialize)]
struct Choice<'e> {
    number: u32,
    name: &'e str,
}

fn choices(ballot: &Ballot) -> Vec<Choice<'_>> {
    ballot.contest.options.iter().map(|one| Choice { number: one.order, name: &one.name }).collect()
}

/// A region without any station. The regions in it are not listed.
#[derive(Serialize)]
struct Uncovered<'e> {
    code: String,
    level: &'static str,
    name: &'e str,
}

#[derive(Serialize)]
pub(super) struct Preview<'e> {
    #[serde(skip)]
    election: &'e Election,
    ballot: Vec<Choice<'e>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    governor: Option<Vec<Choice<'e>>>,
    files: &'e [Reading],
    /// How names and columns were understood, where that is not obvious.
    interpretations: &'e [String],
    districts: Vec<District>,
    stations_without_voters: usize,
    uncovered: Vec<Uncovered<'e>>,
}

impl<'e> Preview<'e> {
    pub(super) fn of(election: &'e Election) -> Self {
        let Election { area, ballot, governor, stations, readings } = election;
        let uncovered = stations.uncovered(area).into_iter();
        Self {
            election,
            ballot: choices(ballot),
            governor: governor.as_ref().map(choices),
            files: readings,
            interpretations: &stations.notes,
            districts: stations.districts(),
            stations_without_voters: stations.stations_without_voters(),
            uncovered: uncovered
                .map(|(code, name)| Uncovered { code: code.to_string(), level: code.level().name(), name })
                .collect(),
        }
    }

    /// Prints nothing with `--json`, where the preview is a part of the summary.
    pub(super) fn print(&self, output: &Output) {
        if output.json() {
            return;
        }
        let parts = [self.ballot_lines(), self.file_lines(), self.district_lines(), self.uncovered_lines()];
        output.answer(self, || parts.map(|lines| lines.join("\n") + "\n").join("\n"));
    }

    pub(super) fn for_clerk(&self, warnings: Vec<String>) -> commands::Preview {
        let ballot = |ballot: &Ballot| {
            let pairs = choices(ballot).into_iter().map(|Choice { number, name }| (number, name.to_owned()));
            (ballot.contest.name.clone(), pairs.collect())
        };
        commands::Preview {
            ballots: self.election.ballots().map(ballot).collect(),
            districts: self.districts.clone(),
            lines: [self.file_lines(), self.uncovered_lines()].concat(),
            warnings,
        }
    }

    fn ballot_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for ballot in self.election.ballots() {
            lines.push(ballot.contest.name.clone());
            lines
                .extend(choices(ballot).iter().map(|Choice { number, name }| format!("{number:>3}  {name}")));
        }
        if self.governor.is_some() {
            let area = self.election.area.name();
            lines.push(text!(
                "Dari provinsi itu, daftar ini hanya mencakup {area}.",
                "Of that province, this list covers only {area}."
            ));
        }
        lines
    }

    fn file_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for Reading { file, sheets, columns } in self.files {
            let columns = columns.iter().map(|(name, heading)| format!("{name} = {heading}"));
            let columns = columns.collect::<Vec<_>>().join(", ");
            lines.push(text!("Kolom {file}: {columns}", "Columns of {file}: {columns}"));
            if !sheets.is_empty() {
                let sheets = sheets.join(", ");
                lines.push(text!("Lembar {file}: {sheets}", "Sheets of {file}: {sheets}"));
            }
        }
        lines.extend_from_slice(self.interpretations);
        lines
    }

    fn district_lines(&self) -> Vec<String> {
        let districts = self.districts.iter();
        let width = districts.clone().map(|one| one.name.chars().count()).fold(10, usize::max);
        let line = |[code, name, villages, stations, voters]: [String; 5]| {
            format!("{code:<6}  {name:<width$}  {villages:>8}  {stations:>8}  {voters:>10}")
        };
        let figures = |code: &str, name: &str, villages: usize, stations: usize, voters: u64| {
            let voters = if voters == 0 { "-".to_owned() } else { voters.to_string() };
            line([code.to_owned(), name.to_owned(), villages.to_string(), stations.to_string(), voters])
        };
        let mut lines = vec![line([
            text!("Kode", "Code"),
            text!("Kecamatan", "District"),
            text!("Desa", "Villages"),
            text!("TPS", "Stations"),
            text!("Pemilih", "Voters"),
        ])];
        lines.extend(
            districts
                .clone()
                .map(|one| figures(&one.code, &one.name, one.villages, one.stations, one.voters)),
        );
        lines.push(figures(
            "",
            &text!("Jumlah", "Total"),
            districts.clone().map(|one| one.villages).sum(),
            districts.clone().map(|one| one.stations).sum(),
            districts.map(|one| one.voters).sum(),
        ));
        lines
    }

    fn uncovered_lines(&self) -> Vec<String> {
        if self.uncovered.is_empty() {
            return vec![text!("Setiap desa punya TPS.", "Every village has a station.")];
        }
        let line = |(level, label): (Level, String)| {
            let regions = self.uncovered.iter().filter(|region| region.level == level.name());
            let mut names: Vec<&str> = regions.map(|region| region.name).collect();
            let count = names.len();
            if count > UNCOVERED_SHOWN_MAX {
                names.splice(UNCOVERED_SHOWN_MAX.., ["..."]);
            }
            (count > 0).then(|| format!("{label} ({count}): {}", names.join(", ")))
        };
        let labels = [
            (Level::Regency, text!("Kabupaten/kota yang tidak tercakup", "Regencies not covered")),
            (Level::District, text!("Kecamatan yang tidak tercakup", "Districts not covered")),
            (Level::Village, text!("Desa yang tidak tercakup", "Villages not covered")),
        ];
        labels.into_iter().filter_map(line).collect()
    }
}
