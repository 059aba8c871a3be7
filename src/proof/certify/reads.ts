/**
 * The obligation that a read changes no state, on the clauses of the replica. `batching.ts` proves
 * that a replica passes only over reads.
 */

import { defined } from '../../base/assert.ts';
import { reachable } from '../../base/graph.ts';
import { derivedFrom, namesReadBy } from '../../language/ir/clause.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { ServiceParts } from '../../language/replication/design.ts';
import { and, equal, falsity, integer, or } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import type { Source } from './clause.ts';
import { derivationsOf, sameFacts } from './compare.ts';
import { arbitrary, type Fact, type FactSet } from './logic.ts';
import type { Proof } from './proof.ts';
import { clausesOf, evaluateOn, Tick } from './tick.ts';

/** States that the command in a column of a fact of `relation` is one of the reads. */
export function isRead(
  tick: Tick,
  { reads }: Pick<ServiceParts, 'reads'>,
  { relation, fact, column }: { relation: string; fact: Fact; column: number },
): Formula {
  const of = { kind: 'variable', name: `v${column}` } as const;
  const [tag] = evaluateOn(tick, relation, [{ kind: 'component', of, index: 0 }], fact);
  return or(reads.map((read) => equal(defined(tag, 'a command has a tag'), integer(read))));
}

/** Compares a tick that executes reads with one that executes nothing, in any state. */
export function claimReadsKeepState(proof: Proof, program: Program, parts: ServiceParts): void {
  const role = defined(roleNamed(program, parts.role), 'the expansion has the role');
  const execute = parts.name('execute');
  const instant = role.clauses.filter(({ kind }) => kind === 'now');
  const downstream = (names: readonly string[]) =>
    reachable(names, (name) => derivedFrom(instant, name));
  const ofCommands = downstream([execute]);
  // Only an aggregate that no other command reaches may differ. All others are shown to be equal.
  const ofReads = downstream(parts.commands.filter((_, tag) => parts.reads.includes(tag)));
  const ofOthers = downstream(parts.commands.filter((_, tag) => !parts.reads.includes(tag)));
  const mayDiffer = (name: string): boolean => ofReads.has(name) && !ofOthers.has(name);

  const tickWith = (label: string, executed: (tick: Tick) => FactSet): Tick => {
    const tick: Tick = new Tick(program, role, ({ kind, relation, delayMs }: Source) => {
      if (relation === execute) return executed(tick);
      if (kind === 'atom' && ofCommands.has(relation) && tick.isView(relation)) return null;
      return arbitrary(`${mayDiffer(relation) ? label : 'both'} ${kind} ${delayMs} ${relation}`);
    });
    return tick;
  };
  const idle = tickWith('idle', () => () => falsity);
  const reading = tickWith('reading', (tick) => (fact) => {
    const command = { relation: execute, fact, column: 0 };
    return and([arbitrary('is executed')(fact), isRead(tick, parts, command)]);
  });

  const claimSame = (kind: 'now' | 'next', name: string): void =>
    sameFacts(
      { proof, original: idle },
      {
        lemma: 'reads',
        title: `a read does not change \`${name}\``,
        sorts: idle.sorts(name),
        originals: idle.derivations(kind, name),
        images: derivationsOf(() => reading, kind, name),
        share: null,
      },
    );
  for (const name of parts.state) claimSame('next', name);
  for (const name of inputsOfState(role, parts.state, execute)) {
    if (!ofCommands.has(name)) continue;
    // Both ticks read one arbitrary set for such a relation, which needs a proof of its own.
    const isShared = name !== execute && !idle.isView(name) && !mayDiffer(name);
    if (isShared || parts.state.includes(name)) claimSame('now', name);
  }
}

/** Returns the state, and all that it is derived from within a tick, back to the port `execute`. */
function inputsOfState(role: Role, state: readonly string[], execute: string): ReadonlySet<string> {
  const kept = state.flatMap((name) => clausesOf(role, 'next', name)).flatMap(namesReadBy);
  return reachable([...state, ...kept], (name) =>
    name === execute ? [] : clausesOf(role, 'now', name).flatMap(namesReadBy),
  );
}
