//! Backups in a store that throttles, archives or forbids. A proxy in front of MinIO gives the answers of Amazon S3
//! that MinIO cannot be made to give.

use std::collections::BTreeSet;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use kit::command::{CommandOutput, finish};
use kit::country::stations;
use kit::minio::Minio;
use kit::wait::PATIENCE;
use rustix::process::Signal;
use tests::files::text;
use tests::follower::Follower;
use tests::{process, wait};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;

use super::{BACKUPS, World, large_pdf};

const SLOW_DOWN: Action = Action::Refuse(503, "SlowDown");
/// More failures in a row than the short retries of a node outlast.
const FAILURES: u32 = 5;

#[derive(Clone, Copy)]
enum Action {
    Pass,
    /// Answers with this status and error code.
    Refuse(u16, &'static str),
    /// Closes the connection after this many bytes of the response.
    Cut(u64),
}

/// Chooses the action for a request's head.
type Rule = Arc<Mutex<Box<dyn FnMut(&str) -> Action + Send>>>;

async fn forward(client: TcpStream, store: String, rule: Rule) -> io::Result<()> {
    let mut client = BufReader::new(client);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if client.read_line(&mut head).await? == 0 {
            return Ok(());
        }
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    client.read_exact(&mut body).await?;
    let action = rule.lock().unwrap()(&head);
    let bytes_max = match action {
        Action::Pass => u64::MAX,
        Action::Cut(bytes) => bytes,
        Action::Refuse(status, code) => {
            let error = format!("<Error><Code>{code}</Code></Error>");
            let answer = format!("HTTP/1.1 {status} No\r\nconnection: close\r\n\r\n{error}");
            return client.write_all(answer.as_bytes()).await;
        }
    };
    let mut store = TcpStream::connect(store).await?;
    store.write_all(head.replacen("\r\n", "\r\nconnection: close\r\n", 1).as_bytes()).await?;
    store.write_all(&body).await?;
    tokio::io::copy(&mut store.take(bytes_max), &mut client).await.map(drop)
}

/// One node, and commands that reach a store through the proxy.
struct Site {
    world: World,
    store: Minio,
    rule: Rule,
}

impl Site {
    async fn start() -> Self {
        Self::with(Minio::start(&std::env::temp_dir()).await.unwrap()).await
    }

    async fn with(store: Minio) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut settings = store.settings();
        settings
            .push(("RAKIT_BUCKET_ENDPOINT".to_owned(), format!("http://{}", listener.local_addr().unwrap())));
        let rule: Rule = Arc::new(Mutex::new(Box::new(|_| Action::Pass)));
        let address = store.address();
        let shared = Arc::clone(&rule);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward(client, address.clone(), Arc::clone(&shared)));
            }
        });
        Self { world: World::beside(settings).await, store, rule }
    }

    fn answer(&self, rule: impl FnMut(&str) -> Action + Send + 'static) {
        *self.rule.lock().unwrap() = Box::new(rule);
    }

    /// Refuses the requests whose head has `part`.
    fn refuse(&self, part: &'static str, status: u16, code: &'static str) {
        self.answer(
            move |head| if head.contains(part) { Action::Refuse(status, code) } else { Action::Pass },
        );
    }

    async fn check(&self) -> CommandOutput {
        let file = self.world.cluster.nodes()[0].settings();
        self.world.rakit(&["config", "check", text(&file), "--set", &format!("bucket.url={BACKUPS}")]).await
    }

    /// Reports a form with an attachment of two parts.
    async fn report_large(&self) {
        self.world.named_document(1, large_pdf(10_000_000)).await;
    }

    async fn has_locks(&self) -> bool {
        let listed = self.store.request("foto?list-type=2", &[]).await.unwrap();
        listed.contains("cadangan/locks/")
    }
}

#[tokio::test]
#[ignore = "needs clamd and MinIO"]
async fn backup_outlasts_throttling_and_lost_connections_at_every_step() {
    let site = Site::start().await;
    site.report_large().await;
    let faults = Arc::new(Mutex::new([
        ("list-type=2", SLOW_DOWN, FAILURES),
        ("PUT /foto/cadangan/objects/", SLOW_DOWN, FAILURES),
        ("DELETE /foto/cadangan/locks/", Action::Refuse(429, "TooManyRequests"), FAILURES),
        ("partNumber=1", SLOW_DOWN, FAILURES),
        ("partNumber=2", Action::Cut(0), FAILURES),
        // The download breaks in its second part, and the first attempts to resume it fail.
        ("GET /foto/cadangan/blobs/", Action::Cut(9_500_000), 1),
        ("\r\nrange: ", SLOW_DOWN, FAILURES),
    ]));
    let pending = Arc::clone(&faults);
    site.answer(move |head| {
        let mut pending = pending.lock().unwrap();
        let fault = pending.iter_mut().find(|(part, _, count)| *count > 0 && head.contains(*part));
        let Some((_, action, count)) = fault else { return Action::Pass };
        *count -= 1;
        *action
    });
    let taken = site.world.back_up().await.expect_code(0);
    assert!(taken.stderr.contains("retrying for up to 5 minutes"), "{taken:?}");
    assert_eq!(faults.lock().unwrap().map(|(_, _, count)| count), [0; 7], "every fault has occurred");
    assert!(!site.has_locks().await);
    assert_eq!(site.world.verify().await.expect_code(0).json()["photos"], 1);
}

