//! The command groups shown by `rakit --help`, and usage examples for the subcommands that change a cluster.

use std::fmt::Write as _;

use clap::Command;
use node_setup::messages::Language;

/// The groups of subcommands in the help text: Indonesian heading, English heading, subcommand names.
const GROUPS: [(&str, &str, &str); 8] = [
    ("Mulai di sini", "Start here", "demo init deploy serve setup"),
    (
        "Memuat dan mengubah data",
        "Load and amend data",
        "import organiser accounts rehearsal count contests stations regions",
    ),
    ("Memantau klaster", "Watch a cluster", "ready status health cluster state-hash log debug bench"),
    ("Mengubah klaster", "Change a cluster", "node join rollout level ca config"),
    ("Cadangan dan pemulihan", "Back up and recover", "backup restore recover fsck attachments"),
    ("Menerbitkan dan membuktikan", "Publish and prove", "publish export verify witness witnesses"),
    ("Gerbang", "Gateways", "sms"),
    ("Bantuan shell", "Shell support", "completions man"),
];

/// Each example appears in the help of its subcommand and of the parent commands.
const EXAMPLES: &[&str] = &[
    "demo --faults",
    "demo --ballots 5 --dir /tmp/pemilu",
    "init --cluster-dir cluster --name pemilu --nodes 3 --host n1 --host n2 --host n3",
    "init --cluster-dir pemilu --domain hasil.example --host n1",
    "deploy pemilu rakit.deb",
    "deploy pemilu rakit.deb n2 n3",
    "setup --region 'Kota Padang Panjang' --candidates calon.csv --stations tps.csv --poll-day 2029-06-27",
    "join --invitation invitation.json --config rakit.toml --host n4",
    "node invite --ca-dir cluster/ca --out invitation.json",
    "node promote 4",
    "node replace 2 4",
    "node remove 4",
    "node transfer 2",
    "node drain 2",
    "node resume 2",
    "level raise",
    "rollout --plan",
    "rollout --apply --restart 'ssh $RAKIT_HOST systemctl restart rakit'",
    "rollout --apply --for settings --restart 'ssh $RAKIT_HOST systemctl restart rakit'",
    "rollout --back --restart 'ssh $RAKIT_HOST ./install-rakit $RAKIT_RELEASE'",
    "import regions wilayah.csv",
    "import contests pemilihan.json",
    "import accounts akun.csv --codes kode",
    "import tallies suara.csv --contest ppwp --dry-run",
    "organiser --organiser 'KPU Kota Padang Panjang' --logo logo.png --contact '0752 123456'",
    "organiser --officer-term saksi --helpdesk 'koordinator saksi'",
    "accounts reset kpps-3175091001087",
    "rehearsal begin --reason 'Simulasi nasional'",
    "rehearsal end --reason 'Simulasi selesai'",
    "contests retire pdpr-3201 --reason 'Putusan MK'",
    "stations withdraw 3175091001087 --reason 'TPS tidak dibuka'",
    "regions merge 3175091001 --into 3175091002 --reason 'Penggabungan kelurahan'",
    "witnesses remove redaksi",
    "backup /var/backups/rakit",
    "restore /var/backups/rakit --cluster-dir cluster --host n1 --host n2 --host n3",
    "recover plan /var/lib/rakit",
];

/// Lists the subcommands by group, and adds the examples. Call it after the help texts are localised.
pub(super) fn with_overview(command: Command, language: Language) -> Command {
    let pick = |indonesian, english| if language == Language::Indonesian { indonesian } else { english };
    let mut template = format!("{{about-with-newline}}\n{}: {{usage}}\n", pick("Pemakaian", "Usage"));
    for (indonesian, english, verbs) in GROUPS {
        let verbs = verbs.split(' ').filter_map(|verb| command.find_subcommand(verb));
        template = verbs.fold(format!("{template}\n{}:\n", pick(indonesian, english)), |mut text, verb| {
            let about = verb.get_about().map(ToString::to_string).unwrap_or_default();
            // Writing to a string cannot fail.
            let _written = writeln!(text, "  {:<12} {about}", verb.get_name());
            text
        });
    }
    let more =
        pick("Pilihan dan contoh: rakit PERINTAH --help", "Options and examples: rakit COMMAND --help");
    let command = command.help_template(format!(
        "{template}\n{}:\n{{options}}{{after-help}}\n\n{more}\n",
        pick("Pilihan", "Options")
    ));
    command.mut_subcommands(|verb| with_examples(verb, "", pick("Contoh", "Examples")))
}

fn with_examples(verb: Command, above: &str, heading: &str) -> Command {
    let path = format!("{above}{} ", verb.get_name());
    let own = EXAMPLES.iter().filter(|example| format!("{example} ").starts_with(&path));
    let lines: Vec<String> = own.map(|example| format!("  rakit {example}")).collect();
    let verb = verb.mut_subcommands(|below| with_examples(below, &path, heading));
    if lines.is_empty() { verb } else { verb.after_help(format!("{heading}:\n{}", lines.join("\n"))) }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn every_command_is_in_exactly_one_help_group() {
        let (command, mut grouped) =
            (Cli::command(), GROUPS.iter().flat_map(|group| group.2.split(' ')).collect::<Vec<_>>());
        let mut verbs: Vec<&str> = command.get_subcommands().map(Command::get_name).collect();
        verbs.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, verbs);
    }

    #[test]
    fn every_example_is_a_valid_command_line() {
        let is_wrong =
            |example: &&str| {
                let quoted = example.split('\'').enumerate();
                let words = quoted.flat_map(|(place, part)| {
                    if place % 2 == 0 { part.split_whitespace().collect() } else { vec![part] }
                });
                Cli::command().try_get_matches_from(["rakit"].into_iter().chain(words)).is_err()
            };
        assert_eq!(EXAMPLES.iter().copied().filter(is_wrong).collect::<Vec<_>>(), [""; 0]);
    }
}
