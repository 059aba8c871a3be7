/**
 * Arguments for equations that hold only in the states that a role can reach
 * (docs/explanations/arguments.md#spellings).
 */

import { isMatching } from 'ts-pattern';
import { reachable } from '../../base/graph.ts';
import { binary, is } from '../../language/ir/build.ts';
import { atomOf, defaultAtoms, type Literal, namesReadBy } from '../../language/ir/clause.ts';
import { evaluateConstant, parameterValues } from '../../language/ir/constant.ts';
import { type Expression, subexpressions } from '../../language/ir/expression.ts';
import { hasWildcard } from '../../language/ir/pattern.ts';
import type { Role } from '../../language/ir/program.ts';
import { relationsIn, roleNamed, visibleIn } from '../../language/ir/schema.ts';
import { hasLattice } from '../../language/ir/type.ts';
import { and, falsity, iff, not, or } from '../smt/build.ts';
import { messageSorts } from './clause.ts';
import { countLemmas, Execution, kept, nothing, type Situation } from './execution.ts';
import { all, arbitrary, type FactSet } from './logic.ts';
import { equivalent, relatedTicks, sameOutputs, sameState } from './product.ts';
import { covered, demand } from './proof.ts';
import { type Accounted, internalRole, oldChannel, onlyImageOf, type Step } from './rewrite.ts';
import {
  clausesOf,
  hasInitialFacts,
  isCarried,
  isDurable,
  relationNamed,
  sentBy,
  Tick,
  union,
} from './tick.ts';
import type { DeadCode, Triggered } from './witness.ts';

/**
 * The argument for removing dead code. The witness names the empty and the unread relations, and
 * each claim must follow from the others. What is left must have the ticks of the plan's role.
 */
export function deadCode(step: Step, { role: name, empty, unread }: DeadCode): Accounted {
  const { before } = step;
  const role = internalRole(step, name);
  const needsEmpty = (literal: Literal): boolean => empty.includes(atomOf(literal)?.relation ?? '');
  const isFalse = (literal: Literal): boolean =>
    literal.kind === 'condition'
      ? isMatching(
          { kind: 'ok', value: false },
          evaluateConstant(literal.expression, parameterValues(before)),
        )
      : literal.kind !== 'negated' && needsEmpty(literal);
  // A default derives facts although the body has no solution.
  const firing = role.clauses.filter(
    (clause) => defaultAtoms(clause).length > 0 || !clause.body.some(isFalse),
  );
  for (const each of empty) {
    const staysEmpty =
      visibleIn(before, role).get(each)?.kind === 'channel'
        ? !roleNamed(before, oldChannel(step, each).from)?.external &&
          !sentBy(before.roles).includes(each)
        : relationNamed(role, each) !== undefined &&
          !hasInitialFacts(role, each) &&
          firing.every(({ head }) => head.relation !== each);
    demand(staysEmpty, `\`${each}\` may hold a fact`);
  }
  const clauses = firing
    .filter(({ head }) => !unread.includes(head.relation))
    .map((clause) => {
      const body = clause.body.flatMap((each) =>
        each.kind === 'negated' && needsEmpty(each) ? onlyOperands(each.atom.args) : each,
      );
      return body.length === 0 ? clause : { ...clause, body };
    });
  const initial = role.initial.filter(({ relation }) => !unread.includes(relation));
  const observed = [...clauses.flatMap(namesReadBy), ...before.invariants.flatMap(relationsIn)];
  for (const each of unread) {
    const isVolatile = relationNamed(role, each)?.durable === false;
    demand(isVolatile && !observed.includes(each), `something observes \`${each}\``);
  }
  // A durable relation without any `:+` clause writes other facts to its disk.
  for (const { name: each, durable } of role.relations) {
    const isWrittenAlike = isCarried({ ...role, clauses }, each) === isCarried(role, each);
    demand(!durable || isWrittenAlike || empty.includes(each), `the disk of \`${each}\` changes`);
  }
  equivalent(step, { ...role, initial, clauses }, onlyImageOf(step, role));
  return { roles: [name], channels: [] };
}

/** Returns what is left of the negation of an empty relation: its operands must still be defined. */
function onlyOperands(args: readonly Expression[]): readonly Literal[] {
  return args.flatMap((arg) =>
    hasWildcard(arg) ? onlyOperands(subexpressions(arg)) : is(binary(arg, '==', arg)),
  );
}

