//! The types that describe one route in the route table, and the macro that defines routes.

use http::Method;
use utoipa::ToSchema;
use utoipa::openapi::{RefOr, Schema};

use super::parameters::{self, Parameter, Parameters, Place};
use crate::credentials::operator::OperatorRole;

/// One of a node's HTTP listeners.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Listener {
    Public,
    Officer,
    Ops,
}

impl Listener {
    /// The listener's name in metrics, logs and the OpenAPI document.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Public => "public",
            Self::Officer => "officer",
            Self::Ops => "ops",
        }
    }
}

/// What a caller must present at a listener.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Access {
    Anonymous,
    /// The caller sends credentials in the request body. The handler checks them.
    SignIn,
    /// An invitation's secret as bearer token. The handler checks it.
    Invitation,
    /// A session's bearer token. The handler checks role and scope.
    Token,
    /// The client needs a loopback connection, a node certificate, or an operator certificate with at least this role.
    Operator(OperatorRole),
}

/// The callers that an operation of the `public` and `officer` listeners admits while the count is private.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum WhilePrivate {
    /// Accounts of the back office. A row that names no rule has this one.
    BackOffice,
    /// Also the officers of the station in the path, or of the station whose form has the attachment.
    OwnStation,
    /// The same callers as in a public count. The operation shows no votes, or only those that the caller has sent.
    Open,
}

/// An HTTP method. `Get` also serves HEAD.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Verb {
    Get,
    Post,
    Put,
    Patch,
    Delete,
}

impl Verb {
    pub const fn method(self) -> Method {
        match self {
            Self::Get => Method::GET,
            Self::Post => Method::POST,
            Self::Put => Method::PUT,
            Self::Patch => Method::PATCH,
            Self::Delete => Method::DELETE,
        }
    }
}

/// A function that adds a type's schema to the list, along with the schemas of its nested types. It returns the type's
/// name.
pub type Register = fn(&mut Vec<(String, RefOr<Schema>)>) -> String;

pub(crate) fn register<T: ToSchema>(schemas: &mut Vec<(String, RefOr<Schema>)>) -> String {
    T::schemas(schemas);
    schemas.push((T::name().into_owned(), T::schema()));
    T::name().into_owned()
}

/// The body of a request or response.
#[derive(Clone, Copy, Debug)]
pub enum Content {
    /// No schema: either there is no body, or the route's description explains it.
    Undescribed,
    Json(Register),
    /// `text/plain`.
    Text,
    /// Bytes of one of these media types.
    Binary(&'static [&'static str]),
}

/// A request body with an example. The example of a binary body is empty.
#[derive(Clone, Copy, Debug)]
pub struct Body {
    pub content: Content,
    pub example: &'static str,
}

/// A documented response of an operation. Every operation may also return an error response (a problem body).
#[derive(Clone, Copy, Debug)]
pub struct Reply {
    pub status: u16,
    pub content: Content,
    /// Whether it has an `ETag`, so that a conditional request may get 304.
    pub tagged: bool,
    /// Name and meaning of each header that only this response has.
    pub headers: &'static [(&'static str, &'static str)],
}

pub(super) const fn body<T: ToSchema>(example: &'static str) -> Body {
    Body { content: Content::Json(register::<T>), example }
}

pub(super) const fn reply(status: u16, content: Content) -> Reply {
    Reply { status, content, tagged: false, headers: &[] }
}

pub(super) const fn status(status: u16) -> Reply {
    reply(status, Content::Undescribed)
}

pub(super) const fn text(status: u16) -> Reply {
    reply(status, Content::Text)
}

pub(super) const fn json<T: ToSchema>(status: u16) -> Reply {
    reply(status, Content::Json(register::<T>))
}

/// A 200 with JSON and an `ETag`.
pub(super) const fn page<T: ToSchema>() -> Reply {
    Reply { tagged: true, ..json::<T>(200) }
}

pub(super) const OCTETS: Content = Content::Binary(&["application/octet-stream"]);
pub(super) const ATTACHMENT: Content = Content::Binary(&[
    "application/octet-stream",
    "image/jpeg",
    "image/png",
    "image/webp",
    "application/pdf",
]);

/// The listeners that serve an operation, each with the credential that it requires.
pub type Listeners = &'static [(Listener, Access)];

/// One row of the table of routes.
#[derive(Debug)]
pub struct Route {
    /// The name of the operation's enum variant. The OpenAPI document lowercases its first letter.
    pub id: &'static str,
    pub verb: Verb,
    /// In the router's syntax: `{name}` takes one segment, `{*name}` all the rest.
    pub path: &'static str,
    pub listeners: Listeners,
    pub while_private: WhilePrivate,
    /// The route's query parameters and headers. A path parameter is listed only if it overrides its default
    /// definition.
    pub declared: &'static [Parameters],
    pub body: Option<Body>,
    pub replies: &'static [Reply],
    /// In both languages: `English | Indonesian`.
    pub summary: &'static str,
    /// In English.
    pub description: &'static str,
}

