/**
 * The obligations of a batcher that depend on the plan's channels. The rest of batching is proved once,
 * in `protocols/lemmas/std/batches.ir`.
 */

import { at, defined } from '../../base/assert.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { ServiceParts } from '../../language/replication/design.ts';
import { equal, equalAll, falsity, implies, integer, or } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { derivedBy, type Source } from './clause.ts';
import { all, type Fact, type FactSet, some } from './logic.ts';
import type { Proof } from './proof.ts';
import { isRead } from './reads.ts';
import { arbitraryTick, clausesOf, type Tick } from './tick.ts';

/** Every input becomes a command, and the queue of the markers gets only reads. */
export function claimQueues(proof: Proof, program: Program, service: ServiceParts): void {
  const role = defined(roleNamed(program, service.batcher), 'the expansion has the role');
  const tick: Tick = arbitraryTick(program, role, (each) => !tick.isView(each));
  const relation = service.name('command');
  const clauses = clausesOf(tick.role, 'now', relation);
  const isQueued = (channel: string, input: Fact): Formula => {
    const read = (source: Source): FactSet =>
      source.relation === channel ? (fact) => equalAll(fact, input) : () => falsity;
    const derived = clauses.map((clause) => derivedBy(tick, clause, read));
    return some(tick.sorts(relation), (command) => or(derived.map((facts) => facts(command))));
  };
  proof.claimAll(
    { lemma: 'routing', title: 'every input becomes a command' },
    service.inputs.map((channel) => ({
      title: `every \`${channel}\` becomes a command`,
      goal: all(tick.sorts(channel), (input) => isQueued(channel, input)),
    })),
  );
  const isMarked = (fact: Fact): Formula =>
    implies(equal(at(fact, 0), integer(1)), isRead(tick, service, { relation, fact, column: 1 }));
  proof.claim({
    lemma: 'routing',
    title: 'only reads go to the queue of the markers',
    goal: all(tick.sorts(relation), (fact) => implies(tick.facts(relation)(fact), isMarked(fact))),
  });
}
