//! The file types of attachments.

/// An attachment's type, detected from its bytes.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MediaType {
    Jpeg,
    Png,
    Webp,
    Pdf,
}

impl MediaType {
    pub(crate) const ALL: [(Self, &'static str, &'static str); 4] = [
        (Self::Jpeg, "image/jpeg", "jpg"),
        (Self::Png, "image/png", "png"),
        (Self::Webp, "image/webp", "webp"),
        (Self::Pdf, "application/pdf", "pdf"),
    ];

    fn row(self) -> (&'static str, &'static str) {
        let row = Self::ALL.into_iter().find(|(kind, ..)| *kind == self);
        row.map_or(("application/octet-stream", "bin"), |(_, name, extension)| (name, extension))
    }

    pub fn name(self) -> &'static str {
        self.row().0
    }

    pub fn extension(self) -> &'static str {
        self.row().1
    }

    /// Parses a media type, ignoring case.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|(_, known, _)| known.eq_ignore_ascii_case(name)).map(|(kind, ..)| kind)
    }
}
