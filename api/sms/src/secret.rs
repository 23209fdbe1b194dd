//! The two credentials of an officer for SMS: the entry app's secret, and the code on the printed sheet.
//!
//! Invariant: both are derived from the stored account, and an account reset invalidates both.

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use subtle::ConstantTimeEq as _;
use tally::account::{Account, Role};
use tally::calendar::Day;
use tally::ids::AccountId;

/// Number of digits in a printed code: account number, secret and check digit.
pub const CODE_DIGITS: usize = 16;
pub(crate) const ACCOUNT_DIGITS: usize = 7;
/// The table of the Damm check digit algorithm (a quasigroup of order 10). It detects any single wrong digit, and any
/// swap of two adjacent digits.
const DAMM: [[u8; 10]; 10] = [
    [0, 3, 1, 7, 5, 9, 8, 6, 4, 2],
    [7, 0, 9, 2, 1, 5, 4, 8, 6, 3],
    [4, 2, 0, 6, 8, 7, 1, 3, 5, 9],
    [1, 7, 5, 0, 9, 8, 3, 4, 2, 6],
    [6, 1, 2, 3, 0, 4, 5, 9, 7, 8],
    [3, 6, 7, 4, 2, 0, 9, 5, 8, 1],
    [5, 8, 6, 9, 7, 2, 0, 1, 3, 4],
    [8, 9, 4, 5, 3, 6, 2, 0, 1, 7],
    [9, 4, 3, 8, 6, 1, 7, 2, 0, 5],
    [2, 5, 8, 1, 4, 3, 6, 7, 9, 0],
];

/// HMAC-SHA-256 of the concatenated parts.
pub(crate) fn hmac(key: &[u8], parts: &[&[u8]]) -> Option<[u8; 32]> {
    let mac = Hmac::<Sha256>::new_from_slice(key).ok()?;
    Some(parts.iter().fold(mac, hmac::Mac::chain_update).finalize().into_bytes().into())
}

/// The Damm check digit of `digits`. It is 0 if they already end with their check digit.
pub(crate) fn damm(digits: &str) -> Option<u8> {
    digits.bytes().try_fold(0, |state: u8, digit| {
        DAMM.get(usize::from(state))?.get(usize::from(digit.checked_sub(b'0')?)).copied()
    })
}

const fn may_send(account: &Account) -> bool {
    account.active && matches!(account.role, Role::Officer)
}

/// Derives the entry app's secret, valid until `expires`. `None` unless the account belongs to an active officer and
/// has a key.
pub fn of_app(account: &Account, expires: Day) -> Option<[u8; 32]> {
    let key = account.current_sms_key()?;
    let numbers = [account.id.0, account.sessions_after.0, expires.0.into()].map(u64::to_be_bytes);
    hmac(&key, &[b"rakit sms secret 1", numbers.as_flattened()]).filter(|_| may_send(account))
}

fn code_digits(account: AccountId, code_digest: &[u8; 32]) -> Option<String> {
    let secret = u64::from_be_bytes(*hmac(code_digest, &[b"rakit sms code 1"])?.first_chunk()?);
    let digits = format!("{:0ACCOUNT_DIGITS$}{:08}", account.0, secret % 100_000_000);
    Some(format!("{digits}{}", damm(&digits)?)).filter(|code| code.len() == CODE_DIGITS)
}

/// Returns the SMS code for the printed sheet, as four groups of digits. It is derived from the digest of the account's
/// one-time code. `None` for account numbers of 10,000,000 and above.
pub fn printed_code(account: AccountId, code_digest: &[u8; 32]) -> Option<String> {
    let digits: Vec<char> = code_digits(account, code_digest)?.chars().collect();
    Some(digits.chunks(4).map(String::from_iter).collect::<Vec<_>>().join(" "))
}

/// Whether these digits are the account's printed code. An account with a second factor has no printed code, because
/// the code would bypass the second factor.
pub fn is_code_of(account: &Account, digits: &str) -> bool {
    let own = account.code.as_ref().and_then(|code| code_digits(account.id, &code.digest));
    may_send(account)
        && account.second_factor.is_none()
        && own.is_some_and(|own| own.as_bytes().ct_eq(digits.as_bytes()).into())
}
