//! Forms by SMS, from the gateway's call to the stored form.

mod short_forms;

use api_contract::credentials::code;
use api_contract::dto::submission::TallyBody;
use api_contract::dto::text::{parse_hex, parse_time, time};
use serde_json::{Value, json};
use sms::packed::PackedWrite;
use tally::calendar::Day;
use tally::ids::{AccountId, LogTime, RequestKey};
use tally::sample;

use super::world::{FAR, Reply, SECOND, STATION, World, call, contest, form, misread, refused, tally, uuid};

/// A test node with an SMS gateway account for Jakarta, and an officer account
/// for one station.
struct Network {
    world: World,
    gateway: String,
    admin: String,
    /// The officer's printed code.
    code: String,
}

impl Network {
    async fn new() -> Self {
        let world = World::with_sms("31").await;
        let (gateway, admin) = (world.token("gerbang").await, world.token("admin").await);
        let mut network = Self { world, gateway, admin, code: String::new() };
        network.code = network.officer("kpps", STATION).await;
        network
    }

    async fn as_admin(&self, path: &str, body: &Value) -> Reply {
        let reply = self.world.write(&self.admin, "POST", path, Some(body)).await;
        assert!(reply.status < 300, "{reply:?}");
        reply
    }

    /// Creates an officer account and returns its printed SMS code.
    async fn officer(&self, name: &str, scope: &str) -> String {
        let body = json!({"username": name, "role": "officer", "scope": scope});
        let issued = self.as_admin("/api/v1/accounts", &body).await.body;
        let digest = code::digest(name, issued["code"].as_str().unwrap()).unwrap();
        sms::secret::printed_code(AccountId(issued["account"]["number"].as_u64().unwrap()), &digest).unwrap()
    }

    async fn send<T: serde::Serialize>(&self, parts: &[T]) -> Reply {
        self.post(&[], &json!({"parts": parts})).await
    }

    async fn post(&self, headers: &[(&str, &str)], body: &Value) -> Reply {
        self.world.by(&self.gateway, "POST", "/api/v1/sms", headers, Some(body)).await
    }

    async fn typed(&self, rest: &str) -> Value {
        let reply = self.send(&[format!("{} {rest}", self.code)]).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        reply.body
    }

    /// Encodes an HTTP request body as SMS messages, as the entry app does.
    async fn packed(
        &self,
        token: &str,
        station: &str,
        revision: u32,
        key: &str,
        body: &Value,
    ) -> Vec<String> {
        self.packed_over(token, station, (revision, None), key, body).await
    }

    async fn packed_over(
        &self,
        token: &str,
        station: &str,
        (revision, base_digest): (u32, Option<[u8; 3]>),
        key: &str,
        body: &Value,
    ) -> Vec<String> {
        let own = self.world.by(token, "GET", "/api/v1/me/sms", &[], None).await.body;
        let write = PackedWrite {
            account: AccountId(own["key"]["account"].as_u64().unwrap()),
            expires: Day(own["key"]["expires_day"].as_u64().unwrap().try_into().unwrap()),
            key: RequestKey(key.parse::<uuid::Uuid>().unwrap().into_bytes()),
            contest: sample::ppwp(),
            station: sample::station(station),
            revision,
            base_digest,
            submission: TallyBody::parse(body, Some(&sample::contest())).unwrap(),
        };
        let secret = parse_hex(own["key"]["secret"].as_str().unwrap()).unwrap();
        write.messages(&secret, &["100025", "100026", "100027"]).unwrap()
    }
}

