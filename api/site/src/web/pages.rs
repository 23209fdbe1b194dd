//! Routes that render pages directly. They handle the requests that the publisher (the page cache) does not serve.
//!
//! Responses have the same bytes and headers as the publisher's, but are rendered per request.

use std::net::IpAddr;
use std::sync::Arc;

use api_contract::dto::cluster::Cluster;
use api_contract::error::{Code, Problem};
use api_contract::limits::SEARCH_BYTES_MAX;
use api_http::address::client_address;
use api_reads::blocking::BlockingPool;
use api_reads::ports::{Queries, ReadError, StateView};
use api_reads::sirekap::SirekapFile;
use askama::Template;
use axum::Router;
use axum::body::Body;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, Query, Request, State};
use axum::response::Response;
use axum::routing::get;
use http::{HeaderValue, StatusCode, header};
use tally::ids::ContestId;
use tally::region::{RegionCode, StationCode};

use super::branded::organiser;
use super::errors::{self, RETRY_AFTER_S, retry_later, with_status_404};
use super::frame::Conditions;
use super::receipt::ReceiptPage;
use super::render::{self, html};
use super::target::{AFTER, Target};
use super::{assets, docs, kiosk, notice, proof, search, status, swagger, trend, verify};
use crate::page::{Kind, Page};
use crate::search::{Outcome, Search};
use crate::trend::Trends;

#[derive(Clone)]
struct Pages {
    trends: Arc<Trends>,
    queries: Arc<dyn Queries>,
    cluster_status: Arc<dyn Fn() -> Cluster + Send + Sync>,
    conditions: Arc<dyn Fn() -> Conditions + Send + Sync>,
    search: Arc<Search>,
    walks: BlockingPool,
}

impl Pages {
    /// Runs `work` with a local view. It may read thousands of rows, so it runs on a blocking thread.
    async fn walk<T: Send + 'static>(
        &self,
        address: IpAddr,
        work: impl FnOnce(&dyn StateView, Conditions) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, Problem> {
        let (queries, conditions) = (Arc::clone(&self.queries), (self.conditions)());
        Ok(self.walks.run(address, move || work(&*queries.local()?, conditions)).await??)
    }

    fn not_found(&self) -> Response {
        errors::not_found(&*self.queries)
    }

    fn refused(&self, problem: &Problem) -> Response {
        errors::refused(&*self.queries, problem)
    }
}

/// GET and HEAD routes for all pages and their assets.
pub fn public_pages(
    queries: Arc<dyn Queries>,
    status: impl Fn() -> Cluster + Send + Sync + 'static,
    conditions: impl Fn() -> Conditions + Send + Sync + 'static,
    search: Arc<Search>,
    trends: Arc<Trends>,
    walks: BlockingPool,
) -> Router {
    let (cluster_status, conditions) = (Arc::new(status), Arc::new(conditions));
    Router::new()
        .route("/", get(state_page))
        .route("/{contest}/{region}", get(state_page))
        .route("/tps/{station}", get(state_page))
        .route("/tps/{station}/{contest}", get(state_page))
        .route("/tps/{station}/{contest}/periksa", get(proof_page))
        .route("/periksa", get(verify_page))
        .route("/b", get(receipt_form))
        .route("/b/", get(receipt_form))
        .route("/b/{code}", get(receipt_page))
        .route("/janggal/{contest}/{region}", get(state_page))
        .route("/kursi/{contest}/{region}", get(state_page))
        .route("/sisip/{contest}/{region}", get(state_page))
        .route("/layar/{contest}/{region}", get(state_page))
        .route("/gambar/{contest}/{file}", get(state_page))
        .route("/tren/{contest}/{region}", get(trend_page))
        .route("/tentang", get(state_page))
        .route("/citra/{contest}/{file}", get(state_page))
        .route("/cari", get(search_page))
        .route("/pemilu/{*file}", get(sirekap_file))
        .route("/pilkada/{*file}", get(sirekap_file))
        .route("/wilayah/{*file}", get(sirekap_file))
        .route("/docs", get(docs_page))
        .route("/status", get(status_page))
        .merge(kiosk::routes())
        .merge(asset_routes())
        .merge(swagger::routes())
        .with_state(Pages { trends, queries, cluster_status, conditions, search, walks })
}

