//! The OpenAPI 3.1 document, generated from the wire types and one table of calls.
//!
//! Invariant: every schema named in the table is registered. One test checks that; a snapshot test catches every change
//! of the contract.

mod calls;
mod operators;
mod reads;
mod sms;
mod values;

use utoipa::ToSchema;
use utoipa::openapi::HttpMethod;
use utoipa::openapi::path::{OperationBuilder, ParameterBuilder, ParameterIn, PathItemBuilder};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::schema::{KnownFormat, ObjectBuilder, Schema, SchemaFormat, Type};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{
    ComponentsBuilder, ContentBuilder, InfoBuilder, OpenApi, OpenApiBuilder, PathsBuilder, Ref, RefOr,
    Required, ResponseBuilder,
};

use calls::{Call, EVERYBODY, OFFICER, OPEN, administration, complaints, master_data, photos, writes};
use operators::{maintenance, operations};

use crate::dto;
use crate::error::ProblemBody;

/// Registers a type and the types it contains.
fn register<T: ToSchema>(schemas: &mut Vec<(String, RefOr<Schema>)>) {
    T::schemas(schemas);
    schemas.push((T::name().into_owned(), T::schema()));
}

fn schemas() -> Vec<(String, RefOr<Schema>)> {
    let mut schemas = Vec::new();
    register::<ProblemBody>(&mut schemas);
    register::<dto::contests::Contests>(&mut schemas);
    register::<dto::catalog::ContestPage>(&mut schemas);
    register::<dto::catalog::BallotChoices>(&mut schemas);
    register::<dto::catalog::CatalogPage>(&mut schemas);
    register::<dto::seats::SeatsPage>(&mut schemas);
    register::<dto::trend::Trend>(&mut schemas);
    register::<dto::earlier::EarlierPage>(&mut schemas);
    register::<dto::earlier::EarlierBody>(&mut schemas);
    register::<dto::seats::SeatsBody>(&mut schemas);
    register::<dto::amendments::AmendmentsBody>(&mut schemas);
    register::<dto::amendments::AmendmentHistory>(&mut schemas);
    register::<dto::regions::RegionPage>(&mut schemas);
    register::<dto::results::ResultsPage>(&mut schemas);
    register::<dto::stations::StationPage>(&mut schemas);
    register::<dto::stations::TallyPage>(&mut schemas);
    register::<dto::search::SearchPage>(&mut schemas);
    register::<dto::anomalies::AnomaliesPage>(&mut schemas);
    register::<dto::changes::Changes>(&mut schemas);
    register::<dto::status::Status>(&mut schemas);
    register::<dto::session::SignInBody>(&mut schemas);
    register::<dto::session::SignedIn>(&mut schemas);
    register::<dto::session::OwnStations>(&mut schemas);
    register::<dto::submission::TallyBody>(&mut schemas);
    register::<dto::steps::StepBody>(&mut schemas);
    register::<dto::steps::PhotosBody>(&mut schemas);
    register::<dto::steps::ReviewBody>(&mut schemas);
    register::<dto::complaints::ComplaintBody>(&mut schemas);
    register::<dto::complaints::ComplaintAnswerBody>(&mut schemas);
    register::<dto::complaints::ComplaintTaken>(&mut schemas);
    register::<dto::complaints::StationComplaints>(&mut schemas);
    register::<dto::complaints::WaitingComplaints>(&mut schemas);
    register::<dto::steps::Reviewed>(&mut schemas);
    register::<dto::accounts::Accounts>(&mut schemas);
    register::<dto::accounts::NewAccountBody>(&mut schemas);
    register::<dto::accounts::AccountPatch>(&mut schemas);
    register::<dto::accounts::CodeIssued>(&mut schemas);
    register::<dto::accounts::Sessions>(&mut schemas);
    register::<dto::accounts::PasswordBody>(&mut schemas);
    register::<dto::accounts::SecondFactorOffer>(&mut schemas);
    register::<dto::accounts::SecondFactorBody>(&mut schemas);
    register::<dto::attachments::Uploaded>(&mut schemas);
    register::<dto::attachments::Rescanned>(&mut schemas);
    register::<dto::attachments::LostAttachments>(&mut schemas);
    register::<dto::audit::AuditPage>(&mut schemas);
    register::<dto::forms::Forms>(&mut schemas);
    register::<dto::requests::RequestFound>(&mut schemas);
    register::<dto::upkeep::PagesReloaded>(&mut schemas);
    register::<dto::outcome::Accepted>(&mut schemas);
    register::<dto::outcome::Moved>(&mut schemas);
    register::<dto::batch::BatchBody>(&mut schemas);
    register::<dto::batch::BatchResults>(&mut schemas);
    register::<dto::master::RegionsBody>(&mut schemas);
    register::<dto::master::AccountsBody>(&mut schemas);
    register::<dto::master::Defined>(&mut schemas);
    sms::register(&mut schemas);
    register_ops(&mut schemas);
    schemas
}

/// The schemas of the `ops` listener.
fn register_ops(schemas: &mut Vec<(String, RefOr<Schema>)>) {
    register::<dto::cluster::Cluster>(schemas);
    register::<dto::cluster::MemberBody>(schemas);
    register::<dto::storage::StorageBody>(schemas);
    register::<dto::storage::StorageStatus>(schemas);
    register::<dto::rollout::Rollout>(schemas);
    register::<dto::log::LogSettings>(schemas);
    register::<dto::witnesses::WitnessBody>(schemas);
    register::<dto::joining::InvitationBody>(schemas);
    register::<dto::joining::Invitation>(schemas);
    register::<dto::joining::JoinBody>(schemas);
    register::<dto::joining::JoinAnswer>(schemas);
    register::<dto::cluster::ReplacementBody>(schemas);
    register::<dto::cluster::NodeNumber>(schemas);
    register::<dto::cluster::Leader>(schemas);
    register::<dto::cluster::Snapshot>(schemas);
    register::<dto::cluster::Level>(schemas);
    register::<dto::cluster::StateHash>(schemas);
    register::<dto::cluster::HashPoints>(schemas);
    register::<dto::epochs::Epochs>(schemas);
}

