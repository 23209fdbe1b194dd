//! A term dictionary with typo-tolerant lookup.
//!
//! It is immutable once built. The cost of a lookup depends on the word's length and [`SIMILAR_MAX`], not on the
//! dictionary's size.
//!
//! It uses Garbe's symmetric delete algorithm: each word is indexed under itself and under every variant with one
//! letter deleted, and a query is expanded the same way. This finds all words one edit away (deletion, insertion,
//! substitution or transposition) and most that are two edits away.

const SIMILAR_MAX: usize = 64;
const PREFIX_MATCHES_MAX: usize = 64;
/// A word needs at least 8 letters for two typos to be tolerated, and at least 4 letters for one typo.
const TWO_ERRORS_FROM: usize = 8;
const ONE_ERROR_FROM: usize = 4;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct FuzzyMatch {
    /// The word's index in the dictionary.
    pub(super) word: u32,
    /// The edit distance.
    pub(super) errors: u8,
}

/// An inverted index from words to regions.
#[derive(Debug, Default)]
pub(super) struct Lexicon {
    /// Sorted.
    words: Vec<Box<str>>,
    /// Each word's start offset in `places`, plus a final end offset.
    starts: Vec<u32>,
    places: Vec<u32>,
    /// Sorted pairs of a hash and a word's index. The hash is of the word itself, or of the word with one letter
    /// deleted.
    deletes: Vec<(u32, u32)>,
}

impl Lexicon {
    /// Builds the index from pairs of a word and a region index.
    pub(super) fn of(mut entries: Vec<(Box<str>, u32)>) -> Self {
        entries.sort_unstable();
        entries.dedup();
        let mut lexicon = Self::default();
        for (word, place) in entries {
            if lexicon.words.last() != Some(&word) {
                lexicon.starts.push(number(lexicon.places.len()));
                lexicon.words.push(word);
            }
            lexicon.places.push(place);
        }
        lexicon.starts.push(number(lexicon.places.len()));
        lexicon.places.shrink_to_fit();
        for (position, word) in lexicon.words.iter().enumerate() {
            lexicon.deletes.extend(deletion_hashes(word).map(|hash| (hash, number(position))));
        }
        lexicon.deletes.sort_unstable();
        lexicon.deletes.dedup();
        lexicon.deletes.shrink_to_fit();
        lexicon
    }

    pub(super) fn word(&self, word: u32) -> &str {
        self.words.get(word as usize).map_or("", |word| word)
    }

    /// The regions whose names contain a word.
    pub(super) fn places(&self, word: u32) -> &[u32] {
        let at = |word: u32| self.starts.get(word as usize).map(|start| *start as usize);
        let range = at(word).zip(at(word + 1));
        range.and_then(|(first, end)| self.places.get(first..end)).unwrap_or_default()
    }

    /// Fuzzy matches for a word, closest first.
    pub(super) fn similar(&self, word: &str) -> Vec<FuzzyMatch> {
        let errors_max = errors_max(word);
        let mut matches: Vec<u32> = Vec::new();
        for hash in deletion_hashes(word) {
            let first = self.deletes.partition_point(|(kept, _)| *kept < hash);
            let same = self.deletes.iter().skip(first).take_while(|(kept, _)| *kept == hash);
            matches.extend(same.map(|(_, word)| *word));
        }
        matches.sort_unstable();
        matches.dedup();
        let measured = matches.into_iter().filter_map(|candidate| {
            let errors = u8::try_from(strsim::osa_distance(self.word(candidate), word)).ok()?;
            (errors <= errors_max).then_some(FuzzyMatch { word: candidate, errors })
        });
        let mut similar: Vec<FuzzyMatch> = measured.collect();
        similar.sort_unstable_by_key(|similar| (similar.errors, similar.word));
        similar.truncate(SIMILAR_MAX);
        similar
    }

    /// The indexes of up to `PREFIX_MATCHES_MAX` words that begin with `start`, excluding `start` itself.
    pub(super) fn with_prefix(&self, start: &str) -> impl Iterator<Item = u32> {
        let first = self.words.partition_point(|word| &**word <= start);
        let words = self.words.iter().skip(first).take_while(move |word| word.starts_with(start));
        words.take(PREFIX_MATCHES_MAX).enumerate().map(move |(place, _)| number(first + place))
    }

