//! A scraper written for KPU's 2024 files can read Rakit's files without any change to the scraper.
//!
//! Invariant: the scraper knows only KPU's format. It walks down the region tree by the `kode` field and fetches the
//! linked photos. Its sums must equal `/results`.

use kit::clamd::Clamd;
use kit::country::{CONTEST, stations};
use kit::form::{self, OPTIONS};
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::pictures;

use super::{count, form_of, photo, shown};

/// Width and height of the photo.
const SIDES: (u32, u32) = (640, 480);

/// Reads the files of one node. A region is given as a path of codes: `31/3101/310101`, or empty for the nation.
struct Scraper<'c> {
    cluster: &'c Cluster,
}

impl Scraper<'_> {
    async fn file(&self, path: &str) -> Value {
        let answer = self.cluster.public(1, path).await.expect_status(200);
        assert!(answer.header("content-type").starts_with("application/json"), "{path}: {answer:?}");
        answer.json()
    }

    /// The `kode` of each child region, in file order.
    async fn below(&self, codes: &str) -> Vec<String> {
        let name = if codes.is_empty() { "0" } else { codes };
        let list = self.file(&format!("/wilayah/pemilu/{CONTEST}/{name}.json")).await;
        let level = codes.split('/').filter(|code| !code.is_empty()).count() + 1;
        let code = |line: &Value| {
            let code = line["kode"].as_str().expect("a code").to_owned();
            assert_eq!(
                (&line["tingkat"], line["id"].to_string()),
                (&Value::from(level), code.clone()),
                "{line}"
            );
            assert!(line["nama"].as_str().is_some_and(|name| !name.is_empty()), "{line}");
            code
        };
        list.as_array().expect("a list").iter().map(code).collect()
    }

    /// Downloads and checks the photos that a station's file links to. Returns their number.
    async fn photos(&self, file: &Value) -> usize {
        let mut fetched = 0;
        for address in file["images"].as_array().expect("three places").iter().filter_map(Value::as_str) {
            let answer = self.cluster.http().get(address).send().await.expect(address);
            assert_eq!(
                (answer.status().as_u16(), &answer.headers()["content-type"]),
                (200, &"image/jpeg".parse().unwrap())
            );
            let photo = pictures::shown(&answer.bytes().await.expect("a whole photo"));
            assert_eq!(photo.width() * photo.height(), SIDES.0 * SIDES.1, "{address}");
            fetched += 1;
        }
        fetched
    }

    async fn results(&self, codes: &str) -> Value {
        let joint = if codes.is_empty() { "" } else { "/" };
        self.file(&format!("/pemilu/hhcw/{CONTEST}{joint}{codes}.json")).await
    }
}

fn votes(line: &Value) -> [u64; 3] {
    OPTIONS.map(|option| line[option].as_u64().unwrap_or_default())
}

fn sum(lines: impl Iterator<Item = [u64; 3]>) -> [u64; 3] {
    lines.fold([0; 3], |sum, own| [sum[0] + own[0], sum[1] + own[1], sum[2] + own[2]])
}

/// Whether the value is a Jakarta time in the format of KPU's files.
fn is_time(value: &Value) -> bool {
    let shape = |letter: char| if letter.is_ascii_digit() { '0' } else { letter };
    value.as_str().is_some_and(|text| text.chars().map(shape).collect::<String>() == "0000-00-00 00:00:00")
}

/// Checks that a region's file adds up and has a row for every child.
fn check_region(file: &Value, below: &[String], codes: &str) {
    assert_eq!((&file["mode"], &file["psu"]), (&Value::from("hhcw"), &Value::from("Reguler")), "{codes}");
    assert!(is_time(&file["ts"]), "{codes}: {file}");
    let table = file["table"].as_object().expect("a table");
    assert!(table.keys().eq(below.iter()), "{codes}: {file}");
    assert_eq!(sum(table.values().map(votes)), votes(&file["chart"]), "{codes}: {file}");
    assert!(file["chart"]["persen"].as_f64().is_some_and(|share| (0.0..=100.0).contains(&share)), "{codes}");
    let progress = &file["progres"];
    assert!(progress["progres"].as_u64() <= progress["total"].as_u64(), "{codes}: {file}");
}

