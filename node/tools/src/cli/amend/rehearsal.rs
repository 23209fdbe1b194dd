//! `rakit rehearsal`.

use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::status::Status;
use clap::Subcommand;
use node_client::operator::block_on;
use node_client::output::{Output, progress};
use node_import::amend::Amender;
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;

use super::AmendmentArguments;

/// Number of `EndRehearsal` amendments sent per request. Each removes up to 500 forms.
const STEPS_AT_ONCE: usize = 2;

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum Verb {
    /// Begin a rehearsal, before the poll day and the first form
    /// | Memulai latihan, sebelum hari pemungutan suara dan formulir pertama
    Begin(AmendmentArguments),
    /// Remove the practice forms now; the poll day does that by itself
    /// | Menghapus formulir latihan sekarang; hari pemungutan suara melakukannya sendiri
    End {
        /// Do not ask for confirmation
        /// | Tidak meminta konfirmasi
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        why: AmendmentArguments,
    },
}

pub(in crate::cli) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    match verb {
        Verb::Begin(why) => block_on(begin(why, output)),
        Verb::End { yes, why } => {
            output.confirm(
                *yes,
                &text!(
                    "Semua formulir sejak latihan dimulai akan dihapus. Lanjutkan?",
                    "All forms since the rehearsal began will be removed. Go on?"
                ),
            )?;
            block_on(end(why, output))
        }
    }
}

async fn begin(why: &AmendmentArguments, output: &Output) -> Result<(), Failure> {
    let client = why.client()?;
    Amender::new(&client, &why.reason).send(vec![AmendmentEntry::BeginRehearsal]).await?;
    let outlook = outlook(&client.status().await?.value);
    output.answer(&json!({ "rehearsal": true }), || outlook);
    Ok(())
}

async fn end(why: &AmendmentArguments, output: &Output) -> Result<(), Failure> {
    let (client, bar) = (why.client()?, progress(None));
    let amender = Amender::new(&client, &why.reason);
    let mut removed = 0_u64;
    loop {
        let step = amender.send(vec![AmendmentEntry::EndRehearsal; STEPS_AT_ONCE]).await?;
        if step.changed == 0 {
            break;
        }
        removed = removed.saturating_add(step.changed);
        bar.inc(step.changed);
    }
    bar.finish_and_clear();
    let status = client.status().await?.value;
    let outlook = outlook(&status);
    output.answer(&json!({ "rehearsal": status.rehearsal.is_some(), "removed": removed }), || {
        text!("{outlook}; formulir yang dihapus: {removed}", "{outlook}; forms removed: {removed}")
    });
    Ok(())
}

/// Says whether forms are practice, and what ends that.
fn outlook(status: &Status) -> String {
    match (status.rehearsal, &status.poll_begins_at) {
        (None, _) => text!("tidak ada latihan lagi", "no rehearsal runs any more"),
        (Some(_), Some(at)) => text!(
            "formulir adalah latihan sampai hari pemungutan suara mulai ({at})",
            "forms are practice until the poll day begins ({at})"
        ),
        (Some(_), None) => text!(
            "latihan berjalan; akhiri dengan `rakit rehearsal end` sebelum formulir sungguhan masuk",
            "the rehearsal runs; end it with `rakit rehearsal end` before real forms arrive"
        ),
    }
}
