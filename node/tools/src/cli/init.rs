//! `rakit init`: creates the data of a new cluster's first nodes.
//!
//! `--cluster-dir` creates all nodes at once; each node's directory can then be used in place or moved to that node's
//! machine. `--config` creates one node from existing settings and certificates; the other nodes are added with `rakit
//! join`. No node is started.

use std::path::{Path, PathBuf};

use clap::Args;
use node_client::output::Output;
use node_client::password;
use node_setup::blueprint::{Blueprint, NodeEndpoints, administrator};
use node_setup::context::{ContextAccount, make_default};
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::founding::{Founding, FoundingMember};
use node_setup::tls::{self, NodeTls};
use node_setup::{file_system, settings, sites, text};
use serde_json::json;
use tally::ids::hex;
use tally::{LEVEL_FLOOR, LEVEL_NEWEST};

use crate::data;

const NODES_DEFAULT: usize = 3;
/// The file in the cluster's directory that holds a generated password.
const PASSWORD_FILE: &str = "admin.password";

#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("where").required(true))]
pub struct Arguments {
    /// Directory for the whole cluster: the authority and one directory per node
    /// | Direktori untuk seluruh klaster: otoritas dan satu direktori per simpul
    #[arg(long, value_name = "DIR", group = "where")]
    cluster_dir: Option<PathBuf>,
    /// Settings of the first node, for a cluster of one
    /// | Pengaturan simpul pertama, untuk klaster satu simpul
    #[arg(long, value_name = "FILE", group = "where")]
    config: Option<PathBuf>,
    /// Name of the cluster
    /// | Nama klaster
    #[arg(long, value_name = "NAME", default_value = "rakit", conflicts_with = "config")]
    name: String,
    /// Public name of the site, which each node serves on ports 443 and 80; `rakit-deploy` installs it
    /// | Nama publik situs, yang dilayani tiap simpul di porta 443 dan 80; `rakit-deploy` memasangnya
    #[arg(long, value_name = "NAME", value_parser = parse_domain, conflicts_with = "config")]
    domain: Option<String>,
    #[command(flatten)]
    acme: AcmeArguments,
    /// Number of nodes; default: 3, or with --domain one for each --host
    /// | Banyaknya simpul; bawaan: 3, atau dengan --domain satu untuk setiap --host
    #[arg(long, value_name = "N", conflicts_with = "config")]
    nodes: Option<usize>,
    /// Address of a node, repeated in node order; a single address puts all nodes on that machine
    /// | Alamat simpul, berulang sesuai urutan; satu alamat berarti semua di mesin itu
    #[arg(long, value_name = "NAME|IP", default_value = "127.0.0.1", conflicts_with = "config")]
    host: Vec<String>,
    /// Site (data centre) of a node, repeated in node order; a single name puts all nodes there
    /// | Lokasi (pusat data) simpul, berulang sesuai urutan; satu nama berarti semua di sana
    #[arg(long, value_name = "NAME", value_parser = sites::parse_name)]
    site: Vec<String>,
    /// First port: node i takes P+10i (public), +1 (officer), +2 (peer), +3 (ops)
    /// | Porta pertama: simpul i memakai P+10i (publik), +1 (petugas), +2 (antarsimpul), +3 (operator)
    #[arg(long, value_name = "P", default_value_t = 8080, conflicts_with = "config")]
    base_port: u16,
    /// Name directories and nodes from node-0, as releases before 0.3.0 did
    /// | Menamai direktori dan simpul mulai node-0, seperti rilis sebelum 0.3.0
    #[arg(long, env = "RAKIT_NAMES_FROM_ZERO", value_parser = clap::builder::FalseyValueParser::new())]
    names_from_zero: bool,
    /// Feature level to start at; the one below the default keeps the previous release usable
    /// | Tingkat fitur awal; dengan satu tingkat di bawah bawaan, rilis sebelumnya tetap dapat dipakai
    #[arg(long, value_name = "N", default_value_t = LEVEL_NEWEST, value_parser = parse_level)]
    level: u32,
    /// User name of the first administrator
    /// | Nama administrator pertama
    #[arg(long, value_name = "NAME", default_value = "admin")]
    admin: String,
    /// File with the administrator's password; default: standard input, or with --domain or no input a new one in DIR
    /// | Berkas kata sandi administrator; bawaan: masukan standar, atau dengan --domain atau tanpa masukan dibuat di DIR
    #[arg(long, value_name = "FILE")]
    admin_password_file: Option<PathBuf>,
}

