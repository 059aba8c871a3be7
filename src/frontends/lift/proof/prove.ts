/**
 * Proves that a generated program answers as its class would for the updates that it has seen. The
 * proof is an induction on the sorted history. The couplings are only its invariant, so a
 * wrong one cannot make a wrong program pass.
 */

import { err, ok, type Result } from '../../../base/result.ts';
import { and, not, or } from '../../../proof/smt/build.ts';
import type { Formula } from '../../../proof/smt/formula.ts';
import { type Obligation, obligation } from '../../../proof/smt/obligation.ts';
import type { Solver } from '../../../proof/smt/solver.ts';
import { describeVerdict } from '../../../proof/smt/verdict.ts';
import type { Design, Summary } from '../design.ts';
import type { Replicated } from '../emit/replicated.ts';
import { cellNamed, updatesOf } from '../model.ts';
import type { Specification } from '../order.ts';
import { call, constantOf, ite, nth, TRUE, tuple, whenDefined } from '../term.ts';
import { type Element, equal, join, only, type Reads, sameElement } from './encode.ts';
import { keyBindings, type SymbolicCall, SymbolicHistory } from './history.ts';
import { type Implementation, readBack } from './read-back.ts';

/** Returns the titles of the proved obligations. The error describes the first one that fails. */
export async function proveLifted(
  solver: Solver,
  spec: Specification,
  emitted: Replicated,
  couplings: Design['couplings'],
): Promise<Result<readonly string[], string>> {
  const read = readBack(emitted);
  if (read.kind === 'err') return read;
  const stray = read.value.summaries
    .flatMap(({ deltas }) => deltas)
    .find(({ method }) => !updatesOf(spec).some(({ name }) => name === method));
  if (stray !== undefined) return err(`the query ${stray.method} changes the state`);
  const all = obligations(spec, read.value, couplings);
  const verdicts = await solver.checkMany(all);
  const failed = verdicts.findIndex(({ kind }) => kind !== 'proved');
  if (failed < 0) return ok(all.map(({ title }) => title));
  return err(`"${nth(all, failed).title}" is ${describeVerdict(nth(verdicts, failed))}`);
}

/** Names the updates that provably change nothing at their place in the order. `design` is proved. */
export async function ineffectiveUpdates(
  solver: Solver,
  spec: Specification,
  design: Design,
): Promise<readonly string[]> {
  const updates = updatesOf(spec);
  const claims = updates.map((method) =>
    claimAbout(spec, design, `${method.name} has no effect`, (history) => {
      const next = history.anyCall(method);
      const unchanged = [...design.couplings].map(([cell, { value }]) => {
        const keys = cellNamed(spec, cell).keys.map((type) => history.any(type));
        const valueIn = (reads: Reads) => history.encode(value, keyBindings(keys), reads);
        return equal(valueIn(history.current), valueIn(history.after(next)));
      });
      return [and(unchanged), next];
    }),
  );
  const verdicts = await solver.checkMany(claims);
  return updates.filter((_, at) => nth(verdicts, at).kind === 'proved').map(({ name }) => name);
}

/** States a goal about a history, and the update that follows it, if any. */
type Statement = (history: SymbolicHistory) => [goal: Formula, next?: SymbolicCall];

function claimAbout(
  spec: Specification,
  design: Design,
  title: string,
  state: Statement,
): Obligation {
  const history = new SymbolicHistory(spec, design);
  const [goal, next] = state(history);
  const hypotheses = [
    { name: 'history', text: 'the induction hypothesis', formula: history.hypothesis(next) },
  ];
  return obligation({ rule: 'lift', lemma: 'simulation', title, hypotheses, goal, show: [] });
}

function obligations(
  spec: Specification,
  { summaries, replies, members }: Implementation,
  couplings: Design['couplings'],
): readonly Obligation[] {
  const claims: Obligation[] = [];
  const claim = (title: string, state: Statement): void => {
    claims.push(claimAbout(spec, { summaries, couplings }, title, state));
  };
  const anyKeys = (history: SymbolicHistory, cell: string) =>
    cellNamed(spec, cell).keys.map((type) => history.any(type));

  for (const summary of summaries) {
    const title = `merging two replicas of ${summary.name} unites their updates`;
    claim(title, (history) => [mergeLaws(history, summary)]);
  }
  for (const cell of couplings.keys()) {
    claim(`the lattices determine ${cell} at the start`, (history) => [
      history.coupled(cell, anyKeys(history, cell), history.initial),
    ]);
    for (const method of updatesOf(spec)) {
      claim(`the lattices determine ${cell} after ${method.name}`, (history) => {
        const next = history.anyCall(method);
        return [history.coupled(cell, anyKeys(history, cell), history.after(next)), next];
      });
    }
  }
  for (const [{ name, counts = '' }, isCounted] of members) {
    claim(`${name} counts the same entries`, (history) => {
      const keys = anyKeys(history, counts);
      const inClass = history.current(counts, keys);
      const inProgram = history.encode(isCounted, keyBindings(keys), history.current);
      const isDefined = history.encode(whenDefined(isCounted), keyBindings(keys), history.current);
      return [and([only(isDefined), equal(inClass, inProgram)])];
    });
  }
  for (const [method, columns] of replies) {
    if (method.results.length === 0) continue;
    claim(`${method.name} answers as the class does`, (history) => {
      const { args } = history.anyCall(method);
      const expected = method.results.map(({ term }) =>
        history.encode(term, args, history.current),
      );
      const actual = columns.map((term) => history.encode(term, args, history.current));
      return [equal(expected, actual)];
    });
  }
  for (const [method, columns] of replies) {
    const deltas = summaries.flatMap(({ deltas }) => deltas);
    const heads = deltas
      .filter((delta) => delta.method === method.name)
      .map(({ guard, keys, value }) => ite(guard, call('fact', ...keys, value), TRUE));
    const isDefined = whenDefined(tuple([...heads, ...columns]));
    if (constantOf(isDefined) === true) continue;
    claim(`the clauses of ${method.name} never divide by zero`, (history) => [
      only(history.encode(isDefined, history.anyCall(method).args, history.current)),
    ]);
  }
  for (const method of spec.methods) {
    if (method.hazards.length === 0) continue;
    claim(`${method.name} computes only with defined, finite values`, (history) => {
      const { args } = history.anyCall(method);
      const hazards = method.hazards.map(({ when }) => history.encode(when, args, history.current));
      return [not(or(hazards.map(only)))];
    });
  }
  return claims;
}

/**
 * The induction for L(A) ⊔ L(B) = L(A ∪ B), where L joins the deltas of a set of updates: a further
 * delta reaches one replica, the other, or both. The merge also selects one of its operands, which
 * is why each entry has a witness.
 */
function mergeLaws(history: SymbolicHistory, summary: Summary): Formula {
  const a = history.anyElement(summary);
  const b = history.anyElement(summary);
  const delta = history.anyElement(summary);
  const merge = (x: Element, y: Element): Element => join(summary, x, y);
  const united = merge(merge(a, b), delta);
  return and([
    sameElement(merge(a, b), merge(b, a)),
    sameElement(merge(merge(a, delta), b), united),
    sameElement(merge(a, merge(b, delta)), united),
    sameElement(merge(merge(a, delta), merge(b, delta)), united),
    or([sameElement(merge(a, b), a), sameElement(merge(a, b), b)]),
  ]);
}
