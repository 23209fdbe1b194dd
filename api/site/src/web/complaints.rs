//! Formats complaints for a station's page, and lists the form's boxes that a complaint can refer to.
//!
//! A complainant's text appears only after its release. It is always attributed to them and escaped.

use api_contract::ballot::ballot;
use api_contract::dto::flags::pointer;
use api_contract::dto::text::grouped;
use tally::complaint::{Complaint, ComplaintKind, ComplaintVerdict, TextState};
use tally::contest::Contest;
use tally::form::{Field, Form};

use super::datetime::{self, Zone};
use super::number::omitted;
use super::paper;

/// Maximum number of complaints shown. Older ones are in the JSON.
const SHOWN_MAX: usize = 30;

/// The JSON pointer suffix and the label for each box of a three-box line on the form: men, women and total.
const PARTS: [(&str, &str); 3] = [("/male", "laki-laki"), ("/female", "perempuan"), ("/total", "jumlah")];

/// A complaint on the page of its station.
pub(super) struct ComplaintLine {
    pub(super) number: u32,
    pub(super) kind: &'static str,
    pub(super) revision: u32,
    pub(super) time: String,
    /// The name of the disputed field of the form, followed by the value that the complainant read there, if given.
    pub(super) place: Option<String>,
    pub(super) text: String,
    /// Why the text is not shown.
    pub(super) text_note: Option<&'static str>,
    pub(super) answer: Option<AnswerLine>,
}

pub(super) struct AnswerLine {
    pub(super) verdict: &'static str,
    pub(super) text: String,
    pub(super) role: &'static str,
    pub(super) time: String,
}

/// The boxes in one section of the form.
pub(super) struct BoxGroup {
    pub(super) heading: &'static str,
    pub(super) boxes: Vec<BoxLine>,
}

pub(super) struct BoxLine {
    /// The JSON pointer of this box of the form.
    pub(super) value: String,
    /// The text shown for the box: its name and the number written in it.
    pub(super) words: String,
}

/// Returns the most recent complaints, newest first, and how many older ones were left out.
pub(super) fn lines(
    complaints: &[(u32, Complaint)],
    contest: &Contest,
    zone: Zone,
) -> (Vec<ComplaintLine>, usize) {
    let newest = complaints.iter().rev().take(SHOWN_MAX);
    let lines = newest.map(|(number, complaint)| line(*number, complaint, contest, zone));
    (lines.collect(), omitted(complaints, SHOWN_MAX))
}

fn line(number: u32, complaint: &Complaint, contest: &Contest, zone: Zone) -> ComplaintLine {
    let place = complaint.field.map(|field| {
        let name = box_name(field, contest);
        let read = complaint.read.map(|read| format!(": terbaca {}", grouped(u64::from(read))));
        format!("{name}{}", read.unwrap_or_default())
    });
    ComplaintLine {
        number,
        kind: kind_words(complaint.kind),
        revision: complaint.revision,
        time: datetime::format(complaint.at, zone),
        place,
        text: complaint.public_text().to_owned(),
        text_note: complaint.state_of_text().and_then(|state| match state {
            TextState::Unreleased => Some("Keterangan pelapor tidak ditampilkan sebelum disetujui petugas."),
            TextState::Released => None,
            TextState::Withdrawn => Some("Keterangan pelapor ditarik oleh petugas."),
        }),
        answer: complaint.answer.as_ref().map(|answer| AnswerLine {
            verdict: verdict_label(answer.verdict),
            text: answer.text.clone(),
            role: api_contract::words::role(answer.role),
            time: datetime::format(answer.at, zone),
        }),
    }
}

pub(super) const fn kind_words(kind: ComplaintKind) -> &'static str {
    match kind {
        ComplaintKind::WrongNumber => "Angka salah",
        ComplaintKind::UnreadablePhoto => "Foto tidak terbaca atau tidak ada",
        ComplaintKind::WrongStation => "Formulir atau foto TPS lain",
        ComplaintKind::Other => "Lainnya",
    }
}

pub(super) const fn verdict_label(verdict: ComplaintVerdict) -> &'static str {
    match verdict {
        ComplaintVerdict::Accepted => "Laporan benar",
        ComplaintVerdict::Declined => "Laporan tidak benar",
        ComplaintVerdict::Duplicate => "Sudah dilaporkan",
    }
}

/// The label of a box, taken from the text of its line on the paper form.
pub(super) fn box_name(field: Field, contest: &Contest) -> String {
    if let Some(position) = field.option_position() {
        let option = ballot(&contest.options).into_iter().find(|choice| choice.position == position);
        return option.map_or_else(|| paper::VOTES.to_owned(), |choice| choice.line_with_party());
    }
    let pointer = field.fixed_pointer().unwrap_or_default();
    let people = paper::PEOPLE.iter().find_map(|(_, line, name)| {
        let part = pointer.strip_prefix(line)?;
        let (_, words) = PARTS.iter().find(|(suffix, _)| *suffix == part)?;
        Some(format!("{name}, {words}"))
    });
    let fixed = paper::BALLOTS.iter().chain(&paper::SUMS).find(|(line, _)| *line == pointer);
    people.or_else(|| fixed.map(|(_, name)| (*name).to_owned())).unwrap_or_else(|| pointer.to_owned())
}

fn heading(field: Field) -> &'static str {
    let pointer = field.fixed_pointer().unwrap_or_default();
    if field.option_position().is_some() {
        paper::VOTES
    } else if pointer.starts_with("/disabled") {
        paper::DISABLED
    } else if pointer.starts_with("/ballots") {
        paper::USE_OF_BALLOTS
    } else if paper::SUMS.iter().any(|(line, _)| *line == pointer) {
        paper::VALID
    } else {
        paper::VOTERS
    }
}

/// Lists the numeric fields of a form with their values, grouped by section.
pub(super) fn groups(form: &Form, contest: &Contest) -> Vec<BoxGroup> {
    const HEADINGS: [&str; 5] =
        [paper::VOTERS, paper::USE_OF_BALLOTS, paper::DISABLED, paper::VOTES, paper::VALID];
    let of = |heading_of: &'static str| {
        let boxes = form.boxes().filter(|(field, _)| heading(*field) == heading_of);
        let boxes = boxes.map(|(field, count)| BoxLine {
            value: pointer(field, contest),
            words: format!("{}: tertulis {}", box_name(field, contest), grouped(u64::from(count))),
        });
        BoxGroup { heading: heading_of, boxes: boxes.collect() }
    };
    HEADINGS.map(of).into_iter().filter(|group| !group.boxes.is_empty()).collect()
}