#[derive(Debug, Default, Args)]
pub(super) struct AcmeArguments {
    /// ACME directory of the authority for the public name; by using it, you agree to its terms
    /// | Direktori ACME otoritas untuk nama publik; dengan memakainya, Anda menyetujui ketentuannya
    #[arg(long, value_name = "URL", env = "RAKIT_ACME_DIRECTORY", default_value = settings::ACME_DIRECTORY_DEFAULT)]
    pub(super) acme_directory: String,
}

fn parse_level(text: &str) -> Result<u32, String> {
    text.parse().ok().filter(|level| (LEVEL_FLOOR..=LEVEL_NEWEST).contains(level)).ok_or_else(|| {
        text!(
            "rilis ini hanya melayani pada tingkat fitur {LEVEL_FLOOR} sampai {LEVEL_NEWEST}; pilih salah satunya, atau hilangkan --level",
            "this release serves only at feature levels {LEVEL_FLOOR} to {LEVEL_NEWEST}; choose one of them, or leave out --level"
        )
    })
}

/// Accepts a DNS name, also as a URL without a path. A public authority certifies no other name.
fn parse_domain(text: &str) -> Result<String, String> {
    let text = text.trim().to_ascii_lowercase();
    let name = text.trim_start_matches("https://").trim_end_matches(['/', '.']);
    let is_label = |label: &str| {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
        (1..=63).contains(&label.len()) && label.bytes().all(is_allowed) && label.trim_matches('-') == label
    };
    let has_suffix = name.rsplit_once('.').is_some_and(|(_, suffix)| suffix.contains(char::is_alphabetic));
    if has_suffix && name.split('.').all(is_label) {
        return Ok(name.to_owned());
    }
    Err(text!(
        "harus nama seperti hasil.contoh.id, tanpa porta dan jalur, bukan alamat IP",
        "must be a name such as hasil.example, without a port or path, and no IP address"
    ))
}

/// The password that the operator chose; `None` if one is to be generated.
fn chosen_password(arguments: &Arguments) -> Result<Option<String>, Failure> {
    match (&arguments.admin_password_file, &arguments.domain, &arguments.config) {
        (Some(file), ..) => password::read(Some(file), None).map(Some),
        (None, Some(_), _) => Ok(None),
        (None, None, Some(_)) => password::read_optional(&text!(
            "ketik kata sandi administrator, lalu Enter:",
            "type the administrator's password, then Enter:"
        )),
        (None, None, None) => password::read_optional(&text!(
            "ketik kata sandi administrator, atau Enter saja agar dibuatkan:",
            "type the administrator's password, or only Enter to have one generated:"
        )),
    }
}

fn generated_password() -> Result<String, Failure> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(|error| Failure::failed(error.to_string()))?;
    Ok(hex(&bytes))
}

pub fn run(arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let chosen = chosen_password(arguments)?;
    if let Some(config) = &arguments.config {
        let password = chosen.ok_or_else(|| {
            Failure::usage(text!(
                "administrator perlu kata sandi; tulis di sebuah berkas, lalu sebutkan --admin-password-file FILE",
                "the administrator needs a password; write it into a file, and name --admin-password-file FILE"
            ))
        })?;
        return single(arguments, config, &password, output);
    }
    let directory = arguments.cluster_dir.clone().unwrap_or_default();
    let nodes = if arguments.domain.is_some() { arguments.host.len() } else { NODES_DEFAULT };
    let mut blueprint = Blueprint {
        directory,
        name: arguments.name.clone(),
        nodes: arguments.nodes.unwrap_or(nodes),
        hosts: arguments.host.clone(),
        base_port: arguments.base_port,
        model: None,
        names_from_zero: arguments.names_from_zero,
    };
    if let Some(domain) = &arguments.domain {
        blueprint = blueprint.under_name(domain, &arguments.acme.acme_directory)?;
    }
    let generated = chosen.is_none().then(|| blueprint.directory.join(PASSWORD_FILE));
    let password = chosen.map_or_else(generated_password, Ok)?;
    let made = blueprint.make(&arguments.admin, &password, arguments.level, &arguments.site, data::create)?;
    // Record the password file only if it is a regular file, because a pipe cannot be read again.
    let password_file =
        arguments.admin_password_file.as_ref().filter(|file| file.is_file() && !file.starts_with("/dev"));
    let mut password_file = password_file.and_then(|file| file.canonicalize().ok());
    if let Some(path) = &generated {
        durable::write(path, format!("{password}\n").as_bytes(), Access::Owner)
            .map_err(|error| Failure::failed(format!("{}: {error}", path.display())))?;
        password_file = Some(PASSWORD_FILE.into());
    }
    let admin = ContextAccount { username: Some(arguments.admin.clone()), password: None, password_file };
    let (context, tunnels) = blueprint.context(&made, admin)?;
    let context = context.save(&blueprint.directory)?;
    let is_default = make_default(&context);
    output.answer(&json!({"nodes": made, "context": context}), || {
        let mut lines = generated.as_deref().map(Path::display).map_or_else(String::new, |shown| {
            let name = &arguments.admin;
            text!("kata sandi {name} ada di {shown}\n", "the password of {name} is in {shown}\n")
        });
        lines += &text!("dibuat; sekarang jalankan:", "made; now run:");
        lines + &next_steps(&blueprint, &made, &context, is_default, &tunnels)
    });
    Ok(())
}

