//! Loads the villages, contests and accounts of a run, and gets the officers' credentials.
//!
//! Invariant: an account serves at most one small village, so a run stays below the rate limits per account.

use std::collections::{BTreeMap, BTreeSet};

use api_contract::dto::accounts::Accounts;
use api_contract::dto::master::{AccountEntry, AccountsBody, RegionsBody};
use api_contract::dto::session::SignedIn;
use api_contract::dto::sms::OwnSms;
use api_contract::dto::text::parse_hex;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use kit::node::PASSWORD;
use serde_json::json;
use tally::ids::hex;
use uuid::Uuid;

use super::encoder::{AppKey, code_digest, printed_code};
use super::paper::Ballot;
use crate::fleet::Fleet;
use crate::transport::HttpClient;
use crate::{RunError, country, harness, operator, violation};

/// The accounts of the two gateways.
pub(super) const GATEWAYS: [&str; 2] = ["gerbang-gammu", "gerbang-http"];
const STATIONS_PER_VILLAGE: usize = 20;
/// Every nth station has its own account.
const OWN_ACCOUNT_EVERY: usize = 4;
/// Maximum number of regions, stations or accounts in one request.
const ROWS_MAX: usize = 1_000;
const SIGN_INS_MAX: usize = 8;
/// The one-time code that all officers share. The stored digest includes the user name, so each officer's digest is
/// still different.
const ONE_TIME_CODE: &str = "ABCDEFGHJKMNPQRS";

pub(super) struct VillageOfficer {
    pub(super) key: AppKey,
    pub(super) printed_code: String,
    /// A signed-in client.
    pub(super) client: HttpClient,
}

/// A station, and the officers who may report for it.
pub(super) struct Station {
    pub(super) code: String,
    /// The position of this station's village officer in `Register::officers`.
    pub(super) village: usize,
    /// The printed code of the account that belongs to this station alone. `None` if there is no such account.
    pub(super) own_code: Option<String>,
}

/// The stations and officers of a run.
pub(super) struct Register {
    pub(super) stations: Vec<Station>,
    pub(super) officers: Vec<VillageOfficer>,
}

/// Twenty villages form a district, ten districts a regency, and ten regencies a province.
fn village_code(number: usize) -> String {
    let [province, regency, district, village] =
        [(number / 2_000, 51), (number / 200 % 10, 1), (number / 20 % 10, 1), (number % 20, 2_001)]
            .map(|(place, first)| place + first);
    format!("{province}{regency:02}{district:02}{village}")
}

fn username(scope: &str) -> String {
    format!("petugas-{scope}")
}

fn officer_account(scope: &str) -> AccountEntry {
    AccountEntry {
        username: username(scope),
        password: None,
        password_hash: None,
        code_digest: Some(hex(&code_digest(&username(scope), ONE_TIME_CODE))),
        role: "officer".to_owned(),
        scope: scope.to_owned(),
        reset: None,
        active: None,
        holder: None,
        phone: None,
    }
}

fn gateway_account(name: &str) -> AccountEntry {
    let (username, role, password) = (name.to_owned(), "sms_gateway".to_owned(), Some(PASSWORD.to_owned()));
    AccountEntry { username, role, password, code_digest: None, ..officer_account("0") }
}

