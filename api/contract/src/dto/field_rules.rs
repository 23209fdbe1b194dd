//! Rules for the fields that several request bodies have.

use serde_json::Value;
use tally::account::{Role, Scope, username_allowed};
use tally::contact::HOLDER_BYTES_MAX;
use tally::ids::AttachmentId;
use tally::region::{RegionCode, StationCode};
use texts::Message;

use super::description::BodyField;
use super::text::parse_hex;

impl BodyField<'_> {
    /// A text that is not blank and has at most `bytes_max` bytes.
    pub(super) fn not_blank(&self, bytes_max: usize, detail: Message) -> Option<String> {
        self.text_if(|text| !text.trim().is_empty() && text.len() <= bytes_max, detail)
    }

    /// A name of 1 to `bytes_max` bytes, cleaned like a cell of an imported table.
    pub(super) fn name(&self, bytes_max: usize, detail: Message) -> Option<String> {
        let name = self.parsed(table::cell::name, texts::name_broken())?;
        self.or_refuse(Some(name).filter(|name| (1..=bytes_max).contains(&name.len())), detail)
    }

    /// A required integer above 0.
    pub(super) fn positive(&self, detail: Message) -> Option<u64> {
        self.or_refuse(self.value().and_then(Value::as_u64).filter(|number| *number > 0), detail)
    }

    pub(super) fn node(&self) -> Option<u64> {
        self.or_refuse(self.value()?.as_u64(), texts::not_a_node())
    }

    pub(super) fn incarnation(&self) -> Option<String> {
        self.text_if(|text| parse_hex::<16>(text).is_some(), texts::not_hexadecimal(32))
    }

    pub(super) fn region(&self) -> Option<RegionCode> {
        self.parsed(RegionCode::parse, texts::not_a_region())
    }

    pub(super) fn station(&self) -> Option<StationCode> {
        self.parsed(StationCode::parse, texts::not_a_station())
    }

    pub(super) fn username(&self) -> Option<String> {
        self.text_if(username_allowed, texts::username_wrong())
    }

    pub(super) fn role(&self) -> Option<Role> {
        self.parsed(Role::parse, texts::role_unknown())
    }

    pub(super) fn scope(&self) -> Option<Scope> {
        self.parsed(Scope::parse, texts::not_a_scope())
    }

    /// The name of an account's holder. It may be empty.
    pub(super) fn holder(&self) -> Option<String> {
        let name = self.parsed(table::cell::name, texts::name_broken())?;
        self.or_refuse(
            Some(name).filter(|name| name.len() <= HOLDER_BYTES_MAX),
            texts::not_one_line(HOLDER_BYTES_MAX),
        )
    }

    pub(super) fn phone(&self) -> Option<String> {
        self.parsed(crate::phone::parse, texts::phone_wrong())
    }

    pub(super) fn attachments(&self) -> Vec<AttachmentId> {
        self.list(|item| item.code(parse_hex, texts::not_a_sha256()).map(AttachmentId))
    }
}
