//! Tests forms sent by SMS, using the real programs: `rakit sms`, `gammu-smsd` and Kannel.

mod faults;
mod gateway;
mod kannel;
mod phone;
