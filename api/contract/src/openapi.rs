//! The OpenAPI 3.1 document, generated from the table of routes and the wire types that the routes use.
//!
//! A snapshot test catches every change of the contract.

use http::StatusCode;
use serde_json::{Map, Value, json};
use utoipa::openapi::extensions::ExtensionsBuilder;
use utoipa::openapi::path::{OperationBuilder, ParameterBuilder, ParameterIn};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::server::ServerBuilder;
use utoipa::openapi::tag::TagBuilder;
use utoipa::openapi::{
    ComponentsBuilder, ContentBuilder, HeaderBuilder, HttpMethod, InfoBuilder, KnownFormat, ObjectBuilder,
    OpenApi, OpenApiBuilder, Paths, Ref, RefOr, Required, ResponseBuilder, Schema, SchemaFormat, Type,
};

use crate::error::ProblemBody;
use crate::routes::{
    Access, Content, Listener, Parameter, Place, Reply, Route, Values, Verb, register, topics,
};

type Schemas = Vec<(String, RefOr<Schema>)>;

/// A parameter that this many operations use is written once, under `components`.
const SHARED_USES_MIN: usize = 2;

const INTRODUCTION: &str = "Election results, replicated on every node. They are provisional and not official.

Calls go to three listeners; the optional `https` joins the first two under one origin. \
`public` serves reads without an account, to any origin. `officer` takes all writes, with \
a bearer token from `POST /api/v1/session`; its reads need that token too. `ops` is for operators. Each operation \
names its listeners and their credentials in `x-access`. In the examples, `$PUBLIC`, `$OFFICER` and `$OPS` are their \
URLs. Messages for people are in Indonesian.";

/// Builds one OpenAPI document for all three listeners. Each operation is tagged with its topic.
pub fn description() -> Result<Value, serde_json::Error> {
    let mut document = serde_json::to_value(typed_description())?;
    order_paths(&mut document);
    share_parameters(&mut document);
    mark_times(&mut document["components"]["schemas"]);
    Ok(document)
}

/// Puts the paths in the order of their topics. `utoipa` sorts them by name, and viewers keep the document's order.
fn order_paths(document: &mut Value) {
    let Some(paths) = document["paths"].as_object_mut() else { return };
    let mut sorted = std::mem::take(paths);
    for path in topics().into_iter().flat_map(|(_, routes)| routes).map(documented_path) {
        paths.extend(sorted.remove(&path).map(|item| (path, item)));
    }
}

/// Replaces frequent parameters with references. `utoipa` has no type for such a reference.
fn share_parameters(document: &mut Value) {
    let paths = document["paths"].as_object_mut().into_iter().flat_map(Map::values_mut);
    let operations = paths.filter_map(Value::as_object_mut).flat_map(Map::values_mut);
    let mut used: Vec<&mut Value> = operations
        .filter_map(|operation| operation.get_mut("parameters")?.as_array_mut())
        .flatten()
        .collect();
    for one in used.iter_mut().filter_map(|one| one.as_object_mut()) {
        // A parameter is optional by default.
        one.retain(|name, value| name != "required" || *value == true);
    }
    let all: Vec<Value> = used.iter().map(|one| Value::clone(one)).collect();
    let mut shared = Map::new();
    for one in used {
        let name = one["name"].as_str().unwrap_or_default().to_owned();
        let is_frequent = all.iter().filter(|other| **other == *one).count() >= SHARED_USES_MIN;
        // Of different parameters with one name, only the first is shared.
        if is_frequent && *shared.entry(name.as_str()).or_insert_with(|| one.clone()) == *one {
            *one = json!({"$ref": format!("#/components/parameters/{name}")});
        }
    }
    document["components"]["parameters"] = shared.into();
}

/// Gives each time its format. The wire types hold times as strings, in fields named `at` or `*_at`.
fn mark_times(schema: &mut Value) {
    let properties = schema.get_mut("properties").and_then(Value::as_object_mut);
    for (name, property) in properties.into_iter().flatten() {
        let is_string = property["type"] == "string" || property["type"][0] == "string";
        if is_string && (name == "at" || name.ends_with("_at")) {
            property["format"] = "date-time".into();
        }
    }
    if let Some(members) = schema.as_object_mut() {
        members.values_mut().for_each(mark_times);
    } else if let Some(items) = schema.as_array_mut() {
        items.iter_mut().for_each(mark_times);
    }
}

