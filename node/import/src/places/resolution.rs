//! The places of a file, and what was found for them.

use std::collections::{BTreeMap, BTreeSet};

use node_setup::text;
use table::Cause;
use tally::region::{Level, RegionCode};

use super::gazetteer::Gazetteer;
use super::name::without_prefix;
use crate::contest_names::in_title_case;
use crate::mapping::JOINT;

/// Only this many doubts get suggestions and are shown. A file with more is of another region.
pub(super) const DOUBTS_SHOWN_MAX: usize = 200;
/// A message lists at most this many namesakes.
const NAMESAKES_MAX: usize = 5;

/// A village as a file gives it.
#[derive(Clone, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub struct Place {
    /// The names, from the top down. Without a code, the last is the village's.
    pub names: Vec<(Level, String)>,
    pub code: Option<RegionCode>,
}

impl Place {
    pub fn name(&self, level: Level) -> Option<&str> {
        self.names.iter().find(|(own, _)| *own == level).map(|(_, name)| name.as_str())
    }

    /// The names down to `level`, as the key of an answer.
    pub(super) fn key(&self, level: Level) -> String {
        let names = self.names.iter().filter(|(own, _)| *own <= level);
        names.map(|(_, name)| name.as_str()).collect::<Vec<_>>().join(JOINT)
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DoubtKind {
    /// No region has the name.
    Unknown,
    /// Several villages have it.
    Ambiguous,
    /// It belongs to another code than the row's.
    OtherCode(RegionCode),
    /// The row's code has another name.
    OtherName(RegionCode),
}

/// A name that gives no region.
#[derive(Debug)]
pub struct Doubt {
    /// The index of the first place with this name.
    pub place: usize,
    pub level: Level,
    pub kind: DoubtKind,
    /// The key under which the operator answers.
    pub(super) key: String,
    /// The regions that may be meant, the likeliest first.
    pub(super) candidates: Vec<RegionCode>,
}

impl Doubt {
    /// The cause and the cure, to follow the name in a message.
    pub fn cause(&self, gazetteer: &Gazetteer) -> Cause {
        let key = &self.key;
        let codes = self.candidates.iter().take(NAMESAKES_MAX).map(ToString::to_string);
        let codes = codes.collect::<Vec<_>>().join(", ");
        let (tingkat, level) = match self.level {
            Level::Nation | Level::Province => ("provinsi", "province"),
            Level::Regency => ("kabupaten/kota", "regency"),
            Level::District => ("kecamatan", "district"),
            Level::Village => ("desa", "village"),
        };
        match self.kind {
            DoubtKind::Unknown if self.candidates.is_empty() => text!(both:
                "bukan {tingkat} terdaftar di wilayah ini; perbaiki namanya, atau tulis kodenya di [villages]",
                "is no registered {level} of this area; correct the name, or give its code under [villages]"
            ),
            DoubtKind::Unknown => {
                let nearest = gazetteer.listed(&self.candidates);
                text!(both:
                    "bukan {tingkat} terdaftar di sana; yang terdekat: {nearest}. Perbaiki namanya, atau tulis kodenya di [villages]",
                    "is no registered {level} there; nearest: {nearest}. Correct the name, or give its code under [villages]"
                )
            }
            DoubtKind::Ambiguous => text!(both:
                "adalah nama beberapa desa ({codes}); tambahkan kolom wilayah di atasnya, tulis Kel. atau Desa di depannya, atau tulis kodenya di [villages]",
                "is the name of several villages ({codes}); add the column of the level above, write Kel. or Desa before it, or give its code under [villages]"
            ),
            DoubtKind::OtherCode(code) => text!(both:
                "berkode {codes}, bukan {code}; perbaiki nama atau kodenya. Hapus kolom kode dari penomoran lain, seperti BPS. Jika keduanya benar, tulis {key:?} = \"{code}\" di [villages]",
                "has the code {codes}, not {code}; correct the name or the code. Remove a column with codes of another numbering, such as BPS's. If both are right, write {key:?} = \"{code}\" under [villages]"
            ),
            DoubtKind::OtherName(code) => {
                let listed = gazetteer.name(code).unwrap_or_default();
                text!(both:
                    "tidak cocok dengan kode {code}, yaitu {listed}; perbaiki nama atau kodenya. Jika keduanya benar, tulis {key:?} = \"{code}\" di [villages]",
                    "does not fit the code {code}, which is {listed}; correct the name or the code. If both are right, write {key:?} = \"{code}\" under [villages]"
                )
            }
        }
    }

    /// A line of `[villages]`. It has a code only if there is one candidate.
    fn answer(&self, gazetteer: &Gazetteer) -> Option<String> {
        if !matches!(self.kind, DoubtKind::Unknown | DoubtKind::Ambiguous) {
            return None;
        }
        let key = toml::Value::from(self.key.as_str());
        let shown = &self.candidates[..self.candidates.len().min(NAMESAKES_MAX)];
        Some(match shown {
            [] => format!("{key} = \"\""),
            [only] => format!("{key} = \"{only}\"  # {}", gazetteer.name(*only).unwrap_or_default()),
            several => format!("{key} = \"\"  # {}", gazetteer.listed(several)),
        })
    }
}

#[derive(Debug)]
pub struct Resolution {
    /// For each place its village, or the index of its doubt.
    pub(super) villages: Vec<Result<RegionCode, usize>>,
    pub doubts: Vec<Doubt>,
    /// The file's names of the regions that the list lacks or spells otherwise.
    pub(super) spellings: BTreeMap<RegionCode, String>,
    /// The regions of `spellings` that the file also names as the list does.
    pub(super) variants: BTreeSet<RegionCode>,
}

impl Resolution {
    pub(super) fn new(places: usize) -> Self {
        let (doubts, spellings, variants) = Default::default();
        Self { villages: vec![Err(usize::MAX); places], doubts, spellings, variants }
    }

    /// The village of the place with this index. A place without a code and a village's name has neither result.
    pub fn village(&self, place: usize) -> Option<Result<RegionCode, &Doubt>> {
        match *self.villages.get(place)? {
            Ok(village) => Some(Ok(village)),
            Err(doubt) => self.doubts.get(doubt).map(Err),
        }
    }

    /// The name to publish. The file's spelling of a district or village wins, because the list has slips.
    pub fn name<'n>(&'n self, gazetteer: &'n Gazetteer, region: RegionCode) -> Option<&'n str> {
        let (own, listed) = (self.spellings.get(&region).map(String::as_str), gazetteer.name(region));
        if region.level() < Level::District || self.variants.contains(&region) {
            listed.or(own)
        } else {
            own.or(listed)
        }
    }

    pub(super) fn spell(&mut self, region: RegionCode, name: &str) {
        self.spellings.entry(region).or_insert_with(|| in_title_case(without_prefix(region.level(), name)));
    }

    /// A sentence for each name that was taken for another spelling, or for a new region.
    pub fn notes(&self, gazetteer: &Gazetteer) -> Vec<String> {
        let note = |(code, own): (&RegionCode, &String)| match gazetteer.name(*code) {
            Some(listed) => {
                text!("{own:?} dibaca sebagai {listed} ({code})", "{own:?} is read as {listed} ({code})")
            }
            None => text!(
                "{own:?} ({code}) tidak ada di daftar, dan dibaca sebagai wilayah baru",
                "{own:?} ({code}) is not in the list, and is read as a new region"
            ),
        };
        self.spellings.iter().map(note).collect()
    }

    /// A line for each doubt, from `describe`, and then the [`Self::questions`].
    pub fn report(&self, gazetteer: &Gazetteer, describe: impl Fn(&Doubt) -> String) -> String {
        let mut shown: Vec<&Doubt> = self.doubts.iter().take(DOUBTS_SHOWN_MAX).collect();
        shown.sort_by_key(|doubt| doubt.place);
        let mut lines: Vec<String> = shown.into_iter().map(describe).collect();
        let more = self.doubts.len() - lines.len();
        if more > 0 {
            lines.push(text!("nama lain yang meragukan: {more}", "more doubtful names: {more}"));
        }
        lines.extend(self.questions(gazetteer, |_| true));
        lines.join("\n")
    }

    /// The table `[villages]` for the doubts that `is_asked` accepts, ready to be completed and saved.
    pub fn questions(&self, gazetteer: &Gazetteer, is_asked: impl Fn(&Doubt) -> bool) -> Option<String> {
        let doubts = self.doubts.iter().take(DOUBTS_SHOWN_MAX).filter(|doubt| is_asked(doubt));
        let lines = doubts.filter_map(|doubt| doubt.answer(gazetteer)).collect::<Vec<_>>().join("\n");
        (!lines.is_empty()).then(|| {
            text!(
                "Untuk menjawab tanpa mengubah tabel, simpan baris berikut dalam sebuah berkas, periksa dan lengkapi kodenya, lalu tambahkan --columns BERKAS:\n\n[villages]\n{lines}\n",
                "To answer without changing the table, save these lines in a file, check and complete the codes, and add --columns FILE:\n\n[villages]\n{lines}\n"
            )
        })
    }
}