    /// Approximate memory use, in bytes.
    pub(super) fn size(&self) -> usize {
        let letters: usize = self.words.iter().map(|word| word.len()).sum();
        let words = letters + size_of_val(self.words.as_slice());
        words
            + (self.starts.len() + self.places.len()) * size_of::<u32>()
            + size_of_val(self.deletes.as_slice())
    }
}

/// The number of typos tolerated in a word of this length.
const fn errors_max(word: &str) -> u8 {
    if word.len() >= TWO_ERRORS_FROM {
        2
    } else if word.len() >= ONE_ERROR_FROM {
        1
    } else {
        0
    }
}

/// Returns the hash of a word. If the word is long enough to allow typos, also returns the hash of each variant with
/// one letter deleted. Words are ASCII.
fn deletion_hashes(word: &str) -> impl Iterator<Item = u32> {
    let letters = if errors_max(word) > 0 { word.len() } else { 0 };
    let whole = std::iter::once(hash_of(word));
    whole.chain((0..letters).map(|left_out| hash(word.as_bytes(), left_out)))
}

pub(super) fn hash_of(word: &str) -> u32 {
    hash(word.as_bytes(), usize::MAX)
}

/// The FNV-1a hash of `word`, skipping the letter at position `left_out`.
fn hash(word: &[u8], left_out: usize) -> u32 {
    const OFFSET: u32 = 0x811c_9dc5;
    const PRIME: u32 = 0x0100_0193;
    let kept = word.iter().enumerate().filter(|(position, _)| *position != left_out);
    kept.fold(OFFSET, |hash, (_, letter)| (hash ^ u32::from(*letter)).wrapping_mul(PRIME))
}

fn number(position: usize) -> u32 {
    u32::try_from(position).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lexicon() -> Lexicon {
        let words = ["sukamaju", "sukamulya", "sukajadi", "maju", "bali", "bekasi", "ab", "kalideres"];
        Lexicon::of(words.into_iter().zip(0..).map(|(word, place)| (word.into(), place)).collect())
    }

    fn like(word: &str) -> Vec<(String, u8)> {
        let lexicon = lexicon();
        let similar = lexicon.similar(word).into_iter();
        similar.map(|hit| (lexicon.word(hit.word).to_owned(), hit.errors)).collect()
    }

    #[test]
    fn lookup_tolerates_one_typo_of_any_kind() {
        for typed in ["sukamaju", "sukmaju", "sukaamaju", "sukomaju", "suakmaju", "ukamaju", "sukamajuu"] {
            assert_eq!(like(typed).first().map(|(word, _)| word.as_str()), Some("sukamaju"), "{typed}");
        }
        assert_eq!(like("mju"), [], "three letters are too few to guess from");
        assert_eq!(like("ab"), [("ab".to_owned(), 0)]);
    }

    #[test]
    fn lookup_tolerates_two_typos_only_in_long_words() {
        assert_eq!(like("kaliderss").first(), Some(&("kalideres".to_owned(), 1)));
        assert_eq!(like("kalidres").first(), Some(&("kalideres".to_owned(), 1)));
        assert_eq!(like("klidere"), [], "seven letters");
        assert_eq!(like("kalderesx").first(), Some(&("kalideres".to_owned(), 2)));
        assert_eq!(like("zzzzzzzzzz"), []);
    }

    #[test]
    fn prefix_lookup_returns_only_longer_words() {
        let lexicon = lexicon();
        let with_prefix = |start: &str| {
            lexicon.with_prefix(start).map(|word| lexicon.word(word).to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(with_prefix("suka"), ["sukajadi", "sukamaju", "sukamulya"]);
        assert_eq!(with_prefix("sukamaju"), [""; 0]);
        assert_eq!(with_prefix("x"), [""; 0]);
    }

    #[test]
    fn posting_lists_are_sorted_and_deduplicated() {
        let lexicon = Lexicon::of(vec![("a".into(), 3), ("a".into(), 1), ("b".into(), 2), ("a".into(), 3)]);
        assert_eq!(
            (lexicon.places(0), lexicon.places(1), lexicon.places(2)),
            (&[1, 3][..], &[2][..], &[][..])
        );
    }
}
