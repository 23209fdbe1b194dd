//! The actions that a form's page offers, such as hold or certify. It offers only those that the cluster would accept.

use api_contract::dto::catalog::ContestPage;
use api_contract::dto::forms::{FormEntry, Forms};
use api_contract::dto::stations::TallyPage;
use api_contract::limits::LIST_MAX;
use api_site::web::level_words;
use tally::account::CERTIFIER_FORMS_LEVEL;
use tally::region::{Level, RegionCode};
use tally::rules::{PHOTOS_FOLLOW, Severity};

use super::blocks::{Block, Field, Form, Kind, Link};
use super::failure::Failure;
use super::places::region_of;
use super::shown;
use super::visitor::Visitor;

/// The region levels at which the account can certify a form, with their labels. The account's own level is first.
pub(super) fn levels(visitor: &Visitor, certified: Option<&str>) -> Vec<(&'static str, &'static str)> {
    let own = RegionCode::parse(&visitor.account.scope).map_or(Level::District, RegionCode::level);
    let higher = Level::ALL.into_iter().take_while(|level| Some(level.name()) != certified);
    let allowed = higher.filter(|level| (own.min(Level::District)..=Level::District).contains(level));
    allowed.map(|level| (level.name(), level_words(level.name()))).collect()
}

/// Whether the form still awaits a required photo. The officer has confirmed that the form breaks a rule, and the photo
/// must prove it.
fn needs_awaited_photo(tally: &TallyPage) -> bool {
    tally.flags.iter().any(|flag| flag.rule == PHOTOS_FOLLOW.to_string())
        && tally.flags.iter().any(|flag| flag.severity == Severity::Confirm.name())
}

/// Whether a listed form lacks a required photo, without which it cannot be certified.
pub(super) async fn lacks_photo(visitor: &Visitor, contest: &str, form: &FormEntry) -> Result<bool, Failure> {
    // A photo can be required and missing only if the form lists R31 (photos follow) and another broken rule. That
    // other rule's severity decides. The list has no severities, so such a form's details must be fetched.
    if form.rules.len() < 2 || !form.rules.contains(&PHOTOS_FOLLOW.to_string()) {
        return Ok(false);
    }
    let path = format!("/api/v1/stations/{}/{contest}", form.station);
    let tally: TallyPage = visitor.client.read(path).await?.value;
    let page: ContestPage = visitor.client.read(format!("/api/v1/contests/{}", tally.contest)).await?.value;
    Ok(page.contest.photo_required && needs_awaited_photo(&tally))
}

pub(super) fn awaits_second_person(visitor: &Visitor, form: &FormEntry) -> bool {
    visitor.is(&["certifier"]) && form.own && form.state == "reported"
}

/// What an account may do with a form's revision.
#[expect(clippy::struct_excessive_bools, reason = "independent rights")]
pub(super) struct Rights {
    pub(super) reads: bool,
    approves: bool,
    /// Whether the account may type a form at the cluster's feature level.
    enters: bool,
    /// Whether this certifier has written the form, and no reading agrees with it.
    awaits_second_person: bool,
    /// Whether a required photo is missing. If so, the form cannot be certified.
    lacks_photo: bool,
}

impl Rights {
    /// `None` if the contest or station is closed, or outside the account's scope.
    pub(super) async fn read(visitor: &Visitor, tally: &TallyPage) -> Result<Option<Self>, Failure> {
        let path = format!("/api/v1/contests/{}", tally.contest);
        let ContestPage { contest, retired, .. } = visitor.client.read(path).await?.value;
        if retired || tally.state == "withdrawn" || !visitor.covers(&tally.station) {
            return Ok(None);
        }
        let lacks_photo = contest.photo_required && needs_awaited_photo(tally);
        let enters = visitor.is(&["officer", "super_admin"])
            || (visitor.is(&["certifier"])
                && visitor.client.status().await?.value.level >= CERTIFIER_FORMS_LEVEL);
        let is_open = matches!(tally.state.as_str(), "reported" | "reviewed" | "disputed" | "held");
        if !is_open || !visitor.is(&["reviewer", "certifier", "super_admin"]) {
            return Ok(Some(Self {
                reads: false,
                approves: false,
                enters,
                awaits_second_person: false,
                lacks_photo,
            }));
        }
        // Query the list of forms to learn whether this account reviewed or wrote the form. The form's history does not
        // identify accounts.
        let (contest, village, state) = (&tally.contest, region_of(&tally.station), &tally.state);
        let path = format!("/api/v1/tallies/{contest}?region={village}&state={state}&limit={LIST_MAX}");
        let forms = visitor.client.read::<Forms>(path).await?.value.forms;
        let entry = forms.iter().find(|form| form.station == tally.station);
        Ok(Some(Self {
            reads: visitor.is(&["reviewer", "super_admin"]) && entry.is_none_or(|form| !form.seen),
            approves: tally.approval_pending && entry.is_none_or(|form| !form.own),
            enters,
            awaits_second_person: entry.is_some_and(|form| awaits_second_person(visitor, form)),
            lacks_photo,
        }))
    }

