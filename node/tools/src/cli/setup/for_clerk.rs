//! Runs `rakit setup`, `rakit organiser` and amendments inside a node, for a clerk in the back office.

use std::collections::BTreeMap;
use std::time::Duration;

use api_contract::client::ClientError;
use api_contract::credentials::code;
use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::master::Defined;
use api_contract::dto::organiser::OrganiserBody;
use api_loading::accounts::AccountRow;
use api_loading::commands::{self, CardAccounts, CardOrder, Cards, Commands, Loaded, Session};
use indicatif::ProgressBar;
use node_client::client::{CallError, Client};
use node_client::output::Output;
use node_import::amend::Amender;
use node_import::codes::{self, CodeStore, Imprint};
use node_import::organiser::Change;
use node_import::vote::stations;
use node_import::writer::Writer;
use node_import::{accounts, setup};
use node_setup::failure::Failure;
use parking_lot::Mutex;
use tally::account::{Role, Scope};
use tally::region::{Level, RegionCode};
use texts::{Language, in_language};
use tokio::runtime::Handle;
use uuid::Uuid;

use super::files::{Election, Files};
use super::preview::Preview;
use super::{contests, store_election, unchanged_accounts};

/// Longest wait for an earlier load, and for one call.
const PATIENCE: Duration = Duration::from_mins(1);
/// Longest wait for one call of an amendment.
const STEP_PATIENCE: Duration = Duration::from_secs(8);

#[derive(Debug, Default)]
pub struct ClerkCommands {
    /// One election is loaded at a time. After a double click, the second load finds nothing left to do.
    loading: Mutex<()>,
}

fn block_on<T>(work: impl Future<Output = T>) -> T {
    in_language(Language::Indonesian, || Handle::current().block_on(work))
}

fn run<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, String> {
    block_on(work).map_err(|failure| failure.text)
}

fn read(upload: &commands::Election, output: &Output) -> Result<Election, Failure> {
    let poll_day = upload.poll_day.parse().map_err(|_| Failure::usage("--poll-day: pilih sebuah tanggal"))?;
    Election::read(&Files::uploaded(upload), Some(poll_day), output)
}

impl Commands for ClerkCommands {
    fn preview(&self, upload: &commands::Election) -> Result<commands::Preview, String> {
        run(async {
            let output = Output::silent();
            let election = read(upload, &output)?;
            Ok(Preview::of(&election).for_clerk(output.notes()))
        })
    }

    fn load(&self, session: &Session, upload: &commands::Election) -> Result<Loaded, String> {
        let _turn = self
            .loading
            .try_lock_for(PATIENCE)
            .ok_or("Pemilihan lain sedang dimuat. Coba lagi sebentar lagi")?;
        run(Box::pin(async {
            // The preview has shown the warnings about the files.
            let mut election = read(upload, &Output::silent())?;
            let (client, output) = (Client::in_session(session, PATIENCE), Output::silent());
            let (flags, bar) = (contests::Flags::chosen(upload), ProgressBar::hidden());
            let stored =
                store_election(&client, &flags, &mut election, &Change::default(), &bar, &output).await?;
            Ok(Loaded { region: election.area.code, defined: stored.defined, warnings: output.notes() })
        }))
    }

    fn cards(&self, session: &Session, order: &CardOrder) -> Result<Cards, String> {
        run(Box::pin(async {
            let client = Client::in_session(session, PATIENCE);
            let mut rows = match &order.accounts {
                CardAccounts::New(region) => {
                    unchanged_accounts(&client, staff(&client, *region).await?).await?.rows
                }
                CardAccounts::Listed(rows) => unchanged_accounts(&client, rows.clone()).await?.rows,
                CardAccounts::Replaced(region) => stored(&client, *region).await?,
            };
            // The reset keeps whether an account may sign in, even if that has changed since it was read.
            let is_disabled = |row: &mut AccountRow| row.active.take() == Some(false);
            let disabled: Vec<String> =
                rows.iter_mut().filter_map(|row| is_disabled(row).then(|| row.username.clone())).collect();
            let derive = |row: &AccountRow| {
                (row.username.clone(), code::derived(&session.token, &order.key, &row.username))
            };
            let mut issued = CodeStore::of(rows.iter().map(derive).collect::<BTreeMap<_, _>>());
            let mut bodies = accounts::bodies(&rows, false, &mut issued)?;
            for account in bodies.iter_mut().flat_map(|body| &mut body.accounts) {
                account.reset = Some(matches!(order.accounts, CardAccounts::Replaced(_)));
            }
            let mut defined = Defined::default();
            for writer in Writer::passes(&client, false) {
                defined = Defined::default();
                for body in &bodies {
                    defined.add(accounts::send(writer, body, &[]).await?);
                }
            }
            issued.withdraw(&[defined.kept, disabled].concat());
            let imprint = Imprint::read(&client, &order.url, &rows, &issued).await?;
            let (count, pdf) = codes::print_together(&rows, &issued, &imprint)
                .map_err(|error| Failure::failed(error.to_string()))?;
            Ok(Cards { count, pdf })
        }))
    }

    fn organiser(
        &self,
        session: &Session,
        texts: OrganiserBody,
        logo: Option<Vec<u8>>,
    ) -> Result<(), String> {
        let OrganiserBody { name, contact, officer_term, helpdesk, .. } = texts;
        let change = Change { name, contact, officer_term, helpdesk, logo };
        run(async { change.store(&Client::in_session(session, PATIENCE)).await.map(drop) })
    }

    fn amend(
        &self,
        session: &Session,
        key: [u8; 16],
        reason: &str,
        amendment: AmendmentEntry,
    ) -> Result<Vec<String>, ClientError> {
        let (client, output) = (Client::in_session(session, STEP_PATIENCE), Output::silent());
        let amender = Amender::new(&client, reason);
        match block_on(Box::pin(amender.apply(amendment, Some(Uuid::from_bytes(key)), &output))) {
            Ok(_) => Ok(output.notes()),
            Err(CallError::Problem(problem)) => Err(ClientError::Refused(problem)),
            Err(CallError::Failure(failure)) => {
                Err(ClientError::Unavailable { attempts: 1, last: failure.text, problem: None })
            }
        }
    }
}

/// The accounts of [`CardAccounts::Replaced`].
async fn stored(client: &Client, region: RegionCode) -> Result<Vec<AccountRow>, Failure> {
    let (place, mut rows) = (Scope::Region(region), Vec::new());
    accounts::each_stored(client, |one| {
        if let Some((role, scope)) = Role::parse(&one.role).zip(Scope::parse(&one.scope))
            && ![Role::SuperAdmin, Role::SmsGateway].contains(&role)
            && (scope == place || (region.level() != Level::Province && place.covers_scope(scope)))
        {
            rows.push(AccountRow { active: Some(one.active), ..AccountRow::new(&one.username, role, scope) });
        }
    })
    .await?;
    Ok(rows)
}

/// The accounts within a region. A province has too many stations for one file, so it gets only those of its office.
async fn staff(client: &Client, region: RegionCode) -> Result<Vec<AccountRow>, Failure> {
    let regency = region.ancestry().find(|above| above.level() == Level::Regency);
    let codes =
        if regency.is_some() { stations::compare(client, region, &[]).await?.unlisted } else { Vec::new() };
    let mut rows = setup::accounts(regency.unwrap_or(region), &codes);
    rows.retain(|row| Scope::Region(region).covers_scope(row.scope));
    Ok(rows)
}
