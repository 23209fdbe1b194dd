//! The back office home page: each contest's progress in the account's region, and the account's pending work.
//!
//! All counts come from the API; no results are computed here.

use api_contract::dto::catalog::BallotChoice;
use api_contract::dto::complaints::WaitingComplaints;
use api_contract::dto::forms::Forms;
use api_contract::dto::results::{Progress, ResultsPage};
use api_contract::dto::status::{Resent, Status};
use api_contract::dto::text::grouped;
use axum::response::Response;

use super::blocks::{Block, Link, Row, Section, Table, columns};
use super::failure::{Failure, optional};
use super::frame::Frame;
use super::places::region_of;
use super::visitor::Visitor;
use super::{complaints, contests, readiness, reading, recap, steps};

/// Maximum contests on the home page. The others are in the recapitulation reports.
const CONTESTS_MAX: usize = 8;

/// Maximum forms fetched per queue. A longer queue shows as `100+`, unless `Progress` gives the exact number.
const COUNTED_MAX: usize = 100;

/// A work queue: the forms that match one filter.
struct Queue {
    name: &'static str,
    /// The query parameters for `/api/v1/tallies`.
    filter: &'static str,
    /// The back office page that lists the queue's forms.
    page: &'static str,
    /// Returns the number of forms in the queue, or `None` if the region's `Progress` does not count them.
    length: fn(&Progress) -> Option<u64>,
}

const UNREAD: Queue = Queue {
    name: "Belum dibaca dua kali",
    filter: "state=reported",
    page: "formulir?keadaan=reported",
    length: |_| None,
};
const DISPUTED: Queue = Queue {
    name: "Tidak sesuai",
    filter: "state=disputed&flagged=true",
    page: "formulir?keadaan=disputed&bertanda=ya",
    length: |_| None,
};
const HELD: Queue = Queue {
    name: "Ditahan",
    filter: "state=held",
    page: "formulir?keadaan=held",
    length: |sums| Some(sums.held),
};
const UNAPPROVED: Queue = Queue {
    name: "Menunggu persetujuan",
    filter: "approval_pending=true",
    page: "formulir?setuju=ya",
    length: |_| None,
};
const REVIEWED: Queue = Queue {
    name: "Siap disahkan",
    filter: "state=reviewed",
    page: "sahkan?keadaan=reviewed",
    length: |_| None,
};
const CERTIFIED_BELOW: Queue = Queue {
    name: "Disahkan di tingkat lebih rendah",
    filter: "state=certified",
    page: "sahkan?keadaan=certified",
    length: |_| None,
};
/// A certifier sees why no form is ready, but is not led to these.
const AWAITING_REVIEW: Queue =
    Queue { name: "Menunggu bacaan kedua oleh pemeriksa", page: "sahkan?keadaan=reported", ..UNREAD };
const FLAGGED: Queue = Queue {
    name: "Ditandai",
    filter: "flagged=true",
    page: "formulir?bertanda=ya",
    length: |sums| Some(sums.flagged),
};
const ABSENT: Queue = Queue {
    name: "Belum masuk",
    filter: "state=absent",
    page: "formulir?keadaan=absent",
    length: |sums| sums.stations.checked_sub(sums.reported),
};

/// The non-empty queues, and the URL of the first form to work on.
#[derive(Default)]
struct PendingWork {
    rows: Vec<Row>,
    next: Option<String>,
}

