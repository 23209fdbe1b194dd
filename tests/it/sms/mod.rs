//! Forms by SMS, with the real gateway, `gammu-smsd` and Kannel.

mod faults;
mod gateway;
mod kannel;
mod phone;
