//! Tests of two consecutive versions: which files are written, linked and dropped.

use std::os::unix::fs::MetadataExt as _;

use bytes::Bytes;

use super::*;
use crate::depth::Depth;

fn path(text: &str) -> SitePath {
    SitePath::parse(text).expect("a path")
}

fn content(text: &str) -> Content {
    Content::pack(Bytes::from(text.repeat(100)))
}

fn metadata(index: u64) -> ResponseMetadata {
    ResponseMetadata { index, late: false, etag: Some(format!("\"{index}\"")) }
}

fn state() -> State {
    State {
        cluster: "00".repeat(16),
        epoch: 1,
        history: None,
        index: 1,
        at: None,
        whole: true,
        depth: Depth::Nation,
        sirekap: false,
        link_scope: None,
        contests: Vec::new(),
    }
}

fn inode(place: &Path) -> u64 {
    fs::metadata(place).expect("a file").ino()
}

#[test]
fn unchanged_files_are_linked_and_changed_ones_rewritten() {
    let folder = tempfile::tempdir().expect("a folder");
    let directory = Directory::open(folder.path()).expect("opens");
    let (home, region) = (path("/"), path("/ppwp/31"));
    let mut draft = Draft::new(&directory, None, false).expect("a draft");
    draft.put(&home, &content("a"), &metadata(1)).expect("written");
    draft.put(&region, &content("b"), &metadata(1)).expect("written");
    assert!(!draft.unchanged());
    let (_, first) = draft.finish(state()).expect("shown");
    let loaded = Base::load(&directory).expect("readable").expect("a version");
    assert_eq!(loaded.manifest, first.manifest);

    let mut draft = Draft::new(&directory, Some(&first), true).expect("a draft");
    assert!(draft.unchanged());
    assert_eq!(draft.tag(&home).as_deref(), Some("\"1\""));
    draft.keep(&home, &metadata(2));
    draft.put(&region, &content("b"), &metadata(2)).expect("the same bytes");
    assert!(draft.unchanged());
    draft.put(&region, &content("c"), &metadata(3)).expect("written");
    draft.put(&region, &content("d"), &metadata(4)).expect("written again");
    assert_eq!(draft.body(&region), Some(content("d").plain.to_vec()));
    let (_, second) = draft.finish(state()).expect("shown");
    let places = |path: &SitePath| (first.folder.join(path.file()), second.folder.join(path.file()));
    let (before, after) = places(&home);
    assert_eq!(inode(&before), inode(&after));
    assert_eq!(inode(&packed_path(&before, Packing::Gzip)), inode(&packed_path(&after, Packing::Gzip)));
    let (before, after) = places(&region);
    assert_eq!(fs::read(before).expect("the old one"), content("b").plain);
    assert_eq!(fs::read(after).expect("the new one"), content("d").plain);
}

#[test]
fn page_is_rewritten_if_a_compressed_variant_is_missing() {
    let folder = tempfile::tempdir().expect("a folder");
    let directory = Directory::open(folder.path()).expect("opens");
    let home = path("/");
    let mut draft = Draft::new(&directory, None, false).expect("a draft");
    draft.put(&home, &content("a"), &metadata(1)).expect("written");
    let (_, first) = draft.finish(state()).expect("shown");
    remove_file(&packed_path(&first.folder.join("index.html"), Packing::Brotli)).expect("removed");
    let mut draft = Draft::new(&directory, Some(&first), true).expect("a draft");
    assert_eq!(draft.tag(&home), None);
    draft.put(&home, &content("a"), &metadata(1)).expect("written");
    assert!(!draft.unchanged());
    let (_, second) = draft.finish(state()).expect("shown");
    assert!(packed_path(&second.folder.join("index.html"), Packing::Brotli).exists());
}

#[test]
fn empty_draft_inherits_only_explicitly_kept_files() {
    let folder = tempfile::tempdir().expect("a folder");
    let directory = Directory::open(folder.path()).expect("opens");
    let mut draft = Draft::new(&directory, None, false).expect("a draft");
    draft.put(&path("/"), &content("a"), &metadata(1)).expect("written");
    draft.put(&path("/ppwp/31"), &content("b"), &metadata(1)).expect("written");
    let (_, first) = draft.finish(state()).expect("shown");
    let mut draft = Draft::new(&directory, Some(&first), false).expect("a draft");
    draft.keep(&path("/"), &metadata(2));
    assert!(!draft.unchanged());
    let (_, second) = draft.finish(state()).expect("shown");
    assert!(second.folder.join("index.html").exists() && !second.folder.join("ppwp").exists());
}
