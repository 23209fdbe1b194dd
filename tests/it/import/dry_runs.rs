//! Property: a dry run stores nothing, and ends as the import does. A refused import of master data stores nothing.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use kit::command::CommandOutput;
use kit::country::contests_json;
use serde_json::{Value, json};
use tests::client::Officer;
use tests::cluster::Cluster;
use tests::random::Random;

const ROUNDS: usize = 14;
const VERBS: [&str; 8] =
    ["regions", "stations", "candidates", "contests", "seats", "earlier", "accounts", "tallies"];
const VILLAGES: [(&str, u32); 5] =
    [("3101011001", 12), ("3101011002", 4), ("3101021001", 4), ("3201011001", 4), ("3201011002", 4)];
const NAMES: [&str; 4] = ["Ani", "Budi", "Cici", "Dodi"];
const PASSWORD: &str = "rahasia-sekali-1";
/// A super admin of province 31 only.
const REGIONAL: &str = "daerah";

struct World {
    cluster: Cluster,
    admin: Officer,
    random: Random,
}

impl World {
    fn one_in(&mut self, count: usize) -> bool {
        self.random.below(count) == 0
    }

    fn pick(&mut self, items: &[&'static str]) -> &'static str {
        items[self.random.below(items.len())]
    }

    fn village(&mut self) -> &'static str {
        self.random.pick(&VILLAGES).0
    }

    fn station(&mut self) -> String {
        format!("{}00{}", self.village(), 1 + self.random.below(5))
    }

    /// Changes the state as operators do between imports. The cluster may refuse the change.
    async fn amend(&mut self) {
        let (station, village) = (self.station(), self.village());
        let contest = self.pick(&["ppwp", "pdpr-3101", "pdpr-3201"]);
        let words = match self.random.below(8) {
            0 => format!("regions merge {village} --into {} --yes", self.village()),
            1 => format!("regions move 310102 --to 31010{} --yes", 3 + self.random.below(3)),
            2 => format!("stations withdraw {station}"),
            3 => format!("stations move {station} --to {village}0{}", 20 + self.random.below(9)),
            4 => format!("contests retire {contest}"),
            5 => format!("contests disqualify {contest} --number {}", self.pick(&["2", "1.1", "1.2"])),
            _ => format!("contests restore {contest}"),
        };
        self.cluster.rakit(&words.split(' ').chain(["--reason", "uji"]).collect::<Vec<_>>()).await;
        let step = self.pick(&["certifications", "holds"]);
        let station = self.station();
        let form = self.admin.get(&format!("/api/v1/stations/{station}/ppwp")).await.json();
        if form["revision"] == 1 {
            self.admin.step(&station, step, &json!({"reason": "uji"})).await;
        }
    }

    /// A table with a header and up to `most` rows. Of two rows with the same first cell, the second is left out.
    fn table(&mut self, header: &str, most: usize, row: impl Fn(&mut Self) -> String) -> String {
        let mut keys = BTreeSet::new();
        let mut rows: Vec<String> = (0..=self.random.below(most)).map(|_| row(self)).collect();
        rows.retain(|row| keys.insert(row.split(',').next().unwrap().to_owned()));
        format!("{header}\n{}\n", rows.join("\n"))
    }

    fn constituencies(&mut self) -> String {
        let mut text = "jenis_dapil,kode_dapil,nama_dapil,kursi,kode_wilayah\n".to_owned();
        for province in [31, 32] {
            let region = if self.one_in(8) { 33 } else { province };
            writeln!(text, "DPR,{province}01,DAPIL,{},{region}", 3 + self.random.below(2)).unwrap();
        }
        text
    }

    fn names(&mut self) -> Vec<&'static str> {
        let mut names = NAMES[..3].to_vec();
        match self.random.below(6) {
            0 => names.swap(0, 1),
            1 => names.rotate_left(1),
            2 => names.push(NAMES[3]),
            _ => {}
        }
        names
    }

