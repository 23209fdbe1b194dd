//! The etcd side of the benchmarks: clients that send `Put` and `Range` requests over gRPC.

use crate::connection::{Connection, Request};
use crate::forms::Share;
use crate::load::Writer;

/// A writer that stores forms in etcd, one key per station. It cycles through its stations.
pub(crate) struct PutWriter<'a> {
    pub(crate) connection: Connection,
    pub(crate) share: Share<'a>,
}

/// Appends a length-delimited field to a protobuf message. All field numbers used here fit in one tag byte.
fn field(number: u8, bytes: &[u8], message: &mut Vec<u8>) {
    message.push(number << 3 | 2);
    let mut length = bytes.len();
    while length >= 0x80 {
        message.push(u8::try_from(length & 0x7f).expect("seven bits") | 0x80);
        length >>= 7;
    }
    message.push(u8::try_from(length).expect("seven bits"));
    message.extend_from_slice(bytes);
}

/// A gRPC frame with `etcdserverpb.PutRequest { key = 1, value = 2 }`.
fn put_frame(key: &str, value: &[u8]) -> Vec<u8> {
    let mut message = Vec::with_capacity(value.len() + key.len() + 16);
    field(1, key.as_bytes(), &mut message);
    field(2, value, &mut message);
    frame(&message)
}

fn frame(message: &[u8]) -> Vec<u8> {
    let mut frame = vec![0];
    frame.extend_from_slice(&u32::try_from(message.len()).expect("a small message").to_be_bytes());
    frame.extend_from_slice(message);
    frame
}

impl Writer for PutWriter<'_> {
    async fn write(&mut self) -> Result<u32, String> {
        let station = self.share.scattered();
        let body = put_frame(&format!("tally/ppwp/{}", station.code), station.form().as_bytes());
        call(&mut self.connection, "/etcdserverpb.KV/Put", &body).await
    }
}

/// Reads one key. etcd's reads are linearizable by default.
pub(crate) async fn read(connection: &mut Connection) -> Result<u32, String> {
    let mut message = Vec::new();
    field(1, b"tally/ppwp", &mut message);
    call(connection, "/etcdserverpb.KV/Range", &frame(&message)).await
}

async fn call(connection: &mut Connection, path: &str, body: &[u8]) -> Result<u32, String> {
    let headers = [("content-type", "application/grpc"), ("te", "trailers")];
    let request = Request { method: "POST", path, headers: &headers, body };
    // If etcd refuses the request, its gRPC response has only trailers and an empty body.
    if connection.send(&request).await?.is_empty() { Err(format!("etcd refused {path}")) } else { Ok(1) }
}

#[cfg(test)]
mod framing {
    use super::put_frame;

    #[test]
    fn put_request_has_grpc_framing() {
        let value = [7; 200];
        let frame = put_frame("key", &value);
        // The frame holds a zero byte (no compression), the message length, the key and the value. The key and the
        // value each start with a tag and a varint length.
        assert_eq!(frame[..5], [0, 0, 0, 0, 208]);
        assert_eq!(frame[5..10], [0x0a, 3, b'k', b'e', b'y']);
        assert_eq!(frame[10..13], [0x12, 0xc8, 0x01]);
        assert_eq!(frame[13..], value);
    }
}
