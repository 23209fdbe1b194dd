//! Fields of frames: integers big-endian, byte strings with a 32-bit length before them.
//!
//! Invariant: every read checks the remaining length first.
#![warn(clippy::arithmetic_side_effects, clippy::as_conversions)]

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};

#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
pub(crate) enum WireError {
    #[error("the frame is cut short")]
    Short,
    #[error("the frame is too large")]
    TooLarge,
    #[error("the frame's format {0} is not known")]
    Format(u8),
    #[error("the frame is of kind {0}, not the one expected")]
    Kind(u8),
    #[error("the frame's checksum is wrong")]
    Checksum,
    #[error("the frame contains an invalid value")]
    Value,
    #[error("bytes are left over in the frame")]
    Leftover,
}

pub(crate) struct Writer {
    pub(super) buffer: BytesMut,
}

impl Writer {
    pub(crate) const fn new(buffer: BytesMut) -> Self {
        Self { buffer }
    }

    pub(crate) fn into_bytes(self) -> Bytes {
        self.buffer.freeze()
    }

    pub(crate) fn u8(&mut self, value: u8) {
        self.buffer.put_u8(value);
    }

    pub(crate) fn flag(&mut self, value: bool) {
        self.buffer.put_u8(u8::from(value));
    }

    pub(crate) fn u32(&mut self, value: u32) {
        self.buffer.put_u32(value);
    }

    pub(crate) fn u64(&mut self, value: u64) {
        self.buffer.put_u64(value);
    }

    pub(crate) fn fixed(&mut self, value: &[u8]) {
        self.buffer.put_slice(value);
    }

    /// Writes the length of a list or string. A length above `u32::MAX` saturates, and the reader refuses the frame.
    pub(crate) fn length(&mut self, value: usize) {
        self.buffer.put_u32(u32::try_from(value).unwrap_or(u32::MAX));
    }

    pub(crate) fn bytes(&mut self, value: &[u8]) {
        self.length(value.len());
        self.buffer.put_slice(value);
    }

    pub(crate) fn text(&mut self, value: &str) {
        self.bytes(value.as_bytes());
    }
}

#[derive(Debug)]
pub(crate) struct Reader {
    buffer: Bytes,
}

impl Reader {
    pub(crate) const fn new(buffer: Bytes) -> Self {
        Self { buffer }
    }

    pub(crate) fn u8(&mut self) -> Result<u8, WireError> {
        self.buffer.try_get_u8().map_err(|_| WireError::Short)
    }

    pub(crate) fn flag(&mut self) -> Result<bool, WireError> {
        match self.u8()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(WireError::Value),
        }
    }

    pub(crate) fn u32(&mut self) -> Result<u32, WireError> {
        self.buffer.try_get_u32().map_err(|_| WireError::Short)
    }

    pub(crate) fn u64(&mut self) -> Result<u64, WireError> {
        self.buffer.try_get_u64().map_err(|_| WireError::Short)
    }

    pub(crate) fn fixed<const LENGTH: usize>(&mut self) -> Result<[u8; LENGTH], WireError> {
        let mut value = [0; LENGTH];
        self.buffer.try_copy_to_slice(&mut value).map_err(|_| WireError::Short)?;
        Ok(value)
    }

    /// Reads a list's length. Fails unless at least `bytes_each` bytes per element remain.
    pub(crate) fn length(&mut self, bytes_each: usize) -> Result<usize, WireError> {
        let length = usize::try_from(self.u32()?).map_err(|_| WireError::TooLarge)?;
        if length.checked_mul(bytes_each).is_none_or(|bytes| bytes > self.buffer.remaining()) {
            return Err(WireError::Short);
        }
        Ok(length)
    }

    pub(crate) fn bytes(&mut self) -> Result<Bytes, WireError> {
        let length = self.length(1)?;
        Ok(self.buffer.split_to(length))
    }

    pub(crate) fn text(&mut self) -> Result<String, WireError> {
        String::from_utf8(self.bytes()?.to_vec()).map_err(|_| WireError::Value)
    }

    /// Fails if any bytes remain.
    pub(crate) fn end(self) -> Result<(), WireError> {
        if self.buffer.has_remaining() { Err(WireError::Leftover) } else { Ok(()) }
    }
}
