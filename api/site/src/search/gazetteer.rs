//! The in-memory index of region names.

use api_reads::ports::{ReadError, StateView};
use tally::region::{Level, RegionCode};

use super::aliases;
use super::lexicon::{self, Lexicon};
use super::query::{self, Query};

#[derive(Debug)]
pub(super) struct IndexedRegion {
    pub(super) code: RegionCode,
    /// Index of the parent region.
    pub(super) parent: Option<u32>,
    /// Length of the region's name, not counting spaces.
    pub(super) letters: u16,
    /// Hash of the name, used to detect regions with the same name. A collision only affects the order of results.
    pub(super) name: u32,
}

/// The search index of all region names.
#[derive(Debug, Default)]
pub(super) struct Gazetteer {
    pub(super) places: Vec<IndexedRegion>,
    /// The individual words that occur in region names.
    pub(super) words: Lexicon,
    /// Whole names, each with its spaces removed.
    pub(super) names: Lexicon,
    /// Aliases, such as "jaksel". A query must match an alias exactly, because aliases are too similar to each other to
    /// allow typos.
    pub(super) aliases: Lexicon,
}

#[derive(Default)]
struct GazetteerBuilder {
    places: Vec<IndexedRegion>,
    words: Vec<(Box<str>, u32)>,
    names: Vec<(Box<str>, u32)>,
    aliases: Vec<(Box<str>, u32)>,
}

impl GazetteerBuilder {
    fn add(&mut self, code: RegionCode, parent: Option<u32>, name: &str) -> u32 {
        let place = u32::try_from(self.places.len()).unwrap_or(u32::MAX);
        let words = query::words(name);
        let joined: String = words.concat();
        let letters = u16::try_from(joined.len()).unwrap_or(u16::MAX);
        self.places.push(IndexedRegion { code, parent, letters, name: lexicon::hash_of(&joined) });
        // "bekasi" must also match "KOTA BEKASI".
        if let Some((kind, rest)) = words.split_first()
            && Query::is_kind(kind)
            && !rest.is_empty()
        {
            self.names.push((rest.concat().into(), place));
        }
        self.aliases.extend(aliases::of(code.level(), &words).into_iter().map(|alias| (alias.into(), place)));
        self.names.push((joined.into(), place));
        self.words.extend(words.into_iter().map(|word| (word.into(), place)));
        place
    }
}

impl Gazetteer {
    pub(super) fn read(view: &dyn StateView) -> Result<Self, ReadError> {
        let mut builder = GazetteerBuilder::default();
        let mut level: Vec<(RegionCode, Option<u32>)> = vec![(RegionCode::NATION, None)];
        while !level.is_empty() {
            let mut below = Vec::new();
            for (above, parent) in level {
                let regions = view.regions_below(above)?;
                below.extend(regions.into_iter().map(|region| {
                    let place = builder.add(region.code, parent, &region.name);
                    (region.code, Some(place))
                }));
            }
            // Do not descend below villages. A search finds a station by its number, not by a name.
            below.retain(|(code, _)| code.level() != Level::Village);
            level = below;
        }
        let [words, names, aliases] = [builder.words, builder.names, builder.aliases].map(Lexicon::of);
        Ok(Self { places: builder.places, words, names, aliases })
    }

    pub(super) fn len(&self) -> usize {
        self.places.len()
    }

    /// Approximate memory use, in bytes.
    pub(super) fn size(&self) -> usize {
        size_of_val(self.places.as_slice()) + self.words.size() + self.names.size()
    }
}
