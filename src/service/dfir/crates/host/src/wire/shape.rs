//! Validates encoded values by their type, without decoding them
//! (docs/reference/clients.md#encoding).

use super::{Decoded, Malformed, Reader};
use std::cmp::Ordering;

/// The maximum nesting of an opaque value.
const OPAQUE_DEPTH_MAX: usize = 32;

/// The kinds of opaque values, after 0 for false and 1 for true.
const INT: u8 = 2;
const STRING: u8 = 3;
const LIST: u8 = 4;
const SET: u8 = 5;
const MAP: u8 = 6;

/// A type, as far as its encoding depends on it.
#[derive(Debug, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Shape {
    Int,
    Bool,
    String,
    Opaque,
    Unit,
    /// Holds the number of members.
    Id(u64),
    Tuple(Vec<Shape>),
    List(Box<Shape>),
    Set(Box<Shape>),
    Map(Box<Shape>, Box<Shape>),
}

impl Shape {
    /// Checks one value, and returns its bytes.
    pub fn read<'a>(&self, from: &mut Reader<'a>) -> Decoded<&'a [u8]> {
        let start = from.0;
        self.check(from, 0)?;
        Ok(&start[..start.len() - from.0.len()])
    }

    /// `depth` counts the opaque collections that enclose the value.
    // The two commonest shapes then cost a tuple no call.
    #[inline(always)]
    fn check(&self, from: &mut Reader, depth: usize) -> Decoded<()> {
        match self {
            Shape::Int => from.int().map(drop),
            Shape::Id(members) => require(u64::from(from.u32()?) < *members),
            _ => self.check_other(from, depth),
        }
    }

    #[inline(never)]
    fn check_other(&self, from: &mut Reader, depth: usize) -> Decoded<()> {
        match self {
            Shape::Int | Shape::Id(_) => self.check(from, depth),
            Shape::Bool => require(from.u8()? <= 1),
            Shape::Unit => require(from.u8()? == 0),
            Shape::String => {
                let size = from.count()?;
                let bytes = from.take(size)?;
                require(bytes.is_ascii() || str::from_utf8(bytes).is_ok())
            }
            Shape::Tuple(items) => items.iter().try_for_each(|item| item.check(from, depth)),
            Shape::List(item) => (0..from.count()?).try_for_each(|_| item.check(from, depth)),
            Shape::Set(item) => check_ascending(from, item, None, depth),
            Shape::Map(key, value) => check_ascending(from, key, Some(value), depth),
            Shape::Opaque if depth > OPAQUE_DEPTH_MAX => Err(Malformed::TooDeep),
            Shape::Opaque => match from.u8()? {
                0 | 1 => Ok(()),
                INT => Shape::Int.check(from, depth),
                STRING => Shape::String.check(from, depth),
                LIST => (0..from.count()?).try_for_each(|_| self.check(from, depth + 1)),
                SET => check_ascending(from, self, None, depth + 1),
                MAP => check_ascending(from, self, Some(self), depth + 1),
                _ => Err(Malformed::UnknownTag),
            },
        }
    }

    /// Compares two checked values. The readers end up behind them only if they are equal.
    fn compare(&self, a: &mut Reader, b: &mut Reader) -> Decoded<Ordering> {
        Ok(match self {
            Shape::Int => a.int()?.cmp(&b.int()?),
            Shape::Id(_) => a.u32()?.cmp(&b.u32()?),
            Shape::Bool | Shape::Unit => a.u8()?.cmp(&b.u8()?),
            Shape::String => read_string(a)?.encode_utf16().cmp(read_string(b)?.encode_utf16()),
            Shape::Tuple(items) => compare_each(items, a, b)?,
            Shape::List(item) | Shape::Set(item) => compare_sequences(&[item], a, b)?,
            Shape::Map(key, value) => compare_sequences(&[key, value], a, b)?,
            Shape::Opaque => match (read_kind(a)?, read_kind(b)?) {
                (INT, INT) => Shape::Int.compare(a, b)?,
                (STRING, STRING) => Shape::String.compare(a, b)?,
                (LIST, LIST) | (SET, SET) => compare_sequences(&[self], a, b)?,
                (MAP, MAP) => compare_sequences(&[self, self], a, b)?,
                (first, second) => first.cmp(&second),
            },
        })
    }

    /// Returns the number at a path in a checked value, or `None` if there is no number.
    pub fn number_at(&self, mut from: Reader, path: &[usize]) -> Option<i64> {
        let Some((&at, rest)) = path.split_first() else {
            return match self {
                Shape::Id(_) => from.u32().ok().map(i64::from),
                Shape::Int => from.int().ok(),
                Shape::Opaque if from.u8() == Ok(INT) => from.int().ok(),
                _ => None,
            };
        };
        let item = match self {
            Shape::Tuple(items) => {
                items.iter().take(at).try_for_each(|item| item.check(&mut from, 0)).ok()?;
                return items.get(at)?.number_at(from, rest);
            }
            Shape::List(item) => item,
            Shape::Opaque if from.u8() == Ok(LIST) => self,
            _ => return None,
        };
        from.count().ok().filter(|&count| at < count)?;
        (0..at).try_for_each(|_| item.check(&mut from, 0)).ok()?;
        item.number_at(from, rest)
    }
}

