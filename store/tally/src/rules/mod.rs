//! The rules that check a form (`docs/running/rules.md`), as a table. Each rule has a number, a name, a severity and a
//! function.
//!
//! Invariant: a rule reads one form, its contest, its station and the state left by earlier log entries. It computes in
//! integers and gives the same result on every node. A rule that needs an unknown part of the form is skipped.

pub mod bounds;
mod change;
pub mod complaint;
mod identities;
mod input;
mod limits;
mod neighbours;
mod register;
mod shares;
mod time;
mod zeros;

use alloc::vec::Vec;

use crate::contest::Contest;
use crate::form::Form;
use crate::station::Station;

pub use self::input::Circumstances;
use self::input::{Finding, RuleInput};
pub use crate::flag::{
    Flag, LARGE_CHANGE, PHOTOS_FOLLOW, READINGS_DIFFER, RuleId, RuleSet, SAME_ELSEWHERE, Severity,
    VOTER_LIST_DIFFERS,
};

/// A rule that leads to a flag.
pub struct Rule {
    pub id: RuleId,
    /// A short name for documents and metrics; never shown to officers.
    pub name: &'static str,
    /// The rule's usual severity.
    pub severity: Severity,
    /// The rule's severity for a large violation.
    pub severity_max: Severity,
    check: fn(&RuleInput<'_>) -> Option<Finding>,
}

const fn rule(
    number: u8,
    name: &'static str,
    (severity, severity_max): (Severity, Severity),
    check: fn(&RuleInput<'_>) -> Option<Finding>,
) -> Rule {
    let Some(id) = RuleId::new(number) else { panic!("a rule's number is 1 to 63") };
    Rule { id, name, severity, severity_max, check }
}

const NOTE_TO_HOLD: (Severity, Severity) = (Severity::Note, Severity::Hold);
const NOTE: (Severity, Severity) = (Severity::Note, Severity::Note);
const CONFIRM: (Severity, Severity) = (Severity::Confirm, Severity::Confirm);
const CONFIRM_TO_HOLD: (Severity, Severity) = (Severity::Confirm, Severity::Hold);
const HOLD: (Severity, Severity) = (Severity::Hold, Severity::Hold);

/// The rules, sorted by number. Some rules are checked elsewhere: R03 in [`bounds`], and R01, R02, R04 and R05 while a
/// command is decided. R18 is raised when a second reading differs from the form ([`READINGS_DIFFER`]).
pub const RULES: &[Rule] = &[
    rule(7, "votes-valid", CONFIRM_TO_HOLD, identities::votes_sum_to_valid),
    rule(8, "valid-invalid-total", CONFIRM, identities::valid_and_invalid_are_total),
    rule(9, "total-turnout", CONFIRM, identities::total_is_turnout),
    rule(10, "total-ballots-used", CONFIRM, identities::total_is_ballots_used),
    rule(11, "turnout-sum", CONFIRM, identities::turnout_rows_sum_to_total),
    rule(12, "male-female-total", CONFIRM, identities::male_plus_female_is_total),
    rule(13, "ballots-sum", CONFIRM, identities::ballots_sum_to_received),
    rule(14, "turnout-roll", CONFIRM, limits::turnout_within_voter_list),
    rule(15, "total-ballots-received", HOLD, limits::total_within_ballots),
    rule(16, "roll-register", NOTE_TO_HOLD, register::voter_list_matches_register),
    rule(17, "station-size", HOLD, limits::station_size),
    rule(21, "zeros", HOLD, zeros::all_zeros),
    rule(22, "one-option", NOTE, shares::one_option_has_all),
    rule(23, "turnout", NOTE, shares::turnout_is_usual),
    rule(24, "invalid-special", NOTE, shares::invalid_and_special_are_few),
    rule(25, "unlike-village", NOTE, neighbours::shares_match_village),
    rule(26, "same-elsewhere", NOTE_TO_HOLD, neighbours::same_elsewhere),
    rule(27, "large-change", NOTE, change::large_change),
    rule(28, "before-poll-end", NOTE, time::counted_after_the_poll),
    rule(29, "votes-register", NOTE_TO_HOLD, register::votes_match_register),
];

/// Checks a form on its own: [`check_in`] without context.
pub fn check(form: &Form, contest: &Contest, station: &Station) -> Vec<Flag> {
    check_in(form, contest, station, Circumstances::default())
}

/// Returns one flag per broken rule, in rule order. A flag has the highest severity found for its rule, and all
/// affected boxes. Skips a rule if the contest exempts the station's region from it.
pub fn check_in(
    form: &Form,
    contest: &Contest,
    station: &Station,
    circumstances: Circumstances<'_>,
) -> Vec<Flag> {
    let input = RuleInput { form, contest, station, circumstances };
    let flag = |rule: &Rule| {
        let Finding { severity, fields } = (rule.check)(&input)?;
        Some(Flag { rule: rule.id, severity, fields })
    };
    RULES.iter().filter(|rule| !exempt(rule.id, contest, station)).filter_map(flag).collect()
}

fn exempt(rule: RuleId, contest: &Contest, station: &Station) -> bool {
    let village = station.code.village();
    contest.exemptions.iter().any(|exemption| exemption.rule == rule && exemption.region.contains(village))
}

#[cfg(test)]
mod tests {
    use super::{RULES, check};
    use crate::contest::{Contest, Exemption};
    use crate::region::RegionCode;
    use crate::tests::fixtures;

    #[test]
    fn rules_are_sorted_by_number() {
        assert!(RULES.is_sorted_by_key(|rule| rule.id));
        assert!(RULES.iter().all(|rule| rule.severity <= rule.severity_max));
    }

    #[test]
    fn consistent_form_has_no_flags() {
        assert_eq!(check(&fixtures::whole_form(), &fixtures::contest(), &fixtures::station()), []);
    }

    #[test]
    fn rule_exemption_applies_only_in_the_given_region() {
        let mut form = fixtures::whole_form();
        form.votes[0] += 1;
        let rule = check(&form, &fixtures::contest(), &fixtures::station())[0].rule;
        let exempt = |region: &str| {
            let region = RegionCode::parse(region).unwrap();
            let contest = Contest { exemptions: [Exemption { rule, region }].into(), ..fixtures::contest() };
            check(&form, &contest, &fixtures::station()).is_empty()
        };
        assert!(exempt("1101") && exempt("0"));
        assert!(!exempt("1102") && !exempt("12"));
    }

    #[test]
    fn flags_are_sorted_by_rule_and_field() {
        // Station 1407032002007, as published during the count: nearly every box was misread.
        let row = [
            62, 222, 25, 255, 135, 121, 154, 131, 833, 888, 400, 8, 415, 847, 888, 203, 178, 101, 204, 0, 204,
        ];
        let flags = check(&fixtures::published(row), &fixtures::contest(), &fixtures::station());
        let rules: alloc::vec::Vec<u8> = flags.iter().map(|flag| flag.rule.number()).collect();
        assert_eq!(rules, [7, 9, 11, 12, 14, 17, 24]);
        assert!(flags.iter().all(|flag| flag.fields.is_sorted_by(|left, right| left < right)));
    }
}
