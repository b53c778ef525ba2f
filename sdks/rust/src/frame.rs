//! The frames of the protocol that spec/sdk-protocol.md specifies.

use crate::Error;
use std::io::{self, Read};

pub const HELLO: u8 = 1;
pub const ANSWER: u8 = 2;
pub const FAIL: u8 = 3;
pub const CLOSE: u8 = 4;
pub const CREDIT: u8 = 5;
pub const MESSAGE: u8 = 6;
pub const REQUEST: u8 = 7;
pub const LISTEN: u8 = 8;
pub const ACCEPT: u8 = 9;
pub const SUBSCRIBE: u8 = 10;
pub const INBOX: u8 = 11;
pub const PUBLISH: u8 = 13;
pub const STREAM: u8 = 14;
pub const DATA: u8 = 15;
pub const END: u8 = 16;
pub const CALL: u8 = 17;
pub const FOLLOW: u8 = 18;
pub const CANCEL: u8 = 19;
pub const PART: u8 = 20;
pub const READ: u8 = 23;

/// The flags of what a reader reads.
pub const GROUP: u8 = 1;
pub const TOPIC: u8 = 2;

/// The flag of a request whose caller reads a stream.
pub const STREAMED: u8 = 4;

pub const HEAD_BYTES: usize = 20;
/// What may be sent on a channel or stream before credit comes back.
pub const CREDIT_BYTES: usize = 1 << 20;
const FRAME_BYTES_MAX: usize = 16_842_752;

#[derive(Default)]
pub struct Frame {
    pub op: u8,
    pub flags: u8,
    pub id: u32,
    pub number: u32,
    pub peer: String,
    pub kind: String,
    pub options: String,
    pub payload: Vec<u8>,
}

impl Frame {
    /// A frame about something that is open.
    pub fn about(op: u8, id: u32) -> Frame {
        Frame {
            op,
            id,
            ..Frame::default()
        }
    }

    /// An operation, which gets its number when it is sent.
    pub fn new(op: u8, peer: &str, kind: &str, options: &str, payload: &[u8]) -> Frame {
        Frame {
            peer: peer.to_owned(),
            kind: kind.to_owned(),
            options: options.to_owned(),
            payload: payload.to_vec(),
            ..Frame::about(op, 0)
        }
    }

    /// The frame that ends this operation early.
    pub fn stop(&self) -> Frame {
        Frame::about(if self.op == REQUEST { CANCEL } else { CLOSE }, self.id)
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.payload).into_owned()
    }

    /// The length of the whole frame, which is what it costs of a credit.
    pub fn size(&self) -> usize {
        HEAD_BYTES + self.peer.len() + self.kind.len() + self.options.len() + self.payload.len()
    }

    pub fn check(&self) -> Result<(), Error> {
        let texts = [&self.peer, &self.kind, &self.options];
        if self.size() > FRAME_BYTES_MAX || texts.iter().any(|text| text.len() > 0xffff) {
            return Err(Error::new(
                "DOOR_TOO_LARGE",
                "the message does not fit into a frame",
            ));
        }
        Ok(())
    }

    /// Call `check` before.
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.size());
        bytes.extend((self.size() as u32 - 4).to_be_bytes());
        bytes.extend([self.op, self.flags]);
        bytes.extend((self.peer.len() as u16).to_be_bytes());
        bytes.extend(self.id.to_be_bytes());
        bytes.extend(self.number.to_be_bytes());
        bytes.extend((self.kind.len() as u16).to_be_bytes());
        bytes.extend((self.options.len() as u16).to_be_bytes());
        for part in [
            self.peer.as_bytes(),
            self.kind.as_bytes(),
            self.options.as_bytes(),
            &self.payload,
        ] {
            bytes.extend(part);
        }
        bytes
    }

    pub fn read(input: &mut impl Read) -> Result<Frame, Error> {
        let mut head = [0; HEAD_BYTES];
        input.read_exact(&mut head).map_err(gone)?;
        let u32_at =
            |at: usize| u32::from_be_bytes([head[at], head[at + 1], head[at + 2], head[at + 3]]);
        let u16_at = |at: usize| usize::from(u16::from_be_bytes([head[at], head[at + 1]]));
        let rest = (u32_at(0) as usize).wrapping_sub(HEAD_BYTES - 4);
        let (peer, kind, options) = (u16_at(6), u16_at(16), u16_at(18));
        if rest > FRAME_BYTES_MAX - HEAD_BYTES || peer + kind + options > rest {
            return Err(Error::new(
                "DOOR_PROTOCOL",
                "the agent sent an invalid frame",
            ));
        }
        let mut text = |length: usize| -> Result<String, Error> {
            let mut bytes = vec![0; length];
            input.read_exact(&mut bytes).map_err(gone)?;
            Ok(String::from_utf8_lossy(&bytes).into_owned())
        };
        let (op, id, number) = (head[4], u32_at(8), u32_at(12));
        let (peer_text, kind_text, options_text) = (text(peer)?, text(kind)?, text(options)?);
        let mut payload = vec![0; rest - peer - kind - options];
        input.read_exact(&mut payload).map_err(gone)?;
        Ok(Frame {
            op,
            flags: head[5],
            id,
            number,
            peer: peer_text,
            kind: kind_text,
            options: options_text,
            payload,
        })
    }
}

pub fn gone(cause: io::Error) -> Error {
    Error::new("DOOR_CLOSED", &format!("the agent has gone: {cause}"))
}
