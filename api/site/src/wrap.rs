//! Breaks a text into lines, for outlets that have no browser to do it.

/// Breaks `text` at spaces into the longest lines that `fits` accepts. A word that fits no line gets a line of its own.
pub(crate) fn wrap(text: &str, fits: impl Fn(&str) -> bool) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut().map(|line| (format!("{line} {word}"), line)) {
            Some((longer, line)) if fits(&longer) => *line = longer,
            Some(_) | None => lines.push(word.to_owned()),
        }
    }
    lines
}
