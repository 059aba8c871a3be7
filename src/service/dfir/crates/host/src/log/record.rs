//! Checksummed records, and the distinction between a torn write and corruption. The format and the
//! rules are those of `src/service/runtime/log/record.ts`.

use crc32c::crc32c;
use std::ops::Range;

/// `[u32 length][u32 CRC of the payload][u32 CRC of the preceding 8 bytes]`
pub const HEADER: usize = 12;
const SECTOR_BYTES: usize = 512;
/// The most bytes to checksum when searching past a damaged record.
const SEARCH_BYTES_MAX: usize = 1 << 30;

/// Fills in the header of a record.
pub fn seal(record: &mut [u8]) {
    let (header, payload) = record.split_at_mut(HEADER);
    let length = u32::try_from(payload.len()).expect("a record has less than 4 GiB");
    header[..4].copy_from_slice(&length.to_le_bytes());
    header[4..8].copy_from_slice(&crc32c(payload).to_le_bytes());
    let check = crc32c(&header[..8]);
    header[8..].copy_from_slice(&check.to_le_bytes());
}

#[derive(Debug, PartialEq)]
pub enum End {
    Whole,
    /// A crash interrupted the write of the record at this offset.
    Torn(usize),
    Corrupt(usize, String),
}

/// Returns the payloads from offset `at` up to the end of the file or the first damaged record.
pub fn scan(bytes: &[u8], mut at: usize) -> (Vec<Range<usize>>, End) {
    let mut payloads = Vec::new();
    while at < bytes.len() {
        match record_at(bytes, at) {
            Ok(payload) => {
                at = payload.end;
                payloads.push(payload);
            }
            Err(damage) => return (payloads, classify(bytes, at, damage)),
        }
    }
    (payloads, End::Whole)
}

enum Damage {
    Short,
    Header,
    /// Holds the length of the payload.
    Payload(usize),
}

fn record_at(bytes: &[u8], at: usize) -> Result<Range<usize>, Damage> {
    let header = bytes.get(at..at + HEADER).ok_or(Damage::Short)?;
    let word = |at: usize| {
        u32::from_le_bytes([header[at], header[at + 1], header[at + 2], header[at + 3]])
    };
    if word(8) != crc32c(&header[..8]) {
        return Err(Damage::Header);
    }
    let range = at + HEADER..at + HEADER + word(0) as usize;
    let payload = bytes.get(range.clone()).ok_or(Damage::Short)?;
    if word(4) == crc32c(payload) { Ok(range) } else { Err(Damage::Payload(payload.len())) }
}

/// A damaged record was once durable if an intact one follows it, or if all its bytes are present.
fn classify(bytes: &[u8], at: usize, damage: Damage) -> End {
    let mut checked = 0;
    for offset in at + 1..(bytes.len() + 1).saturating_sub(HEADER) {
        checked += HEADER;
        match record_at(bytes, offset) {
            Ok(_) => return End::Corrupt(at, format!("an intact record follows at byte {offset}")),
            Err(Damage::Payload(length)) => checked += length,
            Err(_) => {}
        }
        if checked > SEARCH_BYTES_MAX {
            return End::Corrupt(at, "too much data follows for this to be a torn write".into());
        }
    }
    if matches!(damage, Damage::Short) || has_empty_sector(bytes, at) {
        return End::Torn(at);
    }
    End::Corrupt(at, "the record is complete but its checksum is wrong".into())
}

/// A crash can leave a file extended before all of its sectors were written. Those read as zeros.
fn has_empty_sector(bytes: &[u8], mut start: usize) -> bool {
    while start < bytes.len() {
        let end = bytes.len().min(start - start % SECTOR_BYTES + SECTOR_BYTES);
        let is_whole = end - start == SECTOR_BYTES || end == bytes.len();
        if is_whole && bytes[start..end].iter().all(|&byte| byte == 0) {
            return true;
        }
        start = end;
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    const SIZE: usize = 1500;

    fn two_records() -> Vec<u8> {
        let mut record = vec![7; SIZE];
        seal(&mut record);
        record.repeat(2)
    }

    #[test]
    fn every_prefix_of_the_last_record_is_torn() {
        let bytes = two_records();
        assert_eq!(scan(&bytes, 0).1, End::Whole);
        for end in SIZE + 1..2 * SIZE {
            assert_eq!(scan(&bytes[..end], 0).1, End::Torn(SIZE));
        }
    }

    #[test]
    fn an_unwritten_sector_is_torn_only_in_the_last_record() {
        let without = |sector: usize| {
            let mut bytes = two_records();
            bytes[sector * SECTOR_BYTES..][..SECTOR_BYTES].fill(0);
            scan(&bytes, 0).1
        };
        assert_eq!(without(4), End::Torn(SIZE));
        assert!(matches!(without(1), End::Corrupt(0, _)));
    }

    #[test]
    fn every_flipped_bit_is_corruption() {
        for at in 0..2 * SIZE {
            let mut bytes = two_records();
            bytes[at] ^= 16;
            assert!(matches!(scan(&bytes, 0).1, End::Corrupt(..)), "byte {at}");
        }
    }
}
