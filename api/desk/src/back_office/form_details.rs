//! Loads one form with its contest and station, for the pages on which a user views, reviews or replaces it.

use api_contract::dto::catalog::ContestPage;
use api_contract::dto::contests::Contest;
use api_contract::dto::stations::{HistoryAttachment, StationPage, TallyPage};

use super::blocks::{Block, Link};
use super::contests;
use super::failure::Failure;
use super::frame::Frame;
use super::paper::{self, Boxes};
use super::urls::escaped;
use super::visitor::Visitor;

pub(super) struct FormDetails {
    pub(super) contest: Contest,
    /// The boxes of a reading or a correction.
    pub(super) boxes: Boxes,
    pub(super) station: StationPage,
    pub(super) tally: TallyPage,
    pub(super) frame: Frame,
}

pub(super) async fn load(visitor: &Visitor, contest: &str, station: &str) -> Result<FormDetails, Failure> {
    let id = contests::at(visitor, contest, station).await?;
    let ContestPage { contest, short_form, .. } =
        contests::page(visitor, &id).await?.ok_or_else(Failure::not_found)?;
    let station =
        visitor.client.read::<StationPage>(format!("/api/v1/stations/{}", escaped(station))).await?.value;
    let path = format!("/api/v1/stations/{}/{}", station.code, contest.id);
    let answer = visitor.client.read::<TallyPage>(path).await?;
    let title = format!("{} \u{2013} {}", station.name, contest.name);
    let frame = Frame::signed_in(&title, visitor).read_at(answer.node, answer.index);
    let is_short = short_form && answer.value.form.as_ref().is_none_or(paper::is_short);
    let boxes = if is_short { Boxes::Short } else { Boxes::All };
    Ok(FormDetails { contest, boxes, station, tally: answer.value, frame })
}

/// Shows a form's attachments: photos as pictures, documents as links. Each has its number in the history, which a
/// withdrawal of another does not change.
pub(super) fn photos(tally: &TallyPage) -> Vec<Block> {
    let (mut pictures, mut documents, mut withdrawn) = (Vec::new(), Vec::new(), Vec::new());
    for (number, named) in (1_u32..).zip(named_photos(tally)) {
        let Some(attachment) = tally.attachments.iter().find(|one| one.sha256 == named.sha256) else {
            withdrawn.push(Block::Text(format!("Lampiran {number} sudah ditarik.")));
            continue;
        };
        let address = format!("/meja/lampiran/{}", attachment.sha256);
        let label = format!("Lampiran {number}");
        match &attachment.media_type {
            Some(kind) if kind.starts_with("image/") => pictures.push((number, address)),
            Some(_) => documents.push(Link::new(address, label)),
            None => documents.push(Link::new(address, label + " (hilang, atau simpulnya tidak menjawab)")),
        }
    }
    [withdrawn, vec![Block::Pictures(pictures), Block::Links(documents)]].concat()
}

/// The form's photos, with the withdrawn ones.
pub(super) fn named_photos(tally: &TallyPage) -> &[HistoryAttachment] {
    let is_current = |named: &&Vec<HistoryAttachment>| {
        let served = named.iter().filter(|photo| photo.url.is_some()).map(|photo| &photo.sha256);
        !named.is_empty() && served.eq(tally.attachments.iter().map(|photo| &photo.sha256))
    };
    tally.history.iter().rev().map(|event| &event.attachments).find(is_current).map_or(&[], Vec::as_slice)
}
