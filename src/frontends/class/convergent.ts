/**
 * Serves a class without coordination, if `lift` can prove that
 * (docs/reference/requirements.md#consistency).
 */

import { err, ok, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { readClass } from '../lift/class/read.ts';
import { withInstancePerKey } from '../lift/keyed.ts';
import { liftModel } from '../lift/lift.ts';
import type { CompiledClass } from './compile.ts';
import { descriptionOf } from './role.ts';
import { findConflict } from './trials.ts';
import { generatedCalls } from './workload.ts';

/**
 * Returns a lattice program with the same requests as the class's role, and what is proved about it. The
 * error says in a few sentences why the class needs a log.
 */
export async function convergentProgram(
  source: Source,
  { exported: { methods }, host }: CompiledClass,
  replicas: number,
  solver: Solver,
): Promise<Result<{ readonly text: string; readonly claim: string }, string>> {
  const refused = (reason: string) =>
    err(
      findConflict(host, generatedCalls(methods)) ??
        `No pair of calls was seen to conflict, but \`lift\` has no proof: ${reason}`,
    );
  const read = readClass(
    source,
    methods.map(({ name }) => name),
  );
  const descriptions = new Map(
    methods.map((each) => {
      const lifted = { defaults: each.defaults };
      return [each.name, JSON.stringify({ ...descriptionOf(each), lifted })];
    }),
  );
  const served = { replicas, descriptions };
  const lifted =
    read.kind === 'ok'
      ? await liftModel(withInstancePerKey({ ...read.value, served }), solver)
      : read;
  if (lifted.kind === 'err') return refused(`${lifted.error.message}.`);
  const outcome = lifted.value;
  if (outcome.verdict !== 'lifted') {
    if (outcome.example.length === 0) return refused(outcome.reason);
    const remedies = outcome.orders.map(
      ({ order }) => `/** @order ${order} */ above the class avoids the log.`,
    );
    return err([outcome.reason, ...remedies.slice(0, 1)].join(' '));
  }
  const claim = `Z3 proved that a replica answers as the class would after the updates that it has seen, ${outcome.order}. Numbers must be integers. The last updates of a crashed replica are missing until it returns.`;
  return ok({ text: outcome.ir, claim });
}
