//! Generates the amendments that move the poll day, open the count, and change what a contest covers or asks for.

use crate::amendment::Amendment;
use crate::calendar::Day;
use crate::contest::{Contest, PartialCoverage};
use crate::principal::Principal;
use crate::sample::{self, ppwp, station};

use super::script::Script;

/// A history begins on the first of these days.
const POLL_DAYS: [Day; 2] = [Day(19_767), Day(19_768)];

pub(super) fn next(script: &mut Script<'_>) -> Option<(Principal, Amendment)> {
    let choice = script.byte()?;
    let flag = choice >= 0x80;
    let amendment = match choice % 8 {
        0..3 => return Some((Principal::System, Amendment::EndRehearsal)),
        3..6 => Amendment::CorrectContest(Contest {
            poll_day: Some(script.choose(&POLL_DAYS)?),
            ..sample::contest()
        }),
        6 if choice & 8 != 0 => Amendment::SetShortForm { contest: ppwp(), short_form: flag },
        6 => Amendment::SetCoverage {
            contest: ppwp(),
            coverage: flag.then_some(PartialCoverage { villages: choice.into(), villages_all: 200 }),
        },
        _ if choice & 8 != 0 && flag => Amendment::KeepPrivate([choice; 32]),
        _ if choice & 8 != 0 => Amendment::OpenCount,
        _ => Amendment::SetLeftOut {
            contest: ppwp(),
            station: station(script.choose(&sample::STATIONS)?),
            left_out: flag,
        },
    };
    Some((sample::ADMIN, amendment))
}
