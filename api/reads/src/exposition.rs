//! Writes metrics in the Prometheus text format, version 0.0.4.
//!
//! Each family has one `HELP` and one `TYPE` line before its samples. Counters, and only counters, end in `_total`.
//! Durations are written in seconds, without floating-point arithmetic.

use std::fmt::{self, Display, Formatter, Write as _};

/// A metrics page under construction.
#[derive(Debug, Default)]
pub struct Exposition {
    text: String,
}

/// A sample value. Durations are converted to seconds on output.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Figure {
    Count(u64),
    Milliseconds(i64),
    Microseconds(u64),
    Infinity,
}

#[derive(Clone, Copy, Debug)]
pub struct DurationHistogram<'a> {
    /// Ascending upper bounds of the buckets, in microseconds. The last bucket has no upper bound.
    pub bounds_us: &'a [u64],
    /// The count of each bucket, not cumulative.
    pub counts: &'a [u64],
    pub total_us: u64,
}

/// A metric family: the samples of one name.
#[derive(Debug)]
pub struct Family<'a> {
    text: &'a mut String,
    name: &'static str,
}

/// Label names and values of a sample.
pub type Labels<'a> = [(&'a str, &'a str)];

impl Exposition {
    /// Starts a counter family. The name must end in `_total`.
    pub fn counter(&mut self, name: &'static str, help: &str) -> Family<'_> {
        debug_assert!(name.ends_with("_total"), "{name}");
        self.family(name, "counter", help)
    }

    pub fn gauge(&mut self, name: &'static str, help: &str) -> Family<'_> {
        debug_assert!(!name.ends_with("_total"), "{name}");
        self.family(name, "gauge", help)
    }

    /// Starts a histogram family. The name must end in `_seconds`.
    pub fn histogram(&mut self, name: &'static str, help: &str) -> Family<'_> {
        debug_assert!(name.ends_with("_seconds"), "{name}");
        self.family(name, "histogram", help)
    }

    fn family(&mut self, name: &'static str, kind: &str, help: &str) -> Family<'_> {
        let help = help.replace('\\', "\\\\").replace('\n', "\\n");
        write(&mut self.text, format_args!("# HELP {name} {help}\n# TYPE {name} {kind}\n"));
        Family { text: &mut self.text, name }
    }

    pub fn into_text(self) -> String {
        self.text
    }
}

impl Family<'_> {
    /// Writes the family's only sample, without labels.
    pub fn value(self, figure: impl Into<Figure>) {
        let Self { text, name } = self;
        write(text, format_args!("{name} {}\n", figure.into()));
    }

    /// Writes a sample with labels.
    pub fn of(&mut self, labels: &Labels<'_>, figure: impl Into<Figure>) -> &mut Self {
        self.line("", labels, figure.into())
    }

    pub fn histogram(&mut self, labels: &Labels<'_>, durations: DurationHistogram<'_>) -> &mut Self {
        let mut cumulative = 0_u64;
        for (bucket, count) in durations.counts.iter().enumerate() {
            cumulative += count;
            let bound =
                durations.bounds_us.get(bucket).map_or(Figure::Infinity, |us| Figure::Microseconds(*us));
            let bound = bound.to_string();
            let mut labels = labels.to_vec();
            labels.push(("le", &bound));
            self.line("_bucket", &labels, cumulative.into());
        }
        self.line("_sum", labels, Figure::Microseconds(durations.total_us));
        self.line("_count", labels, cumulative.into())
    }

    fn line(&mut self, part: &str, labels: &Labels<'_>, figure: Figure) -> &mut Self {
        let name = self.name;
        write(self.text, format_args!("{name}{part}"));
        for (position, (label, value)) in labels.iter().enumerate() {
            let value = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n");
            let before = if position == 0 { '{' } else { ',' };
            write(self.text, format_args!("{before}{label}=\"{value}\""));
        }
        let after = if labels.is_empty() { "" } else { "}" };
        write(self.text, format_args!("{after} {figure}\n"));
        self
    }
}

fn write(text: &mut String, what: fmt::Arguments<'_>) {
    let written = text.write_fmt(what);
    debug_assert!(written.is_ok(), "writing to a String cannot fail");
}

impl Display for Figure {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Count(count) => count.fmt(formatter),
            Self::Milliseconds(ms) => {
                formatter.write_str(if ms < 0 { "-" } else { "" })?;
                seconds(ms.unsigned_abs().saturating_mul(1_000), formatter)
            }
            Self::Microseconds(us) => seconds(us, formatter),
            Self::Infinity => formatter.write_str("+Inf"),
        }
    }
}

fn seconds(us: u64, formatter: &mut Formatter<'_>) -> fmt::Result {
    let (whole, rest) = (us / 1_000_000, us % 1_000_000);
    if rest == 0 {
        return whole.fmt(formatter);
    }
    let rest = format!("{rest:06}");
    write!(formatter, "{whole}.{}", rest.trim_end_matches('0'))
}

impl From<u64> for Figure {
    fn from(count: u64) -> Self {
        Self::Count(count)
    }
}

impl From<u32> for Figure {
    fn from(count: u32) -> Self {
        Self::Count(count.into())
    }
}

impl From<usize> for Figure {
    fn from(count: usize) -> Self {
        Self::Count(count as u64)
    }
}

impl From<bool> for Figure {
    fn from(holds: bool) -> Self {
        Self::Count(holds.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metric_families_match_prometheus_text_format() {
        let mut page = Exposition::default();
        page.gauge("a_bytes", "One\nline, one \\").value(3_usize);
        page.counter("b_total", "Two").of(&[("who", "a \"b\"\n\\"), ("at", "1")], 7_u64).of(&[], true);
        let durations =
            DurationHistogram { bounds_us: &[500, 1_000_000], counts: &[2, 0, 1], total_us: 1_500_010 };
        page.histogram("c_seconds", "Three").histogram(&[("at", "x")], durations);
        let expected = "# HELP a_bytes One\\nline, one \\\\\n# TYPE a_bytes gauge\na_bytes 3\n\
            # HELP b_total Two\n# TYPE b_total counter\nb_total{who=\"a \\\"b\\\"\\n\\\\\",at=\"1\"} 7\nb_total 1\n\
            # HELP c_seconds Three\n# TYPE c_seconds histogram\nc_seconds_bucket{at=\"x\",le=\"0.0005\"} 2\n\
            c_seconds_bucket{at=\"x\",le=\"1\"} 2\nc_seconds_bucket{at=\"x\",le=\"+Inf\"} 3\n\
            c_seconds_sum{at=\"x\"} 1.50001\nc_seconds_count{at=\"x\"} 3\n";
        assert_eq!(page.into_text(), expected);
    }

    #[test]
    fn durations_are_written_in_seconds() {
        for (figure, text) in [
            (Figure::Milliseconds(-150), "-0.15"),
            (Figure::Milliseconds(15_000), "15"),
            (Figure::Milliseconds(1_767_225_600_123), "1767225600.123"),
            (Figure::Microseconds(1), "0.000001"),
            (Figure::Microseconds(0), "0"),
            (Figure::Infinity, "+Inf"),
        ] {
            assert_eq!(figure.to_string(), text);
        }
    }
}
