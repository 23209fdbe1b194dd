//! `rakit setup` through the phases: a partial count, the poll day, a new vote and a closed contest.

use serde_json::{Value, json};
use tests::program::write_file;
use tests::wait;

use super::Workplace;
use super::first_election::{NAMED, PAIRS, STATIONS, started};

const MAYOR: &str = "pkwkk-1374";
const GOVERNOR: &str = "pkwkp-13";

/// The arguments of `rakit setup`, with the poll day `days` days from today.
fn setup(days: i64, more: &str) -> String {
    let date =
        std::process::Command::new("date").args(["--date", &format!("{days} days"), "+%F"]).output().unwrap();
    let day = String::from_utf8(date.stdout).unwrap();
    let files = "--candidates calon.csv --stations tps.csv";
    format!("setup --region 1374 {files} --poll-day {} {more}", day.trim()).trim_end().to_owned()
}

async fn get(place: &Workplace, path: &str) -> String {
    let url = format!("http://127.0.0.1:{}{path}", place.port);
    let http = tests::client::trusting(&std::fs::read(place.path("c/ca/ca.pem")).unwrap());
    tests::client::send(http.get(url)).await.unwrap().text
}

async fn results(place: &Workplace, contest: &str, region: &str) -> Value {
    let text = get(place, &format!("/api/v1/results/{contest}/{region}?consistency=linearizable")).await;
    let mut page: Value = serde_json::from_str(&text).unwrap();
    page["next_poll_ms"].take();
    page
}

async fn send(place: &Workplace, contest: &str, votes: u32) {
    write_file(&place.path("suara.csv"), &format!("kode_tps,suara_p1,suara_p2\n1374011001001,{votes},20\n"));
    place.ok(&format!("import tallies suara.csv --contest {contest} --confirm")).await;
}

#[tokio::test]
async fn governor_from_one_city_is_a_partial_count_and_keeps_its_stations() {
    let (place, _node) = started(NAMED).await;
    write_file(
        &place.path("gubernur.csv"),
        "nomor_urut;calon;wakil\n1;Eka Jati;Fajar Meranti\n2;Gita Ulin;Hadi Rasamala\n",
    );
    place.ok(&setup(-1, "--governor gubernur.csv --coverage whole")).await;
    send(&place, GOVERNOR, 41).await;
    assert!(results(&place, MAYOR, "1374").await["rule"].is_object());
    assert_eq!(results(&place, GOVERNOR, "13").await["rule"], Value::Null);
    for path in ["/pkwkp-13/1374", "/layar/pkwkp-13/13", "/sisip/pkwkp-13/13"] {
        let has_leader = |page: &String| page.contains("hanya di sebagian");
        let page = wait::until(path, async || Some(get(&place, path).await).filter(has_leader)).await;
        let part = "Hanya sebagian Sumatera Barat yang dihitung, di Kota Padang Panjang (2 dari 1.265 desa/kelurahan)";
        assert!(page.contains(part) && !page.contains("terpilih"), "{page}");
    }

    // A station for the mayor's vote alone.
    write_file(&place.path("tps.csv"), &format!("{STATIONS}Ganting,901,60\n"));
    place.ok(&setup(-1, "--coverage whole")).await;
    let stations = async |contest| results(&place, contest, "1374").await["progress"]["stations"].take();
    assert_eq!([stations(MAYOR).await, stations(GOVERNOR).await], [3, 2]);
    place.ok("contests include pkwkp-13 1374011001901 --reason SK").await;
    assert_eq!(stations(GOVERNOR).await, 3);
}

#[tokio::test]
async fn private_count_with_short_forms_stays_so_until_it_is_opened() {
    let (place, _node) = started(NAMED).await;
    let said = place.ok(&setup(-1, "--private --short-form")).await;
    assert!(said.contains("Results are private") && said.contains("the short form"), "{said}");
    send(&place, MAYOR, 141).await;
    for flags in ["--json --private --short-form", "--json"] {
        assert_eq!(place.rakit(&setup(-1, flags)).await.expect_code(0).json()["changed"], 0);
    }
    assert_eq!(results(&place, MAYOR, "1374").await["code"], "forbidden");
    for (command, words) in [("publish --dir arsip", "count open"), ("export pkwkk-1374 1374", "is private")]
    {
        let refused = place.rakit(command).await;
        assert!(refused.stderr.contains(words), "{refused:?}");
    }

    place.ok("count open --reason selesai --yes").await;
    let page = results(&place, MAYOR, "1374").await;
    assert_eq!(json!([page["totals"]["valid"], page["short_form"]]), json!([161, true]));
    let refused = place.rakit("count keep-private --reason lagi").await;
    assert!(refused.stderr.contains("cannot become private"), "{refused:?}");
    let refused = place.rakit(&setup(-1, "--private")).await.expect_code(5);
    assert!(refused.stderr.contains("Nothing was stored"), "{refused:?}");
    place.ok(&setup(-1, "--short-form=false")).await;
    assert_eq!(results(&place, MAYOR, "1374").await["short_form"], Value::Null);
}

