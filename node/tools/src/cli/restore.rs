//! `rakit restore`: creates the data for a new cluster's nodes from a backup and its log.
//!
//! Invariant: nothing is created before every byte and row of the backup is verified. The new cluster has its own
//! identifier, authority and epoch, so no node of the old cluster can join it.

use std::path::{Path, PathBuf};

use clap::Args;
use cluster::{Clock as _, Member, MemberRole, SystemClock};
use node_client::output::Output;
use node_setup::blueprint::{Blueprint, PlannedNode};
use node_setup::context::ContextAccount;
use node_setup::failure::Failure;
use node_setup::messages::print_error;
use node_setup::{settings, sites, text};
use serde_json::json;
use store::restore::{EpochPlan, NODE_LEAP};
use store::{Identity, RocksDisk};
use tally::epoch::{EpochCause, EpochRecord, Omissions};
use tally::ids::{NodeId, hex};

use super::backup::PointArguments;
use super::init::next_steps;
use super::{deploy, revocations};
use crate::data;
use node_backup::{CheckedState, Place, Revocations, photo_files};
use node_setup::settings_copy::SettingsCopy;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Directory of backups, or an S3 address
    /// | Direktori cadangan, atau alamat S3
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    #[command(flatten)]
    point: PointArguments,
    /// Directory for the whole cluster: the authority and one directory per node
    /// | Direktori untuk seluruh klaster: otoritas dan satu direktori per simpul
    #[arg(long, value_name = "DIR")]
    cluster_dir: PathBuf,
    /// Name of the new cluster; default: the old name
    /// | Nama klaster baru; tanpa ini nama klaster lama
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Number of nodes; default: 3
    /// | Banyaknya simpul; bawaan: 3
    #[arg(long, value_name = "N")]
    nodes: Option<usize>,
    /// Then install one node on each --host from this Debian package, as rakit-deploy does
    /// | Lalu memasang satu simpul di setiap --host dari paket Debian ini, seperti rakit-deploy
    #[arg(long, value_name = "PACKAGE", requires = "host", conflicts_with_all = ["nodes", "base_port"])]
    deploy: Option<PathBuf>,
    /// Address of a node, repeated in node order; a single address puts all nodes on that machine; default: a drill on loopback
    /// | Alamat simpul, berulang sesuai urutan; satu alamat berarti semua di mesin itu; bawaan: latihan di loopback
    #[arg(long, value_name = "NAME|IP")]
    host: Vec<String>,
    /// Site of a node, repeated in node order; default: that of the old node at the same address
    /// | Lokasi simpul, berulang sesuai urutan; bawaan: lokasi simpul lama di alamat yang sama
    #[arg(long, value_name = "NAME", value_parser = sites::parse_name)]
    site: Vec<String>,
    /// First port: node i takes P+10i (public), +1 (officer), +2 (peer), +3 (ops)
    /// | Porta pertama: simpul i memakai P+10i (publik), +1 (petugas), +2 (antarsimpul), +3 (operator)
    #[arg(long, value_name = "P", default_value_t = 8080)]
    base_port: u16,
    /// The rakit.toml of an old node, whose settings the new nodes take over; default: those in the backup
    /// | rakit.toml sebuah simpul lama, yang pengaturannya dipakai simpul baru; bawaan: yang ada di cadangan
    #[arg(long, value_name = "FILE")]
    settings: Option<PathBuf>,
    /// Administrator for the new context.json
    /// | Administrator untuk context.json yang baru
    #[arg(long, value_name = "NAME", default_value = "admin")]
    admin: String,
    /// End every session and SMS secret, after a break-in; officers then need new codes
    /// | Mengakhiri semua sesi dan rahasia SMS, setelah pembobolan; petugas lalu perlu kode baru
    #[arg(long)]
    end_sessions: bool,
    #[command(flatten)]
    revocations: revocations::Flags,
    /// Name directories and nodes from node-0, as releases before 0.3.0 did
    /// | Menamai direktori dan simpul mulai node-0, seperti rilis sebelum 0.3.0
    #[arg(long, env = "RAKIT_NAMES_FROM_ZERO", value_parser = clap::builder::FalseyValueParser::new())]
    names_from_zero: bool,
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let deployment =
        arguments.deploy.as_ref().map(|package| deploy::Arguments::of(&arguments.cluster_dir, package));
    deployment.as_ref().map(deploy::Arguments::check).transpose()?;
    Place::with(&arguments.dir, async |place| restore(place, arguments, output).await)?;
    deployment.map_or(Ok(()), |deployment| deploy::run(&deployment, output))
}

