//! Tests of the export cache, with fake files and a paused clock.

use api_reads::fixture::ppwp;
use api_reads::ports::{AttachmentError, Content, ScratchFile};
use bytes::Bytes;
use futures_util::FutureExt as _;
use tally::region::RegionCode;

use super::*;
use crate::export::region::{Format, Moment};

/// A fake node with a configurable generation time and file size.
struct Node {
    exports: Exports,
    takes: Duration,
    bytes: u64,
    index: Arc<AtomicU64>,
    /// How many of the node's log entries are forms.
    forms: Arc<AtomicU64>,
    may_grow: bool,
}

struct EmptyFile;

impl Content for EmptyFile {
    fn read(&self, _: u64, _: usize) -> BoxFuture<'_, Result<Bytes, AttachmentError>> {
        async { Ok(Bytes::new()) }.boxed()
    }
}

impl ScratchFile for EmptyFile {
    fn write(&mut self, _: Bytes) -> BoxFuture<'_, Result<(), AttachmentError>> {
        async { Ok(()) }.boxed()
    }
}

impl Node {
    fn new(takes_s: u64, bytes: u64) -> Self {
        let takes = Duration::from_secs(takes_s);
        let (exports, index, forms) = Default::default();
        Self { exports, takes, bytes, index, forms, may_grow: false }
    }

    fn entry(&self) {
        self.index.fetch_add(1, Ordering::Relaxed);
    }

    fn form(&self) {
        self.forms.fetch_add(1, Ordering::Relaxed);
        self.entry();
    }

    /// Requests an export file that is current up to log index `index` or later.
    async fn file(&self, index: u64) -> Outcome {
        let order = Order { contest: ppwp(), region: RegionCode::NATION, format: Format::Csv, packed: false };
        let version = self.forms.load(Ordering::Relaxed);
        let wanted = ExportFreshness { epoch: 1, version, index, may_grow: self.may_grow };
        let begin = |slot: ExportSlot| -> Result<ExportJob, Failure> {
            let (takes, bytes) = (self.takes, self.bytes);
            let (forms, index) = (Arc::clone(&self.forms), Arc::clone(&self.index));
            let making = async move {
                let (version, index) = (forms.load(Ordering::Relaxed), index.load(Ordering::Relaxed));
                let writer = slot.begin(Box::new(EmptyFile), Moment { version, index, ..Moment::default() });
                writer.grow(bytes);
                tokio::time::sleep(takes).await;
                Ok(writer.finish())
            };
            Ok(making.boxed())
        };
        self.exports.get(order, wanted, begin).await
    }

    /// Like `file`, but returns only the log index of the file.
    async fn file_index(&self, index: u64) -> Result<u64, Failure> {
        self.file(index).await.map(|file| file.moment.index)
    }
}

