//! Tests the files in `docs/deploy` that run nodes, and the commands in the operators' runbooks.
//!
//! Invariant: files and commands are used as shipped.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::time::Duration;

use kit::command::CommandOutput;
use tests::cluster::Cluster;
use tests::files::project;
use tests::program::{path_of, rakit, run, run_within, write_file};
use tests::wait;
use tokio::process::Command;

/// Total time that one test may spend running the commands of its runbook pages. The longest needs seven minutes, and
/// twice that on a slow machine. Nextest kills a test after twenty.
const PAGES_PATIENCE: Duration = Duration::from_mins(19);

/// Finds a program. Searches the folder that `.ci/setup long` installs into first, then `PATH`.
fn program(name: &str) -> PathBuf {
    let home = std::env::var_os("HOME").map(|home| PathBuf::from(home).join(".cache/rakit/deploying/bin"));
    let everywhere = std::env::var_os("PATH").unwrap_or_default();
    let mut found =
        home.into_iter().chain(std::env::split_paths(&everywhere)).map(|folder| folder.join(name));
    found.find(|program| program.exists()).unwrap_or_else(|| panic!("{name} is missing: run `make setup`"))
}

#[tokio::test]
#[ignore = "needs systemd"]
async fn systemd_units_are_valid_and_confine_the_node() {
    run(&mut Command::new(project("docs/deploy/systemd/check"))).await.expect_well();
}

/// The project's files that have this extension, or whose `#!` line names one of the interpreters.
async fn scripts(extension: &str, interpreters: &[&str]) -> Vec<PathBuf> {
    let mut git = Command::new("git");
    git.args(["ls-files", "--cached", "--others", "--exclude-standard", "-z"]).current_dir(project("."));
    let listing = run(&mut git).await.expect_code(0).stdout;
    let is_script = |file: &PathBuf| {
        // Git also lists pictures, and files that are deleted.
        let Ok(text) = std::fs::read_to_string(file) else { return false };
        let shebang = text.lines().next().and_then(|line| line.strip_prefix("#!")).unwrap_or_default();
        file.extension().is_some_and(|found| found == extension)
            || shebang.split(['/', ' ']).any(|word| interpreters.contains(&word))
    };
    let scripts: Vec<PathBuf> = listing.split_terminator('\0').map(project).filter(is_script).collect();
    assert!(!scripts.is_empty(), "no script for {interpreters:?}");
    scripts
}

#[tokio::test]
#[ignore = "needs linters"]
async fn scripts_pass_their_linters() {
    let shell = scripts("sh", &["sh", "bash", "dash"]).await;
    run(Command::new(program("shellcheck")).args(shell)).await.expect_code(0);
    let python = scripts("py", &["python", "python3"]).await;
    run(Command::new(program("pyflakes3")).args(python)).await.expect_code(0);
}

#[tokio::test]
#[ignore = "needs root and nftables"]
async fn nftables_connection_limit_rules_are_valid() {
    let mut check = Command::new("unshare");
    check.args(["--net", "nft", "--check", "--file"]).arg(project("docs/deploy/lines.nft"));
    run(&mut check).await.expect_code(0);
}

#[tokio::test]
#[ignore = "needs linters"]
async fn deployment_files_pass_linters() {
    let checks: [(&str, &[&str], &[&str]); 5] = [
        ("actionlint", &[], &[".github/workflows/ci.yml"]),
        ("hadolint", &[], &["docs/deploy/container/Dockerfile"]),
        (
            "check-jsonschema",
            &["--builtin-schema", "vendor.compose-spec"],
            &["docs/deploy/container/compose.yaml"],
        ),
        (
            "kubernetes-validate",
            &["--strict"],
            &["docs/deploy/kubernetes/rakit.yaml", "docs/deploy/kubernetes/scanner.yaml"],
        ),
        (
            "ansible-playbook",
            &["--syntax-check"],
            &["docs/deploy/ansible/install.yml", "docs/deploy/ansible/rollout.yml"],
        ),
    ];
    for (name, words, files) in checks {
        let mut command = Command::new(program(name));
        command.args(words).args(files.iter().map(|file| project(file)));
        if name == "ansible-playbook" {
            command.arg("--inventory").arg(project("docs/deploy/ansible/inventory.example.yml"));
        }
        // Ansible requires a UTF-8 locale.
        run(command.env("LC_ALL", "C.UTF-8")).await.expect_code(0);
    }
}

