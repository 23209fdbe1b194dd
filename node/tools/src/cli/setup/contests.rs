//! Stores the contests of `rakit setup`: corrects the open ones, or closes them and opens a new vote.
//!
//! Invariant: a contest is closed before the new list changes a station, so its pages keep their register.

use api_contract::dto::amendments::{AMENDMENTS_MAX, AmendmentEntry};
use api_contract::dto::contests::Contest;
use api_contract::dto::master::Defined;
use api_loading::commands;
use clap::Args;
use indicatif::ProgressBar;
use node_client::client::Client;
use node_client::output::Output;
use node_import::amend::Amender;
use node_import::candidates::named_values;
use node_import::contest_corrections::OptionKey;
use node_import::contest_plan::ContestPlan;
use node_import::contests::{self, Spool};
use node_import::vote::coverage::{self, Claim};
use node_import::vote::stations::{self, Difference};
use node_import::vote::{self, Intent, Vote};
use node_import::writer::Writer;
use node_setup::failure::Failure;
use node_setup::text;
use tally::contest::LEFT_OUT_MAX;
use tally::region::{RegionCode, StationCode};

use super::files::{Ballot, Election};
use crate::cli::import::CorrectionFlags;
use crate::data::encode_contest;

/// The public reasons of changes for which the operator has given none.
const NEW_VOTE: &str = "Pemungutan suara baru";
const STATION_LIST: &str = "Sesuai daftar TPS";
const CHOICE: &str = "Pilihan penyelenggara";

#[derive(Debug, Args)]
pub(super) struct Flags {
    /// whole: villages without a station have none; part: the list is a sample. Default: by its villages
    /// | whole: desa tanpa TPS memang tidak punya; part: daftar ini sampel. Bawaan: menurut desanya
    #[arg(long, value_name = "WHICH")]
    coverage: Option<Claim>,
    /// Officers send only votes, invalid votes and a photo; =false returns to the whole form
    /// | Petugas hanya mengirim suara, suara tidak sah, dan foto; =false kembali ke formulir lengkap
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    short_form: Option<bool>,
    /// Show results only to the back office, until `rakit count open`
    /// | Menampilkan hasil hanya kepada meja petugas, sampai `rakit count open`
    #[arg(long)]
    private: bool,
    /// With other candidates or a later day: close the stored contest, and open one without votes
    /// | Bila calonnya lain atau harinya lebih akhir: menutup kontes tersimpan, dan membuka kontes tanpa suara
    #[arg(long, conflicts_with_all = ["votes_follow", "mistyped_day"])]
    new_vote: bool,
    #[command(flatten)]
    correction: CorrectionFlags,
}

impl Flags {
    /// The flags that stand for a clerk's choices.
    pub(super) fn chosen(upload: &commands::Election) -> Self {
        Self {
            coverage: upload.is_whole.map(|is_whole| if is_whole { Claim::Whole } else { Claim::Part }),
            short_form: upload.short_form,
            private: upload.is_private,
            new_vote: upload.difference == commands::Difference::NewVote,
            correction: CorrectionFlags::chosen(upload.difference, &upload.reason),
        }
    }
}

/// The date in Indonesia's easternmost zone, where each day begins first.
pub(super) fn today() -> jiff::civil::Date {
    jiff::tz::offset(9).to_datetime(jiff::Timestamp::now()).date()
}

/// What a run does to the contests.
pub(super) struct Changes<'a> {
    client: &'a Client,
    flags: &'a Flags,
    /// One for each ballot.
    votes: Vec<Vote>,
    stations: Difference,
    /// The open contests with real forms in the region, except those that this run closes.
    counting: Vec<tally::contest::Contest>,
}

