//! The name and phone number of an account's holder.
//!
//! Invariant: they are stored in one row, which no public page reads. The audit log records a change without its values.

use alloc::string::String;

/// From this feature level on, an account can have a contact.
pub const CONTACT_LEVEL: u32 = 11;
pub const HOLDER_BYTES_MAX: usize = 100;
/// A phone number has at least as many digits as a short landline with its area code, and at most the 15 of E.164.
const PHONE_DIGITS: core::ops::RangeInclusive<usize> = 8..=15;

/// An unknown value is empty. A contact without any value has no row.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Contact {
    pub holder: String,
    pub phone: String,
}

/// `None` keeps a value, and an empty value erases it.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ContactChange {
    pub holder: Option<String>,
    pub phone: Option<String>,
}

impl ContactChange {
    pub const KEEP: Self = Self { holder: None, phone: None };

    pub fn is_valid(&self) -> bool {
        self.holder.as_ref().is_none_or(|holder| holder.len() <= HOLDER_BYTES_MAX)
            && self.phone.as_ref().is_none_or(|phone| phone.is_empty() || is_phone(phone))
    }

    pub fn applied_to(&self, before: &Contact) -> Contact {
        Contact {
            holder: self.holder.as_ref().unwrap_or(&before.holder).clone(),
            phone: self.phone.as_ref().unwrap_or(&before.phone).clone(),
        }
    }
}

/// Whether the text is a number as it is stored: digits that begin with 0, or a plus sign and a foreign number.
pub fn is_phone(text: &str) -> bool {
    let digits = text.strip_prefix('+').unwrap_or(text);
    text.starts_with(['0', '+'])
        && PHONE_DIGITS.contains(&digits.len())
        && digits.bytes().all(|byte| byte.is_ascii_digit())
}
