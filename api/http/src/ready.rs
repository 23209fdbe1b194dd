//! The HTTP/1.1 fast path: writes prepared responses to the socket, bypassing hyper and the router.
//!
//! It handles only bodiless GET and HEAD requests for a URL path that has a prepared response. When any other request
//! arrives, hyper takes over the connection and its unanswered input, so clients see no difference. The listener's
//! deadlines apply.
//!
//! Why it exists: public pages cause most of the load on election night. The goal is that a node serves them as fast as
//! nginx serves files, without a cache in front. With hyper alone, a page takes 31 to 74 % more CPU time
//! (`docs/developing/style.md`). The fast path is only an optimisation; delete it first if that goal is dropped.

use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::{Buf as _, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, ReadBuf};
use tokio::sync::watch;
use tokio::time::{Instant, Sleep};

use super::prepared::{BATCH_BYTES_MAX, ParseStep, Ready, parse};
use super::writing::write;
use super::{BoxedStream, ConnectionLane, Counters, Limits, ReadyBody};

/// Buffer space reserved per read; enough for a browser's request.
const READ_BYTES: usize = 2 * 1024;
/// Number of timer ticks per idle timeout. A connection that stays quiet for this many ticks in a row is closed.
/// Counting ticks avoids reading the clock for each response.
const IDLE_PARTS: u32 = 4;

pub(super) enum FastPathExit {
    Ended,
    /// The fast path cannot serve the next request. The caller must pass this stream to hyper.
    Other(ReplayStream),
}

/// Serves prepared responses until the connection ends or a request needs hyper.
pub(super) async fn serve(
    mut stream: BoxedStream,
    ready: &dyn Ready,
    limits: &Limits,
    counters: &Counters,
    lane: Option<&ConnectionLane>,
    stopping: &mut watch::Receiver<bool>,
) -> FastPathExit {
    let mut io = IoBuffers::default();
    let stop_flag = stopping.clone();
    let stop = pin!(async { drop(stopping.wait_for(|stop| *stop).await) });
    let idle_part = limits.idle_timeout / IDLE_PARTS;
    let timer = pin!(tokio::time::sleep(idle_part));
    let interrupts = Interrupts { timer, stop, stop_flag, armed: None };
    let header_timeout = limits.header_timeout;
    let mut timeouts = ReadTimeouts { interrupts, idle_part, header_timeout, idle_checks: 0, begun: None };
    // True until the first response.
    let mut fresh = true;
    loop {
        let (ending, body, answers) = io.answer(ready);
        if answers > 0 {
            counters.requests(answers);
            if fresh && let Some(lane) = lane {
                lane.mark_reader();
            }
            if write(&mut stream, &io.out, body.as_ref(), limits.write_timeout).await.is_err() {
                return FastPathExit::Ended;
            }
            io.out.clear();
            timeouts.renew();
            fresh = false;
        }
        match ending {
            BatchEnd::Full => continue,
            BatchEnd::Other => return FastPathExit::Other(ReplayStream { read: io.read, stream }),
            BatchEnd::Partial if io.read.len() >= limits.buffer_bytes_max => {
                return FastPathExit::Other(ReplayStream { read: io.read, stream });
            }
            BatchEnd::Partial => {}
        }
        match timeouts.wait(&mut stream, &mut io.read).await {
            InputEvent::Bytes => {}
            // On shutdown, let hyper answer a partly received request, or a new connection's first request.
            InputEvent::Stop if fresh || !io.read.is_empty() => {
                return FastPathExit::Other(ReplayStream { read: io.read, stream });
            }
            InputEvent::Stop | InputEvent::End => return FastPathExit::Ended,
        }
    }
}

enum InputEvent {
    Bytes,
    /// End of stream, a read error or a timeout.
    End,
    Stop,
}

/// Enforces a connection's idle and header timeouts.
struct ReadTimeouts<'s, S> {
    interrupts: Interrupts<'s, S>,
    idle_part: Duration,
    header_timeout: Duration,
    /// Number of idle checks since the last response.
    idle_checks: u32,
    /// When the incomplete request head started to arrive.
    begun: Option<Instant>,
}