/// Whether a route stays open while the count is private. `pattern` is its path as the router has it.
pub fn has_no_votes(pattern: &str) -> bool {
    ["/docs", "/status", "/citra/{contest}/{file}", "/entri"].contains(&pattern)
        || ["/aset/", "/entri/"].iter().any(|folder| pattern.starts_with(folder))
        || super::public_file(pattern).is_some()
}

pub fn asset_routes<S: Clone + Send + Sync + 'static>() -> Router<S> {
    let mut router = Router::new();
    for file in assets::PUBLIC_FILES.iter() {
        let answer =
            move |request: Request| std::future::ready(answer(file.page(request.uri().query()), &request));
        router = router.route(file.path, get(answer));
    }
    router
}

async fn state_page(State(pages): State<Pages>, request: Request) -> Response {
    let Some(target) = Target::parse(request.uri().path()) else { return pages.not_found() };
    let after = parameter(&request, AFTER).and_then(|after| StationCode::parse(&after));
    let output = pages.walk(client_address(request.extensions()), move |view, conditions| {
        if let Target::Anomalies(id, region) = target {
            render::anomalies_page(view, id, region, after, conditions)
        } else {
            render::render(view, target, conditions)
        }
    });
    match output.await {
        Ok(Some(output)) => answer(&Page::plain(target.kind(), output.body), &request),
        Ok(None) => pages.not_found(),
        Err(problem) => pages.refused(&problem),
    }
}

async fn proof_page(
    State(pages): State<Pages>,
    Path(path): Path<(String, String)>,
    request: Request,
) -> Response {
    let Some((station, contest)) = StationCode::parse(&path.0).zip(ContestId::parse(&path.1)) else {
        return pages.not_found();
    };
    render_uncached(pages, request, move |view, conditions| proof::render(view, station, contest, conditions))
        .await
}

async fn verify_page(State(pages): State<Pages>, request: Request) -> Response {
    render_uncached(pages, request, |view, conditions| verify::page(view, conditions).map(Some)).await
}

async fn receipt_form(State(pages): State<Pages>, request: Request) -> Response {
    let text = parameter(&request, "q").unwrap_or_default();
    receipt(pages, text, request).await
}

async fn receipt_page(
    State(pages): State<Pages>,
    code: Result<Path<String>, PathRejection>,
    request: Request,
) -> Response {
    // If a contest has the ID "b", its region pages also have paths that begin with `/b/`.
    if Target::parse(request.uri().path()).is_some() {
        return state_page(State(pages), request).await;
    }
    receipt(pages, code.map_or_else(|_| "?".to_owned(), |Path(code)| code), request).await
}

/// Checks a receipt code. A mismatch returns 404, a status that proxies do not cache. That matters because the form may
/// still reach this node, and the code would then match.
async fn receipt(pages: Pages, text: String, request: Request) -> Response {
    let page = pages.walk(client_address(request.extensions()), move |view, conditions| {
        let page = ReceiptPage::of(view, &text, conditions)?;
        Ok((page.is_mismatch(), html(&page)?))
    });
    match page.await {
        Ok((false, body)) => answer(&Page::compressed(Kind::Html, body), &request),
        Ok((true, body)) => with_status_404(&Page::plain(Kind::Notice, body)),
        Err(problem) => pages.refused(&problem),
    }
}

/// Uses a blocking thread to render and compress a page that the publisher does not cache.
async fn render_uncached<T: Template>(
    pages: Pages,
    request: Request,
    render: impl FnOnce(&dyn StateView, Conditions) -> Result<Option<T>, ReadError> + Send + 'static,
) -> Response {
    let address = client_address(request.extensions());
    match pages.walk(address, move |view, conditions| compressed(render(view, conditions)?)).await {
        Ok(Some(page)) => answer(&page, &request),
        Ok(None) => pages.not_found(),
        Err(problem) => pages.refused(&problem),
    }
}

fn compressed(page: Option<impl Template>) -> Result<Option<Page>, ReadError> {
    let body = page.map(|page| html(&page)).transpose()?;
    Ok(body.map(|body| Page::compressed(Kind::Html, body)).inspect(Page::compress))
}

