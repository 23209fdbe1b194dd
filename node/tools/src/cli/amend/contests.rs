//! `rakit contests`.

use std::path::PathBuf;

use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::catalog::ContestPage;
use api_contract::dto::contests::Contest;
use api_loading::contests::{check_numbers, kind_warning};
use clap::{Args, Subcommand};
use node_client::operator::block_on;
use node_client::output::Output;
use node_client::table_file::localised;
use node_import::amend::Amender;
use node_import::contest_checks::as_stored;
use node_import::contest_corrections::inherited_marks;
use node_import::contests_file;
use node_setup::failure::Failure;
use node_setup::text;

use super::super::import::Report;
use super::{AmendmentArguments, disqualify};
use crate::data::encode_contest;

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum Verb {
    /// Close a contest; it stays readable at its address
    /// | Menutup kontes; tetap dapat dibaca di alamatnya
    Retire(OneContest),
    /// Open a retired contest again
    /// | Membuka lagi kontes yang sudah ditutup
    Restore(OneContest),
    /// Retire a contest and define a new one with other options
    /// | Menutup kontes dan membuat yang baru dengan pilihan lain
    Replace {
        #[command(flatten)]
        one: OneContest,
        /// File with the new contest, under a new identifier (JSON)
        /// | Berkas berisi kontes baru, dengan id baru (JSON)
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// The forms stay with the retired contest, and the new one begins without any
        /// | Formulir tetap pada kontes yang ditutup, dan kontes baru mulai tanpa formulir
        #[arg(long, required = true)]
        set_forms_aside: bool,
    },
    /// Disqualify a party or candidate; forms stay as they are
    /// | Membatalkan partai atau calon; formulir tidak berubah
    Disqualify(disqualify::Arguments),
    /// Take a disqualification back
    /// | Mencabut pembatalan
    Reinstate(disqualify::Arguments),
    /// Leave a station out of this contest only
    /// | Mengeluarkan sebuah TPS dari kontes ini saja
    LeaveOut(OneStation),
    /// Take a station that was left out into the contest
    /// | Memasukkan lagi TPS yang dikeluarkan dari kontes
    Include(OneStation),
}

#[derive(Debug, Args)]
pub(in crate::cli) struct OneStation {
    #[command(flatten)]
    one: OneContest,
    /// Code of the station
    /// | Kode TPS
    #[arg(value_name = "STATION")]
    station: String,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct OneContest {
    /// Identifier of the stored contest
    /// | Id kontes yang tersimpan
    #[arg(value_name = "CONTEST")]
    contest: String,
    #[command(flatten)]
    why: AmendmentArguments,
}

pub(in crate::cli) fn run(verb: &Verb, output: &Output) -> Result<(), Failure> {
    let (one, amendment) = match verb {
        Verb::Retire(one) => {
            (one, AmendmentEntry::RetireContest { contest: one.contest.clone(), successor: None })
        }
        Verb::Disqualify(arguments) => return block_on(disqualify::run(arguments, true, output)),
        Verb::Reinstate(arguments) => return block_on(disqualify::run(arguments, false, output)),
        Verb::Restore(one) => (one, AmendmentEntry::RestoreContest { contest: one.contest.clone() }),
        Verb::LeaveOut(OneStation { one, station }) => {
            (one, AmendmentEntry::LeaveOutStation { contest: one.contest.clone(), station: station.clone() })
        }
        Verb::Include(OneStation { one, station }) => {
            (one, AmendmentEntry::IncludeStation { contest: one.contest.clone(), station: station.clone() })
        }
        Verb::Replace { one, file, .. } => {
            let spool = contests_file::read(file, encode_contest)?;
            let successor = spool.only()?.filter(|contest| contest.id.as_str() != one.contest);
            let successor = successor.ok_or_else(|| {
                let (file, id) = (file.display(), &one.contest);
                Failure::usage(text!(
                    "{file}: harus berisi tepat satu kontes, dengan id selain {id}",
                    "{file}: must have exactly one contest, with an id other than {id}"
                ))
            })?;
            check_numbers(&successor).map_err(|cause| Failure::failed(localised(&cause)))?;
            if let Some(cause) = kind_warning(successor.id.as_str(), &successor.kind) {
                output.warn(localised(&cause));
            }
            let successor = Some(Contest::of(&successor));
            (one, AmendmentEntry::RetireContest { contest: one.contest.clone(), successor })
        }
    };
    block_on(amend(one, amendment, output))
}

async fn amend(one: &OneContest, amendment: AmendmentEntry, output: &Output) -> Result<(), Failure> {
    let client = one.why.client()?;
    let amender = Amender::new(&client, &one.why.reason);
    let defined = amender.apply(amendment.clone(), None, output).await?;
    if let AmendmentEntry::RetireContest { contest, successor: Some(successor) } = &amendment
        && defined.changed > 0
    {
        keep_disqualified(&amender, contest, successor).await?;
    }
    Report::of(&defined, Vec::new(), false).print(output);
    Ok(())
}

/// Disqualifies the same persons and parties in the successor. The node does that only where the identifier is the same.
async fn keep_disqualified(amender: &Amender<'_>, retired: &str, successor: &Contest) -> Result<(), Failure> {
    let Some(page) = amender.client.find_current::<ContestPage>(&format!("contests/{retired}")).await? else {
        return Ok(());
    };
    for (option, reason) in inherited_marks(&page, &as_stored(successor)?)? {
        let entry = AmendmentEntry::DisqualifyOption { contest: successor.id.clone(), option, reason: None };
        Amender::new(amender.client, &reason).send(vec![entry]).await?;
    }
    Ok(())
}
