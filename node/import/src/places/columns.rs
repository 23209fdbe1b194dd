//! The headings of the columns that give a station's place.

use table::{Column, Header, Row, heading_key};
use tally::region::Level;

/// The columns with the names of regions, from the top down.
pub const PLACES: [(Level, &str); 3] =
    [(Level::Regency, "kabupaten_kota"), (Level::District, "kecamatan"), (Level::Village, "desa_kelurahan")];
/// The headings of a station's number in its village.
pub const STATION_NUMBER: [&str; 6] = ["no_tps", "nomor_tps", "tps", "nomer_tps", "tps_no", "nama_tps"];

/// The words for a level in headings, the clearest first.
const fn words(level: Level) -> &'static str {
    match level {
        Level::Nation | Level::Province => "provinsi propinsi prov province",
        Level::Regency => "kabupaten_kota kab_kota kota_kabupaten kota_kab kabko kabupaten kab regency",
        Level::District => "kecamatan kecamatan_distrik distrik kapanewon kemantren kec district",
        Level::Village => {
            "desa_kelurahan kelurahan_desa kelurahan desa kel_desa desa_kel nagari gampong kampung kalurahan pekon \
             kelurahan_kampung kampung_kelurahan kelurahan_nagari nagari_kelurahan kel village"
        }
    }
}

/// The headings of a level's names. `nama_desa` comes before `desa`, which may then hold something else.
fn headings(level: Level) -> Vec<String> {
    let words = || words(level).split_whitespace();
    let mut headings: Vec<String> = words().take(1).map(str::to_owned).collect();
    headings.extend(words().flat_map(|word| [format!("nama_{word}"), format!("nm_{word}")]));
    headings.extend(words().skip(1).map(str::to_owned));
    headings
}

/// Short headings are one letter away from others, such as `kel` from `ket`, so none is taken for a misspelling.
fn optional(names: Vec<String>) -> Column {
    Column { names, exact: true, ..Column::optional(&[]) }
}

/// The optional column with the names of a level.
pub fn names(level: Level) -> Column {
    optional(headings(level))
}

/// The optional column `kode_desa`.
pub fn village_code() -> Column {
    let coded = words(Level::Village)
        .split_whitespace()
        .flat_map(|word| [format!("kode_{word}"), format!("kd_{word}")]);
    optional(["kode_desa".to_owned()].into_iter().chain(coded).collect())
}

/// The level that a heading names.
pub fn level_of(heading: &str) -> Option<Level> {
    let key = heading_key(heading);
    Level::ALL
        .into_iter()
        .skip(1)
        .find(|level| headings(*level).iter().any(|known| heading_key(known) == key))
}

/// The position of each column of [`PLACES`] in a header, whether its shape reads it or not.
pub fn positions(header: &Header) -> Vec<(Level, usize)> {
    let keys: Vec<String> = header.names.iter().map(|name| heading_key(name)).collect();
    let position = |heading: &String| {
        let heading = heading_key(heading);
        keys.iter().position(|key| *key == heading)
    };
    PLACES
        .iter()
        .filter_map(|(level, _)| Some((*level, headings(*level).iter().find_map(position)?)))
        .collect()
}

/// The cell at a position, if it is a name. Such a column may hold codes instead, or a dash.
pub fn name_at(row: &Row, position: usize) -> Option<&str> {
    Some(row.at(position)).filter(|text| text.contains(char::is_alphabetic))
}
