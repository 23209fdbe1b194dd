//! The greeting: a request for a peer's status, such as its release, applied index and clock.

use std::time::Duration;

use super::connection::{Link, PeerError};
use super::route::Route;
use super::wire::query::{self, Hello};

const DEADLINE: Duration = Duration::from_secs(1);

pub(crate) async fn request(link: &Link) -> Result<Hello, PeerError> {
    let frame = link.call(Route::Hello, query::HELLO_REQUEST.encode(&()), DEADLINE).await?;
    query::HELLO_RESPONSE.decode(frame).map_err(PeerError::broken)
}
