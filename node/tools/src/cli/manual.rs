//! `rakit completions` and `rakit man`: shell completions and manual pages, generated from the same definition as the
//! help.

use std::io::Write as _;
use std::path::{Path, PathBuf};

use clap::{Args, Command};
use clap_complete::Shell;
use node_client::download::write_failure;
use node_client::output::Output;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;

#[derive(Debug, Args)]
pub struct CompletionsArguments {
    /// The shell
    /// | Jenis shell
    #[arg(value_name = "SHELL", value_enum)]
    shell: Shell,
}

#[derive(Debug, Args)]
pub struct ManArguments {
    /// Directory for the pages; created if missing
    /// | Direktori untuk halaman; dibuat bila belum ada
    #[arg(value_name = "DIR")]
    dir: PathBuf,
}

pub fn completions(arguments: &CompletionsArguments, mut command: Command) -> Result<(), Failure> {
    let mut written = Vec::new();
    clap_complete::generate(arguments.shell, &mut command, "rakit", &mut written);
    // A closed standard output is not an error.
    drop(std::io::stdout().write_all(&written));
    Ok(())
}

/// Writes a manual page for each subcommand.
pub fn man(arguments: &ManArguments, command: Command, output: &Output) -> Result<(), Failure> {
    let directory = &arguments.dir;
    let shown = directory.display();
    let failed = |error| write_failure(directory, &error);
    std::fs::create_dir_all(directory).map_err(failed)?;
    // Build the command first. Only then do subcommands have all their flags, including the global ones.
    let mut command = command;
    command.build();
    let count = pages(&command, "rakit", directory).map_err(failed)?;
    output.answer(&serde_json::json!({"pages": count}), || {
        text!("{count} halaman ditulis ke {shown}", "{count} pages written to {shown}")
    });
    Ok(())
}

fn pages(command: &Command, name: &str, directory: &Path) -> std::io::Result<usize> {
    let mut page = Vec::new();
    clap_mangen::Man::new(command.clone()).title(name).render(&mut page)?;
    durable::write(&directory.join(format!("{name}.1")), &page, Access::Everyone)?;
    let mut count: usize = 1;
    for verb in command.get_subcommands().filter(|verb| !verb.is_hide_set()) {
        count += pages(verb, &format!("{name}-{}", verb.get_name()), directory)?;
    }
    Ok(count)
}
