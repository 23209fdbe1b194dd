//! Stored types, version 1.
//!
//! Invariant: these types never change. A record (struct) is encoded as its fields, in the order listed here. A choice
//! (enum) is encoded as one byte with the variant's number, followed by the variant's fields.

mod amendments;
mod audit;
mod commands;
mod complaints;
mod form;
mod log;
mod organiser;
mod outcomes;
mod phases;
mod rows;

pub(super) use amendments::{
    AmendmentRecordV1, ContestStatusV1, DisqualificationV1, MasterDataV1, WithdrawalV1,
};
pub(super) use audit::AuditRecordV1;
pub(super) use commands::ProposalV1;
pub(super) use complaints::{ComplaintV1, ComplaintsV1};
pub(super) use log::{LogNodeV1, LogStateV1, SignaturesV1};
pub(super) use organiser::{OrganiserV1, ProfileV1};
pub(super) use outcomes::{AnswersV1, RequestRecordV1};
pub(super) use phases::{ContestStatusV2, PastRegionV1, PastStationV1, PhasesV1, RemovedFormV1};
pub(super) use rows::{
    AccountV1, AggregateV1, ChangeV1, ContactV1, ContestV1, EarlierResultV1, EpochV1, EventV1, FollowersV1,
    ImportMarkV1, LedgerV1, NeighbourhoodV1, NodeReleaseV1, QueuedRequestV1, RegionV1, ResentCountsV1,
    SeatPlanV1, SessionV1, SitesV1, SmsKeyV1, StationV1, StorageChoiceV1, TallyV1,
};

use tally::account::{Role, Scope};
use tally::audit::RejectionKind;
use tally::calendar::Day;
use tally::complaint::{ComplaintKind, ComplaintVerdict, TextState};
use tally::epoch::EpochCause;
use tally::form::Field;
use tally::ids::{
    AccountId, AttachmentId, ContestId, Fingerprint, FormDigest, ImportId, LogTime, NodeId, RequestKey,
    SessionId,
};
use tally::region::{Level, RegionCode, StationCode};
use tally::rules::{RuleId, RuleSet, Severity};
use tally::station::{CountKind, EventKind, StationKind, TallyState};

use super::frame::{CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Stored};

/// Defines a stored record and its conversions to and from the in-memory type. The keyword `without` introduces a field
/// that belongs to a later feature level. The record does not store that field, and decoding sets it to its default.
macro_rules! record {
    ($(#[$doc:meta])* $stored:ident for $value:path { $($field:ident: $kind:ty),* $(,)? } $(without $($later:ident),+)?) => {
        $(#[$doc])*
        #[derive(Clone, Debug, Eq, PartialEq)]
        pub(in crate::codec) struct $stored { $($field: $kind),* }

        impl Encode for $stored {
            fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
                $(Encode::encode(&self.$field, encoder)?;)*
                Ok(())
            }
        }

        impl<Context> Decode<Context> for $stored {
            fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
                Ok(Self { $($field: Decode::decode(decoder)?),* })
            }
        }

        impl Stored<$value> for $stored {
            fn of(value: &$value) -> Self {
                Self { $($field: Stored::of(&value.$field)),* }
            }

            fn restore(self) -> Result<$value, CodecError> {
                use $value as Value;
                Ok(Value { $($field: Stored::restore(self.$field)?,)* $($($later: Default::default(),)+)? })
            }
        }
    };
}

