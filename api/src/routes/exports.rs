//! Downloads of results as files.
//!
//! Invariant: a client can tell a whole file from one that was cut off. Each request takes one of a limited number of
//! slots, and no single address can occupy all export jobs.

use std::net::IpAddr;
use std::sync::Arc;

use api_contract::dto::text::grouped;
use api_contract::error::{Code, Problem};
use api_contract::limits::{EXPORTS_PER_ADDRESS_MAX, WORKBOOK_STATIONS_MAX};
use api_http::address::ClientAddress;
use api_http::{AddressCounters, Share};
use api_reads::elections;
use api_reads::ports::Consistency;
use api_reads::slots::address_busy;
use api_site::export::region::{ExportFile, ExportFreshness, Failure, Format, Moment, Order, make};
use api_site::page::accepts_gzip;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::header::{
    ACCEPT_ENCODING, CONTENT_DISPOSITION, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, ETAG,
    IF_NONE_MATCH, VARY,
};
use axum::http::{HeaderMap, HeaderValue, Method, Version};
use axum::response::Response;
use futures_util::FutureExt as _;
use tally::row::Ledger;

use super::params::Params;
use super::reading::contest_or_election;
use super::{HandlerState, ViewStamp, downloads};

/// Retry delay in seconds for a file that is still being built.
const NOT_YET_S: u32 = 10;

fn missing() -> Problem {
    Problem::with_detail(Code::NotFound, texts::export_unknown())
}

/// `GET /exports/{contest}/{region}.csv` and the other formats.
pub(super) async fn download(
    State(state): State<HandlerState>,
    Path((contest, file)): Path<(String, String)>,
    ClientAddress(address): ClientAddress,
    params: Params,
    (method, protocol, headers): (Method, Version, HeaderMap),
) -> Result<Response, Problem> {
    let options = params.read_options()?;
    let view = state.view(options).await?;
    let (region, format) = Format::parse(&file).ok_or_else(missing)?;
    let contest = contest_or_election(view.as_ref(), &contest)?;
    if !elections::held_in(&*view, &contest, region) || view.region(region)?.is_none() {
        return Err(missing());
    }
    let version = elections::aggregate(&*view, &contest.id, region)?.map_or(0, |aggregate| aggregate.version);
    let Ledger { epoch, master_data, .. } = view.ledger()?;
    let stamp = ViewStamp::of(view.as_ref());
    drop(view);
    // The export must be recent enough by both log index and version of the vote sums. The version alone is not enough,
    // because changes to names or stations do not raise it.
    let index = match options.consistency {
        Consistency::Local => options.min_index.unwrap_or_default().max(master_data.index),
        Consistency::Bounded { .. } | Consistency::Linearizable => stamp.index,
    };
    let place = state.downloads().take(address)?;
    let accepted = headers.get_all(ACCEPT_ENCODING).iter().any(|value| accepts_gzip(value.as_bytes()));
    let packed = format.packs() && accepted;
    let order = Order { contest: contest.id, region, format, packed };
    let may_grow = takes_growing_file(&method, protocol, &headers);
    let export =
        get_or_build(&state, address, order, ExportFreshness { epoch, version, index, may_grow }).await?;
    let mut response = Response::new(Body::empty());
    describe(response.headers_mut(), &export, order, epoch);
    let Moment { index, confirmed, .. } = export.moment;
    // If the file and this request's view have the same log index, they are equally fresh. Then use the view's
    // confirmation time, because it may be the later one.
    let confirmed = if index == stamp.index { stamp.confirmed } else { confirmed };
    response.extensions_mut().insert(ViewStamp { index, confirmed });
    *response.body_mut() = downloads::body(export, place);
    Ok(response)
}

/// The number of running export jobs per address.
#[derive(Default)]
pub(super) struct ExportQuota(AddressCounters);

impl ExportQuota {
    /// Counts one more job for an address until the returned guard is dropped.
    fn begin(&self, address: IpAddr) -> Result<Share, Failure> {
        let most = u32::try_from(EXPORTS_PER_ADDRESS_MAX).unwrap_or(u32::MAX);
        self.0.enter(address, most).ok_or(Failure::Crowded)
    }
}

