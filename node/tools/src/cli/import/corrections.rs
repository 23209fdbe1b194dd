//! The flags with which a command corrects stored contests.

use api_loading::commands::Difference;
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
    /// The stored poll day was mistyped: keep the contest and its forms
    /// | Hari pemungutan yang tersimpan salah ketik: kontes dan formulirnya tetap
    #[arg(long, requires = "corrections")]
    mistyped_day: bool,
}

impl CorrectionFlags {
    /// The flags that stand for a clerk's choice.
    pub(in crate::cli) fn chosen(difference: Difference, reason: &str) -> Self {
        let corrections = ![Difference::Refuse, Difference::NewVote].contains(&difference);
        let by_name = (difference == Difference::VotesFollowName).then_some(VotesFollow::Name);
        Self {
            corrections,
            reason: corrections.then(|| reason.to_owned()),
            votes_follow: by_name
                .or((difference == Difference::VotesFollowNumber).then_some(VotesFollow::Number)),
            mistyped_day: difference == Difference::MistypedDay,
        }
    }

    /// `None` without `--corrections`.
    pub(in crate::cli) fn requested(&self) -> Option<Corrections<'_>> {
        let (votes_follow, is_day_mistyped) = (self.votes_follow, self.mistyped_day);
        self.reason.as_deref().map(|reason| Corrections { reason, votes_follow, is_day_mistyped })
    }
}