async fn restore(place: &mut Place, arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    store::check_empty(&arguments.cluster_dir).map_err(|error| data::refused(&error))?;
    let nodes = arguments.nodes.unwrap_or(if arguments.deploy.is_some() { arguments.host.len() } else { 3 });
    let site_names = sites::for_each_node(&arguments.site, nodes)?;
    let named_settings = arguments.settings.as_deref().map(old_settings).transpose()?;
    let checked = CheckedState::find(place, &arguments.point.choice()).await?;
    warn_of_losses(&checked);
    let (model, copy) = match named_settings {
        Some(settings) => (Some(settings), None),
        None => stored_settings(place, &checked, arguments.host.is_empty()).await.unzip(),
    };
    if arguments.deploy.is_some() && model.as_ref().is_none_or(|model| model.tls.common_url.is_none()) {
        return Err(Failure::usage(text!(
            "--deploy perlu pengaturan dengan nama publik, yang tidak ada di sini; sebutkan rakit.toml simpul lama dengan --settings",
            "--deploy needs settings with a public name, and there are none; name an old node's rakit.toml with --settings"
        )));
    }
    let revoked = arguments.revocations.read(place, &checked).await;
    let manifest = checked.manifest().clone();
    let name = arguments.name.clone().unwrap_or_else(|| manifest.name.clone());
    let blueprint = Blueprint {
        directory: arguments.cluster_dir.clone(),
        name: name.clone(),
        nodes,
        hosts: if arguments.host.is_empty() { vec!["127.0.0.1".to_owned()] } else { arguments.host.clone() },
        base_port: arguments.base_port,
        model,
        names_from_zero: arguments.names_from_zero,
    };
    // Later epochs among the backups have used their numbers, even if the restore returns to an earlier one.
    let epoch = checked.newest_epoch().saturating_add(1);
    let leap = NODE_LEAP.saturating_mul(epoch - manifest.meta.epoch);
    let first = checked.ledger().next_node.0.saturating_add(leap);
    let planned = blueprint.plan(first)?;
    let identities = planned.iter().map(|node| data::identity(node.name, epoch));
    let identities = identities.collect::<Result<Vec<_>, _>>()?;
    let sums = make(&checked, &name, &planned, &identities, arguments.end_sessions, &revoked)?;
    for (copy, node) in copy.iter().flat_map(|copy| planned.iter().map(move |node| (copy, node))) {
        copy.write_files(node.data.parent().unwrap_or(&arguments.cluster_dir), &node.settings)?;
    }
    save_sites(&planned, site_names, checked.membership())?;
    // Copy the attachments to the first node only. The other nodes fetch them from there.
    let first_data = planned.first().map_or(&arguments.cluster_dir, |node| &node.data);
    let photos =
        photo_files::restore(place, first_data, output).await.map_err(|Failure { exit, text }| {
            let dir = arguments.cluster_dir.display();
            Failure {
                exit,
                text: text!(
                    "{text}; hapus {dir} sebelum mengulang",
                    "{text}; remove {dir} before you try again"
                ),
            }
        })?;
    let attachments_lost = count_lost_attachments(first_data)?;
    let made: Vec<_> = planned.iter().map(PlannedNode::made).collect();
    let password_file = arguments.deploy.as_ref().map(|_| PathBuf::from("admin.password"));
    let admin = ContextAccount { username: Some(arguments.admin.clone()), password: None, password_file };
    let (context, tunnels) = blueprint.context(&made, admin)?;
    let context = context.save(&arguments.cluster_dir)?;
    let cluster = planned.first().map(|node| hex(&node.name.cluster)).unwrap_or_default();
    let content_hash = hex(&sums.content.to_be_bytes());
    let value = json!({
        "nodes": made, "cluster": cluster, "name": name, "epoch": epoch, "backup": manifest.id,
        "forms": sums.forms, "content_hash": content_hash, "context": context, "photos": photos,
        "photos_lost": attachments_lost, "index": checked.last().index, "entries": checked.entries(),
        "log_time": api_contract::dto::text::time(checked.ledger().log_time),
        "state_hash": hex(&checked.sums().state.to_be_bytes()), "dropped_through": checked.dropped_through(),
        "rehearsal": checked.ledger().master_data.rehearsal.is_some(),
        "history": checked.history.to_string(), "accounts_disabled": revoked.accounts.len(),
        "withdrawn": revoked.withdrawals.len(),
    });
    let summary = point_lines(&checked)
        + &lost_attachments_line(attachments_lost)
        + &revocations::lines(&revoked)
        + &sessions_line(arguments.end_sessions)
        + &settings_line(blueprint.model.as_ref(), copy.is_some());
    if let Some(package) = &arguments.deploy {
        output.note(&(summary + &deploy_lines(&arguments.cluster_dir, package, &context)));
        return Ok(());
    }
    let next_steps = text!(
        "klaster baru {cluster}, epoch {epoch}; sekarang jalankan:",
        "new cluster {cluster}, epoch {epoch}; now run:"
    ) + &next_steps(&blueprint, &made, &context, false, &tunnels);
    output.answer(&value, || summary + &next_steps);
    Ok(())
}

