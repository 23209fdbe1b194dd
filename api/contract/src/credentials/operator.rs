//! Operators' accounts on an `ops` listener that is open to a network. The client's certificate identifies the account.
//!
//! Invariant: a route needs the role `admin` unless the route table or `needed_for` specifies a lower role.

use http::Method;

/// What an operator may do. Each role includes the ones before it.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum OperatorRole {
    /// Reads health, metrics and status.
    Viewer,
    /// Adds the right to take backups. Backups contain password hashes.
    Backup,
    /// May call every operation.
    Admin,
}

/// The operator's account on a connection. Each request of the connection carries it as an HTTP extension.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OperatorAccount {
    /// The account's name, for the log.
    pub name: String,
    pub role: OperatorRole,
}

impl OperatorRole {
    pub const ALL: [Self; 3] = [Self::Viewer, Self::Backup, Self::Admin];

    /// The role's name in certificates and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Backup => "backup",
            Self::Admin => "admin",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.name() == name)
    }

    /// The role required for a request whose path and method are not in the route table.
    pub fn needed_for(method: &Method, path: &str) -> Self {
        match path.strip_prefix("/api/v1/") {
            Some(call) if method == Method::PUT && call.starts_with("backup/") => Self::Backup,
            _ if !matches!(*method, Method::GET | Method::HEAD) => Self::Admin,
            None => Self::Viewer,
            Some(call) if call == "backup" || call.starts_with("backup/") => Self::Backup,
            Some(_) => Self::Admin,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::routes::{self, Access, Listener};

    #[test]
    fn viewer_role_cannot_read_secrets_or_make_changes() {
        for (method, path, role) in [
            (Method::GET, "/metrics", OperatorRole::Viewer),
            (Method::GET, "/api/v1/backup/7/objects/ab", OperatorRole::Backup),
            (Method::GET, "/api/v1/cluster/invitations/7", OperatorRole::Admin),
            (Method::GET, "/api/v1/profile", OperatorRole::Admin),
            (Method::PUT, "/api/v1/log", OperatorRole::Admin),
            (Method::POST, "/anything", OperatorRole::Admin),
        ] {
            assert_eq!(OperatorRole::needed_for(&method, path), role, "{method} {path}");
        }
        let status = routes::access(Listener::Ops, "/api/v1/cluster", &Method::GET);
        assert_eq!(status, Some(Access::Operator(OperatorRole::Viewer)));
    }
}