/// Builds the image from the existing binary. A full container build would compile RocksDB again.
#[tokio::test]
#[ignore = "needs Docker"]
async fn container_image_builds_and_runs() {
    if run(Command::new("sh").args(["-c", "docker info"])).await.code != 0 {
        assert!(!kit::servers_are_required(), "Docker is missing, or its engine does not run");
        eprintln!("SKIPPED: no container engine runs here: the image of docs/deploy/container is not built");
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let mut strip = Command::new("strip");
    run(strip.arg("-o").arg(folder.path().join("rakit")).arg(path_of("rakit"))).await.expect_code(0);
    let mut build = Command::new("docker");
    build.args(["buildx", "build", "--load", "--tag", "rakit:test", "--build-context"]);
    build.arg(format!("build={}", folder.path().display()));
    build.arg("--file").arg(project("docs/deploy/container/Dockerfile")).arg(project("."));
    run(&mut build).await.expect_code(0);
    let mut version = Command::new("docker");
    let printed = run(version.args(["run", "--rm", "rakit:test", "--version"])).await.expect_code(0);
    assert!(printed.stdout.starts_with("rakit "), "{printed:?}");
}

/// Saves a terminal screenshot of a command's output, if screenshots are enabled.
async fn pictured(name: &str, command: &str, printed: &str) {
    let Some(folder) = std::env::var_os("RAKIT_SCREENSHOTS").map(PathBuf::from) else { return };
    std::fs::create_dir_all(&folder).unwrap();
    let text = format!("$ {command}\n{}", printed.trim_end());
    let (columns, lines) =
        (text.lines().map(|line| line.chars().count()).max().unwrap(), text.lines().count());
    let escaped = text.replace('&', "&amp;").replace('<', "&lt;");
    let page = tempfile::Builder::new().suffix(".html").tempfile().unwrap();
    write_file(
        page.path(),
        &format!(
            "<!doctype html><meta charset=utf-8><body style='margin:0;background:#16181b;color:#e6e6e6'>\
             <pre style='margin:16px;font:14px/16px DejaVu Sans Mono,monospace'>{escaped}</pre>"
        ),
    );
    let mut browser = Command::new("chromium-headless-shell");
    browser.args(["--no-sandbox", "--hide-scrollbars", "--force-device-scale-factor=2"]);
    browser.arg(format!("--window-size={},{}", columns * 9 + 32, lines * 16 + 32));
    browser.arg(format!("--screenshot={}", folder.join(name).display()));
    run(browser.arg(page.path())).await.expect_code(0);
    assert!(folder.join(name).exists(), "no picture {name}");
}

/// Runs a container's health check.
async fn probed(path: &str, port: &str) -> CommandOutput {
    run(Command::new(project("docs/deploy/container/probe")).args([path, port])).await
}

#[tokio::test]
async fn container_probe_checks_a_running_node() {
    let cluster = Cluster::empty().await;
    let node = (cluster.leader().await + 1) % 3;
    let ops = &cluster.nodes()[node].ops;
    let port = ops.rsplit(':').next().unwrap().trim_end_matches('/');
    for path in ["/livez", "/readyz", "/readyz/public", "/readyz/officer"] {
        wait::until(path, async || (probed(path, port).await.code == 0).then_some(())).await;
    }
    let status = wait::until("a cluster without an alarm", async || {
        Some(cluster.rakit(&["status"]).await).filter(CommandOutput::done)
    })
    .await;
    pictured("terminal-status.png", "rakit status", &status.stdout).await;
    let id = cluster.nodes()[node].id.to_string();
    rakit(["node", "drain", &id, "--ops", ops]).await.expect_code(0);
    let draining = probed("/readyz", port).await.expect_code(1);
    assert!(draining.stdout.contains("[-]draining"), "{draining:?}");
    let nowhere = kit::ports::free(1).unwrap().to_string();
    probed("/livez", &nowhere).await.expect_code(1);
}

/// Runs the commands of these runbook pages on isolated hosts.
async fn typed(pages: &str) {
    typed_on("desk", pages, &[]).await;
}

/// Runs the parts of `docs/start/first-election.md`. A part's first character can name another page: a dot the tests'
/// `election.md`, an exclamation mark their `machines.md`, a plus `next-election.md`, and an at sign `public-name.md`.
async fn first_election(parts: &str) {
    typed_on("node-1", &election_pages(parts), &[]).await;
}

fn election_pages(parts: &str) -> String {
    let page = |part: &str| match part.split_at(1) {
        (".", own) => format!("election.{own}"),
        ("!", own) => format!("machines.{own}"),
        ("@", name) => format!("public-name.{name}"),
        ("+", "") => "next-election".to_owned(),
        ("+", next) => format!("next-election.{next}"),
        _ => format!("first-election.{part}"),
    };
    let pages: Vec<String> = parts.split(' ').map(page).collect();
    format!("election-hosts,first-election,{}", pages.join(","))
}

#[expect(clippy::print_stdout, reason = "the pages report what they measured")]
async fn typed_on(seat: &str, pages: &str, options: &[&OsStr]) {
    let mut newcomer = Command::new(project("tests/newcomer/run"));
    newcomer.arg("--rakit").arg(path_of("rakit")).args(["--seat", seat, "--pages", pages]).args(options);
    println!("{}", run_within(PAGES_PATIENCE, &mut newcomer).await.expect_well().stdout);
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_first_cluster_and_election_day() {
    typed("install,forms,units,certificates,election-day,power-cut,https").await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_a_first_election_that_grows_to_three_machines() {
    first_election(
        "one deploy .office setup .rehearsal ready .week .opened keys .count close .archived grow .named .failover",
    )
    .await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_a_first_election_its_re_vote_and_the_next_election() {
    first_election(
        "three .named deploy .office setup .rehearsal .week ready .opened keys .count close .archived \
         .decided + +revote .practised .week .revoted +archive +next .week .finished",
    )
    .await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_a_destroyed_election_on_three_machines() {
    first_election(
        "three .named deploy .office setup .rehearsal .week .opened .count !destroyed restore !back",
    )
    .await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_a_destroyed_election_on_one_machine() {
    first_election(
        "!alone one deploy .office setup .rehearsal .week .opened .count !destroyed !restored-alone !back",
    )
    .await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_machines_that_are_killed_frozen_cut_off_and_silent() {
    first_election("three .named deploy !installed setup !faults !floating").await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_an_upgrade_under_load_and_for_renewals() {
    first_election("three .named !busy deploy !installed setup !loaded upgrade !upgraded !renewed !wiped")
        .await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_the_move_from_caddy_a_lost_machine_and_a_restore() {
    after_caddy("!previous !proxied @caddy !moved !lost replace !restored").await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_the_move_and_the_upgrade_of_one_machine() {
    after_caddy("!alone !previous @caddy !interrupted !moved !restarted").await;
}

/// Like [`first_election`], with the package of the release that installed Caddy.
async fn after_caddy(parts: &str) {
    let previous = tests::releases::newest_below(11).program();
    typed_on("node-1", &election_pages(parts), &["--previous".as_ref(), previous.as_ref()]).await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_cluster_maintenance() {
    typed("install,forms,lost-node,edges,backup,upgrade,restore").await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_without_the_package() {
    typed("install,forms,unpackaged,install.archive,upgrade.archive").await;
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn package_installs_and_uninstalls_without_losing_data() {
    let mut package = Command::new(project("tests/newcomer/package"));
    package.arg("--rakit").arg(path_of("rakit"));
    run_within(PAGES_PATIENCE, &mut package).await.expect_well();
}

#[tokio::test]
#[ignore = "needs root and systemd"]
async fn runbooks_work_for_a_lost_majority() {
    typed("install,forms,lost-majority").await;
}

#[test]
fn memory_budgets_add_up_to_less_than_the_units_limit() {
    let read = |file: &str| std::fs::read_to_string(project(file)).unwrap();
    let page = read("docs/start/limits.md");
    let section = page.split("\n## ").find(|section| section.starts_with("Memory")).unwrap();
    let figure = |row: &str| row.split('|').nth(2)?.replace([',', '*', ' '], "").parse::<u64>().ok();
    let mut budgets_mib: Vec<u64> = section.lines().filter_map(figure).collect();
    let total_mib = budgets_mib.pop().unwrap();
    assert_eq!(budgets_mib.iter().sum::<u64>(), total_mib);
    let unit = read("docs/deploy/systemd/rakit.service");
    let limit = unit.lines().find_map(|line| line.strip_prefix("MemoryMax=")?.strip_suffix('G')).unwrap();
    assert!(total_mib < limit.parse::<u64>().unwrap() * 1_024);
}