async fn trend_page(
    State(pages): State<Pages>,
    Path(path): Path<(String, String)>,
    request: Request,
) -> Response {
    let Some(place) = ContestId::parse(&path.0).zip(RegionCode::parse(&path.1)) else {
        return pages.not_found();
    };
    let address = client_address(request.extensions());
    let page = async {
        let view = pages.queries.local()?;
        let Some(contest) = crate::trend::find(&*view, place)? else { return Ok(Err(pages.not_found())) };
        if !pages.trends.reach(&pages.queries, view.index()).await {
            let page = notice::TREND_EARLY.of(&view.organiser()?);
            let mut response = retry_later(&page, StatusCode::SERVICE_UNAVAILABLE, RETRY_AFTER_S);
            response.headers_mut().insert(header::REFRESH, HeaderValue::from(RETRY_AFTER_S));
            return Ok(Err(response));
        }
        let (trends, conditions) = (Arc::clone(&pages.trends), (pages.conditions)());
        let render = move || compressed(trend::render(&*view, &trends, &contest, place.1, conditions)?);
        let page = pages.walks.run(address, render);
        Ok::<_, Problem>(page.await??.ok_or_else(|| pages.not_found()))
    };
    match page.await {
        Ok(Ok(page)) => answer(&page, &request),
        Ok(Err(instead)) => instead,
        Err(problem) => pages.refused(&problem),
    }
}

/// The first query parameter with this name.
fn parameter(request: &Request, name: &str) -> Option<String> {
    let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(request.uri()).ok()?;
    pairs.into_iter().find(|(key, _)| key == name).map(|(_, value)| value)
}

/// The search page, "Cari TPS". Invalid input gives an empty result, never an error.
async fn search_page(State(pages): State<Pages>, request: Request) -> Response {
    let mut text = parameter(&request, "q").unwrap_or_default();
    text.truncate(text.floor_char_boundary(SEARCH_BYTES_MAX));
    let number = search::page_number(parameter(&request, search::PAGE).as_deref());
    match search_results(&pages, text, number, client_address(request.extensions())).await {
        Ok((page, false)) => answer(&page, &request),
        // The search index is not built yet. The page explains that and keeps the query.
        Ok((page, true)) => retry_later(&page, StatusCode::SERVICE_UNAVAILABLE, RETRY_AFTER_S),
        Err(problem) => pages.refused(&problem),
    }
}

/// Renders the search results. The returned `bool` is true if the search index is not built yet.
async fn search_results(
    pages: &Pages,
    text: String,
    number: usize,
    address: IpAddr,
) -> Result<(Page, bool), Problem> {
    let view = pages.queries.local()?;
    let has_query = !text.trim().is_empty();
    let outcome = if has_query {
        pages.search.find(view, text.clone(), search::positions(number), address).await?
    } else {
        Outcome { view, found: None }
    };
    let is_indexing = has_query && outcome.found.is_none();
    let mut page = search::page(&*outcome.view, text, number, outcome.found, (pages.conditions)())?;
    page.frame = page.frame.by(outcome.view.organiser()?);
    Ok((Page::plain(Kind::Html, html(&page)?), is_indexing))
}

/// Serves a file in Sirekap's format. Only listeners that have no publisher use this handler.
async fn sirekap_file(State(pages): State<Pages>, request: Request) -> Result<Response, Problem> {
    let file = SirekapFile::parse(request.uri().path()).ok_or_else(|| Problem::new(Code::NotFound))?;
    let value = file.read(&*pages.queries.local()?)?.ok_or_else(|| Problem::new(Code::NotFound))?;
    Ok(answer(&Page::plain(Kind::Json, value.to_string().into()), &request))
}

async fn docs_page(State(pages): State<Pages>, request: Request) -> Response {
    answer(&docs::PAGE.of(&organiser(&*pages.queries)), &request)
}

async fn status_page(State(pages): State<Pages>, request: Request) -> Response {
    let mut page = status::page((pages.cluster_status)(), pages.queries.freshness());
    // This page must also work on a node that withholds its state.
    page.frame = page.frame.by(organiser(&*pages.queries));
    match page.render() {
        Ok(body) => answer(&Page::plain(Kind::Html, body.into()), &request),
        Err(error) => pages.refused(&ReadError::Store(error.to_string()).into()),
    }
}

fn answer(page: &Page, request: &Request) -> Response {
    page.respond(request.method(), request.headers()).map(Body::new)
}
