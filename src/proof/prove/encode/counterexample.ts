/** Prints counterexamples of relational lemmas as facts of the program. */

import { printValue, type ShownValue } from '../../smt/model.ts';

/**
 * Returns one line per fact, such as `vote(node0, slot1)`, after the prefix given to `showAtoms`.
 * One line follows for each other shown term.
 */
export function printCounterexample(values: readonly ShownValue[]): readonly string[] {
  const facts = new Map<string, { readonly title: string; readonly columns: string[] }>();
  const rest: string[] = [];
  for (const { label, value } of values) {
    const [prefix, number, relation, width, index] = label.split('\t');
    if (relation === undefined || index === undefined) {
      rest.push(`${label} = ${printValue(value)}`);
      continue;
    }
    const key = `${prefix}\t${number}`;
    const columns = Array.from({ length: Number(width) }, () => '_');
    const fact = facts.get(key) ?? { title: `${prefix}${relation}`, columns };
    fact.columns[Number(index)] = printValue(value);
    facts.set(key, fact);
  }
  return [...facts.values()]
    .map(({ title, columns }) => `${title}(${columns.join(', ')})`)
    .concat(rest);
}
