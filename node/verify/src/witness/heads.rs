//! Checks that all checkpoints belong to one growing tree. This covers the checkpoints of every URL, those of the other
//! witnesses, and the last one that this witness verified.
//!
//! Invariant: `fork` and `split-view` are reported only with two signed checkpoints that contradict each other.

use futures_util::future::join_all;
use node_setup::failure::Failure;
use node_setup::text;
use transparency::keys::KeyList;

use super::report::RoundReport;
use super::state::State;
use crate::finding::{AuditError, Finding, FindingKind};
use crate::signed::{self, ListedWitness, LogView, SignedCheckpoint};
use crate::site::Site;
use crate::tiles::Tiles;

struct SiteHead<'s> {
    position: usize,
    site: &'s Site,
    view: LogView,
    witnesses: Vec<ListedWitness>,
}

/// The checkpoints that one witness round has read and found consistent with each other.
pub(super) struct Heads<'s> {
    /// The signed files from the URL that serves the newest totals. `tiles` reads from the same URL.
    pub(super) best: LogView,
    pub(super) tiles: Tiles<'s>,
    /// Indexes into the list of sites, one for each site that serves this log.
    pub(super) positions: Vec<usize>,
    /// The key list that the witness will trust once the newest checkpoint (in `best`) passes all checks.
    pub(super) keys: KeyList,
}

/// Returns the key list that verifies a site's checkpoints. This is normally the pinned list. The site's own list is
/// used in two cases: no list is pinned, or the pinned list belongs to a log that the site has replaced.
fn trusted<'k>(state: &'k State, view: &'k LogView) -> &'k KeyList {
    let witnessed = state.last().map(|last| last.statement.origin.as_str());
    let is_of_former_log =
        |keys: &KeyList| witnessed == Some(keys.origin()) && keys.origin() != view.origin();
    state.keys().filter(|keys| !is_of_former_log(keys)).unwrap_or(&view.keys)
}

/// Reads the checkpoints of one URL. Returns `None` if the URL serves a log that the witness has stopped following.
/// Also returns `None` if the checkpoints are older than a key change and the pinned keys cannot verify them.
async fn read<'s>(
    position: usize,
    site: &'s Site,
    state: &State,
) -> Result<Option<SiteHead<'s>>, AuditError> {
    // Read the list of witnesses before the site's checkpoint, so that no cosigned checkpoint in the list is newer than
    // the site's checkpoint.
    let witnesses = signed::witnesses(site).await?.unwrap_or_default();
    let accept = |view: LogView| {
        let is_before_key_change = state.last().is_some_and(|last| {
            last.statement.origin == view.origin()
                && view.totals.is_older_than(last)
                && view.totals.statement.keys != last.statement.keys
        });
        match view.verify(trusted(state, &view), site.name()) {
            _ if state.has_left(view.origin()) => Ok(None),
            Ok(()) => Ok(Some(view)),
            Err(_) if is_before_key_change => Ok(None),
            Err(finding) => Err(finding),
        }
    };
    Ok(LogView::read(site, accept).await?.map(|view| SiteHead { position, site, view, witnesses }))
}

/// Reads the checkpoints from each URL. Fails if none of the URLs serves a usable checkpoint.
async fn read_all<'s>(
    sites: &'s [Site],
    state: &State,
    report: &mut RoundReport,
) -> Result<Vec<SiteHead<'s>>, AuditError> {
    let results =
        join_all(sites.iter().enumerate().map(|(position, site)| read(position, site, state))).await;
    let (mut heads, mut failure) = (Vec::new(), None);
    for (site, result) in sites.iter().zip(results) {
        match result {
            Ok(Some(head)) => heads.push(head),
            Ok(None) => {
                let text = text!(
                    "menyajikan checkpoint dari log atau kunci yang sudah diganti",
                    "serves a checkpoint of a log or of keys that have been replaced"
                );
                report.notices.push(Finding::new(FindingKind::Stale, site.name(), text.clone()));
                failure = Some(Finding::new(FindingKind::WentBack, site.name(), text).into());
            }
            Err(AuditError::Incomplete(error)) => {
                report.notices.push(Finding::new(FindingKind::Unreachable, site.name(), error.to_string()));
                failure = failure.or(Some(error.into()));
            }
            Err(fault) => return Err(fault),
        }
    }
    failure.filter(|_| heads.is_empty()).map_or(Ok(heads), Err)
}

