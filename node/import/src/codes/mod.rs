//! One-time codes: generated here, stored in a file and printed on sheets.
//!
//! Invariant: a code is flushed to the file before the cluster receives its hash. A repeated import reuses the file's
//! codes, so it signs no officer out. Files with codes are readable by their owner only.

mod card;
mod guide;
mod issuer;
mod places;
mod sheet;
mod sms_codes;
mod store;

use std::collections::BTreeMap;
use std::io;
use std::num::NonZero;
use std::path::Path;
use std::thread;

use api_contract::dto::session::App;
use api_loading::accounts::AccountRow;
use indicatif::ProgressBar;
use node_client::client::Client;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use paper::Paper;
use tally::account::{Role, Scope};
use tally::units;

use self::store::unwritable;
use card::{Card, SmsSection};
use issuer::Issuer;
use places::{PlaceNames, place_names};
use sms_codes::SmsCodes;

pub use self::store::CodeStore;
pub use sms_codes::{gateway_numbers, sms_code};

const GUIDE_FILE: &str = "panduan-petugas.pdf";

/// What the cards show besides each account's name and code.
pub struct Imprint {
    /// The officers' address. It may end in the path of an app.
    url: String,
    names: PlaceNames,
    sms: SmsCodes,
    issuer: Issuer,
}

impl Imprint {
    /// Reads what the cards of these accounts show. The accounts must be stored.
    pub async fn read(
        client: &Client,
        url: &str,
        rows: &[AccountRow],
        issued: &CodeStore,
    ) -> Result<Self, Failure> {
        Ok(Self {
            url: url.to_owned(),
            names: place_names(client, rows).await?,
            sms: SmsCodes::read(client, rows, issued).await?,
            issuer: Issuer::read(client).await?,
        })
    }

    /// The cards of the accounts that have a code, by district.
    fn cards(&self, rows: &[AccountRow], issued: &CodeStore) -> BTreeMap<String, Vec<Card>> {
        let mut districts: BTreeMap<String, Vec<Card>> = BTreeMap::new();
        for row in rows {
            let Some(code) = issued.code(&row.username) else { continue };
            let card = Card::of(row, code, &self.url, &self.names, &self.issuer.page.officer_term);
            districts
                .entry(district(row.scope))
                .or_default()
                .push(Card { sms: SmsSection::of(row, &self.sms), ..card });
        }
        districts
    }

    fn print_guide(&self, paper: &mut Paper) {
        let app = format!("{}{}", card::origin(&self.url), App::Entry.path());
        paper.page(|pen| guide::draw(pen, &self.issuer, &app));
    }
}

fn needs_guide(rows: &[AccountRow], issued: &CodeStore) -> bool {
    rows.iter().any(|row| row.role == Role::Officer && issued.code(&row.username).is_some())
}

fn count(districts: &BTreeMap<String, Vec<Card>>) -> u64 {
    units::to_u64(districts.values().map(Vec::len).sum())
}

/// Like [`print()`], but returns the number of cards with one PDF. Each district begins a page, and the guide is the last.
pub fn print_together(
    rows: &[AccountRow],
    issued: &CodeStore,
    imprint: &Imprint,
) -> io::Result<(u64, Vec<u8>)> {
    let (districts, mut paper) = (imprint.cards(rows, issued), Paper::portrait());
    for cards in districts.values() {
        sheet::print(&mut paper, cards, &imprint.issuer)?;
    }
    if needs_guide(rows, issued) {
        imprint.print_guide(&mut paper);
    }
    Ok((count(&districts), paper.finish()?))
}