    fn corrections(&mut self) -> &'static str {
        self.pick(&[
            "",
            "--corrections --reason uji",
            "--corrections --reason uji --votes-follow name",
            "--corrections --reason uji --votes-follow number",
        ])
    }

    fn form(&mut self) -> String {
        let station = if self.one_in(8) { "9901010001001".to_owned() } else { self.station() };
        let votes = [*self.random.pick(&[0, 60, 61, 400]), 50, *self.random.pick(&[0, 20])];
        let valid = votes.iter().sum::<u32>() + self.random.pick(&[0, 0, 0, 3, 70]);
        let (mark, state) = (self.pick(&["", "", "PSU", "HSU"]), self.pick(&["", "reported"]));
        format!("{station},{},{},{},{valid},5,{},{mark},{state}", votes[0], votes[1], votes[2], valid + 5)
    }

    /// A file for an importer, and flags for it.
    fn input(&mut self, verb: &str) -> (String, String) {
        let partial = self.pick(&["", "", "--partial"]);
        match verb {
            "regions" => {
                let row = |world: &mut Self| {
                    let new = world.pick(&["3101011009", "3101021009", "3301011001"]);
                    let village = if world.one_in(4) { new } else { world.village() };
                    format!("{village},{},{}", world.pick(&NAMES), 3 + world.random.below(6))
                };
                (self.table("kode,nama,tps_maks", 4, row), partial.to_owned())
            }
            "stations" => {
                let row = |world: &mut Self| {
                    format!("{},{}", world.station(), world.pick(&["20", "250", "300", ""]))
                };
                (self.table("kode,dpt", 6, row), partial.to_owned())
            }
            "candidates" => {
                let mut text = "kode_dapil,partai,nomor_urut,nama\n".to_owned();
                for code in [3101, 3201] {
                    for (number, name) in (1..).zip(self.names()) {
                        writeln!(text, "{code},1,{number},{name}").unwrap();
                    }
                }
                let areas = self.constituencies();
                let areas = self.cluster.write("dapil.csv", &areas);
                let parties = self.cluster.write("partai.csv", "nomor_urut,nama\n1,Melati\n2,Pinisi\n");
                (text, format!("--constituencies {areas} --parties {parties} {}", self.corrections()))
            }
            "contests" => {
                let mut contests = [0, 1].map(|_| contests_json()["contests"][0].take());
                contests[0]["id"] = json!(format!("lain-{}", self.random.below(6)));
                contests[0]["kind"] = json!(self.pick(&["uji", "PDPD", "pdpr"]));
                contests[0]["regions"] = json!([self.pick(&["31", "3101", "32"])]);
                contests[1]["regions"] = json!([self.pick(&["0", "0", "0", "32"])]);
                contests[1]["photo_required"] = json!(self.one_in(3));
                for (option, name) in
                    contests[1]["options"].as_array_mut().unwrap().iter_mut().zip(self.names())
                {
                    option["name"] = json!(name);
                }
                (json!(contests).to_string(), self.corrections().to_owned())
            }
            "seats" => (self.constituencies(), self.pick(&["", "--threshold 3", "--off"]).to_owned()),
            "earlier" => {
                let row = |world: &mut Self| {
                    let region = world.pick(&["3101", "3201", "310101", "310102", "3101011002", "3301"]);
                    format!("{region},Merah,{}", 1 + world.random.below(2))
                };
                let flags = format!("--contest ppwp --name 2019 {}", self.pick(&["", "", "--off"]));
                (self.table("kode_wilayah,peserta,suara", 3, row), flags)
            }
            "accounts" => {
                let row = |world: &mut Self| {
                    let name = world.pick(&["ani", "budi", "cici"]);
                    let password = world.pick(&["", "", PASSWORD, "rahasia-sekali-2"]);
                    let role = world.pick(&["officer", "auditor", "super_admin"]);
                    format!("{name},{password},{role},{}", world.pick(&["31", "3101", "32"]))
                };
                let codes = self.pick(&["codes", "other-codes"]);
                let codes = self.cluster.folder().join(codes);
                let flags = format!("--codes {} {}", codes.display(), self.pick(&["", "", "--reset"]));
                (self.table("username,password,role,scope", 3, row), flags)
            }
            _ => {
                let header = "kode_tps,votes.100025,votes.100026,votes.100027,valid,invalid,total,psu,state";
                let flags = [
                    self.pick(&["", "--confirm", "--confirm"]),
                    self.pick(&["", "--add-stations abroad"]),
                    self.pick(&[
                        "",
                        "--corrections",
                        "--corrections --repeated-count new",
                        "--corrections --repeated-count correction",
                    ]),
                ];
                (self.table(header, 16, Self::form), format!("--contest ppwp {}", flags.join(" ")))
            }
        }
    }

    /// The number of changes of master data and of forms so far.
    async fn writes(&self) -> [usize; 2] {
        let list = async |path: &str, key: &str| {
            let page = self.admin.get(&format!("/api/v1/{path}?limit=1000&consistency=linearizable")).await;
            let Value::Array(list) = page.expect_status(200).json()[key].take() else { panic!("no {key}") };
            assert!(list.len() < 1_000, "one page holds all of {path}");
            list
        };
        let is_change = |record: &&Value| {
            let event = record["event"].as_str().unwrap();
            ["defined", "amended", "account"].iter().any(|word| event.contains(word))
        };
        [
            list("audit", "records").await.iter().filter(is_change).count(),
            list("changes", "changes").await.len(),
        ]
    }
}

