//! `rakit backup DIR`: one full backup of a running cluster, with its photos.
//!
//! Invariant: the command warns unless the backup has every write that was acknowledged before the command began.

use std::path::Path;

use http::Request;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::{Value, json};
use tally::ids::hex;

use crate::catalog::HistoryId;
use crate::http::{Node, nodes, shares_device, statuses};
use crate::photo_files;
use crate::photos::PhotoCopy;
use crate::place::Place;
use crate::take::{Taken, Terms, take};

pub struct Order<'a> {
    pub operator: &'a node_client::operator::Operator,
    pub has_photos: bool,
    /// The data directory of a node on this machine. Its photos need no download.
    pub data: Option<&'a Path>,
    pub may_be_stale: bool,
    pub taken_over: &'a [HistoryId],
}

/// Takes a backup, and returns the result as JSON and as text.
pub async fn run(place: &mut Place, order: &Order<'_>, output: &Output) -> Result<(Value, String), Failure> {
    order.data.map(photo_files::require_data_directory).transpose()?;
    let nodes = nodes(order.operator, &[])?;
    let terms = Terms { may_be_stale: order.may_be_stale, taken_over: order.taken_over };
    let taken = take_state(place, &nodes, terms, output).await?;
    // The photos follow the state, so that every photo that it names is listed.
    let mut photos = None;
    if order.has_photos {
        let linked = match order.data {
            Some(data) => photo_files::back_up(data, place, output).await?,
            None => 0,
        };
        let fetched = PhotoCopy::new(&nodes, taken.offer.0, place).complete(&|| ()).await?;
        let copied = linked + fetched;
        output.note(&text!("foto baru yang disalin: {copied}", "new photos copied: {copied}"));
        photos = Some(copied);
    }
    confirm(place, &nodes, &taken).await;
    Ok(describe(place, &taken, photos, output))
}

pub(crate) async fn take_state(
    place: &mut Place,
    nodes: &[Node],
    terms: Terms<'_>,
    output: &Output,
) -> Result<Taken, Failure> {
    place.require_format()?;
    place.create().map_err(|error| Failure::precondition(format!("{}: {error}", place.dir().display())))?;
    place.is_beside_node |= shares_device(&statuses(nodes).await, place.device().as_deref());
    take(place, nodes, terms, output).await
}

/// Tells the node that its backup is stored. Only `rakit ready` and the alert `BackupOld` need that.
pub(crate) async fn confirm(place: &Place, nodes: &[Node], Taken { offer: (position, id), .. }: &Taken) {
    let node = &nodes[*position];
    let query = place.device().map(|device| format!("?device={device}")).unwrap_or_default();
    drop(node.send(Request::put(format!("{}/api/v1/backup/{id}/stored{query}", node.base))).await);
}

pub(crate) fn describe(
    place: &Place,
    taken: &Taken,
    photos: Option<u64>,
    output: &Output,
) -> (Value, String) {
    let Taken { manifest, history, is_current, fetched_bytes: fetched, .. } = taken;
    let (id, size, time) = (&manifest.id, manifest.size(), api_contract::dto::text::time(manifest.log_time));
    let index = manifest.meta.applied.unwrap_or_default().index;
    if !is_current {
        output.warn(&text!(
            "peringatan: tidak ada pemimpin yang memastikan cadangan ini; formulir sesudah {time} mungkin tidak ada",
            "warning: no leader confirmed this backup; it may lack the forms after {time}"
        ));
    }
    let value = json!({
        "backup": id, "dir": place.name, "cluster": hex(&manifest.meta.cluster), "history": history.to_string(),
        "epoch": manifest.meta.epoch, "index": index, "bytes": size, "fetched_bytes": fetched,
        "sha256": hex(&manifest.sha256()), "photos": photos, "log_time": time, "current": is_current,
        "notes": output.notes(),
    });
    let shown = place.name.display();
    let line = text!(
        "cadangan {id} sampai indeks {index}: {size} bita, {fetched} di antaranya baru; periksa dengan: rakit backup verify {shown}",
        "backup {id} up to index {index}: {size} bytes, {fetched} of them new; check it with: rakit backup verify {shown}"
    );
    (value, line)
}
