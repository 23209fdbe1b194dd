//! Fuzz targets for the files that operators give to `rakit` and for messages from scanners and joining nodes.
//! `tests/fuzz` drives them, and the tests below replay the saved corpus.
//!
//! Invariant: a target panics only if a property fails, such as the round trip of reading and writing. This module is
//! not part of a release.
#![allow(clippy::missing_panics_doc, reason = "fuzz targets panic when a property fails")]

use std::io::Write as _;
use std::path::Path;

use api_loading::Comparison;
use api_loading::register::{Register, regions_shape, stations_shape};
use futures_util::FutureExt as _;
use node_client::table_file::TableFile;
use node_import::feed::{Content, Feed, Layout};
use node_import::mapping::Mapping;
use node_import::rejects::Rejects;
use node_import::{abroad, accounts, codes, register};
use node_setup::ca::Requests;
use node_setup::invitation::InvitationFile;
use node_setup::settings::{self, KEYS, Override, Settings};
use node_setup::tls::identity::{
    NodeName, authority_cluster, cluster_from_hex, common_name, operator_account,
};
use node_setup::tls::validity::Validity;
use rustls_pki_types::CertificateDer;
use tally::ids::hex;

const OVERRIDES_MAX: usize = 4;

/// Writes the bytes to a temporary file and passes its path to `inspect`.
fn in_file(bytes: &[u8], ending: &str, inspect: impl FnOnce(&Path)) {
    let file = tempfile::Builder::new().suffix(ending).tempfile();
    let Ok(mut file) = file else { return };
    if file.write_all(bytes).is_ok() {
        inspect(file.path());
    }
}

/// A settings file. Its first lines may be overrides, `!KEY=VALUE` each.
pub fn settings(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let mut overrides = Vec::new();
    let mut file = text;
    while let Some((line, rest)) = file.split_once('\n')
        && let Some(flag) = line.strip_prefix('!')
        && overrides.len() < OVERRIDES_MAX
    {
        file = rest;
        overrides.extend(Override::from_flag(flag));
    }
    let Ok(read) = settings::parse(file, "rakit.toml", &overrides) else { return };
    let Ok(written) = toml::to_string(&read) else { unreachable!("settings can be shown: {read:?}") };
    let again: Result<Settings, _> = settings::parse(&written, "rakit.toml", &[]);
    assert!(again.is_ok_and(|again| again == read), "{written}");
    assert!(overrides.iter().all(|change| KEYS.contains(&change.key.as_str())), "an unknown key was taken");
}

/// A table to import. The first byte selects the kind.
pub fn imports(data: &[u8]) {
    let Some((kind, bytes)) = data.split_first() else { return };
    let Ok(file) = TableFile::embedded("table", bytes) else { return };
    let Ok(mut rejects) = Rejects::new(Path::new("table"), None, true) else { return };
    match kind.to_ascii_lowercase() {
        b'r' => register::read(&file, &regions_shape(), Register::add_region, &mut rejects)
            .into_iter()
            .for_each(sent_once),
        b's' => register::read(&file, &stations_shape(), Register::add_station, &mut rejects)
            .into_iter()
            .for_each(sent_once),
        b'a' => account_table(&file, &mut rejects),
        b'n' => drop(abroad::Names::read(&file)),
        b'f' => feed(&file),
        _ => {}
    }
}

fn sent_once(register: Register) {
    let (regions, stations) = register.size();
    let empty_cluster = |_| std::future::ready(Ok::<_, ()>(None));
    let Some(Ok(comparison)) = Comparison::of(register, empty_cluster).now_or_never() else { return };
    let whole = comparison.orphans.is_empty();
    let sizes = comparison.bodies().flat_map(|body| [body.regions.len(), body.stations.len()]);
    let sent = sizes.sum::<usize>();
    assert_eq!(sent == regions + stations, whole, "every row is sent once, or named");
}

fn account_table(file: &TableFile, rejects: &mut Rejects) {
    let Ok(list) = accounts::read(file, true, rejects) else { return };
    let Ok(bodies) = accounts::bodies(&list.rows, false, &mut codes::CodeStore::default()) else { return };
    let sent = bodies.iter().map(|body| body.accounts.len()).sum::<usize>();
    assert_eq!(sent, list.rows.len(), "every account is sent");
}

fn feed(file: &TableFile) {
    let Ok((_, contest)) = node_demo::contest(true) else { return };
    let Ok(layout) = Layout::new(&contest, &Mapping::default(), None) else { return };
    let Ok(feed) = Feed::check(file, &layout) else { return };
    for entry in feed.entries().flatten() {
        if let Content::Form(_, form) = entry.content {
            assert_eq!(form.votes.len(), 3);
            assert!(form.boxes().all(|(_, count)| count <= api_contract::dto::form::COUNT_MAX), "{form:?}");
        }
    }
}

/// Fuzzes the parsers for small files and for messages from other processes. The first byte selects the parser.
pub fn files(data: &[u8]) {
    let Some((kind, bytes)) = data.split_first() else { return };
    let text = std::str::from_utf8(bytes);
    match (kind, text) {
        (b'i', _) => in_file(bytes, ".json", invitation),
        (b'k', _) => in_file(bytes, ".csv", |path| drop(TableFile::open(path))),
        (b'd', _) => certificate(bytes),
        (b's', Ok(text)) => drop(settings::scanner_address::ScannerAddress::parse_list(text)),
        (b'v', Ok(text)) => crate::scanner::fuzz_reply(text),
        (b'n', Ok(text)) => names(text),
        (b'c', Ok(text)) => requests(text),
        _ => {}
    }
}

fn invitation(path: &Path) {
    let Ok(read) = InvitationFile::load(path) else { return };
    assert!(read.cluster().is_some(), "an invitation names its cluster");
    if read.save(path).is_ok() {
        assert!(InvitationFile::load(path).is_ok_and(|again| again == read), "{read:?}");
    }
}

/// A peer certificate from any issuer.
fn certificate(bytes: &[u8]) {
    let der = CertificateDer::from(bytes);
    if let Some(name) = NodeName::of_certificate(&der) {
        assert_eq!(NodeName::parse(&name.to_string()), Some(name));
    }
    drop((
        authority_cluster(&der),
        common_name(&der),
        (Validity::of(std::slice::from_ref(&der)), operator_account(&der)),
    ));
}

fn names(text: &str) {
    if let Some(name) = NodeName::parse(text) {
        assert_eq!(name.to_string(), text, "a name has one spelling");
    }
    if let Some(cluster) = cluster_from_hex(text) {
        assert_eq!(hex(&cluster), text, "a cluster has one spelling");
    }
}

/// Two certificate requests, separated by a zero byte.
fn requests(text: &str) {
    let (peer, server) = text.split_once('\0').unwrap_or((text, text));
    drop(Requests::read(peer, server));
}

#[cfg(test)]
#[path = "../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
mod tests {
    use super::replay::replay;
    use super::*;

    #[test]
    fn settings_fuzz_corpus_replays_cleanly() {
        replay("node_settings", settings);
    }

    #[test]
    fn import_fuzz_corpus_replays_cleanly() {
        replay("node_imports", imports);
    }

    #[test]
    fn file_fuzz_corpus_replays_cleanly() {
        replay("node_files", files);
    }
}
