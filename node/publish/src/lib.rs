//! The public site as a tree of files, for any web server, CDN or object store.
//!
//! ```text
//! DIR/current                   link to the version that is shown
//! DIR/versions/NNNNNNNNNN/      whole versions, never changed; `manifest.json` lists every file of one
//! DIR/.partial/                 the version that is being made
//! DIR/.lock                     held by the publisher
//! ```
//!
//! Invariant: `current` always points to a complete version, also after a crash or a power cut. A version is built in
//! `.partial`, flushed, renamed, and only then made current. Its state is never older than the previous version's, and
//! each of its pages adds up. The publisher is an ordinary HTTP client of the `public` listeners.
//!
//! Why this exists in addition to the caching proxies of `docs/deploy/proxies.md`: a proxy holds only the pages that
//! readers have requested, each from the moment it was fetched. While no node responds, nginx and Varnish serve those
//! for a day (nginx longer if they are still read), and `HAProxy` answers 503. The publisher writes every page down to
//! the chosen depth, checks each page's sums, and lists every file with its hash in a manifest that also says whether
//! the pages of each contest share one log index. Any file server can serve that tree with no node running
//! (`docs/deploy/static-site.md`). Speed is not the reason: a node serves a cached page faster than nginx serves a
//! file (`docs/start/performance.md`).
#![forbid(unsafe_code)]

pub mod address;
mod ancestry;
mod backlog;
mod basis;
mod budget;
mod contests;
pub mod depth;
pub mod directory;
pub mod draft;
mod files;
pub mod links;
mod log;
pub mod manifest;
pub mod media;
pub mod mirror;
mod organiser;
mod origin;
mod regions;
pub mod round;
pub mod source;
mod station;
mod sums;
pub mod variants;
pub mod walk;

use bytes::Bytes;

/// A link on a page: its path and its text.
pub type PageLink = (String, String);

/// Files of the static site that come from the site's templates. A node cannot supply them alone: it serves some
/// without listing them, and does not serve the others.
#[derive(Clone, Copy, Debug)]
pub struct SiteFiles {
    /// Paths of the style sheets, scripts and icons.
    pub asset_paths: fn() -> Vec<&'static str>,
    /// Returns static placeholders for the pages that need a running node. Each placeholder is a path and a body.
    pub stand_ins: fn(&[PageLink]) -> Vec<(&'static str, Bytes)>,
    /// The page for status 404.
    pub not_found: fn() -> Bytes,
}
