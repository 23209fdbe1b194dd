//! The signed-in user of a request: their account, API client and query parameters.

use std::sync::Arc;

use api_contract::client::Client;
use api_contract::dto::session::Account;
use api_contract::words::role_label_of;
use api_loading::commands::Commands;
use tally::account::Scope;
use tally::organiser::Organiser;
use tokio::sync::Semaphore;

use super::blocks::{Field, Kind};
use super::transport::InProcessTransport;

pub(super) struct Visitor {
    pub(super) account: Account,
    pub(super) client: Client<InProcessTransport>,
    pub(super) csrf: String,
    /// The request's path.
    pub(super) here: String,
    pub(super) query: Vec<(String, String)>,
    pub(super) export_slots: Arc<Semaphore>,
    /// The name of the account's region or station.
    pub(super) scope_name: String,
    /// The host in the request's URL.
    pub(super) host: String,
    pub(super) is_demo: bool,
    pub(super) is_rehearsal: Option<bool>,
    pub(super) organiser: Arc<Organiser>,
    pub(super) commands: Option<Arc<dyn Commands>>,
}

impl Visitor {
    /// A parameter of the query; empty when there is none.
    pub(super) fn query_value(&self, name: &str) -> &str {
        self.query.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.as_str())
    }

    /// A text field that shows the query parameter of the same name.
    pub(super) fn query_field(&self, name: &str, label: &str) -> Field {
        Field::new(name, label, Kind::Text).with_value(self.query_value(name))
    }

    /// The label of a role's API name.
    pub(super) fn role_label(&self, name: &str) -> &str {
        role_label_of(&self.organiser, name)
    }

    pub(super) fn is(&self, roles: &[&str]) -> bool {
        roles.contains(&self.account.role.as_str())
    }

    /// Whether a region or station lies within the account's scope.
    pub(super) fn covers(&self, code: &str) -> bool {
        Scope::parse(&self.account.scope)
            .zip(Scope::parse(code))
            .is_some_and(|(own, other)| own.covers_scope(other))
    }

    /// Whether the account may open `path`. An SMS gateway's account is limited to the pages that it needs to set its
    /// password.
    pub(super) fn may_open(&self, path: &str) -> bool {
        !self.is(&["sms_gateway"]) || ["/meja/", "/meja/profil", "/meja/keluar"].contains(&path)
    }

    /// Whether the account may read the audit log, which covers the whole country.
    pub(super) fn reads_audit_log(&self) -> bool {
        self.is(&["auditor"]) || (self.is(&["super_admin"]) && self.account.scope == "0")
    }
}
