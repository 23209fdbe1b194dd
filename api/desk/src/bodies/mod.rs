//! Reads request bodies into memory, within one budget for the whole node. Uploads go to files instead (`intake`).
//!
//! A request's [`Reservation`] grows with the bytes that arrive and with their parsed form, and lasts until the request
//! is answered. `Content-Length` reserves nothing. Stalled or large bodies cannot lock other clients out:
//!
//! - Clients without a session have their own pool. Each account and each address has a share of its pool.
//! - Large bodies may fill only three quarters of a pool and of a share.
//! - A full pool evicts unfinished bodies: large ones first, and the oldest first. A small body also evicts the
//!   unfinished bodies of its own sender from a full share.

mod pool;

use std::hash::{BuildHasher as _, RandomState};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use api_contract::error::{Code, Problem};
use api_contract::limits::{
    ANONYMOUS_BODIES_BYTES_MAX, BODIES_BYTES_MAX, BODIES_PER_ACCOUNT_BYTES_MAX, BODIES_PER_ADDRESS_BYTES_MAX,
    BODY_MS_MAX, BULK_BYTES_MAX, PARSED_FACTOR_MAX,
};
use api_http::address::subscriber;
use axum::body::Body;
use axum::extract::{FromRequest as _, Request};
use bytes::Bytes;
use futures_util::FutureExt as _;
use http::header::CONTENT_LENGTH;
use http::request::Parts;
use http_body_util::BodyExt as _;
use parking_lot::Mutex;
use pool::{Claim, Pool, Sender};

// The largest body fits an empty pool.
const _: () = assert!((PARSED_FACTOR_MAX + 1) * BULK_BYTES_MAX <= BODIES_BYTES_MAX / 4 * 3);

/// Memory of one parsed field of an HTML form, besides its text.
const FIELD_BYTES: usize = 2 * size_of::<(String, String)>();

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum BodyError {
    TooLarge,
    Late,
    /// The body was cut off, or is not in the expected encoding.
    Unreadable,
    /// The budget is exhausted, or the body was evicted. The client should retry.
    Overloaded,
}

impl From<BodyError> for Problem {
    fn from(error: BodyError) -> Self {
        match error {
            BodyError::TooLarge => Self::new(Code::TooLarge),
            BodyError::Late => Self::invalid_field("", texts::body_late()),
            BodyError::Unreadable => Self::invalid_field("", texts::body_cut()),
            BodyError::Overloaded => Self::new(Code::Overloaded),
        }
    }
}

/// The memory for one node's request bodies.
pub struct BodyBudget {
    secret: RandomState,
    accounts: Mutex<Pool>,
    anonymous: Mutex<Pool>,
}

impl Default for BodyBudget {
    fn default() -> Self {
        Self {
            secret: RandomState::new(),
            accounts: Mutex::new(Pool::new(BODIES_BYTES_MAX, BODIES_PER_ACCOUNT_BYTES_MAX)),
            anonymous: Mutex::new(Pool::new(ANONYMOUS_BODIES_BYTES_MAX, BODIES_PER_ADDRESS_BYTES_MAX)),
        }
    }
}

impl BodyBudget {
    /// Opens an empty reservation for a request from `address`. Put a clone into the request's extensions.
    pub fn open(self: &Arc<Self>, address: IpAddr) -> Reservation {
        let claim = Claim::new(Sender::Address(subscriber(address)));
        Reservation(Arc::new(Mutex::new(Holding { budget: Arc::clone(self), claim })))
    }
}

/// One request's part of the [`BodyBudget`]. Dropping the last clone releases it.
#[derive(Clone)]
pub struct Reservation(Arc<Mutex<Holding>>);

struct Holding {
    budget: Arc<BodyBudget>,
    claim: Claim,
}

impl Holding {
    fn in_pool<T>(&mut self, change: impl FnOnce(&mut Pool, &mut Claim) -> T) -> T {
        let pool = match self.claim.sender {
            Sender::Account(_) => &self.budget.accounts,
            Sender::Address(_) => &self.budget.anonymous,
        };
        change(&mut pool.lock(), &mut self.claim)
    }
}

impl Drop for Holding {
    fn drop(&mut self) {
        if !self.claim.is_empty() {
            self.in_pool(Pool::release);
        }
    }
}

/// Counts the request's body against an account instead of its address. Has no effect once the body is being read.
pub fn charge_to(extensions: &http::Extensions, username: &str) {
    let Some(reservation) = extensions.get::<Reservation>() else { return };
    let mut holding = reservation.0.lock();
    if holding.claim.is_empty() {
        holding.claim = Claim::new(Sender::Account(holding.budget.secret.hash_one(username)));
    }
}

/// Adds `bytes` to the request's reservation. Call it before parsing a body into a larger form.
pub fn reserve(parts: &Parts, bytes: usize) -> Result<(), BodyError> {
    in_pool(parts, |pool, claim| pool.grow(claim, bytes))
}

fn in_pool<T>(
    parts: &Parts,
    change: impl FnOnce(&mut Pool, &mut Claim) -> Result<T, BodyError>,
) -> Result<T, BodyError> {
    parts.extensions.get::<Reservation>().ok_or(BodyError::Overloaded)?.0.lock().in_pool(change)
}

/// Reads a whole body of at most `bytes_max` bytes, within [`BODY_MS_MAX`].
pub async fn read(parts: &Parts, body: Body, bytes_max: usize) -> Result<Bytes, BodyError> {
    let announced = parts.headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
    let expected: usize = announced.unwrap_or(bytes_max);
    if expected > bytes_max {
        return Err(BodyError::TooLarge);
    }
    let received = tokio::time::timeout(Duration::from_millis(BODY_MS_MAX), receive(parts, body, expected));
    received.await.map_err(|_| BodyError::Late)?
}

async fn receive(parts: &Parts, mut body: Body, bytes_max: usize) -> Result<Bytes, BodyError> {
    // Copy the frames. Kept as they are, tiny frames would each hold on to a buffer of the connection.
    let mut bytes = Vec::new();
    loop {
        let frame = if let Some(frame) = body.frame().now_or_never() {
            frame
        } else {
            let evicted = in_pool(parts, Pool::wait)?;
            let frame = tokio::select! {
                biased;
                _ = evicted => return Err(BodyError::Overloaded),
                frame = body.frame() => frame,
            };
            in_pool(parts, Pool::resume)?;
            frame
        };
        let Some(frame) = frame else { return Ok(bytes.into()) };
        let Ok(data) = frame.map_err(|_| BodyError::Unreadable)?.into_data() else { continue };
        let length = bytes.len() + data.len();
        if length > bytes_max {
            return Err(BodyError::TooLarge);
        }
        if length > bytes.capacity() {
            let capacity = (2 * bytes.capacity()).clamp(length, bytes_max);
            reserve(parts, capacity - bytes.capacity())?;
            bytes.reserve_exact(capacity - bytes.len());
        }
        bytes.extend_from_slice(&data);
    }
}

/// Reads the fields of a URL-encoded HTML form.
pub async fn read_fields(request: Request, bytes_max: usize) -> Result<Vec<(String, String)>, BodyError> {
    let (parts, body) = request.into_parts();
    let bytes = read(&parts, body, bytes_max).await?;
    reserve(&parts, bytes.len() + FIELD_BYTES * bytes.split(|byte| *byte == b'&').count())?;
    let form = axum::Form::from_request(Request::from_parts(parts, Body::from(bytes)), &()).await;
    form.map(|axum::Form(fields)| fields).map_err(|_| BodyError::Unreadable)
}
