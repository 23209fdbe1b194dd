//! `rakit count`.

use api_contract::dto::amendments::AmendmentEntry;
use clap::Subcommand;
use node_client::operator::block_on;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;

use super::AmendmentArguments;

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum Verb {
    /// Show results only to the back office; possible until the first real form
    /// | Menampilkan hasil hanya kepada meja petugas; bisa sampai formulir sungguhan pertama
    KeepPrivate(AmendmentArguments),
    /// Open a private count to the public, permanently
    /// | Membuka hitungan untuk umum, selamanya
    Open {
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
        Verb::KeepPrivate(why) => block_on(why.amend(AmendmentEntry::KeepPrivate, output)),
        Verb::Open { yes, why } => {
            let question = text!(
                "Semua hasil, formulir, dan foto akan terbuka untuk umum, dan tidak dapat ditutup lagi. Lanjutkan?",
                "All results, forms and photos will be public, and that cannot be undone. Go on?"
            );
            output.confirm(*yes, &question)?;
            block_on(why.amend(AmendmentEntry::OpenCount, output))
        }
    }
}