fn deploy_lines(directory: &Path, package: &Path, context: &Path) -> String {
    let (directory, package, shown) = (directory.display(), package.display(), context.display());
    let lines = text!(
        "data sudah dipulihkan; bila pemasangan terhenti, teruskan dengan `rakit-deploy {directory} {package}`",
        "the data is restored; if the installation stops, go on with `rakit-deploy {directory} {package}`"
    );
    if node_setup::context::make_default(context) {
        return lines;
    }
    lines
        + &text!("\nperintah lain perlu RAKIT_CLUSTER={shown}", "\nother commands need RAKIT_CLUSTER={shown}")
}

fn warn_of_losses(checked: &CheckedState) {
    let id = &checked.manifest().id;
    for damage in &checked.damage {
        print_error(&text!(
            "peringatan: {damage}; keadaan yang sama dibuat dari cadangan {id} dan log",
            "warning: {damage}; the same state is made from backup {id} and the log"
        ));
    }
    for warning in checked.left_behind() {
        print_error(&warning);
    }
}

/// The settings in the backup. A drill gets none that reach the old cluster's name or bucket.
async fn stored_settings(
    place: &Place,
    checked: &CheckedState,
    is_drill: bool,
) -> Option<(settings::Settings, SettingsCopy)> {
    let warn = |failure: &Failure| print_error(&text!("peringatan: {failure}", "warning: {failure}"));
    let copy = place.settings(checked.history).await.inspect_err(warn).ok()??;
    let mut model = for_new_cluster(copy.settings().inspect_err(warn).ok()?);
    if is_drill {
        model.listeners.https.address = None;
        model.listeners.http.address = None;
        model.acme = settings::Acme::default();
        model.bucket = settings::Bucket::default();
    }
    Some((model, copy))
}

