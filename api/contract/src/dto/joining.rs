//! Wire types for joining a cluster: the operator's invitation, the node's request, and the issued certificates.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::description::{BodyField, body};
use super::text::parse_hex;

/// Size limit in bytes for a certificate, certificate request, address or URL.
const TEXT_BYTES_MAX: usize = 4 * 1024;
const HOSTS_MAX: usize = 16;
/// Longest validity of an invitation, in seconds.
pub const VALID_S_MAX: u32 = 24 * 60 * 60;

body! {
    /// Body of `POST /cluster/invitations`.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct InvitationBody {
        /// SHA-256 of the new node's secret, 64 hexadecimal digits.
        pub secret_sha256: String => parsed(parse_hex, texts::not_hexadecimal(64)),
        /// Validity in seconds.
        pub valid_s: u32 => count(VALID_S_MAX),
    }

    fn build(body) -> Option<([u8; 32], u32)> {
        secret_sha256.zip(valid_s)
    }
}

/// Response of `POST /cluster/invitations` and `GET /cluster/invitations/{id}`.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Invitation {
    /// Identifier of the invitation.
    pub id: String,
    /// The new node's request, once sent.
    #[schema(required)]
    pub request: Option<JoinBody>,
    /// Whether the operator has answered the new node's request.
    pub answered: bool,
}

body! {
    /// Body of `POST /cluster/join`, sent by a new node.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct JoinBody {
        /// Certificate request for the connections between nodes (PKCS #10, PEM).
        pub peer_request: String => with(bounded),
        /// Certificate request for connections from officers and operators (PKCS #10, PEM).
        pub server_request: String => with(bounded),
        /// The new node's host names and addresses.
        pub hosts: Vec<String> => optional().with(host_names),
        /// Incarnation: the random ID of the new node's Raft log, 32 hexadecimal digits.
        pub incarnation: String => incarnation(),
        /// Address for peers.
        pub peer_address: String => with(bounded),
        /// URL for officers; empty for a read-only node.
        pub officer_url: String => with(empty_or_bounded),
        /// URL of the new node's public listener.
        pub public_url: String => with(bounded),
        /// The new node's data centre.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub site: Option<String> => optional().with(super::sites::name),
    }

    fn build(body) -> Option<Self> {
        let (peer_request, server_request, incarnation) = (peer_request?, server_request?, incarnation?);
        let (peer_address, officer_url, public_url) = (peer_address?, officer_url?, public_url?);
        Some(Self { peer_request, server_request, hosts, incarnation, peer_address, officer_url, public_url, site })
    }
}

body! {
    /// Body of `POST /cluster/invitations/{id}/answer` and response of `POST /cluster/join`: the new node's identity.
    #[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(deny_unknown_fields)]
    pub struct JoinAnswer {
        /// The new node's id.
        pub id: u64 => positive(texts::not_positive()),
        /// Whether the new node is an edge (a read-only node).
        pub edge: bool => optional().flag().unwrap_or_default(),
        /// The cluster's current epoch.
        pub epoch: u64 => positive(texts::not_positive()),
        /// Certificate for the connections between nodes (PEM).
        pub peer_certificate: String => with(bounded),
        /// Certificate for connections from officers and operators (PEM).
        pub server_certificate: String => with(bounded),
        /// Certificate of the cluster's authority (PEM).
        pub authority: String => with(bounded),
    }

    fn build(body) -> Option<Self> {
        let (id, peer_certificate, server_certificate) = (id?, peer_certificate?, server_certificate?);
        Some(Self { id, edge, epoch: epoch?, peer_certificate, server_certificate, authority: authority? })
    }
}

/// A new node's progress, sent in the `Rakit-Join` header of `POST /cluster/join`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum JoinStep {
    /// The node has not installed its certificates and data yet.
    Asking,
    /// The node's certificates and data are on its disk.
    Installed,
}

impl JoinStep {
    pub const HEADER: &str = "rakit-join";

    /// This step's value in the `rakit-join` header.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Asking => "asking",
            Self::Installed => "installed",
        }
    }

    pub fn parse(name: &str) -> Option<Self> {
        [Self::Asking, Self::Installed].into_iter().find(|step| step.name() == name)
    }
}

fn bounded(field: &BodyField<'_>) -> Option<String> {
    let fits = |text: &str| (1..=TEXT_BYTES_MAX).contains(&text.len());
    field.text_if(fits, texts::length_wrong(TEXT_BYTES_MAX))
}

fn empty_or_bounded(field: &BodyField<'_>) -> Option<String> {
    if field.str()?.is_empty() { Some(String::new()) } else { bounded(field) }
}

/// Parses a list of host names. Skips items that are not strings or are too long.
fn host_names(list: &BodyField<'_>) -> Vec<String> {
    let hosts = list
        .list(|host| host.value()?.as_str().filter(|host| host.len() <= TEXT_BYTES_MAX).map(str::to_owned));
    if !(1..=HOSTS_MAX).contains(&hosts.len()) {
        list.refuse(texts::host_count_wrong(HOSTS_MAX));
    }
    hosts
}
