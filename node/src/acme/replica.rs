//! This node's copy of the cluster's ACME record: on disk, offered to its peers, and in use for TLS.
//!
//! Invariant: a record is taken only if it is newer, is for this node's public name, and its certificate fits its key.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use arc_swap::ArcSwap;
use bytes::Bytes;
use cluster::{Cluster, Reminders};
use node_setup::durable::{self, Access};
use node_setup::tls::issued::IssuedCertificate;
use node_setup::tls::live::LiveTls;
use node_setup::tls::validity::{self, now_s};
use store::RocksEngine;

use node_setup::acme_record::{Certificate, FILE, Record};

/// Only one task may change it.
pub(crate) struct Replica {
    pub(super) name: String,
    pub(super) cluster: Cluster<RocksEngine>,
    tls: Arc<LiveTls>,
    file: PathBuf,
    /// The record, and its bytes as they are stored and sent.
    current: ArcSwap<(Record, Bytes)>,
    is_saved: AtomicBool,
    reminders: Reminders<()>,
}

impl Replica {
    /// Reads the record of an earlier run. A file that cannot be used is ignored, because the peers have copies.
    pub(super) fn open(data: &Path, name: &str, cluster: Cluster<RocksEngine>, tls: Arc<LiveTls>) -> Self {
        let name = name.to_ascii_lowercase();
        let empty = Record { name: name.clone(), ..Record::default() };
        cluster.offer_secret(Bytes::new());
        let replica = Self {
            name,
            cluster,
            tls,
            file: data.join(FILE),
            current: ArcSwap::from_pointee((empty, Bytes::new())),
            is_saved: AtomicBool::new(true),
            reminders: Reminders::default(),
        };
        let stored = durable::read(&replica.file).map_err(|error| error.to_string());
        if let Err(error) = stored.and_then(|bytes| replica.take(bytes.unwrap_or_default().into())) {
            tracing::warn!(
                error,
                file = FILE,
                "the stored certificate is not used; asking the peers or the authority"
            );
        }
        replica.is_saved.store(true, Ordering::Relaxed);
        replica
    }

    pub(super) fn record(&self) -> Record {
        self.current.load().0.clone()
    }

    pub(super) fn parse(&self, certificate: &Certificate) -> Result<IssuedCertificate, String> {
        IssuedCertificate::parse(&certificate.chain, &certificate.key, &self.name)
    }

    /// Uses a record if it is newer. The bytes decide between two leaders' records of the same rank.
    fn take(&self, bytes: Bytes) -> Result<(), String> {
        let current = self.current.load_full();
        if bytes.is_empty() || bytes == current.1 {
            return Ok(());
        }
        // The parser's message could quote a key.
        let record: Record = serde_json::from_slice(&bytes).map_err(|_| "the record is damaged")?;
        if record.name != self.name || (record.rank(), &bytes) < (current.0.rank(), &current.1) {
            return Ok(());
        }
        if let Some(certificate) = &record.certificate {
            self.tls.use_issued(&self.parse(certificate)?);
            if record.issued_at_s != current.0.issued_at_s {
                let expires = validity::date(certificate.until_s);
                tracing::info!(name = self.name, expires, "a certificate of the public name is in use");
            }
        }
        self.cluster.offer_secret(bytes.clone());
        self.current.store(Arc::new((record, bytes)));
        self.is_saved.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// Changes the record. Only the leader may call this.
    pub(super) async fn change(&self, change: impl FnOnce(&mut Record)) {
        let mut record = self.record();
        change(&mut record);
        record.revision += 1;
        let bytes = serde_json::to_vec(&record).map_err(|error| error.to_string());
        if let Err(error) = bytes.and_then(|bytes| self.take(bytes.into())) {
            tracing::error!(error, "the ACME record was not changed");
        }
        self.save().await;
    }

    /// Takes the newest of the peers' records. Returns whether all peers that answered had this node's record.
    pub(super) async fn synchronise(&self) -> bool {
        let copies = self.cluster.secrets_of_peers().await;
        let is_shared = copies.iter().all(|copy| *copy == self.current.load().1);
        for copy in copies {
            if let Err(error) = self.take(copy)
                && self.reminders.due(())
            {
                tracing::warn!(error, "a peer's ACME record is not used");
            }
        }
        self.save().await;
        is_shared
    }

    /// Writes the record if it has changed. After a failure, the next call tries again.
    async fn save(&self) {
        if self.is_saved.load(Ordering::Relaxed) {
            return;
        }
        let (file, bytes) = (self.file.clone(), self.current.load().1.clone());
        let written = tokio::task::spawn_blocking(move || durable::write(&file, &bytes, Access::Owner)).await;
        match written.map_err(std::io::Error::other).flatten() {
            Ok(()) => self.is_saved.store(true, Ordering::Relaxed),
            Err(error) if self.reminders.due(()) => {
                tracing::warn!(%error, file = FILE, "the ACME record cannot be saved; check the disk");
            }
            Err(_) => {}
        }
    }

    /// The response to the HTTP challenge (RFC 8555, section 8.3), if the token is that of the cluster's open order.
    /// Answering other tokens would let any former holder of the account's key get a certificate.
    pub(crate) fn key_authorization(&self, token: &str) -> Option<String> {
        let response = &self.current.load().0.key_authorization;
        (response.split_once('.')?.0 == token).then(|| response.clone())
    }

    pub(crate) fn has_valid_certificate(&self) -> bool {
        self.current.load().0.certificate.as_ref().is_some_and(|certificate| now_s() <= certificate.until_s)
    }

    /// Why the certificate is not issued or renewed, and when the current one expires.
    pub(crate) fn failure(&self) -> Option<String> {
        let record = &self.current.load().0;
        let expiry = |certificate: &Certificate| {
            format!("; the certificate ends at {}", validity::date(certificate.until_s))
        };
        Some(record.failure(now_s())? + &record.certificate.as_ref().map(expiry).unwrap_or_default())
    }
}