/// The commands that start the new nodes, and how other commands find them. Each line begins with a newline.
pub(super) fn next_steps(
    blueprint: &Blueprint,
    made: &[NodeEndpoints],
    context: &Path,
    is_default: bool,
    tunnels: &[String],
) -> String {
    if blueprint.model.as_ref().is_some_and(|model| model.listeners.has_only_https_open()) {
        let (shown, release) = (blueprint.directory.display(), env!("CARGO_PKG_VERSION"));
        let hint = if is_default { String::new() } else { finding_hint(context, false, &[]) };
        return format!("\n  rakit-deploy {shown} rakit_{release}_*.deb{hint}");
    }
    let serve = |node: &NodeEndpoints| format!("\n  rakit serve --config {}", node.settings.display());
    made.iter().map(serve).collect::<String>() + &finding_hint(context, is_default, tunnels)
}

/// Builds the text that explains to the operator how other commands will find the new cluster.
fn finding_hint(context: &Path, is_default: bool, tunnels: &[String]) -> String {
    let shown = context.display();
    let mut lines = vec![String::new()];
    if !tunnels.is_empty() {
        lines.push(text!(
            "perintah operator mencapai simpul lewat terowongan ini:",
            "operators' commands reach the nodes through these tunnels:"
        ));
        lines.extend(tunnels.iter().map(|tunnel| format!("  {tunnel}")));
    }
    lines.push(if is_default {
        text!(
            "perintah menemukan klaster ini lewat {shown}; coba: rakit health",
            "commands find this cluster through {shown}; try: rakit health"
        )
    } else {
        text!(
            "agar perintah memakai klaster ini: export RAKIT_CLUSTER={shown}",
            "to make commands use this cluster: export RAKIT_CLUSTER={shown}"
        )
    });
    lines.join("\n")
}

fn single(arguments: &Arguments, config: &Path, password: &str, output: &Output) -> Result<(), Failure> {
    let settings = settings::load(config, &[])?;
    let certificates = NodeTls::load(&settings.tls)?;
    certificates.begun(&settings.tls)?;
    file_system::check(&settings.node.data)?;
    settings.listeners.officer_of(certificates.name.edge)?;
    let administrator = administrator(&arguments.admin, password)?;
    let name = tls::authority_name(&settings.tls.ca)?;
    let site_names = sites::for_each_node(&arguments.site, 1)?;
    let incarnation = data::create(&settings.node.data, certificates.name)?;
    let id = certificates.name.node.0;
    let members = vec![FoundingMember::of(id, &incarnation, &settings.listeners)];
    sites::save(&settings.node.data, [id].into_iter().zip(site_names).collect())?;
    Founding { name, members, administrator, level: arguments.level }.save(&settings.node.data)?;
    let shown = config.display();
    output.answer(&json!({"nodes": [{"id": id, "settings": config}]}), || {
        text!(
            "data simpul {id} dibuat; sekarang jalankan: rakit serve --config {shown}",
            "data of node {id} made; now run: rakit serve --config {shown}"
        )
    });
    Ok(())
}
