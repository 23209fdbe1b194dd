//! The OpenAPI 3.1 document, generated from the table of routes and the wire types that the routes use.
//!
//! A snapshot test catches every change of the contract.

use http::StatusCode;
use serde_json::{Map, Value, json};
use utoipa::openapi::path::{OperationBuilder, ParameterBuilder, ParameterIn};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::tag::TagBuilder;
use utoipa::openapi::{
    ComponentsBuilder, ContentBuilder, HeaderBuilder, HttpMethod, InfoBuilder, KnownFormat, ObjectBuilder,
    OpenApi, OpenApiBuilder, Paths, Ref, RefOr, Required, ResponseBuilder, Schema, SchemaFormat, Type,
};

use crate::error::ProblemBody;
use crate::routes::{
    Access, Content, FRESHNESS, Listener, Operation, Parameter, Place, Reply, Route, Values, Verb, register,
};

type Schemas = Vec<(String, RefOr<Schema>)>;

/// Builds one OpenAPI document for all three listeners. Each operation is tagged with the listeners that serve it.
pub fn description() -> Result<Value, serde_json::Error> {
    let mut document = serde_json::to_value(typed_description())?;
    share_parameters(&mut document)?;
    Ok(document)
}

/// Replaces the parameters that nearly every read has with references. `utoipa` has no type for such a reference.
fn share_parameters(document: &mut Value) -> Result<(), serde_json::Error> {
    for shared in FRESHNESS {
        let whole = serde_json::to_value(parameter(shared).build())?;
        let paths = document["paths"].as_object_mut().into_iter().flat_map(Map::values_mut);
        let operations = paths.filter_map(Value::as_object_mut).flat_map(Map::values_mut);
        let used =
            operations.filter_map(|operation| operation.get_mut("parameters")?.as_array_mut()).flatten();
        for one in used.filter(|one| **one == whole) {
            *one = json!({"$ref": format!("#/components/parameters/{}", shared.name)});
        }
        document["components"]["parameters"][shared.name] = whole;
    }
    Ok(())
}

fn typed_description() -> OpenApi {
    let (mut paths, mut schemas) = (Paths::new(), Schemas::new());
    for route in Operation::all().map(Operation::route) {
        let method = match route.verb {
            Verb::Get => HttpMethod::Get,
            Verb::Post => HttpMethod::Post,
            Verb::Put => HttpMethod::Put,
            Verb::Patch => HttpMethod::Patch,
            Verb::Delete => HttpMethod::Delete,
        };
        paths.add_path_operation(documented_path(route), vec![method], operation(route, &mut schemas));
    }
    let bearer = |text: &str| {
        SecurityScheme::Http(
            HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(text)).build(),
        )
    };
    let body = Ref::from_schema_name(register::<ProblemBody>(&mut schemas));
    let problem = ResponseBuilder::new()
        .description("Masalah (RFC 9457)")
        .content("application/problem+json", ContentBuilder::new().schema(Some(body)).build());
    let components = ComponentsBuilder::new()
        .response("Problem", problem)
        .schemas_from_iter(schemas)
        .security_scheme("token", bearer("Token dari POST /api/v1/session. Hanya untuk alamat officer."))
        .security_scheme("invitation", bearer("Rahasia undangan untuk simpul baru."));
    let tags = [
        (Listener::Public, "Alamat umum. Tanpa akun, hanya membaca, boleh dari situs mana pun (CORS)."),
        (Listener::Officer, "Alamat petugas. Memakai TLS."),
        (Listener::Ops, "Alamat operator. Lewat loopback, atau dengan sertifikat klien."),
    ];
    let tags =
        tags.map(|(listener, text)| TagBuilder::new().name(listener.name()).description(Some(text)).build());
    let info = InfoBuilder::new().title("Rakit").version("v1").description(Some(
        "Hasil penghitungan suara yang tersalin di setiap simpul. Sementara, bukan hasil resmi.",
    ));
    OpenApiBuilder::new()
        .info(info.build())
        .tags(Some(tags))
        .paths(paths)
        .components(Some(components.build()))
        .build()
}

/// The path with `{*name}` written as `{name}`, because OpenAPI has no syntax for a parameter that spans segments.
fn documented_path(route: &Route) -> String {
    route.path.replace("{*", "{")
}

