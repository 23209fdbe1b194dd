//! The registered voters in a row of the table of stations.

use node_setup::text;
use table::{Fault, Header, Row, Shape, cell};

use super::station_columns::{MEN, TOTAL, WOMEN, has_parts, is_mapped, spanning_total};

/// The limit for a column that the operator has named. It catches a code or a district's sum.
const VOTERS_MAX: u32 = 9_999;
/// The law has allowed at most 800 voters at a station. Those in prisons and camps have exceeded that.
const USUAL_VOTERS_MAX: u32 = 1_500;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Voters {
    Blank,
    /// Lists write 0 for a station whose voters are not known yet, such as one in a hospital.
    Zero,
    Count(u32),
}

impl Voters {
    pub(super) const fn count(self) -> Option<u32> {
        if let Self::Count(count) = self { Some(count) } else { None }
    }
}

/// Where the voters stand in one sheet.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct VoterColumns {
    pub(super) has_parts: bool,
    spanning: Option<usize>,
    is_mapped: bool,
}

impl VoterColumns {
    pub(super) fn of(shape: &Shape, header: &Header) -> Self {
        Self {
            has_parts: has_parts(shape, header),
            spanning: spanning_total(header),
            is_mapped: is_mapped(shape, TOTAL),
        }
    }

    /// Whether the row has men, women and their sum below one heading.
    pub(super) fn is_spanned(self, row: &Row) -> bool {
        let is_count = |position: usize| {
            matches!(cell::count(row.at(position + 1), row.header().separator), Ok(Some(_)))
        };
        !self.has_parts && self.spanning.is_some_and(is_count)
    }

    /// The total, or else the sum of men and women. If the row has all three, they must agree.
    pub(super) fn read(self, row: &Row) -> Result<Voters, Fault> {
        let parts = if self.has_parts {
            row.count(MEN, VOTERS_MAX)?.zip(row.count(WOMEN, VOTERS_MAX)?)
        } else {
            None
        };
        let sum = parts.map(|(men, women)| men + women);
        let total = match self.spanning.filter(|_| self.is_spanned(row)) {
            Some(position) => Some(spanned_total(row, position)?),
            None => row.count(TOTAL, VOTERS_MAX)?,
        };
        if let (Some(total), Some(sum @ 1..)) = (total, sum)
            && total != sum
        {
            return Err(row.fault(
                TOTAL,
                text!(both:
                    "bukan jumlah laki-laki dan perempuan, yaitu {sum}; perbaiki salah satunya",
                    "is not the sum of men and women, which is {sum}; correct one of them"
                ),
            ));
        }
        match total.or(sum) {
            None => Ok(Voters::Blank),
            Some(0) => Ok(Voters::Zero),
            Some(count) if count <= USUAL_VOTERS_MAX || self.is_mapped => Ok(Voters::Count(count)),
            Some(count) => Err(row.line_fault(text!(both:
                "{count} pemilih terlalu banyak untuk satu TPS; tulis satu baris per TPS, bukan per desa. Jika angkanya benar, tulis dpt = \"JUDUL\" di [columns] pada --columns",
                "{count} voters are too many for one station; write a row for each station, not for each village. If the number is right, write dpt = \"HEADING\" under [columns] in --columns"
            ))),
        }
    }
}

/// Of the three counts from `position` on, the one that is the sum of the other two.
fn spanned_total(row: &Row, position: usize) -> Result<u32, Fault> {
    let count = |offset: usize| {
        let count = cell::count(row.at(position + offset), row.header().separator).ok().flatten();
        count.and_then(|count| u32::try_from(count).ok()).filter(|count| *count <= VOTERS_MAX)
    };
    let is_unnamed = row.header().names.get(position + 2).is_some_and(String::is_empty);
    match (count(0), count(1), count(2)) {
        (Some(men), Some(women), Some(total)) if is_unnamed && men + women == total => Ok(total),
        (Some(total), Some(men), Some(women)) if is_unnamed && men + women == total => Ok(total),
        _ => Err(row.fault(
            TOTAL,
            text!(both:
                "diikuti angka tanpa judul kolom, dan ketiganya bukan laki-laki, perempuan, dan jumlahnya; beri setiap kolom judul, seperti L, P, dan DPT",
                "is followed by numbers without a heading, and they are not men, women and their sum; give each column a heading, such as L, P and DPT"
            ),
        )),
    }
}
