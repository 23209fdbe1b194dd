//! Fetches downloads and photos. They are streamed to disk because they may be larger than memory.
//!
//! Invariant: a download is marked with a state of its region only if it shows exactly that state. If forms arrived
//! during the fetch, it stays unmarked and is fetched again at the next refresh.

use std::collections::BTreeSet;
use std::io::{self, Read as _, Seek as _};
use std::path::Path;
use std::time::Duration;

use api_contract::dto::results::ResultsPage;
use node_client::download::{Download, unwritten};
use node_setup::failure::Failure;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::region::Level;
use tempfile::NamedTempFile;
use tokio::time::Instant;

use super::address::SitePath;
use super::backlog::FetchBudget;
use super::draft::{Draft, ResponseMetadata};
use super::manifest::{FileDigest, ResultsVersion};
use super::media::Media;
use super::source::{FileResponse, Source};

/// Timeout for a download. The national files take a node longer than any page.
const DOWNLOAD_PATIENCE: Duration = Duration::from_mins(5);
/// Timeout for a photo, which the node may have to fetch from a peer.
const PHOTO_PATIENCE: Duration = Duration::from_secs(30);
/// Bytes that are hashed at a time.
const PIECE_BYTES: usize = 256 * 1024;

/// A downloaded file that is not yet part of the draft.
pub(super) struct StagedFile {
    pub(super) file: NamedTempFile,
    /// Its size and hash.
    pub(super) content: FileDigest,
    /// Its gzip variant.
    pub(super) packed: Option<(NamedTempFile, FileDigest)>,
}

/// The outcome of fetching a file. `here` is the path of its previous version.
pub(super) enum Outcome {
    /// A node has it.
    File {
        path: SitePath,
        sight: ResponseMetadata,
        /// `None` if the local file is unchanged.
        landed: Option<StagedFile>,
    },
    /// The file does not exist.
    Nowhere(Option<SitePath>),
    /// The fetch failed.
    Late { address: String, here: Option<SitePath>, why: String },
    /// The fetch was postponed for lack of time.
    PutOff(Option<SitePath>),
}

/// Size and hash of a file.
fn measure(file: &mut NamedTempFile) -> io::Result<FileDigest> {
    file.rewind()?;
    let (mut digest, mut size, mut piece) = (Sha256::new(), 0_u64, vec![0; PIECE_BYTES]);
    loop {
        let length = file.read(&mut piece)?;
        let Some(read @ [_, ..]) = piece.get(..length) else { break };
        digest.update(read);
        size += tally::units::to_u64(length);
    }
    Ok(FileDigest { size, sha256: hex(&digest.finalize()) })
}

fn land(download: Download) -> io::Result<StagedFile> {
    let Download { mut file, packed, .. } = download;
    let content = measure(&mut file)?;
    let packed = packed.map(|mut packed| measure(&mut packed).map(|size| (packed, size))).transpose()?;
    let packed = packed.filter(|(_, packed)| packed.size < content.size);
    Ok(StagedFile { file, content, packed })
}

async fn landed(download: Option<Download>, folder: &Path) -> Result<Option<StagedFile>, Failure> {
    let Some(download) = download else { return Ok(None) };
    let landed = tokio::task::spawn_blocking(move || land(download)).await;
    let landed = landed.map_err(|error| Failure::failed(error.to_string()))?;
    landed.map(Some).map_err(|error| unwritten(folder, &error))
}

/// A file to request, and the `ETag` of the local copy.
struct FileRequest {
    path: SitePath,
    tag: Option<String>,
}

/// A region whose downloads are older than its results.
pub(super) struct Region {
    files: Vec<FileRequest>,
    results: FileRequest,
    shown: ResultsVersion,
    /// Log index at which its pages were last checked.
    seen: u64,
}

/// Regions down to a level whose downloads are outdated, oldest first. The order is fair when forms arrive faster than
/// files are generated.
///
/// Files in `due` are always included. Other files in `but` are excluded, even if they are outdated.
pub(super) fn outdated(
    draft: &Draft<'_>,
    lowest: Level,
    (due, but): (&BTreeSet<String>, &BTreeSet<String>),
) -> Vec<Region> {
    let asked = |path: SitePath| FileRequest { tag: draft.tag(&path), path };
    let mut regions = Vec::new();
    for (path, entry) in draft.entries() {
        let Some((shown, (contest, region))) = entry.results.zip(path.region_of_results()) else { continue };
        if region.level() > lowest {
            continue;
        }
        let is_of_it = |path: &SitePath| {
            let known = draft.entries().get(path).and_then(|entry| entry.results);
            known.is_some_and(|known| known.version == shown.version)
        };
        let files = SitePath::downloads(contest, region);
        let files: Vec<SitePath> = files
            .filter(|path| due.contains(path.as_str()) || !is_of_it(path) && !but.contains(path.as_str()))
            .collect();
        let oldest = files.iter().map(|path| draft.entries().get(path).map_or(0, |entry| entry.index)).min();
        if let Some(oldest) = oldest {
            let files = files.into_iter().map(asked).collect();
            regions.push((oldest, Region { files, results: asked(path.clone()), shown, seen: entry.index }));
        }
    }
    regions.sort_by_key(|(oldest, _)| *oldest);
    regions.into_iter().map(|(_, region)| region).collect()
}

