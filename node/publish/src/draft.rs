//! The site version under construction. New files are written at once; unchanged ones are hard-linked at the end.
//!
//! Invariant: files of earlier versions are never modified. Changed content is written to a new file. An old file is
//! linked only if its size matches its manifest entry.

use std::collections::BTreeSet;
use std::fs::{self, OpenOptions};
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use node_setup::durable;
use node_setup::failure::Failure;
use tally::units;
use tempfile::NamedTempFile;

use super::address::{MANIFEST_FILE, SitePath};
use super::directory::{Directory, disk_failure, remove_file};
use super::links::Scope;
use super::manifest::{Entries, Entry, FileDigest, Manifest, ResultsVersion, State};
use super::variants::{Content, Packing, sha256};

/// The currently published version of the site. The next version is built from it.
#[derive(Clone, Debug)]
pub struct Base {
    pub folder: PathBuf,
    pub manifest: Manifest,
}

impl Base {
    /// Loads the current version; `None` if there is none or this release cannot read its manifest.
    pub fn load(directory: &Directory) -> Result<Option<Self>, Failure> {
        let Some(number) = directory.current()? else { return Ok(None) };
        let folder = directory.version(number);
        let manifest = fs::read(folder.join(MANIFEST_FILE)).ok();
        let manifest = manifest.and_then(|bytes| Manifest::decode(&bytes));
        Ok(manifest.map(|manifest| Self { folder, manifest }))
    }

    /// Whether all files are complete on disk.
    pub(super) fn is_complete(&self) -> bool {
        self.manifest.entries.iter().all(|(path, entry)| is_complete(entry, &self.folder.join(path.file())))
    }
}

#[derive(Clone, Debug)]
pub struct ResponseMetadata {
    pub index: u64,
    /// Whether the responding node had no recent contact with the leader, so its data may be stale.
    pub late: bool,
    pub etag: Option<String>,
}

/// A downloaded file that is not yet part of the draft.
pub(super) struct StagedFile {
    pub(super) file: NamedTempFile,
    pub(super) content: FileDigest,
    pub(super) packed: Option<(NamedTempFile, FileDigest)>,
}

/// The site version that is being built.
pub struct Draft<'d> {
    directory: &'d Directory,
    base: Option<&'d Base>,
    entries: Entries,
    /// Files already written.
    fresh: BTreeSet<SitePath>,
    /// The paths that pages may link to; `None` for all.
    pub(super) scope: Option<Arc<Scope>>,
}

impl<'d> Draft<'d> {
    /// Creates a draft. If `all` is set, it starts with all entries of `base`. Otherwise it starts empty.
    pub fn new(directory: &'d Directory, base: Option<&'d Base>, all: bool) -> Result<Self, Failure> {
        directory.discard()?;
        let entries = base.filter(|_| all).map(|base| base.manifest.entries.clone()).unwrap_or_default();
        Ok(Self { directory, base, entries, fresh: BTreeSet::new(), scope: None })
    }

    pub const fn entries(&self) -> &Entries {
        &self.entries
    }

    /// How many files are new.
    pub fn fresh(&self) -> usize {
        self.fresh.len()
    }

    fn known(&self, path: &SitePath) -> Option<&Entry> {
        self.entries.get(path).or_else(|| self.base?.manifest.entries.get(path))
    }

    /// The current location of a file.
    fn place(&self, path: &SitePath) -> Option<PathBuf> {
        if self.fresh.contains(path) {
            return Some(self.directory.partial().join(path.file()));
        }
        Some(self.base?.folder.join(path.file()))
    }

    /// Whether a file and its compressed variants are complete on disk.
    fn is_complete(&self, path: &SitePath) -> bool {
        self.known(path).zip(self.place(path)).is_some_and(|(entry, place)| is_complete(entry, &place))
    }

    /// The `ETag` of a file that is complete on disk.
    pub fn tag(&self, path: &SitePath) -> Option<String> {
        self.known(path)?.etag.clone().filter(|_| self.is_complete(path))
    }

    /// The bytes of a file, if it is on disk.
    pub fn body(&self, path: &SitePath) -> Option<Vec<u8>> {
        self.known(path)?;
        fs::read(self.place(path)?).ok()
    }

