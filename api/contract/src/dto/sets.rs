//! Fixed sets of string values, which are enums in the OpenAPI document.
//!
//! A field selects its set with `#[schema(value_type = ..)]`. In Rust the field stays a `String`, because the `rakit`
//! command must accept values that later releases add.

use tally::election::KINDS;
use tally::region::Level;
use tally::{account, amendment, complaint, epoch, rules, station};

use crate::media;

/// Declares a schema-only type for each fixed set of strings. The set's doc comment becomes the schema's description.
macro_rules! closed_sets {
    ($(#[doc = $description:literal] $name:ident = $words:expr;)*) => {$(
        #[doc = $description]
        pub(crate) enum $name {}

        impl utoipa::PartialSchema for $name {
            fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
                let text = utoipa::openapi::ObjectBuilder::new().schema_type(utoipa::openapi::Type::String);
                text.description(Some($description.trim())).enum_values(Some($words)).into()
            }
        }

        impl utoipa::ToSchema for $name {}
    )*};
}
pub(crate) use closed_sets;

/// The levels at which a form is certified.
pub(super) const CERTIFICATION_LEVELS: [Level; 4] =
    [Level::District, Level::Regency, Level::Province, Level::Nation];

/// Why a seat has no holder.
pub(super) const OPEN_SEAT_CAUSES: [&str; 3] = ["tie", "no_votes", "no_candidates"];

/// The state of an unanswered complaint.
pub(super) const COMPLAINT_OPEN: &str = "open";
/// The `ClosureCause` value for a dissolved region. Such a region is excluded from the count.
pub(super) const DISSOLVED: &str = "dissolved";
/// The two kinds of place: a region and a station.
pub(super) const REGION: &str = "region";
pub(super) const STATION: &str = "station";
/// The states of an account's one-time code.
pub(super) const CODE_STATES: [&str; 3] = ["none", "unused", "used"];

closed_sets! {
    /// The state of a form.
    FormState = form_states();
    /// The state of a station's form; `absent` without a form.
    StationState = form_states().chain(["absent"]);
    /// The state of a station's form; `absent` if none, `withdrawn` for a withdrawn station.
    TallyPageState = form_states().chain(["absent", "withdrawn"]);
    /// The state of a form after a second reading.
    ReviewState = [station::TallyState::Reviewed, station::TallyState::Disputed, station::TallyState::Held]
        .map(station::TallyState::name);
    /// The kind of an event in a form's history.
    EventKind = station::EventKind::ALL.map(station::EventKind::name);
    /// The kind of a count.
    CountKind = count_kinds(|_| true);
    /// The kind of count that an event in a form's history can show: any kind except `regular`.
    EventCountKind = count_kinds(|kind| *kind != station::CountKind::Regular);
    /// The kind of an irregular count, such as a recount or a revote. Such a count produces a new paper form.
    IrregularCountKind = count_kinds(|kind| kind.is_irregular());
    /// The effect of a broken rule.
    Severity = rules::Severity::ALL.map(rules::Severity::name);
    /// The level of a certification.
    CertificationLevel = CERTIFICATION_LEVELS.map(Level::name);

    /// The level of a region.
    RegionLevel = Level::ALL.map(Level::name);
    /// The kind of a station.
    StationKind = station::StationKind::ALL.map(station::StationKind::name);
    /// Why a station or region is excluded from the vote count.
    ClosureCause = amendment::Withdrawal::NAMES.into_iter().chain([DISSOLVED]);
    /// The identifier of an election that consists of many contests.
    ElectionId = KINDS.iter().map(|kind| kind.id);
    /// An election for council seats.
    CouncilElectionId = KINDS.iter().filter(|kind| kind.council.is_some()).map(|kind| kind.id);
    /// An election with seat estimates: that of a council, or of the DPD.
    SeatElectionId = KINDS.iter().filter(|kind| kind.council.is_some()).map(|kind| kind.id).chain(["pdpd"]);
    /// Why a seat has no holder: a tie, candidates without votes, or a list with too few candidates.
    OpenSeatCause = OPEN_SEAT_CAUSES;
    /// The kind of a place in search results.
    PlaceKind = [REGION, STATION];
    /// The kind of an option in search results.
    OptionKind = ["party", "candidate"];

    /// The role of an account.
    Role = account::Role::ALL.map(account::Role::name);
    /// A role that answers complaints.
    AnsweringRole = account::Role::ALL.into_iter().filter(|role| role.answers()).map(account::Role::name);
    /// The state of an account's one-time code.
    CodeState = CODE_STATES;
    /// The stored outcome of a request.
    RequestOutcome = ["tallied", "done", "defined", "refused"];

    /// The kind of a complaint.
    ComplaintKind = complaint::ComplaintKind::ALL.map(complaint::ComplaintKind::name);
    /// Who may read the text of a complaint.
    TextState = complaint::TextState::ALL.map(complaint::TextState::name);
    /// The answer to a complaint.
    ComplaintVerdict = verdicts();
    /// The state of a complaint: `open`, or its verdict.
    ComplaintState = [COMPLAINT_OPEN].into_iter().chain(verdicts());

    /// The media type of an attachment.
    MediaType = media::ALL.map(media::MediaType::name);
    /// The virus scanner's result for a stored upload.
    ScanResult = ["clean"];
    /// The state of a node's attachment rescan.
    RescanState = ["never", "running", "done", "failed"];

    /// The purpose of a node's certificate.
    CertificateName = ["authority", "peer", "server", "common"];
    /// How an epoch began.
    EpochCause = epoch::EpochCause::ALL.map(epoch::EpochCause::name);
    /// The format of a node's log.
    LogFormat = ["text", "json"];
}

