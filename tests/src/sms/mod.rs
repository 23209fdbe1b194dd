//! Runs a cluster with SMS enabled, its SMS gateway, and `gammu-smsd` with the dummy phone.
//!
//! Invariant: the tests compute an officer's printed SMS code as `docs/reference/sms.md` specifies, without calling the
//! product's implementation.

mod gateway;
mod modem;

use serde_json::json;
use sha2::{Digest as _, Sha256};

pub use gateway::{Gateway, TOKEN};
pub use modem::Modem;

use crate::cluster::Cluster;

/// The gateway's phone number.
pub const NUMBER: &str = "+628110000001";
/// The name of the gateway's account.
pub const USERNAME: &str = "gerbang";
pub const PASSWORD: &str = "kata sandi gerbang";

/// The table of the Damm check-digit algorithm, row by row.
const DAMM: &str = "0317598642 7092154863 4206871359 1750983426 6123045978 \
                    3674209581 5869720134 8945362017 9438617205 2581436790";

/// The codes on an officer's printed sheet.
#[derive(Clone, Debug)]
pub struct Sheet {
    /// The one-time code.
    pub code: String,
    /// The 16-digit code for SMS.
    pub sms_code: String,
}

/// The environment that turns SMS on at a node.
pub fn environment() -> Vec<(String, String)> {
    vec![("RAKIT_SMS_NUMBERS".to_owned(), NUMBER.to_owned())]
}

/// Starts a cluster with SMS enabled, loads the sample country, and creates the gateway's account.
pub async fn cluster(nodes: u16) -> Cluster {
    let cluster = Cluster::with_country(nodes, environment()).await;
    add_gateway_account(&cluster).await;
    cluster
}

pub async fn add_gateway_account(cluster: &Cluster) {
    let account = json!({"username": USERNAME, "password": PASSWORD, "role": "sms_gateway", "scope": "0"});
    let accounts = json!({"accounts": [account]});
    cluster.admin(0).await.post("/api/v1/master/accounts", &accounts).await.expect_status(200);
}

/// Creates an officer with a one-time code.
pub async fn officer(cluster: &Cluster, username: &str, scope: &str) -> Sheet {
    let body = json!({"username": username, "role": "officer", "scope": scope});
    let issued = cluster.admin(0).await.post("/api/v1/accounts", &body).await;
    let body = issued.json();
    let code = body["code"].as_str().unwrap_or_else(|| panic!("no code in {issued:?}")).to_owned();
    let number = body["account"]["number"].as_u64().expect("the account's number");
    Sheet { sms_code: printed_code(number, username, &code), code }
}

/// The 16 digits of an account's printed code.
pub fn printed_code(number: u64, username: &str, code: &str) -> String {
    let mut key = Sha256::digest(format!("{username}\0{}", code.replace('-', ""))).to_vec();
    key.resize(64, 0);
    let keyed = |pad: u8, text: &[u8]| {
        Sha256::digest(key.iter().map(|byte| byte ^ pad).chain(text.iter().copied()).collect::<Vec<u8>>())
    };
    let mac = keyed(0x5c, &keyed(0x36, b"rakit sms code 1"));
    let secret = u64::from_be_bytes(mac[..8].try_into().unwrap()) % 100_000_000;
    let digits = format!("{number:07}{secret:08}");
    let table: Vec<usize> = DAMM.chars().filter_map(|digit| digit.to_string().parse().ok()).collect();
    let check = digits.bytes().fold(0, |row, digit| table[row * 10 + usize::from(digit - b'0')]);
    format!("{digits}{check}")
}