#[tokio::test]
async fn form_sent_by_both_sms_and_http_is_stored_once() {
    let network = Network::new().await;
    let (world, token) = (&network.world, network.world.token("petugas").await);
    let (key, first) = (uuid(), tally(&form()));
    let by_sms = network.send(&network.packed(&token, STATION, 0, &key, &first).await).await.body;
    let online = world.put_with_key(&token, STATION, 0, &key, &first).await;
    assert_eq!((online.status, online.header("idempotent-replay")), (201, "true"));
    assert_eq!((&by_sms["receipt"], &by_sms["replay"]), (&online.body["receipt"], &json!(false)));

    let (key, mut second) = (uuid(), tally(&misread(42)));
    second["confirm"] = json!(["R07", "R31"]);
    second["reason"] = "Begitu tertulis di kertas \u{2014} \"saksi\" setuju. ".repeat(3).into();
    second["observed_at"] = "2024-02-14T08:30:00.000Z".into();
    let mut parts = network.packed(&token, STATION, 1, &key, &second).await;
    assert_eq!(network.send(&parts[..1]).await.body["cause"], "damaged");
    parts.reverse();
    let by_sms = network.send(&parts).await.body;
    let online = world.put_with_key(&token, STATION, 1, &key, &second).await;
    assert_eq!((online.status, &online.body["receipt"]), (200, &by_sms["receipt"]));
    assert_eq!(network.world.stored(STATION).await["history"].as_array().unwrap().len(), 2);

    let online = world.put_with_key(&token, SECOND, 0, &uuid(), &first).await;
    let late = network.send(&network.packed(&token, SECOND, 0, &uuid(), &first).await).await.body;
    assert_eq!((&late["receipt"], &late["replay"]), (&online.body["receipt"], &json!(true)));
}

#[tokio::test]
async fn sms_is_rejected_for_unauthorised_station_or_revoked_credentials() {
    let network = Network::new().await;
    let (world, body) = (&network.world, tally(&form()));
    let (near, far) = (world.token("petugas").await, world.token("jauh").await);
    for (token, station) in [(&near, FAR), (&far, STATION), (&far, FAR)] {
        let parts = network.packed(token, station, 0, &uuid(), &body).await;
        assert_eq!(network.send(&parts).await.body["cause"], "station");
    }
    let parts = network.packed(&near, STATION, 0, &uuid(), &body).await;
    network.as_admin("/api/v1/accounts/petugas/reset", &json!({})).await;
    network.as_admin("/api/v1/accounts/kpps/reset", &json!({})).await;
    let (key, code) = (network.send(&parts).await.body, network.typed("41 99 60 5 205").await);
    assert_eq!(
        (&key["cause"], &key["authenticated"], &code["cause"]),
        (&json!("key"), &json!(false), &json!("code"))
    );
    assert_eq!(world.by(&network.admin, "GET", "/api/v1/me/sms", &[], None).await.body["key"], Value::Null);
    refused(&world.put(&network.gateway, STATION, 0, &body).await, 403, "forbidden");
}

#[tokio::test]
async fn correction_does_not_replace_another_form_with_its_revision() {
    let network = Network::new().await;
    let token = network.world.token("petugas").await;
    let first = network.send(&network.packed(&token, STATION, 0, &uuid(), &tally(&form())).await).await.body;
    let digest: [u8; 32] = parse_hex(first["receipt"]["digest"].as_str().unwrap()).unwrap();
    let mut body = tally(&form());
    body["reason"] = "Salah ketik".into();
    for (start, is_stored) in
        [([!digest[0], digest[1], digest[2]], false), ([digest[0], digest[1], digest[2]], true)]
    {
        let answer = network
            .send(&network.packed_over(&token, STATION, (1, Some(start)), &uuid(), &body).await)
            .await
            .body;
        assert_eq!(
            (answer["receipt"]["revision"] == 2, answer["cause"] == "exists"),
            (is_stored, !is_stored),
            "{answer}"
        );
    }
}