/// Runs `command` until the store throttles a request whose head has `part`, and then sends it `signal`.
async fn interrupt(site: &Site, mut command: Command, part: &'static str, signal: Signal) -> CommandOutput {
    let is_throttled = Arc::new(AtomicBool::new(false));
    let seen = Arc::clone(&is_throttled);
    site.answer(move |head| {
        seen.fetch_or(head.contains(part), Ordering::Relaxed);
        if head.contains(part) { SLOW_DOWN } else { Action::Pass }
    });
    let child = command.spawn().unwrap();
    wait::until_true(part, async || is_throttled.load(Ordering::Relaxed)).await;
    process::signal(i32::try_from(child.id().unwrap()).unwrap(), signal);
    let ended = finish(child, PATIENCE).await.unwrap();
    site.answer(|_| Action::Pass);
    ended
}

#[tokio::test]
#[ignore = "needs clamd and MinIO"]
async fn signal_ends_backup_and_prune_and_releases_their_lock() {
    let site = Site::start().await;
    site.world.back_up().await.expect_code(0);
    site.world.named_photo(0).await;
    let stopped =
        interrupt(&site, site.world.backup_command(BACKUPS), "PUT /foto/cadangan/objects/", Signal::TERM)
            .await;
    assert!(stopped.code == 4 && stopped.stderr.contains("stopped by SIGTERM"), "{stopped:?}");
    assert!(!site.has_locks().await);

    // Photos are copied after the lock is released.
    let mut backup = site.world.backup_command(BACKUPS);
    backup.env("TMPDIR", site.world.cluster.folder());
    interrupt(&site, backup, "PUT /foto/cadangan/blobs/", Signal::TERM).await.expect_code(-1);

    let prune = site.world.command(&["backup", "prune", BACKUPS, "--keep", "1"]);
    interrupt(&site, prune, "DELETE /foto/cadangan/backups/", Signal::INT).await.expect_code(4);
    assert!(!site.has_locks().await);
    site.world.prune().await.expect_code(0);
}

#[tokio::test]
#[ignore = "needs clamd and MinIO"]
async fn backups_work_under_object_lock_with_a_key_that_cannot_delete() {
    let mut site = Site::with(Minio::start_locked(&std::env::temp_dir()).await.unwrap()).await;
    // Amazon S3 demands the headers of an upload, and refuses the algorithm's name on other requests.
    site.answer(|head| {
        let headers = ["x-amz-checksum-sha256: ", "x-amz-sdk-checksum-algorithm: "];
        if headers.map(|name| head.contains(name)) == [head.starts_with("PUT "); 2] {
            Action::Pass
        } else {
            Action::Refuse(400, "MissingContentMD5")
        }
    });
    let with_all_rights = site.world.store_settings.clone();
    site.world.store_settings.extend(site.store.key_without_delete().await.unwrap());
    let checked = site.check().await.expect_code(0);
    assert!(checked.stdout.contains("this key cannot delete"), "{checked:?}");
    site.world.store_settings.push(("RAKIT_BUCKET_URL".to_owned(), BACKUPS.to_owned()));
    let file = site.world.cluster.nodes()[0].settings();
    let for_photos = site.world.rakit(&["config", "check", text(&file)]).await.expect_code(5);
    assert!(for_photos.stdout.contains("this key cannot delete"), "{for_photos:?}");
    site.world.store_settings.pop();

    site.report_large().await;
    site.world.back_up().await.expect_code(0);
    site.world.named_photo(0).await;
    site.world.back_up().await.expect_code(0);
    let refused = site.world.prune().await.expect_code(5);
    assert!(refused.stderr.contains("a key that may delete"), "{refused:?}");
    site.world.back_up().await.expect_code(0);
    assert_eq!(site.world.verify().await.expect_code(0).json()["photos"], 2);
    let headers = site.store.request("foto/cadangan/FORMAT", &["--head"]).await.unwrap();
    assert!(headers.contains("COMPLIANCE"), "{headers}");

    assert!(site.has_locks().await);
    site.world.store_settings = with_all_rights;
    site.world.prune().await.expect_code(0);
    assert!(!site.has_locks().await);
    assert_eq!(site.world.verify().await.expect_code(0).json()["forms"], 2);
}

