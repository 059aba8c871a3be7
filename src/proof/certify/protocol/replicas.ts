/** The replicated state of partitions behind a barrier, and their idle time before the first round. */

import { namesReadBy } from '../../../language/ir/clause.ts';
import { and, implies, not, or } from '../../smt/build.ts';
import type { Formula } from '../../smt/formula.ts';
import { headSorts } from '../clause.ts';
import { derivationsOf, everything, PARTITION, sameFacts, sameTypes } from '../compare.ts';
import { nothing } from '../execution.ts';
import { all, arbitrary, type FactSet, isSubset } from '../logic.ts';
import { mayDerive } from '../product.ts';
import { covered, demand } from '../proof.ts';
import {
  type Derivation,
  hasInitialFacts,
  isCarried,
  isDurable,
  relationNamed,
  Tick,
  union,
} from '../tick.ts';
import type { BarrierNames } from '../witness.ts';
import type { Layout, Ticks } from './layout.ts';
import type { Member } from './member.ts';

/**
 * Shows that each partition's copies follow the original's relations. A copy starts empty, so in
 * the first round it must receive whatever comes from the disk or from initial facts.
 */
export function replicasAgree({ copies, diskCopies }: BarrierNames, ticks: Ticks): void {
  const { original, moved, isFirst } = ticks;
  const agree = (
    of: string,
    copy: string,
    now: readonly Derivation[],
    seed: FactSet | null,
  ): void => {
    // The seed is compared as if one more clause of the original derived it in the first tick.
    const head = { relation: of, args: [], destination: null };
    const clause = { id: of, kind: 'now', head, body: [], written: 'clause' } as const;
    const seeds: readonly Derivation[] =
      seed === null
        ? []
        : [{ clause, isEvent: false, kind: 'plain', facts: (fact) => and([isFirst, seed(fact)]) }];
    const expected = { now: [...now, ...seeds], next: original.derivations('next', of) };
    // Reading the copy checks its column types.
    moved(PARTITION).facts(copy);
    for (const kind of ['now', 'next'] as const) {
      sameFacts(ticks, {
        lemma: kind === 'now' ? 'tick' : 'state',
        title: `\`${copy}\` ${kind === 'now' ? 'derives' : 'keeps'} the same facts as \`${of}\``,
        sorts: original.sorts(of),
        originals: expected[kind],
        images: derivationsOf(moved, kind, copy),
        share: everything,
      });
    }
  };
  for (const { of, copy } of copies) {
    const relation = relationNamed(original.role, of);
    demand(relation !== undefined, `\`${of}\` is not a relation of the original`);
    const isSeeded = relation.durable || hasInitialFacts(original.role, of);
    agree(of, copy, original.derivations('now', of), isSeeded ? original.facts(of) : null);
  }
  for (const { of, copy } of diskCopies) {
    covered(isCarried(original.role, of), `\`stable ${of}\` reads a log`);
    agree(of, copy, [], original.read({ kind: 'stable', relation: of, delayMs: 0 }));
  }
}

/**
 * Shows that the messages which the coordinator leaves out of its rounds derive only facts that the
 * tick has anyway. The original takes them in that tick, and its fixpoint stays the same.
 */
export function droppedInputsAreAbsorbed(
  layout: Layout,
  barrier: BarrierNames,
  ticks: Ticks,
): void {
  const { original, staying, proof } = ticks;
  for (const { kind, of, fresh } of barrier.payloads) {
    if (fresh === undefined) continue;
    demand(
      kind === 'input' &&
        relationNamed(staying.role, fresh) !== undefined &&
        relationNamed(original.role, fresh) === undefined &&
        !isCarried(staying.role, fresh) &&
        sameTypes(staying.columns(fresh), staying.columns(of)),
      `\`${fresh}\` is not a generated filter of \`${of}\``,
    );
    const [arrived, passed] = [staying.facts(of), union(staying.derivations('now', fresh))];
    const dropped: FactSet = (fact) => and([arrived(fact), not(passed(fact))]);
    const alone = new Tick(original.program, original.role, (source) =>
      source.relation === of ? dropped : original.read(source),
    );
    const readers = original.role.clauses.filter((clause) => namesReadBy(clause).includes(of));
    const absorbed = readers.map((clause) => {
      const { relation } = clause.head;
      covered(
        clause.kind === 'now' &&
          clause.body.length === 1 &&
          clause.body[0]?.kind === 'atom' &&
          layout.relationsAt('staying').includes(relation),
        `the coordinator cannot tell whether \`${of}\` changes \`${relation}\``,
      );
      const derived = union([alone.derivation(clause)]);
      return isSubset(original.sorts(relation), derived, original.facts(relation));
    });
    proof.claim({
      lemma: 'rounds',
      title: `a message on \`${of}\` starts no round only if it derives nothing new`,
      goal: and([isSubset(staying.sorts(of), passed, arrived), ...absorbed]),
    });
  }
}

/** Shows that before its first round, a partition only keeps the facts on its disk. */
export function waitsForFirstRound(layout: Layout, barrier: BarrierNames, member: Member): void {
  const { after, proof } = layout.step;
  const { moved } = layout.cut;
  demand(moved.initial.length === 0, `the initial facts of \`${moved.name}\` have no key`);
  const inputs = [
    barrier.process.started,
    ...[...barrier.payloads, ...barrier.gates].map(({ now }) => now),
  ];
  const counter = barrier.sums.length > 0 ? barrier.counters.process : null;
  const isCompared = (name: string): boolean =>
    relationNamed(moved, name) !== undefined &&
    !member.isControl('moved', name) &&
    name !== counter?.number;
  const held = (name: string): FactSet =>
    isDurable(moved, name) && isCarried(moved, name) ? arbitrary(`on disk ${name}`) : nothing;
  const tick = new Tick(after, moved, ({ kind, relation }) => {
    covered(kind !== 'stable' || isCarried(moved, relation), `\`stable ${relation}\` reads a log`);
    if (isCompared(relation)) return held(relation);
    return inputs.includes(relation) ? nothing : arbitrary(`generated ${relation}`);
  });
  const compared = moved.clauses.filter(({ kind, head }) =>
    kind === 'send'
      ? !member.channels.some(({ name }) => name === head.relation)
      : isCompared(head.relation),
  );
  const derivesNothingNew = compared.map((clause): Formula => {
    const derivation = tick.derivation(clause);
    const old =
      clause.kind === 'send' || derivation.kind !== 'plain' ? nothing : held(clause.head.relation);
    return all(headSorts(tick, clause), (fact) => implies(mayDerive(derivation, fact), old(fact)));
  });
  const keepsDisk = moved.relations
    .filter(({ name, durable }) => durable && isCarried(moved, name))
    .map(({ name }) =>
      isSubset(tick.sorts(name), held(name), union(tick.derivations('next', name))),
    );
  const mayFault = compared.filter(({ head }) => head.relation !== counter?.counted);
  proof.claim({
    lemma: 'initial',
    title: `\`${moved.name}\` only keeps its disk until it has applied the first round`,
    goal: and([...derivesNothingNew, ...keepsDisk, not(or(tick.faults(mayFault)))]),
  });
}