#[tokio::test]
async fn typed_correction_replaces_only_the_named_revision() {
    let network = Network::new().await;
    assert_eq!(network.typed("ralat 41 99 60 5 205").await["cause"], "exists");
    let first = network.typed("91 99 60 5 255").await;
    assert_eq!(network.world.stored(STATION).await["form"]["turnout"], Value::Null);
    assert_eq!(network.typed("41 99 60 5 205").await["cause"], "exists");
    assert_eq!(network.typed("ralat 41 99 60 5 205").await["receipt"]["revision"], 2);
    let late = network.typed("91,99,60,5,255").await;
    assert_eq!(late["receipt"], first["receipt"]);
    assert!(late["answer"].as_str().unwrap().contains("sudah diganti revisi 2"), "{late}");
    assert_eq!(
        network.typed("ralat 1 2 3 4 10").await["answer"],
        "DITOLAK. Yang tercatat: suara 41 99 60, tidak sah 5. \
         Jika itu salah, kirim ulang dengan kata RALAT2 (tanpa spasi) setelah kode."
    );
    let token = network.world.token("petugas").await;
    assert_eq!(network.world.put(&token, STATION, 2, &tally(&form())).await.status, 200);
    assert_eq!(network.typed("ralat3 1 2 3 4 10").await["cause"], "exists");
    assert_eq!(network.world.stored(STATION).await["form"], form());
}

#[tokio::test]
async fn first_report_by_sms_is_stored_once_after_an_undone_import() {
    let network = Network::new().await;
    let (world, import) = (&network.world, "00000000000000aa");
    let item = |station| json!({"key": uuid(), "contest": "ppwp", "station": station, "if_revision": 0, "form": form()});
    let batch = json!({"items": [item(STATION), item(SECOND)]});
    let send = async |id| {
        world.by(&network.admin, "POST", "/api/v1/batches", &[("rakit-import", id)], Some(&batch)).await
    };
    assert_eq!(send("AA").await.status, 400);
    assert_eq!(send(import).await.body["results"][1]["status"], 201);
    assert_eq!(network.typed("91 99 60 5 255").await["cause"], "exists");
    let page =
        network.as_admin(&format!("/api/v1/imports/{import}/undo"), &json!({"reason": "keliru"})).await.body;
    assert_eq!((&page["forms"][1]["status"], &page["next"]), (&json!("undone"), &Value::Null));

    let first = network.typed("91 99 60 5 255").await;
    assert_eq!((&first["receipt"]["revision"], &first["replay"]), (&json!(2), &json!(false)));
    assert_eq!(network.typed("91 99 60 5 255").await["receipt"], first["receipt"]);
    let parts = network.packed(&world.token("petugas").await, SECOND, 0, &uuid(), &tally(&form())).await;
    for _ in 0..2 {
        assert_eq!(network.send(&parts).await.body["receipt"]["revision"], 2);
    }
}

#[tokio::test]
async fn sms_with_the_numbers_of_an_import_survives_its_undo() {
    let network = Network::new().await;
    let (world, token) = (&network.world, network.world.token("petugas").await);
    assert_eq!(world.put(&token, SECOND, 0, &tally(&form())).await.status, 201);
    let mut other = form();
    other["disabled"] = json!({"male": 3, "female": 4, "total": 7});
    let item = |station, revision, form: &Value| json!({"key": uuid(), "contest": "ppwp", "station": station, "if_revision": revision, "form": form});
    let batch = json!({"items": [item(STATION, 0, &form()), item(SECOND, 1, &other)]});
    let import = [("rakit-import", "00000000000000aa")];
    world.by(&network.admin, "POST", "/api/v1/batches", &import, Some(&batch)).await;
    let parts = network.packed(&token, STATION, 0, &uuid(), &tally(&form())).await;
    for replay in [false, true] {
        let answer = network.send(&parts).await.body;
        assert_eq!((&answer["receipt"]["revision"], &answer["replay"]), (&json!(2), &json!(replay)));
    }
    let page =
        network.as_admin("/api/v1/imports/00000000000000aa/undo", &json!({"reason": "keliru"})).await.body;
    assert_eq!(
        (&page["forms"][0]["status"], &page["forms"][1]["status"]),
        (&json!("changed"), &json!("undone"))
    );
    assert_eq!(network.world.stored(STATION).await["form"], form());
    let late = network.send(&network.packed(&token, SECOND, 1, &uuid(), &tally(&other)).await).await.body;
    assert!(late["receipt"].is_null(), "an undone revision acknowledges no message: {late}");
}

