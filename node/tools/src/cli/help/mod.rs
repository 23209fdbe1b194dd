//! Help texts in the language of the environment.
//!
//! Invariant: every help text is listed here once, in both languages. A test fails for a missing one.

mod amending;
mod asking;
mod operating;
mod overview;
mod proving;
mod sms;
mod upkeep;
mod words;

use clap::{Arg, ArgAction, Command};
use node_setup::messages::{Language, language};

/// Indonesian and English of each help text. Lookup is by the exact text of the doc comment, in either language.
const PAIRS: [&[(&str, &str)]; 7] = [
    words::PAIRS,
    operating::PAIRS,
    amending::PAIRS,
    asking::PAIRS,
    upkeep::PAIRS,
    proving::PAIRS,
    sms::PAIRS,
];

/// The text in the wanted language; `None` if it is not listed.
fn translated(text: &str, wanted: Language) -> Option<&'static str> {
    let (indonesian, english) =
        PAIRS.into_iter().flatten().find(|(indonesian, english)| *indonesian == text || *english == text)?;
    Some(match wanted {
        Language::Indonesian => indonesian,
        Language::English => english,
    })
}

/// The command with its help in the language of the environment.
pub(super) fn localised(command: Command) -> Command {
    overview::with_overview(into_language(command, language()), language())
}

fn into_language(command: Command, wanted: Language) -> Command {
    let about = command.get_about().map(ToString::to_string);
    let mut command = match about.as_deref().and_then(|about| translated(about, wanted)) {
        Some(about) => command.about(about),
        None => command,
    };
    let indonesian = wanted == Language::Indonesian;
    if indonesian {
        let version = command.get_version().is_some();
        command = command
            .help_template("{about-with-newline}\nPemakaian: {usage}\n\n{all-args}{after-help}")
            .subcommand_help_heading("Perintah")
            .disable_help_flag(true)
            .arg(own_flag("help", 'h', ArgAction::Help, "Menampilkan bantuan ini"));
        if version {
            let flag = own_flag("version", 'V', ArgAction::Version, "Menampilkan versi");
            command = command.disable_version_flag(true).propagate_version(false).arg(flag);
        }
    }
    command = command.mut_args(|argument| {
        let help = argument.get_help().map(ToString::to_string);
        let argument = match help.as_deref().and_then(|help| translated(help, wanted)) {
            Some(help) => argument.help(help),
            None => argument,
        };
        if indonesian {
            let heading = if argument.is_positional() { "Argumen" } else { "Pilihan" };
            return argument.help_heading(heading);
        }
        argument
    });
    command.mut_subcommands(|subcommand| into_language(subcommand, wanted))
}

/// Replaces one of clap's built-in flags, whose help is English only.
fn own_flag(name: &'static str, short: char, action: ArgAction, help: &'static str) -> Arg {
    Arg::new(name).short(short).long(name).action(action).help(help)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn texts(command: &Command, found: &mut Vec<String>) {
        found.extend(command.get_about().map(ToString::to_string));
        found.extend(command.get_arguments().filter_map(|argument| Some(argument.get_help()?.to_string())));
        for subcommand in command.get_subcommands().filter(|command| command.get_name() != "demo") {
            texts(subcommand, found);
        }
    }

    /// The checks of `Command::debug_assert` are compiled out in every profile of this project.
    fn check_options(command: &Command) {
        let ids: Vec<&str> = command.get_arguments().map(|argument| argument.get_id().as_str()).collect();
        let longs: Vec<&str> = command.get_arguments().filter_map(Arg::get_long).collect();
        for names in [&ids, &longs] {
            let distinct = std::collections::BTreeSet::from_iter(names);
            assert_eq!(distinct.len(), names.len(), "{}: {names:?}", command.get_name());
        }
        if longs.contains(&"endpoint") {
            let shared = [
                "cluster",
                "ops",
                "officer",
                "public",
                "ca",
                "certificate",
                "key",
                "username",
                "password-file",
            ];
            assert!(shared.iter().all(|long| longs.contains(long)), "{}: {longs:?}", command.get_name());
        }
        command.get_subcommands().for_each(check_options);
    }

    #[test]
    fn flags_are_unique_and_cluster_flags_are_shared() {
        check_options(&into_language(super::super::Cli::command(), Language::Indonesian));
    }

    #[test]
    fn every_help_text_has_a_translation() {
        let mut found = Vec::new();
        texts(&super::super::Cli::command(), &mut found);
        assert!(found.len() > 30);
        for text in found {
            assert!(translated(&text, Language::Indonesian).is_some(), "no translation of: {text}");
        }
    }
}
