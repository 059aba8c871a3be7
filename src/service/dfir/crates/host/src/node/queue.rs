//! A FIFO queue of items that each have some bytes. All bytes share one buffer.

use crate::wire::frames::reset;
use std::collections::VecDeque;

pub struct Queue<T> {
    items: VecDeque<(T, usize)>,
    /// Those before `start` belong to items that were taken.
    bytes: Vec<u8>,
    start: usize,
    /// The number of items taken so far.
    pub taken: u64,
}

impl<T: Copy> Queue<T> {
    pub fn new() -> Queue<T> {
        Queue { items: VecDeque::new(), bytes: Vec::new(), start: 0, taken: 0 }
    }

    pub fn len(&self) -> usize {
        self.items.len()
    }

    pub fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub fn bytes(&self) -> usize {
        self.bytes.len() - self.start
    }

    #[inline]
    pub fn push(&mut self, item: T, bytes: &[u8]) {
        self.items.push_back((item, bytes.len()));
        self.bytes.extend_from_slice(bytes);
    }

    pub fn iter(&self) -> impl Iterator<Item = (T, &[u8])> {
        let mut end = self.start;
        self.items.iter().map(move |&(item, size)| {
            end += size;
            (item, &self.bytes[end - size..end])
        })
    }

    /// Removes the first `count` items, in amortized time proportional to their size.
    pub fn take(&mut self, count: usize) {
        self.taken += count as u64;
        self.start += self.items.drain(..count).map(|(_, size)| size).sum::<usize>();
        if self.items.is_empty() {
            reset(&mut self.bytes);
            self.start = 0;
        } else if self.start > self.bytes() {
            self.bytes.drain(..std::mem::take(&mut self.start));
        }
    }
}
