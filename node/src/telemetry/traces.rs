//! Exports request traces with the OpenTelemetry protocol (OTLP) over HTTP.
//!
//! Invariant: the spans of all nodes for one request form one trace, without context propagation. The trace id is the
//! request's idempotency key, which every node sees, or else the response's `Request-Id`. A slow or unreachable
//! collector loses spans but never delays a request: the queue is bounded and does not block.

use std::borrow::Cow;
use std::fmt::Debug;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use cluster::clock::{Clock as _, SystemClock};
use node_setup::failure::Failure;
use node_setup::settings::Telemetry;
use node_setup::text;
use opentelemetry::trace::{Event, SpanContext, SpanId, SpanKind, Status, TraceFlags, TraceId, TraceState};
use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_otlp::{WithExportConfig as _, WithHttpConfig as _};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{
    BatchConfigBuilder, BatchSpanProcessor, SpanData, SpanEvents, SpanExporter, SpanLinks, SpanProcessor,
};
use tokio::time::Instant;
use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id, Record};
use tracing::{Level, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::Context;
use tracing_subscriber::registry::{LookupSpan, SpanRef};

/// Capacity of the span queue. Further spans are dropped.
const QUEUE_SPANS_MAX: usize = 8_192;
const BATCH_SPANS_MAX: usize = 512;
/// Longest delay between the end of a span and its export to the collector.
const DELAY: Duration = Duration::from_secs(2);
/// Timeout for the collector's response, and for flushing the last spans at shutdown.
const ANSWER_MAX: Duration = Duration::from_secs(3);
const EVENTS_MAX: usize = 64;

/// The span exporter. Inactive unless the settings name a collector.
#[derive(Debug)]
pub struct Traces(Option<Arc<BatchSpanProcessor>>);

impl Traces {
    /// Starts the export thread. Also returns the subscriber layer that feeds it.
    pub(super) fn start<S>(
        telemetry: &Telemetry,
        node: &str,
    ) -> Result<(Self, Option<impl Layer<S> + use<S>>), Failure>
    where
        S: Subscriber + for<'span> LookupSpan<'span>,
    {
        let Some(collector) = &telemetry.otlp_endpoint else { return Ok((Self(None), None)) };
        let exporter = exporter(collector).map_err(|error| {
            Failure::usage(text!(
                "telemetry.otlp_endpoint \"{collector}\" tidak dapat dipakai: {error}",
                "telemetry.otlp_endpoint \"{collector}\" cannot be used: {error}"
            ))
        })?;
        let batches = BatchConfigBuilder::default()
            .with_max_queue_size(QUEUE_SPANS_MAX)
            .with_max_export_batch_size(BATCH_SPANS_MAX)
            .with_scheduled_delay(DELAY)
            .build();
        let mut processor = BatchSpanProcessor::new(exporter, batches);
        let about = [
            KeyValue::new("service.version", env!("CARGO_PKG_VERSION")),
            KeyValue::new("service.instance.id", node.to_owned()),
        ];
        processor
            .set_resource(&Resource::builder().with_service_name("rakit").with_attributes(about).build());
        let processor = Arc::new(processor);
        let layer = SpanLayer {
            processor: Arc::clone(&processor),
            scope: InstrumentationScope::builder("rakit").build(),
            percent: telemetry.otlp_percent.unwrap_or(100),
        };
        // Export only the spans and events of requests. This excludes openraft's spans, which belong to no request.
        let ours = Targets::new().with_targets([("api", Level::DEBUG), ("cluster", Level::DEBUG)]);
        Ok((Self(Some(processor)), Some(layer.with_filter(ours))))
    }

    /// Flushes the remaining spans, up to a timeout.
    pub fn finish(self) {
        if let Self(Some(processor)) = self
            && let Err(error) = processor.shutdown_with_timeout(ANSWER_MAX)
        {
            tracing::warn!(%error, "the last spans did not reach the collector");
        }
    }
}

fn exporter(collector: &str) -> Result<LoggingExporter, Box<dyn std::error::Error>> {
    // reqwest needs a default crypto provider for TLS. The call fails only if one is already installed.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let client = reqwest::blocking::Client::builder().timeout(ANSWER_MAX).build()?;
    let exporter = opentelemetry_otlp::SpanExporter::builder()
        .with_http()
        .with_http_client(client)
        .with_timeout(ANSWER_MAX)
        .with_endpoint(format!("{}/v1/traces", collector.trim_end_matches('/')))
        .build()?;
    Ok(LoggingExporter { exporter, failing: AtomicBool::new(false) })
}

/// An exporter that does not log each failure. It logs only when the collector starts failing and when it recovers.
#[derive(Debug)]
struct LoggingExporter {
    exporter: opentelemetry_otlp::SpanExporter,
    failing: AtomicBool,
}

impl SpanExporter for LoggingExporter {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let sent = self.exporter.export(batch).await;
        let failed_before = self.failing.swap(sent.is_err(), Ordering::Relaxed);
        match &sent {
            Err(error) if !failed_before => tracing::warn!(%error, "cannot export spans to the collector"),
            Ok(()) if failed_before => tracing::info!("span export to the collector has recovered"),
            Ok(()) | Err(_) => {}
        }
        sent
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.exporter.set_resource(resource);
    }
}

