//! A mobile network that loses, repeats, delays and damages messages.
//!
//! Invariant: a damaged copy differs in one character. The SMS formats promise to detect or tolerate such damage.

use chaos_checkers::rng::Rng;
use chaos_checkers::sms::Delivery;

use super::encoder::has_checksum;
use super::typing::Message;

pub(super) const MINUTE_S: u64 = 60;
pub(super) const HOUR_S: u64 = 60 * MINUTE_S;
pub(super) const DELAY_S_MAX: u64 = 6 * HOUR_S;
const LOST_PERCENT: u64 = 5;
/// Probability, in percent, that the network delivers one more copy of a message.
const COPY_PERCENT: u64 = 20;
const COPIES_MAX: usize = 3;
/// Percentage of duplicates that reach the other gateway instead of the intended one.
const STRAY_PERCENT: u64 = 30;
const DELAYED_PERCENT: u64 = 20;
const DAMAGED_PERCENT: u64 = 5;
/// The characters that can replace a damaged character.
const NOISE: &[u8] = b"0123456789012345678901234567890123456789AEIKLORXZaeiloxz-*?@ ,.\n";

/// A message as it arrives at a gateway.
#[derive(Clone, Debug)]
pub(super) struct Arrival {
    pub(super) delivery: Delivery,
    pub(super) text: String,
    /// The network's time stamp, in seconds since vote counting began.
    pub(super) sent_s: u64,
}

/// Counts of the network's faults.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NetworkFaults {
    pub(super) lost: usize,
    pub(super) repeated: usize,
    pub(super) delayed: usize,
    pub(super) damaged: usize,
}

/// Returns true with a probability of `percent`. Increments `count` if it returns true.
fn happens(count: &mut usize, percent: u64, rng: &mut Rng) -> bool {
    let happens = rng.percent(percent);
    *count += usize::from(happens);
    happens
}

fn damaged(message: &Message, rng: &mut Rng) -> String {
    loop {
        let (mut bytes, place) = (message.text.clone().into_bytes(), rng.index(message.text.len()));
        if let Some((byte, noise)) = bytes.get_mut(place).zip(NOISE.get(rng.index(NOISE.len()))) {
            *byte = *noise;
        }
        let text = String::from_utf8_lossy(&bytes).into_owned();
        // Try again if the checksum is still valid after the damage (a chance of 1 in 262,144). Only the MAC would
        // detect such damage, and the sender would then have to resend all messages of the form.
        if text != message.text && !message.unchecked.contains(&place) && !has_checksum(&text) {
            return text;
        }
    }
}

impl NetworkFaults {
    /// Sends a message through the faulty network, which may lose or duplicate it. Returns each copy that arrives, with
    /// its arrival time. `intended` is the delivery that would happen without faults.
    pub(super) fn carry(
        &mut self,
        message: &Message,
        (intended, sent_s): (Delivery, u64),
        rng: &mut Rng,
    ) -> Vec<(u64, Arrival)> {
        let mut copies = Vec::new();
        let mut arrives = !happens(&mut self.lost, LOST_PERCENT, rng);
        while arrives {
            let is_stray = !copies.is_empty() && rng.percent(STRAY_PERCENT);
            let is_damaged = happens(&mut self.damaged, DAMAGED_PERCENT, rng);
            let text = if is_damaged { damaged(message, rng) } else { message.text.clone() };
            let is_delayed = happens(&mut self.delayed, DELAYED_PERCENT, rng);
            let delay_s = if is_delayed { rng.between(HOUR_S, DELAY_S_MAX) } else { rng.below(MINUTE_S) };
            let gateway = intended.gateway ^ usize::from(is_stray);
            let delivery = Delivery { gateway, damaged: is_damaged, ..intended };
            copies.push((sent_s + delay_s, Arrival { delivery, text, sent_s }));
            arrives = copies.len() < COPIES_MAX && happens(&mut self.repeated, COPY_PERCENT, rng);
        }
        copies
    }
}
