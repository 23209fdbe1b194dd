//! The demo's saved progress, so that a restarted demo resumes.
//!
//! Invariant: the file records only acknowledged work. It may lag behind, because resending forms under their old keys
//! changes nothing.

use std::path::{Path, PathBuf};

use node_setup::failure::Failure;
use node_setup::text;
use serde::{Deserialize, Serialize};

use super::directory::{unusable, write_json};

/// The work acknowledged so far.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Progress {
    /// Whether the regions and the contest are stored.
    pub(super) loaded: bool,
    /// Number of stations defined in the cluster. The demo defines stations in a fixed order, and sends forms only for
    /// the stations that it has defined.
    pub(super) stations: u64,
    /// All forms before this position are stored.
    pub(super) played: u64,
    /// The `--data` directory, if the cluster holds real results instead of synthetic forms.
    pub(super) data: Option<PathBuf>,
    /// Whether each station reports all five contests, instead of only the presidential one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) five_ballots: bool,
    /// Whether the demo sends forms in the staggered order, in which provinces report at different times. `played` is a
    /// position in the order used. In releases up to 0.3.0, all provinces advance evenly.
    #[serde(default)]
    pub(super) staggered: bool,
}

impl Progress {
    /// Reads the file. A missing file means no progress.
    pub(super) fn read(directory: &Path) -> Result<Self, Failure> {
        let path = directory.join("progress.json");
        let bytes = match std::fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Self::default()),
            Err(error) => return Err(unusable(&path, &error)),
        };
        serde_json::from_slice(&bytes).map_err(|error| {
            let shown = path.display();
            Failure::precondition(text!(
                "{shown}: rusak ({error}); hapus berkas itu untuk memainkan dari awal",
                "{shown}: broken ({error}); remove it to play from the start"
            ))
        })
    }

    pub(super) fn write(&self, directory: &Path) -> Result<(), Failure> {
        write_json(&directory.join("progress.json"), self)
    }

    /// Sets the number of ballots; `None` keeps the current number. The number cannot change once the contests are
    /// loaded.
    pub(super) fn with_ballots(self, ballots: Option<u8>) -> Result<Self, Failure> {
        let five_ballots = ballots.map_or(self.five_ballots, |count| count == 5);
        if self.loaded && five_ballots != self.five_ballots {
            return Err(Failure::precondition(text!(
                "klaster di direktori ini memakai jumlah surat suara lain; pilih --dir lain",
                "the cluster in this directory has another number of ballots; choose another --dir"
            )));
        }
        Ok(Self { five_ballots, ..self })
    }

    /// Prepares to submit the real results in `data`, or synthetic forms if `data` is `None`. Returns the number of
    /// stations: `stations` if given, else the previous run's number, else `default`. Fails if that number is lower
    /// than in the previous run, or if real and synthetic forms would be mixed in one cluster.
    pub(super) fn begin(
        &mut self,
        stations: Option<u64>,
        default: u64,
        data: Option<&Path>,
    ) -> Result<u64, Failure> {
        let other = match (&self.data, data) {
            (Some(had), Some(wanted)) => had != wanted,
            (Some(_), None) => true,
            (None, Some(_)) => self.loaded,
            (None, None) => false,
        };
        if other {
            return Err(Failure::precondition(text!(
                "klaster di direktori ini berisi penghitungan lain; pilih --dir lain",
                "the cluster in this directory holds another count; choose another --dir"
            )));
        }
        let had = self.stations;
        let wanted = stations.unwrap_or(if had > 0 { had } else { default });
        if wanted < had {
            return Err(Failure::precondition(text!(
                "klaster di direktori ini sudah memuat {had} TPS; pakai --stations {had} atau lebih, atau --dir lain",
                "the cluster in this directory has {had} stations; use --stations {had} or more, or another --dir"
            )));
        }
        // The order of the forms depends on the number of stations and on `staggered`. If the order changes, start
        // again from the first form. Resending a form is harmless.
        if wanted > had || (!self.staggered && self.played < had) {
            self.played = 0;
        }
        self.staggered = true;
        self.data = data.map(Path::to_path_buf);
        Ok(wanted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn resumed_demo_cannot_lower_its_station_count() {
        let directory = tempfile::tempdir().unwrap();
        let mut progress = Progress::read(directory.path()).unwrap();
        assert_eq!(progress, Progress::default());
        assert_eq!(progress.begin(None, 100, None).unwrap(), 100);
        progress.loaded = true;
        progress.stations = 100;
        progress.played = 40;
        progress.write(directory.path()).unwrap();
        let mut again = Progress::read(directory.path()).unwrap();
        assert_eq!(again, progress);
        assert_eq!(again.begin(None, 50, None).unwrap(), 100);
        assert!(again.begin(Some(99), 50, None).is_err());
        assert_eq!(again.played, 40);
        assert_eq!((again.begin(Some(200), 50, None).unwrap(), again.played), (200, 0));
        let mut earlier: Progress =
            serde_json::from_str(r#"{"loaded":true,"stations":100,"played":40,"data":null}"#).unwrap();
        assert_eq!((earlier.begin(None, 50, None).unwrap(), earlier.played), (100, 0));
    }

    #[test]
    fn real_and_synthetic_rows_cannot_be_mixed() {
        let mut synthetic = Progress { loaded: true, ..Progress::default() };
        assert!(synthetic.begin(None, 5, Some(Path::new("/data"))).is_err());
        let mut real = Progress::default();
        real.begin(None, 5, Some(Path::new("/data"))).unwrap();
        assert!(real.clone().begin(None, 5, None).is_err());
        assert!(real.clone().begin(None, 5, Some(Path::new("/other"))).is_err());
        assert!(real.begin(None, 5, Some(Path::new("/data"))).is_ok());
    }
}