/// `GET /meja/`.
pub(super) async fn page(visitor: Visitor) -> Result<Response, Failure> {
    if visitor.is(&["sms_gateway"]) {
        return Ok(gateway_page(&visitor));
    }
    let status = visitor.client.read::<Status>("/api/v1/status?consistency=local").await?.value;
    if status.private && visitor.is(&["officer"]) {
        return Ok(Frame::signed_in("Ringkasan", &visitor).page(vec![officer_section()]));
    }
    let region = region_of(&visitor.account.scope);
    let (mut node, mut index) = (None, None);
    let mut rows = Vec::new();
    let ballots = contests::ballots(&visitor, region).await?;
    let mut waiting = PendingWork::default();
    for contest in ballots.iter().take(CONTESTS_MAX) {
        let path = format!("/api/v1/results/{}/{region}", contest.id);
        // Skip the contest on a 404, as when the region's master data is not loaded yet.
        let Some(results) = optional(visitor.client.read::<ResultsPage>(path).await)? else { continue };
        (node, index) = (results.node, results.index);
        let progress = results.value.progress;
        waiting.add(&visitor, contest, &progress).await?;
        let address = format!("/meja/rekap?pemilihan={}&wilayah={region}", contest.id);
        rows.push(Row::linked(address, recap::progress_cells(contest.name.clone(), &progress)));
    }
    let table = Table {
        caption: visitor.scope_name.clone(),
        columns: columns(&["Pemilihan", "#TPS", "#Masuk", "#Ditandai", "#Ditahan", "#Disahkan"]),
        rows,
        empty: "Belum ada pemilihan di wilayah akun ini. Admin memuatnya di halaman Data.".to_owned(),
    };
    let mut blocks = vec![Block::Table(table)];
    if ballots.len() > CONTESTS_MAX {
        blocks.push(Block::link("/meja/rekap", "Pemilihan lainnya ada di Rekap"));
    }
    waiting.add_complaints(&visitor, region).await?;
    let mut waiting = waiting.section();
    if visitor.is(&["certifier", "super_admin"]) {
        waiting.blocks.push(Block::text("Formulir siap disahkan setelah pemeriksa membacanya kedua kali."));
        waiting.blocks.push(Block::link("/meja/sahkan", "Cari formulir untuk disahkan"));
    }
    let mut sections = vec![waiting, Section::new("Kemajuan", blocks)];
    sections.extend(status.resent.map(resent_section));
    if status.private {
        let text = "Hitungan belum dibuka untuk umum. Hanya akun meja petugas yang dapat membaca hasilnya.";
        sections
            .insert(0, Section::new("", vec![Block::text(text), Block::link("/", "Lihat halaman hasil")]));
    }
    if visitor.is(&["officer"]) {
        sections.insert(0, officer_section());
    }
    let unchecked = |failure: Failure| {
        Some((
            Section::new("Kesiapan", vec![Block::Warning(format!("Belum diperiksa. {}", failure.text()))]),
            false,
        ))
    };
    if let Some((section, has_failed)) = readiness::section(&visitor).await.unwrap_or_else(unchecked) {
        // A demo runs on one machine, so its checks always fail.
        sections.insert(if has_failed && !visitor.is_demo { 0 } else { sections.len() }, section);
    }
    Ok(Frame::signed_in("Ringkasan", &visitor).read_at(node, index).page(sections))
}

fn officer_section() -> Section {
    let text = Block::text("Mengisi dan mengoreksi formulir dilakukan di aplikasi entri.");
    Section::new("", vec![text, Block::link("/entri/", "Buka aplikasi entri")])
}

fn resent_section(Resent { forms, corrections, photos }: Resent) -> Section {
    let text = Block::text(
        "Data server pernah dipulihkan. Saat aplikasi entri dibuka, HP petugas mengirim ulang kiriman yang hilang. \
         Jumlah ini mencakup semua wilayah, sejak pemulihan terakhir.",
    );
    let counts = [("Formulir", forms), ("Koreksi", corrections), ("Foto", photos)];
    let counts = Block::pairs(counts.map(|(label, count)| (label, grouped(count))));
    Section::new("Dikirim ulang dari HP", vec![text, counts])
}

fn gateway_page(visitor: &Visitor) -> Response {
    let text = Block::text("Akun ini hanya untuk gerbang SMS (perintah rakit sms).");
    let links = Block::link("/meja/profil", "Atur kata sandinya");
    Frame::signed_in("Ringkasan", visitor).page(vec![Section::new("", vec![text, links])])
}

