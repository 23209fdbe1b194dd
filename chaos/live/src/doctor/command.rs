//! Runs system programs with a deadline.

use std::io::Read as _;
use std::process::{Child, Command, Stdio};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, PidfdFlags, pidfd_open};

const DEADLINE_S: i64 = 10;

/// Runs a program and returns its output.
///
/// The error is one line: not installed, timed out, or the program's own message.
pub(crate) fn run(program: &str, arguments: &[&str]) -> Result<String, String> {
    run_command(Command::new(program).args(arguments))
}

pub(super) fn run_command(command: &mut Command) -> Result<String, String> {
    let (success, printed) = finish(command)?;
    if success { Ok(printed) } else { Err(failure(command, &printed)) }
}

/// Runs a program within the deadline. Returns whether it succeeded, and its output.
pub(super) fn finish(command: &mut Command) -> Result<(bool, String), String> {
    let program = command.get_program().to_string_lossy().into_owned();
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| format!("{program}: {error}"))?;
    if !ended_within(&child, DEADLINE_S)? {
        kill(&mut child);
        return Err(format!("{program}: timed out after {DEADLINE_S} s"));
    }
    let status = child.wait().map_err(|error| format!("{program}: {error}"))?;
    let mut printed = String::new();
    if let Some(mut stream) = child.stdout.take() {
        stream.read_to_string(&mut printed).map_err(|error| format!("{program}: {error}"))?;
    }
    if let Some(mut stream) = child.stderr.take() {
        stream.read_to_string(&mut printed).map_err(|error| format!("{program}: {error}"))?;
    }
    Ok((status.success(), printed))
}

/// Waits up to `deadline_s` seconds for a child to exit, and returns whether it did. Does not reap the child.
pub(super) fn ended_within(child: &Child, deadline_s: i64) -> Result<bool, String> {
    let handle =
        pidfd_open(Pid::from_child(child), PidfdFlags::empty()).map_err(|error| error.to_string())?;
    let mut waiting = [PollFd::new(&handle, PollFlags::IN)];
    let ready = poll(&mut waiting, Some(&Timespec { tv_sec: deadline_s, tv_nsec: 0 }));
    Ok(ready.map_err(|error| error.to_string())? > 0)
}

/// Kills and reaps a child.
pub(super) fn kill(child: &mut Child) {
    // `kill` and `wait` fail only if the child has already exited.
    drop(child.kill());
    drop(child.wait());
}

fn failure(command: &Command, printed: &str) -> String {
    let said = printed.lines().map(str::trim).find(|line| !line.is_empty()).unwrap_or("failed silently");
    format!("{}: {said}", command.get_program().to_string_lossy())
}

#[cfg(test)]
mod tests {
    use super::{finish, run};
    use std::process::Command;

    #[test]
    fn running_a_command_returns_stdout_or_error_message() {
        assert_eq!(run("echo", &["here"]).unwrap(), "here\n");
        assert!(run("sh", &["-c", "echo broken >&2; exit 3"]).unwrap_err().contains("broken"));
        assert!(run("no-such-program", &[]).unwrap_err().contains("no-such-program"));
        assert!(!finish(&mut Command::new("false")).unwrap().0);
    }
}