/// Converts `tracing` spans into OpenTelemetry spans.
struct SpanLayer {
    processor: Arc<BatchSpanProcessor>,
    scope: InstrumentationScope,
    percent: u8,
}

/// A span that has not ended. Its timestamps are computed by adding the elapsed time to `first`, the time at which the
/// trace began on this node.
struct OpenSpan {
    trace: TraceId,
    span: SpanId,
    parent: SpanId,
    first: (SystemTime, Instant),
    began: Instant,
    attributes: Vec<KeyValue>,
    events: Vec<Event>,
    events_dropped: u32,
}

impl OpenSpan {
    fn time(&self, at: Instant) -> SystemTime {
        let (wall, first) = self.first;
        wall.checked_add(at.duration_since(first)).unwrap_or(wall)
    }
}

impl SpanLayer {
    /// Opens a span under `parent`. Without a parent, opens a root span, but only if `fields` holds a trace id and that
    /// trace is sampled.
    fn open(
        &self,
        fields: Fields,
        parent: Option<(TraceId, SpanId, (SystemTime, Instant))>,
    ) -> Option<OpenSpan> {
        let began = Instant::now();
        let new_trace = || {
            let trace = fields.trace.filter(|trace| is_sampled(*trace, self.percent))?;
            let wall = UNIX_EPOCH.checked_add(Duration::from_millis(SystemClock.now().0))?;
            Some((trace, SpanId::INVALID, (wall, began)))
        };
        let (trace, parent, first) = parent.or_else(new_trace)?;
        let span = SpanId::from(getrandom::u64().ok()?);
        let attributes = fields.attributes;
        Some(OpenSpan {
            trace,
            span,
            parent,
            first,
            began,
            attributes,
            events: Vec::new(),
            events_dropped: 0,
        })
    }

    fn end(&self, name: &'static str, mut open: OpenSpan) {
        let (start_time, end_time) = (open.time(open.began), open.time(Instant::now()));
        let value = |key: &str| {
            let found = open.attributes.iter().find(|attribute| attribute.key.as_str() == key);
            found.map(|attribute| attribute.value.to_string())
        };
        let serves = value("http.request.method").map(|method| span_name(&method, value("http.route")));
        let failure = value("http.response.status_code").filter(|status| status.starts_with('5'));
        let failed = failure.is_some();
        open.attributes.extend(failure.map(|status| KeyValue::new("error.type", status)));
        let mut events = SpanEvents::default();
        events.events = open.events;
        events.dropped_count = open.events_dropped;
        self.processor.on_end(SpanData {
            span_context: SpanContext::new(
                open.trace,
                open.span,
                TraceFlags::SAMPLED,
                false,
                TraceState::default(),
            ),
            parent_span_id: open.parent,
            parent_span_is_remote: false,
            span_kind: if serves.is_some() { SpanKind::Server } else { SpanKind::Internal },
            name: serves.map_or(Cow::Borrowed(name), Cow::Owned),
            start_time,
            end_time,
            attributes: open.attributes,
            dropped_attributes_count: 0,
            events,
            links: SpanLinks::default(),
            status: if failed { Status::error("") } else { Status::Unset },
            instrumentation_scope: self.scope.clone(),
        });
    }
}

/// `{method} {route}`, OpenTelemetry's name for an HTTP server span. An unknown method becomes `HTTP`, so that clients
/// cannot create new span names.
fn span_name(method: &str, route: Option<String>) -> String {
    let known = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"].contains(&method);
    let method = if known { method } else { "HTTP" };
    route.map_or_else(|| method.to_owned(), |route| format!("{method} {route}"))
}

/// Whether a trace is sampled. The trace id alone decides, so all nodes agree.
fn is_sampled(trace: TraceId, percent: u8) -> bool {
    // Sample by the last two bytes, which are random in most UUIDs. In a version 1 UUID they belong to a fixed MAC
    // address, so for that version XOR them with two bytes of the timestamp.
    let [_, _, clock_high, clock_low, _, _, version, .., high, low] = trace.to_bytes();
    let (high, low) = if version >> 4 == 1 { (high ^ clock_high, low ^ clock_low) } else { (high, low) };
    u32::from(u16::from_be_bytes([high, low])) * 100 < u32::from(percent) * (1 << 16)
}

