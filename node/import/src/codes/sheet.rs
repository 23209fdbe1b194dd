//! Renders sheets of account cards as PDF. An A4 page has cutting lines and two columns. A column holds four cards, or
//! three if the cards have an SMS section.
#![expect(clippy::float_arithmetic, reason = "page coordinates are points, not counts")]

use std::io;

use fast_qr::{ECL, QRBuilder};
use paper::Weight::{self, Bold, Plain};
use paper::{LONG_SIDE as PAGE_HEIGHT, Paper, Pen};

use super::card::{Card, SmsSection};
use super::issuer::Issuer;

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
/// Text keeps this distance from the QR code.
const QUIET_ZONE: f32 = 8.0;
const PADDING: f32 = 12.0;
const LOGO_SIDE: f32 = 13.0;

/// Adds the pages of these cards.
pub(super) fn print(paper: &mut Paper, cards: &[Card], issuer: &Issuer) -> io::Result<()> {
    let (rows, height) = if cards.iter().any(|card| card.sms.is_some()) { SMS_ROWS } else { ROWS };
    cards.chunks(COLUMNS * rows).try_for_each(|cards| paper.page(|pen| draw_page(pen, cards, issuer, height)))
}

/// The cards of one page, from the upper left.
fn draw_page(pen: &mut Pen<'_>, cards: &[Card], issuer: &Issuer, height: f32) -> io::Result<()> {
    let mut top = PAGE_HEIGHT - MARGIN;
    for row in cards.chunks(COLUMNS) {
        let mut left = MARGIN;
        for card in row {
            pen.cutting_lines([left, top - height, CARD_WIDTH, height]);
            draw(pen, card, issuer, (left, top))?;
            draw_issuer(pen, issuer, (left + PADDING, top - height + 6.0));
            if let Some(sms) = &card.sms {
                draw_sms(pen, sms, (left + PADDING, top - SMS_TOP));
            }
            left += CARD_WIDTH;
        }
        top -= height;
    }
    Ok(())
}

fn draw_issuer(pen: &mut Pen<'_>, issuer: &Issuer, (left, line): (f32, f32)) {
    let width = CARD_WIDTH - 2.0 * PADDING - LOGO_SIDE;
    pen.text_within(Bold, 8.0, (left, line), width, issuer.name());
    if let Some(logo) = &issuer.logo {
        pen.logo(logo, LOGO_SIDE, (left + width, line - 3.0));
    }
}

fn draw_sms(pen: &mut Pen<'_>, sms: &SmsSection, (left, top): (f32, f32)) {
    let mut line = top - 11.0;
    pen.text(Bold, 8.0, (left, line), "Tanpa internet: kode SMS");
    pen.text(Bold, 12.0, (left + 112.0, line), &sms.code);
    let mut write = |font: Weight, text: &str| {
        line -= 10.5;
        pen.text_within(font, 9.0, (left, line), CARD_WIDTH - 2.0 * PADDING, text);
    };
    write(Plain, "Ketik kode SMS, suara tiap calon menurut nomor urut,");
    write(Plain, "suara tidak sah, lalu jumlah seluruh suara, dengan spasi:");
    write(Bold, &sms.example);
    let openings = ["Kirim ke"].into_iter().chain(std::iter::repeat("atau"));
    for (opening, numbers) in openings.zip(sms.numbers.chunks(NUMBERS_IN_LINE)) {
        write(Plain, &format!("{opening} {}", numbers.join(" / ")));
    }
}

fn draw(pen: &mut Pen<'_>, card: &Card, issuer: &Issuer, (left, top): (f32, f32)) -> io::Result<()> {
    let text_left = left + PADDING;
    let mut line = top - PADDING - 8.0;
    let mut write = |font: Weight, size: f32, step: f32, text: &str| {
        let is_beside_code = line > top - PADDING - QR_SIDE;
        let width = CARD_WIDTH - 2.0 * PADDING - if is_beside_code { QR_SIDE + QUIET_ZONE } else { 0.0 };
        pen.text_within(font, size, (text_left, line), width, text);
        line -= step;
    };
    let [own, above] = &card.names;
    write(Bold, 9.0, 12.0, &format!("Kartu {}", card.role));
    write(Plain, 8.0, 11.0, &card.place);
    write(Bold, 8.0, 9.0, own);
    write(Bold, 8.0, 15.0, above);
    write(Plain, 8.0, 11.0, "Nama akun");
    write(Bold, 11.0, 15.0, &card.username);
    write(Plain, 8.0, 12.0, "Kode aktivasi (berlaku satu kali)");
    let (first, last) = card.code.split_at(card.code.len().min(10));
    write(Bold, 12.0, 14.0, first.trim_end_matches('-'));
    write(Bold, 12.0, 20.0, last);
    write(Plain, 8.0, 10.0, "Pindai kode QR dengan kamera HP, atau buka");
    write(Bold, 8.0, 10.0, &card.app);
    write(Plain, 8.0, 10.0, card.next_step);
    write(Plain, 8.0, 10.0, &format!("Hilang: hubungi {}", issuer.help()));
    draw_qr_code(pen, &card.address, (left + CARD_WIDTH - PADDING - QR_SIDE, top - PADDING - QR_SIDE))
}

fn draw_qr_code(pen: &mut Pen<'_>, text: &str, corner: (f32, f32)) -> io::Result<()> {
    let code =
        QRBuilder::new(text).ecl(ECL::M).build().map_err(|error| io::Error::other(error.to_string()))?;
    let modules = u8::try_from(code.size).map_err(io::Error::other)?;
    pen.grid(QR_SIDE, corner, modules, |row, column| code[usize::from(row)][usize::from(column)].value());
    Ok(())
}