/// Writes one sheet per district for the accounts that have a code, and the guide if an officer is among them. Returns
/// the number of cards, which `progress` counts. Each core prints one district at a time.
pub fn print(
    rows: &[AccountRow],
    issued: &CodeStore,
    directory: &Path,
    imprint: &Imprint,
    progress: &ProgressBar,
) -> Result<u64, Failure> {
    let write = |name: &str, draw: &dyn Fn(&mut Paper) -> io::Result<()>| {
        let (path, mut paper) = (directory.join(name), Paper::portrait());
        draw(&mut paper)
            .and_then(|()| durable::write(&path, &paper.finish()?, Access::Owner))
            .map_err(|error| unwritable(&path, &error))
    };
    let districts = imprint.cards(rows, issued);
    let printed = count(&districts);
    progress.set_length(printed);
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let print_share = |core: usize| {
        districts.iter().skip(core).step_by(cores).try_for_each(|(district, cards)| {
            write(&format!("kode-{district}.pdf"), &|paper| sheet::print(paper, cards, &imprint.issuer))?;
            progress.inc(units::to_u64(cards.len()));
            Ok::<_, Failure>(())
        })
    };
    thread::scope(|scope| {
        let start = |core| thread::Builder::new().spawn_scoped(scope, move || print_share(core));
        let printers: io::Result<Vec<_>> = (0..cores).map(start).collect();
        let mut printers = printers.map_err(|error| Failure::failed(error.to_string()))?.into_iter();
        printers
            .try_for_each(|printer| printer.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    })?;
    if needs_guide(rows, issued) {
        write(GUIDE_FILE, &|paper| {
            imprint.print_guide(paper);
            Ok(())
        })?;
    }
    Ok(printed)
}

/// The first six digits of a scope: the district code. Cards with the same digits share a PDF file.
fn district(scope: Scope) -> String {
    scope.to_string().chars().take(6).collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use api_contract::dto::organiser::OrganiserPage;

    use super::store::CODES_FILE;
    use super::*;

    fn row(username: &str, scope: &str) -> AccountRow {
        let scope = Scope::parse(scope).expect("a scope");
        AccountRow::new(username, Role::Officer, scope)
    }

    #[test]
    fn one_time_codes_persist_in_owner_only_file() {
        let directory = tempfile::tempdir().expect("a directory");
        let mut issued = CodeStore::open(directory.path()).expect("opens");
        let digest = issued.digest_for("kpps-1").expect("a code");
        issued.digest_for("kpps-2").expect("a code");
        issued.withdraw(&["kpps-2".to_owned()]);
        issued.save().expect("saves");
        let mut again = CodeStore::open(directory.path()).expect("opens again");
        assert_eq!(again.digest_for("kpps-1").expect("the same"), digest);
        assert_eq!(again.code("kpps-2"), None);
        let mode = std::fs::metadata(directory.path().join(CODES_FILE)).expect("a file").permissions().mode();
        assert_eq!(mode & 0o077, 0);
    }

    #[test]
    fn print_writes_one_sheet_per_district_and_the_guide() {
        let directory = tempfile::tempdir().expect("a directory");
        let rows =
            [row("a", "3175091001087"), row("b", "3175091001088"), row("c", "3275011001001"), row("d", "32")];
        let mut issued = CodeStore::open(directory.path()).expect("opens");
        for row in rows.iter().take(3) {
            issued.digest_for(&row.username).expect("a code");
        }
        let (officer_term, helpdesk) = ("saksi".to_owned(), "posko".to_owned());
        let page = OrganiserPage { name: None, contact: None, officer_term, helpdesk, logo: None };
        let imprint = Imprint {
            url: "https://petugas.contoh".to_owned(),
            names: PlaceNames::new(),
            sms: SmsCodes::default(),
            issuer: Issuer { page, logo: None },
        };
        let progress = ProgressBar::hidden();
        assert_eq!(print(&rows, &issued, directory.path(), &imprint, &progress).expect("prints"), 3);
        assert_eq!((progress.position(), progress.length()), (3, Some(3)));
        let files = std::fs::read_dir(directory.path()).expect("a directory").flatten();
        let mut names: Vec<String> =
            files.map(|file| file.file_name().to_string_lossy().into_owned()).collect();
        names.retain(|name| Path::new(name).extension().is_some_and(|kind| kind == "pdf"));
        names.sort();
        assert_eq!(names, ["kode-317509.pdf", "kode-327501.pdf", GUIDE_FILE]);
    }
}
