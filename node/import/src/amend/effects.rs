//! Sends one amendment, and says what else it changes or calls for. The commands and the back office share this.

use api_contract::dto::amendments::AmendmentEntry;
use api_contract::dto::catalog::ContestPage;
use api_contract::dto::master::Defined;
use api_contract::dto::seats::{MissingSeats, SeatsPage};
use node_client::client::CallError;
use node_client::output::Output;
use node_setup::failure::Failure;
use node_setup::text;
use tally::election::Kind;
use tally::ids::ContestId;
use tally::region::RegionCode;
use uuid::Uuid;

use super::Amender;

impl Amender<'_> {
    /// Its effects go to `output`. A repeated `key` changes nothing.
    pub async fn apply(
        &self,
        amendment: AmendmentEntry,
        key: Option<Uuid>,
        output: &Output,
    ) -> Result<Defined, CallError> {
        let council = self.council(&amendment).await.map_err(CallError::Failure)?;
        let had_estimate = match &council {
            Some(council) => self.estimate(council).await.map_err(CallError::Failure)?.is_some(),
            None => false,
        };
        let defined = self.post(vec![amendment.clone()], key).await?;
        if let Some(council) = council {
            self.warn_of_seats(&council, had_estimate, output).await;
        }
        if let AmendmentEntry::WithdrawStation { merged_into: Some(target), .. } = amendment {
            output.note(&text!(
                "Muat jumlah pemilih {target} yang baru dengan `rakit import stations`; tanpa itu formulirnya dapat ditahan (R16).",
                "Load the new number of voters of {target} with `rakit import stations`, or its form may be held (R16)."
            ));
        }
        Ok(defined)
    }

    async fn estimate(&self, council: &str) -> Result<Option<SeatsPage>, Failure> {
        self.client.find_current(&format!("seats/{council}")).await
    }

    /// The council whose seat estimate may lose a constituency, as `election/region`, for example `pdpr/0`.
    async fn council(&self, amendment: &AmendmentEntry) -> Result<Option<String>, Failure> {
        let (AmendmentEntry::RetireContest { contest, .. } | AmendmentEntry::RestoreContest { contest }) =
            amendment
        else {
            return Ok(None);
        };
        let Some(id) = ContestId::parse(contest) else { return Ok(None) };
        let page = self.client.find_current::<ContestPage>(&format!("contests/{id}")).await?;
        Ok(page.and_then(|ContestPage { contest, .. }| {
            let level = Kind::of(&contest.kind)?.council?;
            let region =
                RegionCode::parse(&contest.region)?.ancestry().find(|above| above.level() == level)?;
            Some(format!("{}/{region}", contest.kind))
        }))
    }

    async fn warn_of_seats(&self, council: &str, had_estimate: bool, output: &Output) {
        match self.estimate(council).await {
            Ok(Some(page)) => {
                for MissingSeats { contest, .. } in &page.missing {
                    output.warn(&text!(
                        "perkiraan di /kursi/{council} tanpa kursi {contest}, dan halamannya menyebut itu; pulihkan dapil itu, atau muat kursi lagi dengan `rakit import seats`",
                        "the estimate at /kursi/{council} lacks the seats of {contest}, and says so; restore that constituency, or load the seats again with `rakit import seats`"
                    ));
                }
            }
            Ok(None) if !had_estimate => {}
            Ok(None) => output.warn(&text!(
                "/kursi/{council} tidak lagi punya perkiraan; muat kursi semua dapilnya dengan `rakit import seats`",
                "/kursi/{council} has no estimate now; load the seats of all its constituencies with `rakit import seats`"
            )),
            Err(failure) => output.warn(&text!(
                "perubahan tersimpan, tetapi /kursi/{council} tidak terbaca; periksa halaman itu: {failure}",
                "the change is stored, but /kursi/{council} could not be read; check that page: {failure}"
            )),
        }
    }
}