impl<'a> Changes<'a> {
    /// Compares the ballots with the cluster, and gives each the identifier of its contest. Stores nothing.
    pub(super) async fn plan(
        client: &'a Client,
        flags: &'a Flags,
        election: &mut Election,
    ) -> Result<Self, Failure> {
        let intent = Intent { corrections: flags.correction.requested(), is_new_vote: flags.new_vote };
        let area = election.area.code;
        let stations = stations::compare(client, area, &election.stations.codes()).await?;
        let mut changes = Self { client, flags, votes: Vec::new(), stations, counting: Vec::new() };
        for Ballot { contest, profiles, .. } in
            std::iter::once(&mut election.ballot).chain(&mut election.governor)
        {
            let first_id = contest.id.clone();
            let vote = vote::find(client, contest, intent).await?;
            profiles.rename_contest(&first_id, &contest.id);
            if vote == Vote::Stored {
                changes.compare(contest).await?;
            }
            changes.votes.push(vote);
        }
        let becomes_private = flags.private && !client.status().await?.value.private;
        for entry in contests::catalog(client).await? {
            let is_near =
                RegionCode::parse(&entry.region).is_some_and(|own| own.contains(area) || area.contains(own));
            let is_closing = changes.closed().any(|id| id == entry.id);
            if (is_near || becomes_private) && !is_closing && vote::has_real_forms(client, &entry.id).await? {
                if becomes_private {
                    let id = &entry.id;
                    return Err(Failure::precondition(text!(
                        "--private: formulir {id} sudah terbuka untuk umum; tutup dahulu kontes itu. Tidak ada yang disimpan",
                        "--private: the forms of {id} are public already; close that contest first. Nothing was stored"
                    )));
                }
                changes.counting.push(contests::stored(client, &entry.id).await?);
            }
        }
        Ok(changes)
    }

    /// The contests that a new vote follows.
    pub(super) fn closed(&self) -> impl Iterator<Item = &str> {
        self.votes.iter().filter_map(|vote| if let Vote::After(id) = vote { Some(id.as_str()) } else { None })
    }

    /// The contests that go on with real forms, and are not among the ballots.
    fn other_counts(&self, election: &Election) -> Vec<&tally::contest::Contest> {
        let is_listed = |id: &str| election.ballots().any(|ballot| ballot.contest.id == id);
        self.counting.iter().filter(|other| !is_listed(other.id.as_str())).collect()
    }

    pub(super) fn has_other_counts(&self, election: &Election) -> bool {
        !self.other_counts(election).is_empty()
    }

    /// Whether the list replaces the region's stations: it is a new vote's, and no count goes on there.
    fn replaces_stations(&self) -> bool {
        self.closed().next().is_some() && self.counting.is_empty()
    }

