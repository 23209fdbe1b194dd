//! The workload of the write benchmark: a station register with a realistic region hierarchy, and clients that report
//! the forms.

use std::fmt::Write as _;
use std::sync::LazyLock;

use kit::country::CONTEST;
use kit::form;
use uuid::Uuid;

use crate::connection::{Connection, Request};
use crate::load::Writer;

const VILLAGES: u32 = 20_000;
const STATIONS_PER_VILLAGE: u32 = 10;
/// The number of different forms that a station cycles through, so that each correction changes something.
const REVISIONS: u32 = 4;

/// The JSON of all forms that the benchmark sends. Within a village, each station gets different forms.
static FORMS: LazyLock<Vec<String>> = LazyLock::new(|| {
    let form = |number| form::of_votes([100 + number, 60, 20], 4).to_string();
    (0..STATIONS_PER_VILLAGE * REVISIONS).map(form).collect()
});

/// A station and the revision of its form.
pub(crate) struct Station {
    pub(crate) code: String,
    number: u32,
    revision: u32,
}

impl Station {
    /// The JSON of the next form that this station will send.
    pub(crate) fn form(&self) -> &'static str {
        &FORMS[usize::try_from(self.number * REVISIONS + self.revision % REVISIONS).expect("a small number")]
    }
}

/// Villages and their station counts: 12 villages a district, 14 districts a regency, 13 regencies a province.
pub(crate) fn villages() -> Vec<(String, u32)> {
    let code = |village: u32| {
        let (district, regency) = (village / 12, village / 12 / 14);
        format!(
            "{}{:02}{:02}{}",
            31 + regency / 13,
            regency % 13 + 1,
            district % 14 + 1,
            2_001 + village % 12
        )
    };
    (0..VILLAGES).map(|village| (code(village), STATIONS_PER_VILLAGE)).collect()
}

/// All stations, without forms.
pub(crate) fn stations() -> Vec<Station> {
    let of_village = |(village, count): (String, u32)| {
        (0..count).map(move |number| Station {
            code: format!("{village}{:03}", number + 1),
            number,
            revision: 0,
        })
    };
    villages().into_iter().flat_map(of_village).collect()
}

/// The stations that one client writes to, in round-robin order.
pub(crate) struct Share<'a> {
    stations: &'a mut [Station],
    /// Indexes into `stations`, sorted by revision, lowest first. Stations with the same revision are in random order.
    shuffled: Vec<usize>,
    place: usize,
}

impl<'a> Share<'a> {
    pub(crate) fn divide(stations: &'a mut [Station], clients: usize) -> impl Iterator<Item = Self> {
        let count = stations.len() / clients;
        stations.chunks_exact_mut(count).map(|stations| {
            let mut shuffled: Vec<usize> = (0..stations.len()).collect();
            shuffled.sort_by_cached_key(|place| (stations[*place].revision, Uuid::new_v4()));
            Self { stations, shuffled, place: 0 }
        })
    }

    fn advance(&mut self) -> usize {
        let next = (self.place + 1) % self.stations.len();
        std::mem::replace(&mut self.place, next)
    }

    /// The next station in shuffled order, for a single write.
    pub(crate) fn scattered(&mut self) -> &mut Station {
        let place = self.advance();
        &mut self.stations[self.shuffled[place]]
    }

    /// The next station in code order, for a batch.
    fn adjacent(&mut self) -> &mut Station {
        let place = self.advance();
        &mut self.stations[place]
    }
}

/// A client that first writes an initial form for each of its stations, then writes corrections.
pub(crate) struct FormWriter<'a> {
    pub(crate) connection: Connection,
    pub(crate) authorization: &'a str,
    pub(crate) share: Share<'a>,
    /// Forms per request. One form is sent with `PUT`; several are sent as a batch of neighbouring stations.
    pub(crate) rows: u32,
}

const REMARKS: &str = r#""confirm":[],"reason":null,"attachments":[],"observed_at":null"#;

impl FormWriter<'_> {
    async fn put(&mut self) -> Result<u32, String> {
        let station = self.share.scattered();
        let revision = format!("\"{}\"", station.revision);
        let headers = [
            ("authorization", self.authorization),
            ("content-type", "application/json"),
            ("idempotency-key", &Uuid::new_v4().to_string()),
            if station.revision == 0 { ("if-none-match", "*") } else { ("if-match", &revision) },
        ];
        let path = format!("/api/v1/tallies/{CONTEST}/{}", station.code);
        let body = format!(r#"{{"form":{},{REMARKS}}}"#, station.form());
        let request = Request { method: "PUT", path: &path, headers: &headers, body: body.as_bytes() };
        station.revision += 1;
        receipts(self.connection.send(&request).await?, 1)
    }

    async fn batch(&mut self) -> Result<u32, String> {
        let mut body = String::from(r#"{"items":["#);
        for _ in 0..self.rows {
            let station = self.share.adjacent();
            let (key, code, revision, form) =
                (Uuid::new_v4(), &station.code, station.revision, station.form());
            write!(
                body,
                r#"{{"key":"{key}","contest":"{CONTEST}","station":"{code}","if_revision":{revision},"form":{form},{REMARKS}}},"#
            )
            .expect("a string takes any text");
            station.revision += 1;
        }
        body.pop();
        body.push_str("]}");
        let headers = [("authorization", self.authorization), ("content-type", "application/json")];
        let request =
            Request { method: "POST", path: "/api/v1/batches", headers: &headers, body: body.as_bytes() };
        receipts(self.connection.send(&request).await?, self.rows)
    }
}

/// Fails unless the response holds one receipt for each form.
fn receipts(body: &[u8], forms: u32) -> Result<u32, String> {
    let text = String::from_utf8_lossy(body);
    let found = u32::try_from(text.matches(r#""receipt":{"#).count());
    if found == Ok(forms) { Ok(forms) } else { Err(text.chars().take(500).collect()) }
}

impl Writer for FormWriter<'_> {
    async fn write(&mut self) -> Result<u32, String> {
        if self.rows == 1 { self.put().await } else { self.batch().await }
    }
}
