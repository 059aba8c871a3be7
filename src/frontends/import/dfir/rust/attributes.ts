/** The attributes that change what a program means: `cfg` and `serde`. */

const stringOrSpace = /"[^"]*"|\s/g;
/** `#[test]`, or one such as `#[tokio::test(..)]`. */
const testAttribute = /^#\[(\w+::)?test[\](]/;
const innermostCall = /(not|all|any)\(([^()]*)\)/;

/** Returns whether a normal build keeps code with this attribute, or undefined if that varies. */
export function isEnabled(attribute: string): boolean | undefined {
  const text = attribute.replace(stringOrSpace, '');
  if (testAttribute.test(text)) return false;
  let condition = /^#\[cfg\((.*)\)\]$/.exec(text)?.[1];
  if (condition === undefined) return true;
  // The innermost calls are replaced by `true`, `false` or `undefined` until none is left.
  while (innermostCall.test(condition)) {
    condition = condition.replace(innermostCall, (_, op: string, list: string) => {
      const options = list.split(',').filter(Boolean);
      return String(combine(op, options.map(isSet)));
    });
  }
  return isSet(condition);
}

/** Evaluates `all`, `any` or `not` in three-valued logic, in which undefined means unknown. */
function combine(op: string, values: readonly (boolean | undefined)[]): boolean | undefined {
  const isUnknown = values.includes(undefined);
  if (op === 'all') {
    if (values.includes(false)) return false;
    return isUnknown ? undefined : true;
  }
  const isAnySet = values.includes(true);
  if (isUnknown && !isAnySet) return undefined;
  return op === 'any' ? isAnySet : !isAnySet;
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
  // `with = "serde_bytes"` changes only the encoding, so it is dropped along with the strings.
  const text = attribute.replace(/with\s*=\s*"serde_bytes"|"[^"]*"|\s/g, '');
  const options = /\bserde\(((?:[^()]|\([^()]*\))*)\)/.exec(text)?.[1] ?? '';
  // The options `rename(serialize=),skip` have the names `rename` and `skip`.
  const names = options.replace(/\([^()]*\)|=/g, '').split(',');
  return names.find((name) => !harmless.test(name));
}
