/** The attributes that change what a program means: `cfg` and `serde`. */

/** Returns whether a normal build keeps code with this attribute, or undefined if that varies. */
export function isEnabled(attribute: string): boolean | undefined {
  const text = attribute.replace(/"[^"]*"|\s/g, '');
  if (/^#\[(\w+::)?test[\](]/.test(text)) return false;
  let condition = /^#\[cfg\((.*)\)\]$/.exec(text)?.[1];
  if (condition === undefined) return true;
  // The innermost calls are replaced by 1 (true), 0 (false) or ? (unknown) until none is left.
  const known = (option: string): string => {
    if (/^(0|test|doc|doctest|false)$/.test(option)) return '0';
    return /^(1|true)$/.test(option) ? '1' : '?';
  };
  for (let before = ''; before !== condition; ) {
    before = condition;
    condition = before.replace(/(not|all|any)\(([^()]*)\)/, (_, op: string, list: string) => {
      const values = list.split(',').filter(Boolean).map(known);
      const decisive = op === 'all' ? '0' : '1';
      if (values.includes(decisive)) return op === 'any' ? '1' : '0';
      if (values.includes('?')) return '?';
      return op === 'any' ? '0' : '1';
    });
  }
  return known(condition) === '?' ? undefined : known(condition) === '1';
}

/** The options of serde with which a value arrives as it was sent. */
const harmless =
  /^(rename\w*|alias|bound|crate|borrow|default|transparent|deny_unknown_fields|expecting|)$/;

/** Returns an option of a `serde` attribute that may change a value on its way, if there is one. */
export function alteringSerdeOption(attribute: string): string | undefined {
  const text = attribute.replace(/with\s*=\s*"serde_bytes"|"[^"]*"|\s/g, '');
  const options = /\bserde\(((?:[^()]|\([^()]*\))*)\)/.exec(text)?.[1] ?? '';
  return options
    .replace(/\([^()]*\)|=/g, '')
    .split(',')
    .find((option) => !harmless.test(option));
}
