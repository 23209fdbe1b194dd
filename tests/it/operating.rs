//! Operator tasks: safety checks, feature levels, support bundles, manuals, and the service manager protocol.
//!
//! `rakit-chaos live upgrades` tests whole rollouts; see [`super::scenarios`].

use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;
use std::time::Duration;

use futures_util::StreamExt as _;
use kit::command::CommandOutput;
use kit::country::{self, CONTEST};
use kit::form;
use kit::node::PASSWORD;
use rustix::process::Signal;
use serde_json::{Value, json};
use tests::client::{send, send_write};
use tests::cluster::Cluster;
use tests::files::text;
use tests::process;
use tests::program::{path_of, rakit, run, write_file};
use tests::{releases, wait};
use tokio::io::AsyncReadExt as _;
use tokio::net::UnixDatagram;
use tokio::process::Command;
use uuid::Uuid;

const UNHEALTHY: i32 = 3;
const PRECONDITION: i32 = 5;
/// Timeout for a notification, a line of output or the end of a process.
const PATIENCE: Duration = Duration::from_secs(30);

/// `rakit cluster check` lists the risks of stopping each node. Returns the risk codes for the node `id`.
fn codes(answer: &Value, id: u64) -> Vec<&str> {
    let nodes = answer["nodes"].as_array().unwrap();
    let node = nodes.iter().find(|node| node["id"] == id).unwrap();
    node["concerns"].as_array().unwrap().iter().map(|concern| concern["code"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn rollout_is_refused_if_a_restart_would_lose_the_majority() {
    let cluster = Cluster::with_slow_elections().await;
    for node in 0..3 {
        cluster.healthy(node, "/readyz").await;
    }
    let whole = cluster.rakit_json(&["cluster", "check"]).await.expect_code(0).json();
    assert!((1..=3).all(|id| codes(&whole, id).is_empty()), "{whole}");
    let leader = cluster.nodes()[cluster.leader().await].id;
    // Only one node is queried. The state of the others is unknown, which is not an error.
    let one = rakit(["status", "--json", "--ops", &cluster.nodes()[0].ops]).await.expect_code(0).json();
    assert_eq!(
        (&one["leader"], &one["alarms"], &one["nodes"][1]["asked"]),
        (&json!(leader), &json!([]), &json!(false))
    );
    let plan = cluster.rakit_json(&["rollout", "--plan", "--for", "settings"]).await.expect_code(0).json();
    assert_eq!((plan["order"].as_array().unwrap().len(), &plan["order"][2]), (3, &json!(leader)), "{plan}");

    let gone = (0..3).find(|node| cluster.nodes()[*node].id != leader).unwrap();
    let id = cluster.nodes()[gone].id;
    cluster.kill(gone).await;
    let broken = cluster.rakit_json(&["cluster", "check"]).await.expect_code(UNHEALTHY).json();
    assert!(codes(&broken, leader).contains(&"no-majority"), "{broken}");
    // Stopping a node that is already down is safe while the others are healthy.
    assert!(codes(&broken, id).is_empty(), "{broken}");
    let shown = cluster.rakit_json(&["status"]).await.expect_code(UNHEALTHY).json();
    assert!(shown["alarms"].as_array().unwrap().iter().any(|alarm| alarm["code"] == "silent"), "{shown}");

    let (begun, state) = (cluster.folder().join("begun"), cluster.folder().join("state.json"));
    let hook = format!("touch {}", begun.display());
    let words =
        ["rollout", "--apply", "--for", "settings", "--restart", &hook, "--settle", "0", "--patience", "1"];
    let ended =
        cluster.rakit_json(&[&words[..], &["--state", text(&state)]].concat()).await.expect_code(UNHEALTHY);
    assert!(ended.stderr.contains(&format!("node {id}")) && !begun.exists(), "{ended:?}");
}

async fn drained(cluster: &Cluster, node: usize) -> Option<bool> {
    let status = cluster.ops(node, "/api/v1/cluster").await?.json();
    status["nodes"].as_array()?.iter().find(|member| member["id"] == status["node"])?["draining"].as_bool()
}

/// Waits until a node is drained, and returns its index in `cluster.nodes()`.
async fn drained_node(cluster: &Cluster) -> usize {
    wait::until("a drained node", async || {
        for node in 0..3 {
            if drained(cluster, node).await == Some(true) {
                return Some(node);
            }
        }
        None
    })
    .await
}

#[tokio::test]
async fn drain_command_finds_the_target_node_among_several_ops_urls() {
    let cluster = Cluster::empty().await;
    cluster.all_ready().await;
    let id = cluster.nodes()[2].id.to_string();
    let all: Vec<&str> = cluster.nodes().iter().flat_map(|node| ["--ops", &node.ops]).collect();
    let ordered = async |verb, ops: &[&str]| rakit(["node", verb, &id].iter().chain(ops)).await;
    ordered("drain", &all).await.expect_code(0);
    assert_eq!(drained_node(&cluster).await, 2);
    let refused = ordered("resume", &all[..2]).await.expect_code(PRECONDITION);
    assert!(refused.stderr.contains(&format!("node {id}")), "{refused:?}");
    assert_eq!(drained(&cluster, 2).await, Some(true));
    ordered("resume", &all).await.expect_code(0);
    assert_eq!(drained(&cluster, 2).await, Some(false));
}

#[tokio::test]
async fn aborted_rollout_leaves_no_node_drained() {
    let cluster = Cluster::empty().await;
    cluster.all_ready().await;
    let (folder, begun) = (cluster.folder(), cluster.folder().join("begun"));
    let rollout = |settle: &str, state: &str| {
        let mut command = Command::new(path_of("rakit"));
        command.args(["rollout", "--apply", "--for", "settings", "--json", "--settle", settle, "--restart"]);
        command.arg(format!("touch {}", begun.display())).arg("--state").arg(folder.join(state));
        command.arg("--cluster").arg(cluster.file_path()).env("LANG", "en_US.UTF-8").stderr(Stdio::piped());
        command.kill_on_drop(true);
        command
    };
    // A rollout does not start if it cannot write its state file.
    run(&mut rollout("0", "nowhere/state.json")).await.expect_code(PRECONDITION);
    let ended = async |child: tokio::process::Child| {
        let output =
            tokio::time::timeout(PATIENCE, child.wait_with_output()).await.expect("it ends").unwrap();
        (output.status.code(), String::from_utf8(output.stderr).unwrap())
    };

    for signal in [Signal::INT, Signal::TERM] {
        let interrupted = rollout("3600", "state.json").spawn().unwrap();
        let node = drained_node(&cluster).await;
        // A second rollout is refused, because two at once could stop two nodes.
        let mut another = rollout("0", "state.json");
        let refused = run(another.args(["--patience", "1"])).await.expect_code(PRECONDITION);
        assert!(refused.stderr.contains("another rollout"), "{refused:?}");
        process::signal(i32::try_from(interrupted.id().unwrap()).unwrap(), signal);
        let (code, said) = ended(interrupted).await;
        assert!(code == Some(1) && said.contains("the same command goes on"), "{code:?}: {said}");
        assert_eq!(drained(&cluster, node).await, Some(false));
        let status = cluster.rakit(&["status", "--json"]).await;
        assert!(status.stdout.contains("\"conditions\""), "{status:?}");
        assert!(!status.stdout.contains("rollout-halted"), "{status:?}");
    }

    // `--settle 10` gives the test ten seconds between the drain of a node and its restart. The test kills another node
    // in that time.
    let endangered = rollout("10", "state.json").spawn().unwrap();
    let (node, leader) = (drained_node(&cluster).await, cluster.leader().await);
    let dies = (0..3).find(|other| ![node, leader].contains(other)).unwrap();
    cluster.kill(dies).await;
    let (code, said) = ended(endangered).await;
    assert!(
        code == Some(UNHEALTHY) && said.contains(&format!("node {}", cluster.nodes()[dies].id)),
        "{said}"
    );
    assert_eq!((drained(&cluster, node).await, begun.exists()), (Some(false), false));
}

#[tokio::test]
async fn moved_node_is_reached_at_its_new_address() {
    let mut cluster = Cluster::empty().await;
    let moved = (cluster.leader().await + 1) % 3;
    let node = cluster.nodes()[moved].clone();
    // While the node is down, its own ports would count as free.
    let address = format!("127.0.0.1:{}", kit::ports::free(1).unwrap());
    cluster.kill(moved).await;
    let settings = node.dir.join("rakit.toml");
    let text = std::fs::read_to_string(&settings).unwrap();
    write_file(&settings, &text.replace(&cluster.peer_address(moved), &address));
    cluster.start(moved);
    let words = ["node", "move", &node.id.to_string(), "--peer", &address];
    cluster.rakit_json(&words).await.expect_code(0);
    // The node becomes ready only if the leader reaches it at its new address.
    cluster.ready(moved).await;
    cluster.equal_state().await;
}

#[tokio::test]
async fn status_watch_repeats_until_ctrl_c() {
    let cluster = Cluster::single().await;
    let mut command = Command::new(path_of("rakit"));
    command.args(["status", "--watch", "--json", "--cluster"]).arg(cluster.file_path());
    let mut status = command.stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let (mut stdout, mut shown) = (status.stdout.take().unwrap(), Vec::new());
    let screens = |shown: &[u8]| {
        let read = serde_json::Deserializer::from_slice(shown).into_iter::<Value>();
        read.map_while(Result::ok).collect::<Vec<_>>()
    };
    while screens(&shown).len() < 2 {
        let read = tokio::time::timeout(PATIENCE, stdout.read_buf(&mut shown)).await;
        assert!(read.expect("another screen").unwrap() > 0, "it ended by itself");
    }
    assert!(screens(&shown).iter().all(|screen| screen["leader"] == cluster.nodes()[0].id));
    process::signal(i32::try_from(status.id().unwrap()).unwrap(), Signal::INT);
    assert!(tokio::time::timeout(PATIENCE, status.wait()).await.expect("it ends").unwrap().success());
}

#[tokio::test]
async fn logs_trace_a_form_by_its_idempotency_key() {
    let settings = [
        ("RAKIT_TELEMETRY_FILTER", "info,cluster=debug"),
        ("RAKIT_TELEMETRY_FORMAT", "json"),
        ("RAKIT_TIMERS_PROFILE", "wan"),
    ];
    let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    let cluster = Cluster::with_settings(&std::env::temp_dir(), 3, settings).await;
    cluster.load(&country::VILLAGES).await;
    let leader = cluster.leader().await;
    let other = (leader + 1) % 3;
    let (key, body) = (Uuid::new_v4(), form::body(&form::of_votes([30, 20, 10], 1)));
    let put = cluster.admin(other).await.put_request(&country::stations()[0], 0, key, &body);
    let stored = send_write(put).await.expect_status(201).json();
    let lines = |node: usize, said: &'static str| {
        let folder = &cluster.nodes()[node].dir;
        let logs = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        let logs = logs.filter(|path| path.extension().is_some_and(|extension| extension == "log"));
        let text: String = logs.map(|log| std::fs::read_to_string(log).unwrap_or_default()).collect();
        let lines = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        let key = key.simple().to_string();
        lines
            .map(|line| line["fields"].clone())
            .find(|fields| fields["key"] == key && fields["message"] == said)
    };
    let sent = wait::until("the hop in the log", async || lines(other, "forwarded to the leader")).await;
    assert_eq!(sent["leader"], cluster.nodes()[leader].id, "{sent}");
    let written = "entry committed and applied";
    let written = wait::until("the entry in the leader's log", async || lines(leader, written)).await;
    assert_eq!(written["index"], stored["receipt"]["index"], "{written}");
}

#[tokio::test]
async fn level_is_not_raised_unless_all_nodes_support_it() {
    let mut cluster = Cluster::empty_at(releases::newest().level).await;
    cluster.all_ready().await;
    let levels = cluster.rakit_json(&["level"]).await.expect_code(0).json();
    let active = levels["level"].as_u64().unwrap();
    assert_eq!(levels["members"].as_array().unwrap().len(), 3, "{levels}");
    assert!(
        levels["members"].as_array().unwrap().iter().all(|member| member["newest"] == levels["possible"])
    );
    // The feature level cannot be raised while a node is offline, even if that node supported the new level. The node
    // may come back running another release.
    let away = (cluster.leader().await + 1) % 3;
    cluster.kill(away).await;
    let refused = cluster.rakit_json(&["level", "raise", "--yes"]).await.expect_code(PRECONDITION);
    assert!(refused.stderr.contains(&format!("node {}", cluster.nodes()[away].id)), "{refused:?}");
    cluster.restart(away).await;
    let possible = levels["possible"].as_u64().unwrap();
    let raised = cluster.rakit_json(&["level", "raise", "--yes"]).await.expect_code(0).json();
    assert_eq!(raised["level"], active + 1, "{raised}");
    let raised = cluster.rakit_json(&["level", "raise", "--all", "--yes"]).await.expect_code(0).json();
    assert_eq!(raised["level"], possible, "{raised}");
    assert_eq!(
        cluster.rakit_json(&["level", "raise", "--yes"]).await.expect_code(0).json()["level"],
        possible
    );
    assert_eq!(cluster.rakit_json(&["level"]).await.expect_code(0).json()["level"], possible);

    // Fake the state file of a finished rollout. The release before that rollout does not support the current feature
    // level, so a rollback to that release must be refused.
    let (begun, state) = (cluster.folder().join("begun"), cluster.folder().join("state.json"));
    let before =
        json!({"run": "a", "release": "0.0.9", "oldest_level": 0, "newest_level": 0, "certificates": []});
    let ended = json!({
        "version": 1, "cluster": "a", "goal": {"release": "0.1.0"}, "before": {"1": before},
        "done": [1], "current": null, "addresses": {}, "finished": true,
    });
    write_file(&state, &ended.to_string());
    let hook = format!("touch {}", begun.display());
    let words = ["rollout", "--apply", "--release", "0.0.9", "--restart", &hook, "--state"];
    let refused = cluster.rakit_json(&[&words[..], &[text(&state)]].concat()).await.expect_code(PRECONDITION);
    assert!(refused.stderr.contains("no node was touched") && !begun.exists(), "{refused:?}");
}

#[tokio::test]
async fn debug_bundle_contains_no_secrets() {
    let cluster = Cluster::empty().await;
    let (bundle, settings) =
        (cluster.folder().join("bundle.tar.gz"), cluster.nodes()[0].dir.join("rakit.toml"));
    let journal = cluster.folder().join("journalctl");
    write_file(&journal, "#!/bin/sh\necho 'rendered anew account=budi'\necho \"asked for $1\"\n");
    std::fs::set_permissions(&journal, std::fs::Permissions::from_mode(0o755)).unwrap();
    let tools = format!("{}:{}", cluster.folder().display(), std::env::var("PATH").unwrap());
    let mut command = Command::new(path_of("rakit"));
    command.args(["debug", "bundle", "--json", "--out"]).arg(&bundle).arg("--config").arg(settings);
    command.arg("--cluster").arg(cluster.file_path()).env("PATH", tools).env("LANG", "en_US.UTF-8");
    let named = run(&mut command).await.expect_code(0).json();
    let unpacked = cluster.folder().join("unpacked");
    std::fs::create_dir(&unpacked).unwrap();
    let mut tar = Command::new("tar");
    tar.args(["-xzf", bundle.to_str().unwrap(), "-C", unpacked.to_str().unwrap()]);
    run(&mut tar).await.expect_code(0);
    let mut text = String::new();
    for entry in named["entries"].as_array().unwrap() {
        text.push_str(
            &std::fs::read_to_string(unpacked.join("rakit-bundle").join(entry.as_str().unwrap())).unwrap(),
        );
    }
    for part in ["rakit_raft_term", "[listeners.public]", "asked for --unit=rakit\nrendered anew"] {
        assert!(text.contains(part), "{part} is not in {text}");
    }
    for secret in [PASSWORD, "PRIVATE KEY", "argon2", "budi"] {
        assert!(!text.contains(secret), "{secret} is in the bundle");
    }

    let pages = cluster.folder().join("man");
    rakit(["man", pages.to_str().unwrap()]).await.expect_code(0);
    for page in ["rakit.1", "rakit-rollout.1", "rakit-level-raise.1"] {
        assert!(std::fs::read_to_string(pages.join(page)).unwrap().contains(".TH"), "{page}");
    }
    for shell in ["bash", "zsh", "fish"] {
        assert!(rakit(["completions", shell]).await.expect_code(0).stdout.contains("rollout"), "{shell}");
    }
}

/// Starts a node by socket activation, but passes it a file descriptor that is not a socket. `name` is the descriptor's
/// name in `LISTEN_FDNAMES`.
async fn passed(cluster: &Cluster, name: &str) -> CommandOutput {
    let mut command = Command::new("sh");
    command.args(["-c", "LISTEN_PID=$$ exec \"$@\" 3</dev/null", "sh"]).args(cluster.nodes()[0].command());
    run(command.env("LISTEN_FDS", "1").env("LISTEN_FDNAMES", name).env("LANG", "en_US.UTF-8")).await
}

#[tokio::test]
async fn startup_error_explains_an_unusable_inherited_socket() {
    let cluster = Cluster::single().await;
    let nameless = passed(&cluster, "elsewhere").await.expect_code(PRECONDITION);
    assert!(nameless.stderr.contains("FileDescriptorName"), "{nameless:?}");
    let unfit = passed(&cluster, "officer").await.expect_code(PRECONDITION);
    assert!(unfit.stderr.contains("officer") && unfit.stderr.contains("ListenStream"), "{unfit:?}");
}

async fn await_notification(socket: &UnixDatagram, word: &str) {
    let mut buffer = [0; 1_024];
    let heard = async {
        loop {
            let length = socket.recv(&mut buffer).await.unwrap();
            if String::from_utf8_lossy(&buffer[..length]).lines().any(|line| line == word) {
                return;
            }
        }
    };
    tokio::time::timeout(PATIENCE, heard).await.unwrap_or_else(|_| panic!("no notification: {word}"));
}

#[tokio::test]
async fn node_sends_sd_notify_messages_to_the_service_manager() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("notify");
    let socket = UnixDatagram::bind(&path).unwrap();
    let cluster = Cluster::alone(folder.path(), Vec::new()).await;
    cluster.kill(0).await;
    // Start the node as a service manager does, with its pid in `WATCHDOG_PID`.
    let mut command = Command::new("sh");
    command.args(["-c", "WATCHDOG_PID=$$ exec \"$@\"", "sh"]).args(cluster.nodes()[0].command());
    command.env("NOTIFY_SOCKET", &path).env("WATCHDOG_USEC", "400000").kill_on_drop(true);
    let mut node = command.spawn().unwrap();
    await_notification(&socket, "READY=1").await;
    for _ in 0..3 {
        await_notification(&socket, "WATCHDOG=1").await;
    }
    process::signal(i32::try_from(node.id().unwrap()).unwrap(), Signal::TERM);
    await_notification(&socket, "STOPPING=1").await;
    assert!(tokio::time::timeout(PATIENCE, node.wait()).await.expect("it ends").unwrap().success());
}

/// Number of public requests that a node has started to answer.
async fn requests(cluster: &Cluster, node: usize) -> Option<u64> {
    const NAME: &str = "rakit_http_requests_begun_total{listener=\"public\"} ";
    let metrics = cluster.ops(node, "/metrics").await?.text;
    metrics.lines().find_map(|line| line.strip_prefix(NAME)?.parse().ok())
}

#[tokio::test]
async fn long_polls_are_answered_at_shutdown() {
    let cluster = Cluster::with_register().await;
    let leader = cluster.leader().await;
    let node = (0..3).find(|node| *node != leader).unwrap();
    let public = &cluster.nodes()[node].public;
    let begun = requests(&cluster, node).await.unwrap();
    let events = format!("{public}/api/v1/events?contest={CONTEST}&region=0");
    let events = cluster.http().get(events).send().await.unwrap().bytes_stream();
    let waiting = format!("{public}/api/v1/changes?after=1000000000&wait_ms=30000");
    let waiting = tokio::spawn(send(cluster.http().get(waiting)));
    wait::until("both to be waiting", async || {
        requests(&cluster, node).await.filter(|requests| *requests >= begun + 2)
    })
    .await;
    process::signal(cluster.pid(node).unwrap(), Signal::TERM);
    // An abrupt stop would break both requests: the event stream would end in mid-chunk, and the long poll would get no
    // answer.
    let answer = waiting.await.unwrap().expect("an answer");
    assert_eq!((answer.status, answer.json()["changes"].as_array().unwrap().len()), (200, 0));
    let pieces: Vec<_> = events.collect().await;
    assert!(!pieces.is_empty() && pieces.iter().all(Result::is_ok), "{pieces:?}");
}
