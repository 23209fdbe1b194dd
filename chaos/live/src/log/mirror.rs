//! A dishonest copy of a node's public listener: it serves some files of its own and passes all other requests on.
//!
//! Invariant: it listens on the loopback address only, and stops when it is dropped.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::Arc;

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::timeout;

use crate::log_files::FILE_MAX;
use crate::visitor::Visitor;
use crate::{RunError, harness};

const HEAD_BYTES_MAX: u64 = 16 * 1024;

/// HTTP response bodies, by request path.
pub(super) type Files = BTreeMap<String, Vec<u8>>;

pub(super) struct Mirror {
    pub(super) url: String,
    task: JoinHandle<()>,
}

impl Mirror {
    pub(super) async fn start(node: Visitor, files: Files) -> Result<Self, RunError> {
        let listener = TcpListener::bind("127.0.0.1:0").await.map_err(harness)?;
        let url = format!("http://{}", listener.local_addr().map_err(harness)?);
        let site = Arc::new((node, files));
        let task = tokio::spawn(async move {
            let mut answers = JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                while answers.try_join_next().is_some() {}
                answers.spawn(timeout(FILE_MAX, answer(stream, Arc::clone(&site))));
            }
        });
        Ok(Self { url, task })
    }
}

impl Drop for Mirror {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Answers one GET and closes the connection.
async fn answer(mut stream: TcpStream, site: Arc<(Visitor, Files)>) -> Option<()> {
    let (node, files) = &*site;
    let mut lines = BufReader::new((&mut stream).take(HEAD_BYTES_MAX)).lines();
    let request = lines.next_line().await.ok()??;
    while !lines.next_line().await.ok()??.is_empty() {}
    let target = request.split(' ').nth(1).filter(|target| target.starts_with('/'))?;
    let visit = node.get(target, &[], FILE_MAX).await?;
    let own = files.get(target.split('?').next()?);
    let (status, body) = own.map_or((visit.status, &*visit.body), |body| (200, body));
    let mut head = format!("HTTP/1.1 {status} \r\nconnection: close\r\ncontent-length: {}\r\n", body.len());
    for name in ["content-type", "retry-after", "rakit-index"] {
        if let Some(value) = visit.header(name) {
            write!(head, "{name}: {value}\r\n").ok()?;
        }
    }
    stream.write_all(&[head.as_bytes(), b"\r\n", body].concat()).await.ok()
}
