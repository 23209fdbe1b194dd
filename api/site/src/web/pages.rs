//! Routes that render pages directly, for requests that the publisher does not serve.
//!
//! Responses have the same bytes and headers as the publisher's, but are rendered per request.

use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

use api_contract::dto::cluster::Cluster;
use api_contract::error::{Code, Problem};
use api_contract::limits::{SEARCH_BYTES_MAX, SEARCH_DEFAULT};
use api_http::address::client_address;
use api_reads::blocking::BlockingPool;
use api_reads::elections;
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

use super::errors::{RETRY_AFTER_S, not_found, refused, retry_later, with_status_404};
use super::frame::Conditions;
use super::receipt::ReceiptPage;
use super::render::{self, PageOutput, Subject};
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

/// All pages and their assets, GET and HEAD.
pub fn public_pages(
    (queries, status): (Arc<dyn Queries>, impl Fn() -> Cluster + Send + Sync + 'static),
    conditions: impl Fn() -> Conditions + Send + Sync + 'static,
    (search, trends): (Arc<Search>, Arc<Trends>),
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

/// Routes for the static assets, GET and HEAD.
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
    let Some(target) = Target::parse(request.uri().path()) else {
        return not_found();
    };
    let conditions = (pages.conditions)();
    let after = parameter(&request, AFTER).and_then(|after| StationCode::parse(&after));
    let queries = Arc::clone(&pages.queries);
    // This may read thousands of rows, so it runs on a blocking thread.
    let page = pages.walks.run(client_address(request.extensions()), move || {
        queries.local().and_then(|view| rendered(&*view, target, after, conditions))
    });
    match page.await {
        Ok(Ok(Some(rendered))) => answer(&Page::plain(target.kind(), rendered.body), &request),
        Ok(Ok(None)) => not_found(),
        Ok(Err(error)) => refused(&error.into()),
        Err(problem) => refused(&problem),
    }
}

fn rendered(
    view: &dyn StateView,
    target: Target,
    after: Option<StationCode>,
    conditions: Conditions,
) -> Result<Option<PageOutput>, ReadError> {
    match (target, after) {
        (Target::Anomalies(id, region), Some(after)) => match elections::find(view, &id)? {
            Some(contest) => render::anomalies_page(view, &contest, region, Some(after), conditions),
            None => Ok(None),
        },
        (target, _) => render::render(view, target, conditions),
    }
}

async fn proof_page(
    State(pages): State<Pages>,
    Path(path): Path<(String, String)>,
    request: Request,
) -> Response {
    let Some((station, contest)) = StationCode::parse(&path.0).zip(ContestId::parse(&path.1)) else {
        return not_found();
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
    // `/b/...` is also the path of a region's page if a contest has the ID "b".
    if Target::parse(request.uri().path()).is_some() {
        return state_page(State(pages), request).await;
    }
    receipt(pages, code.map_or_else(|_| "?".to_owned(), |Path(code)| code), request).await
}

/// A code that matches nothing gets a 404, which proxies do not cache: the form may arrive at this node a moment later.
async fn receipt(pages: Pages, text: String, request: Request) -> Response {
    let (queries, conditions) = (Arc::clone(&pages.queries), (pages.conditions)());
    let page = pages.walks.run(client_address(request.extensions()), move || {
        let page = ReceiptPage::of(&*queries.local()?, &text, conditions)?;
        Ok::<_, ReadError>((page.is_mismatch(), render::rendered(Subject::Nothing, &page)?.body))
    });
    match page.await {
        Ok(Ok((false, body))) => answer(&Page::compressed(Kind::Html, body), &request),
        Ok(Ok((true, body))) => with_status_404(&Page::plain(Kind::Notice, body)),
        Ok(Err(error)) => refused(&error.into()),
        Err(problem) => refused(&problem),
    }
}

/// Renders and compresses a page that the publisher does not cache, on a blocking thread.
async fn render_uncached<T: Template>(
    pages: Pages,
    request: Request,
    render: impl FnOnce(&dyn StateView, Conditions) -> Result<Option<T>, ReadError> + Send + 'static,
) -> Response {
    let (queries, conditions) = (Arc::clone(&pages.queries), (pages.conditions)());
    let page = pages.walks.run(client_address(request.extensions()), move || {
        let page = render(&*queries.local()?, conditions)?;
        let page = page.map(|page| render::rendered(Subject::Nothing, &page)).transpose()?;
        Ok::<_, ReadError>(page.map(|page| Page::compressed(Kind::Html, page.body)).inspect(Page::compress))
    });
    match page.await {
        Ok(Ok(Some(page))) => answer(&page, &request),
        Ok(Ok(None)) => not_found(),
        Ok(Err(error)) => refused(&error.into()),
        Err(problem) => refused(&problem),
    }
}

async fn trend_page(
    State(pages): State<Pages>,
    Path(path): Path<(String, String)>,
    request: Request,
) -> Response {
    static EARLY: LazyLock<Page> = LazyLock::new(|| Page::plain(Kind::Notice, notice::TREND_EARLY.clone()));
    let Some(place) = ContestId::parse(&path.0).zip(RegionCode::parse(&path.1)) else { return not_found() };
    let address = client_address(request.extensions());
    let page = async {
        let view = pages.queries.local()?;
        let Some(contest) = crate::trend::find(&*view, place)? else { return Ok(Err(not_found())) };
        if !pages.trends.reach(&pages.queries, view.index()).await {
            let mut response = retry_later(&EARLY, StatusCode::SERVICE_UNAVAILABLE, RETRY_AFTER_S);
            response.headers_mut().insert(header::REFRESH, HeaderValue::from(RETRY_AFTER_S));
            return Ok(Err(response));
        }
        let (trends, conditions) = (Arc::clone(&pages.trends), (pages.conditions)());
        let page = pages.walks.run(address, move || {
            let page = trend::render(&*view, &trends, &contest, place.1, conditions)?;
            let page = page.map(|page| render::rendered(Subject::Nothing, &page)).transpose()?;
            Ok::<_, ReadError>(
                page.map(|page| Page::compressed(Kind::Html, page.body)).inspect(Page::compress),
            )
        });
        Ok::<_, Problem>(page.await??.ok_or_else(not_found))
    };
    match page.await {
        Ok(Ok(page)) => answer(&page, &request),
        Ok(Err(instead)) => instead,
        Err(problem) => refused(&problem),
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
    let end = (0..=SEARCH_BYTES_MAX.min(text.len())).rev().find(|end| text.is_char_boundary(*end));
    text.truncate(end.unwrap_or(0));
    match search_results(&pages, text, client_address(request.extensions())).await {
        Ok((page, false)) => answer(&page, &request),
        // The page explains the delay and keeps the query.
        Ok((page, true)) => retry_later(&page, StatusCode::SERVICE_UNAVAILABLE, RETRY_AFTER_S),
        Err(problem) => refused(&problem),
    }
}

/// Renders the results. The flag is true if the search index is not built yet.
async fn search_results(pages: &Pages, text: String, address: IpAddr) -> Result<(Page, bool), Problem> {
    let view = pages.queries.local()?;
    let has_query = !text.trim().is_empty();
    let outcome = if has_query {
        pages.search.find(view, (text.clone(), SEARCH_DEFAULT), address).await?
    } else {
        Outcome { view, found: None }
    };
    let is_indexing = has_query && outcome.found.is_none();
    let page = search::page(&*outcome.view, text, outcome.found, (pages.conditions)());
    let body = page.render().map_err(|error| ReadError::Store(format!("page not rendered: {error}")))?;
    Ok((Page::plain(Kind::Html, body.into()), is_indexing))
}

/// Serves a file in Sirekap's format, on listeners without a publisher.
async fn sirekap_file(State(pages): State<Pages>, request: Request) -> Result<Response, Problem> {
    let file = SirekapFile::parse(request.uri().path()).ok_or_else(|| Problem::new(Code::NotFound))?;
    let value = file.read(&*pages.queries.local()?)?.ok_or_else(|| Problem::new(Code::NotFound))?;
    Ok(answer(&Page::plain(Kind::Json, value.to_string().into()), &request))
}

async fn docs_page(request: Request) -> Response {
    static PAGE: LazyLock<Page> = LazyLock::new(|| Page::compressed(Kind::Html, docs::PAGE.clone()));
    answer(&PAGE, &request)
}

async fn status_page(State(pages): State<Pages>, request: Request) -> Response {
    let page = status::page((pages.cluster_status)(), pages.queries.freshness());
    match page.render() {
        Ok(body) => answer(&Page::plain(Kind::Html, body.into()), &request),
        Err(error) => refused(&ReadError::Store(error.to_string()).into()),
    }
}

fn answer(page: &Page, request: &Request) -> Response {
    page.respond(request.method(), request.headers()).map(Body::new)
}
