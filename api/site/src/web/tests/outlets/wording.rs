//! The words that an outlet must show for the model's numbers.

use api_contract::dto::text::grouped;

use super::model::{Expected, FIGURES, percent};

/// Words that only one kind of notice has, in both its full and its brief text.
const NOTICES: [(&str, &str); 7] = [
    ("unofficial", "bukan hasil resmi"),
    ("demo", "Angka rekaan"),
    ("rehearsal", "LATIHAN"),
    ("partial", "Hanya sebagian "),
    ("closed", "sudah ditutup"),
    ("disqualified", " dibatalkan"),
    ("dissolved", "sudah dialihkan"),
];

/// The text between `from` and the next `to`.
#[track_caller]
pub(super) fn part<'t>(text: &'t str, from: &str, to: &str) -> &'t str {
    let (_, rest) = text.split_once(from).unwrap_or_else(|| panic!("{from:?} is not in {text}"));
    rest.split_once(to).map_or(rest, |(part, _)| part)
}

impl Expected {
    #[track_caller]
    pub(super) fn assert_has(&self, text: &str, words: &str) {
        assert!(format!(" {text} ").contains(&format!(" {words}")), "{words:?} is not in {text:?}\n{self:?}");
    }

    #[track_caller]
    pub(super) fn assert_progress(&self, text: &str) {
        let by_counts = self.with_held(&self.fraction());
        self.assert_has(
            text,
            &if text.contains(&by_counts) { by_counts } else { self.with_held(&self.progress()) },
        );
    }

    #[track_caller]
    pub(super) fn assert_progress_once_reported(&self, text: &str) {
        if self.counted() + self.held > 0 {
            self.assert_progress(text);
        }
    }

    /// Checks that one sentence names the leaders, their share and the progress.
    #[track_caller]
    pub(super) fn assert_headline(&self, text: &str) {
        let leaders = self.leaders();
        let Some((_, first)) = leaders.first() else {
            return assert!(!text.contains(", setelah "), "{text}");
        };
        let has_rival = self.contestants.values().any(|one| (1..first.votes).contains(&one.votes));
        let verb = match leaders.len() {
            1 if has_rival => "unggul dengan",
            1 => "meraih",
            _ => "sama kuat, masing-masing",
        };
        let names: Vec<&str> = leaders.iter().map(|(_, one)| one.name.as_str()).collect();
        let share = percent(first.votes, self.votes()).unwrap();
        self.assert_has(text, &format!("{} {verb} {share}", names.join(" dan ")));
        let part = if self.has("partial") { ", hanya di sebagian wilayah pemilihan" } else { "" };
        self.assert_has(text, &format!("setelah {}{part}.", self.with_held(&self.progress())));
        assert!(part.is_empty() || !text.contains("Menang") && !text.contains("terpilih"), "{text}");
    }

    #[track_caller]
    pub(super) fn assert_leading_share(&self, text: &str, joint: &str) {
        if let [(number, one)] = self.leaders()[..] {
            self.assert_has(
                text,
                &format!("{number}. {}{joint}{}", one.name, percent(one.votes, self.votes()).unwrap()),
            );
        }
    }

    #[track_caller]
    pub(super) fn assert_notices(&self, text: &str) {
        let shown = NOTICES.into_iter().filter(|(_, words)| text.contains(words)).map(|(kind, _)| kind);
        assert_eq!(shown.collect::<Vec<_>>(), self.notices, "{text}");
    }

    /// Checks the words of one figure: its sum or a dash, its basis, and its percentage with that basis.
    #[track_caller]
    pub(super) fn assert_figure(&self, key: &str, text: &str) {
        let ((sum, forms), [part, whole, pairs]) = (self.figure(key), self.share(key, true));
        let text = text.replace(['(', ')'], "").replace(", ", " ");
        let number = if self.is_unknown(key) { "\u{2013}".to_owned() } else { grouped(sum) };
        assert_eq!(text.split(' ').next(), Some(number.as_str()), "{key}: {text}\n{self:?}");
        let share = text.split(' ').find(|word| word.ends_with('%'));
        assert_eq!(share, percent(part, whole).as_deref(), "{key}: {text}\n{self:?}");
        let mut bases: Vec<String> =
            text.split("dari ").skip(1).map(|rest| rest.split(' ').next().unwrap().into()).collect();
        bases.retain(|basis| basis != "jumlah");
        bases.dedup();
        let mut expected: Vec<String> = [forms, pairs]
            .into_iter()
            .filter(|forms| (1..self.counted()).contains(forms))
            .map(grouped)
            .collect();
        expected.dedup();
        assert_eq!(bases, expected, "{key}: {text}\n{self:?}");
    }

    /// Checks the sentences of a PDF or a NIST file.
    pub(super) fn assert_statement(&self, text: &str) {
        self.assert_has(text, &self.with_held(&self.fraction()));
        self.assert_headline(text);
        self.assert_notices(text);
        for (name, key) in FIGURES {
            self.assert_figure(key, part(text, &format!("{name}: "), ". "));
        }
    }

    /// The cells of a PDF's row, from the figures on.
    pub(super) fn pdf_cells(&self, has_held: bool) -> String {
        let cell = |key| match self.figure(key) {
            _ if self.is_unknown(key) => "\u{2013}".to_owned(),
            (sum, forms) if forms < self.counted() => format!("{} ({forms})", grouped(sum)),
            (sum, _) => grouped(sum),
        };
        let held = if has_held { format!(" {}", self.held) } else { String::new() };
        format!(
            "{} {} {}{held} ",
            ["valid", "invalid", "total"].map(cell).join(" "),
            self.counted(),
            self.stations
        )
    }
}
