//! The audit log with the steps on forms, and the holders of accounts.

use serde_json::{Value, json};

use super::signed_in;
use crate::world::{SECOND, STATION, World, form, uuid};

/// All lines of the audit log for this query, from pages of `limit` lines.
async fn lines(world: &World, query: &str, limit: usize) -> Vec<Value> {
    let (token, mut lines, mut next) = (world.token("pemantau").await, Vec::new(), String::new());
    loop {
        let page = world
            .by(&token, "GET", &format!("/api/v1/audit?limit={limit}&{query}{next}"), &[], None)
            .await
            .body;
        lines.extend(page["records"].as_array().unwrap().iter().cloned());
        let Some(cursor) = page["next"].as_str() else { return lines };
        next = format!("&next={cursor}");
    }
}

#[tokio::test]
async fn steps_on_forms_name_their_account_for_every_page_size() {
    let world = World::with_forms(&[(STATION, form())]).await;
    for (account, step) in [("pengesah", "holds"), ("admin", "releases"), ("pengesah", "certifications")] {
        assert_eq!(world.step(account, step, STATION, 1, &json!({"reason": "pleno"})).await.status, 200);
    }
    let is_step = |line: &&Value| line["event"].as_str().unwrap().starts_with("form_");
    assert_eq!(lines(&world, "", 1000).await.iter().find(is_step), None);
    let all = lines(&world, "forms=true", 1000).await;
    let steps: Vec<_> =
        all.iter().filter(is_step).map(|line| json!([line["actor"], line["event"]])).collect();
    let expected = [
        ["petugas", "form_report"],
        ["pengesah", "form_hold"],
        ["admin", "form_release"],
        ["pengesah", "form_certification"],
    ];
    assert_eq!(json!(steps), json!(expected));
    let until = format!("forms=true&until={}", all.last().unwrap()["index"]);
    for limit in [1, 2, 7] {
        assert_eq!(lines(&world, &until, limit).await, all);
        let own = all.iter().filter(|line| line["actor"] == "pengesah" || line["subject"] == "pengesah");
        assert_eq!(
            lines(&world, &format!("{until}&account=pengesah"), limit).await,
            own.cloned().collect::<Vec<_>>()
        );
        assert_eq!(lines(&world, "forms=true&event=form_hold", limit).await.len(), 1);
    }
    let page = signed_in(&world, "pemantau")
        .await
        .get("/meja/catatan?akun=Pengesah&kejadian=form_certification")
        .await;
    assert!(
        page.text.contains("<td>Formulir disahkan</td>") && !page.text.contains("<td>Formulir ditahan"),
        "{page:?}"
    );
}

#[tokio::test]
async fn holder_of_a_missing_station_is_shown_only_to_its_admins_and_certifiers() {
    let world = World::with_forms(&[(STATION, form())]).await;
    let account = json!({"username": "kpps", "role": "officer", "scope": SECOND, "holder": "Nur Aini", "phone": "812 3456 7890"});
    let admin = world.token("admin").await;
    let made =
        world.by(&admin, "POST", "/api/v1/accounts", &[("idempotency-key", &uuid())], Some(&account)).await;
    assert_eq!(made.body["account"]["phone"], "081234567890", "{made:?}");
    for (username, sees) in
        [("admin", true), ("pengesah", true), ("pemantau", false), ("pembaca", false), ("petugas", false)]
    {
        let page = signed_in(&world, username)
            .await
            .get("/meja/formulir?pemilihan=ppwp&wilayah=3175&keadaan=absent")
            .await;
        assert!(
            page.text.contains(SECOND) && page.text.contains("Nur Aini 081234567890") == sees,
            "{username}: {page:?}"
        );
    }
    world.read_names().await;
    let found = signed_in(&world, "pemantau").await.get("/meja/akun?nama=aini+NUR").await.text;
    assert!(found.contains(">kpps<") && !found.contains(">petugas<") && !found.contains("0812"), "{found}");
    world
        .define("accounts", &json!({"accounts": [crate::world::account("pengawas", "auditor", "32")]}))
        .await;
    let token = world.token("pengawas").await;
    for (query, accounts) in [("q=kpps", 1), ("holder=aini", 0), ("holder=aini&within=0", 0)] {
        let page = world.by(&token, "GET", &format!("/api/v1/accounts?{query}"), &[], None).await.body;
        assert_eq!(page["accounts"].as_array().unwrap().len(), accounts, "{query}: {page}");
        assert!(!page.to_string().contains("Aini"), "an auditor of another region: {page}");
    }
    let log = json!(lines(&world, "", 1000).await).to_string();
    assert!(
        log.contains("contact_changed") && !log.contains("Aini") && !log.contains("081234567890"),
        "{log}"
    );
}
