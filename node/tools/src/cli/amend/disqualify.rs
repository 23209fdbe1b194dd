//! `rakit contests disqualify` and `reinstate`.
//!
//! Invariant: nothing is sent until the command has read all affected ballots and checked that the option has the same
//! name on each of them.

use api_contract::ballot::ballot;
use api_contract::dto::amendments::{AMENDMENTS_MAX, AmendmentEntry};
use api_contract::dto::catalog::{CatalogPage, ContestPage};
use api_contract::dto::master::Defined;
use api_loading::Change;
use clap::Args;
use node_client::output::Output;
use node_import::amend::Amender;
use node_setup::failure::Failure;
use node_setup::text;
use tally::contest::same_name;
use tally::ids::ContestId;
use tally::region::RegionCode;

use super::super::import::Report;
use super::AmendmentArguments;

#[derive(Debug, Args)]
pub(in crate::cli) struct Arguments {
    /// A contest, or an election such as pdpr
    /// | Kontes, atau pemilihan seperti pdpr
    #[arg(value_name = "CONTEST")]
    contest: String,
    /// The ballot number: 2, or 2.1 for the first candidate of party 2
    /// | Nomor urut: 2, atau 2.1 untuk calon pertama partai 2
    #[arg(long, value_name = "NUMBER", required_unless_present = "option", conflicts_with = "option")]
    number: Option<String>,
    /// The option's identifier, in place of its number
    /// | Id pilihannya, sebagai ganti nomor urut
    #[arg(long, value_name = "ID")]
    option: Option<String>,
    /// For an election: the region in whose constituencies it applies; 0 is the whole country
    /// | Untuk pemilihan: wilayah yang dapilnya terkena; 0 berarti seluruh negeri
    #[arg(long, value_name = "CODE", value_parser = parse_region)]
    region: Option<RegionCode>,
    #[command(flatten)]
    why: AmendmentArguments,
}

fn parse_region(text: &str) -> Result<RegionCode, String> {
    RegionCode::parse(&text.replace('.', "")).ok_or_else(|| text!("tulis seperti 3201", "write it like 3201"))
}

async fn page(amender: &Amender<'_>, id: &str) -> Result<ContestPage, Failure> {
    let unknown = || Failure::usage(text!("pemilihan {id} tidak ada", "there is no contest {id}"));
    let path = format!("contests/{}", ContestId::parse(id).ok_or_else(unknown)?);
    amender.client.find_current(&path).await?.ok_or_else(unknown)
}

/// The ids of the affected contests: the named contest or, if an election is named, its constituencies in `--region`.
async fn contests(
    amender: &Amender<'_>,
    Arguments { contest, region, .. }: &Arguments,
) -> Result<Vec<String>, Failure> {
    let is_election = page(amender, contest).await?.election.as_ref() == Some(contest);
    let region = match (is_election, region) {
        (false, None) => return Ok(vec![contest.clone()]),
        (true, Some(region)) => region,
        (true, None) => {
            return Err(Failure::usage(text!(
                "{contest} punya banyak dapil; sebutkan wilayahnya dengan --region, 0 untuk seluruh negeri",
                "{contest} has many constituencies; name their region with --region, 0 for the whole country"
            )));
        }
        (false, Some(_)) => {
            return Err(Failure::usage(text!(
                "--region: pembatalan berlaku di seluruh {contest}; hapus --region",
                "--region: a disqualification applies in all of {contest}; leave --region out"
            )));
        }
    };
    let (mut ids, mut next) = (Vec::new(), Some(String::new()));
    while let Some(cursor) = next {
        let path =
            format!("/api/v1/catalog/{region}?kind={contest}&limit=1000&consistency=linearizable{cursor}");
        let page = amender.client.get::<CatalogPage>(&path).await?.value;
        for entry in page.contests.into_iter().filter(|entry| entry.election.is_some()) {
            let (id, own) = (entry.id, RegionCode::parse(&entry.region));
            if !own.is_some_and(|own| region.contains(own)) {
                return Err(Failure::usage(text!(
                    "--region: {id} lebih luas dari {region}; sebutkan dapil itu sebagai pemilihannya",
                    "--region: {id} reaches beyond {region}; name that constituency as the contest"
                )));
            }
            ids.push(id);
        }
        next = page.next.map(|after| format!("&next={after}"));
    }
    Ok(ids)
}

pub(super) async fn run(arguments: &Arguments, disqualified: bool, output: &Output) -> Result<(), Failure> {
    let client = arguments.why.client()?;
    let amender = Amender::new(&client, &arguments.why.reason);
    let (mut amendments, mut changes, mut first) = (Vec::new(), Vec::new(), None);
    let word = |disqualified| if disqualified { "disqualified" } else { "active" };
    for contest in contests(&amender, arguments).await? {
        let page = page(&amender, &contest).await?;
        for choice in ballot(&page.contest.options) {
            let (option, name) = (choice.option.id.clone(), &choice.option.name);
            if arguments.number != Some(choice.number()) && arguments.option.as_ref() != Some(&option) {
                continue;
            }
            let other = first.get_or_insert_with(|| name.clone());
            if !same_name(other, name) {
                return Err(Failure::usage(text!(
                    "itu {other:?}, tetapi juga {name:?} di {contest}; sebutkan satu dapil, atau pakai --option",
                    "that is {other:?}, but also {name:?} in {contest}; name one constituency, or use --option"
                )));
            }
            let before = page.disqualified.iter().any(|mark| mark.option == option);
            Change::note(&mut changes, &contest, &choice.line(), [word(before), word(disqualified)]);
            let contest = contest.clone();
            amendments.push(if disqualified {
                AmendmentEntry::DisqualifyOption { contest, option, reason: None }
            } else {
                AmendmentEntry::ReinstateOption { contest, option }
            });
        }
    }
    if amendments.is_empty() {
        let (contest, wanted) = (
            &arguments.contest,
            arguments.number.iter().chain(&arguments.option).cloned().collect::<String>(),
        );
        return Err(Failure::usage(text!(
            "{wanted} tidak ada di surat suara {contest}; lihat nomornya di halaman hasil",
            "{wanted} is not on the ballot of {contest}; see its number on the page of results"
        )));
    }
    let mut defined = Defined::default();
    for part in amendments.chunks(AMENDMENTS_MAX) {
        defined.add(amender.send(part.to_vec()).await?);
    }
    Report::of(&defined, changes, false).print(output);
    Ok(())
}
