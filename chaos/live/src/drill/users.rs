//! The users that the drill simulates: officers (online and by SMS), an SMS gateway, readers at an edge node, a witness
//! and a verifier.
//!
//! Invariant: when a user finds a violation, the drill reports it, counts it and continues. One run can thus show
//! several faults.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::time::UNIX_EPOCH;

use api_contract::dto::form::Votes;
use api_contract::dto::stations::TallyPage;
use jiff::Timestamp;
use kit::node::{ADMIN, Guest, PASSWORD};
use kit::wait::{PATIENCE, poll};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use uuid::Uuid;

use super::phone::{Phone, Sheet};
use crate::fleet::Fleet;
use crate::log::outsiders::Witness;
use crate::runner::Stage;
use crate::sms::channels::Provider;
use crate::sms::gateway::Gateway;
use crate::{RunError, country, harness, officers, operator, require, say, violation};

/// Number of stations in the sample country. The background load writes only to the first few hundred.
pub(super) const STATIONS: u64 = 600;
const GATEWAY: &str = "gerbang";
const PHONE: u64 = 34_567_890;

pub(super) struct Users {
    sheet: Sheet,
    phone: Phone,
    witness: Witness,
    /// Printed credentials of officers who have not signed in yet.
    unused: Vec<Sheet>,
    /// Stations that have no form yet. The background load never writes to them.
    stations: Range<u64>,
    /// Stations for which these users submitted a form that was accepted.
    reported: Vec<String>,
    /// The station code and the send time of an SMS that dates from the rehearsal. The drill delivers this SMS after
    /// each runbook and expects a rejection.
    practice: (String, u64),
    photos: Vec<String>,
    lost_photos: BTreeSet<String>,
    /// The number of lost photos that each recovery or restore reported, or `None` if it reported no number. An entry
    /// is removed when the drill checks it.
    announced: Vec<Option<u64>>,
    edge: Option<usize>,
    /// The learner that takes the phones' photos.
    upload_node: Option<usize>,
    /// The station that had a revote, if any. When this is set, the drill has also disqualified one option of the
    /// contest.
    repeated: Option<String>,
}

fn now_ms() -> u64 {
    UNIX_EPOCH.elapsed().map_or(0, tally::units::millis)
}

/// Reports the violations among the results, and returns their number.
fn report_violations<const N: usize>(results: [(&str, Result<(), RunError>); N]) -> Result<u64, RunError> {
    let mut count = 0;
    for (user, result) in results {
        if let Err(RunError::Violation(detail)) = result {
            say(&format!("VIOLATION for {user}: {detail}"));
            count += 1;
        } else {
            result?;
        }
    }
    Ok(count)
}

/// Runs a command as the first administrator.
async fn as_admin(fleet: &Fleet, args: &[&str]) -> Result<(), RunError> {
    let password = fleet.folder().join("admin.password");
    kit::write_file(&password, PASSWORD).map_err(harness)?;
    let mut command = kit::command::rakit(fleet.rakit(), args);
    command.args(["--reason", "gladi", "--username", ADMIN, "--endpoint", &fleet.spec(0)?.officer]);
    command.arg("--password-file").arg(password).arg("--ca").arg(fleet.authority());
    operator::succeed(&mut command, &args.join(" ")).await.map(drop)
}

/// Posts an SMS to the gateway until the gateway answers it.
async fn deliver(provider: &Provider, text: &str, sent_ms: u64) -> Result<String, RunError> {
    let id = Uuid::new_v4().to_string();
    let sent_at = Timestamp::from_millisecond(sent_ms.cast_signed()).map_err(harness)?;
    let answer = poll(PATIENCE, async || provider.post(&id, PHONE, text, sent_at).await.transpose()).await;
    answer.ok_or_else(|| violation("an SMS gets no answer"))?
}

impl Users {
    /// Issues the officers' printed codes, registers the witness, runs a rehearsal, and amends the contest.
    pub(super) async fn prepare(stage: &mut Stage<'_>, runbooks: usize) -> Result<Self, RunError> {
        let Stage { fleet, officers: admin, record, .. } = stage;
        let gateway = json!({"username": GATEWAY, "password": PASSWORD, "role": "sms_gateway", "scope": "0"});
        operator::post::<Value>(admin, "/api/v1/master/accounts", &json!({"accounts": [gateway]})).await?;
        let mut unused = Vec::new();
        for number in 0..=runbooks {
            unused.push(Sheet::issue(admin, format!("kpps.{number}")).await?);
        }
        let sheet = Sheet::issue(admin, "kpps".to_owned()).await?;
        let phone = sheet.sign_in(&fleet.officers(0)).await?;
        let witness = Witness::register(fleet, "saksi.example").await?;

        as_admin(fleet, &["rehearsal", "begin"]).await?;
        let practice = (country::station(officers::STATIONS), now_ms());
        phone.report(&fleet.officers(0), &fleet.officers(0), &practice.0, record.next_form()).await?;
        as_admin(fleet, &["rehearsal", "end", "--yes"]).await?;
        let file = fleet.folder().join("contests.json");
        kit::write_file(
            &file,
            &kit::country::contests_json().to_string().replace("PASANGAN 1", "PASANGAN SATU"),
        )
        .map_err(harness)?;
        as_admin(fleet, &["import", "contests", &file.display().to_string(), "--corrections"]).await?;

        let (stations, lost_photos) = (officers::STATIONS + 1..STATIONS, BTreeSet::new());
        let (reported, photos, announced) = (Vec::new(), Vec::new(), Vec::new());
        let mut users = Self {
            sheet,
            phone,
            witness,
            unused,
            stations,
            reported,
            practice,
            photos,
            lost_photos,
            announced,
            edge: None,
            upload_node: None,
            repeated: None,
        };
        users.keep_non_voters(fleet).await?;
        Ok(users)
    }

