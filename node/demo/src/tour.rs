//! The visitor's tour: stations left without a form, sample forms to enter, two accounts, and printed instructions.

use api_contract::credentials::code;
use api_contract::dto::master::RegionsBody;
use node_setup::durable::{self, Access};
use node_setup::failure::Failure;
use node_setup::text;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tally::ids::hex;
use tally::region::StationCode;
use tally::station::StationKind;

use super::cluster_file::describe;
use super::count::StationForm;
use super::directory::{Directory, unusable};
use super::incidents::Specimen;
use super::loader;
use super::remote::Remote;
use super::screen::Screen;

/// Ciracas, in East Jakarta.
const VILLAGE: &str = "3175091001";
/// Station numbers for which the demo submits no form.
const OPEN_NUMBERS: [u16; 5] = [801, 802, 803, 804, 805];
const OFFICER: &str = "kpps";
const REVIEWER: &str = "pemeriksa";

/// The codes of the stations whose forms the demo leaves for its user to enter.
fn open_stations() -> [String; 5] {
    OPEN_NUMBERS.map(|number| format!("{VILLAGE}{number}"))
}

pub(super) struct Tour {
    code: String,
    password: String,
}

impl Tour {
    /// Defines the visitor's stations and accounts. For each station, takes a sample form from `models` and renders it
    /// as a picture of the paper form. The officer's one-time code works only once, so each start of the demo issues a
    /// new code.
    pub(super) async fn prepare(
        directory: &Directory,
        remote: &Remote,
        models: impl Iterator<Item = StationForm>,
        specimen: Specimen,
    ) -> Result<Self, Failure> {
        let mut stations = Vec::new();
        let models = models.filter(|model| model.place.kind == StationKind::Home);
        for ((number, code), mut station) in OPEN_NUMBERS.into_iter().zip(open_stations()).zip(models) {
            station.place.code = StationCode::parse(&code).ok_or_else(|| Failure::failed(code.clone()))?;
            let picture = specimen(&format!("TPS {code}"), &station.form, &remote.contest);
            let path = directory.path.join(format!("tps-{number}.png"));
            durable::write(&path, &picture.ok_or_else(|| Failure::failed(code))?, Access::Everyone)
                .map_err(|error| unusable(&path, &error))?;
            stations.push(loader::entry(&station));
        }
        remote.define(0, "regions", &RegionsBody { regions: Vec::new(), stations }).await?;
        let code = code::new().map_err(|_| Failure::failed("getrandom"))?;
        let digest = code::digest(OFFICER, &code).map(|digest| hex(&digest));
        let password: String = hex(&Sha256::digest(&directory.mark.password)).chars().take(12).collect();
        let accounts = json!({"accounts": [
            {"username": OFFICER, "role": "officer", "scope": VILLAGE, "code_digest": digest, "reset": true},
            {"username": REVIEWER, "role": "reviewer", "scope": VILLAGE, "password": password},
        ]});
        remote.define(0, "accounts", &accounts).await?;
        Ok(Self { code, password })
    }

    /// Prints the tour. `misread` is the station that the tour shows as an example of a misread form.
    pub(super) fn print(
        &self,
        directory: &Directory,
        screen: &Screen,
        leader: Option<u64>,
        misread: Option<StationCode>,
    ) -> Result<(), Failure> {
        let file = describe(directory)?;
        let Some(node) = file.nodes.first() else { return Ok(()) };
        let (Self { code, password }, public, officer, ops) = (self, &node.public, &node.officer, &node.ops);
        let (paper, [first, ..]) = (directory.path.join("tps-801.png"), open_stations());
        let (paper, misread) =
            (paper.display(), misread.map_or_else(|| first.clone(), |code| code.to_string()));
        let pid = file.nodes.iter().find(|node| Some(node.id) == leader).map_or(node.pid, |node| node.pid);
        screen.line(&text!(
            "
Semua angka demo ini rekaan. Cobalah:
  hasil            {public}/
  formulir keliru  {public}/tps/{misread}
  isi TPS 801      {officer}/entri/#akun={OFFICER}&kode={code}
    dari formulir  file://{paper}
  baca kedua kali  {officer}/meja/  akun {REVIEWER}, kata sandi {password}
  cari, buktikan   {public}/tps/{first}
  konsol operator  {ops}/
  matikan pemimpin kill -9 {pid}
  hitung ulang     rakit verify results {public} --depth province
Sertifikat https dibuat demo ini sendiri, jadi peramban memperingatkan sekali.
",
            "
All numbers of this demo are synthetic. Try:
  results            {public}/
  a misread form     {public}/tps/{misread}
  enter TPS 801      {officer}/entri/#akun={OFFICER}&kode={code}
    from this form   file://{paper}
  read it again      {officer}/meja/  account {REVIEWER}, password {password}
  find and prove it  {public}/tps/{first}
  operators' console {ops}/
  kill the leader    kill -9 {pid}
  recount            rakit verify results {public} --depth province
The demo made its own https certificate, so the browser warns once.
"
        ));
        Ok(())
    }
}
