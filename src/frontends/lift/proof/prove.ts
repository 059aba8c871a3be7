/**
 * Proves that a generated program answers as its class would for the updates that it has seen. The
 * proof is an induction on the sorted history (ADR 43). The couplings are only its invariant, so a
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
import { cellNamed, type Method, updatesOf } from '../model.ts';
import type { Specification } from '../order.ts';
import { nth } from '../term.ts';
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
  const verdicts = await solver.checkMany(
    updates.map((method) =>
      claimAbout(spec, design, `${method.name} has no effect`, (history) => {
        const next = history.anyCall(method);
        const unchanged = [...design.couplings].map(([cell, { value }]) => {
          const keys = cellNamed(spec, cell).keys.map((type) => history.any(type));
          const at = (reads: Reads) => history.encode(value, keyBindings(keys), reads);
          return equal(at(history.current), at(history.after(next)));
        });
        return [and(unchanged), next];
      }),
    ),
  );
  return updates.filter((_, at) => nth(verdicts, at).kind === 'proved').map(({ name }) => name);
}

/** States a goal about a history, and the update that follows it, if any. */
type Statement = (history: SymbolicHistory) => [Formula, SymbolicCall?];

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
  const claim = (title: string, state: Statement): Obligation =>
    claimAbout(spec, { summaries, couplings }, title, state);
  const anyKeys = (history: SymbolicHistory, cell: string) =>
    cellNamed(spec, cell).keys.map((type) => history.any(type));
  const staysInSubset = (method: Method): Obligation =>
    claim(`${method.name} computes only with defined, finite values`, (history) => {
      const { args } = history.anyCall(method);
      return [
        not(
          or(method.hazards.map(({ when }) => only(history.encode(when, args, history.current)))),
        ),
      ];
    });
  return [
    ...summaries.map((summary) =>
      claim(`merging two replicas of ${summary.name} unites their updates`, (history) => [
        mergeLaws(history, summary),
      ]),
    ),
    ...[...couplings.keys()].flatMap((cell) => [
      claim(`the lattices determine ${cell} at the start`, (history) => [
        history.coupled(cell, anyKeys(history, cell), history.initial),
      ]),
      ...updatesOf(spec).map((method) =>
        claim(`the lattices determine ${cell} after ${method.name}`, (history) => {
          const next = history.anyCall(method);
          return [history.coupled(cell, anyKeys(history, cell), history.after(next)), next];
        }),
      ),
    ]),
    ...[...members].map(([{ name, counts = '' }, isCounted]) =>
      claim(`${name} counts the same entries`, (history) => {
        const keys = anyKeys(history, counts);
        return [
          equal(
            history.current(counts, keys),
            history.encode(isCounted, keyBindings(keys), history.current),
          ),
        ];
      }),
    ),
    ...[...replies]
      .filter(([{ results }]) => results.length > 0)
      .map(([method, columns]) =>
        claim(`${method.name} answers as the class does`, (history) => {
          const { args } = history.anyCall(method);
          const expected = method.results.map(({ term }) =>
            history.encode(term, args, history.current),
          );
          return [
            equal(
              expected,
              columns.map((term) => history.encode(term, args, history.current)),
            ),
          ];
        }),
      ),
    ...spec.methods.filter(({ hazards }) => hazards.length > 0).map(staysInSubset),
  ];
}

/**
 * The induction for L(A) ⊔ L(B) = L(A ∪ B), where L joins the deltas of a set of updates: a further
 * delta reaches one replica, the other, or both. The merge also selects one of its operands, which
 * is why each entry has a witness.
 */
function mergeLaws(history: SymbolicHistory, summary: Summary): Formula {
  const [a, b, delta] = [
    history.anyElement(summary),
    history.anyElement(summary),
    history.anyElement(summary),
  ];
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