    /// Imports a revote for one station, and disqualifies the candidate with ballot number 3.
    pub(super) async fn decide(&mut self, fleet: &Fleet) -> Result<(), RunError> {
        let (file, station) = (fleet.folder().join("psu.csv"), self.next_station()?);
        for row in ["60,50,40,", "40,50,30,PSU"] {
            let text = format!("kode_tps,suara_p1,suara_p2,suara_p3,psu\n{station},{row}\n");
            kit::write_file(&file, &text).map_err(harness)?;
            let file = file.display().to_string();
            as_admin(fleet, &["import", "tallies", &file, "--contest", country::CONTEST, "--corrections"])
                .await?;
        }
        self.repeated = Some(station);
        as_admin(fleet, &["contests", "disqualify", country::CONTEST, "--number", "3"]).await
    }

    /// Adds an edge and an upload node, unless the previous ones are still members.
    pub(super) async fn keep_non_voters(&mut self, fleet: &mut Fleet) -> Result<(), RunError> {
        for (place, edge) in [(&mut self.edge, true), (&mut self.upload_node, false)] {
            if place.is_none_or(|place| !fleet.members().contains(&place)) {
                *place = Some(fleet.join_and_start(&Guest { edge, ..Guest::default() }).await?.0);
            }
        }
        Ok(())
    }

    pub(super) fn lose_newest_photo(&mut self, data: &Path) -> Result<(), RunError> {
        let photo = self.photos.last().ok_or_else(|| RunError::TooLittle("there is no photo".to_owned()))?;
        self.lost_photos.insert(photo.clone());
        std::fs::remove_file(data.join("blobs").join(photo.get(..3).unwrap_or_default()).join(photo))
            .map_err(harness)
    }

    pub(super) fn lose_all_photos(&mut self) {
        self.lost_photos.extend(self.photos.iter().cloned());
    }

    pub(super) fn begin_epoch(&mut self, photos_lost: Option<u64>) {
        self.announced.push(photos_lost);
    }

    fn next_station(&mut self) -> Result<String, RunError> {
        self.stations.next().map(country::station).ok_or_else(|| harness("no station is left"))
    }

    /// Each officer sends a form. Returns the number of violations.
    pub(super) async fn send_forms(&mut self, stage: &Stage<'_>) -> Result<u64, RunError> {
        let fleet = &stage.fleet;
        let provider = Provider::create(fleet, fleet.spare_port())?;
        // Restart the gateway with the nodes' new addresses, as an operator would. It keeps its account and journal.
        let gateway = Gateway::start(fleet, GATEWAY, &provider.flags())?;
        let (by_app, typed) = (self.next_station()?, self.next_station()?);
        let late = deliver(&provider, &self.sheet.typed(&self.practice.0), self.practice.1).await?;
        let results = [
            ("a phone that is signed in", self.report(stage, false).await),
            ("an officer with an unused sheet", self.report(stage, true).await),
            ("the app's SMS", self.send(&provider, &self.phone.message(&by_app, now_ms())?, by_app).await),
            ("a typed SMS", self.send(&provider, &self.sheet.typed(&typed), typed).await),
            ("a late practice SMS", require(late.starts_with("DITOLAK"), || late.clone())),
            ("the gateway", gateway.stop().await),
        ];
        report_violations(results)
    }

    async fn report(&mut self, stage: &Stage<'_>, is_new: bool) -> Result<(), RunError> {
        let (client, station) = (stage.fleet.officers(0), self.next_station()?);
        let new = match self.unused.pop_if(|_| is_new) {
            Some(sheet) => Some(sheet.sign_in(&client).await?),
            None => None,
        };
        // After a disaster there is no upload node until the cluster is filled up. The app then uses any node.
        let uploads = match self.upload_node.filter(|place| stage.fleet.members().contains(place)) {
            Some(place) => stage.fleet.officer_at(place)?,
            None => stage.fleet.officers(0),
        };
        let phone = new.as_ref().unwrap_or(&self.phone);
        self.photos.push(phone.report(&client, &uploads, &station, stage.record.next_form()).await?);
        self.reported.push(station);
        Ok(())
    }

