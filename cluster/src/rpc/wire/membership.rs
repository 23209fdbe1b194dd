//! Encodes and decodes Raft memberships. The wire, the log and the state all use this one format.
//!
//! Invariant: every later release can read what this module wrote. The first byte is the format version.

use std::collections::{BTreeMap, BTreeSet};

use bytes::{Bytes, BytesMut};
use tally::ids::NodeId;

use super::fields::{Reader, WireError, Writer};
use super::record::{Field, record};
use crate::member::{Member, MemberRole};
use crate::types::RaftMembership;

const FORMAT: u8 = 1;
/// Smallest encoded member: the id twice, role, incarnation and four empty strings.
const MEMBER_BYTES_MIN: usize = 8 + 8 + 1 + 16 + 4 * 4;

pub(crate) fn encode(membership: &RaftMembership) -> Bytes {
    let mut writer = Writer::new(BytesMut::with_capacity(512));
    writer.u8(FORMAT);
    let configurations = membership.get_joint_config();
    writer.length(configurations.len());
    for configuration in configurations {
        writer.length(configuration.len());
        for id in configuration {
            writer.u64(*id);
        }
    }
    let members: Vec<_> = membership.nodes().collect();
    writer.length(members.len());
    for (id, member) in members {
        writer.u64(*id);
        member.write(&mut writer);
    }
    writer.into_bytes()
}

pub(crate) fn decode(bytes: &Bytes) -> Result<RaftMembership, WireError> {
    let mut reader = Reader::new(bytes.clone());
    let format = reader.u8()?;
    if format != FORMAT {
        return Err(WireError::Format(format));
    }
    let count = reader.length(4)?;
    let mut configurations = Vec::with_capacity(count);
    for _ in 0..count {
        let voters = reader.length(8)?;
        let voters: BTreeSet<u64> = (0..voters).map(|_| reader.u64()).collect::<Result<_, _>>()?;
        configurations.push(voters);
    }
    let count = reader.length(MEMBER_BYTES_MIN)?;
    let mut members = BTreeMap::new();
    for _ in 0..count {
        let id = reader.u64()?;
        members.insert(id, Member::read(&mut reader)?);
    }
    reader.end()?;
    if configurations.is_empty() && members.is_empty() {
        return Ok(RaftMembership::default());
    }
    RaftMembership::new(configurations, members).map_err(|_| WireError::Value)
}

record!(impl Member {
    id: NodeId,
    role: MemberRole,
    incarnation: [u8; 16],
    peer_address: String,
    officer_url: String,
    public_url: String,
    ops_url: String
});

impl Field for MemberRole {
    fn write(&self, writer: &mut Writer) {
        writer.flag(match self {
            Self::Voter => false,
            Self::Edge => true,
        });
    }

    fn read(reader: &mut Reader) -> Result<Self, WireError> {
        Ok(if reader.flag()? { Self::Edge } else { Self::Voter })
    }
}
