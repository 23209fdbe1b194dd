//! The calls and schemas for forms by SMS.

use utoipa::openapi::schema::Schema;
use utoipa::openapi::{HttpMethod, RefOr};

use super::calls::{Call, OFFICER, read, write};
use crate::dto::sms::{GatewayReport, Gateways, OwnSms, SmsBody, SmsResult};

pub(super) fn register(schemas: &mut Vec<(String, RefOr<Schema>)>) {
    super::register::<OwnSms>(schemas);
    super::register::<SmsBody>(schemas);
    super::register::<SmsResult>(schemas);
    super::register::<GatewayReport>(schemas);
    super::register::<Gateways>(schemas);
}

pub(super) fn calls() -> Vec<Call> {
    let get =
        |path, summary, answers| Call { listeners: OFFICER, query: &[], ..read(path, summary, answers) };
    vec![
        get("/api/v1/me/sms", "Nomor gerbang SMS dan kunci SMS akun ini", &[("200", Some("OwnSms"))]),
        Call {
            headers: &["Sms-Sender", "Sms-Waited-Ms"],
            ..write(
                "/api/v1/sms",
                "Teruskan SMS seorang petugas",
                Some("SmsBody"),
                &[("200", Some("SmsResult"))],
            )
        },
        Call {
            method: HttpMethod::Put,
            ..write(
                "/api/v1/sms/gateway",
                "Laporkan keadaan gerbang SMS",
                Some("GatewayReport"),
                &[("204", None)],
            )
        },
        get(
            "/api/v1/sms/gateways",
            "Keadaan gerbang SMS dan pesan yang ditolak",
            &[("200", Some("Gateways"))],
        ),
    ]
}