fn form_states() -> impl Iterator<Item = &'static str> {
    station::TallyState::ALL.into_iter().map(station::TallyState::name)
}

fn count_kinds(keep: fn(&station::CountKind) -> bool) -> impl Iterator<Item = &'static str> {
    station::CountKind::ALL.into_iter().filter(keep).map(station::CountKind::name)
}

fn verdicts() -> [&'static str; 3] {
    complaint::ComplaintVerdict::ALL.map(complaint::ComplaintVerdict::name)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::{CertificateName, LogFormat, OptionKind, RequestOutcome, RescanState, ScanResult};

    /// Asserts that the values of `Set` are exactly the one-word string literals found in `files`. Only text between
    /// each `begin` and the next `end` is searched.
    fn check<Set: utoipa::PartialSchema>(files: &[&str], begin: &str, end: &str) {
        let root = Path::new(&std::env::var("CARGO_MANIFEST_DIR").unwrap()).join("../..");
        let is_word = |text: &&str| text.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
        let mut written = BTreeSet::new();
        for file in files {
            let source = std::fs::read_to_string(root.join(file)).expect(file);
            for rest in source.split(begin).skip(1) {
                let literals = rest.split(end).next().unwrap().split('"').skip(1).step_by(2);
                written.extend(literals.filter(is_word).map(str::to_owned));
            }
        }
        let schema = serde_json::to_value(Set::schema()).unwrap();
        let listed: BTreeSet<String> = serde_json::from_value(schema["enum"].clone()).unwrap();
        assert_eq!(listed, written, "{files:?}");
    }

    /// These enums are listed by hand, because their values are defined in crates that depend on this one.
    #[test]
    fn openapi_enums_match_the_string_literals_in_dependent_crates() {
        check::<OptionKind>(&["api/site/src/search/candidates.rs"], "kind: if", ",");
        check::<RequestOutcome>(&["api/src/routes/requests.rs"], "fn request_outcome", "\n}");
        check::<ScanResult>(&["api/src/routes/attachments.rs"], " scan:", ",");
        check::<RescanState>(&["api/desk/src/intake/rescan.rs"], "\nimpl", "\n}");
        check::<CertificateName>(&["node/setup/src/tls/mod.rs", "node/setup/src/tls/sni.rs"], "expiry(", ",");
        check::<LogFormat>(&["node/src/telemetry/log.rs"], "const FORMATS", "];");
    }
}
