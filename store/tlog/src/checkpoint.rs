//! The text of a checkpoint (C2SP `tlog-checkpoint`): origin, size and root, one line each.
//!
//! Invariant: the text is canonical, so two different texts never parse to the same checkpoint.

use alloc::string::{String, ToString as _};
use alloc::vec::Vec;
use core::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::tree::TreeHead;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Checkpoint {
    /// The name of the log, which is the first line of the text.
    pub origin: String,
    pub head: TreeHead,
    /// The checkpoint's optional extra lines. They are never empty, and they are part of the signed text.
    pub extensions: Vec<String>,
}

impl Checkpoint {
    /// Parses the text of a note.
    pub fn parse(text: &str) -> Option<Self> {
        let lines: Vec<&str> = text.strip_suffix('\n')?.split('\n').collect();
        let ([origin, size, root], extensions) = lines.split_first_chunk()?;
        let head = TreeHead { size: size.parse().ok()?, root: STANDARD.decode(root).ok()?.try_into().ok()? };
        let extensions = extensions.iter().map(|line| String::from(*line)).collect();
        let checkpoint = Self { origin: String::from(*origin), head, extensions };
        (!lines.contains(&"") && checkpoint.to_string() == text).then_some(checkpoint)
    }
}

impl fmt::Display for Checkpoint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{}\n{}\n{}", self.origin, self.head.size, STANDARD.encode(self.head.root))?;
        self.extensions.iter().try_for_each(|line| writeln!(formatter, "{line}"))
    }
}