    /// Why the form cannot be certified yet, or what a certifier should know first.
    fn certification_note(&self, tally: &TallyPage) -> Option<&'static str> {
        Some(match tally.state.as_str() {
            "held" => "Formulir yang ditahan belum dapat disahkan. Cabut penahanannya dahulu.",
            "disputed" => "Formulir ini dapat disahkan setelah bacaan ketiga atau koreksi.",
            _ if tally.approval_pending => {
                "Formulir ini dapat disahkan setelah orang kedua menyetujui koreksinya."
            }
            _ if self.awaits_second_person => {
                "Angka ini dari Anda, jadi pemeriksa harus membacanya dahulu, atau pengesah lain mengesahkannya."
            }
            _ if self.lacks_photo => "Formulir ini dapat disahkan setelah fotonya tiba.",
            "reported" => {
                "Belum dibaca dua kali. Tunggu pemeriksa, atau cocokkan sendiri angkanya sebelum mengesahkan."
            }
            _ => return None,
        })
    }

    pub(super) fn steps(&self, visitor: &Visitor, tally: &TallyPage) -> Vec<Block> {
        let address = format!("/meja/formulir/{}/{}", tally.contest, tally.station);
        let mut blocks = Vec::new();
        // A certifier cannot take back the certification of a higher level.
        let is_above = tally.certified_level.as_deref().is_some_and(|certified| {
            visitor.is(&["certifier"]) && levels(visitor, None).iter().all(|(level, _)| *level != certified)
        });
        if self.enters && !is_above {
            let label = if tally.form.is_some() { "Koreksi angka" } else { "Isi formulir" };
            let correction = Link::new(format!("{address}/koreksi"), label);
            let mut links = Vec::from_iter((!visitor.is(&["officer"])).then_some(correction));
            links.push(Link::new(format!("{address}/ulang"), "Isi hasil pemungutan ulang atau susulan"));
            let unmark = Link::new(format!("{address}/ulang?jenis=unmarked"), "Cabut tanda yang keliru");
            links.extend(tally.count_kind.as_ref().map(|_| unmark));
            blocks.push(Block::Links(links));
        }
        if tally.state == "absent" {
            return blocks;
        }
        if visitor.is(&["reviewer", "super_admin"]) {
            let mut links = vec![Link::new(format!("{address}/berikut"), "Formulir berikutnya")];
            links.extend(
                self.reads.then(|| Link::new(format!("{address}/baca"), "Baca kedua kali dari foto")),
            );
            blocks.push(Block::Links(links));
        }
        if !visitor.is(&["certifier", "super_admin"]) {
            return blocks;
        }
        let step = |step: &'static str, button: &str, extra: Option<Field>| {
            let mut fields = vec![
                Field::hidden("langkah", step),
                Field::hidden("revisi", tally.revision.to_string()),
                shown::field(shown::index_of(tally)),
                Field {
                    id_suffix: step,
                    ..Field::new("alasan", "Alasan", Kind::Lines).with_hint("Bisa dibaca umum")
                },
            ];
            fields.extend(extra);
            let form = Form::post(format!("{address}/langkah"), button, fields);
            Block::Form(Form { inline: true, is_dangerous: true, ..form })
        };
        blocks.extend(self.approves.then(|| step("approvals", "Setujui koreksi", None)));
        let levels = levels(visitor, tally.certified_level.as_deref());
        blocks.extend(self.certification_note(tally).map(Block::text));
        if matches!(tally.state.as_str(), "reported" | "reviewed" | "certified")
            && !tally.approval_pending
            && !self.lacks_photo
            && !self.awaits_second_person
            && !levels.is_empty()
        {
            let level = Field::choice("tingkat", "Tingkat", &levels, "");
            blocks.push(step("certifications", "Sahkan", Some(level)));
        }
        let (name, button) =
            if tally.state == "held" { ("releases", "Cabut penahanan") } else { ("holds", "Tahan") };
        blocks.push(step(name, button, None));
        blocks
    }
}