/**
 * The argument for sending on an event instead of on a change. Both roles have the same facts in
 * every tick. They must also send the same messages in a tick, whichever tick came before it.
 */
export function triggered(step: Step, { role: name, channel, record }: Triggered): Accounted {
  const role = internalRole(step, name);
  const image = onlyImageOf(step, role);
  checkRecord(role, image, record);
  const supplies = (each: string) => (each === record ? arbitrary('the record') : null);
  const processes = [{ role: image, supplies }];
  const related = relatedTicks(step, role, processes);
  sameState(related, processes, [record]);
  sameOutputs(step, related, [oldChannel(step, channel).name]);

  /** The plan's tick, which has the original's facts. Its own views are unfolded. */
  const imageOf = ({ tick }: Execution, recorded: FactSet): Tick =>
    new Tick(step.after, image, (source) => {
      const { relation } = source;
      if (relation !== record) {
        const isNew = relationNamed(image, relation) && !relationNamed(role, relation);
        return isNew ? null : tick.read(source);
      }
      covered(source.kind === 'atom', `a delay reads \`${record}\``);
      return recorded;
    });
  const compare = (when: string, earlier: Execution | null, later: Execution): void => {
    const planEarlier = earlier && imageOf(earlier, arbitrary('the record'));
    const planLater = imageOf(later, union(planEarlier?.derivations('next', record) ?? []));
    const wanted = sent(channel, earlier?.tick ?? null, later.tick);
    const found = sent(channel, planEarlier, planLater);
    const sources = role.relations.filter(({ name: source }) => feeds(role, source, channel));
    const lemmas =
      earlier === null ? [] : sources.flatMap((each) => countLemmas(earlier, later, each.name));
    step.proof.claim({
      lemma: 'messages',
      title: `the same \`${channel}\` messages are sent ${when}`,
      goal: all(messageSorts(later.tick, channel), (each) => iff(wanted(each), found(each))),
      given: lemmas.map((formula) => ({ text: 'a subset has no larger count', formula })),
      // The counterexample may start in a state that no run reaches.
      isSufficient: true,
    });
  };

  const run = (label: string, situation: Partial<Situation>): Execution =>
    new Execution(step.proof, step.before, role, {
      label,
      kept,
      input: (input) => arbitrary(`${label} receives ${input}`),
      initializes: (relation) => arbitrary(`initializes ${relation}`)([]),
      override: ({ kind, relation, delayMs }) =>
        kind === 'expired' ? arbitrary(`${label} ${delayMs} since ${relation}`) : null,
      ...situation,
    });
  const restored = (relation: string): FactSet =>
    isDurable(role, relation) ? kept(relation) : nothing;
  compare('after a start', null, run('first', { kept: restored, input: () => nothing }));
  const earlier = run('earlier', {});
  const later = run('later', { kept: (each) => earlier.next(each), initializes: () => falsity });
  compare('in any later tick', earlier, later);
  return { roles: [name], channels: [] };
}

function checkRecord(role: Role, image: Role, record: string): void {
  const declared = relationNamed(image, record);
  demand(
    declared?.durable === false &&
      relationNamed(role, record) === undefined &&
      clausesOf(image, 'now', record).length === 0 &&
      !hasInitialFacts(image, record),
    `\`${record}\` is not a new volatile relation that records the previous tick`,
  );
  covered(!hasLattice(declared.columns), `\`${record}\` merges what it records`);
  // A record that fed itself could keep the role from settling.
  covered(!feeds(image, record, record), `\`${record}\` is derived from itself`);
}

/** Checks whether the clauses of `target` read `source`, directly or through other relations. */
function feeds({ clauses }: Role, source: string, target: string): boolean {
  const sourcesOf = (name: string): readonly string[] =>
    clauses.filter(({ head }) => head.relation === name).flatMap(namesReadBy);
  return reachable(sourcesOf(target), sourcesOf).has(source);
}

/** Returns the messages of the later tick. A clause without an event omits those of the earlier. */
function sent(channel: string, earlier: Tick | null, later: Tick): FactSet {
  return (message) => {
    const byClause = later.derivations('send', channel).map((each) => {
      const isFresh = each.isEvent || earlier === null;
      const remembered = isFresh ? [] : [earlier.derivation(each.clause)];
      return and([union([each])(message), not(union(remembered)(message))]);
    });
    return or(byClause);
  };
}