    /// Records that a file is unchanged.
    pub fn keep(&mut self, path: &SitePath, metadata: &ResponseMetadata) {
        let Some(mut entry) = self.known(path).cloned() else { return };
        (entry.index, entry.late) = (metadata.index, metadata.late);
        self.entries.insert(path.clone(), entry);
    }

    /// Whether the local file and its compressed variants match `entry`. The variants are compared too, because another
    /// Rakit release may compress the same file differently.
    fn has(&self, path: &SitePath, entry: &Entry) -> bool {
        let same = |former: &Entry| {
            (former.size, &former.sha256) == (entry.size, &entry.sha256)
                && (&former.gzip, &former.brotli) == (&entry.gzip, &entry.brotli)
        };
        self.known(path).is_some_and(same) && self.is_complete(path)
    }

    pub fn put(
        &mut self,
        path: &SitePath,
        content: &Content,
        metadata: &ResponseMetadata,
    ) -> Result<(), Failure> {
        let digest = |bytes: &[u8]| FileDigest { size: units::to_u64(bytes.len()), sha256: sha256(bytes) };
        let variants = [Packing::Gzip, Packing::Brotli].map(|packing| content.packed(packing).map(digest));
        let entry = entry(digest(&content.plain), variants, metadata);
        if !self.has(path, &entry) {
            self.write(path, content)?;
        }
        self.entries.insert(path.clone(), entry);
        Ok(())
    }

    /// Creates the draft's folder. Downloaded files are staged there until [`Self::adopt`] adds them to the draft.
    pub(super) fn folder(&self) -> Result<PathBuf, Failure> {
        let partial = self.directory.partial();
        fs::create_dir_all(&partial).map_err(|error| disk_failure(&partial, &error))?;
        Ok(partial)
    }

    /// Moves a downloaded file into the draft.
    pub(super) fn adopt(
        &mut self,
        path: &SitePath,
        staged: StagedFile,
        metadata: &ResponseMetadata,
    ) -> Result<(), Failure> {
        let StagedFile { file, content, packed } = staged;
        let (packed, gzip) = packed.unzip();
        let entry = entry(content, [gzip, None], metadata);
        if !self.has(path, &entry) {
            let place = self.directory.partial().join(path.file());
            let folder = place.parent().map_or(Ok(()), fs::create_dir_all);
            folder.map_err(|error| disk_failure(&place, &error))?;
            let moved = |file: NamedTempFile, place: &Path| {
                file.persist(place).map(drop).map_err(|error| disk_failure(place, &error.error))
            };
            moved(file, &place)?;
            for packing in Packing::ALL {
                remove_file(&packed_path(&place, packing))?;
            }
            packed.map_or(Ok(()), |packed| moved(packed, &packed_path(&place, Packing::Gzip)))?;
            self.fresh.insert(path.clone());
        }
        self.entries.insert(path.clone(), entry);
        Ok(())
    }

    /// Keeps a file's existing local copy, if complete. Call it when the file was not requested or its fetch failed.
    pub(super) fn hold(&mut self, path: &SitePath) {
        let known = self.known(path).filter(|_| self.is_complete(path)).cloned();
        if let Some(entry) = known {
            self.entries.insert(path.clone(), entry);
        }
    }

    pub(super) fn forget(&mut self, path: &SitePath) {
        self.entries.remove(path);
    }

    /// Removes the transparency log's files from the draft. Returns the paths of all transparency log files that the
    /// previously published version has.
    pub(super) fn release_log(&mut self) -> Vec<SitePath> {
        self.entries.retain(|path, _| !path.is_of_log());
        let paths = self.base.into_iter().flat_map(|base| base.manifest.entries.keys());
        paths.filter(|path| path.is_of_log()).cloned().collect()
    }

    /// Records that the file at `path` contains version `shown` of its region's results.
    pub fn mark(&mut self, path: &SitePath, shown: Option<ResultsVersion>) {
        if let Some(entry) = self.entries.get_mut(path) {
            entry.results = shown;
        }
    }

