/** Recognizes a protocol that only orders opaque commands, which gains most as a `log`. */

import { reachable } from '../../base/graph.ts';
import { type Component, referencesOf } from '../../language/analysis/component.ts';
import { atomsOf, type Clause, expressionsIn, headColumns } from '../../language/ir/clause.ts';
import { type Expression, subexpressions, variablesOf } from '../../language/ir/expression.ts';
import { channelNamed, isExternal } from '../../language/ir/schema.ts';
import { membersOf } from '../../language/ir/size.ts';

/** A column of a relation or channel, as `name column`. */
type Place = `${string} ${number}`;

/**
 * Returns how to turn a role's protocol into a log, or null unless the role passes the payloads of its
 * clients on to several members, and does not look inside them before that.
 */
export function logHint(component: Component): string | null {
  const { program, clauses } = component;
  const read = new Set(clauses.flatMap((clause) => referencesOf(component, clause)));
  const requests = (program.workload?.commands ?? []).map(({ send }) => send);
  const filledBy = (isWanted: (arg: Expression) => boolean): readonly Place[] =>
    requests
      .filter(({ relation }) => read.has(relation))
      .flatMap(({ relation, args }) =>
        args.flatMap((arg, column): Place[] => (isWanted(arg) ? [`${relation} ${column}`] : [])),
      );
  const copies = (places: readonly Place[]): readonly Place[] => [
    ...reachable(places, (place) => clauses.flatMap((each) => copiesIn(each, place))),
  ];
  const payloads = filledBy((arg) => arg.kind === 'call' && arg.function === 'bytes');
  const isReplicated = (place: Place): boolean => {
    const channel = channelNamed(program, place.slice(0, place.indexOf(' ')));
    if (channel === undefined) return false;
    const isInternal = !isExternal(program, channel.from) && !isExternal(program, channel.to);
    return isInternal && membersOf(program, channel.to) > 1;
  };
  const ordering = copies(payloads).filter((place) => copies([place]).some(isReplicated));
  const isInspected = ordering.some((place) => clauses.some((each) => inspects(each, place)));
  // Members that get the key of a request by itself store by that key, and keep no log.
  const keys = copies(filledBy((arg) => arg.kind === 'variable' && arg.name === 'key'));
  const sendsKeys = keys.some((place) => isReplicated(place) && !ordering.includes(place));
  if (ordering.length === 0 || isInspected || sendsKeys) return null;
  return `\`${component.role.name}\` orders commands without looking inside them. Declare its protocol as a \`log\`, and your service as \`replicated by\` it. The search can then batch commands and give each group of keys its own log (docs/guides/write-a-log.md).`;
}

function variablesAt(clause: Clause, place: Place): readonly string[] {
  return atomsOf(clause).flatMap(({ relation, args }) =>
    args.flatMap((arg, column) => (`${relation} ${column}` === place ? variablesOf(arg) : [])),
  );
}

function copiesIn(clause: Clause, place: Place): readonly Place[] {
  const values = variablesAt(clause, place);
  return headColumns(clause).flatMap((arg, column): Place[] =>
    variablesOf(arg).some((each) => values.includes(each))
      ? [`${clause.head.relation} ${column}`]
      : [],
  );
}

/** Packing a value into a tuple, or joining on it, does not look inside it. */
function inspects(clause: Clause, place: Place): boolean {
  const values = variablesAt(clause, place);
  const computes = (of: Expression): boolean =>
    of.kind === 'tuple'
      ? subexpressions(of).some(computes)
      : of.kind !== 'variable' && variablesOf(of).some((each) => values.includes(each));
  return [...clause.body.flatMap(expressionsIn), ...headColumns(clause)].some(computes);
}