/// Stores the new nodes' sites on the first node. Without `names`, a node takes the site of the member that had its
/// peer address in `old_membership`.
fn save_sites(
    planned: &[PlannedNode],
    names: Vec<String>,
    old_membership: Option<&bytes::Bytes>,
) -> Result<(), Failure> {
    let Some(first) = planned.first() else { return Ok(()) };
    if !names.is_empty() {
        return sites::save(&first.data, planned.iter().map(|node| node.name.node.0).zip(names).collect());
    }
    let old_sites = store::restore::stored_sites(&RocksDisk::new(&first.data));
    let old_sites = old_sites.map_err(|error| data::refused(&error))?;
    let old =
        old_membership.map(cluster::recovery::KnownMembers::read).transpose().map_err(Failure::failed)?;
    let old = old.unwrap_or_default().members;
    let inherited = planned.iter().filter_map(|node| {
        let address = &node.settings.listeners.peer.advertised;
        let predecessor = old.values().rfind(|member| member.peer_address == *address)?;
        Some((node.name.node.0, old_sites.of(predecessor.id)?.to_owned()))
    });
    sites::save(&first.data, inherited.collect())
}

/// Lines that say which state was restored. Each ends with a newline.
fn point_lines(checked: &CheckedState) -> String {
    let (index, forms) = (checked.last().index, checked.sums().forms);
    let time = api_contract::dto::text::time(checked.ledger().log_time);
    let hash = hex(&checked.sums().state.to_be_bytes());
    let mut lines = text!(
        "keadaan pada indeks {index}, {time}: {forms} formulir, sidik keadaan {hash}\n",
        "the state at index {index}, {time}: {forms} forms, state hash {hash}\n"
    );
    if let Some(last) = checked.dropped_through() {
        lines += &text!(
            "entri sesudahnya, sampai indeks {last}, ada di cadangan tetapi tidak dipulihkan\n",
            "the entries after it, up to index {last}, are in the backups but are not restored\n"
        );
    }
    if checked.ledger().master_data.rehearsal.is_some() {
        lines += &text!(
            "pada titik ini latihan sedang berjalan; latihan berakhir pada hari pemungutan suara, atau tanpa hari itu dengan `rakit rehearsal end`\n",
            "a rehearsal is running at this point; it ends on the poll day, or without one by `rakit rehearsal end`\n"
        );
    }
    lines
}

/// Parses an old node's settings file. Ignores this machine's environment variables and directories, because the new
/// nodes have their own.
fn old_settings(file: &Path) -> Result<settings::Settings, Failure> {
    const FILE_BYTES_MAX: u64 = 1024 * 1024;
    let content = node_client::table_file::read_text(file, FILE_BYTES_MAX)?;
    settings::parse(&content, &file.display().to_string(), &[]).map(for_new_cluster)
}

fn for_new_cluster(mut model: settings::Settings) -> settings::Settings {
    // The upload nodes are members of the old cluster, and would still accept its restored sessions.
    model.attachments.upload_url.clear();
    model
}

/// Lines that tell the operator what to do about the settings. Each ends with a newline.
fn settings_line(model: Option<&settings::Settings>, has_files: bool) -> String {
    let Some(model) = model else {
        return text!(
            "semua pengaturan kembali ke bawaan, juga proksi, batas dan nomor SMS; --settings BERKAS mengambil yang lama\n",
            "all settings have their defaults, also proxies, limits and SMS numbers; --settings FILE takes over the old ones\n"
        );
    };
    let copied = [&model.tls.common_certificate, &model.tls.common_key, &model.acme.ca, &model.bucket.ca];
    let files = if has_files { &[][..] } else { &copied }.iter().copied().flatten();
    let files = files.chain(&model.bucket.credentials_file).map(|path| path.display());
    files.map(|file| text!("salin {file} ke setiap simpul\n", "copy {file} to each node\n")).collect()
}

/// Counts the attachments that the new data references but does not have. `None` if attachments are in a bucket.
pub(super) fn count_lost_attachments(data: &Path) -> Result<Option<u64>, Failure> {
    let disk = RocksDisk::new(data);
    store::restore::lost_attachments(&disk, std::slice::from_ref(&disk))
        .map_err(|error| data::refused(&error))
}

