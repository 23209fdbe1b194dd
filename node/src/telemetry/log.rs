//! Writes log lines to standard error. The filter and the format can change while the node runs.
//!
//! Each format has its own `tracing` layer, which is always installed. The layer of the inactive format has its filter
//! set to `off`. Replacing a single layer would not work, because a layer cannot print spans that began in another
//! format.

use std::io::IsTerminal as _;
use std::time::Duration;

use api_contract::dto::log::LogSettings;
use api_reads::ports::{Diagnostics, OperationError};
use futures_util::future::BoxFuture;
use node_setup::failure::Failure;
use node_setup::settings::Telemetry;
use node_setup::settings::log_filter::{check_filter, parse};
use node_setup::stderr;
use parking_lot::Mutex;
use tracing_subscriber::{EnvFilter, Layer, Registry, fmt, reload};

const FORMATS: [&str; 2] = ["text", "json"];
const FILTER_BYTES_MAX: usize = 1_024;

type Lines = Vec<Box<dyn Layer<Registry> + Send + Sync>>;

/// Changes the log filter and format of this process.
#[derive(Debug)]
pub struct LogControl {
    /// One filter handle for each format in [`FORMATS`].
    filters: [reload::Handle<EnvFilter, Registry>; 2],
    /// Filter and format in force.
    current: Mutex<(String, String)>,
}

/// Builds the filter for one log layer. `own` is the layer's format, and `format` is the active format. If they match,
/// the layer gets `filter`. Otherwise it gets `off`.
fn filter_of(own: &str, filter: &str, format: &str) -> Result<EnvFilter, String> {
    parse(if own == format { filter } else { "off" })
}

impl LogControl {
    /// Creates a `LogControl` and the layers that print log lines. Output is coloured only on a terminal, and never if
    /// `NO_COLOR` is set.
    pub(super) fn new(telemetry: &Telemetry) -> Result<(Self, Lines), Failure> {
        check_filter(&telemetry.filter)?;
        let plain = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
        let lines = || {
            fmt::layer().with_writer(|| stderr::Writer).with_ansi(!plain && std::io::stderr().is_terminal())
        };
        let [text, json] =
            FORMATS.map(|own| filter_of(own, &telemetry.filter, &telemetry.format).map_err(Failure::usage));
        let ((text, text_handle), (json, json_handle)) =
            (reload::Layer::new(text?), reload::Layer::new(json?));
        let current = Mutex::new((telemetry.filter.clone(), telemetry.format.clone()));
        let layers = vec![lines().with_filter(text).boxed(), lines().json().with_filter(json).boxed()];
        Ok((Self { filters: [text_handle, json_handle], current }, layers))
    }
}

impl Diagnostics for LogControl {
    fn change_log(&self, change: LogSettings) -> Result<LogSettings, texts::Message> {
        let mut current = self.current.lock();
        let filter = change.filter.unwrap_or_else(|| current.0.clone());
        let format = change.format.unwrap_or_else(|| current.1.clone());
        if (&filter, &format) != (&current.0, &current.1) {
            if !FORMATS.contains(&format.as_str())
                || filter.len() > FILTER_BYTES_MAX
                || parse(&filter).is_err()
            {
                return Err(texts::log_settings_wrong());
            }
            for (own, handle) in FORMATS.iter().zip(&self.filters) {
                handle
                    .reload(filter_of(own, &filter, &format).map_err(texts::verbatim)?)
                    .map_err(texts::verbatim)?;
            }
            *current = (filter.clone(), format.clone());
            tracing::info!(filter, format, "the log settings are changed until the next start");
        }
        Ok(LogSettings { filter: Some(filter), format: Some(format) })
    }

    fn profile(&self, time: Duration) -> BoxFuture<'_, Result<String, OperationError>> {
        Box::pin(super::profile::folded_stacks(time))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn openraft_logs_are_off_unless_requested() {
        let shown = |filter| parse(filter).unwrap().to_string();
        for filter in ["info", "info,openraft=warn", "debug,openraft::core=ERROR"] {
            assert!(shown(filter).starts_with("openraft=off,"), "{}", shown(filter));
        }
        assert_eq!(shown("warn,openraft=info"), "openraft=info,warn");
        assert!(parse("cluster=loud").is_err());
    }
}
