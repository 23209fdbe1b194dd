//! The page `/b/CODE`. An SMS receipt refers to one revision of a form, and this page checks that the station has that
//! revision.
//!
//! The receipt code does not identify a contest, so it is compared with the station's forms in every contest.

use api_contract::dto::text::station_name;
use api_reads::notices::Notices;
use api_reads::ports::{ReadError, StateView};
use askama::Template;
use sms::answer::RECEIPT_DIGEST_DIGITS;
use tally::contest::Contest;
use tally::form::Form;
use tally::ids::{ContestId, hex};
use tally::region::StationCode;
use tally::station::{Event, Station};

use super::datetime::{self, Zone};
use super::form::{self, Paper};
use super::frame::{Conditions, Frame};
use super::{amendments, labels, navigation};

/// Maximum characters of the input that are read and shown. A whole SMS reply fits.
const TEXT_CHARACTERS_MAX: usize = sms::MESSAGE_CHARACTERS_MAX;
const STATION_DIGITS: usize = 13;

/// The parts of [`sms::answer::receipt_code`].
#[derive(Debug, Eq, PartialEq)]
struct ReceiptCode {
    station: StationCode,
    revision: u32,
    /// The first digits of the digest, in lower case.
    digest: String,
}

impl ReceiptCode {
    /// Ignores letter case, separators and the text before the last `/` or `:`. Reads O as 0, and I and L as 1.
    fn parse(text: &str) -> Option<Self> {
        let code = text.trim_end_matches('/').rsplit(['/', ':']).next()?;
        let digits: String = code.chars().filter(|character| character.is_alphanumeric()).collect();
        let digits = digits.to_ascii_lowercase().replace('o', "0").replace(['i', 'l'], "1");
        let (station, rest) = digits.split_at_checked(STATION_DIGITS)?;
        let (revision, digest) = rest.split_at_checked(rest.len().checked_sub(RECEIPT_DIGEST_DIGITS)?)?;
        digest.bytes().all(|byte| byte.is_ascii_hexdigit()).then_some(())?;
        let revision = revision.parse().ok().filter(|revision| *revision > 0)?;
        Some(Self { station: StationCode::parse(station)?, revision, digest: digest.to_owned() })
    }
}

#[derive(Template)]
#[template(path = "receipt.html")]
pub(super) struct ReceiptPage {
    frame: Frame,
    /// The user's input, shown again in the input field.
    text: String,
    /// The station's code, and its name followed by the names of the regions that contain it.
    station: Option<(StationCode, String)>,
    matches: Vec<MatchingRevision>,
    /// If the receipt code matches no revision: a heading that says why, and advice for the user.
    mismatch: Option<(&'static str, &'static str)>,
}

struct MatchingRevision {
    contest: ContestId,
    contest_name: String,
    revision: u32,
    newest_revision: u32,
    time: String,
    state_meaning: &'static str,
    partial: bool,
    form: Option<Paper>,
}

const MALFORMED: (&str, &str) = (
    "Kode tidak terbaca.",
    "Kode terdiri dari 13 angka kode TPS, nomor revisi, lalu 12 angka dan huruf A sampai F. Salin lagi dari SMS.",
);
const NO_STATION: (&str, &str) =
    ("TPS tidak ditemukan.", "Tidak ada TPS dengan kode itu. Cocokkan 13 angka pertama dengan SMS.");
const NO_REVISION: (&str, &str) = (
    "Tanda terima belum ditemukan.",
    "TPS ini belum punya revisi itu. Cocokkan kodenya dengan SMS, lalu muat ulang sebentar lagi. Kalau tetap begini, \
     laporkan kepada pengelola situs ini.",
);
const OTHER_DIGEST: (&str, &str) = (
    "Tanda terima tidak cocok.",
    "Sidik datanya berbeda dari revisi yang tersimpan. Cocokkan kodenya dengan SMS. Kalau sudah sama, simpan SMS itu \
     dan laporkan kepada pengawas.",
);

