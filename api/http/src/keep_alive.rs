//! One epoll loop that serves all busy keep-alive connections of a listener. Part of the fast path (see `ready`).
//!
//! A connection's task lends its cleartext socket to the loop and waits to get it back. The loop never waits for a
//! client. It returns the socket when a request is incomplete or has no prepared response, when a write would block, or
//! when the connection goes quiet. All unanswered input and unsent output return with it, and the task enforces the
//! deadlines.
//!
//! This avoids one task wake-up per request, which took a tenth of a public thread's time in a profile of 304
//! responses.

use std::any::Any;
use std::io;
use std::mem::MaybeUninit;
use std::net::TcpStream;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

use rustix::event::{Timespec, epoll};
use rustix::io::{Errno, retry_on_intr};
use rustix::net::{RecvFlags, recv};
use slab::Slab;
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::MissedTickBehavior;

use super::prepared::{BATCH_BYTES_MAX, ParseStep, parse};
use super::socket::Socket;
use super::writing::send_nonblocking;
use super::{BoxedStream, Counters, Ready, ReadyBody};

/// Capacity of the queue into the loop. When it is full, connections stay on their own tasks.
const ARRIVALS_MAX: usize = 256;
/// Interval of the idle check. A connection with no request for a whole interval returns to its task.
pub(super) const IDLE_MAX: Duration = Duration::from_secs(1);
/// Maximum bytes read from one connection per turn.
const READ_BYTES: usize = 4 * 1024;
/// Maximum events per `epoll_wait` call.
const EVENTS_MAX: usize = 32;
/// The loop yields to other tasks after this many reads and responses.
const WORK_MAX: u64 = 256;

/// Unfinished work that returns to the task with its connection.
#[derive(Default)]
pub(super) struct PendingIo {
    /// Unanswered input.
    pub(super) read: Vec<u8>,
    /// Unsent output.
    pub(super) unsent: Vec<u8>,
    /// A body to send after `unsent`.
    pub(super) body: Option<ReadyBody>,
}

/// A socket that a task has lent to the loop, with the channel that returns it.
struct KeepAliveSocket {
    socket: TcpStream,
    back: oneshot::Sender<(TcpStream, PendingIo)>,
    /// Whether it had input since the last idle check.
    active: bool,
}

impl KeepAliveSocket {
    fn return_to_task(self, rest: PendingIo) {
        // Fails only if the task was aborted. Dropping the socket then closes the connection.
        drop(self.back.send((self.socket, rest)));
    }
}

/// A handle for lending connections to the event loop.
#[derive(Clone)]
pub(super) struct KeepAliveHandle(mpsc::Sender<KeepAliveSocket>);

impl KeepAliveHandle {
    /// Creates the handle and the loop. The caller must spawn [`KeepAliveLoop::run`].
    pub(super) fn new(
        ready: Arc<dyn Ready>,
        counters: Arc<Counters>,
        idle_max: Duration,
    ) -> io::Result<(Self, KeepAliveLoop)> {
        let epoll = epoll::create(epoll::CreateFlags::CLOEXEC)?;
        #[expect(deprecated, reason = "unsound only for types that can close their descriptor before drop")]
        let epoll = AsyncFd::with_interest(epoll, Interest::READABLE)?;
        let (sender, arrivals) = mpsc::channel(ARRIVALS_MAX);
        let turns = Turns { ready, counters, read: vec![0; READ_BYTES], out: Vec::new(), work: 0 };
        let table = ConnectionTable { connections: Slab::new(), turns };
        Ok((Self(sender), KeepAliveLoop { epoll, arrivals, table, idle_max }))
    }

    /// Lends a connection to the loop and waits until it returns. A TLS stream returns immediately. An error means that
    /// the connection is closed.
    pub(super) async fn serve(&self, stream: BoxedStream) -> io::Result<(BoxedStream, PendingIo)> {
        // The queue is full or closed: keep the connection on its task.
        let Ok(permit) = self.0.try_reserve() else { return Ok((stream, PendingIo::default())) };
        let socket = match socket_of(stream) {
            Ok(socket) => socket?,
            Err(stream) => return Ok((stream, PendingIo::default())),
        };
        let (back, returned) = oneshot::channel();
        permit.send(KeepAliveSocket { socket, back, active: true });
        let (socket, rest) = returned.await.map_err(|_ended| io::ErrorKind::ConnectionAborted)?;
        Ok((Box::new(Socket::new(tokio::net::TcpStream::from_std(socket)?)), rest))
    }
}

