//! Finds the vote that a ballot belongs to: the stored contest, or a new one that follows it.
//!
//! Invariant: stored votes never pass to another person or another poll day unless the operator says that it is the same vote.

pub mod coverage;
pub mod stations;

use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::catalog::ContestPage;
use api_contract::dto::contests::Contest;
use api_contract::dto::results::ResultsPage;
use node_client::client::Client;
use node_setup::failure::Failure;
use node_setup::text;

use crate::contest_matching::{Resemblance, is_placeholder, resemblance};
use crate::contest_plan::Corrections;

/// The longest chain of replaced contests that is followed.
const VOTES_MAX: usize = 100;

/// What the operator has said about a ballot that differs from the stored one.
#[derive(Clone, Copy)]
pub struct Intent<'r> {
    pub corrections: Option<Corrections<'r>>,
    /// A contest with real forms may be closed.
    pub is_new_vote: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Vote {
    /// The cluster has no contest for this office.
    First,
    /// The open contest. The ballot may correct it.
    Stored,
    /// A new vote, which follows this contest.
    After(String),
}

/// Gives `ballot` the identifier of its contest, and a stored contest's regions.
pub async fn find(client: &Client, ballot: &mut Contest, intent: Intent<'_>) -> Result<Vote, Failure> {
    let base = ballot.id.clone();
    let Some(mut page) = read(client, &base).await? else { return Ok(Vote::First) };
    for _ in 0..VOTES_MAX {
        let Some(next) = &page.successor else { break };
        let Some(next) = read(client, next).await? else { break };
        page = next;
    }
    let stored = &page.contest;
    let is_new = if page.retired {
        check_not_repeated(stored, ballot)?;
        true
    } else {
        has_real_forms(client, &stored.id).await? && is_new_vote(stored, ballot, intent)?
    };
    if !is_new {
        ballot.id.clone_from(&stored.id);
        ballot.regions.clone_from(&stored.regions);
        return Ok(Vote::Stored);
    }
    for number in 2..=VOTES_MAX {
        ballot.id = format!("{base}-{number}");
        if read(client, &ballot.id).await?.is_none() {
            break;
        }
    }
    Ok(Vote::After(page.contest.id))
}

/// The amendment that closes a contest and, with `successor`, opens the next one.
pub fn closing(contest: &str, successor: Option<&Contest>) -> AmendmentEntry {
    AmendmentEntry::RetireContest { contest: contest.to_owned(), successor: successor.cloned() }
}

async fn read(client: &Client, id: &str) -> Result<Option<ContestPage>, Failure> {
    client.find_current(&format!("contests/{id}")).await
}

pub async fn has_real_forms(client: &Client, id: &str) -> Result<bool, Failure> {
    let results = client.find_current::<ResultsPage>(&format!("results/{id}/0")).await?;
    Ok(results.is_some_and(|results| results.as_of.version > 0 && !results.as_of.rehearsal))
}

/// The listed name that resembles the stored ballot least, and how much. Another number of pairs is unrelated.
fn least_similar<'b>(stored: &Contest, ballot: &'b Contest) -> (Resemblance, &'b str) {
    let names = ballot.options.iter().map(|new| {
        let of =
            |name: &str| if is_placeholder(name) { Resemblance::Alike } else { resemblance(name, &new.name) };
        let best = stored.options.iter().map(|old| of(&old.name)).max();
        (best.unwrap_or(Resemblance::Unrelated), new.name.as_str())
    });
    let least = names.min().unwrap_or((Resemblance::Same, ""));
    if stored.options.len() == ballot.options.len() { least } else { (Resemblance::Unrelated, least.1) }
}

fn check_not_repeated(closed: &Contest, ballot: &Contest) -> Result<(), Failure> {
    if least_similar(closed, ballot).0 < Resemblance::Alike || closed.poll_day != ballot.poll_day {
        return Ok(());
    }
    let id = &closed.id;
    Err(Failure::precondition(text!(
        "{id} sudah ditutup, dengan calon dan hari yang sama. Tidak ada yang disimpan. Untuk pemungutan baru, sebutkan --poll-day-nya; untuk membukanya lagi, pakai `rakit contests restore`",
        "{id} is closed, with the same candidates and day. Nothing was stored. For a new vote, name its --poll-day; to open it again, use `rakit contests restore`"
    )))
}

/// Whether the ballot is that of a new vote, for a stored contest with real forms. Fails if the operator must say more.
fn is_new_vote(stored: &Contest, ballot: &Contest, intent: Intent<'_>) -> Result<bool, Failure> {
    let id = &stored.id;
    let (resemblance, name) = least_similar(stored, ballot);
    let keeps_votes = intent.corrections.is_some_and(|corrections| corrections.votes_follow.is_some());
    let is_later = stored.poll_day.is_some() && ballot.poll_day > stored.poll_day;
    let day = ballot.poll_day.as_deref().unwrap_or_default();
    let old_day = stored.poll_day.as_deref().unwrap_or_default();
    let (cause, other_cure) = if resemblance < Resemblance::Alike && !keeps_votes {
        (
            text!(
                "surat suaranya lain: {name:?} tidak ada di sana",
                "its ballot is another one: it lacks {name:?}"
            ),
            text!(
                "Hanya jika orangnya sama, pakai --corrections --reason TEKS --votes-follow number",
                "Only if the persons are the same, use --corrections --reason TEXT --votes-follow number"
            ),
        )
    } else if is_later && !intent.corrections.is_some_and(|corrections| corrections.is_day_mistyped) {
        (
            text!("harinya {old_day}, bukan {day}", "its day is {old_day}, not {day}"),
            text!(
                "Hanya jika hari itu salah ketik, pakai --corrections --reason TEKS --mistyped-day",
                "Only if that day was mistyped, use --corrections --reason TEXT --mistyped-day"
            ),
        )
    } else {
        return Ok(false);
    };
    if intent.is_new_vote {
        return Ok(true);
    }
    Err(Failure::precondition(text!(
        "{id} sudah mempunyai formulir, dan {cause}. Untuk menutupnya dan membuka pemungutan baru tanpa suara, tambahkan --new-vote. {other_cure}. Tidak ada yang disimpan",
        "{id} has forms, and {cause}. To close it and open a new vote without any, add --new-vote. {other_cure}. Nothing was stored"
    )))
}
