//! `rakit ca`: the cluster's certificates.

use std::path::{Path, PathBuf};
use std::time::Duration;

use api_contract::client::Transport as _;
use api_contract::credentials::operator::{OperatorAccount, OperatorRole};
use bytes::Bytes;
use clap::{Args, Subcommand};
use node_client::operator::block_on;
use node_client::output::Output;
use node_client::transport::HttpTransport;
use node_setup::ca::{AUTHORITY_CERTIFICATE, Authority, OPERATOR_CERTIFICATE, OPERATOR_KEY};
use node_setup::context::{CONTEXT_FILE, Context};
use node_setup::failure::Failure;
use node_setup::text;
use node_setup::tls::identity::NodeName;
use serde_json::json;
use tally::ids::{NodeId, hex};

/// Longest wait for a node's handshake.
const ANSWER_MAX: Duration = Duration::from_secs(2);

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Create the certificate authority of a new cluster
    /// | Membuat otoritas sertifikat untuk klaster baru
    Init {
        /// Directory of the certificate authority
        /// | Direktori otoritas sertifikat
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// Name of the cluster
        /// | Nama klaster
        #[arg(long, value_name = "NAME")]
        cluster: String,
    },
    /// Rotate the authority while the cluster runs: creates a new one and a bundle of both
    /// | Mengganti otoritas selagi klaster berjalan: membuat yang baru dan berkas berisi keduanya
    Rotate {
        /// Directory of the certificate authority
        /// | Direktori otoritas sertifikat
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// Finish the rotation: remove the old authority from the bundle
        /// | Mengakhirinya: mengeluarkan otoritas lama dari berkas itu
        #[arg(long)]
        finish: bool,
        /// Finish even if a node still has a certificate of the old authority
        /// | Mengakhirinya meski ada simpul yang masih memakai sertifikat otoritas lama
        #[arg(long, requires = "finish")]
        force: bool,
        /// Host or domain that the authority may sign; may be repeated
        /// | Host atau domain yang boleh ditandatangani otoritas; boleh diulang
        #[arg(long, value_name = "NAME|IP", conflicts_with = "finish")]
        permit: Vec<String>,
    },
    /// Add hosts or domains to the authority's name constraints
    /// | Menambah host atau domain ke batasan nama otoritas
    Permit {
        /// Directory of the certificate authority
        /// | Direktori otoritas sertifikat
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// Host or domain that the authority may sign; may be repeated
        /// | Host atau domain yang boleh ditandatangani otoritas; boleh diulang
        #[arg(value_name = "NAME|IP", required = true)]
        names: Vec<String>,
    },
    /// Issue an operator's certificate, for an ops listener on a network
    /// | Menerbitkan sertifikat operator, untuk listener operator di jaringan
    Operator(OperatorArguments),
    /// Revoke a certificate and write the revocation list
    /// | Mencabut sertifikat dan menulis daftar pencabutan
    Revoke {
        /// Directory of the certificate authority
        /// | Direktori otoritas sertifikat
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// The certificate to revoke (PEM)
        /// | Sertifikat yang dicabut (PEM)
        #[arg(long, value_name = "FILE")]
        certificate: PathBuf,
        /// File for the revocation list; set it as tls.crl on every node
        /// | Berkas daftar; setiap simpul menyebutnya sebagai tls.crl
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Issue the certificates of one node
    /// | Menerbitkan sertifikat satu simpul
    Issue {
        /// Directory of the certificate authority
        /// | Direktori otoritas sertifikat
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
        /// Number of the node
        /// | Nomor simpul
        #[arg(long, value_name = "ID", value_parser = clap::value_parser!(u64).range(1..))]
        node: u64,
        /// An edge node: reads only
        /// | Simpul tepi: hanya membaca
        #[arg(long)]
        edge: bool,
        /// Host name or IP address under which the node is reached; may be repeated
        /// | Nama host atau alamat IP tempat simpul dijangkau; boleh berulang
        #[arg(long, value_name = "NAME|IP", required = true)]
        host: Vec<String>,
        /// Directory for the result
        /// | Direktori hasil
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
    },
}

