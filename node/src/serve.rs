//! `rakit serve`: runs a node until it receives a stop signal.
//!
//! Invariant: settings, certificates, ports and data are checked before the node takes part in the cluster, and a
//! failed check changes nothing. Startup waits for transient conditions to clear.

use std::sync::Arc;
use std::time::Duration;

use node_setup::failure::{Failure, Obstacle};
use node_setup::settings::{self, Settings};
use node_setup::shutdown::Signals;
use node_setup::tls::live::LiveTls;
use node_setup::{context, file_system, joining, preflight, shutdown, text, tls};
use node_tools::cli::serve::Arguments;

use crate::clock::MachineClock;
use crate::compose::{self, RunningNode};
use crate::inherited::InheritedSockets;
use crate::listeners::NodeSockets;
use crate::peers::PeerDialer;
use crate::runtimes::Runtimes;
use crate::telemetry::{self, LogControl};
use crate::waiting::{Halt, Waiter};
use crate::{data, descriptors, duties, panics, supervisor};

pub(crate) fn run(arguments: &Arguments) -> Result<(), Failure> {
    // Call this before any thread starts, because it changes the environment.
    let inherited = InheritedSockets::take()?;
    let runtimes = Runtimes::start()?;
    shutdown::survive_hangups(runtimes.main().handle())?;
    let mut waiter = Waiter::new(runtimes.main(), arguments.wait.map(Duration::from_secs));
    let mut settings = match waiter.until(|| read_settings(arguments)) {
        Ok(settings) => settings,
        Err(halt) => return halted(halt),
    };
    let (traces, log) = telemetry::install(&settings)?;
    panics::install_hook();
    waiter.logging = true;
    for finding in settings::misspelt_variables() {
        tracing::warn!(finding, "check the environment");
    }
    descriptors::allocate(&mut settings)?;
    let result = match start(&settings, inherited, log, &runtimes, &mut waiter) {
        Ok(running) => waiter.into_signals().and_then(|signals| serve(running, signals, &runtimes)),
        Err(halt) => halted(halt),
    };
    runtimes.stop();
    traces.finish();
    result
}

fn halted(halt: Halt) -> Result<(), Failure> {
    match halt {
        Halt::Signal => Ok(()),
        Halt::Failure(failure) => Err(failure),
    }
}

/// Loads the settings. A missing file is a temporary error with `--wait`: a service manager sets that flag because the
/// disk may not be mounted yet. Without the flag, the error is final, because the path is probably mistyped.
fn read_settings(arguments: &Arguments) -> Result<Settings, Obstacle> {
    let path = arguments.config.clone().map_or_else(context::node_settings, Ok);
    let is_missing = path.as_ref().map_or(true, |path| matches!(path.try_exists(), Ok(false)));
    let late = arguments.wait.is_some() && is_missing;
    let settings = path.and_then(|path| settings::load(&path, &arguments.set));
    settings.map_err(if late { Obstacle::Brief } else { Obstacle::Final })
}

fn start(
    settings: &Settings,
    inherited: InheritedSockets,
    log: LogControl,
    runtimes: &Runtimes,
    waiter: &mut Waiter<'_>,
) -> Result<RunningNode, Halt> {
    joining::refuse_unfinished(settings)?;
    let tls = waiter.until(|| {
        tls::present(&settings.tls).map_err(Obstacle::Brief)?;
        let tls = LiveTls::load(&settings.tls)?;
        tls.now().begun(&settings.tls).map_err(Obstacle::Lasting)?;
        Ok(tls)
    })?;
    let name = tls.now().name;
    for fault in preflight::names(settings, name).faults {
        tracing::warn!(fault, "clients will refuse a certificate of this node");
    }
    waiter.until(|| data::present(&settings.node.data))?;
    file_system::check(&settings.node.data)?;
    let bound =
        NodeSockets::bind(&settings.listeners, inherited, name.edge, settings.limits.public_threads, waiter)?;
    if name.edge && settings.listeners.officer.is_some() {
        tracing::warn!(
            "this node is an edge and only reads: listeners.officer is not opened; remove it, or give the node the \
             certificate of a voter"
        );
    }
    if name.edge && (settings.listeners.https.address.is_some() || settings.acme.directory.is_some()) {
        tracing::warn!(
            "this node is an edge and takes no forms: listeners.https, listeners.http and acme are not used"
        );
    }
    let running = supervisor::starting(|| {
        if bound.officer.is_some() {
            settings.attachments.upload_origin().into_iter().for_each(api_site::web::entry::upload_to);
            // Prepare the entry app's files while the data opens. The officer router waits for them, so the node is not
            // ready until this thread ends.
            drop(std::thread::Builder::new().name("rakit-entry".into()).spawn(api_site::web::entry::prepare));
        }
        let data = waiter.until(|| {
            let dialer = || PeerDialer::new(Arc::clone(&tls)).with_overrides(&settings.listeners.peer);
            runtimes.main().block_on(data::check_members(&settings.node.data, dialer))?;
            data::open(&settings.node.data, name)
        })?;
        let clock = MachineClock { wait_max: waiter.limit };
        Ok::<_, Halt>(compose::start(settings, &tls, (log, clock), data, bound, runtimes)?)
    })?;
    joining::forget(settings);
    tracing::info!(
        node = name.node.0,
        name = settings.node.name,
        public = settings.listeners.public.url,
        officer = if name.edge { String::new() } else { settings.listeners.officer_url() },
        "serving"
    );
    Ok(running)
}

fn serve(running: RunningNode, mut signals: Signals, runtimes: &Runtimes) -> Result<(), Failure> {
    supervisor::serving(&running.cluster, runtimes.main());
    runtimes.main().block_on(async {
        let cluster = running.cluster.clone();
        tokio::select! {
            signal = signals.next() => {
                tracing::info!(signal, "stopping");
                supervisor::stopping();
                tokio::select! {
                    stopped = running.stop() => stopped,
                    _ = signals.next() => {
                        Err(Failure::failed(text!("dihentikan seketika", "stopped at once")))
                    }
                }
            }
            file = duties::missing_file(&cluster) => {
                tracing::error!(file, "a file of the data directory was deleted; saving the state and stopping");
                supervisor::stopping();
                // Stop gracefully, which flushes the state to disk. Because a file was deleted, the state may hold the
                // only copy of the latest forms.
                running.stop().await?;
                Err(Failure::precondition(text!(
                    "{file} terhapus dari direktori data; ganti simpul ini, atau jalankan `rakit recover plan` bila mayoritas terkena",
                    "{file} was deleted from the data directory; replace this node, or run `rakit recover plan` if a majority is affected"
                )))
            }
            listener = running.ended_listener() => {
                tracing::error!(listener, "a listener ended; stopping, so that the service manager restarts the node");
                supervisor::stopping();
                running.stop().await?;
                Err(Failure::failed(text!(
                    "listener {listener} berhenti; lihat catatan di atas, lalu jalankan lagi simpul ini",
                    "the {listener} listener ended; see the log above, then start this node again"
                )))
            }
            failure = cluster.stopped() => Err(Failure::precondition(text!(
                "simpul berhenti: {failure}; lihat catatan di atas",
                "the node stopped: {failure}; see the log above"
            ))),
        }
    })
}
