//! `rakit join`: adds this machine to a running cluster as a new node.
//!
//! Invariant: private keys are generated on this machine and never leave it. They are on disk before the join request
//! is sent, so a rerun can resume if the command is killed at any point. The join request and the new data directory
//! carry the same incarnation number.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use api_contract::client::{Client, ClientSettings};
use api_contract::dto::joining::{JoinAnswer, JoinBody, JoinStep};
use clap::Args;
use node_client::client::CallError;
use node_client::operator::block_on;
use node_client::output::Output;
use node_client::transport::HttpTransport;
use node_setup::ca::{Authority, NodeKeys};
use node_setup::failure::{Exit, Failure};
use node_setup::invitation::InvitationFile;
use node_setup::joining::{FORMAT, Progress, Receipt};
use node_setup::settings::{self, Settings};
use node_setup::tls::identity::{NodeName, cluster_from_hex};
use node_setup::{file_system, sites, text};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use store::StoreError;
use tally::ids::{NodeId, hex};
use tally::units;

use crate::data;

/// Timeout of one request to the cluster.
const ASK_MAX: Duration = Duration::from_secs(15);
/// Interval between polls for the operator's answer to the join request.
const ASK_PAUSE: Duration = Duration::from_millis(500);
/// Maximum time to wait for the operator to answer the join request.
const ANSWER_MAX: Duration = Duration::from_mins(10);

#[derive(Debug, Args)]
pub struct Arguments {
    /// Invitation made by `rakit node invite`
    /// | Undangan dari `rakit node invite`
    #[arg(long, value_name = "FILE")]
    invitation: PathBuf,
    /// Settings of the new node
    /// | Pengaturan simpul baru
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Host name or IP address under which the node is reached; may be repeated
    /// | Nama host atau alamat IP tempat simpul dijangkau; boleh berulang
    #[arg(long, value_name = "NAME|IP", required = true)]
    host: Vec<String>,
    /// Site (data centre) of the node
    /// | Lokasi (pusat data) simpul
    #[arg(long, value_name = "NAME", value_parser = sites::parse_name)]
    site: Option<String>,
    /// Move existing data and certificates aside and join as a new node
    /// | Menyisihkan data dan sertifikat yang ada dan kembali sebagai simpul baru
    #[arg(long)]
    again: bool,
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let settings = settings::load(&arguments.config, &[])?;
    let invitation = InvitationFile::load(&arguments.invitation)?;
    settings.listeners.officer_of(invitation.edge)?;
    let directory = certificates_directory(&settings)?;
    file_system::check(&settings.node.data)?;
    let invitation_sha256 = hex(&Sha256::digest(invitation.secret.as_bytes()));
    let receipt = Receipt::load(&settings).filter(|receipt| receipt.invitation_sha256 == invitation_sha256);
    let (id, moved_paths) = match receipt {
        Some(receipt) => (receipt.id, Vec::new()),
        None => join(arguments, &settings, &directory, &invitation, invitation_sha256, output)?,
    };
    Progress::remove(&settings)?;
    let shown = arguments.config.display();
    for path in &moved_paths {
        let path = path.display();
        output.note(&text!("yang lama disimpan di {path}", "the old one is kept in {path}"));
    }
    output.answer(&json!({"id": id, "settings": arguments.config, "set_aside": moved_paths}), || {
        text!(
            "simpul {id} terdaftar; sekarang jalankan: rakit serve --config {shown}",
            "node {id} is registered; now run: rakit serve --config {shown}"
        )
    });
    Ok(())
}

