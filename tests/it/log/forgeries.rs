//! `rakit verify results` must accept honest sites, and reject sites that have a genuine log but show wrong numbers.

use std::fs;

use serde_json::{Value, json};
use tests::files::text;
use tests::program::{rakit, write_file};

use super::sample_site::{LIST, NATION, STATIONS, SampleSite, add, gzip};
use super::verify_fixture::{FileServer, Tampered};

const PROVINCE: &str = "api/v1/results/ppwp/32/index.json";
const VILLAGE: &str = "api/v1/results/ppwp/3273021001/index.json";
const PARTIES: &str = "api/v1/results/pdpr/0/index.json";
const HTML: &str = "ppwp/0/index.html";
const SIREKAP: &str = "pemilu/hhcw/ppwp.json";

/// One forgery: its name, the kind of fault or notice that the verifier must report, and the function that applies it.
type Forgery = (&'static str, &'static str, fn(&SampleSite) -> Vec<Tampered>);

fn rows(page: &mut Value) -> &mut Vec<Value> {
    page["children"].as_array_mut().unwrap()
}

fn listed<'l>(list: &'l mut Value, id: &str) -> &'l mut Value {
    list["contests"].as_array_mut().unwrap().iter_mut().find(|contest| contest["id"] == id).unwrap()
}

/// Applies `change` to the votes in a page's totals and to the votes in each of its rows.
fn each_votes(
    site: &SampleSite,
    file: &str,
    change: fn(&mut serde_json::Map<String, Value>),
) -> Vec<Tampered> {
    site.edit(file, |page| {
        change(page["totals"]["votes"].as_object_mut().unwrap());
        for row in rows(page) {
            change(row["totals"]["votes"].as_object_mut().unwrap());
        }
    })
}

fn all<const N: usize>(edits: [Vec<Tampered>; N]) -> Vec<Tampered> {
    edits.into_iter().flatten().collect()
}

/// Removes the result pages of the national DPR contest and of one DPR constituency.
fn without_sums(site: &SampleSite) -> Vec<Tampered> {
    all(["api/v1/results/pdpr", "pdpr", "api/v1/results/pdpr-3205", "pdpr-3205"]
        .map(|folder| site.remove(folder)))
}

const OF_THE_LIST: &[Forgery] = &[
    ("unlisted and inflated", "total", |site| {
        all([site.put(NATION, Some(&site.inflated())), site.unlist("ppwp")])
    }),
    ("unlisted without pages", "missing", |site| {
        all([site.unlist("ppwp"), site.remove("ppwp"), site.remove("api/v1/results/ppwp")])
    }),
    ("unlisted constituency", "missing", |site| all([site.unlist("pdpr-3205"), without_sums(site)])),
    ("constituency of another kind", "ambiguous", |site| {
        all([site.edit(LIST, |list| listed(list, "pdpr-3205")["kind"] = json!("lain")), without_sums(site)])
    }),
    ("constituency without parties", "excluded", |site| {
        site.edit(LIST, |list| listed(list, "pdpr-3205")["options"][1]["party"] = Value::Null)
    }),
    ("constituency in another region", "ambiguous", |site| {
        site.edit(LIST, |list| listed(list, "pdpd-32")["regions"] = json!(["3201"]))
    }),
    ("contest listed twice", "ambiguous", |site| {
        site.edit(LIST, |list| {
            let twin = listed(list, "ppwp").clone();
            list["contests"].as_array_mut().unwrap().push(twin);
        })
    }),
    ("contest that only a page names", "total", |site| {
        let page = site.read(NATION).replace("\"ppwp\"", "\"pkwkp\"");
        site.put("api/v1/results/pkwkp/0/index.json", Some(page.as_bytes()))
    }),
];

