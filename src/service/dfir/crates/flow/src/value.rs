//! The Rust types of the language's values. `int` is `i64`, and `bool` and tuples are Rust's.
//! Every type is cheap to clone, and its `Ord` is the canonical order of
//! docs/reference/clients.md#the-wire-format.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::rc::Rc;

use smol_str::SmolStr;

/// The number of a member within its role, from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Id(pub u32);

/// The tuple without items. Unlike a fact without columns, it takes one byte on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Unit;

/// The items of a long tuple from the twelfth on. Rust compares only tuples of up to 12 items.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct More<T>(pub T);

/// A string. It is ordered by its UTF-16 code units, as in the Node engine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Text(SmolStr);

impl Text {
    pub const fn literal(text: &'static str) -> Self {
        Self(SmolStr::new_static(text))
    }
}

impl From<&str> for Text {
    #[inline]
    fn from(text: &str) -> Self {
        Self(text.into())
    }
}

impl From<String> for Text {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

impl Deref for Text {
    type Target = str;

    #[inline]
    fn deref(&self) -> &str {
        &self.0
    }
}

impl Ord for Text {
    fn cmp(&self, other: &Self) -> Ordering {
        // Characters that start with 0xEE or 0xEF come after surrogate pairs in UTF-16, but before
        // them in UTF-8. Otherwise the two orders agree.
        let rank = |byte: u8| u16::from(byte) + if matches!(byte, 0xEE | 0xEF) { 256 } else { 0 };
        match self.bytes().zip(other.bytes()).find(|(a, b)| a != b) {
            Some((a, b)) => rank(a).cmp(&rank(b)),
            None => self.len().cmp(&other.len()),
        }
    }
}

impl PartialOrd for Text {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct List<T>(pub Rc<[T]>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Set<T>(pub Rc<BTreeSet<T>>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Map<K, V>(pub Rc<BTreeMap<K, V>>);

impl<T> List<T> {
    pub fn of(items: impl IntoIterator<Item = T>) -> Self {
        Self(items.into_iter().collect())
    }
}

impl<T: Ord> Set<T> {
    pub fn of(items: impl IntoIterator<Item = T>) -> Self {
        Self(Rc::new(items.into_iter().collect()))
    }
}

impl<K: Ord, V> Map<K, V> {
    /// A later entry replaces an earlier one with the same key.
    pub fn of(entries: impl IntoIterator<Item = (K, V)>) -> Self {
        let mut map = BTreeMap::new();
        map.extend(entries);
        Self(Rc::new(map))
    }
}

/// A value of an opaque type. The empty map must be written as the empty set.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Any {
    Bool(bool),
    Int(i64),
    Text(Text),
    List(List<Any>),
    Set(Set<Any>),
    Map(Map<Any, Any>),
}

impl Any {
    /// Returns true if the value can be sent: see docs/reference/clients.md#encoding.
    pub fn is_valid(&self) -> bool {
        self.fits(32)
    }

    fn fits(&self, depth: u32) -> bool {
        let fits = |item: &Any| depth > 0 && item.fits(depth - 1);
        match self {
            Any::Bool(_) | Any::Text(_) => true,
            Any::Int(value) => crate::int::is_valid(*value),
            Any::List(list) => list.0.iter().all(fits),
            Any::Set(set) => set.0.iter().all(fits),
            Any::Map(map) => !map.0.is_empty() && map.0.iter().all(|(k, v)| fits(k) && fits(v)),
        }
    }
}
