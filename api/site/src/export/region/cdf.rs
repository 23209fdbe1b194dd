//! Results of a region in the common data format of NIST SP 1500-100 version 2, as JSON.
//!
//! Vote counts equal those of `/results` for the same view. Two figures that form a ratio, such as turnout and
//! registered voters, must be summed over the same forms. If they cannot be, they are omitted. Facts for which the
//! format has no field, such as held forms, go into `Notes`.

use std::collections::BTreeMap;

use api_contract::dto::results::{Progress, ResultChild, ResultsPage, Totals};
use api_contract::dto::text::day;
use api_reads::elections;
use api_reads::ports::{ReadError, StateView};
use serde_json::{Value, json};
use tally::contest::{Contest, ContestOption};
use tally::region::{Level, RegionCode, StationCode};
use tally::shares::Shares;

/// The timestamp that a report carries if it has no results yet.
const NEVER: &str = "1970-01-01T00:00:00Z";

struct Unit<'a> {
    code: &'a str,
    name: &'a str,
    /// The reporting unit's type in the NIST format. If NIST defines no suitable type, the second value is Rakit's own
    /// name for the type.
    kind: (&'static str, Option<&'static str>),
    progress: Option<&'a Progress>,
    totals: Option<&'a Totals>,
    shares: Option<Shares>,
}

/// The turnout and invalid-vote ratios, keyed by region or station code. Covers the region and its direct children,
/// except stations that have no counted form.
pub(super) fn shares(
    view: &dyn StateView,
    page: &ResultsPage,
    contest: &Contest,
    region: RegionCode,
) -> Result<BTreeMap<String, Shares>, ReadError> {
    let mut shares =
        BTreeMap::from([(page.region.code.clone(), api_reads::shares::read(view, &contest.id, region)?)]);
    let own = elections::narrowed(view, contest, region).id;
    for child in &page.children {
        let (code, of_child) = match child {
            ResultChild::Region(line) => {
                let code = RegionCode::parse(&line.code);
                (&line.code, code.map(|code| api_reads::shares::read(view, &contest.id, code)).transpose()?)
            }
            ResultChild::Station(line) => {
                let code = StationCode::parse(&line.code).filter(|_| line.totals.is_some());
                let tally = code.map(|code| view.tally(&own, code)).transpose()?.flatten();
                (&line.code, tally.map(|tally| Shares::of(&tally.form)))
            }
        };
        shares.extend(of_child.map(|of_child| (code.clone(), of_child)));
    }
    Ok(shares)
}

/// Builds the report for a region and its direct children.
pub(super) fn report(
    page: &ResultsPage,
    contest: &Contest,
    shares: &BTreeMap<String, Shares>,
    notes: &[String],
) -> Value {
    // The format allows only whole seconds.
    let second = page.as_of.at.as_deref().and_then(|at| at.get(..19)).map(|at| format!("{at}Z"));
    let at = second.as_deref().unwrap_or(NEVER);
    let units = units(page, shares);
    let progress = &page.progress;
    let mut notes = [
        &[format!(
            "Hasil sementara, bukan hasil resmi. {} dari {} TPS masuk; {} ditahan dan tidak dijumlahkan.",
            progress.reported, progress.stations, progress.held
        )],
        notes,
    ]
    .concat();
    let turnout = shares.get(&page.region.code).copied().unwrap_or_default().turnout;
    if turnout.forms < progress.reported.saturating_sub(progress.held) {
        notes.push(format!(
            "VotersParticipated dan VotersRegistered dijumlahkan dari {} formulir yang memuat keduanya.",
            turnout.forms
        ));
    }
    for child in &page.children {
        if let ResultChild::Station(line) = child {
            notes.extend(line.count_kind.as_ref().map(|_| format!("{}.", line.label())));
        }
    }
    // A held form is not in the sums, so it makes the results incomplete.
    let complete = progress.stations > 0 && progress.reported == progress.stations && progress.held == 0;
    let village = page.region.level == Level::Village.name();
    let mut report = json!({
        "@type": "ElectionResults.ElectionReport",
        "Format": if village { "precinct-level" } else { "summary-contest" },
        "GeneratedDate": at,
        "Issuer": "Rakit",
        "IssuerAbbreviation": "Rakit",
        "Notes": notes.join(" "),
        "SequenceStart": 1,
        "SequenceEnd": 1,
        "Status": if complete { "unofficial-complete" } else { "unofficial-partial" },
        "VendorApplicationId": "rakit",
        "ExternalIdentifier": [{
            "@type": "ElectionResults.ExternalIdentifier",
            "Type": "other",
            "OtherType": "rakit-index",
            "Value": page.as_of.index.to_string(),
        }],
        "GpUnit": gp_units(&units),
        "Election": [election(page, contest, &units, at)],
    });
    let parties: Vec<Value> = contest.options.iter().filter(|option| option.is_party()).map(party).collect();
    if let Some(fields) = report.as_object_mut().filter(|_| !parties.is_empty()) {
        fields.insert("Party".to_owned(), parties.into());
    }
    if let Some(fields) = report.as_object_mut().filter(|_| page.as_of.rehearsal || page.as_of.demo.is_some())
    {
        let kind = page.as_of.demo.as_deref().filter(|_| !page.as_of.rehearsal).unwrap_or("rehearsal");
        fields.extend([("IsTest".to_owned(), true.into()), ("TestType".to_owned(), kind.into())]);
    }
    report
}

