//! The wire encoding of values, their canonical text, and routing by that text
//! (docs/reference/clients.md#the-wire-format).

use std::fmt::Write;
use std::hash::Hash;

use crate::value::{Any, Id, List, Map, More, Set, Text, Unit};

/// A value of the language, or a fact, which is the tuple of its columns.
pub trait Value: Clone + Ord + Hash + 'static {
    fn encode(&self, to: &mut Vec<u8>);

    /// Reads a value and advances `from`. Panics on malformed input, which the host has excluded.
    fn decode(from: &mut &[u8]) -> Self;

    /// Appends the text that two values share exactly if they are equal.
    fn write_text(&self, to: &mut String);

    /// Returns the value if it is an integer or an id.
    fn as_number(&self) -> Option<i64> {
        None
    }
}

/// A tuple of values, such as a partition key.
pub trait Key: Value {
    /// Appends the texts of the items, separated by commas.
    fn write_items(&self, to: &mut String);

    /// Returns the only item if it is a number.
    fn only_number(&self) -> Option<i64>;
}

/// Decodes one whole fact.
#[inline]
pub fn decode<R: Value>(mut bytes: &[u8]) -> R {
    R::decode(&mut bytes)
}

/// Returns the partition, from 0, that receives a message with this key.
#[inline]
pub fn partition(key: impl Key, partitions: u32) -> u32 {
    if let Some(number) = key.only_number() {
        return number.rem_euclid(partitions.into()) as u32;
    }
    let mut text = String::new();
    key.write_items(&mut text);
    route_hash(&text) % partitions
}

/// 32-bit FNV-1a, followed by the finalizer of MurmurHash3.
pub(crate) fn route_hash(text: &str) -> u32 {
    let step = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    let hash = text.bytes().fold(0x811c_9dc5, step);
    let hash = (hash ^ (hash >> 16)).wrapping_mul(0x85eb_ca6b);
    let hash = (hash ^ (hash >> 13)).wrapping_mul(0xc2b2_ae35);
    hash ^ (hash >> 16)
}

#[inline]
fn take<const N: usize>(from: &mut &[u8]) -> [u8; N] {
    let (head, rest) = from.split_first_chunk().expect("a complete value");
    *from = rest;
    *head
}

#[inline]
fn encode_count(mut count: usize, to: &mut Vec<u8>) {
    while count >= 0x80 {
        to.push(count as u8 | 0x80);
        count >>= 7;
    }
    to.push(count as u8);
}

#[inline]
fn decode_count(from: &mut &[u8]) -> usize {
    let (mut count, mut shift) = (0, 0);
    loop {
        let [byte] = take(from);
        count |= usize::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return count;
        }
        shift += 7;
    }
}

fn decode_items<T: Value>(from: &mut &[u8]) -> Vec<T> {
    (0..decode_count(from)).map(|_| T::decode(from)).collect()
}

fn write_separated<T>(
    items: impl Iterator<Item = T>,
    [open, close]: [char; 2],
    to: &mut String,
    write: impl Fn(T, &mut String),
) {
    to.push(open);
    for (at, item) in items.enumerate() {
        if at > 0 {
            to.push(',');
        }
        write(item, to);
    }
    to.push(close);
}

impl Value for i64 {
    #[inline]
    fn encode(&self, to: &mut Vec<u8>) {
        to.extend_from_slice(&(*self as f64).to_le_bytes());
    }

    #[inline]
    fn decode(from: &mut &[u8]) -> Self {
        f64::from_le_bytes(take(from)) as i64
    }

    fn write_text(&self, to: &mut String) {
        let _ = write!(to, "{self}");
    }

    #[inline]
    fn as_number(&self) -> Option<i64> {
        Some(*self)
    }
}

impl Value for Id {
    #[inline]
    fn encode(&self, to: &mut Vec<u8>) {
        to.extend_from_slice(&self.0.to_le_bytes());
    }

    #[inline]
    fn decode(from: &mut &[u8]) -> Self {
        Id(u32::from_le_bytes(take(from)))
    }

    fn write_text(&self, to: &mut String) {
        i64::from(self.0).write_text(to);
    }

    #[inline]
    fn as_number(&self) -> Option<i64> {
        Some(self.0.into())
    }
}

impl Value for bool {
    #[inline]
    fn encode(&self, to: &mut Vec<u8>) {
        to.push((*self).into());
    }

    #[inline]
    fn decode(from: &mut &[u8]) -> Self {
        take(from) != [0]
    }

    fn write_text(&self, to: &mut String) {
        to.push(if *self { 't' } else { 'f' });
    }
}

impl Value for Unit {
    fn encode(&self, to: &mut Vec<u8>) {
        to.push(0);
    }

    fn decode(from: &mut &[u8]) -> Self {
        take::<1>(from);
        Unit
    }

    fn write_text(&self, to: &mut String) {
        to.push_str("()");
    }
}

impl Value for Text {
    fn encode(&self, to: &mut Vec<u8>) {
        encode_count(self.len(), to);
        to.extend_from_slice(self.as_bytes());
    }

    fn decode(from: &mut &[u8]) -> Self {
        let size = decode_count(from);
        let (bytes, rest) = from.split_at(size);
        *from = rest;
        str::from_utf8(bytes).expect("valid UTF-8").into()
    }

    fn write_text(&self, to: &mut String) {
        let _ = write!(to, "\"{}:{}", self.encode_utf16().count(), &**self);
    }
}

