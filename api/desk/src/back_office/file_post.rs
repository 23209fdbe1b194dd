//! A submitted HTML form with files. Only super admins upload files.

use api_contract::limits::BULK_BYTES_MAX;
use axum::extract::{FromRequest, FromRequestParts as _, Multipart, Request};
use bytes::Bytes;

use super::failure::Failure;
use super::session::{FormPost, refuse_foreign};
use super::state::BackOffice;
use super::visitor::Visitor;
use crate::bodies::{self, BodyError};

pub(super) struct FilePost {
    pub(super) posted: FormPost,
    files: Vec<(String, Bytes)>,
}

impl FilePost {
    /// The file in this field; `None` if the user chose none.
    pub(super) fn file(&self, name: &str) -> Option<Bytes> {
        self.files
            .iter()
            .find(|(field, bytes)| field == name && !bytes.is_empty())
            .map(|(_, bytes)| bytes.clone())
    }
}

impl FromRequest<BackOffice> for FilePost {
    type Rejection = Failure;

    async fn from_request(request: Request, desk: &BackOffice) -> Result<Self, Failure> {
        let (mut parts, body) = request.into_parts();
        refuse_foreign(&parts)?;
        let visitor = Visitor::from_request_parts(&mut parts, desk).await?;
        // The API would refuse other roles too, but only after the file has been read and decompressed.
        visitor.require_super_admin()?;
        let bytes = bodies::read(&parts, body, BULK_BYTES_MAX).await.map_err(|error| {
            let advice = "Berkas lebih besar daripada 4 MB. Perkecil atau bagi berkasnya, atau minta teknisi memakai rakit import.";
            if error == BodyError::TooLarge { Failure::bad_request(advice) } else { error.into() }
        })?;
        // The parser copies the body into its buffer, and from there into the fields.
        bodies::reserve(&parts, 2 * bytes.len())?;
        let request = Request::from_parts(parts, bytes.into());
        let mut multipart = Multipart::from_request(request, &()).await.map_err(|_| Failure::unreadable())?;
        let (mut fields, mut files) = (Vec::new(), Vec::new());
        while let Some(field) = multipart.next_field().await.map_err(|_| Failure::unreadable())? {
            let name = field.name().unwrap_or_default().to_owned();
            if field.file_name().is_some() {
                files.push((name, field.bytes().await.map_err(|_| Failure::unreadable())?));
            } else {
                fields.push((name, field.text().await.map_err(|_| Failure::unreadable())?));
            }
        }
        Ok(Self { posted: FormPost::with(visitor, fields)?, files })
    }
}