const OF_JSON_PAGES: &[Forgery] = &[
    ("page omitted", "missing", |site| site.put(PROVINCE, None)),
    ("election omitted", "missing", |site| site.put(PARTIES, None)),
    ("page that no row names", "total", |site| {
        let page = site.read(VILLAGE).replace("3273021001", "3273021002");
        site.put("api/v1/results/ppwp/3273021002/index.json", Some(page.as_bytes()))
    }),
    ("constituency above its region", "total", |site| {
        site.edit("api/v1/results/pdpr-3205/0/index.json", |page| add(&mut page["totals"]["votes"]["2"], 9))
    }),
    ("contestant inflated", "total", |site| {
        site.edit(NATION, |page| add(&mut page["contestants"][0]["votes"], 1))
    }),
    ("share inflated", "total", |site| {
        site.edit(PARTIES, |page| add(&mut page["contestants"][0]["share_basis_points"], 1))
    }),
    ("votes on forms invented", "total", |site| {
        site.edit(NATION, |page| page["contestants"][0]["votes_on_forms"] = json!(9_999_999))
    }),
    ("share of stations inflated", "total", |site| {
        site.edit(NATION, |page| add(&mut page["progress"]["counted_basis_points"], 1))
    }),
    ("row omitted", "missing", |site| site.edit(PROVINCE, |page| drop(rows(page).remove(0)))),
    ("row repeated", "ambiguous", |site| {
        site.edit(PROVINCE, |page| {
            let twin = page["children"][0].clone();
            rows(page).insert(0, twin);
        })
    }),
    ("option added", "ambiguous", |site| {
        each_votes(site, NATION, |votes| drop(votes.insert("100028".to_owned(), json!(0))))
    }),
    ("options reordered", "ambiguous", |site| {
        each_votes(site, NATION, |votes| *votes = std::mem::take(votes).into_iter().rev().collect())
    }),
    ("party split in two", "ambiguous", |site| {
        each_votes(site, PARTIES, |votes| {
            let count = std::mem::replace(&mut votes["1"], json!(0));
            votes.insert("1_1".to_owned(), count);
        })
    }),
    ("option repeated", "ambiguous", |site| {
        let page = site.read(NATION).replace("},\"valid\"", ",\"100026\":0},\"valid\"");
        site.put(NATION, Some(page.as_bytes()))
    }),
    ("key in another case", "ambiguous", |site| {
        site.replace(NATION, ",\"invalid\"", ",\"Valid\":9,\"invalid\"")
    }),
    ("unknown field", "unknown-field", |site| site.edit(NATION, |page| page["percent"] = json!(99))),
    ("earlier page", "stale", |site| {
        all([site.put(NATION, Some(site.earlier_page.as_bytes())), site.put(SIREKAP, None)])
    }),
    ("fewer stations", "total", |site| site.edit(PROVINCE, |page| page["progress"]["stations"] = json!(4))),
    ("more certified", "total", |site| site.edit(NATION, |page| add(&mut page["progress"]["certified"], 1))),
    ("other state", "total", |site| {
        site.replace(VILLAGE, "\"state\":\"certified\"", "\"state\":\"reviewed\"")
    }),
    ("marked as a rehearsal", "", |site| site.edit(NATION, |page| page["as_of"]["rehearsal"] = json!(true))),
];

const OF_OTHER_FILES: &[Forgery] = &[
    ("gzip variant", "total", |site| site.put(&format!("{NATION}.gz"), Some(&gzip(&site.inflated())))),
    ("second gzip member", "ambiguous", |site| {
        site.put(&format!("{NATION}.gz"), Some(&[gzip(site.read(NATION).as_bytes()), gzip(b"9")].concat()))
    }),
    ("brotli variant", "total", |site| {
        site.put(&format!("{HTML}.br"), Some(&fs::read(site.version.join("pdpr/0/index.html.br")).unwrap()))
    }),
    ("gzip variant of the list", "ambiguous", |site| site.put(&format!("{LIST}.gz"), Some(&gzip(b"{}")))),
    ("HTML in place of JSON", "ambiguous", |site| {
        site.put("api/v1/results/ppwp/0/index.html", Some(&site.inflated()))
    }),
    ("HTML omitted", "missing", |site| site.put(HTML, None)),
    ("votes on the home page", "total", |site| {
        site.replace("index.html", "</strong><small>", "</strong><small>1")
    }),
    ("names swapped", "total", |site| site.replace(HTML, "\"who\">PASANGAN 2", "\"who\">PASANGAN 1")),
    ("longer bar", "total", |site| {
        site.replace(HTML, "<rect class=\"edge\" width=\"", "<rect class=\"edge\" width=\"1")
    }),
    ("rule claimed as met", "total", |site| {
        site.replace(HTML, "id=\"garis\" data-live>", "id=\"garis\" data-live>Syarat itu terpenuhi.")
    }),
    ("columns shifted", "total", |site| site.replace(HTML, "</a></th><td", "</a></th><td></td><td")),
    ("link preview", "total", |site| site.replace(HTML, "PASANGAN 2: ", "PASANGAN 2: 1")),
    ("added text", "ambiguous", |site| site.replace(HTML, "</h1>", "</h1><p>PASANGAN 2: 99 %</p>")),
    ("hidden block", "ambiguous", |site| site.replace(HTML, "id=\"suara\"", "id=\"suara\" hidden")),
    ("Sirekap's sums", "total", |site| site.edit(SIREKAP, |file| add(&mut file["chart"]["100026"], 1_000))),
    ("Sirekap's sums with an earlier time", "stale", |site| {
        site.edit(SIREKAP, |file| (file["ts"], file["chart"]["100026"]) = (json!("2024-02-14"), json!(9)))
    }),
];