/// Begins or resumes the join, and moves old directories out of the way. Returns the node's id and the new paths of
/// those directories.
fn join(
    arguments: &Arguments,
    settings: &Settings,
    directory: &PathBuf,
    invitation: &InvitationFile,
    invitation_sha256: String,
    output: &Output,
) -> Result<(u64, Vec<PathBuf>), Failure> {
    let earlier = Progress::load(settings)?;
    // Data left by an interrupted join was never in use, so it may be replaced without `--again`.
    let replaces = arguments.again || earlier.as_ref().is_some_and(|earlier| earlier.answer.is_some());
    let earlier = earlier.filter(|earlier| earlier.invitation_sha256 == invitation_sha256);
    let resumed = earlier.is_some();
    let mut progress = match earlier {
        Some(earlier) if earlier.answer.is_some() => earlier,
        earlier => prepare(earlier, invitation_sha256, arguments, settings)?,
    };
    let (client, mut moved_paths) = (client(invitation)?, Vec::new());
    let answer = if let Some(answer) = &progress.answer {
        answer.clone()
    } else {
        let paths = occupied([&settings.node.data, directory], replaces)?;
        // Lock the old data, because a node that still runs would keep using the directory after the rename.
        let held = settings.node.data.exists().then(|| store::hold(&settings.node.data)).transpose();
        let held = held.map_err(|error| data::refused(&error))?;
        progress.save(settings)?;
        let answer = block_on(await_answer(&client, &progress.request));
        if !resumed && answer.as_ref().is_err_and(|failure| failure.exit != Exit::Unavailable) {
            Progress::remove(settings)?;
        }
        let answer = answer?;
        moved_paths = move_away(&paths)?;
        drop(held);
        progress.answer = Some(answer.clone());
        progress.save(settings)?;
        answer
    };
    progress.keys.save(&answer, directory)?;
    let name = NodeName {
        cluster: invitation.cluster().unwrap_or_default(),
        node: NodeId(answer.id),
        edge: answer.edge,
    };
    create_data(&settings.node.data, name, answer.epoch, &progress.request.incarnation)?;
    if block_on(async { Ok(client.join(&progress.request, JoinStep::Installed).await) })?.is_err() {
        output.note(&text!(
            "klaster tidak mendengar bahwa ini selesai; nyalakan simpul sekarang, dan periksa dengan `rakit node list`",
            "the cluster did not hear that this is done; start the node now, and check with `rakit node list`"
        ));
    }
    Receipt { format: FORMAT, invitation_sha256: progress.invitation_sha256, id: answer.id }
        .save(settings)?;
    Ok((answer.id, moved_paths))
}

/// Returns the non-empty directories among `paths`, which must be moved away. Fails on a non-empty directory if it is a
/// mount point or if `replaces` is false.
fn occupied(paths: [&PathBuf; 2], replaces: bool) -> Result<Vec<&PathBuf>, Failure> {
    let mut occupied = Vec::new();
    for path in paths {
        let names = match store::check_empty(path) {
            Ok(()) => continue,
            Err(StoreError::NotEmpty { names, .. }) => names,
            Err(error) => return Err(data::refused(&error)),
        };
        let (shown, device) = (path.display(), |path: &Path| path.metadata().map(|found| found.dev()).ok());
        if !replaces {
            return Err(Failure::precondition(text!(
                "{shown}: sudah ada, berisi {names}; pakai --again untuk menyisihkannya dan kembali sebagai simpul baru",
                "{shown}: is there already, with {names}; use --again to set it aside and come back as a new node"
            )));
        }
        if !path.is_symlink() && device(path) != device(&path.join("..")) {
            return Err(Failure::precondition(text!(
                "{shown}: titik kait tidak dapat disisihkan; hentikan simpulnya, lalu pindahkan {names}",
                "{shown}: a mount point cannot be set aside; stop the node, then move {names} away"
            )));
        }
        occupied.push(path);
    }
    Ok(occupied)
}

/// Builds the join request. Reuses the keys and the incarnation of an earlier attempt, if there was one.
fn prepare(
    earlier: Option<Progress>,
    invitation_sha256: String,
    arguments: &Arguments,
    settings: &Settings,
) -> Result<Progress, Failure> {
    let hosts = arguments.host.as_slice();
    Authority::check_hosts(hosts)?;
    let (keys, incarnation) = if let Some(earlier) = earlier {
        (earlier.keys, earlier.request.incarnation)
    } else {
        let mut incarnation = [0; 16];
        getrandom::fill(&mut incarnation).map_err(|error| Failure::failed(error.to_string()))?;
        (NodeKeys::new(hosts)?, hex(&incarnation))
    };
    let request = JoinBody {
        peer_request: keys.peer_request.clone(),
        server_request: keys.server_request.clone(),
        hosts: hosts.to_vec(),
        incarnation,
        peer_address: settings.listeners.peer.advertised.clone(),
        officer_url: settings.listeners.officer_url(),
        public_url: settings.listeners.public.url.clone(),
        site: arguments.site.clone(),
    };
    Ok(Progress { format: FORMAT, invitation_sha256, keys, request, answer: None })
}

