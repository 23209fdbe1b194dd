//! Tracks the Raft leader, and announces each new leader with the length of the pause in service.
//!
//! The pause is the time between two linearizable reads that succeeded. Like a write, such a read needs a leader with
//! a majority.

use std::sync::Arc;
use std::time::Duration;

use node_setup::text;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::directory::Directory;
use super::remote::Remote;
use super::screen::Screen;

const PROBE_INTERVAL: Duration = Duration::from_millis(100);
/// The shortest pause that is announced when the leader stays the same.
const PAUSE_MIN: Duration = Duration::from_secs(3);

/// The id of the leader; `None` while none answers.
pub(super) type Leader = watch::Receiver<Option<u64>>;

/// Probes in the background until the last receiver is dropped.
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
