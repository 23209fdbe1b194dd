//! A model of a form's life cycle: which role may take which step, and the resulting state.
//!
//! Invariant: the model follows `docs/running/forms.md` and is independent of the product's code. It represents a
//! form's whole content by one number, so it cannot compare votes. The caller must decide whether a correction is a
//! large change.

/// Identifies an account.
pub type Person = u64;
/// Returns whether a correction is a large change (rule R27). The arguments are the old and the new form, each
/// represented by one number.
pub type LargeChangeRule = fn(u64, u64) -> bool;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Role {
    /// Submits and corrects forms.
    Officer,
    /// Enters second readings.
    Reviewer,
    /// Puts forms on hold, and releases, approves and certifies them, at every level. From feature level 11 on, also writes them.
    Certifier,
    /// Has the rights of all other roles.
    Chief,
}

/// The region level of a certification, highest first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Level {
    Nation,
    Province,
    /// A regency or a city.
    Regency,
    District,
}

impl Level {
    /// All levels, lowest first.
    pub const UPWARDS: [Self; 4] = [Self::District, Self::Regency, Self::Province, Self::Nation];

    /// The level's name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Nation => "nation",
            Self::Province => "province",
            Self::Regency => "regency",
            Self::District => "district",
        }
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum FormAction {
    /// Reports or corrects the form, with or without a reason.
    Write {
        /// The form's content, which the model represents as a single number.
        value: u64,
        reason: bool,
    },
    /// A reviewer enters the form's numbers a second time.
    Read {
        /// The content that the reviewer entered, represented by a single number.
        value: u64,
    },
    /// Excludes the form from the totals.
    Hold,
    /// Includes the form in the totals again.
    Release,
    /// Approves a correction that is large enough to need approval.
    Approve,
    Certify(Level),
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct FormStepRequest {
    pub by: Person,
    pub role: Role,
    /// The revision that the requester had seen.
    pub seen: u32,
    pub action: FormAction,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Refusal {
    /// The role may not take this step.
    Forbidden,
    /// The requester wrote the form or did its second reading, and so may not take this step.
    SamePerson,
    /// The form's current revision is not the one that the requester had seen.
    Stale,
    /// The form's state does not allow the step.
    State,
    ReasonMissing,
}

impl FormStepRequest {
    /// Whether it is a certifier's form, which a cluster below feature level 11 forbids.
    pub fn needs_level_11(&self) -> bool {
        self.role == Role::Certifier && matches!(self.action, FormAction::Write { .. })
    }
}

impl Refusal {
    /// Its code on the wire.
    pub const fn code(self) -> &'static str {
        match self {
            Self::Forbidden | Self::SamePerson => "forbidden",
            Self::Stale => "stale-revision",
            Self::State => "invalid-state",
            Self::ReasonMissing => "confirmation-required",
        }
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Readings {
    One,
    Agreed,
    Differ(Person, u64),
}

/// The modelled state of a form.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Form {
    pub revision: u32,
    pub value: u64,
    author: Person,
    readings: Readings,
    certified: Option<Level>,
    held: bool,
    pending: bool,
}

impl Form {
    pub const fn state(&self) -> &'static str {
        match self.readings {
            _ if self.held => "held",
            Readings::Differ(..) => "disputed",
            Readings::One | Readings::Agreed if self.certified.is_some() => "certified",
            Readings::Agreed => "reviewed",
            Readings::One => "reported",
        }
    }

    fn written(
        before: Option<&Self>,
        author: Person,
        value: u64,
        readings: Readings,
        large: LargeChangeRule,
    ) -> Self {
        let follows_up =
            |before: &Self| before.certified.is_some() || before.pending || large(before.value, value);
        Self {
            revision: before.map_or(0, |before| before.revision) + 1,
            value,
            author,
            readings,
            certified: None,
            held: before.is_some_and(|before| before.held),
            // A correction needs no approval if it results from two readings that agree.
            pending: readings == Readings::One && before.is_some_and(follows_up),
        }
    }
}

/// Whether `role` permits `action`, whatever the state of the form and the feature level.
pub const fn may_take(role: Role, action: FormAction) -> bool {
    match action {
        FormAction::Write { .. } => matches!(role, Role::Officer | Role::Chief),
        FormAction::Read { .. } => matches!(role, Role::Reviewer | Role::Chief),
        FormAction::Hold | FormAction::Release | FormAction::Approve | FormAction::Certify(_) => {
            matches!(role, Role::Certifier | Role::Chief)
        }
    }
}

/// Applies a step. Returns the new form and the name of its history event.
///
/// # Errors
/// When the step is refused.
pub fn next(
    before: Option<&Form>,
    asked: &FormStepRequest,
    large: LargeChangeRule,
) -> Result<(Form, &'static str), Refusal> {
    let is_certifier = asked.role == Role::Certifier;
    if !may_take(asked.role, asked.action) && !asked.needs_level_11() {
        return Err(Refusal::Forbidden);
    }
    if asked.seen != before.map_or(0, |form| form.revision) {
        return Err(Refusal::Stale);
    }
    if is_certifier && matches!(asked.action, FormAction::Write { reason: false, .. }) {
        return Err(Refusal::ReasonMissing);
    }
    let Some(form) = before else {
        let FormAction::Write { value, .. } = asked.action else { return Err(Refusal::Stale) };
        return Ok((Form::written(None, asked.by, value, Readings::One, large), "report"));
    };
    match asked.action {
        FormAction::Write { value, reason } => match (form.state(), form.certified) {
            ("certified", _) if !is_certifier => Err(Refusal::State),
            (_, Some(_)) if !reason => Err(Refusal::ReasonMissing),
            _ => Ok((Form::written(before, asked.by, value, Readings::One, large), "correction")),
        },
        FormAction::Read { value } => read(form, asked.by, value, large),
        FormAction::Hold if form.held => Err(Refusal::State),
        FormAction::Hold => Ok((Form { held: true, ..*form }, "hold")),
        FormAction::Release if !form.held => Err(Refusal::State),
        FormAction::Release => Ok((Form { held: false, ..*form }, "release")),
        FormAction::Approve if !form.pending => Err(Refusal::State),
        FormAction::Approve if form.author == asked.by => Err(Refusal::SamePerson),
        FormAction::Approve => Ok((Form { pending: false, ..*form }, "approval")),
        FormAction::Certify(level) => {
            let higher = match form.state() {
                "reported" | "reviewed" => true,
                "certified" => form.certified.is_some_and(|certified| level < certified),
                _ => false,
            };
            if !higher || form.pending {
                Err(Refusal::State)
            } else if is_certifier && form.author == asked.by && form.state() == "reported" {
                Err(Refusal::SamePerson)
            } else {
                Ok((Form { certified: Some(level), ..*form }, "certification"))
            }
        }
    }
}

fn read(
    form: &Form,
    by: Person,
    value: u64,
    large: LargeChangeRule,
) -> Result<(Form, &'static str), Refusal> {
    if form.state() == "certified" {
        return Err(Refusal::State);
    }
    let second = match form.readings {
        Readings::Differ(reader, read) => Some((reader, read)),
        Readings::One | Readings::Agreed => None,
    };
    if form.author == by || second.is_some_and(|(reader, _)| reader == by) {
        return Err(Refusal::SamePerson);
    }
    let readings = match second {
        _ if value == form.value => Readings::Agreed,
        Some((reader, read)) if read == value => {
            let form = Form::written(Some(form), reader, value, Readings::Agreed, large);
            return Ok((form, "correction"));
        }
        Some((reader, read)) => Readings::Differ(reader, read),
        None => Readings::Differ(by, value),
    };
    Ok((Form { readings, ..*form }, "review"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn never(_: u64, _: u64) -> bool {
        false
    }

    fn asked(by: Person, role: Role, seen: u32, action: FormAction) -> FormStepRequest {
        FormStepRequest { by, role, seen, action }
    }

    /// Applies the steps. Returns the final state or the refusal.
    fn through(steps: &[FormStepRequest]) -> Result<&'static str, Refusal> {
        let mut form = None;
        for step in steps {
            form = Some(next(form.as_ref(), step, never)?.0);
        }
        Ok(form.map_or("absent", |form| form.state()))
    }

    fn report() -> FormStepRequest {
        asked(1, Role::Chief, 0, FormAction::Write { value: 10, reason: false })
    }

    fn reads(by: Person, seen: u32, value: u64) -> FormStepRequest {
        asked(by, Role::Reviewer, seen, FormAction::Read { value })
    }

    fn chief(seen: u32, action: FormAction) -> FormStepRequest {
        asked(9, Role::Chief, seen, action)
    }

    #[test]
    fn third_reading_settles_dispute() {
        assert_eq!(through(&[report(), reads(2, 1, 10)]), Ok("reviewed"));
        assert_eq!(through(&[report(), reads(2, 1, 11)]), Ok("disputed"));
        assert_eq!(through(&[report(), reads(2, 1, 11), reads(3, 1, 12)]), Ok("disputed"));
        assert_eq!(through(&[report(), reads(2, 1, 11), reads(3, 1, 10)]), Ok("reviewed"));
        // The second and third readings agree, so their numbers replace the form. The second reader becomes the author
        // of this new revision, and may not review it.
        let decided = [report(), reads(2, 1, 11), reads(3, 1, 11)];
        assert_eq!(through(&decided), Ok("reviewed"));
        assert_eq!(through(&[&decided[..], &[reads(2, 2, 11)]].concat()), Err(Refusal::SamePerson));
        assert_eq!(through(&[report(), reads(2, 1, 11), reads(2, 1, 10)]), Err(Refusal::SamePerson));
        assert_eq!(
            through(&[report(), asked(1, Role::Chief, 1, FormAction::Read { value: 10 })]),
            Err(Refusal::SamePerson)
        );
    }

    #[test]
    fn certified_form_must_be_held_before_correction() {
        let (district, nation) = (FormAction::Certify(Level::District), FormAction::Certify(Level::Nation));
        let correct = |seen, reason| chief(seen, FormAction::Write { value: 12, reason });
        let certified = [report(), chief(1, district)];
        let then = |more: &[FormStepRequest]| through(&[&certified[..], more].concat());
        assert_eq!(then(&[]), Ok("certified"));
        assert_eq!(then(&[chief(1, district)]), Err(Refusal::State));
        assert_eq!(then(&[chief(1, nation)]), Ok("certified"));
        assert_eq!(then(&[chief(1, nation), chief(1, district)]), Err(Refusal::State));
        assert_eq!(then(&[correct(1, true)]), Err(Refusal::State));
        let held = chief(1, FormAction::Hold);
        assert_eq!(then(&[held, chief(1, FormAction::Release)]), Ok("certified"));
        assert_eq!(then(&[held, correct(1, false)]), Err(Refusal::ReasonMissing));
        let (release, certify) = (chief(2, FormAction::Release), chief(2, district));
        assert_eq!(then(&[held, correct(1, true), release]), Ok("reported"));
        assert_eq!(then(&[held, correct(1, true), release, certify]), Err(Refusal::State));
        assert_eq!(then(&[held, correct(1, true), chief(2, FormAction::Approve)]), Err(Refusal::SamePerson));
        let approve = asked(4, Role::Certifier, 2, FormAction::Approve);
        assert_eq!(then(&[held, correct(1, true), release, approve, certify]), Ok("certified"));
    }

    #[test]
    fn certifier_writes_with_a_reason_and_needs_a_second_person() {
        let write = |seen, reason| asked(4, Role::Certifier, seen, FormAction::Write { value: 12, reason });
        let certify = asked(4, Role::Certifier, 1, FormAction::Certify(Level::District));
        assert_eq!(through(&[write(0, false)]), Err(Refusal::ReasonMissing));
        assert_eq!(through(&[write(0, true), certify]), Err(Refusal::SamePerson));
        assert_eq!(through(&[write(0, true), reads(2, 1, 12), certify]), Ok("certified"));
        assert_eq!(through(&[report(), certify, write(1, true)]), Ok("reported"));
    }

    #[test]
    fn form_action_is_refused_when_a_precondition_fails() {
        assert_eq!(through(&[reads(2, 0, 10)]), Err(Refusal::Stale));
        assert_eq!(through(&[report(), reads(2, 2, 10)]), Err(Refusal::Stale));
        assert_eq!(
            through(&[report(), asked(3, Role::Officer, 2, FormAction::Hold)]),
            Err(Refusal::Forbidden)
        );
        assert_eq!(through(&[report(), chief(1, FormAction::Approve)]), Err(Refusal::State));
        let large = asked(1, Role::Officer, 1, FormAction::Write { value: 90, reason: true });
        let form = next(None, &report(), never).unwrap().0;
        assert!(!next(Some(&form), &large, never).unwrap().0.pending);
        assert!(next(Some(&form), &large, |old, new| (old, new) == (10, 90)).unwrap().0.pending);
    }
}
