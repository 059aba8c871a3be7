/** CRC-32C (Castagnoli, reflected polynomial 0x82f63b78), eight bytes a step (Kounavis and Berry, slicing-by-8). */

/** At `256 * k + b`: the remainder of the byte b with k zeros behind it. */
const table: Int32Array = makeTable();

function makeTable(): Int32Array {
  const made = new Int32Array(8 * 256);
  for (let at = 0; at < made.length; at++) {
    let crc = at < 256 ? at : (made[at - 256] as number);
    for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    made[at] = crc;
  }
  return made;
}

/** Of the bytes from `start` to before `end`, as an unsigned integer. */
export function crc32c(view: DataView, start = 0, end: number = view.byteLength): number {
  const by = table;
  let crc = -1;
  let at = start;
  for (; at + 8 <= end; at += 8) {
    const low = crc ^ view.getInt32(at, true);
    const high = view.getInt32(at + 4, true);
    crc =
      (by[0x700 | (low & 0xff)] as number) ^
      (by[0x600 | ((low >>> 8) & 0xff)] as number) ^
      (by[0x500 | ((low >>> 16) & 0xff)] as number) ^
      (by[0x400 | (low >>> 24)] as number) ^
      (by[0x300 | (high & 0xff)] as number) ^
      (by[0x200 | ((high >>> 8) & 0xff)] as number) ^
      (by[0x100 | ((high >>> 16) & 0xff)] as number) ^
      (by[high >>> 24] as number);
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ (by[(crc ^ view.getUint8(at)) & 0xff] as number);
  return ~crc >>> 0;
}