fn matching(
    code: &ReceiptCode,
    station: &Station,
    contest: &Contest,
    events: &[Event],
) -> Option<MatchingRevision> {
    let is_named = |event: &&Event| event.revision == code.revision;
    let event =
        events.iter().filter(is_named).find(|event| hex(&event.digest.0).starts_with(&code.digest))?;
    let newest = events.last()?;
    let withdrawn = station.withdrawal.map(|withdrawal| amendments::withdrawn_state(withdrawal).1);
    Some(MatchingRevision {
        contest: contest.id,
        contest_name: contest.name.clone(),
        revision: event.revision,
        newest_revision: newest.revision,
        time: datetime::format(event.at, Zone::of(station.code.village())),
        state_meaning: withdrawn
            .or_else(|| newest.undoes_report().then_some(labels::UNDONE_MEANING))
            .unwrap_or_else(|| labels::state_meaning(Some(newest.state))),
        partial: !contest.status.short_form && event.form.as_ref().is_some_and(Form::partial),
        form: event.form.as_ref().map(|form| form::paper(form, contest)),
    })
}

impl ReceiptPage {
    /// Compares the receipt code in `text` with the state. If `text` is empty, the page shows only the input field.
    pub(super) fn of(view: &dyn StateView, text: &str, conditions: Conditions) -> Result<Self, ReadError> {
        let frame = Frame::new("Periksa tanda terima SMS \u{2013} Rakit".to_owned(), conditions)
            .by(view.organiser()?);
        let text: String = text.trim().chars().take(TEXT_CHARACTERS_MAX).collect();
        let mut page = Self { frame, text, station: None, matches: Vec::new(), mismatch: None };
        if !page.text.is_empty() {
            page.mismatch = page.compare(view)?;
        }
        Ok(page)
    }

    /// Whether the visitor entered a receipt code that matches no revision of the form.
    pub(super) const fn is_mismatch(&self) -> bool {
        self.mismatch.is_some()
    }

    /// Fills in the station and the form revisions that match the receipt code. If none matches, returns the reason.
    fn compare(&mut self, view: &dyn StateView) -> Result<Option<(&'static str, &'static str)>, ReadError> {
        let Some(code) = ReceiptCode::parse(&self.text) else { return Ok(Some(MALFORMED)) };
        let Some(station) = view.station(code.station)? else { return Ok(Some(NO_STATION)) };
        let (village, mut cause) = (code.station.village(), NO_REVISION);
        let contests = view.catalog().contests_in(village);
        let mut names = vec![station_name(&station)];
        if let Some(contest) = contests.first() {
            names.extend(
                navigation::steps(view, contest, village)?.into_iter().skip(1).rev().map(|step| step.name),
            );
        }
        self.station = Some((code.station, names.join(", ")));
        for contest in contests {
            let events = view.events(&contest.id, code.station)?;
            if let Some(revision) = matching(&code, &station, contest, &events) {
                self.frame.notices = Notices::read(view, contest, village)?;
                self.matches.push(revision);
            } else if events.iter().any(|event| event.revision == code.revision) {
                cause = OTHER_DIGEST;
            }
        }
        self.frame.notices.add_station(&station);
        Ok(self.matches.is_empty().then_some(cause))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn receipt_code_parsing_tolerates_case_and_separators() {
        let station = StationCode::parse("3175091001087").unwrap();
        let code = Some(ReceiptCode { station, revision: 12, digest: "ab0a929f4f10".to_owned() });
        for text in [
            "3175091001087-12-AB0A929F4F10",
            "3175 0910 01087 12 ab0a 929f 4f10.",
            "317509100108712ABOA929F4Fl0",
            "Bukti: https://hasil.example/b/3175091001087-12-AB0A929F4F10/",
        ] {
            assert_eq!(ReceiptCode::parse(text), code, "{text}");
        }
        for text in [
            "3175091001087",
            "3175091001087-1-AB0A929F4F1",
            "3175091001087-0-AB0A929F4F10",
            "3175091001087-1-AB0A929F4F1G",
            "3175091001087-99999999999-AB0A929F4F10",
            "317509100108\u{e9}-1-AB0A929F4F10",
        ] {
            assert_eq!(ReceiptCode::parse(text), None, "{text}");
        }
    }
}
