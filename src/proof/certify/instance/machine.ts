/** The conditions that the proof of `std/replica.ir` assumes of the role inside it. */

import { groupBy } from '../../../base/collections.ts';
import { canonicalJson } from '../../../base/digest.ts';
import { reachable } from '../../../base/graph.ts';
import { type Atom, type Clause, headColumns, namesReadBy } from '../../../language/ir/clause.ts';
import { eventRelations, isEventClause } from '../../../language/ir/events.ts';
import { type Expression, subexpressions } from '../../../language/ir/expression.ts';
import { expressionsOf } from '../../../language/ir/pattern.ts';
import { printClause } from '../../../language/ir/print/clause.ts';
import type { Role } from '../../../language/ir/program.ts';
import { demand, Mismatch } from '../proof.ts';
import type { Assembly } from './assembly.ts';

/** A role with its sessions and buckets, which reads relations in place of its channels. */
export interface Machine {
  readonly role: Role;
  /** The relations that the replica saves, and the written channels on which the role sends. */
  readonly state: readonly string[];
  readonly outputs: readonly string[];
  /** The ports whose facts differ between replicas that execute the same command. */
  readonly hints: readonly string[];
  /** The relations that hold only in a tick with a command. Outer layers derive no others. */
  readonly events: ReadonlySet<string>;
  readonly clausesOf: (name: string) => readonly Clause[];
}

export function machineOf(
  assembly: Assembly,
  role: Role,
  state: readonly string[],
  hints: readonly string[],
): Machine {
  const byHead = groupBy(role.clauses, ({ head }) => head.relation);
  const sent = role.clauses.filter(({ kind }) => kind === 'send').map(({ head }) => head.relation);
  // Without timers and delays, the only events are those that follow from the ports.
  const clauses = role.clauses.map((clause) => ({
    ...clause,
    body: clause.body.filter(({ kind }) => kind !== 'expired'),
  }));
  const events = eventRelations(
    { ...assembly.written, channels: [] },
    { ...role, timers: [], clauses },
  );
  const outputs = sent.filter((name) => assembly.isWritten(name));
  return { role, state, outputs, hints, events, clausesOf: (name) => byHead.get(name) ?? [] };
}

/** Checks that the next state depends only on the saved state and the command. */
export function checkDeterministic({ role, state, outputs, hints, clausesOf }: Machine): void {
  const sourcesOf = (names: readonly string[]) =>
    reachable(names, (name) => clausesOf(name).flatMap(namesReadBy));
  const timers = role.timers.map(({ name }) => name);
  for (const clause of [...sourcesOf([...state, ...outputs])].flatMap(clausesOf)) {
    const isLocal =
      clause.body.some(({ kind }) => kind === 'expired' || kind === 'stable') ||
      namesReadBy(clause).some((name) => timers.includes(name)) ||
      expressionsOf(clause).some(mentionsMe);
    if (isLocal) refuse(clause, 'reads a timer, a delay, the disk or `me`');
  }
  for (const clause of [...sourcesOf(state)].flatMap(clausesOf)) {
    const isUnsaved = clause.kind === 'next' && !state.includes(clause.head.relation);
    if (isUnsaved) refuse(clause, 'affects the state, but its facts are not saved');
    const isHinted = namesReadBy(clause).some((name) => hints.includes(name));
    if (isHinted) refuse(clause, 'affects the state, but differs between replicas');
  }
}

function mentionsMe(of: Expression): boolean {
  return of.kind === 'me' || subexpressions(of).some(mentionsMe);
}

/** Checks that a tick without a command keeps exactly the facts of the state. */
export function checkSettlesAtOnce(machine: Machine): void {
  const { role, state, events, clausesOf } = machine;
  const whileIdle = (name: string) =>
    clausesOf(name).filter((each) => !isEventClause(each, events));
  // The trial moves the carried facts of a relation to another one, and derives it from that.
  const equals = (view: string, name: string): boolean => {
    const isCopy = (each: Clause) =>
      each.kind === 'now' && copiedBy(each, events)?.relation === name;
    const isInitial = role.initial.some(({ relation }) => relation === view);
    return !isInitial && whileIdle(view).length > 0 && whileIdle(view).every(isCopy);
  };
  for (const name of state) {
    demand(whileIdle(name).length > 0, `\`${name}\` loses its facts in a tick without a command`);
    for (const clause of whileIdle(name)) {
      const source = clause.kind === 'next' ? copiedBy(clause, events)?.relation : undefined;
      const keeps = source !== undefined && (source === name || equals(source, name));
      if (!keeps) refuse(clause, 'may change the state in a tick without a command');
    }
  }
}

/**
 * Returns `s(x)` for a clause `r(x) .. s(x), !e(..), ..` in which each `e` is an event, or else
 * null.
 */
export function copiedBy(clause: Clause, events: ReadonlySet<string>): Atom | null {
  const body = clause.body.filter(
    (each) => each.kind !== 'negated' || !events.has(each.atom.relation),
  );
  const [source, other] = body;
  if (source?.kind !== 'atom' || other !== undefined) return null;
  const names = source.atom.args.flatMap((arg) => (arg.kind === 'variable' ? [arg.name] : []));
  const isAnyFact = new Set(names).size === source.atom.args.length;
  const isCopied = canonicalJson(headColumns(clause)) === canonicalJson(source.atom.args);
  return isAnyFact && isCopied ? source.atom : null;
}

export function refuse(clause: Clause, problem: string): never {
  throw new Mismatch(`\`${printClause(clause)}\` ${problem}`);
}