async fn sleep_s(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

#[tokio::test(start_paused = true)]
async fn outdated_export_is_served_during_slow_regeneration() {
    let node = Node::new(40, 1);
    assert_eq!(node.file_index(0).await, Err(Failure::NotYet));
    sleep_s(20).await;
    // The first file is ready now. Generating a replacement takes another 40 s.
    for _ in 0..3 {
        node.form();
        let asked = Instant::now();
        assert_eq!((node.file_index(0).await, asked.elapsed()), (Ok(0), Duration::ZERO));
        sleep_s(10).await;
    }
    sleep_s(20).await;
    assert_eq!(node.file_index(0).await, Ok(1), "the successor, started by a later request");
}

#[tokio::test(start_paused = true)]
async fn outdated_export_is_replaced_at_once_if_regeneration_is_fast() {
    let node = Node::new(1, 1);
    for index in 1..4 {
        node.form();
        assert_eq!(node.file_index(0).await, Ok(index));
    }
    node.entry();
    assert_eq!(node.file_index(0).await, Ok(3), "no form has come in");
    sleep_s(300).await;
    assert_eq!(node.file_index(0).await, Ok(4), "names may have changed");
}

#[tokio::test(start_paused = true)]
async fn export_is_never_older_than_the_requested_index() {
    for takes_s in [1, 40] {
        let node = Node::new(takes_s, 1);
        drop(node.file(0).await);
        sleep_s(60).await;
        assert_eq!(node.file_index(0).await, Ok(0));
        // Append a log entry that leaves the region's sums unchanged, as adding a station would.
        node.entry();
        assert_eq!(node.file_index(0).await, Ok(0));
        let first = node.file_index(1).await;
        assert_eq!(first, if takes_s == 1 { Ok(1) } else { Err(Failure::NotYet) });
        sleep_s(60).await;
        node.form();
        let expected = if takes_s == 1 { 2 } else { 1 };
        assert_eq!(node.file_index(1).await, Ok(expected), "a retry with that index");
    }
}

#[tokio::test(start_paused = true)]
async fn open_downloads_count_against_the_disk_budget() {
    let node = Node::new(1, CACHE_BYTES_MAX);
    let first = node.file(0).await.unwrap();
    node.form();
    let second = node.file(0).await.unwrap();
    node.form();
    assert_eq!(node.file_index(2).await, Err(Failure::Unread));
    assert_eq!(node.file_index(0).await, Ok(1), "the newest finished file");
    drop(first);
    assert_eq!(node.file_index(2).await, Ok(2));
    drop(second);
    node.exports.cache.lock().entries.clear();
    assert_eq!(node.exports.bytes.load(Ordering::Relaxed), 0);
}

#[tokio::test(start_paused = true)]
async fn previous_export_is_served_while_the_generator_is_busy() {
    let node = Node::new(1, 1);
    assert_eq!(node.file_index(0).await, Ok(0));
    node.form();
    let turn = node.exports.generator.acquire().await.unwrap();
    assert_eq!(node.file_index(0).await, Ok(0), "the previous file after the timeout");
    assert_eq!(node.file_index(1).await, Err(Failure::NotYet));
    drop(turn);
    assert_eq!(node.file_index(1).await, Ok(1));
}

#[tokio::test(start_paused = true)]
async fn slow_export_is_sent_while_it_grows_and_ends_only_when_whole() {
    let (node, asked) = (Node { may_grow: true, ..Node::new(20, 1) }, Instant::now());
    let file = node.file(0).await.unwrap();
    assert_eq!((file.tag(), asked.elapsed()), (None, WHOLE_WITHIN));
    node.form();
    assert_eq!((node.file_index(0).await, asked.elapsed()), (Ok(0), WHOLE_WITHIN), "the same file");
    file.read(0, 1).await.unwrap();
    assert_eq!(asked.elapsed(), WHOLE_WITHIN);
    let (end, newer) = tokio::join!(async { (file.read(1, 1).await, asked.elapsed()) }, node.file_index(1));
    assert_eq!((end.0.unwrap().len(), end.1), (0, node.takes));
    assert!(file.tag().is_some());
    assert_eq!(newer, Ok(1), "never older than the requested index");
}

#[tokio::test(start_paused = true)]
async fn download_of_an_abandoned_export_fails() {
    let node = Node { may_grow: true, ..Node::new(2 * GENERATION_MAX.as_secs(), 1) };
    let file = node.file(0).await.unwrap();
    assert!(file.read(1, 1).await.is_err());
    drop(file);
    node.exports.cache.lock().settle(Instant::now());
    assert_eq!(node.exports.bytes.load(Ordering::Relaxed), 0);
}

#[tokio::test(start_paused = true)]
async fn retry_of_a_broken_download_gets_the_older_file() {
    let mut node = Node { may_grow: true, ..Node::new(1, 1) };
    node.file(0).await.unwrap();
    node.form();
    node.takes = 2 * GENERATION_MAX;
    assert!(node.file(0).await.unwrap().read(1, 1).await.is_err());
    sleep_s(1).await;
    let older = node.file(0).await.unwrap();
    assert!(older.moment.index == 0 && older.tag().is_some());
}

#[tokio::test(start_paused = true)]
async fn quick_export_is_whole_even_after_a_long_queue() {
    let node = Node { may_grow: true, ..Node::new(1, 1) };
    let turn = node.exports.generator.acquire().await.unwrap();
    let busy = async {
        sleep_s(10).await;
        drop(turn);
    };
    assert!(tokio::join!(node.file(0), busy).0.unwrap().tag().is_some());
}
