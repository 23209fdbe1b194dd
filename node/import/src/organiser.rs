//! Reads and changes the organiser, and uploads images.

use std::io::Read as _;
use std::path::Path;

use api_contract::client::Call;
use api_contract::dto::attachments::Uploaded;
use api_contract::dto::master::Defined;
use api_contract::dto::organiser::{OrganiserBody, OrganiserPage};
use api_contract::limits::UPLOAD_BYTES_MAX;
use api_contract::routes::OfficerCall;
use http::Method;
use node_client::client::{CallError, Client};
use node_setup::failure::Failure;
use node_setup::text;
use table::Cause;
use tally::attachment::MediaType;
use tally::units::to_u64;

use crate::writer::request;

/// Time for one upload with its virus scan.
const UPLOAD_ATTEMPT_MS: u64 = 60_000;

/// `None` keeps a value, and an empty value removes it.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Change {
    pub name: Option<String>,
    pub contact: Option<String>,
    pub officer_term: Option<String>,
    pub helpdesk: Option<String>,
    /// A JPEG, PNG or `WebP`.
    pub logo: Option<Vec<u8>>,
}

impl Change {
    /// The request without the logo.
    fn body(&self) -> OrganiserBody {
        OrganiserBody {
            name: self.name.clone(),
            contact: self.contact.clone(),
            officer_term: self.officer_term.clone(),
            helpdesk: self.helpdesk.clone(),
            logo: None,
        }
    }

    /// Sends nothing if no value is given.
    pub async fn store(&self, client: &Client) -> Result<Defined, Failure> {
        if *self == Self::default() {
            return Ok(Defined::default());
        }
        let logo = match self.logo.as_deref() {
            None => None,
            Some([]) => Some(String::new()),
            Some(image) => Some(upload(client, "--logo", image.to_vec()).await?),
        };
        let body = OrganiserBody { logo, ..self.body() };
        Ok(client.call(&request(OfficerCall::DefineOrganiser, &body)?).await?.value)
    }
}

/// The organiser, and its logo as a square PNG without transparency.
pub async fn read(client: &Client) -> Result<(OrganiserPage, Option<Vec<u8>>), Failure> {
    let page = client.get::<OrganiserPage>("/api/v1/organiser?consistency=linearizable").await?.value;
    let Some(path) = &page.logo else { return Ok((page, None)) };
    let logo = client.download(&Call::new(Method::GET, path)).await?;
    Ok((page, Some(logo)))
}

/// Reads a logo or a portrait from a file, for uploading.
pub fn read_image(path: &Path) -> Result<Vec<u8>, Cause> {
    let mut bytes = Vec::new();
    let read =
        std::fs::File::open(path).and_then(|file| file.take(UPLOAD_BYTES_MAX + 1).read_to_end(&mut bytes));
    if let Err(error) = read {
        return Err(text!(both:
            "tidak dapat dibaca: {error}; periksa nama dan letak berkasnya",
            "cannot be read: {error}; check the file's name and place"
        ));
    }
    if MediaType::detect(&bytes).is_none_or(|found| found == MediaType::Pdf) {
        return Err(text!(both:
            "bukan gambar JPEG, PNG, atau WebP; simpan dalam salah satu bentuk itu",
            "is no JPEG, PNG or WebP image; save it as one"
        ));
    }
    if to_u64(bytes.len()) > UPLOAD_BYTES_MAX {
        let most = UPLOAD_BYTES_MAX >> 20;
        return Err(text!(both:
            "lebih dari {most} MiB; perkecil gambarnya",
            "is larger than {most} MiB; scale it down"
        ));
    }
    Ok(bytes)
}

/// Uploads an image, and returns its SHA-256. A failure begins with `name`.
pub(crate) async fn upload(client: &Client, name: &str, image: Vec<u8>) -> Result<String, Failure> {
    let call = Call::of(OfficerCall::UploadAttachment, &[]);
    let call = call.with_bytes("application/octet-stream", image.into(), UPLOAD_ATTEMPT_MS);
    let named = |error: CallError| {
        // The node's own text speaks of the photo of a form.
        if matches!(&error, CallError::Problem(problem) if problem.code == "invalid-form") {
            return Failure::usage(text!(
                "{name}: gambar ini rusak, atau pikselnya terlalu banyak; simpan lagi dengan ukuran lebih kecil",
                "{name}: this image is damaged or has too many pixels; save it again at a smaller size"
            ));
        }
        let mut failure = Failure::from(error);
        failure.text.insert_str(0, &format!("{name}: "));
        failure
    };
    Ok(client.call::<Uploaded>(&call).await.map_err(named)?.value.sha256)
}
