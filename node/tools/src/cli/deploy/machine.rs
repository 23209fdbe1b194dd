//! Runs commands on a node's machine: directly on this one, and over SSH on others.
//!
//! Invariant: each word reaches the program as it is, and each command has a deadline.

use std::io::{Seek as _, Write as _};
use std::net::{SocketAddr, ToSocketAddrs as _, UdpSocket};
use std::process::{Command, Stdio};

use node_setup::failure::Failure;
use node_setup::text;

/// The deadline of a command, as `timeout(1)` reads it.
const COMMAND_MAX: &str = "30m";
/// The exit code of `ssh` itself.
const SSH_FAILED: i32 = 255;
/// A failed command's last lines that are shown.
const ERROR_LINES: usize = 3;

#[derive(Clone, Debug)]
pub(super) struct Machine {
    pub(super) host: String,
    pub(super) is_local: bool,
}

impl Machine {
    pub(super) fn new(host: &str) -> Self {
        let is_local = rustix::system::uname().nodename().to_bytes() == host.as_bytes()
            || (host, 9).to_socket_addrs().into_iter().flatten().any(is_own_address);
        Self { host: host.to_owned(), is_local }
    }

    /// `ssh` with these options, and without a remote command.
    pub(super) fn ssh(&self, options: &[&str]) -> Command {
        let mut ssh = Command::new("ssh");
        ssh.args(["-o", "ConnectTimeout=20", "-o", "ServerAliveInterval=15"]).args(options);
        ssh.arg(format!("root@{}", self.host));
        ssh
    }

    /// A command that runs these steps in turn, and stops at the first that fails.
    pub(super) fn command(&self, steps: &[&[&str]], deadline: &str) -> Command {
        // Quoting fails only for a word with a zero byte. Such a step must fail too.
        let quote =
            |words: &[&str]| shlex::try_join(words.iter().copied()).unwrap_or_else(|_| "false".into());
        let script = steps.iter().map(|words| quote(words)).collect::<Vec<_>>().join(" && ");
        let line = quote(&["timeout", deadline, "sh", "-c", &script]);
        let mut command = if self.is_local { Command::new("sh") } else { self.ssh(&[]) };
        if self.is_local {
            command.arg("-c");
        }
        command.arg(line);
        command
    }

    /// Returns the standard output of the steps, or the failure of one. The outer error is that of the connection.
    pub(super) fn attempt(
        &self,
        mut command: Command,
        input: Stdio,
    ) -> Result<Result<String, String>, Failure> {
        let host = &self.host;
        let output = command.stdin(input).output().map_err(|error| {
            Failure::failed(format!("{host}: {}: {error}", command.get_program().display()))
        })?;
        if output.status.success() {
            return Ok(Ok(String::from_utf8_lossy(&output.stdout).into_owned()));
        }
        let stderr = String::from_utf8_lossy(&output.stderr);
        let lines: Vec<&str> = stderr.lines().filter(|line| !line.trim().is_empty()).collect();
        let cause = lines[lines.len().saturating_sub(ERROR_LINES)..].join("; ");
        if !self.is_local && output.status.code() == Some(SSH_FAILED) {
            return Err(Failure::unavailable(text!(
                "`ssh root@{host}` gagal ({cause}); perbaiki, lalu ulangi. Jika mesinnya hilang, keluarkan simpulnya dahulu dengan `rakit node remove`",
                "`ssh root@{host}` fails ({cause}); repair it, and repeat. If the machine is lost, first remove its node with `rakit node remove`"
            )));
        }
        Ok(Err(if cause.is_empty() { output.status.to_string() } else { cause }))
    }

    /// Runs a command that may fail. See [`Self::attempt`].
    pub(super) fn try_run(&self, words: &[&str]) -> Result<Result<String, String>, Failure> {
        self.attempt(self.command(&[words], COMMAND_MAX), Stdio::null())
    }

    pub(super) fn succeeds(&self, words: &[&str]) -> Result<bool, Failure> {
        Ok(self.try_run(words)?.is_ok())
    }

    pub(super) fn run(&self, words: &[&str]) -> Result<String, Failure> {
        self.try_run(words)?.map_err(|cause| self.failure(words, &cause))
    }

    pub(super) fn failure(&self, words: &[&str], cause: &str) -> Failure {
        let (host, line) = (&self.host, words.join(" "));
        Failure::failed(text!(
            "{host}: `{line}` gagal ({cause}); perbaiki, lalu ulangi",
            "{host}: `{line}` failed ({cause}); repair it, and repeat"
        ))
    }

    pub(super) fn has(&self, path: &str) -> Result<bool, Failure> {
        self.succeeds(&["test", "-e", path])
    }

    /// The text of a file; `None` if it does not exist.
    pub(super) fn read(&self, path: &str) -> Result<Option<String>, Failure> {
        if self.has(path)? { self.run(&["cat", path]).map(Some) } else { Ok(None) }
    }

    /// Replaces a file durably. A crash leaves the old or the new content.
    pub(super) fn write(&self, path: &str, access: Access, text: &str) -> Result<(), Failure> {
        let buffer = || {
            let mut file = tempfile::tempfile()?;
            file.write_all(text.as_bytes())?;
            file.rewind().map(|()| file)
        };
        self.copy(path, access, buffer().map_err(|error| Failure::failed(error.to_string()))?.into())
    }

    /// Like [`Self::write`], with the content of an open file.
    pub(super) fn copy(&self, path: &str, access: Access, content: Stdio) -> Result<(), Failure> {
        let (mode, owner) = match access {
            Access::Everyone => ("644", "root"),
            Access::Node => ("600", "rakit"),
        };
        let partial = format!("{path}.partial");
        let steps: [&[&str]; 4] = [
            &["install", "-D", "--mode", mode, "--owner", owner, "/dev/null", &partial],
            &["dd", &format!("of={partial}"), "bs=1M", "conv=fsync", "status=none"],
            &["mv", &partial, path],
            &["sync", "--file-system", path],
        ];
        let written = self.attempt(self.command(&steps, COMMAND_MAX), content)?;
        written.map(drop).map_err(|cause| self.failure(&["install", path], &cause))
    }
}

/// Who may read a file.
#[derive(Clone, Copy, Debug)]
pub(super) enum Access {
    Everyone,
    Node,
}

/// Asks the routing table; no packet is sent.
fn is_own_address(address: SocketAddr) -> bool {
    let source = || {
        let socket = UdpSocket::bind(if address.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" })?;
        socket.connect(address)?;
        socket.local_addr()
    };
    address.ip().is_loopback() || source().is_ok_and(|source| source.ip() == address.ip())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_reach_the_program_unchanged_and_a_failed_step_ends_the_command() {
        let machine = Machine::new("127.0.0.1");
        let word = "a b'c\"$(false)`false`;*\n\\";
        assert_eq!(machine.run(&["printf", "%s", word]).unwrap(), word);
        let steps: [&[&str]; 2] = [&["sh", "-c", "echo cause >&2; false"], &["true"]];
        assert_eq!(
            machine.attempt(machine.command(&steps, "1m"), Stdio::null()).unwrap(),
            Err("cause".into())
        );
    }
}
