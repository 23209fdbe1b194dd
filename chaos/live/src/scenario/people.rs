//! Staff who sign in with one-time codes and stay signed in: they write, review, certify and audit.
//!
//! Invariant: each has a separate account and keeps one session for the whole run.

use chaos_checkers::readings::life::{Person as Number, Role};
use uuid::Uuid;

use super::accounts::{self, AdminClient};
use crate::transport::{HttpClient, PATIENCE};

/// The auditor's name and role.
pub(super) const AUDITOR: (&str, &str) = ("pengawas", "auditor");

/// The staff who take part in second readings. Each entry has the user name, the role's name in the API, and the role
/// in the checker's model.
const STAFF: [(&str, &str, Role); 5] = [
    ("petugas", "officer", Role::Officer),
    ("pembaca-1", "reviewer", Role::Reviewer),
    ("pembaca-2", "reviewer", Role::Reviewer),
    ("pengesah", "certifier", Role::Certifier),
    ("ketua", "super_admin", Role::Chief),
];
pub(super) const STAFF_COUNT: u64 = 5;

/// A signed-in user.
#[derive(Clone, Copy)]
pub(super) struct Person<'r> {
    pub(super) client: &'r HttpClient,
    pub(super) number: Number,
    pub(super) role: Role,
}

/// Creates an account and signs in at any of the client's nodes. Returns the token.
pub(super) async fn create_and_sign_in(
    admin: AdminClient<'_>,
    client: &HttpClient,
    (username, role): (&str, &str),
) -> Option<String> {
    let (code, attempt) = (admin.create(username, role).await?, Uuid::new_v4());
    for _ in 0..PATIENCE {
        if let Ok(token) = accounts::sign_in(client, admin.record, username, &code, attempt).await {
            return Some(token);
        }
    }
    None
}

/// Signs the staff in, each with a separate client.
pub(super) async fn staff<'r>(admin: AdminClient<'_>, clients: &'r [HttpClient]) -> Vec<Person<'r>> {
    let mut people = Vec::new();
    for (number, ((username, wire, role), client)) in (1..).zip(STAFF.into_iter().zip(clients)) {
        if let Some(token) = create_and_sign_in(admin, client, (username, wire)).await {
            client.set_token(Some(token));
            people.push(Person { client, number, role });
        }
    }
    people
}
