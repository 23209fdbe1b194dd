//! Error messages for commands that conflict with the master data (regions, stations and contests).

use tally::amendment::{Obstacle, Withdrawal};

pub fn withdrawal_message(withdrawal: Withdrawal) -> texts::Message {
    match withdrawal {
        Withdrawal::NotHeld => texts::station_withdrawn(),
        Withdrawal::MergedInto(station) => texts::station_merged(station),
        Withdrawal::MovedTo(station) => texts::station_moved(station),
    }
}

/// Explains why the master data blocks a command, and how to resolve that.
pub(super) fn obstacle_message(obstacle: Obstacle) -> texts::Message {
    match obstacle {
        Obstacle::Withdrawn(withdrawal) => withdrawal_message(withdrawal),
        Obstacle::RegionMissing(region) => texts::region_missing(region),
        Obstacle::RegionHasForms(region) => texts::region_has_forms(region),
        Obstacle::ContestNotAtTarget(contest) => texts::contest_not_at_target(contest),
        Obstacle::Retired => texts::contest_retired(),
        Obstacle::RegionHasStations => texts::region_has_stations(),
        Obstacle::OptionsHaveForms => texts::options_have_forms(),
        Obstacle::TargetUnfit => texts::target_unfit(),
        Obstacle::CodeTaken => texts::code_taken(),
        Obstacle::FormsExist => texts::rehearsal_after_forms(),
        Obstacle::RehearsalEnding => texts::rehearsal_ending(),
        Obstacle::OptionUnknown => texts::option_not_on_ballot(),
        Obstacle::EntryFull => texts::entry_full(),
        Obstacle::TooMuchWork => texts::too_much_work(),
        Obstacle::RehearsalOver => texts::rehearsal_over(),
        Obstacle::BeforePoll => texts::before_poll_day(),
        Obstacle::CountOpening => texts::count_opening(),
        Obstacle::PollBegun => texts::rehearsal_on_poll_day(),
        Obstacle::NewVote => texts::new_vote(),
        Obstacle::ClosedForGood => texts::closed_for_good(),
        Obstacle::StationHasForm => texts::station_has_form(),
        Obstacle::CountPublic => texts::count_public(),
    }
}
