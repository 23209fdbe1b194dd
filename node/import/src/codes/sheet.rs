//! Renders sheets of account cards as PDF. An A4 page has cutting lines and two columns. A column holds four cards, or
//! three if the cards have an SMS section.
//!
//! Invariant: only the standard PDF fonts and their characters are used. Text can be selected and searched.
#![expect(clippy::float_arithmetic, reason = "page coordinates are points, not counts")]

use std::io::{self, Write as _};

use flate2::Compression;
use flate2::write::ZlibEncoder;
use pdf_writer::{Content, Filter, Name, Pdf, Rect, Ref, Str};
use qrcode::{Color, EcLevel, QrCode};

use super::card::{Card, SmsSection};

/// A4 in points.
const PAGE_WIDTH: f32 = 595.0;
const PAGE_HEIGHT: f32 = 842.0;
const MARGIN: f32 = 28.0;
const COLUMNS: usize = 2;
const CARD_WIDTH: f32 = 269.5;
/// Number of card rows per page, and the height of a row. `ROWS` is for cards without an SMS section, and `SMS_ROWS` is
/// for cards with one.
const ROWS: (usize, f32) = (4, 196.5);
const SMS_ROWS: (usize, f32) = (3, 262.0);
/// Distance from the top of a card to its SMS section.
const SMS_TOP: f32 = 172.0;
/// Number of phone numbers printed on one line.
const NUMBERS_IN_LINE: usize = 2;
/// Side length of the QR code in PDF points, without its quiet zone.
const QR_SIDE: f32 = 112.0;
const PADDING: f32 = 12.0;
/// At most this many characters of a region name fit next to the QR code.
const NAME_CHARS_MAX: usize = 26;

const PLAIN: Name<'static> = Name(b"P");
const BOLD: Name<'static> = Name(b"B");
const FIXED: Name<'static> = Name(b"F");

pub(super) fn pdf(cards: &[Card]) -> io::Result<Vec<u8>> {
    let mut next_id = Ref::new(1);
    let (catalog, tree) = (next_id.bump(), next_id.bump());
    let fonts = [(PLAIN, b"Helvetica".as_slice()), (BOLD, b"Helvetica-Bold"), (FIXED, b"Courier-Bold")]
        .map(|(name, base)| (name, base, next_id.bump()));
    let mut document = Pdf::new();
    document.catalog(catalog).pages(tree);
    for (_, base, font) in &fonts {
        document.type1_font(*font).base_font(Name(base)).encoding_predefined(Name(b"WinAnsiEncoding"));
    }
    let mut pages = Vec::new();
    let (rows, height) = if cards.iter().any(|card| card.sms.is_some()) { SMS_ROWS } else { ROWS };
    for chunk in cards.chunks(COLUMNS * rows) {
        let (page, content) = (next_id.bump(), next_id.bump());
        pages.push(page);
        let mut written = document.page(page);
        written.parent(tree).media_box(Rect::new(0.0, 0.0, PAGE_WIDTH, PAGE_HEIGHT)).contents(content);
        written.resources().fonts().pairs(fonts.map(|(name, _, font)| (name, font)));
        drop(written);
        let bytes = compress(&draw_page(chunk, height)?)?;
        document.stream(content, &bytes).filter(Filter::FlateDecode);
    }
    let count = i32::try_from(pages.len()).unwrap_or(i32::MAX);
    document.pages(tree).kids(pages).count(count);
    Ok(document.finish())
}

fn compress(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes)?;
    encoder.finish()
}

/// The cards of one page, from the upper left.
fn draw_page(cards: &[Card], height: f32) -> io::Result<Vec<u8>> {
    let mut content = Content::new();
    let mut top = PAGE_HEIGHT - MARGIN;
    for row in cards.chunks(COLUMNS) {
        let mut left = MARGIN;
        for card in row {
            content.set_line_width(0.3).set_dash_pattern([2.0, 2.0], 0.0);
            content.rect(left, top - height, CARD_WIDTH, height).stroke();
            draw(&mut content, card, (left, top))?;
            if let Some(sms) = &card.sms {
                draw_sms(&mut content, sms, (left + PADDING, top - SMS_TOP));
            }
            left += CARD_WIDTH;
        }
        top -= height;
    }
    Ok(content.finish().to_vec())
}