/// Deregisters a cleartext socket from tokio. Any other stream is returned unchanged as the error.
fn socket_of(stream: BoxedStream) -> Result<io::Result<TcpStream>, BoxedStream> {
    let any: &dyn Any = &*stream;
    if !any.is::<Socket>() {
        return Err(stream);
    }
    let any: Box<dyn Any> = stream;
    let socket = any.downcast::<Socket>().map_err(|_any| io::ErrorKind::Unsupported.into());
    Ok(socket.and_then(|socket| socket.into_std()))
}

pub(super) struct KeepAliveLoop {
    epoll: AsyncFd<OwnedFd>,
    arrivals: mpsc::Receiver<KeepAliveSocket>,
    table: ConnectionTable,
    idle_max: Duration,
}

impl KeepAliveLoop {
    /// Number of connections queued for the loop.
    #[cfg(test)]
    pub(super) fn queued(&self) -> usize {
        self.arrivals.len()
    }

    /// Runs until `stopping` turns true, then returns all connections to their tasks.
    pub(super) async fn run(self, mut stopping: watch::Receiver<bool>) {
        let Self { epoll, mut arrivals, mut table, idle_max } = self;
        let mut quiet = tokio::time::interval(idle_max);
        quiet.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            let outcome = tokio::select! {
                biased;
                _ = stopping.wait_for(|stop| *stop) => break,
                _ = quiet.tick(), if !table.connections.is_empty() => {
                    table.return_idle(epoll.get_ref());
                    Ok(MoreEvents::None)
                }
                Some(connection) = arrivals.recv() => {
                    table.add(epoll.get_ref(), connection);
                    Ok(MoreEvents::None)
                }
                more = epoll.readable() => more.and_then(|mut readable| {
                    let more = table.serve_ready(epoll.get_ref())?;
                    if more == MoreEvents::None {
                        readable.clear_ready();
                    }
                    Ok(more)
                }),
            };
            match outcome {
                Ok(MoreEvents::None) => {}
                // Let the thread's other tasks run.
                Ok(MoreEvents::Maybe) => tokio::task::yield_now().await,
                Err(error) => {
                    tracing::error!(%error, "keep-alive event loop failed; using one task per connection");
                    break;
                }
            }
        }
        arrivals.close();
        let connections =
            std::mem::take(&mut table.connections).into_iter().map(|(_, connection)| connection);
        let arriving = std::iter::from_fn(|| arrivals.try_recv().ok());
        // Answer requests that have already arrived. A task that sees the shutdown first would close without reading
        // them.
        for connection in connections.chain(arriving) {
            match table.turns.take(&connection.socket) {
                Turn::Back(rest) => connection.return_to_task(rest),
                Turn::Done | Turn::More => connection.return_to_task(PendingIo::default()),
                Turn::Ended => {}
            }
        }
    }
}

/// Whether epoll may have more events.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum MoreEvents {
    Maybe,
    None,
}

/// The connections in the loop. The slab key is the epoll token.
struct ConnectionTable {
    connections: Slab<KeepAliveSocket>,
    turns: Turns,
}

/// Input and peer shutdown, edge-triggered: one event covers all input that has arrived so far (`epoll(7)`).
const INTEREST: epoll::EventFlags =
    epoll::EventFlags::IN.union(epoll::EventFlags::RDHUP).union(epoll::EventFlags::ET);

impl ConnectionTable {
    fn add(&mut self, epoll: &OwnedFd, connection: KeepAliveSocket) {
        let place = self.connections.vacant_entry();
        match epoll::add(epoll, &connection.socket, data(place.key()), INTEREST) {
            Ok(()) => {
                place.insert(connection);
            }
            // epoll is out of watches or memory.
            Err(_) => connection.return_to_task(PendingIo::default()),
        }
    }

    /// Serves readable connections until none is left or [`WORK_MAX`] is reached.
    fn serve_ready(&mut self, epoll: &OwnedFd) -> io::Result<MoreEvents> {
        let at_once = Timespec { tv_sec: 0, tv_nsec: 0 };
        self.turns.work = 0;
        while self.turns.work < WORK_MAX {
            let mut events_buffer = [const { MaybeUninit::uninit() }; EVENTS_MAX];
            // A zero timeout cannot fail with `EINTR`.
            let (events, _) = epoll::wait(epoll, &mut events_buffer, Some(&at_once))?;
            if events.is_empty() {
                return Ok(MoreEvents::None);
            }
            for event in events {
                self.serve(epoll, *event)?;
            }
        }
        Ok(MoreEvents::Maybe)
    }

