//! The frames of reliable channels that a peer has not acknowledged. Messages are numbered from 1.
//! They carry no number on the wire: both ends count from the one in the `resume` frame.

use crate::wire::Reader;
use crate::wire::frames::{FRAGMENT, reset};

#[derive(Default)]
pub struct RetransmitBuffer {
    /// Those before `start` are discarded.
    bytes: Vec<u8>,
    start: usize,
    /// The numbers of the last message that was discarded, and of the last that was added.
    pub discarded: u64,
    pub last: u64,
}

impl RetransmitBuffer {
    pub fn frames(&self) -> &[u8] {
        &self.bytes[self.start..]
    }

    /// Appends the frames of one message.
    pub fn add(&mut self, frames: &[u8]) {
        self.bytes.extend_from_slice(frames);
        self.last += 1;
    }

    /// Discards the messages up to a number, and returns how many there were.
    pub fn discard(&mut self, up_to: u64) -> u64 {
        let before = self.discarded;
        while self.discarded < up_to {
            let mut from = Reader(self.frames());
            let (Ok(length), Ok(tag)) = (from.u32(), from.u16()) else { break };
            self.start += 4 + length as usize;
            self.discarded += u64::from(tag != FRAGMENT);
        }
        if self.frames().is_empty() {
            reset(&mut self.bytes);
            self.start = 0;
        } else if self.start > self.frames().len() {
            self.bytes.drain(..std::mem::take(&mut self.start));
        }
        self.discarded - before
    }
}

#[test]
fn fragments_do_not_count_as_messages() {
    let messages = [9, 1, 20, 0].map(|size| {
        let mut frames = Vec::new();
        crate::wire::frames::write_message(&mut frames, 0, &vec![size; size.into()], 6);
        frames
    });
    let mut buffer = RetransmitBuffer::default();
    messages.iter().for_each(|frames| buffer.add(frames));
    for (up_to, count, left) in [(1, 1, 1), (1, 0, 1), (3, 2, 3), (2, 0, 3), (4, 1, 4)] {
        assert_eq!(buffer.discard(up_to), count);
        assert_eq!(buffer.frames(), messages[left..].concat());
    }
}
