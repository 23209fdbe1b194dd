//! The commands that the back office runs for a clerk. The command line's own code implements them.
//!
//! Invariant: a command acts through the API with the clerk's session, and reads no file of the node.

use std::sync::Arc;

use api_contract::client::{ClientError, Transport};
use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::master::Defined;
use api_contract::dto::organiser::OrganiserBody;
use serde::Serialize;
use tally::region::RegionCode;

use crate::accounts::AccountRow;

/// An uploaded file may have this size after decompression.
pub const UNPACKED_BYTES_MAX: u64 = 32 << 20;

/// Each method blocks, and needs the context of a Tokio runtime. All texts are Indonesian, and may name a command's flags.
pub trait Commands: std::fmt::Debug + Send + Sync {
    /// `rakit setup --dry-run`.
    fn preview(&self, election: &Election) -> Result<Preview, String>;
    /// `rakit setup`, without its accounts.
    fn load(&self, session: &Session, election: &Election) -> Result<Loaded, String>;
    /// Stores accounts, and prints their cards.
    fn cards(&self, session: &Session, order: &CardOrder) -> Result<Cards, String>;
    /// `rakit organiser`. An empty `logo` removes the stored one.
    fn organiser(&self, session: &Session, texts: OrganiserBody, logo: Option<Vec<u8>>)
    -> Result<(), String>;
    /// One step of `rakit stations` or `rakit contests`. Returns its notes on what follows.
    /// A repeated `key` changes nothing.
    fn amend(
        &self,
        session: &Session,
        key: [u8; 16],
        reason: &str,
        amendment: AmendmentEntry,
    ) -> Result<Vec<String>, ClientError>;
}

pub struct Session {
    pub transport: Arc<dyn Transport>,
    pub token: String,
}

/// The files and choices of `rakit setup`.
#[derive(Clone, Debug, Default)]
pub struct Election {
    pub region: String,
    /// `YYYY-MM-DD`.
    pub poll_day: String,
    pub candidates: Vec<u8>,
    pub governor: Option<Vec<u8>>,
    pub stations: Vec<u8>,
    /// The sheet of `stations` to read; `None` for all.
    pub sheet: Option<String>,
    pub columns: Option<Vec<u8>>,
    /// Whether the list has every station; `None` judges that by its villages.
    pub is_whole: Option<bool>,
    /// Whether officers send the short form; `None` changes nothing.
    pub short_form: Option<bool>,
    /// Whether to keep the count private; false changes nothing.
    pub is_private: bool,
    pub difference: Difference,
    /// The public reason of a correction.
    pub reason: String,
}

/// What to do with a stored contest that differs from the files.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Difference {
    #[default]
    Refuse,
    Correct,
    VotesFollowName,
    VotesFollowNumber,
    MistypedDay,
    NewVote,
}

/// How the files were understood.
#[derive(Debug)]
pub struct Preview {
    /// Each contest's name, with the number and name of each pair.
    pub ballots: Vec<(String, Vec<(u32, String)>)>,
    pub districts: Vec<District>,
    /// The columns that were read, and the regions without a station.
    pub lines: Vec<String>,
    pub warnings: Vec<String>,
}

/// The part of a list of stations that lies in one district.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct District {
    pub code: String,
    pub name: String,
    pub villages: usize,
    pub stations: usize,
    pub voters: u64,
}

#[derive(Debug)]
pub struct Loaded {
    pub region: RegionCode,
    pub defined: Defined,
    pub warnings: Vec<String>,
}

pub struct CardOrder {
    pub accounts: CardAccounts,
    /// The address on the cards.
    pub url: String,
    /// Codes are derived from this key and the session's token, so a repeated order prints the same cards.
    pub key: [u8; 16],
}

pub enum CardAccounts {
    /// Those that `rakit setup` gives a region, unless they exist. For a province, only those of its own office.
    New(RegionCode),
    /// Those that exist in a region, or in a province's own office. Their cards, passwords and sessions end. Super admins
    /// and gateways are left alone.
    Replaced(RegionCode),
    /// These, unless they exist with another code.
    Listed(Vec<AccountRow>),
}

pub struct Cards {
    pub count: u64,
    /// The cards by district, then the officers' guide.
    pub pdf: Vec<u8>,
}
