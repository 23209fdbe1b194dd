//! The readiness check on the first page. On an empty installation it lists the first steps.

use api_contract::client::Call;
use api_contract::conditions::{self, readiness};
use api_contract::dto::readiness::NodesReadiness;
use api_contract::routes::OfficerCall;
use texts::Language;

use super::blocks::{Block, CheckLine, Section};
use super::failure::Failure;
use super::maintenance;
use super::visitor::Visitor;

const LANGUAGE: Language = Language::Indonesian;
/// The checks whose remedy is in the back office. The others need the server's technician.
const FOR_CLERK: [&str; 4] = ["election", "accounts", "sign-ins", "rehearsal"];

/// The section, and whether a check has failed. `None` for an account that may not see it.
pub(super) async fn section(visitor: &Visitor) -> Result<Option<(Section, bool)>, Failure> {
    if !visitor.is(&["super_admin"]) || visitor.account.scope != "0" {
        return Ok(None);
    }
    let call = Call::of(OfficerCall::ListNodesReadiness, &[]);
    let answers = visitor.client.call::<NodesReadiness>(&call).await?.value.nodes;
    let checks = readiness::checks(&readiness::Evidence {
        newest: answers.first().ok_or_else(Failure::not_found)?,
        answers: &answers,
        conditions: &conditions::of_nodes(answers.iter().map(|answer| &answer.cluster)),
        probe: readiness::Probe::Browser { host: visitor.host.clone() },
        addresses: &[],
        language: LANGUAGE,
    });
    let (state, sentence) = readiness::verdict(&checks, LANGUAGE);
    let has_failed = state == readiness::State::Failed;
    let sentence = sentence.replace('`', "");
    let line = |check: readiness::Check| CheckLine {
        state: check.state.name(),
        word: check.state.word(LANGUAGE),
        label: check.label,
        parts: check.text.split('`').map(str::to_owned).collect(),
    };
    let (own, technicians): (Vec<_>, Vec<_>) =
        checks.into_iter().partition(|check| FOR_CLERK.contains(&check.name));
    let blocks = vec![
        if has_failed { Block::Warning(sentence) } else { Block::Text(sentence) },
        Block::Checks(own.into_iter().map(line).collect()),
        maintenance::first_steps(),
        Block::text("Baris berikut adalah urusan teknisi server. Teruskan kepadanya yang belum baik."),
        Block::Checks(technicians.into_iter().map(line).collect()),
    ];
    Ok(Some((Section::new("Kesiapan", blocks), has_failed)))
}
