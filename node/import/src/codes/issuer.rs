//! The organiser, as cards and the officers' guide name it.

use api_contract::dto::organiser::OrganiserPage;
use node_client::client::Client;
use node_setup::failure::Failure;
use paper::Logo;

/// Who hands out the cards.
#[derive(Clone, Debug)]
pub(super) struct Issuer {
    pub(super) page: OrganiserPage,
    pub(super) logo: Option<Logo>,
}

impl Issuer {
    pub(super) async fn read(client: &Client) -> Result<Self, Failure> {
        let (page, logo) = crate::organiser::read(client).await?;
        Ok(Self { page, logo: logo.as_deref().and_then(Logo::decode) })
    }

    pub(super) fn name(&self) -> &str {
        self.page.name.as_deref().unwrap_or("Rakit")
    }

    /// Whom an account's holder asks for help, with the contact if there is one.
    pub(super) fn help(&self) -> String {
        let helpdesk = &self.page.helpdesk;
        self.page
            .contact
            .as_ref()
            .map_or_else(|| helpdesk.clone(), |contact| format!("{helpdesk} ({contact})"))
    }
}