impl<S> Layer<S> for SpanLayer
where
    S: Subscriber + for<'span> LookupSpan<'span>,
{
    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, context: Context<'_, S>) {
        let Some(span) = context.span(id) else { return };
        let mut fields = Fields::default();
        attributes.record(&mut fields);
        let parent = span.parent().and_then(|parent| {
            let extensions = parent.extensions();
            extensions.get::<OpenSpan>().map(|open| (open.trace, open.span, open.first))
        });
        if let Some(open) = self.open(fields, parent) {
            span.extensions_mut().insert(open);
        }
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, context: Context<'_, S>) {
        with_open(context.span(id), |open| {
            let mut fields = Fields::default();
            values.record(&mut fields);
            open.attributes.append(&mut fields.attributes);
        });
    }

    fn on_event(&self, event: &tracing::Event<'_>, context: Context<'_, S>) {
        with_open(context.event_span(event), |open| {
            if open.events.len() >= EVENTS_MAX {
                open.events_dropped += 1;
                return;
            }
            let mut fields = Fields::default();
            event.record(&mut fields);
            let (name, now) = (fields.message.unwrap_or_default(), open.time(Instant::now()));
            open.events.push(Event::new(name, now, fields.attributes, 0));
        });
    }

    fn on_close(&self, id: Id, context: Context<'_, S>) {
        let Some(span) = context.span(&id) else { return };
        let open = span.extensions_mut().remove::<OpenSpan>();
        if let Some(open) = open {
            self.end(span.name(), open);
        }
    }
}

fn with_open<S>(span: Option<SpanRef<'_, S>>, change: impl FnOnce(&mut OpenSpan))
where
    S: for<'span> LookupSpan<'span>,
{
    if let Some(span) = span
        && let Some(open) = span.extensions_mut().get_mut::<OpenSpan>()
    {
        change(open);
    }
}

/// The fields of a `tracing` span or event, as OpenTelemetry attributes.
#[derive(Default)]
struct Fields {
    /// The trace id: the request's idempotency key, or else its request id.
    trace: Option<TraceId>,
    message: Option<String>,
    attributes: Vec<KeyValue>,
}

/// Maps request fields to OpenTelemetry's standard attribute names. Other fields get the prefix `rakit.`.
fn attribute_name(field: &str) -> Cow<'static, str> {
    Cow::Borrowed(match field {
        "method" => "http.request.method",
        "route" => "http.route",
        "path" => "url.path",
        "scheme" => "url.scheme",
        "status" => "http.response.status_code",
        "id" => "rakit.request_id",
        "key" => "rakit.idempotency_key",
        other => return Cow::Owned(format!("rakit.{other}")),
    })
}

impl Fields {
    fn add(&mut self, field: &Field, value: impl Into<opentelemetry::Value>) {
        self.attributes.push(KeyValue::new(attribute_name(field.name()), value));
    }
}

impl Visit for Fields {
    fn record_i64(&mut self, field: &Field, value: i64) {
        self.add(field, value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        match i64::try_from(value) {
            Ok(value) => self.add(field, value),
            Err(_) => self.add(field, value.to_string()),
        }
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.add(field, value);
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        if field.name() == "key" || (field.name() == "id" && self.trace.is_none()) {
            let number = uuid::Uuid::try_parse(value).ok();
            self.trace = number.map(|number| TraceId::from_bytes(number.into_bytes())).or(self.trace);
        }
        self.add(field, value.to_owned());
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        let value = format!("{value:?}");
        if field.name() == "message" {
            self.message = Some(value);
        } else {
            self.record_str(field, &value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sampling_by_trace_id_keeps_configured_percentage() {
        let traces =
            || (0..10_000_u128).map(|number| TraceId::from(number.wrapping_mul(0x9E37_79B9_7F4A_7C15)));
        let kept = |percent| traces().filter(|trace| is_sampled(*trace, percent)).count();
        assert_eq!((kept(0), kept(100)), (0, 10_000));
        assert!((900..1_100).contains(&kept(10)), "{}", kept(10));
        let of_one_machine =
            (0..10_000_u128).map(|tick| TraceId::from((tick * 7_919) << 96 | 1 << 76 | 0xffff));
        assert!((900..1_100).contains(&of_one_machine.filter(|trace| is_sampled(*trace, 10)).count()));
        assert!(traces().all(|trace| !is_sampled(trace, 10) || is_sampled(trace, 20)));
    }
}