/// Whether the contest represents a whole election, summed over its constituencies, and all its options are parties.
fn is_by_party(contest: &Contest) -> bool {
    contest.id.as_str() == contest.kind
        && !contest.options.is_empty()
        && contest.options.iter().all(ContestOption::is_party)
}

/// Rakit does not store which round of voting a contest is, so a second round is detected from the contest's name.
fn is_second_round(contest: &Contest) -> bool {
    let name = table::normalised(&contest.name);
    let words: Vec<&str> = name.split('_').collect();
    words.windows(2).any(|pair| matches!(pair, ["putaran", "2" | "ii" | "kedua"]))
}

fn party(option: &ContestOption) -> Value {
    json!({ "@type": "ElectionResults.Party", "@id": format!("party-{}", option.id), "Name": text(&option.name) })
}

fn election(page: &ResultsPage, contest: &Contest, units: &[Unit<'_>], at: &str) -> Value {
    let polled = contest.poll_day.map_or_else(|| at.get(..10).unwrap_or_default().to_owned(), day);
    let scope = unit_id(&page.region.code);
    let by_party = is_by_party(contest);
    let selections = contest.options.iter().map(|option| selection(&option.id, option.is_party(), units));
    let has_lists = contest.options.iter().any(ContestOption::is_party);
    let candidates = contest.options.iter().filter(|option| !option.is_party());
    let mut counted = json!({
        "@type": if by_party { "ElectionResults.PartyContest" } else { "ElectionResults.CandidateContest" },
        "@id": format!("contest-{}", contest.id),
        "Name": contest.name,
        "ElectionDistrictId": scope,
        "VoteVariation": if has_lists { "proportional" } else { "plurality" },
        "TotalSubUnits": page.progress.stations,
        "SubUnitsReported": page.progress.reported,
        "ContestSelection": selections.collect::<Value>(),
    });
    if let Some(fields) = counted.as_object_mut().filter(|_| !by_party) {
        fields.insert("VotesAllowed".to_owned(), 1.into());
    }
    json!({
        "@type": "ElectionResults.Election",
        "Name": text(&contest.name),
        "Type": if is_second_round(contest) { "runoff" } else { "general" },
        "StartDate": polled,
        "EndDate": polled,
        "ElectionScopeId": scope,
        "BallotCounts": units.iter().filter_map(ballots).collect::<Value>(),
        "Candidate": candidates.map(|option| candidate(contest, option)).collect::<Value>(),
        "Contest": [counted],
    })
}

fn unit_id(code: &str) -> String {
    format!("unit-{code}")
}

fn text(words: &str) -> Value {
    json!({
        "@type": "ElectionResults.InternationalizedText",
        "Text": [{ "@type": "ElectionResults.LanguageString", "Content": words, "Language": "id" }],
    })
}

fn candidate(contest: &Contest, option: &ContestOption) -> Value {
    let mut written = json!({
        "@type": "ElectionResults.Candidate",
        "@id": format!("candidate-{}", option.id),
        "BallotName": text(&option.name),
    });
    let list = contest.options.iter().find(|line| line.is_party() && line.party == option.party);
    let is_out = [option].into_iter().chain(list).any(|line| contest.disqualification(&line.id).is_some());
    if let Some(fields) = written.as_object_mut() {
        fields.extend(list.map(|line| ("PartyId".to_owned(), format!("party-{}", line.id).into())));
        fields.extend(is_out.then(|| ("PostElectionStatus".to_owned(), "withdrawn".into())));
    }
    written
}

fn selection(option: &str, by_party: bool, units: &[Unit<'_>]) -> Value {
    let count = |unit: &Unit<'_>| {
        let votes = unit.totals?.votes.of(option)?;
        Some(json!({
            "@type": "ElectionResults.VoteCounts",
            "GpUnitId": unit_id(unit.code),
            "Type": "total",
            "Count": votes,
        }))
    };
    let (kind, key, prefix) = if by_party {
        ("ElectionResults.PartySelection", "PartyIds", "party")
    } else {
        ("ElectionResults.CandidateSelection", "CandidateIds", "candidate")
    };
    json!({
        "@type": kind,
        "@id": format!("selection-{option}"),
        key: [format!("{prefix}-{option}")],
        "VoteCounts": units.iter().filter_map(count).collect::<Value>(),
    })
}

fn ballots(unit: &Unit<'_>) -> Option<Value> {
    let (totals, both) = (unit.totals?, unit.shares?.invalid);
    let mut counts = json!({
        "@type": "ElectionResults.BallotCounts",
        "GpUnitId": unit_id(unit.code),
        "Type": "total",
        "BallotsCast": totals.total,
    });
    if (both.part, both.whole) == (totals.invalid, totals.total) {
        counts.as_object_mut()?.insert("BallotsRejected".to_owned(), totals.invalid.into());
    }
    Some(counts)
}

/// The region itself, then its direct children.
fn units<'a>(page: &'a ResultsPage, shares: &BTreeMap<String, Shares>) -> Vec<Unit<'a>> {
    let level = Level::ALL.into_iter().find(|level| level.name() == page.region.level);
    let below = level.and_then(|level| Level::from_number(level.number() + 1));
    let own = Unit {
        code: &page.region.code,
        name: &page.region.name,
        kind: kind(level),
        progress: Some(&page.progress),
        totals: Some(&page.totals),
        shares: shares.get(&page.region.code).copied(),
    };
    let children = page.children.iter().map(|child| match child {
        ResultChild::Region(line) => Unit {
            code: &line.code,
            name: &line.name,
            kind: kind(below),
            progress: Some(&line.progress),
            totals: Some(&line.totals),
            shares: shares.get(&line.code).copied(),
        },
        ResultChild::Station(line) => Unit {
            code: &line.code,
            name: &line.name,
            kind: ("polling-place", None),
            progress: None,
            totals: line.totals.as_ref(),
            shares: shares.get(&line.code).copied(),
        },
    });
    std::iter::once(own).chain(children).collect()
}

