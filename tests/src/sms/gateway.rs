//! A running `rakit sms`.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use rustix::process::Signal;
use serde_json::json;
use tokio::process::{Child, Command};

use super::{PASSWORD, USERNAME};
use crate::client;
use crate::cluster::Cluster;
use crate::program::{path_of, write_file};
use crate::{process, wait};

pub const TOKEN: &str = "token-of-the-provider";

/// A running SMS gateway, killed on drop. A gateway started later for the same cluster reuses this gateway's directory.
pub struct Gateway {
    child: Child,
    log: PathBuf,
    /// The URL to which an SMS provider posts messages.
    pub url: String,
}

impl Gateway {
    pub fn command(cluster: &Cluster, username: &str, password: &str, flags: &[&str]) -> Command {
        let mut command = kit::command::rakit(Path::new("setpriv"), ["--pdeathsig", "KILL", "--"]);
        command.arg(path_of("rakit")).args(["sms", "--username", username]);
        command.args(if flags.contains(&"--listen") { &[][..] } else { &["--listen", "127.0.0.1:0"] });
        command.arg("--dir").arg(cluster.folder().join("gateway")).arg("--ca").arg(cluster.authority_path());
        for (name, secret) in [("password", password), ("token", TOKEN)] {
            let file = cluster.folder().join(format!("gateway.{name}"));
            write_file(&file, secret);
            command.arg(format!("--{name}-file")).arg(file);
        }
        command.args(cluster.nodes().iter().flat_map(|node| ["--officer", &node.officer])).args(flags);
        command
    }

    /// Starts the gateway and waits until it is ready. To connect it to a modem, pass [`super::Modem::flags`].
    pub async fn start(cluster: &Cluster, flags: &[&str]) -> Self {
        let (output, log) = (cluster.folder().join("gateway.out"), cluster.folder().join("gateway.log"));
        let mut command = Self::command(cluster, USERNAME, PASSWORD, flags);
        command.stdout(File::create(&output).unwrap());
        command.stderr(File::options().create(true).append(true).open(&log).unwrap());
        let mut child = command.spawn().expect("the gateway starts");
        let url = wait::until("the gateway's ready line", async || {
            assert_eq!(child.try_wait().unwrap(), None, "the gateway has ended");
            let text = fs::read_to_string(&output).ok()?;
            let (line, _) = text.strip_prefix("ready")?.split_once('\n')?;
            Some(format!("http://{}/sms", line.rsplit(' ').next()?))
        })
        .await;
        Self { child, log, url }
    }

    /// Posts an SMS as JSON. Returns the gateway's reply text, if the response has one.
    pub async fn post(&self, id: &str, from: &str, text: &str) -> Option<String> {
        let request = client::trusting(&[]).post(&self.url).bearer_auth(TOKEN);
        let response = client::send(request.json(&json!({"id": id, "from": from, "text": text}))).await;
        response.expect("a response").expect_status(200).json()["answer"].as_str().map(str::to_owned)
    }

    /// Everything that this gateway process and the cluster's earlier gateway processes wrote to standard error.
    pub fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap()
    }

    /// Sends the gateway a signal, waits until it exits, and returns its exit code.
    pub async fn end(mut self, signal: Signal) -> Option<i32> {
        process::signal(self.child.id().expect("it runs").try_into().unwrap(), signal);
        wait::until("the gateway's end", async || self.child.try_wait().unwrap()).await.code()
    }
}
