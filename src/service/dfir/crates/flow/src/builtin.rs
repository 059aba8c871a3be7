//! The built-in functions of docs/reference/language.md. An overloaded one is named after its first
//! argument.

use std::any::Any as Downcast;
use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::codec::{Value, route_hash};
use crate::context::Undefined;
use crate::value::{Any, Id, List, Map, Set, Text};

fn text_of(value: &impl Value) -> String {
    let mut text = String::new();
    value.write_text(&mut text);
    text
}

pub fn hash(value: &impl Value) -> i64 {
    let text = text_of(value);
    (i64::from(route_hash(&text)) << 16) + i64::from(route_hash(&format!("({text})")) & 0xffff)
}

pub fn sign(signer: &impl Value, value: &impl Value) -> Text {
    format!("signed({},{})", text_of(signer), text_of(value)).into()
}

pub fn verify(signer: &impl Value, value: &impl Value, signature: &Text) -> bool {
    *signature == sign(signer, value)
}

pub fn str(value: &impl Value) -> Text {
    let unknown: &dyn Downcast = value;
    match (unknown.downcast_ref(), unknown.downcast_ref(), unknown.downcast_ref()) {
        (Some(Any::Text(text)), _, _) | (_, Some(text), _) => Text::clone(text),
        (Some(Any::Bool(flag)), _, _) | (_, _, Some(flag)) => bool::to_string(flag).into(),
        _ => text_of(value).into(),
    }
}

pub fn abs(value: &i64) -> i64 {
    value.abs()
}

pub fn min<T: Value>(a: &T, b: &T) -> T {
    a.min(b).clone()
}

pub fn max<T: Value>(a: &T, b: &T) -> T {
    a.max(b).clone()
}

pub fn ordinal(member: &Id) -> i64 {
    member.0.into()
}

pub fn text_size(text: &Text) -> i64 {
    text.chars().count() as i64
}

pub fn list_size<T>(list: &List<T>) -> i64 {
    list.0.len() as i64
}

pub fn set_size<T>(set: &Set<T>) -> i64 {
    set.0.len() as i64
}

pub fn map_size<K, V>(map: &Map<K, V>) -> i64 {
    map.0.len() as i64
}

pub fn list_contains<T: Value>(list: &List<T>, item: &T) -> bool {
    list.0.contains(item)
}

pub fn set_contains<T: Value>(set: &Set<T>, item: &T) -> bool {
    set.0.contains(item)
}

pub fn map_contains<K: Value, V>(map: &Map<K, V>, key: &K) -> bool {
    map.0.contains_key(key)
}

pub fn list_get<T: Value>(list: &List<T>, at: &i64, otherwise: &T) -> T {
    let item = usize::try_from(*at).ok().and_then(|at| list.0.get(at));
    item.unwrap_or(otherwise).clone()
}

pub fn map_get<K: Value, V: Value>(map: &Map<K, V>, key: &K, otherwise: &V) -> V {
    map.0.get(key).unwrap_or(otherwise).clone()
}

pub fn first<T: Value>(list: &List<T>, otherwise: &T) -> T {
    list.0.first().unwrap_or(otherwise).clone()
}

pub fn last<T: Value>(list: &List<T>, otherwise: &T) -> T {
    list.0.last().unwrap_or(otherwise).clone()
}

pub fn single<T: Value>(list: &List<T>) -> Result<T, Undefined> {
    match &*list.0 {
        [item] => Ok(item.clone()),
        _ => Err(Undefined::expression("`single` needs a list of size 1")),
    }
}

pub fn slice<T: Value>(list: &List<T>, from: &i64, to: &i64) -> List<T> {
    let end = (*to).clamp(0, list_size(list));
    List::of(list.0[(*from).clamp(0, end) as usize..end as usize].iter().cloned())
}

pub fn indexed<T: Value>(list: &List<T>) -> List<(i64, T)> {
    List::of((0..).zip(list.0.iter().cloned()))
}

pub fn set_to_list<T: Value>(set: &Set<T>) -> List<T> {
    List::of(set.0.iter().cloned())
}

pub fn map_to_list<K: Value, V: Value>(map: &Map<K, V>) -> List<(K, V)> {
    List::of(map.0.iter().map(|(key, value)| (key.clone(), value.clone())))
}

pub use crate::merge::set as union;

/// Undefined beyond 2^26 UTF-16 code units, because repeated doubling would exhaust the memory.
pub fn text_concat(a: &Text, b: &Text) -> Result<Text, Undefined> {
    const UNITS_MAX: usize = 1 << 26;
    let units = |text: &Text| text.encode_utf16().count();
    if a.len() + b.len() > UNITS_MAX && units(a) + units(b) > UNITS_MAX {
        return Err(Undefined::expression("a value is too large"));
    }
    Ok([&**a, &**b].concat().into())
}

pub use crate::packed::{pack, unpack};
pub use text_concat as packed_concat;
pub use text_size as packed_size;

/// Undefined beyond 2^22 items.
pub fn list_concat<T: Value>(a: &List<T>, b: &List<T>) -> Result<List<T>, Undefined> {
    if a.0.len() + b.0.len() > 1 << 22 {
        return Err(Undefined::expression("a value is too large"));
    }
    Ok(List::of(a.0.iter().chain(b.0.iter()).cloned()))
}

/// Calls an `extern` function. It is undefined if it fails, panics or returns an invalid value.
pub fn call_extern<T>(
    name: &str,
    call: impl FnOnce() -> Result<T, String>,
    is_valid: impl FnOnce(&T) -> bool,
) -> Result<T, Undefined> {
    let problem = match catch_unwind(AssertUnwindSafe(call)) {
        Ok(Ok(result)) if is_valid(&result) => return Ok(result),
        Ok(Ok(_)) => "returned a value outside its declared type".to_owned(),
        Ok(Err(message)) => format!("failed: {message}"),
        Err(_) => "panicked".to_owned(),
    };
    Err(Undefined::function(format!("the function `{name}` {problem}")))
}
