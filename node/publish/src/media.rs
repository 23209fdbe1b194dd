//! Media types and extensions of published files.
//!
//! Invariant: media types that can share a URL have different extensions.

#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Media {
    Html,
    Json,
    Style,
    Script,
    Svg,
    Jpeg,
    Png,
    Webp,
    /// A scanned document, or a printable results file.
    Pdf,
    /// Results as CSV, one row per station.
    Csv,
    Workbook,
    /// A checkpoint, key list or option list of the transparency log.
    Text,
    /// A tile or bundle of the transparency log.
    Binary,
}

impl Media {
    pub const ATTACHMENTS: [Self; 4] = [Self::Jpeg, Self::Png, Self::Webp, Self::Pdf];

    /// The media type (RFC 9110, section 8.3) that a file server should send.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Html => "text/html; charset=utf-8",
            Self::Json => "application/json",
            Self::Style => "text/css; charset=utf-8",
            Self::Script => "text/javascript; charset=utf-8",
            Self::Svg => "image/svg+xml",
            Self::Jpeg => "image/jpeg",
            Self::Png => "image/png",
            Self::Webp => "image/webp",
            Self::Pdf => "application/pdf",
            Self::Csv => "text/csv; charset=utf-8; header=present",
            Self::Workbook => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
            Self::Text => "text/plain; charset=utf-8",
            Self::Binary => "application/octet-stream",
        }
    }

    pub(super) const fn extension(self) -> &'static str {
        match self {
            Self::Html => "html",
            Self::Json => "json",
            Self::Style => "css",
            Self::Script => "js",
            Self::Svg => "svg",
            Self::Jpeg => "jpg",
            Self::Png => "png",
            Self::Webp => "webp",
            Self::Pdf => "pdf",
            Self::Csv => "csv",
            Self::Workbook => "xlsx",
            Self::Text => "txt",
            Self::Binary => "bin",
        }
    }

    /// Whether a `Content-Type` matches this type, ignoring parameters.
    pub fn matches(self, content_type: &str) -> bool {
        let essence = |text: &str| text.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        essence(content_type) == essence(self.name())
    }
}