#[derive(Debug, Args)]
pub(super) struct OperatorArguments {
    /// Directory of the certificate authority
    /// | Direktori otoritas sertifikat
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// Name of the operator, for the log
    /// | Nama operator, untuk log
    #[arg(long, value_name = "NAME")]
    name: String,
    /// viewer reads status and metrics, backup also takes backups, admin does everything
    /// | viewer membaca status dan metrik, backup juga mengambil cadangan, admin boleh semuanya
    #[arg(long, value_name = "ROLE", value_parser = OperatorRole::ALL.map(OperatorRole::name))]
    role: String,
    /// Days the certificate lasts
    /// | Masa berlaku sertifikat, dalam hari
    #[arg(long, value_name = "N", default_value_t = 365, value_parser = clap::value_parser!(u16).range(1..=820))]
    days: u16,
    /// Directory for the result
    /// | Direktori hasil
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

pub(super) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::Init { dir, cluster } => {
            let authority = Authority::create(dir, cluster)?;
            let id = hex(&authority.cluster);
            let shown = dir.display();
            output.answer(&json!({"cluster": id, "name": cluster, "dir": dir}), || {
                text!(
                    "klaster {id}; otoritas di {shown}, jaga kuncinya baik-baik",
                    "cluster {id}; authority in {shown}, keep its key safe"
                )
            });
        }
        Verb::Rotate { dir, finish: false, permit, .. } => rotate(dir, permit, output)?,
        Verb::Rotate { dir, finish: true, force, .. } => finish(dir, *force, output)?,
        Verb::Operator(arguments) => operator(arguments, output)?,
        Verb::Permit { dir, names } => {
            let mut authority = Authority::open(dir)?;
            let added = permit(&mut authority, dir, names, output)?;
            output.answer(
                &json!({"dir": dir, "added": added, "constrained": authority.is_constrained()}),
                || {
                    if authority.is_constrained() {
                        text!(
                            "otoritas boleh menandatangani nama-nama itu",
                            "the authority may sign these names"
                        )
                    } else {
                        unconstrained()
                    }
                },
            );
        }
        Verb::Revoke { dir, certificate, out } => {
            Authority::open(dir)?.revoke(dir, certificate, out)?;
            let shown = out.display();
            output.answer(&json!({"list": out}), || {
                text!(
                    "salin {shown} ke setiap simpul sebagai tls.crl",
                    "copy {shown} to every node as tls.crl"
                )
            });
        }
        Verb::Issue { dir, node, edge, host, out } => {
            let mut authority = Authority::open(dir)?;
            permit(&mut authority, dir, host, output)?;
            let name = NodeName { cluster: authority.cluster, node: NodeId(*node), edge: *edge };
            authority.issue(name, host, out)?;
            let shown = out.display();
            output.answer(&json!({"name": name.to_string(), "out": out}), || {
                text!("sertifikat {name} di {shown}", "certificates of {name} in {shown}")
            });
        }
    }
    Ok(())
}

/// Widens the authority's name constraints to cover `hosts`, and reports any names that it added.
pub(super) fn permit(
    authority: &mut Authority,
    dir: &Path,
    hosts: &[String],
    output: &Output,
) -> Result<Vec<String>, Failure> {
    let added = authority.permit(dir, hosts)?;
    if !added.is_empty() {
        let (names, file) = (added.join(", "), dir.join(AUTHORITY_CERTIFICATE));
        let shown = file.display();
        output.note(&text!(
            "{shown} kini juga mengizinkan {names}; peramban dengan salinan lama memerlukan yang baru untuk nama itu",
            "{shown} also permits {names} from here on; a browser with an older copy needs the new one for these names"
        ));
    }
    Ok(added)
}

fn unconstrained() -> String {
    text!(
        "otoritas ini boleh menandatangani nama apa pun; batasi pada pergantian berikutnya dengan `rakit ca rotate --permit NAMA`",
        "this authority may sign any name; limit it at the next rotation with `rakit ca rotate --permit NAME`"
    )
}