impl<T: Value> Value for List<T> {
    fn encode(&self, to: &mut Vec<u8>) {
        encode_count(self.0.len(), to);
        self.0.iter().for_each(|item| item.encode(to));
    }

    fn decode(from: &mut &[u8]) -> Self {
        List::of(decode_items(from))
    }

    fn write_text(&self, to: &mut String) {
        write_separated(self.0.iter(), ['(', ')'], to, T::write_text);
    }
}

impl<T: Value> Value for Set<T> {
    fn encode(&self, to: &mut Vec<u8>) {
        encode_count(self.0.len(), to);
        self.0.iter().for_each(|item| item.encode(to));
    }

    fn decode(from: &mut &[u8]) -> Self {
        Set::of(decode_items(from))
    }

    fn write_text(&self, to: &mut String) {
        write_separated(self.0.iter(), ['{', '}'], to, T::write_text);
    }
}

impl<K: Value, V: Value> Value for Map<K, V> {
    fn encode(&self, to: &mut Vec<u8>) {
        encode_count(self.0.len(), to);
        for (key, value) in self.0.iter() {
            key.encode(to);
            value.encode(to);
        }
    }

    fn decode(from: &mut &[u8]) -> Self {
        Map::of(decode_items(from))
    }

    fn write_text(&self, to: &mut String) {
        write_separated(self.0.iter(), ['{', '}'], to, |(key, value), to| {
            key.write_text(to);
            to.push(':');
            value.write_text(to);
        });
    }
}

impl Value for Any {
    fn encode(&self, to: &mut Vec<u8>) {
        fn tagged(tag: u8, value: &impl Value, to: &mut Vec<u8>) {
            to.push(tag);
            value.encode(to);
        }
        match self {
            Any::Bool(value) => value.encode(to),
            Any::Int(value) => tagged(2, value, to),
            Any::Text(value) => tagged(3, value, to),
            Any::List(value) => tagged(4, value, to),
            Any::Set(value) => tagged(5, value, to),
            Any::Map(value) => tagged(6, value, to),
        }
    }

    fn decode(from: &mut &[u8]) -> Self {
        match take(from) {
            [tag @ (0 | 1)] => Any::Bool(tag == 1),
            [2] => Any::Int(Value::decode(from)),
            [3] => Any::Text(Value::decode(from)),
            [4] => Any::List(Value::decode(from)),
            [5] => Any::Set(Value::decode(from)),
            _ => match Map::decode(from) {
                map if map.0.is_empty() => Any::Set(Set::of([])),
                map => Any::Map(map),
            },
        }
    }

    fn write_text(&self, to: &mut String) {
        match self {
            Any::Bool(value) => value.write_text(to),
            Any::Int(value) => value.write_text(to),
            Any::Text(value) => value.write_text(to),
            Any::List(value) => value.write_text(to),
            Any::Set(value) => value.write_text(to),
            Any::Map(value) => value.write_text(to),
        }
    }

    fn as_number(&self) -> Option<i64> {
        if let Any::Int(value) = self { Some(*value) } else { None }
    }
}

impl<T: Key> Value for More<T> {
    fn encode(&self, to: &mut Vec<u8>) {
        self.0.encode(to);
    }

    fn decode(from: &mut &[u8]) -> Self {
        More(T::decode(from))
    }

    fn write_text(&self, to: &mut String) {
        self.0.write_items(to);
    }
}

macro_rules! tuples {
    ($(($($item:ident $at:tt)*))*) => {$(
        #[allow(unused_variables, clippy::unused_unit)]
        impl<$($item: Value),*> Value for ($($item,)*) {
            #[inline]
            fn encode(&self, to: &mut Vec<u8>) {
                $(self.$at.encode(to);)*
            }

            #[inline]
            fn decode(from: &mut &[u8]) -> Self {
                ($($item::decode(from),)*)
            }

            fn write_text(&self, to: &mut String) {
                to.push('(');
                self.write_items(to);
                to.push(')');
            }
        }

        #[allow(unused_variables)]
        impl<$($item: Value),*> Key for ($($item,)*) {
            fn write_items(&self, to: &mut String) {
                $(
                    if $at > 0 {
                        to.push(',');
                    }
                    self.$at.write_text(to);
                )*
            }

            #[inline]
            fn only_number(&self) -> Option<i64> {
                let numbers: &[Option<i64>] = &[$(self.$at.as_number()),*];
                if let [only] = numbers { *only } else { None }
            }
        }
    )*};
}

tuples! {
    ()
    (A 0)
    (A 0 B 1)
    (A 0 B 1 C 2)
    (A 0 B 1 C 2 D 3)
    (A 0 B 1 C 2 D 3 E 4)
    (A 0 B 1 C 2 D 3 E 4 F 5)
    (A 0 B 1 C 2 D 3 E 4 F 5 G 6)
    (A 0 B 1 C 2 D 3 E 4 F 5 G 6 H 7)
    (A 0 B 1 C 2 D 3 E 4 F 5 G 6 H 7 I 8)
    (A 0 B 1 C 2 D 3 E 4 F 5 G 6 H 7 I 8 J 9)
    (A 0 B 1 C 2 D 3 E 4 F 5 G 6 H 7 I 8 J 9 K 10)
    (A 0 B 1 C 2 D 3 E 4 F 5 G 6 H 7 I 8 J 9 K 10 L 11)
}