const fn kind(level: Option<Level>) -> (&'static str, Option<&'static str>) {
    match level {
        Some(Level::Nation) => ("country", None),
        Some(Level::Province) => ("other", Some("province")),
        Some(Level::Regency) => ("other", Some("regency")),
        Some(Level::District) => ("other", Some("district")),
        Some(Level::Village) => ("village", None),
        None => ("other", Some("region")),
    }
}

fn gp_units(units: &[Unit<'_>]) -> Value {
    let below: Value = units.iter().skip(1).map(|unit| unit_id(unit.code)).collect();
    let mut written: Vec<Value> = units.iter().map(gp_unit).collect();
    if let Some(own) = written.first_mut().and_then(Value::as_object_mut) {
        own.insert("ComposingGpUnitIds".to_owned(), below);
    }
    Value::Array(written)
}

fn gp_unit(unit: &Unit<'_>) -> Value {
    let (kind, other) = unit.kind;
    let mut written = json!({
        "@type": "ElectionResults.ReportingUnit",
        "@id": unit_id(unit.code),
        "Name": text(unit.name),
        "Type": kind,
        "ExternalIdentifier": [{
            "@type": "ElectionResults.ExternalIdentifier",
            "Type": "national-level",
            "Value": unit.code,
        }],
    });
    let Some(fields) = written.as_object_mut() else { return written };
    let mut put = |name: &str, value: Value| fields.insert(name.to_owned(), value);
    if let Some(other) = other {
        put("OtherType", other.into());
    }
    let has_voters = unit.totals.is_some_and(|totals| totals.turnout > 0 || totals.registered > 0);
    if let Some(Shares { turnout, .. }) = unit.shares.filter(|shares| shares.turnout.forms > 0 || !has_voters)
    {
        put("VotersParticipated", turnout.part.into());
        put("VotersRegistered", turnout.whole.into());
    }
    if let Some(progress) = unit.progress {
        put("TotalSubUnits", progress.stations.into());
        put("SubUnitsReported", progress.reported.into());
    }
    written
}
