/** Formats rates, times, prices and changes for reports. */

/** Formats a rate, such as `512 /s`, `83.0 k/s` or `1.20 M/s`. */
export function rate(perSecond: number): string {
  if (perSecond >= 1e6) return `${significant(perSecond / 1e6)} M/s`;
  if (perSecond >= 1e3) return `${significant(perSecond / 1e3)} k/s`;
  return `${significant(perSecond)} /s`;
}

export function milliseconds(ms: number): string {
  return `${significant(ms)} ms`;
}

export function microseconds(us: number): string {
  return `${significant(us)} µs`;
}

export function dollars(perHour: number): string {
  return `$${perHour.toFixed(2)}/h`;
}

/** Formats a ratio such as `3.90x`, or `=` if nothing changed. */
export function ratio(before: number, after: number): string {
  if (before === after) return '=';
  if (before === 0) return '';
  return `${(after / before).toFixed(2)}x`;
}

/** Formats a relative change such as `+21%`, or `=` if it rounds to zero. */
export function percent(before: number, after: number): string {
  if (before === after) return '=';
  if (before === 0) return '';
  const change = Math.round((after / before - 1) * 100);
  if (change === 0) return '=';
  return change > 0 ? `+${change}%` : `${change}%`;
}

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(ms < 9_950 ? 2 : 1)}s`;
}

/** Rounds to three significant digits for values from 1 to 999. */
function significant(value: number): string {
  if (value >= 100) return value.toFixed(0);
  return value >= 10 ? value.toFixed(1) : value.toFixed(2);
}