    fn serve(&mut self, epoll: &OwnedFd, event: epoll::Event) -> io::Result<()> {
        const ENDS: epoll::EventFlags = epoll::EventFlags::RDHUP.union(epoll::EventFlags::HUP);
        let (flags, place) = (event.flags, usize::try_from(event.data.u64()).unwrap_or(usize::MAX));
        let Some(connection) = self.connections.get_mut(place) else { return Ok(()) };
        connection.active = true;
        match self.turns.take(&connection.socket) {
            Turn::Done if !flags.intersects(ENDS) => {}
            // Re-arm the event, which queues this connection behind the other readable ones.
            Turn::More => epoll::modify(epoll, &connection.socket, data(place), INTEREST)?,
            Turn::Back(rest) => self.remove_and_return(epoll, place, rest),
            Turn::Done | Turn::Ended => drop(self.connections.try_remove(place)),
        }
        Ok(())
    }

    fn remove_and_return(&mut self, epoll: &OwnedFd, place: usize, rest: PendingIo) {
        let Some(connection) = self.connections.try_remove(place) else { return };
        if let Err(error) = epoll::delete(epoll, &connection.socket) {
            // Harmless: a stale event only causes a spurious read on the connection that reuses the token.
            tracing::debug!(%error, "cannot remove a connection from epoll");
        }
        connection.return_to_task(rest);
    }

    fn return_idle(&mut self, epoll: &OwnedFd) {
        let quiet = |(place, connection): (usize, &mut KeepAliveSocket)| {
            (!std::mem::take(&mut connection.active)).then_some(place)
        };
        let quiet: Vec<usize> = self.connections.iter_mut().filter_map(quiet).collect();
        for place in quiet {
            self.remove_and_return(epoll, place, PendingIo::default());
        }
    }
}

fn data(place: usize) -> epoll::EventData {
    epoll::EventData::new_u64(place as u64)
}

/// How a connection's turn ended.
enum Turn {
    /// All input is answered.
    Done,
    /// The read filled the buffer, so more input may be waiting.
    More,
    /// The connection must return to its task.
    Back(PendingIo),
    /// The peer closed the connection, or I/O failed.
    Ended,
}

/// Buffers and state that all turns reuse.
struct Turns {
    ready: Arc<dyn Ready>,
    counters: Arc<Counters>,
    read: Vec<u8>,
    out: Vec<u8>,
    /// Reads and responses since the loop last yielded.
    work: u64,
}

impl Turns {
    /// Runs one turn: reads once and answers as many requests as possible without blocking.
    fn take(&mut self, socket: &TcpStream) -> Turn {
        self.work += 1;
        let read = match retry_on_intr(|| recv(socket, &mut *self.read, RecvFlags::empty())) {
            Ok((_, 0)) => return Turn::Ended,
            Ok((_, read)) => read,
            Err(Errno::AGAIN) => return Turn::Done,
            Err(_) => return Turn::Ended,
        };
        let full = read == self.read.len();
        let mut input = self.read.get(..read).unwrap_or_default();
        let mut answers = 0_u64;
        let ended = loop {
            let (body, has_more) = match parse(input, &*self.ready, &mut self.out) {
                ParseStep::Answered(length, body) => {
                    input = input.get(length..).unwrap_or_default();
                    answers += 1;
                    (body, !input.is_empty())
                }
                ParseStep::Partial | ParseStep::Other => (None, false),
            };
            if has_more && body.is_none() && self.out.len() < BATCH_BYTES_MAX {
                continue;
            }
            let sent = send_nonblocking(socket, &self.out, body.as_ref());
            let unsent = match sent {
                Ok(sent) => unsent(&self.out, body, sent),
                Err(_) => break Turn::Ended,
            };
            self.out.clear();
            match unsent {
                Some((unsent, body)) => break Turn::Back(PendingIo { read: input.to_vec(), unsent, body }),
                None if has_more => {}
                None if !input.is_empty() => {
                    break Turn::Back(PendingIo { read: input.to_vec(), ..PendingIo::default() });
                }
                None if full => break Turn::More,
                None => break Turn::Done,
            }
        };
        self.out.clear();
        self.counters.requests(answers);
        self.work += answers;
        ended
    }
}

/// The rest of a response after `sent` bytes, or `None` if all of it was sent.
fn unsent(head: &[u8], body: Option<ReadyBody>, sent: usize) -> Option<(Vec<u8>, Option<ReadyBody>)> {
    if let Some(rest) = head.get(sent..).filter(|rest| !rest.is_empty()) {
        return Some((rest.to_vec(), body));
    }
    let bytes = body.as_ref()?.bytes();
    let sent = sent - head.len();
    (sent < bytes.len()).then(|| (Vec::new(), Some(bytes.slice(sent..).into())))
}