fn require(condition: bool) -> Decoded<()> {
    if condition { Ok(()) } else { Err(Malformed::BadValue) }
}

fn read_string<'a>(from: &mut Reader<'a>) -> Decoded<&'a str> {
    let size = from.count()?;
    str::from_utf8(from.take(size)?).map_err(|_| Malformed::BadValue)
}

/// Reads the kind of an opaque value. The empty map counts as the empty set.
fn read_kind(from: &mut Reader) -> Decoded<u8> {
    let kind = from.u8()?;
    Ok(if kind == MAP && from.0.first() == Some(&0) { SET } else { kind })
}

/// Checks a set, or a map if there is a `value`.
fn check_ascending(
    from: &mut Reader,
    key: &Shape,
    value: Option<&Shape>,
    depth: usize,
) -> Decoded<()> {
    let mut previous = None;
    for _ in 0..from.count()? {
        let mut current = *from;
        key.check(from, depth)?;
        if let Some(mut previous) = previous.replace(current) {
            require(key.compare(&mut previous, &mut current)?.is_lt())?;
        }
        if let Some(value) = value {
            value.check(from, depth)?;
        }
    }
    Ok(())
}

/// Compares collections lexicographically. Each item consists of one value of each shape.
fn compare_sequences(item: &[&Shape], a: &mut Reader, b: &mut Reader) -> Decoded<Ordering> {
    let (first, second) = (a.count()?, b.count()?);
    let shapes = item.iter().copied().cycle().take(item.len() * first.min(second));
    Ok(compare_each(shapes, a, b)?.then(first.cmp(&second)))
}

fn compare_each<'s>(
    shapes: impl IntoIterator<Item = &'s Shape>,
    a: &mut Reader,
    b: &mut Reader,
) -> Decoded<Ordering> {
    for shape in shapes {
        let order = shape.compare(a, b)?;
        if order.is_ne() {
            return Ok(order);
        }
    }
    Ok(Ordering::Equal)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(shape: &str, parts: &[&[u8]]) -> Decoded<()> {
        let bytes = parts.concat();
        let mut from = Reader(&bytes);
        serde_json::from_str::<Shape>(shape).unwrap().read(&mut from)?;
        from.finish()
    }

    #[test]
    fn ints_are_safe_integers() {
        assert_eq!(check(r#""int""#, &[&(-9007199254740991f64).to_le_bytes()]), Ok(()));
        for bad in [0.5, 9007199254740992.0, f64::NAN, f64::INFINITY] {
            assert_eq!(check(r#""int""#, &[&bad.to_le_bytes()]), Err(Malformed::BadValue));
        }
    }

    #[test]
    fn counts_are_shortest_and_within_the_input() {
        assert_eq!(check(r#""string""#, &[&[0x80, 0]]), Err(Malformed::BadValue));
        assert_eq!(check(r#"{"list":"unit"}"#, &[&[2, 0]]), Err(Malformed::Truncated));
    }

    #[test]
    fn strings_are_ordered_by_utf16() {
        // The order of these two is the reverse in UTF-8.
        let (low, high) = ("\u{4}😀".as_bytes(), "\u{3}\u{ffff}".as_bytes());
        assert_eq!(check(r#"{"set":"string"}"#, &[&[2], low, high]), Ok(()));
        assert_eq!(check(r#"{"set":"string"}"#, &[&[2], high, low]), Err(Malformed::BadValue));
    }

    #[test]
    fn the_empty_map_equals_the_empty_set() {
        assert_eq!(check(r#""opaque""#, &[&[SET, 2, SET, 0, MAP, 0]]), Err(Malformed::BadValue));
        assert_eq!(check(r#""opaque""#, &[&[SET, 2, MAP, 0, SET, 1, 0]]), Ok(()));
    }

    #[test]
    fn opaque_values_have_a_limited_depth() {
        let nested = |depth| check(r#""opaque""#, &[&[LIST, 1].repeat(depth), &[0]]);
        assert_eq!(nested(32), Ok(()));
        assert_eq!(nested(33), Err(Malformed::TooDeep));
    }

    #[test]
    fn a_path_skips_values_of_any_size() {
        let text = r#"{"tuple":["string",{"tuple":["bool",{"id":9}]}]}"#;
        let shape: Shape = serde_json::from_str(text).unwrap();
        let fact = Reader(&[2, b'a', b'b', 1, 7, 0, 0, 0]);
        assert_eq!(shape.number_at(fact, &[1, 1]), Some(7));
        assert_eq!(shape.number_at(fact, &[1, 0]), None);
    }
}
