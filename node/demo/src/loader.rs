//! Loads the demo's master data: the regions, the stations whose forms will be sent, and the contests.
//!
//! Invariant: parents are stored before children. Resending is safe, because an equal definition changes nothing.

use std::sync::Arc;

use api_contract::dto::contests::{Contest, Contests};
use api_contract::dto::master::{RegionEntry, RegionsBody, StationEntry};
use node_setup::failure::Failure;
use node_setup::text;
use tally::region::Level;
use tally::units;
use tokio::task::JoinSet;

use super::count::StationForm;
use super::play::Play;
use super::register::Register;
use super::remote::Remote;
use super::screen::{Screen, figure};

/// Maximum number of definitions in one request.
const CHUNK: usize = 2_000;
/// Maximum number of contests in one request. A full request is about a megabyte.
const CONTESTS_CHUNK: usize = 50;
const CALLS_MAX: usize = 6;
/// Loads regions and stations into the cluster with concurrent requests, and reports progress.
pub(super) struct Loader {
    remote: Arc<Remote>,
    screen: Screen,
    what: String,
    whole: u64,
    done: u64,
    calls: usize,
    in_flight: JoinSet<Result<u64, Failure>>,
}

impl Loader {
    /// Creates a loader. `whole` is the total number of rows, and `what` is their label in the progress output.
    fn new(remote: &Arc<Remote>, screen: &Screen, what: String, whole: u64) -> Self {
        Self {
            remote: Arc::clone(remote),
            screen: screen.clone(),
            what,
            whole,
            done: 0,
            calls: 0,
            in_flight: JoinSet::new(),
        }
    }

    async fn send(&mut self, body: RegionsBody) -> Result<(), Failure> {
        while self.in_flight.len() >= CALLS_MAX {
            self.one_done().await?;
        }
        let turn = self.calls;
        self.calls = turn + 1;
        let remote = Arc::clone(&self.remote);
        self.in_flight.spawn(async move {
            let rows = body.regions.len() + body.stations.len();
            remote.define(turn, "regions", &body).await?;
            Ok(units::to_u64(rows))
        });
        Ok(())
    }

    async fn all_done(&mut self) -> Result<(), Failure> {
        while !self.in_flight.is_empty() {
            self.one_done().await?;
        }
        Ok(())
    }

    async fn one_done(&mut self) -> Result<(), Failure> {
        match self.in_flight.join_next().await {
            None => Ok(()),
            Some(Ok(rows)) => {
                let before = self.done;
                self.done = before + rows?;
                let tenth = |done: u64| (done * 10).checked_div(self.whole);
                if tenth(before) != tenth(self.done) || self.screen.has_bar() {
                    let (done, whole, what) = (figure(self.done), figure(self.whole), &self.what);
                    self.screen.progress(self.done, self.whole, &format!("{what}: {done}/{whole}"));
                }
                Ok(())
            }
            Some(Err(error)) => Err(Failure::failed(error.to_string())),
        }
    }
}

/// Loads the regions, level by level, and the contest.
pub(super) async fn regions(
    remote: &Arc<Remote>,
    screen: &Screen,
    register: &Register,
    contest: &serde_json::Value,
) -> Result<(), Failure> {
    let whole = units::to_u64(register.regions.len());
    let mut loader = Loader::new(remote, screen, text!("wilayah", "regions"), whole);
    for level in Level::ALL {
        let of_level: Vec<RegionEntry> = register
            .regions
            .iter()
            .filter(|region| region.code.level() == level)
            .map(|region| RegionEntry { code: region.code.to_string(), name: mixed_case(&region.name) })
            .collect();
        for chunk in of_level.chunks(CHUNK) {
            loader.send(RegionsBody { regions: chunk.to_vec(), stations: Vec::new() }).await?;
        }
        loader.all_done().await?;
    }
    remote.define(0, "contests", contest).await
}

/// Converts a name in capitals to mixed case. The source data has provinces, regencies and places abroad in capitals.
fn mixed_case(name: &str) -> String {
    const ACRONYMS: [&str; 7] = ["DKI", "KBRI", "KDEI", "KJRI", "KRI", "KSK", "TPSLN"];
    let word = |word: &str| match word.split_at_checked(1) {
        _ if word == "DAN " => word.to_lowercase(),
        Some((first, rest)) if !ACRONYMS.contains(&word.trim_end()) => {
            format!("{first}{}", rest.to_lowercase())
        }
        _ => word.to_owned(),
    };
    if name.contains(char::is_lowercase) {
        return name.to_owned();
    }
    name.split_inclusive([' ', '-', '(']).map(word).collect()
}

pub(super) async fn legislature(remote: &Remote, screen: &Screen) -> Result<(), Failure> {
    let all = &remote.legislature.contests;
    let count = figure(units::to_u64(all.len()));
    screen.line(&text!("memuat {count} daerah pemilihan", "loading {count} constituencies"));
    for (turn, part) in all.chunks(CONTESTS_CHUNK).enumerate() {
        remote
            .define(
                turn,
                "contests",
                &Contests { contests: part.iter().map(Contest::of).collect(), disqualified: Vec::new() },
            )
            .await?;
    }
    Ok(())
}

/// Builds a station's definition. The number of registered voters is taken from the station's form.
pub(super) fn entry(station: &StationForm) -> StationEntry {
    StationEntry {
        code: station.place.code.to_string(),
        kind: station.place.kind.name().to_owned(),
        name: None,
        registered: station.form.registered.map(|people| people.total),
    }
}

/// Loads the stations at positions `from..until` of the sequence that `play` yields.
pub(super) async fn stations(
    remote: &Arc<Remote>,
    screen: &Screen,
    play: Play<'_>,
    from: u64,
    until: u64,
) -> Result<(), Failure> {
    let mut entries: Vec<StationEntry> = play
        .take(usize::try_from(until).unwrap_or(usize::MAX))
        .skip(usize::try_from(from).unwrap_or(usize::MAX))
        .map(|station| entry(&station))
        .collect();
    // Sort by code, so that each request touches only a few regions' rows.
    entries.sort_by(|left, right| left.code.cmp(&right.code));
    let mut loader = Loader::new(remote, screen, text!("TPS", "stations"), until - from);
    for chunk in entries.chunks(CHUNK) {
        loader.send(RegionsBody { regions: Vec::new(), stations: chunk.to_vec() }).await?;
    }
    loader.all_done().await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uppercase_names_get_mixed_case_except_acronyms() {
        let names = ["DKI JAKARTA", "KABUPATEN TOJO UNA-UNA", "PANGKAJENE DAN KEPULAUAN", "Sukamaju II"];
        let mixed = ["DKI Jakarta", "Kabupaten Tojo Una-Una", "Pangkajene dan Kepulauan", "Sukamaju II"];
        assert_eq!(names.map(mixed_case), mixed);
    }
}
