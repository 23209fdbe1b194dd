//! Frames that forward an operator's membership or leadership change to the leader.
//!
//! Invariant: decoding yields the encoded value or a [`WireError`].

use std::collections::BTreeMap;

use bytes::Bytes;
use tally::ids::NodeId;
use texts::Message;

use super::fields::{Reader, WireError};
use super::frame::{Kind, decode, encode};
use super::record::Field as _;
use crate::error::OperateError;
use crate::member::{Change, Member};

pub(crate) fn encode_request(change: &Change) -> Bytes {
    encode(Kind::ChangeRequest, 128, |writer| match change {
        Change::Add(member) => {
            writer.u8(0);
            member.write(writer);
        }
        Change::Promote(id) => {
            writer.u8(1);
            writer.u64(id.0);
        }
        Change::Remove { id, forced } => {
            writer.u8(2);
            writer.u64(id.0);
            writer.flag(*forced);
        }
        Change::Transfer(to) => {
            writer.u8(3);
            writer.u64(to.map_or(0, |id| id.0));
        }
        Change::Replace { old, new } => {
            writer.u8(4);
            writer.u64(old.0);
            writer.u64(new.0);
        }
        Change::Move(member) => {
            writer.u8(5);
            member.write(writer);
        }
    })
}

pub(crate) fn decode_request(frame: Bytes) -> Result<Change, WireError> {
    let mut reader = decode(Kind::ChangeRequest, frame)?;
    let change = match reader.u8()? {
        0 => Change::Add(Member::read(&mut reader)?),
        1 => Change::Promote(NodeId(reader.u64()?)),
        2 => Change::Remove { id: NodeId(reader.u64()?), forced: reader.flag()? },
        3 => Change::Transfer(Some(NodeId(reader.u64()?)).filter(|id| id.0 != 0)),
        4 => Change::Replace { old: NodeId(reader.u64()?), new: NodeId(reader.u64()?) },
        5 => Change::Move(Member::read(&mut reader)?),
        _ => return Err(WireError::Value),
    };
    reader.end()?;
    Ok(change)
}

/// Encodes the result of a change: either the id of the node that leads after the change, or the error. The text of a
/// coded message is followed by its code and parameters.
pub(crate) fn encode_response(result: &Result<NodeId, OperateError>) -> Bytes {
    encode(Kind::ChangeResponse, 64, |writer| {
        let (message, plain_tag, coded_tag) = match result {
            Ok(leader) => {
                writer.u8(0);
                return writer.u64(leader.0);
            }
            Err(OperateError::Failed(text)) => {
                writer.u8(3);
                return writer.text(text);
            }
            Err(OperateError::Precondition(message)) => (message.clone(), 1, 4),
            Err(OperateError::Unavailable(message)) => (message.clone(), 2, 5),
        };
        let code = message.code();
        writer.u8(if code.is_some() { coded_tag } else { plain_tag });
        writer.text(&message.english());
        if let Some(code) = code {
            writer.text(code);
            let values = message.into_values();
            writer.length(values.len());
            for (name, value) in values {
                writer.text(name);
                writer.text(&value);
            }
        }
    })
}

pub(crate) fn decode_response(frame: Bytes) -> Result<Result<NodeId, OperateError>, WireError> {
    let mut reader = decode(Kind::ChangeResponse, frame)?;
    let result = match reader.u8()? {
        0 => Ok(NodeId(reader.u64()?)),
        1 => Err(OperateError::Precondition(texts::verbatim(reader.text()?))),
        2 => Err(OperateError::Unavailable(texts::verbatim(reader.text()?))),
        3 => Err(OperateError::Failed(reader.text()?)),
        4 => Err(OperateError::Precondition(read_message(&mut reader)?)),
        5 => Err(OperateError::Unavailable(read_message(&mut reader)?)),
        _ => return Err(WireError::Value),
    };
    reader.end()?;
    Ok(result)
}

/// Reads an error message with its code and parameters. Falls back to the message's text if this release does not know
/// the code.
fn read_message(reader: &mut Reader) -> Result<Message, WireError> {
    let text = reader.text()?;
    let code = reader.text()?;
    let values = BTreeMap::from_iter(Vec::<(String, String)>::read(reader)?);
    Ok(Message::from_code(&code, |name| values.get(name).cloned()).unwrap_or_else(|| texts::verbatim(text)))
}