    async fn compare(&self, contest: &Contest) -> Result<ContestPlan<'a>, Failure> {
        let mut spool = Spool::new(encode_contest)?;
        spool.push(&named_values(contest))?;
        ContestPlan::of(self.client, &spool, OptionKey::Number, self.flags.correction.requested()).await
    }

    /// Sends amendments with the operator's reason, or else with `reason`.
    async fn amend(&self, reason: &str, amendments: Vec<AmendmentEntry>) -> Result<Defined, Failure> {
        let reason = self.flags.correction.requested().map_or(reason, |corrections| corrections.reason);
        let mut defined = Defined::default();
        for part in amendments.chunks(AMENDMENTS_MAX) {
            defined.add(Amender::new(self.client, reason).send(part.to_vec()).await?);
        }
        Ok(defined)
    }

    /// Closes the contests that a new vote follows, and gives the region the stations of its list. Returns whether withdrawn
    /// stations are back.
    pub(super) async fn close(&self, output: &Output) -> Result<bool, Failure> {
        self.amend(NEW_VOTE, self.closed().map(|id| vote::closing(id, None)).collect()).await?;
        // This comes after the closing, whose forms were public, and before a new contest can get a form.
        self.amend(CHOICE, self.flags.private.then_some(AmendmentEntry::KeepPrivate).into_iter().collect())
            .await?;
        if !self.replaces_stations() {
            return Ok(false);
        }
        let Difference { unlisted, withdrawn, .. } = &self.stations;
        let withdraw = |code: &StationCode| AmendmentEntry::WithdrawStation {
            station: code.to_string(),
            merged_into: None,
        };
        let restore = |code: &StationCode| AmendmentEntry::RestoreStation { station: code.to_string() };
        self.amend(
            STATION_LIST,
            unlisted.iter().map(withdraw).chain(withdrawn.iter().map(restore)).collect(),
        )
        .await?;
        if let Some(first) = unlisted.first() {
            let count = unlisted.len();
            output.note(&text!(
                "TPS yang ditarik karena tidak ada dalam daftar: {count}, antara lain {first}",
                "stations withdrawn because the list lacks them: {count}, such as {first}"
            ));
        }
        Ok(!withdrawn.is_empty())
    }

    /// Stores the contests with what they cover. The register must be stored.
    pub(super) async fn store(
        &self,
        election: &Election,
        bar: &ProgressBar,
        output: &Output,
    ) -> Result<Defined, Failure> {
        let mut defined = Defined::default();
        for (ballot, vote) in election.ballots().zip(&self.votes) {
            let extent =
                coverage::extent(self.client, ballot.electorate, election.area.code, self.flags.coverage)
                    .await?;
            let regions = vec![extent.region.to_string()];
            let placed = Contest { regions: regions.clone(), ..ballot.contest.clone() };
            let id = &placed.id;
            let mut amendments = Vec::new();
            if let Vote::After(closed) = vote {
                amendments.push(vote::closing(closed, Some(&placed)));
            } else {
                let plan = self.compare(if *vote == Vote::First { &placed } else { &ballot.contest }).await?;
                let mut sent = Defined::default();
                for writer in Writer::passes(self.client, false) {
                    sent = plan.send(writer, bar).await?;
                }
                defined.add(sent);
                for warning in &plan.warnings {
                    output.warn(warning);
                }
                let stored = Contest::of(&contests::stored(self.client, id).await?);
                // An operator who has listed several regions knows better.
                if stored.regions.len() == 1 && stored.regions != regions {
                    amendments
                        .push(AmendmentEntry::CorrectContest { definition: Contest { regions, ..stored } });
                }
            }
            amendments.push(AmendmentEntry::SetCoverage { contest: id.clone(), coverage: extent.coverage });
            defined.add(self.amend(STATION_LIST, amendments).await?);
            let form = |short_form| AmendmentEntry::SetShortForm { contest: id.clone(), short_form };
            defined.add(self.amend(CHOICE, self.flags.short_form.map(form).into_iter().collect()).await?);
            if matches!(vote, Vote::After(_)) && !self.replaces_stations() {
                let contest = contests::stored(self.client, id).await?;
                self.leave_out(&contest, &self.stations.unlisted, output).await?;
            }
            defined.add(ballot.profiles.store(self.client).await?);
        }
        for other in self.other_counts(election) {
            self.leave_out(other, &self.stations.new, output).await?;
        }
        let unlisted = self.stations.unlisted.len();
        if unlisted > 0 && self.closed().next().is_none() {
            output.warn(&text!(
                "{unlisted} TPS tersimpan di wilayah ini tidak ada dalam berkas; tarik TPS yang keliru dengan `rakit stations withdraw`",
                "the file lacks {unlisted} of the region's stored stations; withdraw a wrong one with `rakit stations withdraw`"
            ));
        }
        Ok(defined)
    }

    /// Leaves stations out of a contest, because they are on the list of another vote.
    async fn leave_out(
        &self,
        contest: &tally::contest::Contest,
        stations: &[StationCode],
        output: &Output,
    ) -> Result<(), Failure> {
        let id = contest.id;
        let entry = |code: &StationCode| AmendmentEntry::LeaveOutStation {
            contest: id.to_string(),
            station: code.to_string(),
        };
        let amendments: Vec<_> = stations.iter().filter(|code| contest.held_at(**code)).map(entry).collect();
        let count = amendments.len();
        if count > LEFT_OUT_MAX {
            output.warn(&text!(
                "{id} kini menunggu {count} TPS dari daftar lain; paling banyak {LEFT_OUT_MAX} dapat dikeluarkan",
                "{id} now waits for {count} stations of another list; at most {LEFT_OUT_MAX} can be left out"
            ));
        } else if count > 0 {
            self.amend(STATION_LIST, amendments).await?;
            output.warn(&text!(
                "TPS yang tidak ikut dalam {id}: {count}; masukkan dengan `rakit contests include {id} KODE`",
                "stations that take no part in {id}: {count}; take one in with `rakit contests include {id} CODE`"
            ));
        }
        Ok(())
    }
}