/// Defines a stored enum. Variant numbers are explicit and never reused.
///
/// A `nested` variant wraps another stored enum and has no number of its own. It is encoded as the inner variant's
/// number, then the outer variant's fields, then the inner variant's fields. So variants can be grouped in the code
/// without changing their encoding.
macro_rules! choice {
    ($(#[$doc:meta])* $stored:ident for $value:path {
        $($number:literal => $variant:ident
            $({ $($field:ident: $kind:ty),* $(,)? })?
            $(( $inner:ident: $inner_kind:ty ))?
        ),* $(,)?
    } $(nested $group:ident { $($shared:ident: $shared_kind:ty),*; $choice:ident: $choice_kind:ty })?) => {
        $(#[$doc])*
        #[derive(Clone, Debug, Eq, PartialEq)]
        pub(in crate::codec) enum $stored {
            $($variant $({ $($field: $kind),* })? $(($inner_kind))?,)*
            $($group { $($shared: $shared_kind,)* $choice: $choice_kind })?
        }

        impl crate::codec::frame::Choice for $stored {
            const NUMBERS: &[u8] = &[$($number),*];

            fn number(&self) -> u8 {
                match self {
                    $(Self::$variant { .. } => $number,)*
                    $(Self::$group { $choice, .. } => $choice.number())?
                }
            }

            fn encode_fields<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
                // Avoids an unused-variable warning for an enum whose variants have no fields.
                let _ = &encoder;
                match self {
                    $(Self::$variant $({ $($field),* })? $(($inner))? => {
                        $($(Encode::encode($field, encoder)?;)*)?
                        $(Encode::encode($inner, encoder)?;)?
                    })*
                    $(Self::$group { $($shared,)* $choice } => {
                        $(Encode::encode($shared, encoder)?;)*
                        $choice.encode_fields(encoder)?;
                    })?
                }
                Ok(())
            }

            fn decode_fields<D: Decoder>(number: u8, decoder: &mut D) -> Result<Self, DecodeError> {
                let _ = &decoder;
                match number {
                    $($number => {
                        $($(let $field: $kind = Decode::decode(decoder)?;)*)?
                        $(let $inner: $inner_kind = Decode::decode(decoder)?;)?
                        Ok(Self::$variant $({ $($field),* })? $(($inner))?)
                    })*
                    $(_ if <$choice_kind>::NUMBERS.contains(&number) => {
                        $(let $shared: $shared_kind = Decode::decode(decoder)?;)*
                        Ok(Self::$group { $($shared,)* $choice: <$choice_kind>::decode_fields(number, decoder)? })
                    })?
                    _ => Err(DecodeError::Other(stringify!($stored))),
                }
            }
        }

        impl Encode for $stored {
            fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
                Encode::encode(&crate::codec::frame::Choice::number(self), encoder)?;
                crate::codec::frame::Choice::encode_fields(self, encoder)
            }
        }

        impl<Context> Decode<Context> for $stored {
            fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
                crate::codec::frame::Choice::decode_fields(Decode::decode(decoder)?, decoder)
            }
        }

        impl Stored<$value> for $stored {
            fn of(value: &$value) -> Self {
                use $value as Value;
                match value {
                    $(Value::$variant $({ $($field),* })? $(($inner))? => {
                        Self::$variant $({ $($field: Stored::of($field)),* })? $((Stored::of($inner)))?
                    })*
                    $(Value::$group { $($shared,)* $choice } => {
                        Self::$group { $($shared: Stored::of($shared),)* $choice: Stored::of($choice) }
                    })?
                }
            }

            fn restore(self) -> Result<$value, CodecError> {
                use $value as Value;
                Ok(match self {
                    $(Self::$variant $({ $($field),* })? $(($inner))? => {
                        Value::$variant
                            $({ $($field: Stored::restore($field)?),* })?
                            $((Stored::restore($inner)?))?
                    })*
                    $(Self::$group { $($shared,)* $choice } => {
                        Value::$group { $($shared: Stored::restore($shared)?,)* $choice: Stored::restore($choice)? }
                    })?
                })
            }
        }
    };
}

pub(in crate::codec) use {choice, record};

/// Implements `Stored` for types that need no conversion to be stored.
macro_rules! plain {
    ($($kind:ty),* $(,)?) => {$(
        impl Stored<$kind> for $kind {
            fn of(value: &$kind) -> Self {
                value.clone()
            }

            fn restore(self) -> Result<$kind, CodecError> {
                Ok(self)
            }
        }
    )*};
}