fn rotate(dir: &Path, hosts: &[String], output: &Output) -> Result<(), Failure> {
    if !Authority::rotate(dir, hosts)?.is_constrained() {
        output.note(&unconstrained());
    }
    let (file, dir_shown) = (dir.join(AUTHORITY_CERTIFICATE), dir.display());
    let shown = file.display();
    output.answer(&json!({"dir": dir, "finished": false}), || {
        text!(
            "otoritas baru dibuat; lanjutkan dengan urutan ini, tanpa menyalakan ulang:\n  1. salin {shown} ke setiap simpul sebagai tls.ca\n  2. untuk setiap simpul: rakit ca issue --dir {dir_shown} --node ID --host NAMA --out DIR, lalu salin berkasnya\n  3. rakit ca rotate --finish --dir {dir_shown}",
            "the new authority is made; go on in this order, without a restart:\n  1. copy {shown} to every node as tls.ca\n  2. for each node: rakit ca issue --dir {dir_shown} --node ID --host NAME --out DIR, then copy the files\n  3. rakit ca rotate --finish --dir {dir_shown}"
        )
    });
    Ok(())
}

fn finish(dir: &Path, force: bool, output: &Output) -> Result<(), Failure> {
    let left = if force { Vec::new() } else { not_renewed(dir).unwrap_or_default() };
    if !left.is_empty() {
        let left = left.join(", ");
        return Err(Failure::precondition(text!(
            "masih memakai sertifikat otoritas lama dan akan terputus: {left}; perbarui dengan `rakit ca issue`, atau pakai --force",
            "these nodes have certificates of the old authority and would be cut off: {left}; renew them with `rakit ca issue`, or use --force"
        )));
    }
    Authority::finish_rotation(dir)?;
    let file = dir.join(AUTHORITY_CERTIFICATE);
    let shown = file.display();
    output.answer(&json!({"dir": dir, "finished": true}), || {
        text!(
            "salin {shown} ke setiap simpul sebagai tls.ca; simpul memakainya tanpa dihidupkan ulang",
            "copy {shown} to every node as tls.ca; nodes use it without a restart"
        )
    });
    Ok(())
}

/// Finds the nodes that still serve a certificate from the old authority, and returns their officer URLs. The list of
/// nodes comes from the context file next to `dir`.
fn not_renewed(dir: &Path) -> Option<Vec<String>> {
    let (old, new) = (Authority::predecessor(dir).ok()??, Authority::open(dir).ok()?.own_certificate_pem());
    let (old, new) = (HttpTransport::trusting(&old).ok()?, HttpTransport::trusting(new.as_bytes()).ok()?);
    let context = Context::read(&dir.join("..").join(CONTEXT_FILE)).ok()?;
    let answers = async |transport: &HttpTransport, url: &str| {
        let Ok(request) = http::Request::head(url).body(Bytes::new()) else { return false };
        matches!(tokio::time::timeout(ANSWER_MAX, transport.send(url, request)).await, Ok(Ok(_)))
    };
    let checks = context.nodes.into_iter().map(async |node| {
        (answers(&old, &node.officer).await && !answers(&new, &node.officer).await).then_some(node.officer)
    });
    block_on(async { Ok(futures_util::future::join_all(checks).await.into_iter().flatten().collect()) }).ok()
}

fn operator(arguments: &OperatorArguments, output: &Output) -> Result<(), Failure> {
    let OperatorArguments { dir, name, role, days, out } = arguments;
    let account = OperatorAccount {
        name: name.clone(),
        role: OperatorRole::parse(role).unwrap_or(OperatorRole::Viewer),
    };
    Authority::open(dir)?.issue_operator(&account, *days, out)?;
    output.answer(&json!({"name": name, "role": role, "out": out}), || {
        let [ca, certificate, key] = [AUTHORITY_CERTIFICATE, OPERATOR_CERTIFICATE, OPERATOR_KEY]
            .map(|file| out.join(file).display().to_string());
        let flags = format!("--ca {ca} --certificate {certificate} --key {key}");
        text!("{name} ({role}) memakai: {flags}", "{name} ({role}) uses: {flags}")
    });
    Ok(())
}
