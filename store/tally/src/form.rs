//! The form of one station in one contest (Formulir Model C.HASIL), as written on paper.
//!
//! Invariant: a form holds what the paper says, right or wrong. The rules check its sums.

use alloc::vec::Vec;

/// From this feature level on, a form may have a lone total: see [`Form::lone_totals`].
pub const LONE_TOTAL_LEVEL: u32 = 10;

/// A line of the form that counts people: men, women and their sum, as written on paper.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct People {
    /// Men, "Laki-laki (L)" on the form.
    pub male: u32,
    /// Women (perempuan, P).
    pub female: u32,
    /// Jumlah (J): the sum as written on the form. It is not computed from `male` and `female`.
    pub total: u32,
}

/// Part I.B: voters who voted.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Turnout {
    /// Row I.B.1 of the form: voters on the permanent voter list (DPT).
    pub dpt: People,
    /// I.B.2, voters who moved here from another station (`DPTb`).
    pub dptb: People,
    /// I.B.3, special voters with an identity card (DPK).
    pub dpk: People,
    /// I.B.4, all voters who voted.
    pub total: People,
}

/// Part II: ballot papers.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Ballots {
    /// II.1, ballot papers received, including spares.
    pub received: u32,
    /// Box II.2: ballot papers used.
    pub used: u32,
    /// II.3, returned because they were spoilt or marked by mistake.
    pub returned: u32,
    /// Box II.4: unused ballot papers, including spare ones.
    pub unused: u32,
}

/// All parts of the form. A part that is not known is `None`.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Form {
    /// I.A, voters on the voter list (DPT).
    pub registered: Option<People>,
    /// I.B, voters who voted.
    pub turnout: Option<Turnout>,
    /// The total of I.A, if men and women are not known. Ignored if `registered` is known.
    pub registered_total: Option<u32>,
    /// The total of I.B.4, if the rest of I.B is not known. Ignored if `turnout` is known.
    pub turnout_total: Option<u32>,
    /// II, ballot papers.
    pub ballots: Option<Ballots>,
    /// III, voters with disabilities who voted.
    pub disabled: Option<People>,
    /// Section IV: the votes of each option, in the order of the contest's options.
    pub votes: Vec<u32>,
    /// V.A, valid votes.
    pub valid: Option<u32>,
    /// V.B, invalid votes.
    pub invalid: Option<u32>,
    /// V.C, valid and invalid votes.
    pub total: Option<u32>,
}

impl Form {
    pub fn votes_sum(&self) -> u64 {
        self.votes.iter().copied().map(u64::from).sum()
    }

    /// The number of voters on the voter list (DPT), with or without men and women.
    pub fn voter_list(&self) -> Option<u32> {
        self.registered.map(|people| people.total).or(self.registered_total)
    }

    /// The number of voters who voted, as written in I.B.4, with or without the rest of I.B.
    pub fn voted(&self) -> Option<u32> {
        self.turnout.map(|turnout| turnout.total.total).or(self.turnout_total)
    }

    /// Valid and invalid votes together: the total as written, or else their sum if both are known.
    pub fn votes_cast(&self) -> Option<u32> {
        self.total.or_else(|| self.valid?.checked_add(self.invalid?))
    }

    /// The most votes that the form's boxes show. If part V is whole, that is its total, which R07 and R08 check against
    /// the other boxes.
    pub fn votes_shown(&self) -> u64 {
        if let (Some(_), Some(_), Some(total)) = (self.valid, self.invalid, self.total) {
            return total.into();
        }
        let valid = self.valid.map_or_else(|| self.votes_sum(), u64::from);
        (valid + u64::from(self.invalid.unwrap_or(0))).max(self.total.unwrap_or(0).into())
    }

    /// The lone totals of I.A and I.B. A total is lone if it is the only known box of its part.
    pub const fn lone_totals(&self) -> [Option<u32>; 2] {
        [
            if self.registered.is_none() { self.registered_total } else { None },
            if self.turnout.is_none() { self.turnout_total } else { None },
        ]
    }

    /// Whether the form needs [`LONE_TOTAL_LEVEL`].
    pub const fn has_lone_total(&self) -> bool {
        !matches!(self.lone_totals(), [None, None])
    }

    /// Whether at least one part is not known, or only its total is.
    pub const fn partial(&self) -> bool {
        self.registered.is_none()
            || self.turnout.is_none()
            || self.ballots.is_none()
            || self.disabled.is_none()
            || self.valid.is_none()
            || self.invalid.is_none()
            || self.total.is_none()
    }

    /// Yields the first box of each part that is missing from the form, in the order of the paper form.
    pub fn parts_missing(&self) -> impl Iterator<Item = Field> + use<> {
        [
            (self.registered.is_none(), Field(0)),
            (self.turnout.is_none(), Field(3)),
            (self.ballots.is_none(), Field::BALLOTS_RECEIVED),
            (self.disabled.is_none(), Field(19)),
            (self.valid.is_none(), Field::VALID),
            (self.invalid.is_none(), Field::INVALID),
            (self.total.is_none(), Field::TOTAL),
        ]
        .into_iter()
        .filter_map(|(missing, field)| missing.then_some(field))
    }