    fn write(&mut self, path: &SitePath, content: &Content) -> Result<(), Failure> {
        let place = self.directory.partial().join(path.file());
        create(&place, &content.plain)?;
        let is_rewritten = !self.fresh.insert(path.clone());
        for packing in Packing::ALL {
            let place = packed_path(&place, packing);
            match content.packed(packing) {
                Some(bytes) => create(&place, bytes)?,
                None if is_rewritten => remove_file(&place)?,
                None => {}
            }
        }
        Ok(())
    }

    /// Whether the draft has the same files and metadata as the published version that it is based on.
    pub fn unchanged(&self) -> bool {
        let Some(base) = self.base else { return false };
        let shown = self.entries.iter().map(|(path, entry)| (path, entry.results));
        self.fresh.is_empty()
            && shown.eq(base.manifest.entries.iter().map(|(path, entry)| (path, entry.results)))
    }

    /// Hard-links the unchanged files, writes the manifest and makes this version current. Returns the version's
    /// number, and the version itself as the `Base` for the next draft.
    pub fn finish(self, state: State) -> Result<(u64, Base), Failure> {
        let partial = self.folder()?;
        if let Some(base) = self.base {
            let kept = self.entries.iter().filter(|(path, _)| !self.fresh.contains(*path));
            link_all(kept, &base.folder, &partial)?;
        }
        let manifest = Manifest { state, entries: self.entries };
        let bytes = manifest.encode().map_err(|error| Failure::failed(error.to_string()))?;
        create(&partial.join(MANIFEST_FILE), &bytes)?;
        let number = self.directory.publish()?;
        Ok((number, Base { folder: self.directory.version(number), manifest }))
    }

    /// Returns the draft's file entries without publishing it as a version.
    pub fn into_entries(self) -> Entries {
        self.entries
    }
}

fn entry(plain: FileDigest, [gzip, brotli]: [Option<FileDigest>; 2], metadata: &ResponseMetadata) -> Entry {
    let (FileDigest { size, sha256 }, ResponseMetadata { index, late, etag }) = (plain, metadata.clone());
    Entry { size, sha256, etag, index, late, results: None, gzip, brotli }
}

fn is_complete(entry: &Entry, place: &Path) -> bool {
    let has = |place: &Path, size: u64| fs::metadata(place).is_ok_and(|found| found.len() == size);
    let packed = |packing: Packing| {
        entry.variant(packing).is_none_or(|variant| has(&packed_path(place, packing), variant.size))
    };
    has(place, entry.size) && Packing::ALL.into_iter().all(packed)
}

fn packed_path(place: &Path, packing: Packing) -> PathBuf {
    place.with_added_extension(packing.extension())
}

/// Always creates a new file, because an existing one may be a hard link into an earlier version.
fn create(place: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let open = || OpenOptions::new().write(true).create_new(true).open(place);
    let file = open().or_else(|error| {
        if error.kind() == ErrorKind::AlreadyExists {
            fs::remove_file(place)?;
        } else {
            place.parent().map_or(Ok(()), fs::create_dir_all)?;
        }
        open()
    });
    file.and_then(|mut file| file.write_all(bytes)).map_err(|error| disk_failure(place, &error))
}

/// Links files and their compressed variants from one folder into another.
fn link_all<'e>(
    entries: impl Iterator<Item = (&'e SitePath, &'e Entry)>,
    from: &Path,
    to: &Path,
) -> Result<(), Failure> {
    let mut folders = BTreeSet::new();
    for (path, entry) in entries {
        let file = path.file();
        let (from, to) = (from.join(&file), to.join(&file));
        let folder = to.parent().map(Path::to_owned).unwrap_or_default();
        if !folders.contains(&folder) {
            fs::create_dir_all(&folder).map_err(|error| disk_failure(&folder, &error))?;
            folders.insert(folder);
        }
        link(&from, &to)?;
        let packed = Packing::ALL.into_iter().filter(|packing| entry.variant(*packing).is_some());
        for packing in packed {
            link(&packed_path(&from, packing), &packed_path(&to, packing))?;
        }
    }
    Ok(())
}

fn link(from: &Path, to: &Path) -> Result<(), Failure> {
    durable::link(from, to).map_err(|error| disk_failure(to, &error))
}

#[cfg(test)]
#[path = "draft_tests.rs"]
mod tests;