/// A line about lost attachments, ending with a newline. Empty if none is lost.
pub(super) fn lost_attachments_line(count: Option<u64>) -> String {
    let Some(count) = count else {
        return text!(
            "klaster ini menyimpan foto di bucket; `rakit attachments lost` nanti menampilkan yang tidak ada. Hanya bila klaster lama sudah berakhir, bukan dalam latihan: `rakit attachments move --to bucket --take-over`\n",
            "this cluster keeps its photos in a bucket; `rakit attachments lost` will list those that are missing. Only if the old cluster has ended, never in a drill: `rakit attachments move --to bucket --take-over`\n"
        );
    };
    if count == 0 {
        return String::new();
    }
    text!(
        "foto tanpa salinan: {count}; formulirnya tetap berlaku, dan `rakit attachments lost` nanti menampilkannya\n",
        "photos without a copy: {count}; their forms stay valid, and `rakit attachments lost` will list them\n"
    )
}

/// A line that says whether sessions stay valid, ending with a newline.
pub(super) fn sessions_line(ended: bool) -> String {
    if ended {
        return text!(
            "semua sesi berakhir; petugas yang masuk dengan kode perlu kode baru\n",
            "all sessions ended; officers who signed in by code need a new one\n"
        );
    }
    text!(
        "sesi tetap berlaku; ulangi setiap reset akun yang lebih baru daripada data ini\n",
        "sessions stay valid; repeat every reset of an account that is newer than this data\n"
    )
}

/// Creates the data directory of every node. All get the same rows and members, but each gets its own identity.
fn make(
    checked: &CheckedState,
    name: &str,
    planned: &[PlannedNode],
    identities: &[Identity],
    end_sessions: bool,
    revoked: &Revocations,
) -> Result<store::Sums, Failure> {
    let nodes = planned.iter().zip(identities);
    let members: Vec<Member> =
        nodes.clone().map(|(node, identity)| member(&node.settings, identity)).collect();
    let membership = cluster::recovery::first_membership(&members).map_err(Failure::failed)?;
    let highest = identities.iter().map(|identity| identity.node).max().unwrap_or_default();
    let meta = &checked.manifest().meta;
    let last = checked.last();
    let record = EpochRecord {
        cause: EpochCause::Restored,
        at: SystemClock.now(),
        cluster: meta.cluster,
        epoch: meta.epoch,
        node: NodeId(checked.manifest().node),
        index: last.index,
        term: last.term,
        committed: last.index,
        hash: checked.sums().state,
        given_up: Vec::new(),
        omitted: Omissions { skipped: Vec::new(), dropped_through: checked.dropped_through() },
    };
    let mut sums = store::Sums::default();
    for (node, identity) in nodes {
        let succession = EpochPlan {
            identity: *identity,
            name: name.to_owned(),
            next_node: NodeId(highest.saturating_add(1)),
            membership: membership.clone(),
            record: record.clone(),
            end_sessions,
            disabled: revoked.accounts.clone(),
            withdrawals: revoked.withdrawals.clone(),
        };
        let disk = RocksDisk::new(&node.data);
        let made = checked.restore(&disk, &succession);
        sums = made.map_err(|error| data::refused(&error))?.sums;
    }
    Ok(sums)
}

/// The membership entry of a voter, with the addresses from its settings.
pub(super) fn member(settings: &settings::Settings, identity: &Identity) -> Member {
    let listeners = &settings.listeners;
    Member {
        id: NodeId(identity.node),
        role: MemberRole::Voter,
        incarnation: identity.incarnation,
        peer_address: listeners.peer.advertised.clone(),
        officer_url: listeners.officer_url(),
        public_url: listeners.public.url.clone(),
        ops_url: listeners.ops.url.clone(),
    }
}
