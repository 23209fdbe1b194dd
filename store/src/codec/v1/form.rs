//! Forms, flags, submissions and receipts.

use tally::form::{Ballots, Form, People, Turnout};
use tally::rules::Flag;
use tally::station::{Receipt, Submission};

use super::record;
use crate::codec::frame::{CodecError, Decode, DecodeError, Decoder, Encode, EncodeError, Encoder, Stored};

record! {
    PeopleV1 for People { male: u32, female: u32, total: u32 }
}

record! {
    TurnoutV1 for Turnout { dpt: PeopleV1, dptb: PeopleV1, dpk: PeopleV1, total: PeopleV1 }
}

record! {
    BallotsV1 for Ballots { received: u32, used: u32, returned: u32, unused: u32 }
}

/// A part of a form. Variants 0 and 1 have the bytes of an `Option`.
#[derive(Clone, Debug, Eq, PartialEq)]
enum PartV1<S> {
    Unknown,
    Whole(S),
    /// Available from feature level 10 on.
    Total(u32),
}

impl<S> PartV1<S> {
    fn of<T>(whole: Option<&T>, total: Option<u32>) -> Self
    where
        S: Stored<T>,
    {
        whole.map(S::of).map(Self::Whole).or_else(|| total.map(Self::Total)).unwrap_or(Self::Unknown)
    }

    fn restore<T>(self) -> Result<(Option<T>, Option<u32>), CodecError>
    where
        S: Stored<T>,
    {
        Ok(match self {
            Self::Unknown => (None, None),
            Self::Whole(whole) => (Some(whole.restore()?), None),
            Self::Total(total) => (None, Some(total)),
        })
    }
}

impl<S: Encode> Encode for PartV1<S> {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        match self {
            Self::Unknown => 0_u8.encode(encoder),
            Self::Whole(whole) => (1_u8, whole).encode(encoder),
            Self::Total(total) => (2_u8, total).encode(encoder),
        }
    }
}

impl<Context, S: Decode<Context>> Decode<Context> for PartV1<S> {
    fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
        match u8::decode(decoder)? {
            0 => Ok(Self::Unknown),
            1 => S::decode(decoder).map(Self::Whole),
            2 => u32::decode(decoder).map(Self::Total),
            _ => Err(DecodeError::Other("PartV1")),
        }
    }
}

/// Not a `record!`, because each [`PartV1`] stores two fields of [`Form`].
#[derive(Clone, Debug, Eq, PartialEq)]
pub(in crate::codec) struct FormV1 {
    registered: PartV1<PeopleV1>,
    turnout: PartV1<TurnoutV1>,
    ballots: Option<BallotsV1>,
    disabled: Option<PeopleV1>,
    votes: Vec<u32>,
    valid: Option<u32>,
    invalid: Option<u32>,
    total: Option<u32>,
}

impl Encode for FormV1 {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        let Self { registered, turnout, ballots, disabled, votes, valid, invalid, total } = self;
        (registered, turnout, ballots, disabled, votes, valid, invalid, total).encode(encoder)
    }
}

impl<Context> Decode<Context> for FormV1 {
    fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
        let (registered, turnout, ballots, disabled, votes, valid, invalid, total) = Decode::decode(decoder)?;
        Ok(Self { registered, turnout, ballots, disabled, votes, valid, invalid, total })
    }
}

impl Stored<Form> for FormV1 {
    fn of(form: &Form) -> Self {
        Self {
            registered: PartV1::of(form.registered.as_ref(), form.registered_total),
            turnout: PartV1::of(form.turnout.as_ref(), form.turnout_total),
            ballots: Stored::of(&form.ballots),
            disabled: Stored::of(&form.disabled),
            votes: form.votes.clone(),
            valid: form.valid,
            invalid: form.invalid,
            total: form.total,
        }
    }

    fn restore(self) -> Result<Form, CodecError> {
        let (registered, registered_total) = self.registered.restore()?;
        let (turnout, turnout_total) = self.turnout.restore()?;
        Ok(Form {
            registered,
            turnout,
            registered_total,
            turnout_total,
            ballots: self.ballots.restore()?,
            disabled: self.disabled.restore()?,
            votes: self.votes,
            valid: self.valid,
            invalid: self.invalid,
            total: self.total,
        })
    }
}

record! {
    FlagV1 for Flag { rule: u8, severity: u8, fields: Vec<u16> }
}

record! {
    SubmissionV1 for Submission {
        form: FormV1,
        confirm: u64,
        reason: Option<String>,
        attachments: Vec<[u8; 32]>,
        holders: Vec<u64>,
        observed_at: Option<u64>,
        count_kind: u8,
    }
}

record! {
    ReceiptV1 for Receipt {
        contest: String,
        station: u64,
        revision: u32,
        index: u64,
        term: u64,
        at: u64,
        digest: [u8; 32],
        leaf_index: u64,
        node: u64,
    }
}
