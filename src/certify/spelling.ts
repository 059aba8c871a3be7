/**
 * Arguments for equations that hold only in the states that a role can reach
 * (docs/certificates.md#spellings).
 */

import { at } from '../base/assert.ts';
import { reachable } from '../base/graph.ts';
import { isSilent, withoutDeadCode } from '../ir/dead-code.ts';
import { and, iff, not, or } from '../smt/build.ts';
import type { Formula } from '../smt/formula.ts';
import { messageSorts } from './clause.ts';
import { Execution, nothing, operatorOf, subsetLemma } from './execution.ts';
import { all, arbitrary, type FactSet } from './logic.ts';
import { equivalent, relatedTicks, sameOutputs, sameState } from './product.ts';
import { covered, demand } from './proof.ts';
import { internalRole } from './redundancy.ts';
import { type Accounted, oldChannel, onlyImageOf, type Step } from './rewrite.ts';
import { clausesOf, hasLattice, namesReadBy, relationNamed, Tick, union } from './tick.ts';
import type { DeadCode, Triggered } from './witness.ts';

/** The argument for removing dead code. What is left must have the ticks of the plan's role. */
export function deadCode(step: Step, { role: name, silent }: DeadCode): Accounted {
  const role = internalRole(step, name);
  for (const each of silent) {
    demand(isSilent(step.before, oldChannel(step, each)), `\`${each}\` has a sender`);
  }
  equivalent(step, withoutDeadCode(step.before, role, silent), onlyImageOf(step, role));
  return { roles: [name], channels: [] };
}

/**
 * The argument for sending on an event instead of on a change. Both roles have the same facts in
 * every tick. They must also send the same messages in a tick, whichever tick came before it.
 */
export function triggered(step: Step, { role: name, channel, record }: Triggered): Accounted {
  const { before, after, proof } = step;
  const role = internalRole(step, name);
  const image = onlyImageOf(step, role);
  if (record !== null) {
    const declared = relationNamed(image, record);
    demand(
      declared?.durable === false &&
        relationNamed(role, record) === undefined &&
        clausesOf(image, 'now', record).length === 0 &&
        image.initial.every(({ relation }) => relation !== record),
      `\`${record}\` is not a new volatile relation that records the previous tick`,
    );
    covered(!hasLattice(declared.columns), `\`${record}\` merges what it records`);
    // A record that fed itself could keep the role from settling.
    const sources = (each: string) => clausesOf(image, 'now', each).flatMap(namesReadBy);
    const read = reachable(clausesOf(image, 'next', record).flatMap(namesReadBy), sources);
    covered(!read.has(record), `\`${record}\` is derived from itself`);
  }
  const supplies = (each: string) => (each === record ? arbitrary('the record') : null);
  const processes = [{ role: image, supplies }];
  const related = relatedTicks(step, role, processes);
  sameState(related, processes, record === null ? [] : [record]);
  sameOutputs(step, related, [oldChannel(step, channel).name]);

  const run = (
    label: string,
    kept: (relation: string) => FactSet,
    hasInput: boolean,
    mayBeFirst = false,
  ) =>
    new Execution(proof, before, role, {
      label,
      kept,
      input: (input) => (hasInput ? arbitrary(`${label} receives ${input}`) : nothing),
      initializes: (relation) => (mayBeFirst ? arbitrary(`init ${relation}`) : nothing)([]),
      override: ({ kind, relation, delayMs }) =>
        kind === 'expired' && hasInput ? arbitrary(`${label} ${delayMs} since ${relation}`) : null,
    });
  /** The plan's tick, which has the original's facts. Its own views are unfolded. */
  const imageOf = ({ tick }: Execution, recorded: FactSet): Tick =>
    new Tick(after, image, (source) => {
      if (source.relation === record) {
        covered(source.kind === 'atom', `a delay reads \`${record}\``);
        return recorded;
      }
      const isNew = relationNamed(image, source.relation) && !relationNamed(role, source.relation);
      return isNew ? null : tick.read(source);
    });
  const sent =
    (earlier: Tick | null, later: Tick): FactSet =>
    (message) =>
      or(
        later.derivations('send', channel).map((each) => {
          const isNew = each.isEvent || earlier === null;
          const wasDerived = isNew ? nothing : union([earlier.derivation(each.clause)]);
          return and([union([each])(message), not(wasDerived(message))]);
        }),
      );
  const upstream = [
    ...reachable([channel], (each) =>
      role.clauses.filter(({ head }) => head.relation === each).flatMap(namesReadBy),
    ),
  ];
  const compare = (
    when: string,
    earlier: Execution | null,
    later: Execution,
    given: Formula[] = [],
  ) => {
    const planBefore = earlier && imageOf(earlier, arbitrary('the record'));
    const recorded = union(record === null ? [] : (planBefore?.derivations('next', record) ?? []));
    const [wanted, found] = [
      sent(earlier?.tick ?? null, later.tick),
      sent(planBefore, imageOf(later, recorded)),
    ];
    const lemmas =
      earlier === null ? [] : upstream.flatMap((each) => countLemmas(earlier, later, each));
    proof.claim({
      lemma: 'messages',
      title: `the same \`${channel}\` messages are sent ${when}`,
      goal: all(messageSorts(later.tick, channel), (message) =>
        iff(wanted(message), found(message)),
      ),
      given: [
        ...given.map((formula) => ({ text: 'the role has settled', formula })),
        ...lemmas.map((formula) => ({ text: 'a subset has no larger count', formula })),
      ],
      // The counterexample may start in a state that no run reaches.
      isSufficient: true,
    });
  };

  const kept = (relation: string): FactSet => arbitrary(`kept ${relation}`);
  const restored = (relation: string) =>
    relationNamed(role, relation)?.durable ? kept(relation) : nothing;
  compare('in the first tick', null, run('first', restored, false, true));
  const any = run('any', kept, true, true);
  compare(
    'in a tick without input',
    any,
    run('idle', (each) => any.next(each), false),
  );
  // A role takes a batch only after a tick without input has changed nothing.
  const settled = run('settled', kept, false);
  const unchanged = upstream
    .filter((each) => clausesOf(role, 'next', each).length > 0)
    .map((each) =>
      all(settled.tick.sorts(each), (fact) => iff(settled.next(each)(fact), kept(each)(fact))),
    );
  compare('in a tick with input', settled, run('batch', kept, true), unchanged);
  return { roles: [name], channels: [] };
}

/** Relates the counts that a relation has in two ticks, if it is defined by one `count`. */
function countLemmas(one: Execution, other: Execution, name: string): readonly Formula[] {
  const [only, ...others] = one.tick.derivations('now', name);
  if (only?.kind !== 'aggregate' || others.length > 0 || operatorOf(only.clause) !== 'count')
    return [];
  const groups = only.aggregation.groupColumns.map((column) => at(one.tick.sorts(name), column));
  const [first, second] = [one.counted(name), other.counted(name)];
  return [subsetLemma(groups, first, second), subsetLemma(groups, second, first)];
}
