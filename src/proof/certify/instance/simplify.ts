/**
 * Compares the program that the checker has built with the emitted one. That may lack generated
 * relations that are empty or unread, and may read the definition of an alias in its place.
 */

import { at } from '../../../base/assert.ts';
import { groupBy, repeatUntilStable } from '../../../base/collections.ts';
import { reachable } from '../../../base/graph.ts';
import {
  type Clause,
  defaultAtoms,
  type Literal,
  namesReadBy,
  plainArguments,
  presentAtoms,
} from '../../../language/ir/clause.ts';
import { renameInClause } from '../../../language/ir/edit.ts';
import { type Expression, variable } from '../../../language/ir/expression.ts';
import { distinctNames, variablesOfClause, withoutCapture } from '../../../language/ir/names.ts';
import { isExternal } from '../../../language/ir/schema.ts';
import { meaningOfClause } from '../../../language/syntax/round-trip.ts';
import { Mismatch } from '../proof.ts';
import type { Assembly } from './assembly.ts';
import { describe, isDeclaration, nameOf, type Part, partsOf, without } from './parts.ts';

export function compareWithEmitted(assembly: Assembly): void {
  const emitted = partsOf(assembly.emitted);
  // Clauses are compared without the names of their variables, so only routes can capture a name.
  const { channels } = withoutCapture({ ...assembly.program, roles: [] });
  const built = withoutEmpty(assembly, partsOf({ ...assembly.program, channels }));
  const expected = withoutUnread(assembly, withAliasesUnfolded(assembly, built), emitted);
  const [extra] = without(emitted, expected);
  const missing = without(expected, emitted);
  if (extra !== undefined) {
    const instead = missing.find(
      (each) => each.kind === extra.kind && nameOf(each) === nameOf(extra),
    );
    const hint = instead && !isDeclaration(instead) ? `; they give ${describe(instead)}` : '';
    throw new Mismatch(`${describe(extra)} does not follow from the role and the templates${hint}`);
  }
  if (missing.length > 0) throw new Mismatch(`the text lacks ${describe(at(missing, 0))}`);
}

function clausesIn(parts: readonly Part[]): readonly Clause[] {
  return parts.filter((part) => part.kind === 'clause').map(({ item }) => item);
}

function mapClausesIn(parts: readonly Part[], change: (clause: Clause) => Clause): readonly Part[] {
  return parts.map((part) =>
    part.kind === 'clause' ? { ...part, item: change(part.item) } : part,
  );
}

/** Removes the clauses that never fire, and the literals that always hold. */
function withoutEmpty(assembly: Assembly, parts: readonly Part[]): readonly Part[] {
  const isDerivedOnly = ({ kind, item }: Part): boolean =>
    kind === 'relation' || (kind === 'channel' && !isExternal(assembly.program, item.from));
  const empty = new Set(
    parts
      .filter(isDerivedOnly)
      .map(nameOf)
      .filter((name) => !assembly.isWritten(name)),
  );
  for (const part of parts) if (part.kind === 'fact') empty.delete(nameOf(part));
  const truthOf = (literal: Literal): boolean | null => {
    if (literal.kind === 'bind') return null;
    if (literal.kind === 'condition') return switchValue(literal.expression);
    return empty.has(literal.atom.relation) ? literal.kind === 'negated' : null;
  };
  // A default derives facts although the body has no solution.
  const canFire = (clause: Clause): boolean =>
    defaultAtoms(clause).length > 0 || clause.body.every((each) => truthOf(each) !== false);
  const clauses = clausesIn(parts);
  repeatUntilStable(empty, () => {
    for (const clause of clauses) if (canFire(clause)) empty.delete(clause.head.relation);
  });
  const firing = parts.filter(({ kind, item }) => kind !== 'clause' || canFire(item));
  return mapClausesIn(firing, (clause) => {
    const body = clause.body.filter((each) => truthOf(each) !== true);
    return body.length === 0 || body.length === clause.body.length ? clause : { ...clause, body };
  });
}

