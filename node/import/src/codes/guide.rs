//! The officers' guide: one printed page that goes with the cards.
#![expect(clippy::float_arithmetic, reason = "page coordinates are points, not counts")]

use paper::Weight::{Bold, Plain};
use paper::{LONG_SIDE as PAGE_HEIGHT, Pen, SHORT_SIDE as PAGE_WIDTH};

use super::issuer::Issuer;

const MARGIN: f32 = 50.0;
const LOGO_SIDE: f32 = 48.0;
const TEXT_SIZE: f32 = 10.5;
const LINE_STEP: f32 = 15.0;
/// Distance of a step's text from its number, and of a meaning from its label.
const STEP_INDENT: f32 = 18.0;
const MEANING_INDENT: f32 = 160.0;

/// Each heading with its steps. A step is broken into lines that fit the page.
const STEPS: [(&str, &[&str]); 2] = [
    (
        "Sebelum hari pemungutan suara, di tempat yang ada sinyal",
        &[
            "Periksa tanggal dan jam HP. Pakai HP yang akan Anda bawa ke TPS.",
            "Pindai kode QR di kartu Anda. Pakai jendela peramban biasa, bukan penyamaran.\n\
             Di iPhone, tekan dulu Bagikan, lalu Tambah ke Layar Utama, dan ketik kode di sana.",
            "Tekan Masuk. Anda tetap masuk selama 90 hari, juga sesudah latihan.\n\
             Kode hanya berlaku satu kali, jadi jangan tekan Keluar.",
            "Buka TPS Anda satu kali. Setelah itu aplikasi bisa dibuka tanpa sinyal.",
            "Simpan kartu Anda. Buka aplikasi lagi sehari sebelum pemungutan suara.\n\
             Kalau diminta masuk lagi, pindai kartu yang sama dengan HP yang sama.",
        ],
    ),
    (
        "Setelah penghitungan",
        &[
            "Pilih TPS dan surat suara, lalu tekan Isi formulir.",
            "Salin setiap angka dari C.Hasil. Isi 0 kalau di kertas nol atau strip.",
            "Kalau kotak menjadi merah, cocokkan dengan kertas.\n\
             Kalau di kertas memang begitu, tandai dan tulis alasannya.",
            "Tekan Ambil foto atau Pilih dari galeri. Pastikan angkanya terbaca.",
            "Tekan Baca ulang. Bacakan angkanya kepada saksi, lalu tekan Kirim.",
            "Salah kirim? Buka TPS itu, tekan Koreksi, dan tulis alasannya.",
        ],
    ),
];

const LABELS: [(&str, &str); 7] = [
    ("LATIHAN", "Isian tidak dihitung. Berlatihlah seperti biasa."),
    ("Draf di HP", "Belum dikirim. Lanjutkan mengisi."),
    ("Tersimpan di HP", "Buka aplikasi di tempat yang ada sinyal."),
    ("Terkirim, belum dijawab", "Tunggu. Formulir tidak tercatat dua kali."),
    ("Perlu diperiksa", "Server menolak. Baca sebabnya, perbaiki, kirim lagi."),
    ("Diterima", "Angka sudah tercatat. Tunjukkan tanda terima kepada saksi."),
    ("foto menyusul", "Buka lagi sampai tertulis \"foto sudah diterima\"."),
];

/// `app` is the entry app's URL.
pub(super) fn draw(pen: &mut Pen<'_>, issuer: &Issuer, app: &str) {
    let mut line = PAGE_HEIGHT - MARGIN - 16.0;
    let width = PAGE_WIDTH - 2.0 * MARGIN;
    if let Some(logo) = &issuer.logo {
        pen.logo(logo, LOGO_SIDE, (PAGE_WIDTH - MARGIN - LOGO_SIDE, line - 32.0));
    }
    let title = format!("Panduan {}", issuer.page.officer_term);
    for (font, size, text) in [(Bold, 20.0, title.as_str()), (Plain, 12.0, issuer.name()), (Bold, 12.0, app)]
    {
        pen.text_within(font, size, (MARGIN, line), width - LOGO_SIDE, text);
        line -= 19.0;
    }
    for (heading, steps) in STEPS {
        line = show_heading(pen, line, heading);
        for (number, step) in (1..).zip(steps) {
            pen.text(Bold, TEXT_SIZE, (MARGIN, line), &format!("{number}."));
            for text in step.lines() {
                pen.text(Plain, TEXT_SIZE, (MARGIN + STEP_INDENT, line), text);
                line -= LINE_STEP;
            }
            line -= 3.0;
        }
    }
    line = show_heading(pen, line, "Arti tulisan di layar");
    for (label, meaning) in LABELS {
        pen.text(Bold, TEXT_SIZE, (MARGIN, line), label);
        pen.text(Plain, TEXT_SIZE, (MARGIN + MEANING_INDENT, line), meaning);
        line -= LINE_STEP + 3.0;
    }
    line = show_heading(pen, line, "Kalau ada masalah");
    let help = format!("Hubungi {}.", issuer.help());
    let keep = "Jangan hapus data peramban sampai rekapitulasi selesai: HP menyimpan salinan kiriman.";
    for text in [keep, "Kalau HP hilang atau kode tidak berlaku, minta kartu baru.", &help] {
        pen.text_within(Plain, TEXT_SIZE, (MARGIN, line), width, text);
        line -= LINE_STEP;
    }
}

/// Returns the line below the heading.
fn show_heading(pen: &mut Pen<'_>, line: f32, heading: &str) -> f32 {
    pen.text(Bold, 13.0, (MARGIN, line - 16.0), heading);
    line - 36.0
}
