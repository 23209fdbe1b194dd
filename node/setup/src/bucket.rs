//! Builds the client of the object store from the settings.
//!
//! Invariant: without an access key, the client asks the cloud's metadata service only if the settings allow it.

use std::io::Read as _;
use std::time::Duration;

use bucket::{Bucket, BucketError, Connection, Credentials, Retries};
use tally::bucket_url::BucketUrl;
use tokio::runtime::Handle;

use crate::failure::Failure;
use crate::{settings, text, tls};

const CONNECT_MAX: Duration = Duration::from_secs(3);
const IDLE_CONNECTIONS_MAX: usize = 64;
const CREDENTIALS_BYTES_MAX: u64 = 64 * 1024;

impl From<BucketError> for Failure {
    fn from(error: BucketError) -> Self {
        match error {
            BucketError::Unavailable(_) => Self::unavailable(error.to_string()),
            BucketError::Damaged(_) => Self::failed(error.to_string()),
        }
    }
}

/// The settings for a bucket URL from the command line. All other values come from the `RAKIT_BUCKET_*` variables.
pub fn settings_for(url: &str) -> Result<settings::Bucket, Failure> {
    if BucketUrl::parse(url).is_none() {
        return Err(Failure::usage(text!(
            "alamat bucket harus seperti s3://pemilu/cadangan",
            "the address of a bucket must look like s3://pemilu/cadangan"
        )));
    }
    let variable = |name: &str| match name {
        "RAKIT_BUCKET_URL" => Some(url.to_owned()),
        _ => std::env::var(name).ok().filter(|_| name.starts_with("RAKIT_BUCKET_")),
    };
    if variable("RAKIT_BUCKET_ENDPOINT").is_none() {
        return Err(Failure::usage(text!(
            "{url}: isi RAKIT_BUCKET_ENDPOINT dengan alamat penyimpanannya, seperti https://s3.example:8333",
            "{url}: set RAKIT_BUCKET_ENDPOINT to the address of its store, such as https://s3.example:8333"
        )));
    }
    settings::bucket_from(variable)
}

/// Builds a client whose requests run on `runtime`. This call only reads local files; it sends no request.
pub fn connect(settings: &settings::Bucket, runtime: Handle) -> Result<Bucket, Failure> {
    connect_with(settings, runtime, Retries::Short)
}

/// Like [`connect`], for a command on the current runtime. Its requests outlast minutes of throttling.
pub fn connect_command(settings: &settings::Bucket) -> Result<Bucket, Failure> {
    let warn = |cause: &str| {
        crate::messages::print_error(&text!(
            "peringatan: penyimpanan gagal; dicoba lagi sampai 5 menit: {cause}",
            "warning: the store fails; retrying for up to 5 minutes: {cause}"
        ));
    };
    connect_with(settings, Handle::current(), Retries::Long(warn))
}

fn connect_with(settings: &settings::Bucket, runtime: Handle, retries: Retries) -> Result<Bucket, Failure> {
    let url = BucketUrl::parse(&settings.url)
        .ok_or_else(|| Failure::precondition(text!("bucket.url belum diisi", "bucket.url is not set")))?;
    let connection = Connection {
        url,
        endpoint: settings.endpoint.clone(),
        region: settings.region.clone(),
        virtual_hosted: settings.virtual_hosted,
        credentials: credentials(settings)?,
        http: http_client(settings)?,
        runtime,
        retries,
    };
    Bucket::new(connection).map_err(|error| Failure::precondition(error.to_string()))
}

fn credentials(settings: &settings::Bucket) -> Result<Credentials, Failure> {
    let Some(path) = &settings.credentials_file else {
        let key = Credentials::from_variables(|name| std::env::var(name).ok());
        return key.or(settings.instance_credentials.then_some(Credentials::Instance)).ok_or_else(|| {
            Failure::precondition(text!(
                "kunci akses bucket tidak ada; isi bucket.credentials_file, atau AWS_ACCESS_KEY_ID dan AWS_SECRET_ACCESS_KEY",
                "the bucket has no access key; set bucket.credentials_file, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
            ))
        });
    };
    let (shown, mut bytes) = (path.display(), Vec::new());
    let read =
        std::fs::File::open(path).and_then(|file| file.take(CREDENTIALS_BYTES_MAX).read_to_end(&mut bytes));
    read.map_err(|error| Failure::precondition(format!("bucket.credentials_file {shown}: {error}")))?;
    Credentials::from_file(&String::from_utf8_lossy(&bytes)).ok_or_else(|| {
        Failure::precondition(text!(
            "{shown}: harus memuat tepat satu baris aws_access_key_id=... dan satu aws_secret_access_key=...",
            "{shown}: must have exactly one line aws_access_key_id=... and one aws_secret_access_key=..."
        ))
    })
}

fn http_client(settings: &settings::Bucket) -> Result<reqwest::Client, Failure> {
    // Use HTTP/1.1: with HTTP/2, all transfers would share the flow-control window of one connection.
    let builder = reqwest::Client::builder()
        .http1_only()
        .connect_timeout(CONNECT_MAX)
        .pool_max_idle_per_host(IDLE_CONNECTIONS_MAX)
        .no_proxy()
        .redirect(reqwest::redirect::Policy::none());
    let builder = match &settings.ca {
        Some(ca) => builder.tls_backend_preconfigured(tls::client_config(ca, None)?),
        None if settings.endpoint.starts_with("http://") => {
            builder.tls_backend_preconfigured(tls::plain_client_config()?)
        }
        None => {
            // reqwest needs a default crypto provider for TLS. The call fails only if one is already installed.
            drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
            builder
        }
    };
    builder.build().map_err(|error| Failure::precondition(format!("bucket.ca: {error}")))
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    /// Answers one request with 404, and returns its head.
    async fn refuse_one(listener: &TcpListener) -> String {
        let (mut stream, mut head) = (listener.accept().await.unwrap().0, String::new());
        while !head.ends_with("\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap().into());
        }
        stream.write_all(b"HTTP/1.1 404 Not Found\r\nconnection: close\r\n\r\n").await.unwrap();
        head
    }

    #[tokio::test]
    async fn virtual_hosted_moves_the_bucket_from_the_path_to_the_host() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let http = reqwest::Client::builder()
            .no_proxy()
            .resolve("store.test", address)
            .resolve("pemilu.store.test", address)
            .tls_backend_preconfigured(tls::plain_client_config().unwrap());
        let http = http.build().unwrap();
        for (virtual_hosted, host, path) in
            [(false, "store.test", "/pemilu"), (true, "pemilu.store.test", "")]
        {
            let bucket = Bucket::new(Connection {
                url: BucketUrl::parse("s3://pemilu/2029").unwrap(),
                endpoint: format!("http://store.test:{}/", address.port()),
                region: "local".to_owned(),
                virtual_hosted,
                credentials: Credentials::Key {
                    id: "id".to_owned(),
                    secret: "secret".to_owned(),
                    token: None,
                },
                http: http.clone(),
                runtime: Handle::current(),
                retries: Retries::Short,
            })
            .unwrap();
            let answer = async { Ok(refuse_one(&listener).await) };
            let (_, head) = tokio::try_join!(bucket.read_note::<bucket::Owner>(), answer).unwrap();
            assert!(head.starts_with(&format!("GET {path}/2029/owner-v1.json ")), "{head}");
            assert!(head.contains(&format!("\r\nhost: {host}:{}\r\n", address.port())), "{head}");
        }
    }
}
