//! The flags with which a command corrects stored contests.

use clap::Args;
use node_import::contest_corrections::VotesFollow;
use node_import::contest_plan::Corrections;

use super::parse_reason;

#[derive(Debug, Args)]
pub(in crate::cli) struct CorrectionFlags {
    /// Correct stored contests that differ from the file
    /// | Mengoreksi kontes tersimpan yang berbeda dari berkas
    #[arg(long, requires = "reason")]
    corrections: bool,
    /// The reason; it is kept in the audit log and shown to the public
    /// | Alasannya; disimpan dalam catatan audit dan ditampilkan kepada publik
    #[arg(long, value_name = "TEXT", requires = "corrections", value_parser = parse_reason)]
    reason: Option<String>,
    /// What stored votes stay with if names move to other ballot numbers: name or number
    /// | Yang diikuti suara tersimpan bila nama pindah nomor urut: name (nama) atau number (nomor urut)
    #[arg(long, value_name = "WHICH", requires = "corrections")]
    votes_follow: Option<VotesFollow>,
}

impl CorrectionFlags {
    /// `None` without `--corrections`.
    pub(in crate::cli) fn requested(&self) -> Option<Corrections<'_>> {
        self.reason.as_deref().map(|reason| Corrections { reason, votes_follow: self.votes_follow })
    }
}
