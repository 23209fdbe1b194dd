//! Standard error. A service writes it through a queue, so that a full pipe or a hung disk stops only one thread.
//!
//! Invariant: after [`start_queue`], [`write()`] never waits for I/O. Lines keep their order, and each is written whole
//! or dropped and counted.

use std::io::{self, Write};
use std::sync::OnceLock;
use std::time::Duration;

use parking_lot::{Condvar, Mutex};

use crate::failure::Failure;

/// Size limit of the queue: about 20,000 lines.
const QUEUED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Longest wait for queued lines when the process exits.
const DRAIN_MAX: Duration = Duration::from_secs(2);

static QUEUE: OnceLock<Queue> = OnceLock::new();

#[derive(Default)]
struct Queue {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    lines: Vec<Vec<u8>>,
    /// Total size of `lines` and of the lines that are being written.
    bytes: usize,
    dropped: u64,
}

impl Queue {
    fn push(&self, line: &[u8]) {
        let mut state = self.state.lock();
        if state.bytes + line.len() > QUEUED_BYTES_MAX {
            state.dropped += 1;
            return;
        }
        state.bytes += line.len();
        state.lines.push(line.to_vec());
        self.changed.notify_all();
    }

    /// Waits for queued lines and writes them. Returns the total number of lines dropped so far.
    fn write_next(&self, sink: &mut impl Write) -> u64 {
        let lines = {
            let mut state = self.state.lock();
            self.changed.wait_while(&mut state, |state| state.lines.is_empty());
            std::mem::take(&mut state.lines)
        };
        for line in &lines {
            // Ignore errors: a failure of standard error cannot be reported anywhere.
            drop(sink.write_all(line));
        }
        let mut state = self.state.lock();
        state.bytes -= lines.iter().map(Vec::len).sum::<usize>();
        self.changed.notify_all();
        state.dropped
    }
}

/// Starts the writer thread. When writes resume after lines were dropped, the thread calls `report` with the number of
/// dropped lines.
pub fn start_queue(report: fn(u64)) -> Result<(), Failure> {
    let writer = move || {
        let (queue, mut reported) = (QUEUE.wait(), 0);
        loop {
            let dropped = queue.write_next(&mut io::stderr());
            if dropped > reported {
                report(dropped - reported);
                reported = dropped;
            }
        }
    };
    let thread = std::thread::Builder::new().name("rakit-stderr".into()).spawn(writer);
    thread.map_err(|error| Failure::failed(error.to_string()))?;
    QUEUE.get_or_init(Queue::default);
    Ok(())
}

/// Writes to standard error, through the queue if there is one. `lines` must contain only complete lines.
pub fn write(lines: &[u8]) {
    match QUEUE.get() {
        Some(queue) => queue.push(lines),
        None => drop(io::stderr().write_all(lines)),
    }
}

/// Lines dropped since the start.
pub fn dropped() -> u64 {
    QUEUE.get().map_or(0, |queue| queue.state.lock().dropped)
}

/// Waits a short time until the queued lines are written. Call this before the process ends.
pub fn drain() {
    if let Some(queue) = QUEUE.get() {
        queue.changed.wait_while_for(&mut queue.state.lock(), |state| state.bytes > 0, DRAIN_MAX);
    }
}

/// A writer that forwards to [`write()`]. `tracing` writes each event in a single call.
#[derive(Clone, Copy, Debug)]
pub struct Writer;

impl Write for Writer {
    fn write(&mut self, lines: &[u8]) -> io::Result<usize> {
        write(lines);
        Ok(lines.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_queue_drops_whole_lines_until_drained() {
        let (queue, mut written) = (Queue::default(), Vec::new());
        let line = |letter: u8| vec![letter; QUEUED_BYTES_MAX / 2];
        for letter in *b"abcd" {
            queue.push(&line(letter));
        }
        assert_eq!(queue.write_next(&mut written), 2);
        queue.push(&line(b'e'));
        assert_eq!(queue.write_next(&mut written), 2);
        assert!(written == [line(b'a'), line(b'b'), line(b'e')].concat());
    }
}