    /// The form's lines that count people, omitting incomplete lines. Each line comes with the `Field` of its box
    /// for men. The next two field numbers are the boxes for women and for the total.
    pub fn people_rows(&self) -> impl Iterator<Item = (Field, People)> + use<> {
        [
            (Field(0), self.registered),
            (Field(3), self.turnout.map(|turnout| turnout.dpt)),
            (Field(6), self.turnout.map(|turnout| turnout.dptb)),
            (Field(9), self.turnout.map(|turnout| turnout.dpk)),
            (Field(12), self.turnout.map(|turnout| turnout.total)),
            (Field(19), self.disabled),
        ]
        .into_iter()
        .filter_map(|(field, people)| Some((field, people?)))
    }

    /// All known boxes with their values, in ascending order.
    pub fn boxes(&self) -> impl Iterator<Item = (Field, u32)> {
        // An array is much faster to walk than a chain of the parts, and every form is walked several times.
        let mut fixed = [None; Field::FIXED.len()];
        let mut set = |first: Field, counts: &[Option<u32>]| {
            fixed.iter_mut().skip(first.0.into()).zip(counts).for_each(|(place, count)| *place = *count);
        };
        set(Field::REGISTERED_TOTAL, &[self.registered_total]);
        set(Field::TURNOUT_TOTAL, &[self.turnout_total]);
        for (first, People { male, female, total }) in self.people_rows() {
            set(first, &[male, female, total].map(Some));
        }
        if let Some(Ballots { received, used, returned, unused }) = self.ballots {
            set(Field::BALLOTS_RECEIVED, &[received, used, returned, unused].map(Some));
        }
        set(Field::VALID, &[self.valid, self.invalid, self.total]);
        let fixed = (0..).zip(fixed).filter_map(|(number, count)| Some((Field(number), count?)));
        let votes = self.votes.iter().enumerate();
        fixed.chain(votes.filter_map(|(position, count)| Some((Field::votes(position)?, *count))))
    }
}

/// Identifies one numeric box of the form. The API names it by a JSON pointer. Field numbers are stored, so they must
/// never change.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Field(pub u16);

impl Field {
    /// The number of the first vote box. The votes of option `i` are in field `VOTES + i`.
    pub const VOTES: u16 = 256;
    /// JSON pointers of all boxes except the options' votes, ordered by field number.
    pub const FIXED: [&'static str; 25] = [
        "/registered/male",
        "/registered/female",
        "/registered/total",
        "/turnout/dpt/male",
        "/turnout/dpt/female",
        "/turnout/dpt/total",
        "/turnout/dptb/male",
        "/turnout/dptb/female",
        "/turnout/dptb/total",
        "/turnout/dpk/male",
        "/turnout/dpk/female",
        "/turnout/dpk/total",
        "/turnout/total/male",
        "/turnout/total/female",
        "/turnout/total/total",
        "/ballots/received",
        "/ballots/used",
        "/ballots/returned",
        "/ballots/unused",
        "/disabled/male",
        "/disabled/female",
        "/disabled/total",
        "/valid",
        "/invalid",
        "/total",
    ];
    /// `/registered/total`.
    pub const REGISTERED_TOTAL: Self = Self(2);
    /// `/turnout/dpk/total`.
    pub const TURNOUT_DPK_TOTAL: Self = Self(11);
    /// `/turnout/total/total`.
    pub const TURNOUT_TOTAL: Self = Self(14);
    /// `/ballots/received`.
    pub const BALLOTS_RECEIVED: Self = Self(15);
    /// `/ballots/used`.
    pub const BALLOTS_USED: Self = Self(16);
    /// `/ballots/returned`.
    pub const BALLOTS_RETURNED: Self = Self(17);
    /// `/ballots/unused`.
    pub const BALLOTS_UNUSED: Self = Self(18);
    /// `/valid`.
    pub const VALID: Self = Self(22);
    /// The box for invalid votes. Its JSON pointer is `/invalid`.
    pub const INVALID: Self = Self(23);
    /// `/total`.
    pub const TOTAL: Self = Self(24);

    /// The box for the votes of the option at `position` in the contest's list.
    pub fn votes(position: usize) -> Option<Self> {
        Some(Self(Self::VOTES.checked_add(u16::try_from(position).ok()?)?))
    }

    /// The position of the option whose votes this box holds.
    pub fn option_position(self) -> Option<usize> {
        self.0.checked_sub(Self::VOTES).map(usize::from)
    }

    /// The JSON pointer of a fixed box; `None` for a vote box, which is named after its option.
    pub fn fixed_pointer(self) -> Option<&'static str> {
        Self::FIXED.get(usize::from(self.0)).copied()
    }
}
