/** The attributes that change what a program means: `cfg` and `serde`. */

/** Returns whether a normal build keeps code with this attribute, or undefined if that varies. */
export function isEnabled(attribute: string): boolean | undefined {
  const text = attribute.replace(/"[^"]*"|\s/g, '');
  if (/^#\[(\w+::)?test[\](]/.test(text)) return false;
  let condition = /^#\[cfg\((.*)\)\]$/.exec(text)?.[1];
  if (condition === undefined) return true;
  // The innermost calls are replaced by `true`, `false` or `undefined` until none is left.
  for (let before = ''; before !== condition; ) {
    before = condition;
    condition = before.replace(/(not|all|any)\(([^()]*)\)/, (_, op: string, list: string) => {
      const values = list.split(',').filter(Boolean).map(isSet);
      if (op === 'all' && values.includes(false)) return 'false';
      if (op !== 'all' && values.includes(true)) return String(op === 'any');
      return values.includes(undefined) ? 'undefined' : String(op !== 'any');
    });
  }
  return isSet(condition);
}

function isSet(option: string): boolean | undefined {
  if (/^(0|test|doc|doctest|false)$/.test(option)) return false;
  return /^(1|true)$/.test(option) ? true : undefined;
}

/** The options of serde with which a value arrives as it was sent. */
const harmless =
  /^(rename\w*|alias|bound|crate|borrow|default|transparent|deny_unknown_fields|expecting|)$/;

/** Returns an option of a `serde` attribute that may change a value on its way, if there is one. */
export function alteringSerdeOption(attribute: string): string | undefined {
  const text = attribute.replace(/with\s*=\s*"serde_bytes"|"[^"]*"|\s/g, '');
  const options = /\bserde\(((?:[^()]|\([^()]*\))*)\)/.exec(text)?.[1] ?? '';
  const names = options.replace(/\([^()]*\)|=/g, '').split(',');
  return names.find((name) => !harmless.test(name));
}