#[tokio::test]
async fn corrected_poll_day_opens_the_count_with_the_forms_since_then() {
    let (place, _node) = started(NAMED).await;
    place.ok(&setup(7, "")).await;
    send(&place, MAYOR, 41).await;
    assert_eq!(results(&place, MAYOR, "1374").await["as_of"]["rehearsal"], true);
    place.ok("rehearsal end --reason selesai --yes").await;
    assert_eq!(results(&place, MAYOR, "1374").await["progress"]["reported"], 0);
    let refused = place.rakit(&setup(-1, "--corrections --reason keliru")).await.expect_code(5);
    assert!(refused.stderr.contains("--mistyped-day"), "{refused:?}");
    place.ok(&setup(-1, "--corrections --reason keliru --mistyped-day")).await;
    let is_real = |page: &Value| page["as_of"]["rehearsal"] != true && page["progress"]["reported"] == 1;
    let page =
        wait::until("the real form", async || Some(results(&place, MAYOR, "1374").await).filter(is_real))
            .await;
    assert_eq!(page["totals"]["votes"], json!({"1": 41, "2": 20}));
    place.ok("rehearsal end --reason terlambat --yes").await;
    assert_eq!(results(&place, MAYOR, "1374").await, page);
}

#[tokio::test]
async fn replaced_candidate_gets_a_new_vote_and_the_closed_one_keeps_its_register() {
    let (place, _node) = started(NAMED).await;
    place.ok(&setup(-1, "")).await;
    send(&place, MAYOR, 41).await;
    let before = results(&place, MAYOR, "1374").await;
    write_file(&place.path("calon.csv"), &PAIRS.replace("Ani Cendana", "Ani Cempaka"));
    write_file(&place.path("tps.csv"), "kelurahan,tps,dpt\nGanting,2,590\n");
    for days in [-1, 30] {
        let refused = place.rakit(&setup(days, "--corrections --reason MK")).await.expect_code(5);
        assert!(refused.stderr.contains("--new-vote"), "{refused:?}");
    }
    let answer = place.rakit(&setup(30, "--new-vote --json")).await.expect_code(0).json();
    assert_eq!(
        json!([answer["contest"], answer["closed"], answer["rehearsal"]]),
        json!(["pkwkk-1374-2", [MAYOR], true])
    );
    let new = results(&place, "pkwkk-1374-2", "1374").await;
    assert_eq!([&new["progress"]["stations"], &new["progress"]["reported"]], [1, 0]);
    let closed = results(&place, MAYOR, "1374").await;
    for part in ["progress", "totals", "children", "contestants"] {
        assert_eq!(closed[part], before[part], "{part}");
    }
    assert!(
        closed["as_of"].to_string().contains("0 dari 1 formulir disahkan")
            && closed["as_of"]["rehearsal"] != true
    );
    let village = get(&place, "/pkwkk-1374/1374011001").await;
    assert!(
        village.contains("TPS 001") && !village.contains("TPS 002") && !village.contains("tidak diadakan"),
        "{village}"
    );
    assert!(get(&place, "/api/v1/exports/pkwkk-1374/1374.csv").await.contains("1374011001001"));
    for (path, words) in
        [("/tentang", "href=\"/pkwkk-1374/1374\""), ("/tps/1374011001001/pkwkk-1374/periksa", "data-")]
    {
        let is_shown = |page: &String| {
            page.contains(words) && !page.contains("belum menerbitkan") && !page.contains("catatan latihan")
        };
        wait::until(path, async || Some(get(&place, path).await).filter(is_shown)).await;
    }
    let again = place.rakit(&setup(30, "--new-vote --json")).await.expect_code(0).json();
    assert_eq!(json!([again["contest"], again["created"], again["changed"]]), json!(["pkwkk-1374-2", 0, 0]));
    place.rakit("contests restore pkwkk-1374 --reason keliru").await.expect_code(5);
}

#[tokio::test]
async fn closed_contest_stays_on_the_published_site_and_on_its_stations_pages() {
    let (place, _node) = started(NAMED).await;
    place.ok(&setup(-1, "")).await;
    send(&place, MAYOR, 41).await;
    place.ok("contests retire pkwkk-1374 --reason selesai").await;
    for (path, words) in [
        ("/", "/pkwkk-1374/1374"),
        ("/tps/1374011001001", "ditutup"),
        ("/cari?q=ganting", "/pkwkk-1374/1374011001"),
    ] {
        wait::until(path, async || Some(get(&place, path).await).filter(|page| page.contains(words))).await;
    }
    let report = place.rakit("publish --dir situs --depth station --sirekap --json").await;
    assert_eq!(report.expect_code(0).json()["whole"], true);
    for (path, words) in [
        ("index.html", " href=\"/pkwkk-1374/1374\""),
        ("pkwkk-1374/1374011001/index.html", "ditutup"),
        ("tps/1374011001001/pkwkk-1374/index.html", "Ani Cendana"),
    ] {
        let page = std::fs::read_to_string(place.path(&format!("situs/current/{path}"))).unwrap();
        assert!(page.contains(words), "{path}: {page}");
    }
    write_file(&place.path("kunci.txt"), &get(&place, "/log/keys").await);
    place.ok("verify results situs --keys kunci.txt --excluded pkwkk-1374").await;
}
