//! Phone numbers as people write them.

/// The number as it is stored: an Indonesian one begins with 0, and any other with a plus sign. An empty text stays empty.
/// `None` if the text is not one number.
pub fn parse(text: &str) -> Option<String> {
    let is_separator =
        |letter: &char| letter.is_whitespace() || "-.()'\u{2010}\u{2011}\u{2013}".contains(*letter);
    // A number that is copied from a phone's address book comes between marks of direction.
    let is_mark = |letter: &char| matches!(letter, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}');
    let bare: String = text.chars().filter(|letter| !is_separator(letter) && !is_mark(letter)).collect();
    let number = match ["+62", "0062", "62"].iter().find_map(|country| bare.strip_prefix(country)) {
        Some(national) => format!("0{}", national.trim_start_matches('0')),
        // A spreadsheet drops the zero of a mobile number.
        None if bare.starts_with('8') => format!("0{bare}"),
        None => bare,
    };
    (number.is_empty() || tally::contact::is_phone(&number)).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_one_number_are_stored_alike() {
        for text in
            ["0812-3456-7890", "+62 812 3456 7890", "'6281234567890", "81234567890", "+62 (0)812.3456.7890"]
        {
            assert_eq!(parse(text).as_deref(), Some("081234567890"), "{text}");
        }
        assert_eq!(parse("+60 12-345 6789").as_deref(), Some("+60123456789"));
        for text in
            ["8.12346E+10", "0812", "081234567890 / 081398765432", "081234567890 081398765432", "tidak ada"]
        {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
