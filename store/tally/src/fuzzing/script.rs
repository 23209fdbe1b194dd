//! Reads fuzzer bytes as choices and numbers.
//!
//! Invariant: any bytes are a valid script. It ends where the bytes end.

use alloc::vec::Vec;

use crate::form::{Ballots, Form, People, Turnout};

/// The unread bytes.
pub(super) struct Script<'a>(&'a [u8]);

impl<'a> Script<'a> {
    pub(super) const fn of(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }

    pub(super) fn byte(&mut self) -> Option<u8> {
        let (first, rest) = self.0.split_first()?;
        self.0 = rest;
        Some(*first)
    }

    pub(super) fn choose<T: Clone>(&mut self, all: &[T]) -> Option<T> {
        let byte = usize::from(self.byte()?);
        all.get(byte.checked_rem(all.len())?).cloned()
    }

    /// Reads a boolean that is seldom true.
    pub(super) fn rare_flag(&mut self) -> Option<bool> {
        Some(self.byte()? >= 0xe0)
    }

    /// Reads a number for a box of a form, up to 65535. Returns 0 once the script is used up.
    fn figure(&mut self) -> u32 {
        let high = self.byte().unwrap_or(0);
        let low = self.byte().unwrap_or(0);
        u32::from(u16::from_be_bytes([high, low]))
    }

    /// An arbitrary `u32`, from the full range.
    fn number(&mut self) -> u32 {
        let high = self.figure();
        let low = self.figure();
        high.wrapping_shl(16) | low
    }

    fn people(&mut self) -> People {
        People { male: self.number(), female: self.number(), total: self.number() }
    }

    pub(super) fn wild_form(&mut self) -> Form {
        let known = self.byte().unwrap_or(0);
        let has = |bit: u8| known & (1 << bit) == 0;
        let options = usize::from(self.byte().unwrap_or(3)) % 6;
        let votes: Vec<u32> = (0..options).map(|_| self.number()).collect();
        Form {
            registered: has(0).then(|| self.people()),
            turnout: has(1).then(|| {
                let dpt = self.people();
                let dptb = self.people();
                let dpk = self.people();
                let total = self.people();
                Turnout { dpt, dptb, dpk, total }
            }),
            registered_total: None,
            turnout_total: None,
            ballots: has(2).then(|| Ballots {
                received: self.number(),
                used: self.number(),
                returned: self.number(),
                unused: self.number(),
            }),
            disabled: has(3).then(|| self.people()),
            votes,
            valid: has(4).then(|| self.number()),
            invalid: has(5).then(|| self.number()),
            total: has(6).then(|| self.number()),
        }
    }

    /// A realistic form with three options. Its sums are correct or slightly off.
    pub(super) fn plausible_form(&mut self) -> Option<Form> {
        let votes = [self.byte()?, self.byte()?, self.byte()?].map(u32::from);
        let invalid = u32::from(self.byte()? % 9);
        let off = self.byte()?;
        // Three in four forms are consistent. In the others, `valid` exceeds the sum of the votes by up to 31.
        let off = if off < 0xc0 { 0 } else { u32::from(off & 0x1f) };
        let absent = u32::from(self.byte()? % 30);
        let valid = votes.iter().sum::<u32>() + off;
        let total = valid + invalid;
        let all = total + absent;
        let people = |total: u32| People { male: total / 2, female: total.div_ceil(2), total };
        let dpt = people(total);
        let none = People::default();
        Some(Form {
            registered: Some(people(all)),
            turnout: Some(Turnout { dpt, dptb: none, dpk: none, total: dpt }),
            registered_total: None,
            turnout_total: None,
            ballots: Some(Ballots { received: all, used: total, returned: 0, unused: absent }),
            disabled: Some(none),
            votes: votes.into(),
            valid: Some(valid),
            invalid: Some(invalid),
            total: Some(total),
        })
    }
}
