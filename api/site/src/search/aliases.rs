//! Other names that people use for provinces, cities and regencies.
//!
//! The table `aliases.txt` is matched by name, not by code: codes change between elections.

use tally::region::Level;

/// Lines of `NAME: alias, alias`, in lower case.
const TABLE: &str = include_str!("aliases.txt");

/// The aliases of the region whose name consists of `words`. Each alias is returned without spaces.
pub(super) fn of(level: Level, words: &[String]) -> Vec<String> {
    if !matches!(level, Level::Province | Level::Regency) {
        return Vec::new();
    }
    // Ignore "ADM." and "ADMINISTRASI", as in the register's "KOTA ADM. JAKARTA SELATAN".
    let words: Vec<&str> =
        words.iter().map(String::as_str).filter(|word| !["adm", "administrasi"].contains(word)).collect();
    let name = words.join(" ");
    let listed = TABLE.lines().filter_map(|line| line.split_once(": ")).filter(|(known, _)| *known == name);
    let mut aliases: Vec<String> =
        listed.flat_map(|(_, aliases)| aliases.split(',')).map(|alias| alias.replace(' ', "")).collect();
    // The register has "BOGOR" for the regency and "KOTA BOGOR" for the city, so add "kab bogor" for the regency.
    if level == Level::Regency && words.first().is_some_and(|first| *first != "kota") {
        let bare: String =
            words.iter().copied().skip_while(|word| ["kab", "kabupaten"].contains(word)).collect();
        aliases.extend([format!("kab{bare}"), format!("kabupaten{bare}")]);
    }
    aliases
}