/// Newtypes around numbers and bytes.
macro_rules! wrapped {
    ($($value:ident($kind:ty)),* $(,)?) => {$(
        impl Stored<$value> for $kind {
            fn of(value: &$value) -> Self {
                value.0
            }

            fn restore(self) -> Result<$value, CodecError> {
                Ok($value(self))
            }
        }
    )*};
}

/// Enums whose stored numbers are defined in `tally`.
macro_rules! numbered {
    ($($value:ident),* $(,)?) => {$(
        impl Stored<$value> for u8 {
            fn of(value: &$value) -> Self {
                value.number()
            }

            fn restore(self) -> Result<$value, CodecError> {
                $value::from_number(self).ok_or(CodecError::Value(stringify!($value)))
            }
        }
    )*};
}

plain!(bool, u8, u16, u32, u64, u128, String, [u8; 16], [u8; 32], [u64; crate::records::BUCKETS]);
wrapped!(AccountId(u64), NodeId(u64), LogTime(u64), RuleSet(u64), Field(u16), Day(u32));
wrapped!(SessionId([u8; 16]), RequestKey([u8; 16]), Fingerprint([u8; 16]));
wrapped!(FormDigest([u8; 32]), AttachmentId([u8; 32]), ImportId([u8; 8]));
numbered!(Level, Role, Severity, StationKind, TallyState, EventKind, CountKind, EpochCause, RejectionKind);
numbered!(ComplaintKind, ComplaintVerdict, TextState);

impl<T, S: Stored<T>> Stored<Option<T>> for Option<S> {
    fn of(value: &Option<T>) -> Self {
        value.as_ref().map(S::of)
    }

    fn restore(self) -> Result<Option<T>, CodecError> {
        self.map(S::restore).transpose()
    }
}

impl<T, S: Stored<T>> Stored<Box<T>> for Box<S> {
    fn of(value: &Box<T>) -> Self {
        Self::new(S::of(value))
    }

    fn restore(self) -> Result<Box<T>, CodecError> {
        S::restore(*self).map(Box::new)
    }
}

impl<T, S: Stored<T>> Stored<Vec<T>> for Vec<S> {
    fn of(value: &Vec<T>) -> Self {
        value.iter().map(S::of).collect()
    }

    fn restore(self) -> Result<Vec<T>, CodecError> {
        self.into_iter().map(S::restore).collect()
    }
}

impl<T, S: Stored<T>> Stored<(NodeId, T)> for (u64, S) {
    fn of(value: &(NodeId, T)) -> Self {
        (value.0.0, S::of(&value.1))
    }

    fn restore(self) -> Result<(NodeId, T), CodecError> {
        Ok((NodeId(self.0), self.1.restore()?))
    }
}

impl Stored<RuleId> for u8 {
    fn of(value: &RuleId) -> Self {
        value.number()
    }

    fn restore(self) -> Result<RuleId, CodecError> {
        RuleId::new(self).ok_or(CodecError::Value("RuleId"))
    }
}

impl Stored<StationCode> for u64 {
    fn of(value: &StationCode) -> Self {
        value.number()
    }

    fn restore(self) -> Result<StationCode, CodecError> {
        StationCode::new(self).ok_or(CodecError::Value("StationCode"))
    }
}

impl Stored<ContestId> for String {
    fn of(value: &ContestId) -> Self {
        value.as_str().to_owned()
    }

    fn restore(self) -> Result<ContestId, CodecError> {
        ContestId::parse(&self).ok_or(CodecError::Value("ContestId"))
    }
}

/// A region code: the number of its administrative level, then the region's number.
pub(super) type RegionCodeV1 = (u8, u64);

impl Stored<RegionCode> for RegionCodeV1 {
    fn of(value: &RegionCode) -> Self {
        (value.level().number(), value.number())
    }

    fn restore(self) -> Result<RegionCode, CodecError> {
        let level: Level = self.0.restore()?;
        RegionCode::new(level, self.1).ok_or(CodecError::Value("RegionCode"))
    }
}

choice! {
    ScopeV1 for Scope {
        1 => Region(region: RegionCodeV1),
        2 => Station(station: u64),
    }
}
