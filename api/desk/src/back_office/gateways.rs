//! The SMS gateways: their counters, and the messages that they rejected.
//!
//! The page shows the reports that this node has in memory.

use std::cmp::Reverse;

use api_contract::dto::sms::{GatewayEntry, Gateways, SmsRejection};
use api_contract::dto::text::parse_time;
use api_site::export::Value;
use api_site::web::when;
use axum::response::Response;

use super::blocks::{Block, Form, Row, Section, Table, columns};
use super::failure::Failure;
use super::frame::{self, Frame};
use super::visitor::Visitor;

/// The page warns about a gateway whose last report is older than this many seconds.
const SILENT_S: u64 = 120;
const REJECTIONS_MAX: usize = 200;

const OFF: [&str; 2] = [
    "Dengan SMS, petugas di TPS tanpa internet dapat mengirim angka formulir dari aplikasi entri atau dari HP biasa.",
    "Untuk mengaktifkannya, operator menaikkan tingkat fitur ke 8, mengisi sms.numbers di pengaturan setiap simpul, \
     membuat akun dengan peran gerbang SMS, lalu menjalankan rakit sms. Petunjuknya ada di docs/operating/sms.md.",
];

/// `GET /meja/sms`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    let answer = visitor.client.read::<Gateways>("/api/v1/sms/gateways").await?;
    let Gateways { numbers, gateways } = &answer.value;
    let mut sections = Vec::new();
    if numbers.is_empty() {
        sections.push(Section::new("SMS belum aktif", OFF.map(Block::text).into()));
    }
    if !numbers.is_empty() || !gateways.is_empty() {
        sections.extend([counters(numbers, gateways), rejections(&visitor, gateways)]);
    }
    let frame = Frame::signed_in("SMS", &visitor).read_at(answer.node, answer.index);
    Ok(frame::page(frame, "Formulir lewat SMS", sections))
}

fn counters(numbers: &[String], gateways: &[GatewayEntry]) -> Section {
    let is_silent = |gateway: &GatewayEntry| gateway.age_s > SILENT_S;
    let warning = |gateway: &GatewayEntry| {
        let (name, minutes) = (&gateway.username, gateway.age_s / 60);
        Block::Warning(format!(
            "Gerbang {name} tidak melapor sejak {minutes} menit lalu. Periksa mesin dan jaringannya."
        ))
    };
    let mut blocks: Vec<Block> = gateways.iter().filter(|gateway| is_silent(gateway)).map(warning).collect();
    if !numbers.is_empty() {
        blocks.push(Block::Text(format!("Nomor tujuan: {}.", numbers.join(", "))));
    }
    let rows = gateways.iter().map(|gateway| {
        let GatewayEntry { username, reported_at, report, .. } = gateway;
        let state = if is_silent(gateway) { "TIDAK MELAPOR" } else { "berjalan" };
        let mut cells = vec![username.as_str().into(), state.into(), when(reported_at, "0").into()];
        let counts = [
            report.received,
            report.accepted,
            report.rejected,
            report.unknown.saturating_add(report.dropped),
            report.waiting.saturating_add(report.incomplete),
            report.answers_waiting,
        ];
        cells.extend(counts.map(Value::Count));
        Row::new(cells)
    });
    blocks.push(Block::Table(Table {
        caption: "Jumlah SMS di setiap gerbang".to_owned(),
        columns: columns(&[
            "Gerbang",
            "Status",
            "Laporan terakhir",
            "#Masuk",
            "#Diterima",
            "#Ditolak",
            "#Diabaikan",
            "#Menunggu",
            "#Balasan tertunda",
        ]),
        rows: rows.collect(),
        empty: "Belum ada gerbang yang melapor ke simpul ini sejak dinyalakan. Periksa apakah rakit sms berjalan."
            .to_owned(),
    }));
    if !gateways.is_empty() {
        let text = "Diabaikan: bukan formulir, atau melewati batas kiriman. Menunggu: belum dijawab klaster, atau bagian \
                    lainnya belum sampai.";
        blocks.push(Block::text(text));
    }
    Section::new("Gerbang", blocks)
}

/// The digits of a phone number without the leading 62 or 0, so that a search for 0812 finds +62812.
fn national(number: &str) -> String {
    let number: String = number.chars().filter(|character| character.is_alphanumeric()).collect();
    number.strip_prefix("62").or_else(|| number.strip_prefix('0')).unwrap_or(&number).to_lowercase()
}

fn rejections(visitor: &Visitor, gateways: &[GatewayEntry]) -> Section {
    let (sender, place) = (visitor.query_value("pengirim"), visitor.query_value("tps"));
    let (digits, prefix) = (national(sender), place.trim().replace('.', ""));
    let fits = |rejection: &SmsRejection| {
        national(&rejection.sender).contains(&digits)
            && rejection.station.as_deref().unwrap_or_default().starts_with(&prefix)
    };
    let all =
        gateways.iter().flat_map(|gateway| gateway.report.rejections.iter().map(move |one| (gateway, one)));
    let mut fitting: Vec<_> = all.filter(|(_, rejection)| fits(rejection)).collect();
    fitting.sort_by_cached_key(|(_, rejection)| Reverse(parse_time(&rejection.at)));
    let rows = fitting.iter().take(REJECTIONS_MAX).map(|(gateway, rejection)| {
        let SmsRejection { at, sender, text, cause, answer, station } = rejection;
        Row::new(vec![
            when(at, "0").into(),
            sender.as_str().into(),
            station.as_deref().into(),
            text.as_str().into(),
            if answer.is_empty() { cause } else { answer }.as_str().into(),
            gateway.username.as_str().into(),
        ])
    });
    let fields = vec![
        visitor.query_field("pengirim", "Nomor pengirim").optional(),
        visitor.query_field("tps", "Kode TPS atau wilayah").optional(),
    ];
    let table = Table {
        caption: "SMS yang ditolak, yang terbaru di atas".to_owned(),
        columns: columns(&["Waktu", "Pengirim", "Kode TPS", "Isi SMS", "Sebab", "Gerbang"]),
        rows: rows.collect(),
        empty: "Tidak ada penolakan seperti itu di antara yang terbaru.".to_owned(),
    };
    let mut blocks = vec![Block::Form(Form::query("/meja/sms", fields)), Block::Table(table)];
    if fitting.len() > REJECTIONS_MAX {
        blocks.push(Block::Text(format!(
            "Hanya {REJECTIONS_MAX} yang terbaru ditampilkan. Saring untuk melihat yang lain."
        )));
    }
    Section::new("Penolakan", blocks)
}
