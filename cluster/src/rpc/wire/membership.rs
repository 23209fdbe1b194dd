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

pub(crate) fn encode(membership: &RaftMembership) -> Bytes {
    let mut writer = Writer::new(BytesMut::with_capacity(512));
    writer.u8(FORMAT);
    let configurations = membership.get_joint_config().iter().map(|voters| voters.iter().copied().collect());
    configurations.collect::<Vec<Vec<u64>>>().write(&mut writer);
    membership.nodes().map(|(id, member)| (*id, member.clone())).collect::<Vec<_>>().write(&mut writer);
    writer.into_bytes()
}

pub(crate) fn decode(bytes: &Bytes) -> Result<RaftMembership, WireError> {
    let mut reader = Reader::new(bytes.clone());
    let format = reader.u8()?;
    if format != FORMAT {
        return Err(WireError::Format(format));
    }
    let configurations = Vec::<Vec<u64>>::read(&mut reader)?;
    let configurations: Vec<_> = configurations.into_iter().map(BTreeSet::from_iter).collect();
    let members = BTreeMap::from_iter(Vec::<(u64, Member)>::read(&mut reader)?);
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