impl<S: Future<Output = ()>> ReadTimeouts<'_, S> {
    /// Restarts both timeouts after a response.
    fn renew(&mut self) {
        (self.idle_checks, self.begun) = (0, None);
    }

    /// Reads more bytes into `read`, unless a timeout or shutdown comes first.
    async fn wait(&mut self, stream: &mut BoxedStream, read: &mut BytesMut) -> InputEvent {
        if self.begun.is_none() && !read.is_empty() {
            let now = Instant::now();
            self.begun = Some(now);
            self.interrupts.wake_at(after(now, self.header_timeout));
        }
        read.reserve(READ_BYTES);
        loop {
            match self.interrupts.wait_for_input(stream, read).await {
                WakeReason::Read(Ok(0) | Err(_)) => return InputEvent::End,
                WakeReason::Read(Ok(_)) => return InputEvent::Bytes,
                WakeReason::Stop => return InputEvent::Stop,
                WakeReason::Time => {}
            }
            let now = Instant::now();
            let due = if let Some(begun) = self.begun {
                after(begun, self.header_timeout)
            } else if self.idle_checks < IDLE_PARTS {
                self.idle_checks += 1;
                after(now, self.idle_part)
            } else {
                now
            };
            if due <= now {
                return InputEvent::End;
            }
            self.interrupts.wake_at(due);
        }
    }
}

enum WakeReason {
    Read(io::Result<usize>),
    Time,
    Stop,
}

/// The timer and the shutdown signal, which can both interrupt a wait for input. They rarely fire, because input
/// usually arrives first. So they are polled once to register the waker, and are not polled again until one of them
/// fires.
struct Interrupts<'s, S> {
    timer: Pin<&'s mut Sleep>,
    stop: Pin<&'s mut S>,
    /// Shows whether shutdown has started, without polling `stop`.
    stop_flag: watch::Receiver<bool>,
    /// The waker with which `timer` and `stop` were both polled. A connection gets another when it changes threads.
    armed: Option<Waker>,
}

impl<S: Future<Output = ()>> Interrupts<'_, S> {
    fn wake_at(&mut self, due: Instant) {
        self.timer.as_mut().reset(due);
        self.armed = None;
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<WakeReason> {
        // Check the timer and the shutdown flag on every poll. If one of them fires just as input arrives, the task is
        // woken only once for both events.
        let is_armed = self.armed.as_ref().is_some_and(|waker| waker.will_wake(context.waker()));
        if is_armed && !self.timer.is_elapsed() && matches!(self.stop_flag.has_changed(), Ok(false)) {
            return Poll::Pending;
        }
        if self.timer.as_mut().poll(context).is_ready() {
            return Poll::Ready(WakeReason::Time);
        }
        if self.stop.as_mut().poll(context).is_ready() {
            return Poll::Ready(WakeReason::Stop);
        }
        // Once the task has used up its cooperative scheduling budget, tokio returns `Pending` without registering the
        // waker, and reschedules the task. In that case, the next call must poll `timer` and `stop` again.
        self.armed = tokio::task::coop::has_budget_remaining().then(|| context.waker().clone());
        Poll::Pending
    }

    /// Waits for input, the timer or shutdown. Input has priority.
    async fn wait_for_input(&mut self, stream: &mut BoxedStream, read: &mut BytesMut) -> WakeReason {
        let mut reading = pin!(stream.read_buf(read));
        let next = std::future::poll_fn(|context| match reading.as_mut().poll(context) {
            Poll::Ready(result) => Poll::Ready(WakeReason::Read(result)),
            Poll::Pending => self.poll(context),
        });
        next.await
    }
}

/// A connection's unanswered input and unwritten output.
#[derive(Default)]
struct IoBuffers {
    read: BytesMut,
    out: Vec<u8>,
}

enum BatchEnd {
    /// No complete request is left in the input.
    Partial,
    /// The buffered output must be written to the socket before more requests are answered.
    Full,
    /// The fast path cannot answer the next request, so hyper must take over the connection.
    Other,
}

impl IoBuffers {
    /// Answers the buffered requests, appending the responses to `out`. Returns why the batch ended, any large body
    /// that must be sent after `out`, and the number of responses.
    fn answer(&mut self, ready: &dyn Ready) -> (BatchEnd, Option<ReadyBody>, u64) {
        let mut answers = 0_u64;
        while self.out.len() < BATCH_BYTES_MAX {
            match parse(&self.read, ready, &mut self.out) {
                ParseStep::Answered(length, body) => {
                    self.read.advance(length);
                    answers += 1;
                    if body.is_some() {
                        return (BatchEnd::Full, body, answers);
                    }
                }
                ParseStep::Partial => return (BatchEnd::Partial, None, answers),
                ParseStep::Other => return (BatchEnd::Other, None, answers),
            }
        }
        (BatchEnd::Full, None, answers)
    }
}

fn after(since: Instant, limit: Duration) -> Instant {
    since.checked_add(limit).unwrap_or(since)
}

/// A stream that replays already-read bytes before it reads new ones.
pub(super) struct ReplayStream {
    read: BytesMut,
    stream: BoxedStream,
}

impl AsyncRead for ReplayStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.read.is_empty() {
            return Pin::new(&mut self.stream).poll_read(context, buffer);
        }
        let length = self.read.len().min(buffer.remaining());
        let part = self.read.split_to(length);
        buffer.put_slice(&part);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for ReplayStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, buffers)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}