#[tokio::test]
async fn replies_to_sms_typing_mistakes_match_golden_file() {
    let network = Network::new().await;
    let code = &network.code;
    let mistyped = format!("0100{}", &code[4..]);
    let mut answers = String::new();
    for text in [
        format!("{code} 91 99 60 5 205"),
        format!("{code} 14 99 60 5 205"),
        format!("{code} 41 99 60 205"),
        format!("{code} 01=41 02=99 03=60 5 205"),
        format!("{code} 4199 60 5 205"),
        format!("{code} anies 41 prabowo 99 ganjar 60 5 205"),
        format!("{code} gubernur 41 99 60 5 205"),
        format!("{mistyped} 41 99 60 5 205"),
        format!("{} 41", &code[..14]),
        "41 99 60 5 205".to_owned(),
    ] {
        let answer = network.send(&[&text]).await.body["answer"].as_str().unwrap().to_owned();
        let shown = text.replace(code, "CODE").replace(&mistyped, "MISTYPED").replace(&code[..14], "SHORT");
        answers = format!("{answers}{shown}\n  {answer}\n");
    }
    assert_eq!(answers, include_str!("sms_mistakes.txt"), "{answers}");
    assert_eq!(network.world.stored(STATION).await["form"], Value::Null);
}

#[tokio::test]
async fn typed_sms_keywords_select_the_target_form() {
    let mut network = Network::new().await;
    let mut governor = contest("gubernur", "31");
    governor["kind"] = "pkwkp".into();
    network.world.define("contests", &json!({"contests": [governor]})).await;
    let amend = |action: &str| json!({"reason": "uji", "amendments": [{"action": action}]});
    assert_eq!(network.typed("uji 1 2 3 4 10").await["cause"], "rehearsal");
    network.as_admin("/api/v1/master/amendments", &amend("begin_rehearsal")).await;
    assert_eq!(network.typed("1 2 3 4 10").await["cause"], "rehearsal");
    assert_eq!(network.typed("uji gub 1 2 3 4 10").await["receipt"]["contest"], "gubernur");
    assert_eq!(network.typed("uji tps 100 1 2 3 4 10").await["cause"], "station");
    network.code = network.officer("pps", "3175091001").await;
    assert_eq!(network.typed("uji 1 2 3 4 10").await["cause"], "station");
    let receipt = &network.typed("uji tps 100 1 2 3 4 10").await["receipt"];
    assert_eq!((&receipt["contest"], &receipt["station"]), (&json!("ppwp"), &json!(SECOND)));
}

#[tokio::test]
async fn code_guesses_are_rate_limited() {
    let network = Network::new().await;
    let account = AccountId(network.code.replace(' ', "")[..7].parse().unwrap());
    for guess in 0..10 {
        let code = sms::secret::printed_code(account, &[guess; 32]).unwrap();
        assert_eq!(network.send(&[format!("{code} 1 2 3 4 10")]).await.body["cause"], "code");
    }
    refused(&network.send(&[format!("{} 1 2 3 4 10", network.code)]).await, 429, "too-many-requests");
}

#[tokio::test]
async fn wrong_sms_codes_are_rate_limited_per_sender_and_per_account() {
    let network = Network::new().await;
    let account = AccountId(network.code.replace(' ', "")[..7].parse().unwrap());
    let wrong = sms::secret::printed_code(account, &[0; 32]).unwrap();
    let send = async |sender: &str, code: &str| {
        let body = json!({"parts": [format!("{code} 1 2 3 4 10")]});
        network.post(&[("sms-sender", sender)], &body).await
    };
    for _ in 0..10 {
        assert_eq!(send("stranger", &wrong).await.body["cause"], "code");
    }
    refused(&send("stranger", &network.code).await, 429, "too-many-requests");
    assert_eq!(send("officer", &network.code).await.body["outcome"], "accepted");
    for sender in 0..990 {
        assert_eq!(send(&sender.to_string(), &wrong).await.body["cause"], "code", "sender {sender}");
    }
    refused(&send("another", &wrong).await, 429, "too-many-requests");
}