async fn define(operator: &HttpClient, villages: &[String], stations: &[String]) -> Result<(), RunError> {
    let regions = villages.iter().flat_map(|code| [2, 4, 6, 10].map(|digits| code.get(..digits)));
    // The set is sorted by region code, so each parent region comes before its children.
    let regions: BTreeSet<&str> = regions.flatten().collect();
    for regions in
        regions.into_iter().map(str::to_owned).map(country::region_entry).collect::<Vec<_>>().chunks(ROWS_MAX)
    {
        let body = RegionsBody { regions: regions.to_vec(), stations: Vec::new() };
        operator.define_regions(Uuid::new_v4(), &body).await.map_err(harness)?;
    }
    for codes in stations.chunks(ROWS_MAX) {
        let stations = codes.iter().cloned().map(country::station_entry).collect();
        let body = RegionsBody { regions: Vec::new(), stations };
        operator.define_regions(Uuid::new_v4(), &body).await.map_err(harness)?;
    }
    let contests = json!({"contests": [Ballot::Council.definition()]});
    operator.define_contests(Uuid::new_v4(), &contests).await.map_err(harness)?;
    let scopes = villages.iter().chain(stations.iter().step_by(OWN_ACCOUNT_EVERY));
    let accounts = scopes.map(|scope| officer_account(scope)).chain(GATEWAYS.map(gateway_account));
    for accounts in accounts.collect::<Vec<_>>().chunks(ROWS_MAX) {
        let body = AccountsBody { accounts: accounts.to_vec() };
        operator.define_accounts(Uuid::new_v4(), &body).await.map_err(harness)?;
    }
    Ok(())
}

/// The printed code of each officer, by scope.
async fn printed_codes(admin: &HttpClient) -> Result<BTreeMap<String, String>, RunError> {
    let (mut codes, mut cursor) = (BTreeMap::new(), String::new());
    loop {
        let path = format!("/api/v1/accounts?role=officer&consistency=linearizable&limit={ROWS_MAX}{cursor}");
        let page = admin.read::<Accounts>(path).await.map_err(harness)?.value;
        for account in page.accounts {
            let code = printed_code(account.number, &code_digest(&account.username, ONE_TIME_CODE))?;
            codes.insert(account.scope, code);
        }
        let Some(next) = page.next else { return Ok(codes) };
        cursor = format!("&next={next}");
    }
}

/// Signs `client` in with a one-time code. Returns the entry app's secret key for SMS.
pub(crate) async fn sign_in(client: &HttpClient, username: &str, code: &str) -> Result<AppKey, RunError> {
    let body = json!({"username": username, "code": code});
    client.set_token(Some(operator::post::<SignedIn>(client, "/api/v1/session", &body).await?.token));
    let own = client.read::<OwnSms>("/api/v1/me/sms").await.map_err(violation)?.value;
    let key = own.key.ok_or_else(|| harness("an officer gets no secret for SMS"))?;
    let secret = parse_hex(&key.secret).ok_or_else(|| harness("a secret is not 32 bytes"))?;
    Ok(AppKey { account: key.account, expires_day: key.expires_day, secret })
}

impl Register {
    /// Creates at least `stations` stations and their accounts in the cluster. Signs in each village's officer.
    pub(super) async fn load(fleet: &Fleet, admin: &HttpClient, stations: usize) -> Result<Self, RunError> {
        let villages: Vec<String> = (0..stations.div_ceil(STATIONS_PER_VILLAGE)).map(village_code).collect();
        let of_village =
            |village| (1..=STATIONS_PER_VILLAGE).map(move |number| format!("{village}{number:03}"));
        let codes: Vec<String> = villages.iter().flat_map(of_village).collect();
        define(fleet.operator(0)?, &villages, &codes).await?;
        let mut printed = printed_codes(admin).await?;
        let sign_ins = villages.iter().enumerate().map(|(place, village)| {
            let client = fleet.officers(0);
            client.begin_at(place % crate::fleet::NODES);
            let printed_code = printed.remove(village).unwrap_or_default();
            async move {
                let key = sign_in(&client, &username(village), ONE_TIME_CODE).await;
                key.map(|key| VillageOfficer { key, printed_code, client })
            }
        });
        let officers = stream::iter(sign_ins).buffered(SIGN_INS_MAX).try_collect().await?;
        let station = |(place, code): (usize, String)| Station {
            village: place / STATIONS_PER_VILLAGE,
            own_code: printed.remove(&code),
            code,
        };
        Ok(Self { stations: codes.into_iter().enumerate().map(station).collect(), officers })
    }
}