/// The exit code, the summary with its refused rows, and the refusal of the whole file.
fn ending(output: &CommandOutput) -> (i32, Value, Option<&str>) {
    let mut summary: Value = serde_json::from_str(&output.stdout).unwrap_or_default();
    if let Some(summary) = summary.as_object_mut() {
        let own = ["dry_run", "seconds", "longest_gap_ms", "import", "notes"];
        summary.retain(|key, _| !own.contains(&key.as_str()));
    }
    (output.code, summary, output.stderr.lines().last().filter(|_| output.code != 0))
}

async fn check(seed: u64) -> BTreeSet<(&'static str, bool)> {
    let cluster = Cluster::single().await;
    cluster.load(&VILLAGES).await;
    let account = json!({"username": REGIONAL, "password": PASSWORD, "role": "super_admin", "scope": "31"});
    let admin = cluster.admin(0).await;
    admin.post("/api/v1/master/accounts", &json!({"accounts": [account]})).await.expect_status(200);
    let password = cluster.write("password.txt", PASSWORD);
    let rejects = cluster.folder().join("rejects.csv");
    let (mut world, mut covered) = (World { cluster, admin, random: Random(seed) }, BTreeSet::new());
    for round in 0..ROUNDS {
        for verb in VERBS {
            let (text, mut flags) = world.input(verb);
            if world.one_in(5) {
                write!(flags, " --username {REGIONAL} --password-file {password}").unwrap();
            }
            if ["regions", "stations", "accounts", "tallies"].contains(&verb) {
                write!(flags, " --rejects {}", rejects.display()).unwrap();
            }
            let file = world.cluster.write("input", &text);
            let words: Vec<&str> =
                ["import", verb, &file].into_iter().chain(flags.split_whitespace()).collect();
            let case = format!("seed {seed}, round {round}: {verb} {flags}\n{text}");
            let before = world.writes().await;
            let dry = world.cluster.rakit_json(&[&words[..], &["--dry-run"]].concat()).await;
            assert_eq!(world.writes().await, before, "the dry run stores nothing: {case}");
            let real = world.cluster.rakit_json(&words).await;
            assert_eq!(ending(&dry), ending(&real), "{case}");
            let has_stored = world.writes().await != before;
            let may_refuse_rows = verb == "tallies" || flags.contains("--partial");
            assert!(real.done() || !has_stored || (may_refuse_rows && real.code == 1), "{case}\n{real:?}");
            covered.extend(has_stored.then_some((verb, true)));
            covered.extend((!real.done()).then_some((verb, false)));
        }
        let form = "kode_tps,votes.1,votes.1-1,votes.1-2,votes.1-3,votes.2\n3101011001009,5,40,30,20,10\n";
        if round == ROUNDS / 2 {
            super::load(&world.cluster, "tallies", form, &["--contest", "pdpr-3101"]).await;
        }
        world.amend().await;
    }
    covered
}

