//! Frames and fragments (docs/reference/clients.md#frames).

use super::{Decoded, Malformed, Reader};

pub const FRAGMENT: u16 = 9;
/// A message on the channel with index n has the tag `CHANNEL_0 + n`.
pub const CHANNEL_0: u16 = 16;
/// The maximum size of a message, including its tag and the address of a client.
pub const MESSAGE_BYTES_MAX: usize = 64 << 20;
/// The same for a message from a client.
pub const REQUEST_BYTES_MAX: usize = 1 << 20;

/// A buffer keeps at most this much memory after a burst.
const KEPT_BYTES: usize = 1 << 20;

/// Empties a buffer for reuse.
pub fn reset(buffer: &mut Vec<u8>) {
    buffer.clear();
    buffer.shrink_to(KEPT_BYTES);
}

/// Writes one frame.
#[inline]
pub fn write_frame(to: &mut Vec<u8>, tag: u16, payload: &[u8]) {
    to.extend_from_slice(&(payload.len() as u32 + 2).to_le_bytes());
    to.extend_from_slice(&tag.to_le_bytes());
    to.extend_from_slice(payload);
}

/// Writes a message, in fragments if its frame would be longer than `bytes_max`.
#[inline]
pub fn write_message(to: &mut Vec<u8>, channel: u16, mut payload: &[u8], bytes_max: usize) {
    while payload.len() + 2 > bytes_max {
        let (piece, rest) = payload.split_at(bytes_max - 2);
        write_frame(to, FRAGMENT, piece);
        payload = rest;
    }
    write_frame(to, CHANNEL_0 + channel, payload);
}

/// Splits a byte stream into frames, and joins fragments.
#[derive(Default)]
pub struct FrameReader {
    /// The caller appends what it receives. The bytes before `at` are consumed.
    pub buffer: Vec<u8>,
    at: usize,
    fragments: Vec<u8>,
    is_joining: bool,
    /// The number of frames read so far, which lets the caller detect a stuck frame.
    pub frames: u64,
}

/// The size limits of one frame, and of the frames of one message together.
#[derive(Clone, Copy)]
pub struct FrameLimits {
    pub frame: usize,
    pub joined: usize,
}

impl FrameReader {
    pub fn has_partial_frame(&self) -> bool {
        self.at < self.buffer.len() || self.is_joining
    }

    /// Returns the tag and the payload of the next message, or `None` if it is incomplete.
    #[inline]
    pub fn next(&mut self, limits: FrameLimits) -> Decoded<Option<(u16, &[u8])>> {
        loop {
            let mut from = Reader(&self.buffer[self.at..]);
            let Ok(length) = from.u32().map(|length| length as usize) else { break };
            if length < 2 {
                return Err(Malformed::Truncated);
            }
            if length > limits.frame {
                return Err(Malformed::FrameLength);
            }
            if length > from.0.len() {
                break;
            }
            let tag = from.u16()?;
            let payload = self.at + 6..self.at + 4 + length;
            self.at = payload.end;
            self.frames += 1;
            if !self.is_joining {
                if tag != FRAGMENT {
                    return Ok(Some((tag, &self.buffer[payload])));
                }
                self.fragments.clear();
            }
            if self.fragments.len() + length > limits.joined {
                return Err(Malformed::FrameLength);
            }
            self.fragments.extend_from_slice(&self.buffer[payload]);
            self.is_joining = tag == FRAGMENT;
            if !self.is_joining {
                return Ok(Some((tag, &self.fragments)));
            }
        }
        self.buffer.drain(..std::mem::take(&mut self.at));
        if !self.has_partial_frame() {
            reset(&mut self.buffer);
            reset(&mut self.fragments);
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_bytewise(bytes: &[u8], joined: usize) -> Decoded<Vec<(u16, Vec<u8>)>> {
        let mut reader = FrameReader::default();
        let mut messages = Vec::new();
        for &byte in bytes {
            reader.buffer.push(byte);
            while let Some((tag, payload)) = reader.next(FrameLimits { frame: 6, joined })? {
                messages.push((tag, payload.to_vec()));
            }
        }
        assert!(!reader.has_partial_frame());
        Ok(messages)
    }

    #[test]
    fn fragments_are_joined_up_to_the_limit() {
        let sent: Vec<_> =
            (0..=12).map(|size| (CHANNEL_0 + 1, (0..size).collect::<Vec<u8>>())).collect();
        let mut bytes = Vec::new();
        for (_, payload) in &sent {
            write_message(&mut bytes, 1, payload, 6);
        }
        assert_eq!(read_bytewise(&bytes, 14), Ok(sent));
        assert_eq!(read_bytewise(&bytes, 13), Err(Malformed::FrameLength));
    }
}
