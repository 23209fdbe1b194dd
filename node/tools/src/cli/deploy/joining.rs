//! Adds a machine to the cluster as a learner.

use std::path::Path;

use node_client::operator::{Operator, block_on};
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::settings::Settings;
use node_setup::text;

use super::machine::{Access, Machine};
use super::service::{self, DATA, HOME, INVITATION, SETTINGS_FILE};
use crate::cli::node::invite::{self, invite};

const INVITATION_MINUTES: u32 = 10;

/// Fails if the machine has a node that did not come from an interrupted join.
pub(super) fn check_vacant(machine: &Machine) -> Result<(), Failure> {
    if machine.has(DATA)? && !machine.has(INVITATION)? { Err(service::occupied(machine)) } else { Ok(()) }
}

/// Creates a node on `machine` with the settings of the node on `model`. Finishes an interrupted join.
pub(super) fn join(
    machine: &Machine,
    model: &Machine,
    directory: &Path,
    operator: &Operator,
) -> Result<(), Failure> {
    let settings = settings_for(&machine.host, service::settings(model)?);
    if machine.has(DATA)? {
        run_join(machine)?;
    } else {
        machine.write(SETTINGS_FILE, Access::Node, &settings.to_file()?)?;
        invite_and_join(machine, directory, operator)?;
    }
    let Settings { tls, acme, bucket, .. } = &settings;
    let files =
        [&tls.crl, &tls.common_certificate, &tls.common_key, &acme.ca, &bucket.ca, &bucket.credentials_file];
    for file in files.into_iter().flatten() {
        let path = Path::new(HOME).join(file).to_string_lossy().into_owned();
        if !machine.has(&path)? {
            machine.write(&path, Access::Node, &model.run(&["cat", &path])?)?;
        }
    }
    Ok(())
}

fn settings_for(host: &str, mut settings: Settings) -> Settings {
    let listeners = &mut settings.listeners;
    let has_only_https_open = listeners.has_only_https_open();
    listeners.peer.advertised = format!("{host}:{}", listeners.peer.address.port());
    listeners.peer.overrides.clear();
    if has_only_https_open {
        listeners.keep_only_https_open();
    } else if let Some(officer) = &mut listeners.officer {
        officer.url = format!("https://{host}:{}", officer.address.port());
    }
    host.clone_into(&mut settings.node.name);
    settings
}

fn invite_and_join(machine: &Machine, directory: &Path, operator: &Operator) -> Result<(), Failure> {
    let failed = |error: &dyn std::fmt::Display| Failure::failed(error.to_string());
    let scratch = tempfile::tempdir().map_err(|error| failed(&error))?;
    let arguments = invite::Arguments {
        operator: operator.clone(),
        ca_dir: directory.join("ca"),
        out: scratch.path().join("invitation.json"),
        edge: false,
        minutes: INVITATION_MINUTES,
    };
    // The invitation's own notes are steps for a person. JSON output does not print them.
    let quiet = Output::new(true);
    let joining = async {
        // The wait ends with the invitation.
        while !arguments.out.exists() {
            tokio::time::sleep(super::POLL_INTERVAL).await;
        }
        let invitation = std::fs::read_to_string(&arguments.out).map_err(|error| failed(&error))?;
        let machine = machine.clone();
        let join =
            move || machine.write(INVITATION, Access::Node, &invitation).and_then(|()| run_join(&machine));
        tokio::task::spawn_blocking(join).await.map_err(|error| failed(&error))?
    };
    block_on(async { tokio::try_join!(invite(&arguments, &quiet), joining).map(drop) })
}

fn run_join(machine: &Machine) -> Result<(), Failure> {
    let language = text!("LC_ALL=id_ID", "LC_ALL=C");
    let join =
        ["rakit", "join", "--invitation", INVITATION, "--config", SETTINGS_FILE, "--host", &machine.host];
    machine.run(&[&["env", &language][..], &join].concat()).map(drop)
}