    async fn send(&mut self, provider: &Provider, text: &str, station: String) -> Result<(), RunError> {
        let answer = deliver(provider, text, now_ms()).await?;
        require(answer.starts_with("DITERIMA"), || answer.clone())?;
        self.reported.push(station);
        Ok(())
    }

    /// Runs the checks that readers, the witness and the verifier make on the published data. Returns the number of
    /// violations.
    pub(super) async fn check_public(&mut self, stage: &Stage<'_>) -> Result<u64, RunError> {
        let fleet = &stage.fleet;
        let edge = &fleet.spec(self.edge.ok_or_else(|| harness("no edge"))?)?.public;
        let results = [
            ("a reader", self.read(fleet).await),
            (
                "the witness or the verifier",
                audit(fleet, &self.witness, edge, !self.announced.is_empty()).await,
            ),
            ("the operator", self.count_lost_photos(fleet).await),
        ];
        report_violations(results)
    }

    async fn read(&self, fleet: &Fleet) -> Result<(), RunError> {
        let http = fleet.http(PATIENCE)?;
        for place in fleet.members() {
            let (base, id) = (&fleet.spec(place)?.public, fleet.id(place));
            let get = async |path: String| {
                http.get(format!("{base}/api/v1/{path}")).send().await.map_err(violation)
            };
            let reported = self.reported.iter().map(|station| (station, 1));
            for (station, revision) in reported.chain([(&self.practice.0, 0)]) {
                let page =
                    get(format!("stations/{station}/{}?consistency=linearizable", country::CONTEST)).await?;
                let page: Value = page.json().await.map_err(violation)?;
                let holds = page.get("revision") == Some(&json!(revision));
                require(holds, || format!("node {id}: station {station} is not at revision {revision}"))?;
            }
            if let Some(station) = &self.repeated {
                let page = get(format!("stations/{station}/{}", country::CONTEST)).await?;
                let page: TallyPage = page.json().await.map_err(violation)?;
                let marks = (page.count_kind.as_deref(), page.counted_votes.as_ref().map(Votes::sum));
                require(marks == (Some("revote"), Some(90)), || {
                    format!("node {id}: station {station} has {marks:?}")
                })?;
            }
            for photo in &self.photos {
                let response = get(format!("attachments/{photo}")).await?;
                let status = response.status();
                let is_whole = hex(&Sha256::digest(response.bytes().await.map_err(violation)?)) == *photo;
                let holds = if self.lost_photos.contains(photo) { status == 404 } else { is_whole };
                require(holds, || format!("node {id}: photo {photo} answers {status}"))?;
            }
        }
        Ok(())
    }

    async fn count_lost_photos(&mut self, fleet: &Fleet) -> Result<(), RunError> {
        let count = tally::units::to_u64(self.lost_photos.len());
        let announced = self.announced.pop().unwrap_or(Some(count));
        require(announced == Some(count), || {
            format!("{count} photos are lost, and {announced:?} were announced")
        })?;
        let ended = fleet.run_command(&["attachments", "lost"]).await?;
        let listed = ended.stdout.lines().filter_map(|line| line.split(' ').next());
        let holds = listed.eq(&self.lost_photos) && ended.code == if count > 0 { 3 } else { 0 };
        require(holds, || format!("{count} photos are lost: {ended:?}"))
    }
}

/// Fetches the transparency log's current key list from the leader. With these keys, the witness must cosign the log
/// that the edge serves, and the verifier must accept that log.
async fn audit(fleet: &Fleet, witness: &Witness, edge: &str, is_new_log: bool) -> Result<(), RunError> {
    let (http, keys) = (fleet.http(PATIENCE)?, fleet.folder().join("keys"));
    let voter = fleet.spec(fleet.require_leader().await?)?;
    let mut last = Ok(());
    // Retry, because the key list is updated with a short delay after a change of voters.
    let attempt = async || {
        let published =
            http.get(format!("{}/log/keys", voter.public)).send().await.ok()?.text().await.ok()?;
        kit::write_file(&keys, &published).ok()?;
        let mut round = witness.command(fleet);
        round
            .args(["--once", "--url", edge, "--officer", &voter.officer])
            .args(is_new_log.then_some("--accept-new-log"));
        last =
            operator::succeed(round.arg("--ca").arg(fleet.authority()).arg("--keys").arg(&keys), "a round")
                .await
                .map(drop);
        last.as_ref().ok()?;
        // The verifier fails until the edge's files include the last forms, so this step is retried too.
        let mut verify =
            kit::command::rakit(fleet.rakit(), ["verify", "results", edge, "--strict", "--keys"]);
        last = operator::succeed(verify.arg(&keys), "a recount").await.map(drop);
        last.is_ok().then_some(())
    };
    poll(PATIENCE, attempt)
        .await
        .ok_or_else(|| last.err().unwrap_or_else(|| violation("no key list is served")))
}
