//! Indonesian names of roles and of kinds of count, for pages and imported tables.

use tally::account::Role;
use tally::station::CountKind;

/// The label of a role. Pages name the role, never the person.
pub const fn role(role: Role) -> &'static str {
    match role {
        Role::SuperAdmin => "super admin",
        Role::Admin => "admin",
        Role::Certifier => "pengesah",
        Role::Reviewer => "pemeriksa",
        Role::Officer => "petugas KPPS",
        Role::Auditor => "pengawas",
        Role::SmsGateway => "gerbang SMS",
    }
}

/// The Indonesian label for a role's API name.
pub fn role_label(name: &str) -> &'static str {
    Role::parse(name).map_or("", role)
}

/// KPU's term for a kind of count.
pub const fn count_kind(kind: CountKind) -> &'static str {
    match kind {
        CountKind::Regular | CountKind::Unmarked => "Reguler",
        CountKind::Recount => "Penghitungan Suara Ulang",
        CountKind::DelayedCount => "Penghitungan Suara Susulan",
        CountKind::Revote => "Pemungutan Suara Ulang",
        CountKind::DelayedVote => "Pemungutan Suara Susulan",
        CountKind::ContinuedVote => "Pemungutan Suara Lanjutan",
        CountKind::Rehearsal => "Latihan",
    }
}

/// Returns KPU's term for the kind of count that the API calls `name`. `None` and unknown names give `Reguler`.
pub fn count_kind_label(name: Option<&str>) -> &'static str {
    count_kind(name.and_then(CountKind::parse).unwrap_or_default())
}