/** Evaluates a comparison of two numbers, such as `isPaced == 0` in an instance. */
function switchValue(of: Expression): boolean | null {
  if (of.kind !== 'binary' || of.operator !== '==') return null;
  return of.left.kind === 'int' && of.right.kind === 'int'
    ? of.left.value === of.right.value
    : null;
}

/** Unfolding keeps the meaning of a clause, so the emitted text decides where it is done. */
function withAliasesUnfolded(
  { aliases, emitted }: Assembly,
  parts: readonly Part[],
): readonly Part[] {
  const definitions = aliases.flatMap(([role, name]) => {
    const derives = (part: Part) =>
      part.role === role && !isDeclaration(part) && nameOf(part) === name;
    const [only, other] = parts.filter(derives);
    return only?.kind === 'clause' && other === undefined && isSelection(only.item) ? [only] : [];
  });
  const meanings = new Set(emitted.roles.flatMap(({ clauses }) => clauses.map(meaningOfClause)));
  return parts.map((part) => {
    if (part.kind !== 'clause') return part;
    const reads = namesReadBy(part.item);
    const variants = [part.item];
    for (const { role, item } of definitions) {
      if (role !== part.role || !reads.includes(item.head.relation)) continue;
      variants.push(...variants.flatMap((each) => unfolded(each, item) ?? []));
    }
    if (variants.length === 1) return part;
    const item =
      variants.find((each) => meanings.has(meaningOfClause(each))) ??
      at(variants, variants.length - 1);
    return { ...part, item };
  });
}

function isSelection({ kind, head, body: [first, ...tests] }: Clause): boolean {
  const isPlain = kind === 'now' && head.args.every((arg) => arg.kind === 'plain');
  return isPlain && first?.kind === 'atom' && tests.every((each) => each.kind === 'condition');
}

/**
 * Replaces an atom by the body of its definition, if its arguments are distinct variables or `_`.
 */
function unfolded(reader: Clause, definition: Clause): Clause | null {
  const [read] = presentAtoms(reader, definition.head.relation);
  if (read === undefined || defaultAtoms(reader).length > 0) return null;
  const own = variablesOfClause(definition);
  const apart = distinctNames(own, variablesOfClause(reader)).map(variable);
  const copy = renameInClause(
    definition,
    new Map(),
    new Map(own.map((name, index) => [name, at(apart, index)])),
  );
  const values = new Map<string, Expression>();
  for (const [index, arg] of read.args.entries()) {
    if (arg.kind === 'wildcard') continue;
    if (arg.kind !== 'variable' || values.has(arg.name)) return null;
    values.set(arg.name, at(plainArguments(copy.head), index));
  }
  const rest = reader.body.filter((each) => each.kind !== 'atom' || each.atom !== read);
  const { head, body } = renameInClause({ ...reader, body: rest }, new Map(), values);
  return { ...reader, head, body: [...copy.body, ...body] };
}

/**
 * Keeps what the user wrote, what clients or the disk see, what the text declares, and all that
 * those read.
 */
function withoutUnread(
  assembly: Assembly,
  parts: readonly Part[],
  emitted: readonly Part[],
): readonly Part[] {
  const isObserved = (part: Part): boolean => {
    if (assembly.isWritten(nameOf(part))) return true;
    if (part.kind === 'relation') return part.item.durable;
    return (
      part.kind === 'channel' &&
      [part.item.from, part.item.to].some((end) => isExternal(assembly.program, end))
    );
  };
  const byHead = groupBy(clausesIn(parts), ({ head }) => head.relation);
  const roots = [
    ...parts.filter(isObserved),
    ...emitted.filter((part) => isRemovable(part) && isDeclaration(part)),
  ];
  const live = reachable(roots.map(nameOf), (name) =>
    (byHead.get(name) ?? []).flatMap(namesReadBy),
  );
  return parts.filter((part) => !isRemovable(part) || live.has(nameOf(part)));
}

function isRemovable({ kind }: Part): boolean {
  return ['channel', 'relation', 'timer', 'fact', 'clause'].includes(kind);
}