/// Builds the finding for a site that serves a new log (one with another origin). Also counts the previously witnessed
/// entries that the new log lacks.
async fn new_log(head: &SiteHead<'_>, last: &SignedCheckpoint) -> Result<(Finding, u64), AuditError> {
    let (checkpoint, name) = (head.view.newest(), head.site.name());
    let (origin, old, witnessed) = (head.view.origin(), &last.statement.origin, last.statement.head);
    let tiles = Tiles::open(head.site, checkpoint.statement.head).await?;
    let previous = checkpoint.statement.previous.as_ref().filter(|previous| previous.origin == *old);
    let kept = match previous {
        Some(previous) => {
            let is_true = tiles.extends(&previous.head).await?
                && (previous.head.size < witnessed.size || tiles.extends(&witnessed).await?);
            if !is_true {
                let text = text!(
                    "log baru {origin} mengaku meneruskan {old}, tetapi entrinya berbeda",
                    "the new log {origin} claims to continue {old}, but its entries differ"
                );
                let finding = Finding::new(FindingKind::Fork, name, text);
                return Err(finding.with_note(&last.note).with_note(&checkpoint.note).into());
            }
            previous.head.size
        }
        None => 0,
    };
    let (size, missing) = (witnessed.size, witnessed.size.saturating_sub(kept));
    let text = if previous.is_some() {
        text!(
            "log baru {origin} menggantikan {old}; menurut baris previous-nya, {missing} dari {size} entri yang sudah disaksikan hilang",
            "the new log {origin} replaces {old}; according to its previous line, {missing} of the {size} witnessed entries are missing"
        )
    } else {
        text!(
            "log baru {origin} tidak menyebut {old} sebagai pendahulunya; {missing} dari {size} entri yang sudah disaksikan hilang",
            "the new log {origin} does not name {old} as its predecessor; {missing} of the {size} witnessed entries are missing"
        )
    };
    let finding = Finding::new(FindingKind::NewLog, name, text);
    Ok((finding.with_note(&last.note).with_note(&checkpoint.note), missing))
}

/// Checks that all URLs serve the witnessed log. If some serve a new log and `accept_new` is set, drops the URLs that
/// still serve the old one.
async fn one_origin(
    heads: &mut Vec<SiteHead<'_>>,
    last: Option<&SignedCheckpoint>,
    accept_new: bool,
    report: &mut RoundReport,
) -> Result<(), AuditError> {
    if let Some(last) = last
        && let Some(head) = heads.iter().find(|head| head.view.origin() != last.statement.origin)
    {
        report.describe(&head.view.totals);
        let (mut finding, missing) = new_log(head, last).await?;
        report.missing = Some(missing);
        if !accept_new {
            finding.text.push_str(&text!(
                "; tanyakan sebabnya kepada operator, lalu jalankan sekali dengan --accept-new-log",
                "; ask the operators why, then run once with --accept-new-log"
            ));
            return Err(finding.into());
        }
        report.notices.push(finding);
        heads.retain(|head| head.view.origin() != last.statement.origin);
    }
    let Some((first, others)) = heads.split_first() else { return Ok(()) };
    let Some(other) = others.iter().find(|other| other.view.origin() != first.view.origin()) else {
        return Ok(());
    };
    let name = first.site.name();
    let text = text!("menyajikan log lain daripada {name}", "serves another log than {name}");
    let finding = Finding::new(FindingKind::SplitView, other.site.name(), text);
    Err(finding.with_note(&first.view.checkpoint.note).with_note(&other.view.checkpoint.note).into())
}

/// Whether two checkpoints cover the same log entries but state different vote totals.
fn totals_differ(one: &SignedCheckpoint, other: &SignedCheckpoint) -> bool {
    let (one, other) = (&one.statement, &other.statement);
    one.head == other.head && one.totals.zip(other.totals).is_some_and(|(one, other)| one != other)
}

/// Whether the checkpoint `other` is consistent with the checkpoint in `head`. Returns `None` if `other` has a larger
/// tree and that tree's tiles cannot be fetched from the site of `head`, or do not verify.
async fn is_consistent(
    head: &SiteHead<'_>,
    tiles: &Tiles<'_>,
    other: &SignedCheckpoint,
) -> Result<Option<bool>, AuditError> {
    if other.statement.head.size <= tiles.head.size {
        return Ok(Some(
            tiles.extends(&other.statement.head).await? && !totals_differ(&head.view.totals, other),
        ));
    }
    let Ok(larger) = Tiles::open(head.site, other.statement.head).await else { return Ok(None) };
    Ok(larger.extends(&tiles.head).await.ok())
}