/// Creates the data directory unless it exists. A half-created one is cleared first; a complete one is never removed.
fn create_data(directory: &Path, name: NodeName, epoch: u64, incarnation: &str) -> Result<(), Failure> {
    let incarnation =
        cluster_from_hex(incarnation).ok_or_else(|| Failure::failed(format!("incarnation {incarnation}")))?;
    match store::open(directory, Some(&store::ExpectedIdentity { cluster: name.cluster, node: name.node.0 }))
    {
        Ok(_) => return Ok(()),
        Err(StoreError::Missing { .. }) => {}
        Err(StoreError::Incomplete { .. }) => {
            store::clear(directory).map_err(|error| data::refused(&error))?;
        }
        Err(error) => return Err(data::refused(&error)),
    }
    data::create_incarnation(directory, name, epoch, incarnation)
}

fn client(invitation: &InvitationFile) -> Result<Client<HttpTransport>, Failure> {
    let deadline_ms = units::millis(ASK_MAX);
    let endpoints =
        ClientSettings { deadline_ms, ..ClientSettings::new(vec![invitation.officer_url.clone()]) };
    let transport = HttpTransport::trusting(invitation.authority.as_bytes())?;
    let client = Client::new(Arc::new(transport), endpoints);
    client.set_token(Some(invitation.secret.clone()));
    Ok(client)
}

/// Polls until the operator has answered the join request.
async fn await_answer(client: &Client<HttpTransport>, request: &JoinBody) -> Result<JoinAnswer, Failure> {
    let asking = async {
        loop {
            match client.join(request, JoinStep::Asking).await.map_err(CallError::from)? {
                Some(answer) => return Ok(answer),
                None => tokio::time::sleep(ASK_PAUSE).await,
            }
        }
    };
    tokio::time::timeout(ANSWER_MAX, asking).await.unwrap_or_else(|_| {
        Err(Failure::unavailable(text!(
            "operator belum menjawab; apakah `rakit node invite` masih berjalan?",
            "the operator has not answered; is `rakit node invite` still running?"
        )))
    })
}

/// Renames the paths and returns their new names.
fn move_away(paths: &[&PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    let mut moved = Vec::new();
    for path in paths {
        let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        let free = (1_u32..).map(|number| path.with_file_name(format!("{name}.disisihkan-{number}")));
        let Some(target) = free.into_iter().find(|target| !target.exists()) else { continue };
        let shown = path.display();
        std::fs::rename(path, &target).map_err(|error| {
            Failure::failed(text!(
                "{shown}: tidak dapat disisihkan: {error}",
                "{shown}: cannot be set aside: {error}"
            ))
        })?;
        moved.push(target);
    }
    Ok(moved)
}

/// The certificate directory. The settings must place all certificates in it, named as `rakit ca issue` names them.
fn certificates_directory(settings: &Settings) -> Result<PathBuf, Failure> {
    use node_setup::ca::{AUTHORITY_CERTIFICATE, PEER_CERTIFICATE, PEER_KEY, SERVER_CERTIFICATE, SERVER_KEY};
    let tls = &settings.tls;
    let directory = tls.peer_key.parent().map(PathBuf::from).unwrap_or_default();
    let expected = [
        (&tls.ca, AUTHORITY_CERTIFICATE),
        (&tls.peer_certificate, PEER_CERTIFICATE),
        (&tls.peer_key, PEER_KEY),
        (&tls.server_certificate, SERVER_CERTIFICATE),
        (&tls.server_key, SERVER_KEY),
    ];
    for (path, name) in expected {
        if *path != directory.join(name) {
            let (shown, wanted) = (path.display(), directory.join(name));
            let wanted = wanted.display();
            return Err(Failure::usage(text!(
                "[tls] menyebut {shown}; untuk bergabung harus {wanted}",
                "[tls] names {shown}; to join it must be {wanted}"
            )));
        }
    }
    Ok(directory)
}