fn placeholder(segment: &str) -> Option<&str> {
    Some(segment.strip_prefix('{')?.strip_suffix('}')?.trim_start_matches('*'))
}

impl Route {
    /// `None` if the listener does not serve this operation.
    pub fn access(&self, listener: Listener) -> Option<Access> {
        self.listeners.iter().find(|(own, _)| *own == listener).map(|(_, access)| *access)
    }

    /// The summary in English and in Indonesian.
    pub fn summaries(&self) -> (&'static str, &'static str) {
        self.summary.split_once(" | ").unwrap_or((self.summary, self.summary))
    }

    /// The path up to its first parameter.
    pub const fn prefix(&self) -> &'static str {
        let mut rest = self.path.as_bytes();
        while let [first, after @ ..] = rest
            && *first != b'{'
        {
            rest = after;
        }
        self.path.split_at(self.path.len() - rest.len()).0
    }

    /// The path with its parameters replaced by `values`, in order. The caller percent-encodes the values where needed.
    pub fn path_with(&self, values: &[&str]) -> String {
        let mut values = values.iter().copied();
        let fill = |segment| placeholder(segment).and_then(|_| values.next()).unwrap_or(segment);
        self.path.split('/').map(fill).collect::<Vec<_>>().join("/")
    }

    /// The parameters of the path in order, then those of the query and the headers.
    pub fn parameters(&self) -> Vec<&'static Parameter> {
        let declared = self.declared.iter().copied().flatten();
        let in_path = |parameter: &&Parameter| parameter.place == Place::Path;
        let named = self.path.split('/').filter_map(placeholder).filter_map(|name| {
            declared.clone().filter(in_path).chain(parameters::PATH).find(|known| known.name == name)
        });
        named.chain(declared.clone().filter(|parameter| !in_path(parameter))).collect()
    }

    /// Name and value of each parameter in one part of the example request: its path, query or headers.
    pub fn example(&self, place: Place) -> Vec<(&'static str, &'static str)> {
        let sent = self.parameters().into_iter().filter(|parameter| parameter.in_example);
        sent.filter(|parameter| parameter.place == place).map(|sent| (sent.name, sent.example)).collect()
    }

    /// Path and query of the example request.
    pub fn example_target(&self) -> String {
        let values: Vec<&str> = self.example(Place::Path).into_iter().map(|(_, value)| value).collect();
        let pairs: Vec<String> =
            self.example(Place::Query).into_iter().map(|(name, value)| format!("{name}={value}")).collect();
        let path = self.path_with(&values);
        if pairs.is_empty() { path } else { format!("{path}?{}", pairs.join("&")) }
    }
}

/// Defines an enum of operations, and the row of each:
///
/// ```text
/// Id: Verb "/path", LISTENERS + WhilePrivate, [PARAMETERS], body => [replies], "Summary | Ringkasan", "Description.";
/// ```
///
/// The rule for a private count and the body are optional.
macro_rules! routes {
    (@private) => { $crate::routes::route::WhilePrivate::BackOffice };
    (@private $rule:ident) => { $crate::routes::route::WhilePrivate::$rule };
    (@body) => { None };
    (@body $body:expr) => { Some($body) };
    ($(#[$attribute:meta])* pub enum $name:ident {$(
        $id:ident: $verb:ident $path:literal, $listeners:ident $(+ $rule:ident)?, [$($declared:ident),*] $(, $body:expr)?
            => [$($reply:expr),*], $summary:literal, $description:literal;
    )*}) => {
        $(#[$attribute])*
        #[derive(Clone, Copy, Debug, Eq, PartialEq)]
        pub enum $name {
            $($id,)*
        }

        impl From<$name> for &'static $crate::routes::route::Route {
            fn from(call: $name) -> Self {
                call.route()
            }
        }

        impl $name {
            pub const ALL: &[Self] = &[$(Self::$id),*];

            pub const fn route(self) -> &'static $crate::routes::route::Route {
                match self {
                    $(Self::$id => &const {
                        $crate::routes::route::Route {
                            id: stringify!($id),
                            verb: $crate::routes::route::Verb::$verb,
                            path: $path,
                            listeners: $listeners,
                            while_private: routes!(@private $($rule)?),
                            declared: &[$($crate::routes::parameters::$declared),*],
                            body: routes!(@body $($body)?),
                            replies: &[$($reply),*],
                            summary: $summary,
                            description: $description,
                        }
                    },)*
                }
            }
        }
    };
}
pub(super) use routes;
