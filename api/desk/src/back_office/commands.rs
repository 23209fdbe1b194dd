//! Runs a command for the visitor, and words its messages for the page.

use api_loading::commands::{Commands, Session};

use super::exports;
use super::failure::Failure;
use super::visitor::Visitor;

/// The flags and commands that messages name, and their place in the back office. A longer text comes before its start.
const WORDS: [(&str, &str); 26] = [
    (
        "--corrections --reason TEKS --votes-follow number",
        "pilihan \u{ab}Koreksi: suara tetap pada nomor urut\u{bb}",
    ),
    ("--corrections --reason TEKS --mistyped-day", "pilihan \u{ab}Koreksi: harinya salah ketik\u{bb}"),
    ("--corrections --reason TEKS", "pilihan \u{ab}Koreksi\u{bb} dan alasannya"),
    ("--votes-follow number", "pilihan \u{ab}Koreksi: suara tetap pada nomor urut\u{bb}"),
    ("--votes-follow name", "pilihan \u{ab}Koreksi: suara ikut nama\u{bb}"),
    ("--mistyped-day", "pilihan \u{ab}Koreksi: harinya salah ketik\u{bb}"),
    ("lihat `rakit contests replace --help`", "pakai pilihan \u{ab}Pemungutan baru\u{bb}"),
    ("`rakit setup` atau `rakit contests replace`", "pilihan \u{ab}Pemungutan baru\u{bb}"),
    ("`rakit contests replace`", "pilihan \u{ab}Pemungutan baru\u{bb}"),
    ("`rakit import contests`", "Unggah berkas di halaman Data"),
    ("`rakit import stations`", "Unggah berkas di halaman Data"),
    ("`rakit import seats`", "bantuan teknisi server"),
    ("--new-vote", "pilihan \u{ab}Pemungutan baru\u{bb}"),
    ("--coverage whole", "pilihan \u{ab}Lengkap\u{bb}"),
    ("--poll-day", "Hari pemungutan suara"),
    ("--region", "Wilayah"),
    ("--candidates", "Berkas calon"),
    ("--governor", "Berkas gubernur"),
    ("--stations", "Berkas TPS"),
    ("tambahkan --columns BERKAS:", "unggah sebagai Berkas kolom"),
    ("--columns", "Berkas kolom"),
    ("--sheet", "kotak Lembar"),
    ("--logo", "Logo"),
    ("`rakit stations withdraw`", "Tarik TPS di halaman Data"),
    ("`rakit contests restore`", "Buka lagi di halaman Data"),
    ("`rakit contests reinstate`", "Cabut pembatalan di halaman Data"),
];

/// A command's message as a sentence that names the page's fields.
pub(super) fn worded(message: &str) -> String {
    let text = WORDS.iter().fold(message.to_owned(), |text, (flag, words)| text.replace(flag, words));
    let mut letters = text.trim_end_matches('.').chars().filter(|letter| *letter != '`');
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).chain(['.']).collect()
}

/// Runs `command` on a blocking thread. It goes on to its end even if the browser stops waiting.
pub(super) async fn call<T: Send + 'static>(
    visitor: &Visitor,
    command: impl FnOnce(&dyn Commands, &Session) -> T + Send + 'static,
) -> Result<T, Failure> {
    visitor.require_super_admin()?;
    let commands = visitor.commands.clone().ok_or_else(Failure::not_found)?;
    let token = visitor.client.token().ok_or_else(Failure::signed_out)?;
    let session = Session { transport: visitor.client.transport(), token };
    let done = tokio::task::spawn_blocking(move || command(commands.as_ref(), &session)).await;
    done.map_err(|_| Failure::internal("Pekerjaan ini terhenti. Ulangi: yang sudah tersimpan tetap."))
}

/// Like [`call`], for long work. It holds one of the exports' slots.
pub(super) async fn run<T: Send + 'static>(
    visitor: &Visitor,
    command: impl FnOnce(&dyn Commands, &Session) -> Result<T, String> + Send + 'static,
) -> Result<T, Failure> {
    visitor.require_super_admin()?;
    let slot = exports::take_slot(visitor)?;
    let (result, _) = call(visitor, move |commands, session| (command(commands, session), slot)).await?;
    result.map_err(|message| Failure::refused(paragraphs(&message)))
}

/// A message's lines. It may end with the lines of a mapping file, which stay as they are.
fn paragraphs(message: &str) -> Vec<String> {
    let (sentences, file) = message.split_at(message.find("\n[villages]\n").unwrap_or(message.len()));
    let is_filled = |line: &&str| !line.is_empty();
    sentences
        .lines()
        .filter(is_filled)
        .map(worded)
        .chain(file.lines().filter(is_filled).map(str::to_owned))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_of_a_mapping_stay_as_they_are() {
        assert_eq!(
            paragraphs("lalu tambahkan --columns BERKAS:\n\n[villages]\n\"a\" = \"1\"\n"),
            ["Lalu unggah sebagai Berkas kolom.", "[villages]", "\"a\" = \"1\""]
        );
    }

    #[test]
    fn message_names_fields_in_place_of_flags() {
        assert_eq!(
            worded("kontes itu berbeda; koreksi dengan --corrections --reason TEKS, atau ubah --region"),
            "Kontes itu berbeda; koreksi dengan pilihan \u{ab}Koreksi\u{bb} dan alasannya, atau ubah Wilayah."
        );
    }
}
