//! The readiness check on the first page. On an empty installation it lists the first steps.

use api_contract::client::Call;
use api_contract::conditions::{self, readiness};
use api_contract::dto::readiness::Readiness;
use api_contract::routes::OfficerCall;
use texts::Language;

use super::blocks::{Block, CheckLine, Link, Section};
use super::failure::Failure;
use super::visitor::Visitor;

const LANGUAGE: Language = Language::Indonesian;

/// The section, and whether a check has failed. `None` for an account that may not see it.
pub(super) async fn section(visitor: &Visitor) -> Result<Option<(Section, bool)>, Failure> {
    if !visitor.is(&["super_admin"]) || visitor.account.scope != "0" {
        return Ok(None);
    }
    let facts =
        visitor.client.call::<Readiness>(&Call::of(OfficerCall::GetElectionReadiness, &[])).await?.value;
    let checks = readiness::checks(&readiness::Evidence {
        newest: &facts,
        answers: std::slice::from_ref(&facts),
        conditions: &conditions::of(&facts.cluster),
        probe: readiness::Probe::Browser { host: visitor.host.clone() },
        addresses: &[],
        language: LANGUAGE,
    });
    let (state, sentence) = readiness::verdict(&checks, LANGUAGE);
    let has_failed = state == readiness::State::Failed;
    let sentence = sentence.replace('`', "");
    let mut blocks = vec![if has_failed { Block::Warning(sentence) } else { Block::Text(sentence) }];
    if facts.contests == 0 {
        blocks.push(Block::text(
            "Mulailah di terminal server: rakit setup memuat calon dan TPS, membuat akun, dan mencetak kartunya. \
             Langkahnya ada di docs/start/pemilihan-pertama.md. Berkas juga dapat diunggah di halaman Data.",
        ));
    }
    let line = |check: readiness::Check| CheckLine {
        state: check.state.name(),
        word: check.state.word(LANGUAGE),
        label: check.label,
        parts: check.text.split('`').map(str::to_owned).collect(),
    };
    blocks.push(Block::Checks(checks.into_iter().map(line).collect()));
    blocks.push(Block::Links(vec![
        Link::new("/meja/perawatan", "Muat data"),
        Link::new("/meja/akun", "Atur akun"),
    ]));
    Ok(Some((Section::new("Kesiapan", blocks), has_failed)))
}