fn typed_description() -> OpenApi {
    let (mut paths, mut schemas) = (Paths::new(), Schemas::new());
    let topics = topics();
    for (tag, route) in
        topics.iter().flat_map(|(topic, routes)| routes.iter().map(|route| (topic.name, route)))
    {
        let method = match route.verb {
            Verb::Get => HttpMethod::Get,
            Verb::Post => HttpMethod::Post,
            Verb::Put => HttpMethod::Put,
            Verb::Patch => HttpMethod::Patch,
            Verb::Delete => HttpMethod::Delete,
        };
        paths.add_path_operation(
            documented_path(route),
            vec![method],
            operation(route, &mut schemas).tag(tag),
        );
    }
    let bearer = |text: &str| {
        SecurityScheme::Http(
            HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(text)).build(),
        )
    };
    let body = Ref::from_schema_name(register::<ProblemBody>(&mut schemas));
    let problem = ResponseBuilder::new()
        .description("A problem (RFC 9457)")
        .content("application/problem+json", ContentBuilder::new().schema(Some(body)).build());
    let components = ComponentsBuilder::new()
        .response("Problem", problem)
        .schemas_from_iter(schemas)
        .security_scheme("token", bearer("From POST /api/v1/session. Only for the officer listener."))
        .security_scheme("invitation", bearer("The secret of a new node's invitation."));
    let tags = topics
        .iter()
        .map(|(topic, _)| TagBuilder::new().name(topic.name).description(Some(topic.description)).build());
    let info = InfoBuilder::new().title("Rakit").version("v1").description(Some(INTRODUCTION));
    let server = ServerBuilder::new().url("/").description(Some("The listener that served this document"));
    OpenApiBuilder::new()
        .info(info.build())
        .servers(Some([server.build()]))
        .tags(Some(tags))
        .paths(paths)
        .components(Some(components.build()))
        .build()
}

/// The path with `{*name}` written as `{name}`, because OpenAPI has no syntax for a parameter that spans segments.
pub fn documented_path(route: &Route) -> String {
    route.path.replace("{*", "{")
}

/// The operation's `operationId`.
pub fn operation_id(route: &Route) -> String {
    let (first, rest) = route.id.split_at(1);
    first.to_ascii_lowercase() + rest
}

fn operation(route: &Route, schemas: &mut Schemas) -> OperationBuilder {
    let description = format!("{}\n\n{}\n\n```sh\n{}\n```", route.description, access(route), curl(route));
    let mut operation = OperationBuilder::new()
        .operation_id(Some(operation_id(route)))
        .summary(Some(route.summaries().0))
        .description(Some(description))
        .extensions(Some(ExtensionsBuilder::new().add("x-access", credentials(route)).build()))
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
        // Some generators skip an operation whose only body is `text/plain`. The handlers ignore the media type.
        if matches!(body.content, Content::Text) {
            for (media_type, content) in contents(Content::Binary(&["application/octet-stream"]), schemas) {
                request = request.content(media_type, content.build());
            }
        }
        operation = operation.request_body(Some(request.build()));
    }
    for reply in route.replies {
        operation = operation.response(reply.status.to_string(), response(reply, schemas));
        if reply.tagged {
            let unchanged = ResponseBuilder::new().description("Not Modified");
            operation = operation.response("304", unchanged);
        }
    }
    operation.response("default", Ref::from_response_name("Problem"))
}

/// The credential that the `officer` listener requires. An operation that `public` serves has none: viewers and
/// generators treat even an optional credential as required.
fn security(route: &Route) -> Option<[SecurityRequirement; 1]> {
    let scheme = match route.access(Listener::Officer)? {
        Access::Token => "token",
        Access::Invitation => "invitation",
        Access::Anonymous | Access::SignIn | Access::Operator(_) => return None,
    };
    route.access(Listener::Public).is_none().then(|| [SecurityRequirement::new(scheme, Vec::<String>::new())])
}

/// The credential at each listener, which OpenAPI's own fields cannot express. At `ops` it is a certificate's role.
fn credentials(route: &Route) -> Value {
    let at_each = route.listeners.iter().map(|(listener, access)| {
        let needs = match access {
            Access::Anonymous | Access::SignIn => "none",
            Access::Invitation => "invitation",
            Access::Token => "token",
            Access::Operator(role) => role.name(),
        };
        (listener.name(), needs)
    });
    at_each.collect()
}

/// [`credentials`] as a sentence, because viewers do not show extensions.
fn access(route: &Route) -> String {
    let at_each = route.listeners.iter().map(|(listener, access)| {
        let needs = match access {
            Access::Anonymous | Access::SignIn => "without a token".to_owned(),
            Access::Invitation => "with an invitation's secret".to_owned(),
            Access::Token => "with a token".to_owned(),
            Access::Operator(role) => format!("by loopback or `{}` certificate", role.name()),
        };
        format!("`{}` {needs}", listener.name())
    });
    format!("Access: {}.", at_each.collect::<Vec<_>>().join("; "))
}

/// The example request as a `curl` command, addressed to the operation's first listener.
pub fn curl(route: &Route) -> String {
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
        Content::Binary([media_type, ..]) => format!("-H 'Content-Type: {media_type}' --data-binary @file"),
        Content::Binary([]) | Content::Text | Content::Undescribed => "--data-binary @file".to_owned(),
    }));
    let base = listener.name().to_ascii_uppercase();
    let method = if route.verb == Verb::Get { String::new() } else { format!("-X {} ", route.verb.method()) };
    let mut command = format!("curl {method}\"${base}{}\"", route.example_target());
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