fn show(content: &mut Content, font: Name<'static>, size: f32, (left, line): (f32, f32), text: &str) {
    content.begin_text().set_font(font, size).next_line(left, line).show(Str(&encode(text))).end_text();
}

fn draw_sms(content: &mut Content, sms: &SmsSection, (left, top): (f32, f32)) {
    let mut line = top - 11.0;
    show(content, BOLD, 8.0, (left, line), "Tanpa internet: kode SMS");
    show(content, FIXED, 12.0, (left + 106.0, line), &sms.code);
    let mut write = |font: Name<'static>, text: &str| {
        line -= 10.5;
        show(content, font, 9.5, (left, line), text);
    };
    write(PLAIN, "Ketik kode SMS, suara tiap calon menurut nomor urut,");
    write(PLAIN, "suara tidak sah, lalu jumlah seluruh suara, dengan spasi:");
    write(BOLD, &sms.example);
    let openings = ["Kirim ke"].into_iter().chain(std::iter::repeat("atau"));
    for (opening, numbers) in openings.zip(sms.numbers.chunks(NUMBERS_IN_LINE)) {
        write(PLAIN, &format!("{opening} {}", numbers.join(" / ")));
    }
}

fn draw(content: &mut Content, card: &Card, (left, top): (f32, f32)) -> io::Result<()> {
    let text_left = left + PADDING;
    let mut line = top - PADDING - 8.0;
    let mut write = |font: Name<'static>, size: f32, step: f32, text: &str| {
        show(content, font, size, (text_left, line), text);
        line -= step;
    };
    let [own, above] =
        card.names.each_ref().map(|name| name.chars().take(NAME_CHARS_MAX).collect::<String>());
    write(BOLD, 9.0, 12.0, &format!("Rakit - {}", card.role));
    write(PLAIN, 8.0, 11.0, &card.place);
    write(FIXED, 8.0, 9.0, &own);
    write(FIXED, 8.0, 15.0, &above);
    write(PLAIN, 8.0, 11.0, "Nama akun");
    write(FIXED, 11.0, 15.0, &card.username);
    write(PLAIN, 8.0, 12.0, "Kode aktivasi (berlaku satu kali)");
    let (first, last) = card.code.split_at(card.code.len().min(10));
    write(FIXED, 12.0, 14.0, first.trim_end_matches('-'));
    write(FIXED, 12.0, 20.0, last);
    write(PLAIN, 8.0, 10.0, "Pindai kotak ini dengan kamera telepon, atau buka");
    write(BOLD, 8.0, 10.0, &card.app);
    write(PLAIN, 8.0, 10.0, "lalu ketik nama akun dan kode. Jangan difoto,");
    write(PLAIN, 8.0, 10.0, "jangan dibagikan. Hilang: minta kode baru ke PPK.");
    draw_qr_code(content, &card.address, (left + CARD_WIDTH - PADDING - QR_SIDE, top - PADDING - QR_SIDE))
}

/// Draws the QR code, with one rectangle per run of dark modules.
fn draw_qr_code(content: &mut Content, text: &str, (left, bottom): (f32, f32)) -> io::Result<()> {
    let code = QrCode::with_error_correction_level(text, EcLevel::M)
        .map_err(|error| io::Error::other(error.to_string()))?;
    let width = code.width();
    let dark: Vec<bool> = code.to_colors().into_iter().map(|color| color == Color::Dark).collect();
    let module = QR_SIDE / f32::from(u16::try_from(width).unwrap_or(u16::MAX));
    let place = |number: usize| f32::from(u16::try_from(number).unwrap_or(u16::MAX)) * module;
    for (row, modules) in dark.chunks(width).enumerate() {
        let bottom = bottom + QR_SIDE - place(row + 1);
        let mut column = 0;
        while column < width {
            let run = modules.iter().skip(column).take_while(|dark| **dark).count();
            if run > 0 {
                content.rect(left + place(column), bottom, place(run), module);
            }
            column += run.max(1);
        }
    }
    content.fill_nonzero();
    Ok(())
}

/// Encodes text for the fonts. An unsupported character becomes a question mark.
fn encode(text: &str) -> Vec<u8> {
    text.chars().map(|character| u8::try_from(character).ok().filter(u8::is_ascii).unwrap_or(b'?')).collect()
}