fn operation_id(route: &Route) -> String {
    let (first, rest) = route.id.split_at(1);
    first.to_ascii_lowercase() + rest
}

fn operation(route: &Route, schemas: &mut Schemas) -> OperationBuilder {
    let description =
        format!("{}\n\n{}\n\nContoh:\n\n```sh\n{}\n```", route.description, access(route), curl(route));
    let mut operation = OperationBuilder::new()
        .operation_id(Some(operation_id(route)))
        .summary(Some(route.summary))
        .description(Some(description))
        .tags(Some(route.listeners.iter().map(|(listener, _)| listener.name())))
        .securities(security(route));
    for one in route.parameters() {
        operation = operation.parameter(parameter(one));
    }
    if let Some(body) = route.body {
        let example = match body.content {
            Content::Json(_) => serde_json::from_str(body.example).ok(),
            Content::Text => Some(Value::from(body.example)),
            Content::Binary(_) | Content::Undescribed => None,
        };
        let mut request = RequestBodyBuilder::new().required(Some(Required::True));
        for (media_type, content) in contents(body.content, schemas) {
            request = request.content(media_type, content.example(example.clone()).build());
        }
        operation = operation.request_body(Some(request.build()));
    }
    for reply in route.replies {
        operation = operation.response(reply.status.to_string(), response(reply, schemas));
        if reply.tagged {
            let unchanged = ResponseBuilder::new().description("ETag sama dengan If-None-Match");
            operation = operation.response("304", unchanged);
        }
    }
    operation.response("default", Ref::from_response_name("Problem"))
}

/// The credential that the `officer` listener requires. It is marked optional if `public` serves the operation too.
fn security(route: &Route) -> Option<Vec<SecurityRequirement>> {
    let scheme = match route.access(Listener::Officer)? {
        Access::Token => "token",
        Access::Invitation => "invitation",
        Access::Anonymous | Access::SignIn | Access::Operator(_) => return None,
    };
    let anonymous = route.access(Listener::Public).map(|_| SecurityRequirement::default());
    Some([SecurityRequirement::new(scheme, Vec::<String>::new())].into_iter().chain(anonymous).collect())
}

/// Builds a sentence that states which credential each listener requires. OpenAPI's own fields cannot express
/// per-listener credentials.
fn access(route: &Route) -> String {
    let at_each = route.listeners.iter().map(|(listener, access)| {
        let needs = match access {
            Access::Anonymous | Access::SignIn => "tanpa token".to_owned(),
            Access::Invitation => "dengan rahasia undangan".to_owned(),
            Access::Token => "dengan token".to_owned(),
            Access::Operator(role) => format!("lewat loopback atau dengan sertifikat `{}`", role.name()),
        };
        format!("`{}` {needs}", listener.name())
    });
    format!("Akses: {}.", at_each.collect::<Vec<_>>().join("; "))
}

/// The example request as a `curl` command, addressed to the operation's first listener.
fn curl(route: &Route) -> String {
    let Some((listener, access)) = route.listeners.first() else { return String::new() };
    let mut options = Vec::new();
    match access {
        Access::Token => options.push("-H \"Authorization: Bearer $TOKEN\"".to_owned()),
        Access::Invitation => options.push("-H \"Authorization: Bearer $SECRET\"".to_owned()),
        Access::Anonymous | Access::SignIn | Access::Operator(_) => {}
    }
    options.extend(route.example(Place::Header).iter().map(|(name, value)| match *name {
        "Idempotency-Key" => format!("-H \"{name}: $(uuidgen)\""),
        _ => format!("-H '{name}: {value}'"),
    }));
    options.extend(route.body.map(|body| match body.content {
        Content::Json(_) => {
            format!("--json '{}'", body.example.split_whitespace().collect::<Vec<_>>().join(" "))
        }
        Content::Binary([media_type, ..]) => format!("-H 'Content-Type: {media_type}' --data-binary @berkas"),
        Content::Binary([]) | Content::Text | Content::Undescribed => "--data-binary @berkas".to_owned(),
    }));
    let base = listener.name().to_ascii_uppercase();
    let mut command = format!("curl -X {} \"${base}{}\"", route.verb.method(), route.example_target());
    for option in options {
        command.push_str(" \\\n  ");
        command.push_str(&option);
    }
    command
}

