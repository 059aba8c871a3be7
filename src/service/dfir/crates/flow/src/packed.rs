//! Packed sequences. Each element is a comma and its JSON text, exactly as the Node engine writes
//! it, because the engines exchange and compare these texts.

use std::fmt::Write;

use crate::codec::Value;
use crate::value::{Any, Id, List, Map, More, Set, Text, Unit};

pub fn pack(value: &impl Json) -> Text {
    let mut text = String::from(',');
    value.write(&mut text);
    text.into()
}

pub fn unpack<T: Json>(packed: &Text) -> List<T> {
    let mut rest: &str = packed;
    List::of(std::iter::from_fn(|| accept(&mut rest, ",").then(|| T::read(&mut rest))))
}

pub trait Json: Value {
    fn write(&self, to: &mut String);

    /// Reads a value and advances `from`. Panics on a text that `write` has not produced.
    fn read(from: &mut &str) -> Self;
}

/// The items of a tuple, without brackets.
pub trait Items {
    fn write_items(&self, to: &mut String);
    fn read_items(from: &mut &str) -> Self;
}

/// The texts before and after the items of each kind of collection.
type Brackets = [&'static str; 2];
const LIST: Brackets = ["[", "]"];
const SET: Brackets = [r#"{"kind":"set","items":["#, "]}"];
const MAP: Brackets = [r#"{"kind":"map","entries":["#, "]}"];

/// The characters that have a short escape, and the letters of those escapes.
const ESCAPED: &[u8] = b"\"\\\x08\x0c\n\r\t";
const LETTERS: &[u8] = b"\"\\bfnrt";

fn accept(from: &mut &str, prefix: &str) -> bool {
    from.strip_prefix(prefix).map(|rest| *from = rest).is_some()
}

fn take<'a>(from: &mut &'a str, size: usize) -> &'a str {
    let (head, rest) = from.split_at(size);
    *from = rest;
    head
}

fn write_all<T: Json>(items: impl Iterator<Item = T>, [open, close]: Brackets, to: &mut String) {
    to.push_str(open);
    for (at, item) in items.enumerate() {
        if at > 0 {
            to.push(',');
        }
        item.write(to);
    }
    to.push_str(close);
}

fn read_all<T: Json>(from: &mut &str, [open, close]: Brackets) -> Vec<T> {
    take(from, open.len());
    let mut items = Vec::new();
    while !accept(from, close) {
        accept(from, ",");
        items.push(T::read(from));
    }
    items
}

impl Json for i64 {
    fn write(&self, to: &mut String) {
        self.write_text(to);
    }

    fn read(from: &mut &str) -> Self {
        let size = from.bytes().take_while(|byte| matches!(byte, b'-' | b'0'..=b'9')).count();
        take(from, size).parse().expect("an integer")
    }
}

impl Json for Id {
    fn write(&self, to: &mut String) {
        self.write_text(to);
    }

    fn read(from: &mut &str) -> Self {
        Id(i64::read(from) as u32)
    }
}

impl Json for bool {
    fn write(&self, to: &mut String) {
        to.push_str(if *self { "true" } else { "false" });
    }

    fn read(from: &mut &str) -> Self {
        !accept(from, "false") && accept(from, "true")
    }
}

impl Json for Unit {
    fn write(&self, to: &mut String) {
        to.push_str("[]");
    }

    fn read(from: &mut &str) -> Self {
        take(from, 2);
        Unit
    }
}

impl Json for Text {
    fn write(&self, to: &mut String) {
        to.push('"');
        let mut rest: &str = self;
        while let Some(at) = rest.bytes().position(|byte| matches!(byte, ..b' ' | b'"' | b'\\')) {
            to.push_str(take(&mut rest, at));
            let byte = take(&mut rest, 1).as_bytes()[0];
            let _ = match ESCAPED.iter().position(|&each| each == byte) {
                Some(short) => write!(to, "\\{}", char::from(LETTERS[short])),
                None => write!(to, "\\u{byte:04x}"),
            };
        }
        to.push_str(rest);
        to.push('"');
    }

    fn read(from: &mut &str) -> Self {
        take(from, 1);
        let mut text = String::new();
        loop {
            let end = from.bytes().position(|byte| matches!(byte, b'"' | b'\\'));
            let plain = take(from, end.expect("a closing quote"));
            if take(from, 1) == "\"" {
                // Most strings have no escape, and need no buffer.
                return if text.is_empty() { plain.into() } else { (text + plain).into() };
            }
            text.push_str(plain);
            let letter = take(from, 1).as_bytes()[0];
            text.push(char::from(match LETTERS.iter().position(|&each| each == letter) {
                Some(short) => ESCAPED[short],
                None => u8::from_str_radix(take(from, 4), 16).expect("a control character"),
            }));
        }
    }
}

impl<T: Json> Json for List<T> {
    fn write(&self, to: &mut String) {
        write_all(self.0.iter().cloned(), LIST, to);
    }

    fn read(from: &mut &str) -> Self {
        List::of(read_all(from, LIST))
    }
}

impl<T: Json> Json for Set<T> {
    fn write(&self, to: &mut String) {
        write_all(self.0.iter().cloned(), SET, to);
    }

    fn read(from: &mut &str) -> Self {
        Set::of(read_all(from, SET))
    }
}

/// The empty map is written as the empty set.
impl<K: Json, V: Json> Json for Map<K, V> {
    fn write(&self, to: &mut String) {
        let entries = self.0.iter().map(|(key, value)| (key.clone(), value.clone()));
        write_all(entries, if self.0.is_empty() { SET } else { MAP }, to);
    }

    fn read(from: &mut &str) -> Self {
        let brackets = if from.starts_with(SET[0]) { SET } else { MAP };
        Map::of(read_all(from, brackets))
    }
}

impl Json for Any {
    fn write(&self, to: &mut String) {
        match self {
            Any::Bool(value) => value.write(to),
            Any::Int(value) => value.write(to),
            Any::Text(value) => value.write(to),
            Any::List(value) => value.write(to),
            Any::Set(value) => value.write(to),
            Any::Map(value) => value.write(to),
        }
    }

    fn read(from: &mut &str) -> Self {
        match from.as_bytes()[0] {
            b't' | b'f' => Any::Bool(Json::read(from)),
            b'"' => Any::Text(Json::read(from)),
            b'[' => Any::List(Json::read(from)),
            b'{' if from.starts_with(SET[0]) => Any::Set(Json::read(from)),
            b'{' => Any::Map(Json::read(from)),
            _ => Any::Int(Json::read(from)),
        }
    }
}

impl<T: Items + crate::codec::Key> Json for More<T> {
    fn write(&self, to: &mut String) {
        Items::write_items(&self.0, to);
    }

    fn read(from: &mut &str) -> Self {
        More(T::read_items(from))
    }
}

/// Implements the traits for the tuple of these items, and for each shorter one.
macro_rules! tuples {
    () => {};
    ($first:ident $($item:ident)*) => {
        #[allow(non_snake_case)]
        impl<$first: Json, $($item: Json),*> Items for ($first, $($item,)*) {
            fn write_items(&self, to: &mut String) {
                let ($first, $($item,)*) = self;
                $first.write(to);
                $(
                    to.push(',');
                    $item.write(to);
                )*
            }

            fn read_items(from: &mut &str) -> Self {
                let $first = $first::read(from);
                $(
                    take(from, 1);
                    let $item = $item::read(from);
                )*
                ($first, $($item,)*)
            }
        }

        impl<$first: Json, $($item: Json),*> Json for ($first, $($item,)*) {
            fn write(&self, to: &mut String) {
                to.push('[');
                self.write_items(to);
                to.push(']');
            }

            fn read(from: &mut &str) -> Self {
                take(from, 1);
                let tuple = Self::read_items(from);
                take(from, 1);
                tuple
            }
        }

        tuples!($($item)*);
    };
}

tuples!(A B C D E F G H I J K L);
