//! Hash indexes over densely numbered rows. They do not depend on the type of the rows, so that
//! they are compiled once and not for each relation.

use std::hash::{Hash, Hasher};

use rustc_hash::FxHasher;

/// Hashes the columns of a key.
#[inline]
pub fn hash(key: impl Hash) -> u32 {
    let mut hasher = KeyHasher::default();
    key.hash(&mut hasher);
    hasher.finish() as u32
}

/// Puts 16 consecutive values of the last integer into adjacent buckets. A log that is indexed by
/// sequence number then misses the cache once per 16 facts.
#[derive(Default)]
struct KeyHasher {
    mixed: FxHasher,
    low_bits: u64,
}

impl Hasher for KeyHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.mixed.write(bytes);
    }

    #[inline]
    fn write_u8(&mut self, value: u8) {
        self.mixed.write_u8(value);
    }

    #[inline]
    fn write_u32(&mut self, value: u32) {
        self.mixed.write_u32(value);
    }

    #[inline]
    fn write_i64(&mut self, value: i64) {
        self.mixed.write_u64(value as u64 & !15 | self.low_bits);
        self.low_bits = value as u64 & 15;
    }

    #[inline]
    fn finish(&self) -> u64 {
        let product = u128::from(self.mixed.finish()) * 0x9e37_79b9_7f4a_7c15;
        ((product >> 64) as u64 ^ product as u64).wrapping_add(self.low_bits)
    }
}

const NONE: u32 = u32::MAX;
const BUCKETS_MIN: usize = 8;

/// A table that has shrunk keeps up to this many slots, because bursts tend to recur.
const SLOTS_KEPT: usize = 1 << 14;

/// Returns the memory of a buffer that is mostly unused.
#[inline]
pub(crate) fn shrink<T>(items: &mut Vec<T>) {
    if items.capacity() > SLOTS_KEPT && items.len() < items.capacity() / 8 {
        items.shrink_to(items.len() * 2);
    }
}

#[derive(Clone, Copy)]
struct Link {
    hash: u32,
    next: u32,
    previous: u32,
}

/// Doubly linked hash chains, so that a row is removed in constant time even if many share its key.
#[derive(Clone)]
pub(crate) struct Index {
    buckets: Vec<u32>,
    links: Vec<Link>,
}

impl Default for Index {
    fn default() -> Self {
        Self { buckets: vec![NONE; BUCKETS_MIN], links: Vec::new() }
    }
}

impl Index {
    #[inline]
    fn bucket(&self, hash: u32) -> usize {
        hash as usize & (self.buckets.len() - 1)
    }

    /// Returns the rows with this hash.
    #[inline]
    pub fn find(&self, hash: u32) -> Chain<'_> {
        Chain { links: &self.links, at: self.buckets[self.bucket(hash)], hash }
    }

    #[inline]
    pub fn hash_of(&self, row: u32) -> u32 {
        self.links[row as usize].hash
    }

    /// Adds the next row.
    #[inline]
    pub fn push(&mut self, hash: u32) {
        if self.links.len() * 2 >= self.buckets.len() {
            self.rebuild(self.buckets.len() * 2);
        }
        self.links.push(Link { hash, next: NONE, previous: NONE });
        self.link(self.links.len() as u32 - 1);
    }

    #[inline]
    fn link(&mut self, row: u32) {
        let bucket = self.bucket(self.hash_of(row));
        let next = std::mem::replace(&mut self.buckets[bucket], row);
        let link = &mut self.links[row as usize];
        (link.next, link.previous) = (next, NONE);
        if next != NONE {
            self.links[next as usize].previous = row;
        }
    }

    #[cold]
    fn rebuild(&mut self, buckets: usize) {
        self.buckets = vec![NONE; buckets];
        (0..self.links.len() as u32).for_each(|row| self.link(row));
    }

    /// Makes the neighbours of `link` point to other rows.
    #[inline]
    fn redirect(&mut self, link: Link, forward: u32, backward: u32) {
        if link.previous == NONE {
            let bucket = self.bucket(link.hash);
            self.buckets[bucket] = forward;
        } else {
            self.links[link.previous as usize].next = forward;
        }
        if link.next != NONE {
            self.links[link.next as usize].previous = backward;
        }
    }

    /// Removes a row and gives its number to the last one, as `Vec::swap_remove` does.
    #[inline]
    pub fn swap_remove(&mut self, row: u32) {
        let link = self.links[row as usize];
        self.redirect(link, link.next, link.previous);
        self.links.swap_remove(row as usize);
        if let Some(&moved) = self.links.get(row as usize) {
            self.redirect(moved, row, row);
        }
        self.shrink();
    }

    /// Removes many rows at once. The others keep their order, and are numbered densely again.
    pub fn retain(&mut self, is_kept: &[bool]) {
        let mask = self.buckets.len() - 1;
        let mut is_kept = is_kept.iter();
        self.links.retain(|link| {
            self.buckets[link.hash as usize & mask] = NONE;
            is_kept.next() == Some(&true)
        });
        (0..self.links.len() as u32).for_each(|row| self.link(row));
        self.shrink();
    }

    pub fn clear(&mut self) {
        let mask = self.buckets.len() - 1;
        for link in self.links.drain(..) {
            self.buckets[link.hash as usize & mask] = NONE;
        }
        self.shrink();
    }

    #[inline]
    fn shrink(&mut self) {
        if self.buckets.len() > 2 * SLOTS_KEPT && self.links.len() < self.buckets.len() / 16 {
            shrink(&mut self.links);
            self.rebuild((self.links.len() * 4).next_power_of_two().max(BUCKETS_MIN));
        }
    }
}

pub(crate) struct Chain<'a> {
    links: &'a [Link],
    at: u32,
    hash: u32,
}

impl Iterator for Chain<'_> {
    type Item = u32;

    #[inline]
    fn next(&mut self) -> Option<u32> {
        loop {
            let row = self.at;
            let link = self.links.get(row as usize)?;
            self.at = link.next;
            if link.hash == self.hash {
                return Some(row);
            }
        }
    }
}

/// A hash map with densely numbered entries.
pub(crate) struct Keyed<K, V> {
    pub entries: Vec<(K, V)>,
    index: Index,
}

impl<K, V> Default for Keyed<K, V> {
    fn default() -> Self {
        Self { entries: Vec::new(), index: Index::default() }
    }
}

impl<K: Hash + Eq, V> Keyed<K, V> {
    #[inline]
    pub fn position(&self, key: &K) -> Option<usize> {
        self.find(hash(key), key)
    }

    #[inline]
    fn find(&self, hash: u32, key: &K) -> Option<usize> {
        self.index.find(hash).map(|at| at as usize).find(|&at| self.entries[at].0 == *key)
    }

    /// Returns the position of the key's entry, which is created if there is none.
    #[inline]
    pub fn entry(&mut self, key: K) -> usize
    where
        V: Default,
    {
        let hash = hash(&key);
        self.find(hash, &key).unwrap_or_else(|| {
            self.index.push(hash);
            self.entries.push((key, V::default()));
            self.entries.len() - 1
        })
    }

    pub fn swap_remove(&mut self, at: usize) {
        self.index.swap_remove(at as u32);
        self.entries.swap_remove(at);
        shrink(&mut self.entries);
    }

    pub fn clear(&mut self) {
        self.index.clear();
        self.entries.clear();
        shrink(&mut self.entries);
    }
}