fn content(kind: &str, schema: &str) -> (String, utoipa::openapi::Content) {
    (kind.to_owned(), ContentBuilder::new().schema(Some(Ref::from_schema_name(schema))).build())
}

fn parameter(name: &str, place: ParameterIn, required: Required) -> ParameterBuilder {
    ParameterBuilder::new().name(name).parameter_in(place).required(required).schema(Some(values::of(name)))
}

fn operation(call: &Call) -> OperationBuilder {
    let mut operation = OperationBuilder::new().summary(Some(call.summary));
    for listener in call.listeners {
        operation = operation.tag(*listener);
    }
    let named = call.path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
    for name in named {
        operation = operation.parameter(parameter(name, ParameterIn::Path, Required::True));
    }
    for name in call.query {
        let (name, required) = match name.strip_suffix('!') {
            Some(name) => (name, Required::True),
            None => (*name, Required::False),
        };
        operation = operation.parameter(parameter(name, ParameterIn::Query, required));
    }
    for name in call.headers {
        let required = if *name == "Idempotency-Key" { Required::True } else { Required::False };
        operation = operation.parameter(parameter(name, ParameterIn::Header, required));
    }
    if let Some(body) = call.body {
        let (kind, content) = content("application/json", body);
        let body = RequestBodyBuilder::new().content(kind, content).required(Some(Required::True));
        operation = operation.request_body(Some(body.build()));
    }
    if !call.bodies.is_empty() {
        let binary = ObjectBuilder::new()
            .schema_type(Type::String)
            .format(Some(SchemaFormat::KnownFormat(KnownFormat::Binary)))
            .build();
        let mut body = RequestBodyBuilder::new().required(Some(Required::True));
        for kind in call.bodies {
            body = body.content(*kind, ContentBuilder::new().schema(Some(binary.clone())).build());
        }
        operation = operation.request_body(Some(body.build()));
    }
    for (status, schema) in call.answers {
        let mut response = ResponseBuilder::new().description(call.summary);
        for (name, meaning) in call.answer_headers.iter().filter(|_| *status == "200") {
            let header = utoipa::openapi::HeaderBuilder::new().description(Some(*meaning));
            response = response.header(*name, header.build());
        }
        if let Some(schema) = schema {
            let (kind, content) = content("application/json", schema);
            response = response.content(kind, content);
        }
        operation = operation.response(*status, response);
    }
    let (kind, content) = content("application/problem+json", "ProblemBody");
    let problem = ResponseBuilder::new().description("Masalah (RFC 9457)").content(kind, content);
    operation = operation.response("default", problem);
    if call.listeners == OFFICER && !OPEN.contains(&call.summary) {
        operation = operation.security(SecurityRequirement::new("token", Vec::<String>::new()));
    }
    operation
}

fn all() -> impl Iterator<Item = Call> {
    let reads = reads::open().into_iter().chain(reads::guarded());
    reads
        .chain(writes())
        .chain(complaints())
        .chain(administration())
        .chain(master_data())
        .chain(operations())
        .chain(maintenance())
        .chain(photos())
        .chain(sms::calls())
}

/// One call as listed on the documentation page.
pub struct Line {
    /// `GET`, `POST` and the like.
    pub method: &'static str,
    /// The path, with parameters in braces.
    pub path: &'static str,
    /// A short description.
    pub summary: &'static str,
    /// Query parameters and headers, required ones first.
    pub parameters: Vec<&'static str>,
}

/// The calls in three groups: public, for accounts, and for operators.
pub fn lines() -> [Vec<Line>; 3] {
    let mut lines = [Vec::new(), Vec::new(), Vec::new()];
    let [open, guarded, operators] = &mut lines;
    for call in all() {
        let mut parameters: Vec<&'static str> = call.query.iter().chain(call.headers).copied().collect();
        parameters.sort_by_key(|name| !name.ends_with('!'));
        let line = Line {
            method: match call.method {
                HttpMethod::Get => "GET",
                HttpMethod::Post => "POST",
                HttpMethod::Put => "PUT",
                HttpMethod::Patch => "PATCH",
                HttpMethod::Delete => "DELETE",
                HttpMethod::Head | HttpMethod::Options | HttpMethod::Trace => "",
            },
            path: call.path,
            summary: call.summary,
            parameters: parameters.into_iter().map(|name| name.trim_end_matches('!')).collect(),
        };
        if call.listeners == EVERYBODY {
            open.push(line);
        } else if call.listeners.contains(&"officer") {
            guarded.push(line);
        } else {
            operators.push(line);
        }
    }
    lines
}

/// The description of all three listeners.
pub fn description() -> OpenApi {
    let mut paths = PathsBuilder::new();
    for call in all() {
        let item = PathItemBuilder::new().operation(call.method.clone(), operation(&call));
        paths = paths.path(call.path, item.build());
    }
    let token = SecurityScheme::Http(HttpBuilder::new().scheme(HttpAuthScheme::Bearer).build());
    let components =
        ComponentsBuilder::new().schemas_from_iter(schemas()).security_scheme("token", token).build();
    let info = InfoBuilder::new().title("Rakit").version("v1").description(Some(
        "Hasil penghitungan suara yang tersalin di setiap simpul. Sementara, bukan hasil resmi.",
    ));
    OpenApiBuilder::new().info(info.build()).paths(paths.build()).components(Some(components)).build()
}
