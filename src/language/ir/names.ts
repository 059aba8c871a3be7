/**
 * Keeps generated names apart from the names of a program.
 *
 * A generated declaration avoids every identifier of the program. A generated variable may have any
 * name that its clause does not use, because the IR tells variables from parameters. The text does
 * not, so `withoutCapture` renames such variables in every program that a rewrite produces.
 */

import { memoized } from '../../base/memoized.ts';
import { unusedName } from '../../base/unused-name.ts';
import { type Clause, variablesIn } from './clause.ts';
import { mapClauses, renameInClause } from './edit.ts';
import { type Expression, int, mapSubexpressions, variable, variablesOf } from './expression.ts';
import { headExpressions } from './pattern.ts';
import { printProgram } from './print/program.ts';
import type { Channel, Program } from './program.ts';

/** Returns every word of the program's text, whatever kind of thing it names. */
export const namesIn: (program: Program) => ReadonlySet<string> = memoized(
  (program) => new Set(printProgram(program).match(/\w+/g)),
);

/** Returns a name like the hint that does not occur in the program. */
export function freshName(program: Program, hint: string): string {
  return unusedName(hint, namesIn(program));
}

/** Returns names like the hints that differ from each other and from the `used` ones. */
export function distinctNames(hints: readonly string[], used: Iterable<string> = []): string[] {
  const taken = new Set(used);
  return hints.map((hint) => {
    const name = unusedName(hint, taken);
    taken.add(name);
    return name;
  });
}

/** Returns the distinct variables of a clause, those of the body first. */
export function variablesOfClause({ head, body }: Clause): readonly string[] {
  return [...new Set([...variablesIn(body), ...headExpressions(head).flatMap(variablesOf)])];
}

/**
 * Returns an equivalent program whose text means the same. In a clause, a parameter hides a
 * variable, so the variable is renamed. In a route, a column hides a parameter, so the parameter is
 * replaced by its value.
 */
export function withoutCapture(program: Program): Program {
  const values = new Map(program.parameters.map(({ name, value }) => [name, value]));
  if (values.size === 0) return program;
  const renamed = mapClauses(program, (clause) => {
    const own = variablesOfClause(clause);
    const hidden = own.filter((name) => values.has(name));
    if (hidden.length === 0) return clause;
    const names = distinctNames(hidden, [...own, ...values.keys()]);
    const renaming = new Map(hidden.map((name, at) => [name, variable(names[at] ?? name)]));
    return renameInClause(clause, new Map(), renaming);
  });
  return { ...renamed, channels: program.channels.map((each) => withClearRoute(each, values)) };
}

function withClearRoute(channel: Channel, values: ReadonlyMap<string, number>): Channel {
  const clear = (of: Expression): Expression => {
    const isHidden = of.kind === 'parameter' && channel.columns.some((c) => c.name === of.name);
    const value = isHidden ? values.get(of.name) : undefined;
    return value === undefined ? mapSubexpressions(of, clear) : int(value);
  };
  const { route, group } = channel;
  if (route.length === 0 && group === undefined) return channel;
  return { ...channel, route: route.map(clear), ...(group && { group: clear(group) }) };
}

/** A parameter `p` of the module `m` can always be set as `m_p`. */
export function qualified(module: string, parameter: string): string {
  return `${module}_${parameter}`;
}
