//! `rakit recover apply`: creates a single-node cluster from the best survivor's data.
//!
//! The certificates in the settings determine the node's identity:
//! - With the old certificate authority, the node keeps its id. A voter reuses its certificate. An edge needs a new
//!   voter certificate.
//! - With a new authority, the cluster takes its identifier from it. Use one if the old key is lost or compromised.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::Args;
use cluster::{Clock as _, SystemClock};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::settings::{self, Settings};
use node_setup::text;
use node_setup::tls::NodeTls;
use node_setup::tls::identity::NodeName;
use serde_json::json;
use store::restore::{EpochPlan, NODE_LEAP, Survivor, SurvivorReport};
use store::{LogId, RocksDisk};
use tally::epoch::{EpochCause, EpochRecord, Omissions};
use tally::ids::{NodeId, hex};

use super::assessment::{RecoveryAssessment, assess, known, shown};
use super::backups::{self, Backups};
use super::bad_entries::{self, EntryLimit, Selection};
use super::plan::{cost, majority_lives, may_be_lost_after, none_is_sound};
use crate::cli::restore::{count_lost_attachments, lost_attachments_line, member, sessions_line};
use crate::data;
use node_backup::attachment_files::carry_over;

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    /// Data directory to recover from; it is only read
    /// | Direktori data sumber pemulihan; hanya dibaca
    #[arg(long, value_name = "DIR")]
    from: PathBuf,
    /// Data directory of another survivor; may be repeated
    /// | Direktori data simpul lain yang selamat; boleh berulang
    #[arg(long, value_name = "DIR")]
    survivor: Vec<PathBuf>,
    /// Number of a permanently lost voter; name all of them
    /// | Nomor pemilih yang dilepas untuk selamanya; semua harus disebut
    #[arg(long, value_name = "ID")]
    unreachable: Vec<u64>,
    /// Name of the cluster, typed to confirm
    /// | Nama klaster, diketik sebagai konfirmasi
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Settings of the node; its data directory must be empty
    /// | Pengaturan simpul itu; direktori datanya harus kosong
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// End every session and SMS secret, after a break-in; officers then need new codes
    /// | Mengakhiri semua sesi dan rahasia SMS, setelah pembobolan; petugas lalu perlu kode baru
    #[arg(long)]
    end_sessions: bool,
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    limit: EntryLimit,
    #[command(flatten)]
    backups: Backups,
}

pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let directories: Vec<PathBuf> =
        std::iter::once(&arguments.from).chain(&arguments.survivor).cloned().collect();
    let mut assessment = assess(&directories)?;
    let selected = assessment.best().map(|best| arguments.selection.resolve(best)).transpose()?;
    let (last, omitted): (LogId, Omissions) = selected.unwrap_or_default();
    let is_trial_needed =
        !omitted.skipped.is_empty() || (assessment.plan.majority_lives && omitted == Omissions::default());
    let bad = if is_trial_needed { bad_entries::find(&assessment, arguments.limit)? } else { Vec::new() };
    bad_entries::refuse_healthy(&omitted.skipped, &bad)?;
    // A majority that stops at an entry is of no use.
    assessment.plan.majority_lives &= omitted == Omissions::default() && bad.is_empty();
    assessment.plan.acknowledged_may_be_lost |= omitted.dropped_through.is_some();
    assessment.plan.kept = last;
    let survivor = choose_survivor(arguments, &directories, &assessment)?;
    let report = survivor.report();
    check_confirmation(arguments, report, &assessment)?;
    if let Some(newer) = arguments.backups.best(report)?.filter(|backup| backup.ahead > 0) {
        let verdict = backups::verdict(Some(&newer));
        return Err(Failure::precondition(text!(
            "{verdict}; --without-backups merelakan entri itu",
            "{verdict}; --without-backups gives those entries up"
        )));
    }
    let settings = settings::load(&arguments.config, &[])?;
    let name = NodeTls::load(&settings.tls)?.name;
    check_certificate(&name, report)?;
    let succession = succession(&settings, name, report, &assessment, omitted, arguments.end_sessions)?;
    let disk = RocksDisk::new(&settings.node.data);
    let made = store::restore::recover(&disk, survivor, &succession, arguments.limit.work_max());
    let made = made.map_err(|error| data::refused(&error))?;
    let photos = carry_over_all(&directories, &settings.node.data)?;
    let attachments_lost = count_lost_attachments(&settings.node.data)?;
    let rejoin: BTreeSet<u64> =
        assessment.reports().map(|report| report.identity.node).filter(|node| *node != name.node.0).collect();
    let (epoch, index) = (succession.identity.epoch, made.position.index);
    let first_skipped = succession.record.omitted.skipped.first().copied();
    let value = json!({
        "cluster": hex(&name.cluster), "name": succession.name, "epoch": epoch, "node": name.node.0,
        "index": index, "term": made.position.term, "forms": made.sums.forms,
        "content_hash": hex(&made.sums.content.to_be_bytes()), "photos": photos,
        "photos_lost": attachments_lost,
        "kept_through": assessment.plan.kept.index,
        "may_be_lost_after": may_be_lost_after(&assessment.plan, first_skipped),
        "histories_differ": assessment.plan.histories_differ,
        "given_up": assessment.plan.missing, "must_rejoin": rejoin,
        "skipped": succession.record.omitted.skipped, "dropped_through": succession.record.omitted.dropped_through,
    });
    output.answer(&value, || {
        let config = shown(&arguments.config);
        let mut lines = cost(&assessment.plan, first_skipped);
        lines.push('\n');
        for index in &succession.record.omitted.skipped {
            lines += &text!(
                "DILEWATI: entri {index}, beserta tanda terimanya jika ada\n",
                "SKIPPED: entry {index}, with its receipts if it has any\n"
            );
        }
        lines += &lost_attachments_line(attachments_lost);
        lines += &sessions_line(arguments.end_sessions);
        lines.push_str(&text!(
            "klaster dengan satu simpul, epoch {epoch}, mulai dari indeks {index}; sekarang jalankan: rakit serve --config {config}",
            "a cluster of one node, epoch {epoch}, from index {index} on; now run: rakit serve --config {config}"
        ));
        for node in &rejoin {
            lines.push('\n');
            lines.push_str(&text!(
                "simpul {node}: jalankan rakit join --again; datanya disisihkan, dan ia mendapat nomor baru",
                "node {node}: run rakit join --again; that sets its data aside, and it gets a new number"
            ));
        }
        lines
    });
    Ok(())
}