impl PendingWork {
    async fn add(
        &mut self,
        visitor: &Visitor,
        contest: &BallotChoice,
        progress: &Progress,
    ) -> Result<(), Failure> {
        let (queues, has_steps): (&[Queue], bool) = match visitor.account.role.as_str() {
            "reviewer" => (&[UNREAD, DISPUTED, HELD], true),
            "certifier" | "super_admin" => {
                (&[UNAPPROVED, HELD, DISPUTED, REVIEWED, CERTIFIED_BELOW, AWAITING_REVIEW], true)
            }
            "auditor" => (&[FLAGGED, HELD], false),
            _ => (&[ABSENT], false),
        };
        let (id, region, reads) = (&contest.id, region_of(&visitor.account.scope), visitor.is(&["reviewer"]));
        for queue in queues.iter().filter(|queue| (queue.length)(progress) != Some(0)) {
            if queue.page == CERTIFIED_BELOW.page && steps::levels(visitor, Some("district")).is_empty() {
                continue;
            }
            let path = format!("/api/v1/tallies/{id}?region={region}&limit={COUNTED_MAX}&{}", queue.filter);
            let Forms { mut forms, next, .. } = visitor.client.read::<Forms>(path).await?.value;
            forms.retain(
                |form| if reads { !form.seen } else { !(has_steps && form.own && form.approval_pending) },
            );
            if queue.page == CERTIFIED_BELOW.page {
                forms.retain(|form| !steps::levels(visitor, form.certified_level.as_deref()).is_empty());
            }
            let length = match (next.is_some(), (queue.length)(progress), forms.len()) {
                (false, _, 0) => continue,
                (false, _, all) => all.to_string(),
                (true, Some(all), _) => grouped(all),
                // The queue's length is unknown. The API's first page has no forms for this queue, but later pages may
                // have some.
                (true, None, 0) => "belum terhitung".to_owned(),
                (true, None, first) => format!("{first}+"),
            };
            let leads_there = has_steps && queue.page != AWAITING_REVIEW.page;
            let first = forms.iter().find(|form| leads_there && (!reads || reading::can_be_read(form)));
            if let (None, Some(form)) = (&self.next, first) {
                let page = if reads { "/baca" } else { "" };
                self.next = Some(format!("/meja/formulir/{id}/{}{page}", form.station));
            }
            let address = format!("/meja/{}&pemilihan={id}&wilayah={region}", queue.page);
            let cells = vec![queue.name.into(), contest.label.as_str().into(), length.into()];
            self.rows.push(Row::linked(address, cells));
        }
        Ok(())
    }

    async fn add_complaints(&mut self, visitor: &Visitor, region: &str) -> Result<(), Failure> {
        if !visitor.is(&complaints::ANSWERING_ROLES) {
            return Ok(());
        }
        let path = format!("/api/v1/complaints?region={region}&limit={COUNTED_MAX}");
        let Some(open) = optional(visitor.client.read::<WaitingComplaints>(path).await)? else {
            return Ok(());
        };
        let (count, more) = (open.value.complaints.len(), if open.value.next.is_some() { "+" } else { "" });
        if count > 0 {
            let cells =
                vec!["Laporan warga belum dijawab".into(), "Semua".into(), format!("{count}{more}").into()];
            self.rows.push(Row::linked("/meja/laporan".to_owned(), cells));
        }
        Ok(())
    }

    fn section(self) -> Section {
        let table = Table {
            caption: "Antrean".to_owned(),
            columns: columns(&["Formulir", "Pemilihan", "Banyaknya"]),
            rows: self.rows,
            empty: "Tidak ada yang menunggu.".to_owned(),
        };
        let next = self.next.map(|address| Block::Button(Link::new(address, "Buka formulir berikutnya")));
        Section::new("Menunggu Anda", next.into_iter().chain([Block::Table(table)]).collect())
    }
}
