//! The `Field` trait, which gives a type its wire encoding, and [`record!`], which implements the trait for a struct.
//!
//! Invariant: the order and the types of a record's fields are its wire format, so they never change.

use bytes::Bytes;
use tally::ids::{AttachmentId, LogTime, NodeId};

use super::fields::{Reader, WireError, Writer};
use crate::types::{RaftLogId, RaftVote, raft_log_id, raft_vote, store_log_id, store_vote};

/// A value that is a frame's body or a part of it.
pub(crate) trait Field: Sized {
    fn write(&self, writer: &mut Writer);
    fn read(reader: &mut Reader) -> Result<Self, WireError>;
}

/// Implements [`Field`] for a struct by encoding its fields in order. The `struct` form also defines the type, and the
/// `impl` form takes an existing type. Decoding fails if a field is longer than its `where len <= MAX` allows.
macro_rules! record {
    ($(#[$meta:meta])* struct $name:ident {
        $($(#[$doc:meta])* $field:ident: $kind:ty $(where len <= $max:expr)?,)*
    }) => {
        $(#[$meta])*
        pub(crate) struct $name { $($(#[$doc])* pub(crate) $field: $kind),* }

        record!(impl $name { $($field: $kind $(where len <= $max)?),* });
    };
    (impl $name:ty { $($field:tt: $kind:ty $(where len <= $max:expr)?),* }) => {
        impl $crate::rpc::wire::record::Field for $name {
            fn write(&self, writer: &mut $crate::rpc::wire::fields::Writer) {
                $(<$kind as $crate::rpc::wire::record::Field>::write(&self.$field, writer);)*
            }

            fn read(
                reader: &mut $crate::rpc::wire::fields::Reader,
            ) -> Result<Self, $crate::rpc::wire::fields::WireError> {
                Ok(Self { $($field: {
                    let value = <$kind as $crate::rpc::wire::record::Field>::read(reader)?;
                    $(if value.len() > $max {
                        return Err($crate::rpc::wire::fields::WireError::TooLarge);
                    })?
                    value
                }),* })
            }
        }
    };
}
pub(crate) use record;

/// Implements [`Field`] for each `type => method` pair. The implementation calls `method` on [`Writer`] to encode and
/// on [`Reader`] to decode.
macro_rules! scalars {
    ($($kind:ty => $method:ident),*) => {$(
        impl Field for $kind {
            fn write(&self, writer: &mut Writer) {
                writer.$method(*self);
            }

            fn read(reader: &mut Reader) -> Result<Self, WireError> {
                reader.$method()
            }
        }
    )*};
}

scalars!(bool => flag, u8 => u8, u32 => u32, u64 => u64);
record!(impl NodeId { 0: u64 });
record!(impl LogTime { 0: u64 });
record!(impl AttachmentId { 0: [u8; 32] });
record!(impl store::LogId { term: u64, index: u64 });
record!(impl store::Vote { term: u64, node: u64, committed: bool });

impl Field for () {
    fn write(&self, _: &mut Writer) {}

    fn read(_: &mut Reader) -> Result<Self, WireError> {
        Ok(())
    }
}

impl Field for u128 {
    fn write(&self, writer: &mut Writer) {
        writer.fixed(&self.to_be_bytes());
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        reader.fixed().map(Self::from_be_bytes)
    }
}

impl<const LENGTH: usize> Field for [u8; LENGTH] {
    fn write(&self, writer: &mut Writer) {
        writer.fixed(self);
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        reader.fixed()
    }
}

impl Field for Bytes {
    fn write(&self, writer: &mut Writer) {
        writer.bytes(self);
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        reader.bytes()
    }
}

impl Field for String {
    fn write(&self, writer: &mut Writer) {
        writer.text(self);
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        reader.text()
    }
}

impl<A: Field, B: Field> Field for (A, B) {
    fn write(&self, writer: &mut Writer) {
        self.0.write(writer);
        self.1.write(writer);
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        Ok((A::read(reader)?, B::read(reader)?))
    }
}

/// Encoded as a presence flag, followed by the value if there is one.
impl<T: Field> Field for Option<T> {
    fn write(&self, writer: &mut Writer) {
        writer.flag(self.is_some());
        if let Some(value) = self {
            value.write(writer);
        }
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        reader.flag()?.then(|| T::read(reader)).transpose()
    }
}

/// Encoded as a length, followed by the elements. The list grows only as elements are read, so a false length reserves
/// no memory.
impl<T: Field> Field for Vec<T> {
    fn write(&self, writer: &mut Writer) {
        writer.length(self.len());
        for value in self {
            value.write(writer);
        }
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        (0..reader.length(1)?).map(|_| T::read(reader)).collect()
    }
}

impl Field for RaftLogId {
    fn write(&self, writer: &mut Writer) {
        store_log_id(*self).write(writer);
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        store::LogId::read(reader).map(raft_log_id)
    }
}

impl Field for RaftVote {
    fn write(&self, writer: &mut Writer) {
        store_vote(self).write(writer);
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        store::Vote::read(reader).map(raft_vote)
    }
}