#[tokio::test]
async fn dry_run_ends_as_the_import_for_generated_states_and_files() {
    // A further seed runs only while an importer has not both stored and refused a file.
    let mut missing: BTreeSet<_> = VERBS.into_iter().flat_map(|verb| [(verb, true), (verb, false)]).collect();
    for seed in [0x2024_0214, 0x2024_1127, 0x2029_0214] {
        missing = &missing - &check(seed).await;
        if missing.is_empty() {
            return;
        }
    }
    panic!("no case of these importers (with whether it stored): {missing:?}");
}

#[tokio::test]
async fn regions_that_add_stations_to_a_merged_village_are_refused_with_their_line() {
    let cluster = Cluster::single_with_register().await;
    let merge = ["regions", "merge", "3101011002", "--into", "3101011001", "--yes", "--reason", "uji"];
    cluster.rakit(&merge).await.expect_code(0);
    // The new stations fill two requests, and their villages are all in the first.
    let mut text = "kode,nama,tps_maks\n3101011002,WILAYAH 3101011002,41\n".to_owned();
    for village in 1..=10 {
        writeln!(text, "31010100{village:02},BARU,700").unwrap();
    }
    let stations = async || super::read(&cluster, "regions/0").await["stations"].take();
    for flags in [&["--dry-run"][..], &[]] {
        let refused = super::load(&cluster, "regions", &text, flags).await.expect_code(2);
        assert!(refused.stderr.contains("line 2") && refused.stderr.contains("3101011001"), "{refused:?}");
        assert_eq!(stations().await, 240);
    }
    for (flags, total) in [(&["--partial", "--dry-run"][..], 240), (&["--partial"], 7_240)] {
        let summary = super::load(&cluster, "regions", &text, flags).await.expect_code(1).json();
        assert_eq!((&summary["created"], &summary["refused"]), (&json!(7_010), &json!(1)), "{summary}");
        assert_eq!(stations().await, total);
    }
}

#[tokio::test]
async fn regions_and_stations_of_many_requests_are_all_stored_and_counted() {
    let cluster = Cluster::single_with_register().await;
    // The villages fill more than one request, and their stations three more.
    let mut text = "kode,nama,tps_maks\n310177,BARU,\n".to_owned();
    for village in 1..=6_000 {
        writeln!(text, "310177{village:04},BARU,3").unwrap();
    }
    let summary = super::load(&cluster, "regions", &text, &[]).await.expect_code(0).json();
    assert_eq!(summary["created"], 24_001, "{summary}");
    assert_eq!(super::read(&cluster, "regions/0").await["stations"], 18_240);
}

#[tokio::test]
async fn callers_own_account_is_checked_first_and_stored_last() {
    let cluster = Cluster::single_with_register().await;
    let admin = cluster.admin(0).await;
    let own = admin.get("/api/v1/me").await.json()["username"].as_str().unwrap().to_owned();
    let codes = cluster.folder().join("codes");
    let import = async |other: &str, more: &[&str]| {
        let text = format!("username,password,role,scope\n{own},{PASSWORD},auditor,0\nani,,{other},0\n");
        super::load(&cluster, "accounts", &text, &[&["--codes", codes.to_str().unwrap()], more].concat())
            .await
    };
    assert_eq!(import("super_admin", &["--dry-run"]).await.expect_code(0).json()["printed"], 1);
    assert!(!codes.exists());
    for flags in [&["--dry-run"][..], &[]] {
        let refused = import("officer", flags).await.expect_code(1);
        assert!(refused.stderr.contains("super admin"), "{refused:?}");
        assert_eq!(admin.get("/api/v1/accounts").await.json()["accounts"].as_array().unwrap().len(), 1);
    }
    let summary = import("super_admin", &[]).await.expect_code(0).json();
    assert_eq!([&summary["created"], &summary["changed"], &summary["printed"]], [1, 1, 1], "{summary}");
}

#[tokio::test]
async fn dry_run_refuses_a_path_that_it_cannot_decide() {
    let cluster = Cluster::single_with_register().await;
    let admin = cluster.admin(0).await;
    for path in ["/api/v1/accounts", "/api/v1/dry-runs", "", "a b"] {
        let body = json!({"path": path, "body": {"username": "ani", "role": "officer", "scope": "31"}});
        admin.post("/api/v1/dry-runs", &json!({"requests": [body]})).await.expect_status(400);
    }
}
