//! The node's telemetry: log events on standard error (one per line), traces for a collector, and CPU profiles.

mod log;
mod profile;
mod traces;

use node_setup::failure::Failure;
use node_setup::settings::Settings;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

pub use self::log::LogControl;
pub use self::traces::Traces;

/// Installs the subscriber. Call `finish` on the returned [`Traces`] to send the last spans.
pub fn install(settings: &Settings) -> Result<(Traces, LogControl), Failure> {
    let (control, lines) = LogControl::new(&settings.telemetry)?;
    let (traces, layer) = Traces::start(&settings.telemetry, &settings.node.name)?;
    let installed = tracing_subscriber::registry().with(lines).with(layer).try_init();
    installed.map_err(|error| Failure::failed(error.to_string()))?;
    node_setup::stderr::start_queue(|lines| {
        tracing::warn!(lines, "log lines were dropped; check the program that reads standard error");
    })?;
    Ok((traces, control))
}