/// Checks a station's file: its numbers are complete if the station has reported, and null otherwise. Returns the votes
/// if they are included in the totals.
fn check_station(file: &Value, line: &Value, station: &str) -> Option<[u64; 3]> {
    assert_eq!(file["images"].as_array().map(Vec::len), Some(3), "{station}: {file}");
    assert!(is_time(&file["ts"]), "{station}: {file}");
    let reported = file["status_suara"].as_bool().expect("whether votes are known");
    assert_eq!(reported, line["status_progress"].as_bool().unwrap(), "{station}: {file}, {line}");
    if !reported {
        assert!(file["chart"].is_null() && file["administrasi"].is_null(), "{station}: {file}");
        return None;
    }
    let block = file["administrasi"].as_object().expect("the rest of the form");
    assert_eq!(block.len(), 18, "{station}: {file}");
    assert!(file["chart"].as_object().is_some_and(|chart| chart.contains_key("null")), "{station}: {file}");
    line.get(OPTIONS[0])?;
    assert_eq!(votes(&file["chart"]), votes(line), "{station}");
    Some(votes(line))
}

/// Starts a cluster with the sample country and some reported forms. One form has a photo.
async fn photographed(scanner: &Clamd) -> Cluster {
    let cluster = Cluster::with_country(3, vec![scanner.setting()]).await;
    let officer = count(&cluster).await;
    let mut body = form::body(&form_of(0));
    body["attachments"] = json!([photo(&officer, SIDES).await]);
    body["reason"] = "Fotonya menyusul.".into();
    let index = officer.put(&stations()[0], 1, &body).await.expect_status(200).index();
    shown(&cluster, index).await;
    cluster
}

#[tokio::test]
#[ignore = "needs clamd"]
async fn totals_scraped_from_sirekap_files_match_the_results_api() {
    let scanner = Clamd::start().await.unwrap();
    let cluster = photographed(&scanner).await;
    let scraper = Scraper { cluster: &cluster };
    let candidates = scraper.file(&format!("/pemilu/{CONTEST}.json")).await;
    assert_eq!(OPTIONS.map(|option| candidates[option]["nomor_urut"].as_u64()), [Some(1), Some(2), Some(3)]);
    let nation = scraper.results("").await;
    let mut waiting = vec![(String::new(), nation.clone())];
    assert!(OPTIONS.iter().all(|option| is_time(&candidates[option]["ts"])), "{candidates}");
    let (mut read, mut photos, mut forms) = (0, 0, Vec::new());
    while let Some((codes, file)) = waiting.pop() {
        let below = scraper.below(&codes).await;
        check_region(&file, &below, &codes);
        let stations = codes.split('/').count() == 4;
        for code in below {
            let path = format!("{codes}/{code}").trim_start_matches('/').to_owned();
            let inside = scraper.results(&path).await;
            let line = &file["table"][&code];
            if stations {
                read += 1;
                photos += scraper.photos(&inside).await;
                forms.extend(check_station(&inside, line, &code));
                continue;
            }
            assert_eq!(votes(&inside["chart"]), votes(line), "{code}");
            waiting.push((path, inside));
        }
    }
    assert_eq!((read, forms.len()), (stations().len(), 59), "all stations were read; one form of 60 is held");
    assert_eq!(photos, 1);
    let total = sum(forms.into_iter());
    assert_eq!(total, votes(&nation["chart"]));
    let own = cluster.public(2, &format!("/api/v1/results/{CONTEST}/0")).await.json();
    assert_eq!(total, votes(&own["totals"]["votes"]), "{own}");
}
