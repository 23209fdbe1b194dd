//! Aliases that map familiar etcd and Consul commands to their Rakit equivalents, and the program `rakit-deploy`.

use std::ffi::OsString;
use std::path::Path;

/// Pairs of alias and replacement. The first alias that matches the start of the command line wins.
const ALIASES: [(&str, &str); 16] = [
    ("member add", "node invite"),
    ("member update", "node move"),
    ("member", "node"),
    ("members", "node list"),
    ("operator raft list-peers", "node list"),
    ("move-leader", "node transfer"),
    ("endpoint health", "health"),
    ("endpoint status", "status"),
    ("endpoint hashkv", "state-hash --all"),
    ("info", "status"),
    ("snapshot save", "backup"),
    ("snapshot status", "backup verify"),
    ("snapshot inspect", "backup verify"),
    ("snapshot restore", "restore"),
    ("validate", "config check"),
    ("version", "--version"),
];

/// The command line with its alias replaced.
pub(super) fn expand(arguments: impl IntoIterator<Item = OsString>) -> Vec<OsString> {
    let mut arguments: Vec<OsString> = arguments.into_iter().collect();
    if arguments.first().is_some_and(|program| Path::new(program).ends_with("rakit-deploy")) {
        arguments.splice(..1, ["rakit", "deploy"].map(OsString::from));
    }
    let first = arguments.iter().skip(1).take_while(|argument| *argument == "--json").count() + 1;
    for (alias, command) in ALIASES {
        let words = first..first + alias.split(' ').count();
        if arguments.get(words.clone()).is_some_and(|typed| typed.iter().eq(alias.split(' '))) {
            arguments.splice(words, command.split(' ').map(OsString::from));
            break;
        }
    }
    arguments
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;
    use clap::error::ErrorKind;

    use super::*;

    fn line(typed: &str) -> Vec<OsString> {
        typed.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn every_alias_leads_to_a_command() {
        for (alias, _) in ALIASES {
            let parsed = super::super::Cli::command()
                .try_get_matches_from(expand(line(&format!("rakit {alias} --help"))));
            assert!(
                matches!(parsed.unwrap_err().kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion),
                "{alias}"
            );
        }
        assert_eq!(expand(line("rakit --json member list --ops x")), line("rakit --json node list --ops x"));
        assert_eq!(expand(line("rakit backup members")), line("rakit backup members"));
        assert_eq!(expand(line("sbin/rakit-deploy info a.deb")), line("rakit deploy info a.deb"));
    }
}
