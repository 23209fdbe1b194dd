//! `rakit contests`, `count`, `stations`, `regions` and `rehearsal`: changes of stored master data.

pub mod contests;
pub mod count;
mod disqualify;
pub mod places;
pub mod rehearsal;

use std::time::Duration;

use api_contract::dto::amendments::AmendmentEntry;
use clap::Args;
use node_client::client::Client;
use node_client::connection::Connection;
use node_client::output::Output;
use node_import::amend::Amender;
use node_setup::failure::Failure;

use super::import::{Report, parse_reason};

/// The command gives up when no node has answered for this long.
const PATIENCE: Duration = Duration::from_mins(2);

#[derive(Debug, Args)]
pub(super) struct AmendmentArguments {
    /// The reason; it is kept in the audit log and shown to the public
    /// | Alasannya; disimpan dalam catatan audit dan ditampilkan kepada publik
    #[arg(long, value_name = "TEXT", value_parser = parse_reason)]
    reason: String,
    #[command(flatten)]
    connection: Connection,
}

impl AmendmentArguments {
    fn client(&self) -> Result<Client, Failure> {
        self.connection.officer_for_master_data(PATIENCE)
    }

    /// Sends one amendment and prints whether it changed anything.
    async fn amend(&self, amendment: AmendmentEntry, output: &Output) -> Result<(), Failure> {
        let client = self.client()?;
        let defined = Amender::new(&client, &self.reason).apply(amendment, None, output).await?;
        Report::of(&defined, Vec::new(), false).print(output);
        Ok(())
    }
}