/// Links or copies the attachments of all survivors into `data`, because neither the state nor the log holds them.
fn carry_over_all(directories: &[PathBuf], data: &Path) -> Result<u64, Failure> {
    let mut photos = 0_u64;
    for old in directories {
        let taken = carry_over(old, data).map_err(|error| {
            let (old, data) = (shown(old), shown(data));
            Failure::failed(text!(
                "datanya jadi, tetapi foto dari {old} belum ikut semua ({error}); salin {old}/blobs ke {data}/blobs sebelum simpul dijalankan",
                "the data is made, but not all photos of {old} came along ({error}); copy {old}/blobs to {data}/blobs before the node is started"
            ))
        })?;
        photos += taken;
    }
    Ok(photos)
}

/// The surviving node to recover from. Fails unless `--from` is the directory that the plan ranks best.
fn choose_survivor<'a>(
    arguments: &Arguments,
    directories: &[PathBuf],
    assessment: &'a RecoveryAssessment,
) -> Result<&'a Survivor<RocksDisk>, Failure> {
    if assessment.plan.majority_lives {
        return Err(majority_lives(assessment));
    }
    let best =
        assessment.plan.best.and_then(|place| directories.get(place).zip(assessment.survivors.get(place)));
    let (directory, survivor) = best.ok_or_else(|| none_is_sound(assessment))?;
    if *directory != arguments.from {
        let (from, best) = (shown(&arguments.from), shown(directory));
        return Err(Failure::precondition(text!(
            "{from} bukan yang terbaik; lanjutkan dari {best}",
            "{from} is not the best; go on from {best}"
        )));
    }
    Ok(survivor)
}

/// Checks that the operator typed the cluster's name and the id of every permanently lost voter.
fn check_confirmation(
    arguments: &Arguments,
    report: &SurvivorReport,
    assessment: &RecoveryAssessment,
) -> Result<(), Failure> {
    if arguments.name != report.name {
        let name = &report.name;
        return Err(Failure::usage(text!(
            "--name harus nama klaster ini: \"{name}\"",
            "--name must be the name of this cluster: \"{name}\""
        )));
    }
    let typed: BTreeSet<u64> = arguments.unreachable.iter().copied().collect();
    if typed != assessment.plan.missing {
        let missing = assessment.plan.missing.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        return Err(Failure::usage(text!(
            "--unreachable harus menyebut semua pemilih yang hilang, dan hanya itu: {missing}",
            "--unreachable must name all voters that are gone, and only these: {missing}"
        )));
    }
    Ok(())
}

/// Checks that the certificate belongs to a voter. A certificate from the old certificate authority must also carry the
/// id of the surviving node.
fn check_certificate(name: &NodeName, report: &SurvivorReport) -> Result<(), Failure> {
    let node = report.identity.node;
    if name.edge {
        return Err(Failure::precondition(text!(
            "sertifikatnya untuk simpul tepi; terbitkan sertifikat pemilih: rakit ca issue --node {node}",
            "the certificate is an edge's; issue one of a voter: rakit ca issue --node {node}"
        )));
    }
    if name.cluster == report.identity.cluster && name.node.0 != node {
        let other = name.node.0;
        return Err(Failure::precondition(text!(
            "sertifikatnya untuk simpul {other}, datanya dari simpul {node}",
            "the certificate is of node {other}, the data of node {node}"
        )));
    }
    Ok(())
}

fn succession(
    settings: &Settings,
    name: NodeName,
    report: &SurvivorReport,
    assessment: &RecoveryAssessment,
    omitted: Omissions,
    end_sessions: bool,
) -> Result<EpochPlan, Failure> {
    let identity = data::identity(name, report.identity.epoch.saturating_add(1))?;
    let membership = cluster::recovery::first_membership(&[member(settings, &identity)]);
    let members = known(report)?.members;
    let highest = members.keys().max().copied().unwrap_or_default().max(name.node.0).saturating_add(1);
    Ok(EpochPlan {
        identity,
        end_sessions,
        disabled: Vec::new(),
        withdrawals: Vec::new(),
        name: report.name.clone(),
        next_node: NodeId(report.next_node.0.max(highest).saturating_add(NODE_LEAP)),
        membership: membership.map_err(Failure::failed)?,
        record: EpochRecord {
            cause: EpochCause::Recovered,
            at: SystemClock.now(),
            cluster: report.identity.cluster,
            epoch: report.identity.epoch,
            node: NodeId(report.identity.node),
            index: assessment.plan.kept.index,
            term: assessment.plan.kept.term,
            committed: assessment.plan.committed.index,
            hash: report.hash,
            given_up: assessment.plan.missing.iter().copied().map(NodeId).collect(),
            omitted,
        },
    })
}
