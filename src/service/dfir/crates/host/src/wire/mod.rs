//! The wire format of docs/reference/clients.md#the-wire-format.

pub mod control;
pub mod frames;
pub mod shape;

/// The largest integer that a double represents exactly, with all smaller ones.
const SAFE_INTEGER_MAX: f64 = 9_007_199_254_740_991.0;

/// Malformed input. It closes only the connection that it came from.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Malformed {
    FrameLength,
    UnknownTag,
    Truncated,
    TrailingBytes,
    BadValue,
    TooDeep,
    OutOfTurn,
}

impl std::fmt::Display for Malformed {
    fn fmt(&self, to: &mut std::fmt::Formatter) -> std::fmt::Result {
        to.write_str(match self {
            Malformed::FrameLength => "frame-length",
            Malformed::UnknownTag => "unknown-tag",
            Malformed::Truncated => "truncated",
            Malformed::TrailingBytes => "trailing-bytes",
            Malformed::BadValue => "bad-value",
            Malformed::TooDeep => "too-deep",
            Malformed::OutOfTurn => "out-of-turn",
        })
    }
}

pub type Decoded<T> = Result<T, Malformed>;

/// A bounds-checked cursor over little-endian data. It holds the bytes that are still unread.
#[derive(Clone, Copy)]
pub struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    pub fn take(&mut self, count: usize) -> Decoded<&'a [u8]> {
        self.0.split_off(..count).ok_or(Malformed::Truncated)
    }

    fn array<const N: usize>(&mut self) -> Decoded<[u8; N]> {
        let (first, rest) = self.0.split_first_chunk().ok_or(Malformed::Truncated)?;
        self.0 = rest;
        Ok(*first)
    }

    pub fn u8(&mut self) -> Decoded<u8> {
        self.array().map(u8::from_le_bytes)
    }

    pub fn u16(&mut self) -> Decoded<u16> {
        self.array().map(u16::from_le_bytes)
    }

    pub fn u32(&mut self) -> Decoded<u32> {
        self.array().map(u32::from_le_bytes)
    }

    pub fn f64(&mut self) -> Decoded<f64> {
        self.array().map(f64::from_le_bytes)
    }

    /// Reads a double that must be a safe integer.
    pub fn int(&mut self) -> Decoded<i64> {
        safe_integer(self.f64()?)
    }

    /// Reads the length of a collection: an unsigned LEB128 integer in its shortest form. Each item
    /// takes at least one byte, so a forged length cannot cause much work.
    pub fn count(&mut self) -> Decoded<usize> {
        let mut value = 0;
        for shift in (0..=28).step_by(7) {
            let byte = self.u8()?;
            value |= u64::from(byte & 0x7f) << shift;
            if byte >= 0x80 {
                continue;
            }
            if (byte == 0 && shift > 0) || value > u64::from(u32::MAX) {
                break;
            }
            let count = value as usize;
            return if count > self.0.len() { Err(Malformed::Truncated) } else { Ok(count) };
        }
        Err(Malformed::BadValue)
    }

    /// Checks that all bytes were read.
    pub fn finish(self) -> Decoded<()> {
        if self.0.is_empty() { Ok(()) } else { Err(Malformed::TrailingBytes) }
    }
}

fn safe_integer(value: f64) -> Decoded<i64> {
    let integer = value as i64;
    let is_safe = integer as f64 == value && value.abs() <= SAFE_INTEGER_MAX;
    if is_safe { Ok(integer) } else { Err(Malformed::BadValue) }
}

pub fn write_count(to: &mut Vec<u8>, mut count: usize) {
    while count > 0x7f {
        to.push(count as u8 | 0x80);
        count >>= 7;
    }
    to.push(count as u8);
}