/// Checks that the largest Merkle tree is consistent with the other checkpoints. These are the one that this witness
/// last verified, those of all URLs, and those of all other witnesses.
async fn one_tree(
    heads: &[SiteHead<'_>],
    largest: &SiteHead<'_>,
    state: &State,
    report: &mut RoundReport,
) -> Result<(), AuditError> {
    let (name, newest) = (largest.site.name(), largest.view.newest());
    let tiles = Tiles::open(largest.site, newest.statement.head).await?;
    let contradiction = |kind, url: &str, holder: &str, other: &SignedCheckpoint| {
        let (size, other_size) = (tiles.head.size, other.statement.head.size);
        let text = text!(
            "dua riwayat ditandatangani: checkpoint {name} ({size} entri) bertentangan dengan checkpoint {holder} ({other_size} entri); umumkan buktinya",
            "two histories were signed: the checkpoint of {name} ({size} entries) contradicts that of {holder} ({other_size} entries); publish the evidence"
        );
        let finding = Finding::new(kind, url, text).with_note(&other.note);
        AuditError::from(finding.with_note(&newest.note).with_note(&largest.view.totals.note))
    };
    if let Some(last) = state.last().filter(|last| last.statement.origin == largest.view.origin())
        && is_consistent(largest, &tiles, last).await? == Some(false)
    {
        return Err(contradiction(FindingKind::Fork, name, &text!("saksi ini", "this witness"), last));
    }
    let keys = [trusted(state, &largest.view), &largest.view.keys];
    for head in heads {
        let url = head.site.name();
        let own = [&head.view.checkpoint, &head.view.totals].map(|one| (url.to_owned(), one.clone()));
        let cosigned = head.witnesses.iter().filter_map(|witness| {
            let (name, checkpoint) = (&witness.name, witness.cosigned()?);
            let counts = checkpoint.statement.origin == largest.view.origin()
                && keys.iter().any(|keys| checkpoint.counts_under(keys));
            counts.then(|| (text!("saksi {name}", "the witness {name}"), checkpoint))
        });
        for (holder, other) in own.into_iter().chain(cosigned) {
            match is_consistent(largest, &tiles, &other).await? {
                Some(true) => {}
                Some(false) => return Err(contradiction(FindingKind::SplitView, url, &holder, &other)),
                None => {
                    let text = text!(
                        "{holder} sudah melihat checkpoint yang lebih baru",
                        "{holder} has seen a newer checkpoint"
                    );
                    report.notices.push(Finding::new(FindingKind::Stale, name, text));
                }
            }
        }
    }
    Ok(())
}

/// Compares each URL's checkpoint with `last`, the last witnessed checkpoint. Adds a notice for each URL that serves an
/// older one. Fails if even `best`, the URL with the newest totals, is behind `last`.
fn not_behind(
    heads: &[SiteHead<'_>],
    best: &SiteHead<'_>,
    last: &SignedCheckpoint,
    report: &mut RoundReport,
) -> Result<(), Finding> {
    let behind = |head: &SiteHead<'_>, older: &SignedCheckpoint, kind| {
        let (served, witnessed) = (&older.statement, &last.statement);
        let (size, index, last_size, last_index) =
            (served.head.size, served.index, witnessed.head.size, witnessed.index);
        let text = text!(
            "menyajikan {size} entri (indeks {index}), padahal {last_size} (indeks {last_index}) sudah disaksikan; cache basi atau simpul tertinggal akan pulih sendiri",
            "serves {size} entries (index {index}) after {last_size} (index {last_index}) were witnessed; a stale cache or a lagging node recovers by itself"
        );
        Finding::new(kind, head.site.name(), text).with_note(&last.note).with_note(&older.note)
    };
    if best.view.totals.is_older_than(last) {
        return Err(behind(best, &best.view.totals, FindingKind::WentBack));
    }
    for head in heads {
        let [older, _] = head.view.in_order();
        if older.statement.head.size < last.statement.head.size {
            report.notices.push(behind(head, older, FindingKind::Stale));
        }
    }
    Ok(())
}

/// Reads and checks the checkpoint of every site. Clears `report.notices` first.
pub(super) async fn check<'s>(
    sites: &'s [Site],
    state: &State,
    accept_new: bool,
    report: &mut RoundReport,
) -> Result<Heads<'s>, AuditError> {
    report.notices.clear();
    let mut heads = read_all(sites, state, report).await?;
    one_origin(&mut heads, state.last(), accept_new, report).await?;
    // On a tie the first URL wins.
    let largest = heads.iter().rev().max_by_key(|head| head.view.newest().statement.head.size);
    let best = heads.iter().rev().max_by_key(|head| head.view.totals.statement.index);
    let (largest, best) = largest.zip(best).ok_or_else(|| Failure::usage("--url"))?;
    report.describe(&best.view.totals);
    one_tree(&heads, largest, state, report).await?;
    if let Some(last) = state.last().filter(|last| last.statement.origin == best.view.origin()) {
        not_behind(&heads, best, last, report)?;
    }
    let (pinned, view) = (trusted(state, &best.view), &best.view);
    let adopts = view.totals.statement.keys == view.keys.hash() && view.keys.hash() != pinned.hash();
    if adopts {
        let text = text!(
            "daftar kunci baru dipakai; mayoritas kunci lama menandatanganinya",
            "adopted a new key list; a majority of the old keys signed for it"
        );
        report.notices.push(Finding::new(FindingKind::KeysChanged, best.site.name(), text));
    }
    Ok(Heads {
        best: view.clone(),
        tiles: Tiles::open(best.site, view.newest().statement.head).await?,
        positions: heads.iter().map(|head| head.position).collect(),
        keys: if adopts { view.keys.clone() } else { pinned.clone() },
    })
}