#[tokio::test]
async fn rehearsal_form_arriving_after_rehearsal_ends_is_refused() {
    let network = Network::new().await;
    let (world, token) = (&network.world, network.world.token("petugas").await);
    for action in ["begin_rehearsal", "end_rehearsal"] {
        let body = json!({"reason": "uji", "amendments": [{"action": action}]});
        network.as_admin("/api/v1/master/amendments", &body).await;
    }
    let ended_at = world.get("/api/v1/status").await.body["rehearsal_ended_at"].clone();
    let earlier = time(LogTime(parse_time(ended_at.as_str().unwrap()).unwrap().0 - 1));
    let mut unmarked = tally(&form());
    unmarked["observed_at"] = earlier.clone().into();
    refused(&world.put(&token, STATION, 0, &unmarked).await, 409, "invalid-state");
    let packed = network.packed(&token, STATION, 0, &uuid(), &unmarked).await;
    assert_eq!(network.send(&packed).await.body["cause"], "rehearsal");
    let typed = async |sent_at: Value| {
        let body = json!({"parts": [format!("{} 1 2 3 4 10", network.code)], "sent_at": sent_at});
        network.post(&[], &body).await.body
    };
    assert_eq!(typed(earlier.into()).await["cause"], "rehearsal");
    let body = json!({"parts": [format!("{} 1 2 3 4 10", network.code)]});
    let waited = network.post(&[("sms-waited-ms", "60000")], &body).await;
    assert_eq!(waited.body["cause"], "rehearsal");
    assert_eq!(typed(ended_at).await["receipt"]["revision"], 1);
}

#[tokio::test]
async fn typed_form_before_polling_day_is_rejected() {
    let network = Network::new().await;
    let mut governor = contest("gubernur", "31");
    (governor["kind"], governor["poll_day"]) = ("pkwkp".into(), "2024-02-14".into());
    network.world.define("contests", &json!({"contests": [governor]})).await;
    for (sent_at, outcome) in
        [("2024-02-13T23:59:59+07:00", "rejected"), ("2024-02-14T00:00:00+07:00", "accepted")]
    {
        let body = json!({"parts": [format!("{} gub 1 2 3 4 10", network.code)], "sent_at": sent_at});
        let reply = network.post(&[], &body).await;
        assert_eq!(reply.body["outcome"], outcome, "{reply:?}");
    }
}

#[tokio::test]
async fn sms_is_disabled_without_gateway_phone_numbers() {
    let network = Network::new().await;
    let (off, body) = (World::over(network.world.node.clone()), json!({"parts": ["halo"]}));
    refused(&off.by(&network.gateway, "POST", "/api/v1/sms", &[], Some(&body)).await, 409, "invalid-state");
    let own = off.by(&off.token("petugas").await, "GET", "/api/v1/me/sms", &[], None).await;
    assert_eq!(own.body, json!({"numbers": [], "key": null}));
}

#[tokio::test]
async fn gateway_status_is_visible_in_metrics_and_to_admins() {
    let network = Network::new().await;
    let world = &network.world;
    let rejection = |station: Option<&str>| json!({"at": "", "sender": "+62812", "text": "x", "cause": "sum", "answer": "y", "station": station});
    let mut report = serde_json::to_value(api_contract::dto::sms::GatewayReport::default()).unwrap();
    report["waiting"] = 7.into();
    report["rejections"] = json!([rejection(Some(STATION)), rejection(Some(FAR)), rejection(None)]);
    assert_eq!(
        world.by(&network.gateway, "PUT", "/api/v1/sms/gateway", &[], Some(&report)).await.status,
        204
    );
    let metrics = call(&world.ops, "GET", "/metrics", &[], None).await.text;
    assert!(metrics.contains("rakit_sms_waiting{gateway=\"gerbang\"} 7\n"), "{metrics}");
    world.add_account("admin-bogor", "admin", "3201").await;
    for (name, visible) in [("admin", 3), ("pemantau", 3), ("admin-bogor", 1)] {
        let list = world.by(&world.token(name).await, "GET", "/api/v1/sms/gateways", &[], None).await.body;
        assert_eq!(list["gateways"][0]["report"]["rejections"].as_array().unwrap().len(), visible, "{name}");
    }
}
