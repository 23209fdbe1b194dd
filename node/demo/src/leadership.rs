//! Tracks the Raft leader. Announces each new leader, and how long the service was paused.
//!
//! The pause is measured between two successful linearizable reads. Like a write, such a read needs a leader with a
//! majority.

use std::sync::Arc;
use std::time::Duration;

use node_setup::text;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::directory::Directory;
use super::remote::Remote;
use super::screen::Screen;

const PROBE_INTERVAL: Duration = Duration::from_millis(100);
/// If the leader stays the same, a pause in service is announced only if it lasts at least this long.
const PAUSE_MIN: Duration = Duration::from_secs(3);

/// The id of the leader; `None` while none answers.
pub(super) type Leader = watch::Receiver<Option<u64>>;

/// Polls for the current leader in the background until the last receiver is dropped.
pub(super) fn follow(
    remote: Arc<Remote>,
    directory: Arc<Directory>,
    screen: Screen,
    mut last: u64,
) -> Leader {
    let (sender, receiver) = watch::channel(Some(last));
    tokio::spawn(async move {
        let mut answered = Instant::now();
        while !sender.is_closed() {
            let found = remote.confirmed_leader().await;
            if let Some(leader) = found.filter(|_| !sender.is_closed()) {
                let (name, pause) = (directory.name_of_id(leader), answered.elapsed());
                let ms = pause.as_millis();
                if leader != last {
                    screen.line(&text!(
                        "pemimpin baru: {name}, setelah jeda {ms} ms",
                        "new leader: {name}, after a pause of {ms} ms"
                    ));
                } else if pause >= PAUSE_MIN {
                    screen.line(&text!(
                        "pemimpin {name} menjawab lagi, setelah jeda {ms} ms",
                        "leader {name} answers again, after a pause of {ms} ms"
                    ));
                }
                (last, answered) = (leader, Instant::now());
            }
            sender.send_replace(found);
            sleep(PROBE_INTERVAL).await;
        }
    });
    receiver
}