/// Gets the requested file. If this request starts an export job, the job counts against the client's address until the
/// job finishes, even if the client disconnects. Waiting for another request's job is not counted.
async fn get_or_build(
    state: &HandlerState,
    address: IpAddr,
    order: Order,
    freshness: ExportFreshness,
) -> Result<Arc<ExportFile>, Problem> {
    let api = state.api.clone();
    let export = state.api.0.exports.get(order, freshness, move |slot| {
        let share = api.0.orders.begin(address)?;
        let job = make(api.0.ports.clone(), order, slot);
        let counted = async move {
            let _share = share;
            job.await
        };
        Ok(counted.boxed())
    });
    export.await.map_err(|failure| problem(failure, freshness.index))
}

/// Converts an export failure to a `Problem`. The request asked for a file at log index `index` or later.
fn problem(failure: Failure, index: u64) -> Problem {
    let overloaded = |detail| {
        let problem = Problem::with_detail(Code::Overloaded, detail);
        Problem { retry_after_s: Some(NOT_YET_S), ..problem }
    };
    match failure {
        Failure::Missing => missing(),
        Failure::TooManyStations => {
            Problem::with_detail(Code::TooLarge, texts::workbook_too_large(grouped(WORKBOOK_STATIONS_MAX)))
        }
        Failure::Crowded => address_busy(),
        Failure::Overloaded => overloaded(texts::exports_busy()),
        Failure::Unread => overloaded(texts::exports_unread()),
        Failure::NotYet if index == 0 => overloaded(texts::export_pending()),
        // Tell the client to retry with this same log index. If each retry asked for the newest index while writes
        // continue, the export file would always be too old.
        Failure::NotYet => overloaded(texts::export_pending_at(index)),
        Failure::DiskFull => Problem::new(Code::DiskFull),
        Failure::Failed => Problem::new(Code::Internal),
    }
}

/// Whether the response may begin before the file is complete. The other requests need the whole file's length or hash.
/// HTTP/1.0 has no other way to mark the end, and a proxy hides its client's protocol.
fn takes_growing_file(method: &Method, protocol: Version, headers: &HeaderMap) -> bool {
    let is_direct =
        !["x-forwarded-for", "forwarded", "via"].into_iter().any(|name| headers.contains_key(name));
    method == Method::GET && is_direct && protocol >= Version::HTTP_11 && !headers.contains_key(IF_NONE_MATCH)
}

fn describe(headers: &mut HeaderMap, export: &ExportFile, order: Order, epoch: u64) {
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(order.format.media_type()));
    let tag = export.tag();
    if tag.is_some() {
        headers.insert(CONTENT_LENGTH, HeaderValue::from(export.size()));
    }
    let tag = tag.unwrap_or_else(|| format!("W/\"{epoch}-{}\"", export.moment.index));
    if order.format.packs() {
        headers.insert(VARY, HeaderValue::from_static("Accept-Encoding"));
    }
    if order.packed {
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    let name =
        format!("attachment; filename=\"{}-{}.{}\"", order.contest, order.region, order.format.ending());
    for (header, text) in [(CONTENT_DISPOSITION, name), (ETAG, tag)] {
        headers.extend(HeaderValue::from_str(&text).ok().map(|value| (header, value)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_direct_unconditional_get_takes_a_growing_file() {
        let none = HeaderMap::new();
        for protocol in [Version::HTTP_11, Version::HTTP_2] {
            assert!(takes_growing_file(&Method::GET, protocol, &none));
        }
        assert!(!takes_growing_file(&Method::HEAD, Version::HTTP_11, &none));
        assert!(!takes_growing_file(&Method::GET, Version::HTTP_10, &none));
        for name in ["If-None-Match", "X-Forwarded-For", "Forwarded", "Via"] {
            let headers = HeaderMap::from_iter([(name.parse().unwrap(), HeaderValue::from_static("x"))]);
            assert!(!takes_growing_file(&Method::GET, Version::HTTP_11, &headers), "{name}");
        }
    }
}