/// Fetches a region's downloads, and determines their state where that is certain.
pub(super) async fn fetch_region(
    source: &Source,
    region: Region,
    folder: &Path,
    patience: &FetchBudget,
) -> Result<(Vec<Outcome>, Option<ResultsVersion>), Failure> {
    let Region { files, results, shown, seen } = region;
    let (mut outcomes, mut newest, mut came) = (Vec::new(), seen, false);
    for FileRequest { path, tag } in files {
        let Some(most) = patience.next(DOWNLOAD_PATIENCE) else {
            outcomes.push(Outcome::PutOff(Some(path)));
            continue;
        };
        let began = Instant::now();
        // Require at least the pages' index: names and stations can change without a form.
        let wanted = (tag.as_deref(), seen);
        let late = |path: SitePath, why| {
            patience.spend(began.elapsed());
            Outcome::Late { address: path.to_string(), here: Some(path), why }
        };
        outcomes.push(match source.fetch(path.as_str(), wanted, folder, most).await? {
            FileResponse::File { media_type, download: Some(_), .. }
                if !path.media().is_said_by(&media_type) =>
            {
                late(path, media_type)
            }
            FileResponse::File { sight, download, .. } => {
                (newest, came) = (newest.max(sight.index), true);
                Outcome::File { path, sight, landed: landed(download, folder).await? }
            }
            FileResponse::Nowhere => Outcome::Nowhere(Some(path)),
            FileResponse::Late(why) => late(path, why),
        });
    }
    if !came {
        return Ok((outcomes, None));
    }
    // If the results are unchanged afterwards, they did not change during the fetch.
    let FileRequest { path, tag } = results;
    let later = source.fetch_changed(path.as_str(), Media::Json, (tag.as_deref(), newest)).await?;
    let same = later.is_some_and(|later| match later.body {
        None => true,
        Some(body) => {
            serde_json::from_slice::<ResultsPage>(&body).is_ok_and(|page| page.as_of.version == shown.version)
        }
    });
    Ok((outcomes, same.then_some(shown)))
}

/// A photo to fetch.
pub(super) struct Photo {
    sha256: String,
    /// Log index at which a form referenced it.
    floor: u64,
    /// Media type and `ETag` of the local copy.
    known: Option<(Media, String)>,
}

impl Photo {
    /// Its URL path.
    pub(super) fn address(sha256: &str) -> String {
        format!("/api/v1/attachments/{sha256}")
    }

    fn paths(sha256: &str) -> impl Iterator<Item = (Media, SitePath)> + '_ {
        Media::PHOTOS.into_iter().filter_map(|media| Some((media, SitePath::photo(sha256, media)?)))
    }

    /// Whether a draft has it.
    pub(super) fn is_in(draft: &Draft<'_>, sha256: &str) -> bool {
        Self::paths(sha256).any(|(_, path)| draft.entries().contains_key(&path))
    }

    pub(super) fn new(draft: &Draft<'_>, sha256: String, floor: u64) -> Self {
        let known = Self::paths(&sha256).find_map(|(media, path)| Some((media, draft.tag(&path)?)));
        Self { sha256, floor, known }
    }

    /// Fetches the photo from a node that has applied the form that references it. Also returns that log index.
    pub(super) async fn fetch(
        self,
        source: &Source,
        folder: &Path,
        patience: &FetchBudget,
    ) -> Result<(String, u64, Outcome), Failure> {
        let outcome = self.outcome(source, folder, patience).await?;
        Ok((self.sha256, self.floor, outcome))
    }

    async fn outcome(
        &self,
        source: &Source,
        folder: &Path,
        patience: &FetchBudget,
    ) -> Result<Outcome, Failure> {
        let here = self.known.as_ref().and_then(|(media, _)| SitePath::photo(&self.sha256, *media));
        let tag = self.known.as_ref().map(|(_, tag)| tag.as_str());
        let Some(most) = patience.next(PHOTO_PATIENCE) else { return Ok(Outcome::PutOff(here)) };
        let (began, address) = (Instant::now(), Self::address(&self.sha256));
        let (sight, media_type, download) =
            match source.fetch(&address, (tag, self.floor), folder, most).await? {
                FileResponse::File { sight, media_type, download } => (sight, media_type, download),
                FileResponse::Nowhere => return Ok(Outcome::Nowhere(here)),
                FileResponse::Late(why) => {
                    patience.spend(began.elapsed());
                    return Ok(Outcome::Late { address, here, why });
                }
            };
        let Some(landed) = landed(download, folder).await? else {
            return Ok(match here {
                Some(path) => Outcome::File { path, sight, landed: None },
                None => Outcome::Nowhere(None),
            });
        };
        let media = Media::PHOTOS.into_iter().find(|media| media.is_said_by(&media_type));
        let path = media.and_then(|media| SitePath::photo(&self.sha256, media));
        if let Some(path) = path.filter(|_| landed.content.sha256 == self.sha256) {
            return Ok(Outcome::File { path, sight, landed: Some(landed) });
        }
        let why = format!("{media_type}, SHA-256 {}", landed.content.sha256);
        Ok(Outcome::Late { address, here, why })
    }
}
