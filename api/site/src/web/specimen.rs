//! A picture of a filled form, which the demo uploads in place of a photo.

use api_contract::demo;
use api_contract::labels::labels;
use image::Rgb;
use tally::contest::Contest;
use tally::form::Form;

use super::canvas::{Canvas, DEMO, INK, PAPER, Pen, QUIET, TRACK};
use super::form::{CountRow, PeopleRow, paper};
use super::paper::{DISABLED, USE_OF_BALLOTS, VALID, VOTERS, VOTES};

const WIDTH: u32 = 720;
const MARGIN: u32 = 28;
const RIGHT: u32 = WIDTH - MARGIN;
const HEADER_HEIGHT: u32 = 110;
const ROW_HEIGHT: u32 = 38;
const BOX_WIDTH: u32 = 64;
const BALLPOINT: Rgb<u8> = Rgb([0x1a, 0x3a, 0x9c]);

/// One line of the paper form: its label and the numbers in its boxes. A heading has no numbers.
type Line = (String, Vec<String>);

/// The form of the named station as a PNG, marked as a demo.
pub fn specimen(station: &str, form: &Form, contest: &Contest) -> Option<Vec<u8>> {
    let paper = paper(form, contest);
    let heading = |text: &str| (text.to_owned(), Vec::new());
    let people = |row: PeopleRow| (row.name.to_owned(), vec![row.male, row.female, row.total]);
    let count = |row: CountRow| (row.name.to_owned(), vec![row.count]);
    let votes = contest.options.iter().zip(labels(&contest.options)).zip(&form.votes);
    let mut lines: Vec<Line> = vec![heading(&format!("{VOTERS} (L, P, jumlah)"))];
    lines.extend(paper.voters.into_iter().map(people).chain([heading(USE_OF_BALLOTS)]));
    lines.extend(paper.ballots.into_iter().map(count).chain([heading(DISABLED), people(paper.disabled)]));
    lines.push(heading(VOTES));
    lines.extend(votes.map(|((one, label), votes)| {
        (format!("{}. {}", one.order, label.short_name), vec![votes.to_string()])
    }));
    lines.extend([heading(VALID)].into_iter().chain(paper.sums.into_iter().map(count)));

    let mut canvas =
        Canvas::new(WIDTH, HEADER_HEIGHT + ROW_HEIGHT * u32::try_from(lines.len()).ok()? + MARGIN);
    canvas.fill((0, 0), (WIDTH, 44), DEMO);
    canvas.write((MARGIN, 30, RIGHT), Pen::bold(28, PAPER), demo::NOTICE);
    canvas.write((MARGIN, 88, RIGHT), Pen::bold(34, INK), &format!("C.HASIL, {station}"));
    for (top, (label, boxes)) in (HEADER_HEIGHT..).step_by(ROW_HEIGHT as usize).zip(lines) {
        let first_box = RIGHT - BOX_WIDTH * u32::try_from(boxes.len()).ok()?;
        if boxes.is_empty() {
            canvas.fill((MARGIN, top), (RIGHT - MARGIN, ROW_HEIGHT), TRACK);
        }
        canvas.fill((MARGIN, top + ROW_HEIGHT - 1), (RIGHT - MARGIN, 1), QUIET);
        let pen = if boxes.is_empty() { Pen::bold(24, INK) } else { Pen::regular(24, INK) };
        canvas.write((MARGIN + 6, top + 25, first_box), pen, &label);
        for (left, number) in (first_box..).step_by(BOX_WIDTH as usize).zip(boxes) {
            canvas.fill((left, top), (1, ROW_HEIGHT), QUIET);
            let pen = Pen::bold(32, BALLPOINT).flush_right();
            canvas.write((left, top + 27, left + BOX_WIDTH - 8), pen, &number);
        }
    }
    canvas.png().ok()
}