fn has_kind(report: &Value, kind: &str) -> bool {
    let mut findings = ["faults", "notices"].into_iter().filter_map(|list| report[list].as_array()).flatten();
    findings.any(|finding| finding["kind"] == kind) || kind == "total" && report["difference_count"] != 0
}

#[tokio::test]
async fn verifier_rejects_every_forged_site() {
    let site = SampleSite::start().await;
    let (source, mut missed) = (text(&site.version), Vec::new());
    for (name, kind, forge) in [OF_THE_LIST, OF_JSON_PAGES, OF_OTHER_FILES].concat() {
        let _forged = forge(&site);
        let output = site.verify(source, &[]).await;
        let code = match kind {
            "unknown-field" => 5,
            "stale" | "" => 4,
            _ => 3,
        };
        let report = output.json();
        if output.code != code || report["verified"] != false || !(kind.is_empty() || has_kind(&report, kind))
        {
            missed.push(format!(
                "{name}: exit {}, verified {}: {}",
                output.code, report["verified"], output.stderr
            ));
        } else if code == 5 {
            site.verify(source, &["--strict"]).await.expect_code(3);
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
    site.verify(source, &[]).await.expect_code(0);

    // Verify over HTTP too: there the verifier cannot list folders, and the server chooses the compressed variant.
    let server = FileServer::start(&site.version).await;
    site.verify(&server.url, &[]).await.expect_code(0);
    for (name, _, forge) in [OF_THE_LIST[0], OF_THE_LIST[7], OF_OTHER_FILES[0]] {
        let _forged = forge(&site);
        assert_ne!(
            site.verify(&server.url, &[]).await.expect_code(3).json()["difference_count"],
            0,
            "{name}"
        );
    }
}

#[tokio::test]
async fn verifier_needs_trusted_keys_to_report_a_site_as_verified() {
    let site = SampleSite::start().await;
    let (cluster, live) = (&site.cluster, &site.cluster.nodes()[0].public);
    let report = site.verify(text(&site.version), &[]).await.expect_code(0).json();
    assert_eq!((&report["verified"], &report["depth"]), (&json!(true), &json!("village")));
    assert!(
        report["html_pages"].as_u64() > Some(20) && report["sirekap_files"].as_u64() > Some(20),
        "{report}"
    );
    assert_eq!(report["not_compared"][0], "names");
    assert_eq!(site.verify(live, &[]).await.expect_code(0).json()["compared"], report["compared"]);
    let shallow = site.publish("province").await;
    assert_eq!(site.verify(text(&shallow), &[]).await.expect_code(0).json()["depth"], "province");
    site.verify(text(&shallow), &["--strict", "--depth", "district"]).await.expect_code(3);

    let keyless = async |more: &[&str]| rakit(["verify", "results", text(&shallow)].iter().chain(more)).await;
    let words = keyless(&[]).await.expect_code(5).stdout;
    assert!(!words.to_lowercase().contains("verified") && words.contains("not compared"), "{words}");
    assert_eq!(keyless(&["--json"]).await.expect_code(5).json()["verified"], false);
    keyless(&["--strict"]).await.expect_code(3);

    // On the sample site, an amendment swapped two candidates' ballot numbers. The proof's votes are therefore not in
    // ballot order, and the output must not claim that they are.
    let file = cluster.folder().join("bukti.txt");
    write_file(&file, &cluster.public(0, &format!("/log/totals/ppwp/{}", STATIONS[0])).await.text);
    let receipt =
        async |more: &[&str]| rakit(["verify", "receipt", text(&file), "--strict"].iter().chain(more)).await;
    let words = receipt(&["--keys", text(&site.keys)]).await.expect_code(0).stdout;
    assert!(!words.contains("ballot order") && words.contains("/log/contests/ppwp"), "{words}");
    receipt(&[]).await.expect_code(3);

    for contest in ["ppwp", "pdpr-3205"] {
        cluster.rakit_json(&["contests", "retire", contest, "--reason", "Putusan MK"]).await.expect_code(0);
    }
    let version = site.publish("village").await;
    for source in [text(&version), live] {
        let report = site.verify(source, &[]).await.expect_code(5).json();
        let fields = ["verified", "retired", "excluded"].map(|field| &report[field]);
        assert_eq!(json!(fields), json!([false, ["pdpr-3205", "ppwp"], ["pdpr-3205"]]));
        let accepted = ["--strict", "--excluded", "pdpr-3205", "--excluded", "ppwp"];
        site.verify(source, &accepted[..3]).await.expect_code(3);
        site.verify(source, &accepted).await.expect_code(0);
    }
}
