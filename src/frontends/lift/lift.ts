/**
 * Verified lifting of a sequential class to a replicated lattice program, after Laddad et al.,
 * "Katara: Synthesizing CRDTs with Verified Lifting" (OOPSLA 2022). See
 * docs/reference/lattices.md#lifting and ADR 43.
 */

import type { Diagnostic } from '../../base/diagnostic.ts';
import { err, map, ok, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { readClass } from './class/read.ts';
import { compareWithClass, type Tested } from './differential.ts';
import { emitReplicated } from './emit/replicated.ts';
import { type Service, signature } from './emit/service.ts';
import { liftMessages } from './messages.ts';
import { answersFromState, type ClassModel, readsState, updatesOf } from './model.ts';
import {
  type Conflict,
  conflictingAnswers,
  contestedBound,
  nonCommuting,
  reachableHazard,
} from './obstacles.ts';
import { describeOrder, type Specification, withOrder } from './order.ts';
import { ineffectiveUpdates, proveLifted } from './proof/prove.ts';
import { synthesize } from './synthesize.ts';
import { subterms } from './term.ts';

interface Generated extends Tested {
  readonly ir: string;
  /** The methods that may return an infinite number, so that their reply has an `infinity` column. */
  readonly infinite: readonly string[];
  /** The methods whose request channel has another name, because theirs is taken. */
  readonly renamed: readonly { readonly method: string; readonly channel: string }[];
}

interface Lifted {
  readonly verdict: 'lifted';
  /** The declarations of the lattice relations. */
  readonly state: readonly string[];
  readonly order: string;
  /** The updates that never have an effect in this order. */
  readonly ineffective: readonly string[];
  /** The titles of the obligations, all of which are proved. */
  readonly proved: readonly string[];
}

interface Refused {
  /** `not-found` claims nothing about the class. The others come with an example. */
  readonly verdict: 'needs-order' | 'impossible' | 'not-found';
  readonly reason: string;
  readonly example: readonly string[];
  /** Orders with which the class was lifted and proved. */
  readonly orders: readonly { readonly order: string; readonly meaning: string }[];
}

export type Outcome = { readonly class: string } & ((Lifted & Generated) | Refused);

/**
 * Lifts the class in a TypeScript file. The error reports an invalid class or order, or a program
 * that answers otherwise than the class.
 */
export async function lift(source: Source, solver: Solver): Promise<Result<Outcome, Diagnostic>> {
  const read = readClass(source);
  if (read.kind === 'err') return read;
  return liftModel(read.value, solver);
}

/** Like `lift`, for a class that has been read. */
export async function liftModel(
  model: ClassModel,
  solver: Solver,
): Promise<Result<Outcome, Diagnostic>> {
  const hazard = reachableHazard(model);
  if (hazard !== undefined) return err(hazard);
  const { order } = model;
  const spec = order ? withOrder(model, order.text) : ok({ ...model, sorted: null });
  if (spec.kind === 'err')
    return err(liftMessages.report('LF0004', order?.span, { problem: spec.error }));
  const lifted = await attempt(spec.value, solver);
  if (lifted.kind === 'err') {
    const refused = await explain(model, order !== undefined, lifted.error, solver);
    return ok({ class: model.name, ...refused });
  }
  const { service, ...proof } = lifted.value;
  return map(generated(spec.value, service), (program) => ({
    class: model.name,
    ...proof,
    ...program,
  }));
}

/** Releases a program only after it has answered like the real class. */
function generated(spec: Specification, service: Service): Result<Generated, Diagnostic> {
  const all = [...service.channels].map(([{ name }, channel]) => ({ method: name, channel }));
  const renamed = all.filter(({ method, channel }) => method !== channel);
  const infinite = spec.methods.filter(({ results }) =>
    results.some(({ name }) => name.startsWith('infinity')),
  );
  return map(compareWithClass(spec, service), (tested) => ({
    ...tested,
    infinite: infinite.map(({ name }) => name),
    renamed,
    ir: service.text,
  }));
}

/** A design that fits few samples by accident fails its proof, and gets a second try with more. */
const sampleCounts = [600, 8000];

async function attempt(
  spec: Specification,
  solver: Solver,
): Promise<Result<Lifted & { readonly service: Service }, string>> {
  const mixed = updatesOf(spec).find(answersFromState);
  if (mixed !== undefined) {
    return err(
      `${mixed.name} changes the state, and its outcome depends on the state, so a retry could get another answer. Split it into an update and a query.`,
    );
  }
  let failure = '';
  for (const count of sampleCounts) {
    const design = synthesize(spec, count);
    if (design.kind === 'err') {
      return err(
        `No maximum, minimum or sum over the updates gives the field ${design.error.name.split('.')[1]}.`,
      );
    }
    const emitted = emitReplicated(spec, design.value);
    const proof = await proveLifted(solver, spec, emitted, design.value.couplings);
    if (proof.kind === 'ok') {
      const state = [...emitted.tables.values()].map(({ name, columns }) =>
        signature(name, ...columns),
      );
      return ok({
        verdict: 'lifted',
        order: describeOrder(spec.sorted),
        state,
        ineffective: await ineffectiveUpdates(solver, spec, design.value),
        proved: proof.value,
        service: emitted,
      });
    }
    failure = proof.error;
  }
  return err(`A design fits all sample histories, but ${failure}.`);
}

async function explain(
  model: ClassModel,
  hasOrder: boolean,
  failure: string,
  solver: Solver,
): Promise<Refused> {
  const refuse = (verdict: Refused['verdict'], reason: string, conflict?: Conflict): Refused => ({
    verdict,
    reason,
    example: conflict?.example ?? [],
    orders: [],
  });
  const answers = conflictingAnswers(model);
  if (answers !== undefined) {
    const hint = contestedBound(model)
      ? ''
      : ' If callers do not need the answers, return nothing.';
    return refuse(
      'impossible',
      `${pairOf(answers)} can give answers that fit no sequential order, and no merge can take an answer back.${hint}`,
      answers,
    );
  }
  const pair = nonCommuting(model);
  if (pair === undefined) return refuse('not-found', failure);
  const [a, b] = pair.methods;
  const rankings = a === b ? [] : [`${a} < ${b}`, `${b} < ${a}`];
  let timed: Refused['orders'] = [];
  for (const clock of possibleClocks(model)) {
    const orders = a === b ? [clock] : rankings.map((each) => `${clock}, ${each}`);
    timed = await workingOrders(model, orders, solver);
    if (timed.length > 0) break;
  }
  // A ranking alone is no remedy for a bound: it would let a withdrawal spend a later deposit.
  const bound = timed.length > 0 ? undefined : contestedBound(model);
  if (bound !== undefined) {
    return refuse(
      'impossible',
      `${pairOf(bound)} can exclude each other. A merge must either break the bound or undo an update that has taken effect.`,
      bound,
    );
  }
  const orders = [...timed, ...(await workingOrders(model, rankings, solver))];
  const conflict = `${pairOf(pair)} do not commute`;
  if (hasOrder) return { ...refuse('not-found', failure), orders };
  if (orders.length === 0)
    return refuse('not-found', `${conflict}, and no order that was tried helps. ${failure}`, pair);
  const reason = `${conflict}, so replicas must agree on which comes last.`;
  return { ...refuse('needs-order', reason, pair), orders };
}

function pairOf({ methods: [a, b] }: Conflict): string {
  return a === b ? `Two calls of ${a}` : `Calls of ${a} and ${b}`;
}

/** A parameter may be a timestamp already if its name says so, or if it is compared with the state. */
function possibleClocks(model: ClassModel): ReadonlySet<string> {
  const updates = updatesOf(model);
  const names = updates.flatMap(({ parameters }) => parameters).map(({ name }) => name);
  const clocks = new Set(names.filter((name) => /^ts$|time|stamp|clock/i.test(name)));
  const guards = updates.flatMap(({ writes }) => writes).map(({ guard }) => guard);
  for (const term of guards.flatMap(subterms)) {
    if (term.kind !== 'binary' || !/[<>]/.test(term.operator) || !readsState(term)) continue;
    for (const side of [term.left, term.right]) if (side.kind === 'variable') clocks.add(side.name);
  }
  return clocks.add('time');
}

async function workingOrders(
  model: ClassModel,
  orders: readonly string[],
  solver: Solver,
): Promise<Refused['orders']> {
  const found = [];
  for (const order of orders) {
    const spec = withOrder(model, order);
    if (spec.kind === 'err') continue;
    const lifted = await attempt(spec.value, solver);
    if (lifted.kind === 'err' || lifted.value.ineffective.length > 0) continue;
    const { sorted } = spec.value;
    const untimed = `${sorted?.ranking.at(-1)} comes last, even if it was called earlier`;
    found.push({ order, meaning: sorted?.clock ? describeOrder(sorted) : untimed });
  }
  return found;
}
