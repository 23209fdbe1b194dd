//! Drives Debian's `webkit2gtk-driver` through the W3C `WebDriver` protocol on a private display.
//!
//! Invariant: driver, browser and display stop on drop. Nothing is drawn on a real screen.

use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use reqwest::Client;
use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::{Value, json};
use tests::client::send;
use tests::program::require;
use tests::wait;
use tokio::io::{AsyncBufReadExt as _, BufReader};

/// The browser that comes with the engine.
const BROWSER: &str = "/usr/lib/x86_64-linux-gnu/webkit2gtk-4.1/MiniBrowser";
/// Longest wait for one command.
const PATIENCE: Duration = Duration::from_mins(1);

pub(super) struct WebKit {
    http: Client,
    session: String,
    /// The driver. It and its children form their own process group.
    driver: Child,
    _display: tokio::process::Child,
}

impl WebKit {
    /// Starts a display, the driver and a browser window of this size.
    pub(super) async fn start(http: Client, (width, height): (u32, u32)) -> Self {
        require(&["/usr/bin/WebKitWebDriver", "/usr/bin/Xvfb"]);
        let (display, number) = display((width, height)).await;
        let port = kit::ports::free(1).unwrap();
        let driver = Command::new("WebKitWebDriver")
            .args(["--host=127.0.0.1", &format!("--port={port}")])
            .env("DISPLAY", format!(":{number}"))
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("the driver starts");
        let mut window =
            Self { http, session: format!("http://127.0.0.1:{port}"), driver, _display: display };
        wait::until("the driver of WebKit", async || window.ask("GET", "/status", None).await.ok()).await;
        let wanted = json!({"capabilities": {"alwaysMatch": {"webkitgtk:browserOptions":
            {"binary": BROWSER, "args": ["--automation"]}}}});
        let session = window.call("POST", "/session", Some(wanted)).await;
        window.session =
            format!("{}/session/{}", window.session, session["sessionId"].as_str().expect("a session"));
        window.call("POST", "/window/rect", Some(json!({"width": width, "height": height}))).await;
        window
    }

    /// Goes to a page and waits until it is loaded.
    pub(super) async fn open(&self, address: &str) {
        self.call("POST", "/url", Some(json!({"url": address}))).await;
    }

    /// Runs a script and returns its result.
    pub(super) async fn value(&self, script: &str) -> Value {
        self.call("POST", "/execute/sync", Some(json!({"script": script, "args": []}))).await
    }

    async fn call(&self, method: &str, path: &str, body: Option<Value>) -> Value {
        self.ask(method, path, body).await.unwrap_or_else(|error| panic!("{method} {path}: {error}"))
    }

    async fn ask(&self, method: &str, path: &str, body: Option<Value>) -> Result<Value, String> {
        let method = method.parse().expect("a method");
        let mut request = self.http.request(method, format!("{}{path}", self.session)).timeout(PATIENCE);
        if let Some(body) = body {
            request = request.json(&body);
        }
        let answer = send(request).await?;
        if answer.status == 200 { Ok(answer.json()["value"].take()) } else { Err(answer.text) }
    }
}

impl Drop for WebKit {
    fn drop(&mut self) {
        if let Some(group) = i32::try_from(self.driver.id()).ok().and_then(Pid::from_raw) {
            // Ignore the error: the kill fails only if every process in the group has already exited.
            kill_process_group(group, Signal::KILL).ok();
        }
        drop(self.driver.wait());
    }
}

/// Starts a virtual display and returns it with its number.
async fn display((width, height): (u32, u32)) -> (tokio::process::Child, String) {
    let mut display = tokio::process::Command::new("Xvfb")
        .args(["-displayfd", "1", "-nolisten", "tcp", "-screen", "0", &format!("{width}x{height}x24")])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .expect("a display");
    let mut number = String::new();
    let printed = display.stdout.take().expect("its output");
    let mut printed = BufReader::new(printed);
    let read = tokio::time::timeout(PATIENCE, printed.read_line(&mut number));
    read.await.expect("the display is there in time").expect("its number");
    (display, number.trim().to_owned())
}