#[tokio::test]
#[ignore = "needs clamd and MinIO"]
async fn backups_survive_an_expired_format_and_archived_objects() {
    let site = Site::start().await;
    site.world.back_up().await.expect_code(0);
    site.store.request("foto/cadangan/FORMAT", &["-X", "DELETE"]).await.unwrap();
    for done in [site.world.verify().await, site.world.prune().await, site.world.back_up().await] {
        assert!(done.code == 0 && done.stderr.contains("cadangan/FORMAT is missing"), "{done:?}");
    }
    assert_eq!(site.store.request("foto/cadangan/FORMAT", &[]).await.unwrap(), "rakit backup format 1\n");

    site.refuse("GET /foto/cadangan/objects/", 403, "InvalidObjectState");
    let refused = site.world.verify().await.expect_code(5);
    assert!(refused.stderr.contains("is archived and cannot be read"), "{refused:?}");

    // Every object is archived until it is written again.
    let mut written = BTreeSet::new();
    site.answer(move |head| match head.split(' ').collect::<Vec<_>>()[..] {
        ["PUT", path, ..] => {
            written.insert(path.to_owned());
            Action::Pass
        }
        ["GET", path, ..] if !path.contains('?') && !written.contains(path) => {
            Action::Refuse(403, "InvalidObjectState")
        }
        _ => Action::Pass,
    });
    site.world.named_photo(0).await;
    let taken = site.world.back_up().await.expect_code(0).json();
    assert_eq!(taken["fetched_bytes"], taken["bytes"]);
    assert_eq!(site.world.verify().await.expect_code(0).json()["backup"], taken["backup"]);
}

#[tokio::test]
#[ignore = "needs clamd and MinIO"]
async fn config_check_fails_exactly_where_a_backup_fails() {
    let site = Site::start().await;
    site.report_large().await;
    for (part, cause) in [("?uploads", "a multipart upload"), ("delimiter=", "NotImplemented")] {
        site.refuse(part, 501, "NotImplemented");
        let refused = site.check().await.expect_code(5);
        assert!(refused.stdout.contains(cause), "{refused:?}");
        site.world.back_up().await.expect_code(4);
    }
    site.refuse("\r\nrange: ", 501, "NotImplemented");
    let checked = site.check().await.expect_code(0);
    assert!(checked.stdout.contains("range requests fail"), "{checked:?}");
    site.world.back_up().await.expect_code(0);
    assert_eq!(site.world.verify().await.expect_code(0).json()["photos"], 1);
}

#[tokio::test]
#[ignore = "needs clamd and MinIO"]
async fn follower_stores_log_and_photos_under_object_lock_with_a_key_that_cannot_delete() {
    let mut site = Site::with(Minio::start_locked(&std::env::temp_dir()).await.unwrap()).await;
    let with_all_rights = site.world.store_settings.clone();
    site.world.store_settings.extend(site.store.key_without_delete().await.unwrap());
    site.world.named_photo(0).await;
    let follower = Follower::start(&site.world.cluster, BACKUPS, &site.world.store_settings);
    follower.follows().await;
    let second = Follower::start(&site.world.cluster, BACKUPS, &site.world.store_settings);
    second.prints("another `rakit backup follow`").await;
    assert_eq!(second.ends().await, Some(4));
    let officer = &site.world.officer;
    site.world.named_photo(1).await;
    site.refuse("PUT /foto/cadangan/log/", 403, "AccessDenied");
    officer.report(&stations()[2], [3, 2, 1], 0).await;
    follower.prints("the log is not copied").await;
    site.answer(|_| Action::Pass);
    for station in &stations()[3..6] {
        follower.stores(officer.report(station, [3, 2, 1], 0).await).await;
    }
    wait::until_true("both photos", async || site.world.verify().await.done()).await;
    assert_eq!(follower.stop(Signal::TERM).await, Some(0));

    let follower = Follower::start(&site.world.cluster, BACKUPS, &site.world.store_settings);
    let listed = follower.stores(officer.report(&stations()[6], [3, 2, 1], 0).await).await;
    assert_eq!(listed["log"][0]["files"], 1, "{listed}");
    follower.stop(Signal::KILL).await;
    let target = site.world.cluster.folder().join("restored");
    let made =
        site.world.rakit(&["restore", BACKUPS, "--cluster-dir", text(&target)]).await.expect_code(0).json();
    assert_eq!([&made["forms"], &made["photos"], &made["photos_lost"]], [7, 2, 0], "{made}");

    site.world.back_up().await.expect_code(0);
    site.world.prune().await.expect_code(5);
    site.world.store_settings = with_all_rights;
    assert_eq!(site.world.prune().await.expect_code(0).json()["log_files"], 1);
    assert_eq!(site.world.verify().await.expect_code(0).json()["forms"], 7);
}
