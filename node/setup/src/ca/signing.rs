//! Creates a new node's certificate requests, and signs them with the certificate authority.
//!
//! Invariant: a request only proves that its sender holds the key; its other fields are ignored. The certificate gets
//! the id that the cluster assigned and the names that the operator allowed.

use std::path::Path;

use api_contract::dto::joining::JoinAnswer;
use rcgen::{CertificateParams, CertificateSigningRequestParams, KeyPair};
use serde::{Deserialize, Serialize};

use super::{
    AUTHORITY_CERTIFICATE, Authority, PEER_CERTIFICATE, PEER_KEY, SERVER_CERTIFICATE, SERVER_KEY, new_key,
    save,
};
use crate::durable::Access;
use crate::failure::Failure;
use crate::text;
use crate::tls::identity::NodeName;

/// A new node's keys and certificate requests.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct NodeKeys {
    /// Private keys of the peer certificate and of the server certificate (PEM).
    peer: String,
    server: String,
    /// Certificate request for the connections between nodes (PEM).
    pub peer_request: String,
    /// Request for the server certificate, which the node presents to officers and operators (PEM).
    pub server_request: String,
}

impl NodeKeys {
    /// Generates keys and certificate requests for a node. `hosts` lists the node's host names or addresses.
    pub fn new(hosts: &[String]) -> Result<Self, Failure> {
        let (peer, server) = (new_key()?, new_key()?);
        let request = |key: &KeyPair| {
            let parameters = CertificateParams::new(hosts).map_err(|error| {
                Failure::usage(text!("--host tidak berlaku: {error}", "--host is not valid: {error}"))
            })?;
            let request = parameters.serialize_request(key)?;
            request.pem().map_err(Failure::from)
        };
        let (peer_request, server_request) = (request(&peer)?, request(&server)?);
        Ok(Self { peer: peer.serialize_pem(), server: server.serialize_pem(), peer_request, server_request })
    }

    /// Writes keys and certificates into the node's certificate directory, the certificates last.
    pub fn save(&self, answer: &JoinAnswer, directory: &Path) -> Result<(), Failure> {
        save(directory, PEER_KEY, self.peer.as_bytes(), Access::Owner)?;
        save(directory, SERVER_KEY, self.server.as_bytes(), Access::Owner)?;
        save(directory, PEER_CERTIFICATE, answer.peer_certificate.as_bytes(), Access::Everyone)?;
        save(directory, SERVER_CERTIFICATE, answer.server_certificate.as_bytes(), Access::Everyone)?;
        save(directory, AUTHORITY_CERTIFICATE, answer.authority.as_bytes(), Access::Everyone)
    }
}

/// A node's certificate requests, parsed and verified.
pub struct Requests {
    peer: CertificateSigningRequestParams,
    server: CertificateSigningRequestParams,
}

impl Requests {
    /// Parses the peer and server certificate requests (PEM). Verifies that the sender holds their private keys.
    pub fn read(peer: &str, server: &str) -> Result<Self, Failure> {
        let read = |pem: &str| {
            CertificateSigningRequestParams::from_pem(pem).map_err(|error| {
                Failure::precondition(text!(
                    "permintaan sertifikat tidak sah: {error}",
                    "the certificate request is not valid: {error}"
                ))
            })
        };
        Ok(Self { peer: read(peer)?, server: read(server)? })
    }
}

impl Authority {
    /// Signs a node's two certificates for `hosts`. Returns both as PEM, the peer certificate first.
    pub fn sign(
        &self,
        node: NodeName,
        hosts: &[String],
        requests: &Requests,
    ) -> Result<(String, String), Failure> {
        let (peer, server) = self.leaves(node, hosts)?;
        let sign = |parameters: CertificateParams, request: &CertificateSigningRequestParams| {
            let signed = parameters.signed_by(&request.public_key, &self.issuer);
            signed.map(|certificate| certificate.pem()).map_err(Failure::from)
        };
        Ok((sign(peer, &requests.peer)?, sign(server, &requests.server)?))
    }
}
