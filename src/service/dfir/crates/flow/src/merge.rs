//! The merge functions of lattice columns (docs/reference/language.md#lattices).
//!
//! `max`, `min`, `or` and `set` are those of the `lattices` crate. Its `MapUnion` and `DomPair` do
//! not fit, because the first drops bottom values and neither lets an inner merge fail.

use std::cmp::Ordering;
use std::collections::btree_map::Entry;
use std::rc::Rc;

use dfir_rs::lattices::set_union::SetUnion;
use dfir_rs::lattices::{Max, Merge, Min};

use crate::codec::Value;
use crate::context::Undefined;
use crate::value::{Map, Set};

pub fn max<T: Value>(a: &T, b: &T) -> T {
    Merge::merge_owned(Max::new(a), Max::new(b)).into_reveal().clone()
}

pub fn min<T: Value>(a: &T, b: &T) -> T {
    Merge::merge_owned(Min::new(a), Min::new(b)).into_reveal().clone()
}

pub fn set<T: Value>(a: &Set<T>, b: &Set<T>) -> Set<T> {
    let (large, small) = if a.0.len() >= b.0.len() { (a, b) } else { (b, a) };
    if small.0.is_subset(&large.0) {
        return large.clone();
    }
    let lattice = |set: &Set<T>| SetUnion::new((*set.0).clone());
    Set(Rc::new(Merge::merge_owned(lattice(large), lattice(small)).into_reveal()))
}

pub fn map<K: Value, V: Value>(
    a: &Map<K, V>,
    b: &Map<K, V>,
    merge: impl Fn(&V, &V) -> Result<V, Undefined>,
) -> Result<Map<K, V>, Undefined> {
    let mut entries = (*a.0).clone();
    for (key, value) in b.0.iter() {
        match entries.entry(key.clone()) {
            Entry::Occupied(mut entry) => *entry.get_mut() = merge(entry.get(), value)?,
            Entry::Vacant(entry) => _ = entry.insert(value.clone()),
        }
    }
    Ok(Map(Rc::new(entries)))
}

pub fn lex<K: Value, V: Value>(
    a: &(K, V),
    b: &(K, V),
    merge: impl Fn(&V, &V) -> Result<V, Undefined>,
) -> Result<(K, V), Undefined> {
    Ok(match a.0.cmp(&b.0) {
        Ordering::Greater => a.clone(),
        Ordering::Less => b.clone(),
        Ordering::Equal => (a.0.clone(), merge(&a.1, &b.1)?),
    })
}
