/**
 * CRC-32C (Castagnoli, reflected polynomial 0x82f63b78), computed with the slicing-by-8 algorithm
 * of Kounavis and Berry (ISCC 2005).
 */

/** Entry `256 * k + b` is the remainder of byte b followed by k zero bytes. */
const table: Int32Array = makeTable();

function makeTable(): Int32Array {
  const entries = new Int32Array(8 * 256);
  for (let at = 0; at < entries.length; at++) {
    let crc = at < 256 ? at : (entries[at - 256] as number);
    for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    entries[at] = crc;
  }
  return entries;
}

/** Returns the checksum of the bytes in [start, end) as an unsigned integer. */
export function crc32c(view: DataView, start = 0, end: number = view.byteLength): number {
  const lookup = table;
  let crc = -1;
  let at = start;
  for (; at + 8 <= end; at += 8) {
    const low = crc ^ view.getInt32(at, true);
    const high = view.getInt32(at + 4, true);
    crc =
      (lookup[0x700 | (low & 0xff)] as number) ^
      (lookup[0x600 | ((low >>> 8) & 0xff)] as number) ^
      (lookup[0x500 | ((low >>> 16) & 0xff)] as number) ^
      (lookup[0x400 | (low >>> 24)] as number) ^
      (lookup[0x300 | (high & 0xff)] as number) ^
      (lookup[0x200 | ((high >>> 8) & 0xff)] as number) ^
      (lookup[0x100 | ((high >>> 16) & 0xff)] as number) ^
      (lookup[high >>> 24] as number);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ (lookup[(crc ^ view.getUint8(at)) & 0xff] as number);
  return ~crc >>> 0;
}