fn string() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String)
}

fn parameter(parameter: &Parameter) -> ParameterBuilder {
    let integer = |least: u64| ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(least));
    let schema = match parameter.values {
        Values::Text => string(),
        Values::Letters(most) => string().max_length(Some(most)),
        Values::Pattern(pattern) => string().pattern(Some(pattern)),
        Values::OneOf(words) => string().enum_values(Some(words())),
        Values::Uuid => string().format(Some(SchemaFormat::Custom("uuid".to_owned()))),
        Values::Flag => ObjectBuilder::new().schema_type(Type::Boolean),
        Values::Number => integer(0).format(Some(SchemaFormat::KnownFormat(KnownFormat::Int64))),
        Values::Range(least, most) => integer(least).maximum(Some(most)),
    };
    let example = if matches!(parameter.values, Values::Flag | Values::Number | Values::Range(..)) {
        serde_json::from_str(parameter.example).ok()
    } else {
        (!parameter.example.is_empty()).then(|| Value::from(parameter.example))
    };
    // When a user tries a call, OpenAPI viewers send each parameter's `example`, but not its schema's `examples`. So a
    // value that should only be shown goes into the schema.
    let (sent, shown) = if parameter.in_example { (example, None) } else { (None, example) };
    ParameterBuilder::new()
        .name(parameter.name)
        .parameter_in(match parameter.place {
            Place::Path => ParameterIn::Path,
            Place::Query => ParameterIn::Query,
            Place::Header => ParameterIn::Header,
        })
        .required(if parameter.required { Required::True } else { Required::False })
        .description(Some(parameter.description))
        .schema(Some(schema.examples(shown).build()))
        .example(sent)
}

fn response(reply: &Reply, schemas: &mut Schemas) -> ResponseBuilder {
    let reason = StatusCode::from_u16(reply.status).ok().and_then(|status| status.canonical_reason());
    let mut response = ResponseBuilder::new().description(reason.unwrap_or_default());
    for (name, meaning) in reply.headers {
        response = response.header(*name, HeaderBuilder::new().description(Some(*meaning)).build());
    }
    for (media_type, content) in contents(reply.content, schemas) {
        response = response.content(media_type, content.build());
    }
    response
}

/// Each media type of a body, with its schema. Adds all referenced schemas to `schemas`.
fn contents(content: Content, schemas: &mut Schemas) -> Vec<(&'static str, ContentBuilder)> {
    let inline = |schema: ObjectBuilder| ContentBuilder::new().schema(Some(schema.build()));
    let binary = || string().format(Some(SchemaFormat::KnownFormat(KnownFormat::Binary)));
    match content {
        Content::Undescribed => Vec::new(),
        Content::Json(register) => {
            vec![(
                "application/json",
                ContentBuilder::new().schema(Some(Ref::from_schema_name(register(schemas)))),
            )]
        }
        Content::Text => vec![("text/plain", inline(string()))],
        Content::Binary(media_types) => media_types.iter().map(|name| (*name, inline(binary()))).collect(),
    }
}

/// One operation as listed on the documentation page.
pub struct Line {
    pub method: String,
    /// The path, with parameters in braces.
    pub path: String,
    pub summary: &'static str,
    /// Query parameters and headers, required ones first.
    pub parameters: Vec<&'static str>,
}

/// The operations in three groups: public, for accounts, and for operators.
pub fn lines() -> [Vec<Line>; 3] {
    let [mut open, mut guarded, mut operators] = [Vec::new(), Vec::new(), Vec::new()];
    for operation in Operation::all() {
        let route = operation.route();
        let mut parameters = route.parameters();
        parameters.retain(|parameter| parameter.place != Place::Path);
        parameters.sort_by_key(|parameter| !parameter.required);
        let group = match operation {
            Operation::Public(_) => &mut open,
            Operation::Officer(_) => &mut guarded,
            Operation::Ops(_) => &mut operators,
        };
        group.push(Line {
            method: route.verb.method().to_string(),
            path: documented_path(route),
            summary: route.summary,
            parameters: parameters.iter().map(|parameter| parameter.name).collect(),
        });
    }
    [open, guarded, operators]
}
