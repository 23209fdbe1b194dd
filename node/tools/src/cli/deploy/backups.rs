//! Runs a continuous backup on the machine of each voter.
//!
//! Invariant: a follower that the operator has set up is left alone, and no backup is removed.

use std::path::Path;
use std::time::Duration;

use api_contract::conditions::BACKUP_LAG_MS_MAX;
use api_contract::credentials::operator::{OperatorAccount, OperatorRole};
use api_contract::dto::cluster::Member;
use api_contract::dto::roles::NodeRole;
use node_backup::follow;
use node_client::operator::{Operator, block_on};
use node_setup::ca::{AUTHORITY_CERTIFICATE, Authority, OPERATOR_CERTIFICATE, OPERATOR_KEY};
use node_setup::failure::Failure;
use node_setup::text;

use super::machine::{Access, Machine};
use super::service::DATA;
use super::{members, on_each, within};

const UNIT: &str = "rakit-backup-follow.service";
const ENVIRONMENT: &str = "/etc/rakit/backup.env";
const CERTIFICATES: &str = "/etc/rakit/backup";
const HEADING: &str = "# Written by rakit-deploy, which replaces FLAGS. Without this line, it leaves the file and the unit alone.\n";
const NAME_PREFIX: &str = "node-";
/// Longest wait for the first backups. Larger ones go on, and `rakit health` shows them meanwhile.
const FIRST_BACKUP_MAX: Duration = Duration::from_mins(5);

fn name(member: &Member) -> String {
    format!("{NAME_PREFIX}{}", member.id)
}

/// Starts the followers afresh, so that they run the installed release and know all members.
pub(super) fn start(members: &[Member], directory: &Path, operator: &Operator) -> Result<(), Failure> {
    let voters: Vec<&Member> = members.iter().filter(|member| member.role == NodeRole::Voter).collect();
    let mut started = Vec::new();
    for voter in &voters {
        let machine = Machine::new(members::host(voter));
        let old = machine.read(ENVIRONMENT)?.unwrap_or_else(|| HEADING.to_owned());
        if let Some(rest) = old.strip_prefix(HEADING) {
            write_certificate(&machine, directory, &name(voter))?;
            let own_lines = rest.lines().filter(|line| !line.starts_with("FLAGS="));
            let text = own_lines.fold(environment(voter, &voters), |text, line| text + line + "\n");
            machine.write(ENVIRONMENT, Access::Node, &text)?;
            started.push((machine, name(voter)));
        }
    }
    let machines: Vec<Machine> = started.iter().map(|(machine, _)| machine.clone()).collect();
    on_each(&machines, |machine| machine.run(&["systemctl", "stop", UNIT]).map(drop))?;
    // The nodes also forget the stopped followers, so that the next report is a new process's.
    let has_ended = |expected: &&String| {
        let id = expected.strip_prefix(NAME_PREFIX).and_then(|id| id.parse::<u64>().ok());
        id.is_some_and(|id| members.iter().all(|member| member.id != id))
            || started.iter().any(|(_, name)| name == *expected)
    };
    let forgotten = block_on(async {
        for name in follow::expected(operator).await?.iter().filter(has_ended) {
            follow::unfollow(operator, Some(name)).await?;
        }
        Ok(())
    });
    on_each(&machines, |machine| {
        machine.run(&["systemctl", "enable", "--now", UNIT])?;
        machine.run(&["systemctl", "disable", "--now", "rakit-backup.timer"]).map(drop)
    })?;
    forgotten?;
    started.iter().try_for_each(|(machine, name)| wait_until_current(machine, name, operator))
}

/// The follower reads from its own machine's node while that answers, and reports to all.
fn environment(own: &Member, voters: &[&Member]) -> String {
    let others = voters.iter().copied().filter(|voter| voter.id != own.id);
    let nodes =
        std::iter::once(own).chain(others).map(|voter| format!("--ops https://{}", voter.peer_address));
    format!(
        "{HEADING}FLAGS=--keep 48 --name {} --photos {DATA} {} --ca {CERTIFICATES}/{AUTHORITY_CERTIFICATE} \
         --certificate {CERTIFICATES}/{OPERATOR_CERTIFICATE} --key {CERTIFICATES}/{OPERATOR_KEY}\n",
        name(own),
        nodes.collect::<Vec<_>>().join(" ")
    )
}

/// The cluster's directory keeps the certificate, so that it can be revoked if the machine is stolen.
fn write_certificate(machine: &Machine, directory: &Path, name: &str) -> Result<(), Failure> {
    let folder = directory.join("followers").join(name);
    let account = OperatorAccount { name: format!("backup-{name}"), role: OperatorRole::Backup };
    Authority::renew_operator(&directory.join("ca"), &account, &folder)?;
    [AUTHORITY_CERTIFICATE, OPERATOR_CERTIFICATE, OPERATOR_KEY].into_iter().try_for_each(|file| {
        let text = std::fs::read_to_string(folder.join(file));
        let text = text.map_err(|error| Failure::failed(format!("{}: {error}", folder.display())))?;
        machine.write(&format!("{CERTIFICATES}/{file}"), Access::Node, &text)
    })
}

/// Also returns if the follower reports a failure, which `rakit health` then shows.
fn wait_until_current(machine: &Machine, name: &str, operator: &Operator) -> Result<(), Failure> {
    let host = &machine.host;
    let silent = Failure::failed(text!(
        "{host}: cadangan tidak berjalan; lihat `journalctl -u rakit-backup-follow`, lalu ulangi",
        "{host}: the backup does not run; see `journalctl -u rakit-backup-follow`, and repeat"
    ));
    let mut has_reported = false;
    within(FIRST_BACKUP_MAX, || {
        let answers = members::poll(operator)?;
        let known = answers.nodes.values().map(|status| {
            status.signals.as_ref()?.followers.iter().find(|one| one.name == name && one.reported)
        });
        let known: Vec<_> = known.collect::<Option<_>>().unwrap_or_default();
        let has_stopped = machine.succeeds(&["systemctl", "is-failed", UNIT])?;
        has_reported = !known.is_empty() && !has_stopped;
        let is_settled = known.iter().all(|one| one.lag_ms <= BACKUP_LAG_MS_MAX || one.failure.is_some());
        if has_stopped || (has_reported && is_settled) { Ok(()) } else { Err(silent.clone()) }
    })
    .ok();
    if has_reported { Ok(()) } else { Err(silent) }
}
