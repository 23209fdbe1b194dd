//! The table of routes. The routers, authentication, the OpenAPI document and the typed client are built from it.
//!
//! Invariant: every route of the three listeners has exactly one row, except for HTML pages and their files.
//!
//! To add a route, write its row in `public.rs`, `officer.rs` or `ops.rs`. The compiler then asks for its handler in
//! `api/src/routes/dispatch.rs`. The `Allow` header lists the methods of a path in the order of their rows. While a
//! count is private, a route admits only the back office, unless its row names another [`WhilePrivate`].

mod examples;
mod officer;
mod ops;
mod parameters;
mod public;
mod route;
mod topic;

use http::Method;

pub use officer::OfficerCall;
pub use ops::{OpsCall, TransferBody};
pub use parameters::{Parameter, Parameters, Place, Values};
pub use public::PublicCall;
pub(crate) use route::register;
pub use route::{Access, Body, Content, Listener, Listeners, Register, Reply, Route, Verb, WhilePrivate};
pub use topic::{Topic, topics};

/// The header that ties a step to the state of the form that a page showed.
pub const SHOWN_INDEX_HEADER: &str = "rakit-shown-index";

/// An operation of the API. The variant names the least privileged listener that serves the operation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Operation {
    Public(PublicCall),
    Officer(OfficerCall),
    Ops(OpsCall),
}

impl Operation {
    /// Every operation, in the order of the table.
    pub fn all() -> impl Iterator<Item = Self> {
        let public = PublicCall::ALL.iter().copied().map(Self::Public);
        let officer = OfficerCall::ALL.iter().copied().map(Self::Officer);
        public.chain(officer).chain(OpsCall::ALL.iter().copied().map(Self::Ops))
    }

    pub const fn route(self) -> &'static Route {
        match self {
            Self::Public(call) => call.route(),
            Self::Officer(call) => call.route(),
            Self::Ops(call) => call.route(),
        }
    }
}

/// Lists each HTTP method that `listener` serves at `path`, with the credential that it requires. `path` is written as
/// in the table of routes, with placeholders.
pub fn access_at(listener: Listener, path: &str) -> impl Iterator<Item = (Verb, Access)> {
    let rows = Operation::all().map(Operation::route).filter(move |route| route.path == path);
    rows.filter_map(move |route| Some((route.verb, route.access(listener)?)))
}

/// The row of a request. `path` is written as in the table.
pub fn route_of(path: &str, method: &Method) -> Option<&'static Route> {
    let method = if method == Method::HEAD { Method::GET } else { method.clone() };
    Operation::all().map(Operation::route).find(|route| route.path == path && route.verb.method() == method)
}

/// The access that a listener requires for a request; `None` if it has no such operation.
pub fn access(listener: Listener, path: &str, method: &Method) -> Option<Access> {
    route_of(path, method)?.access(listener)
}
