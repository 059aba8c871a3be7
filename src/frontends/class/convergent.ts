/** Serves a class without coordination, if `lift` can prove that (docs/requirements.md#consistency). */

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
  const lifted =
    read.kind === 'ok' ? await liftModel(withInstancePerKey(read.value), solver) : read;
  if (lifted.kind === 'err') return refused(`${lifted.error.message}.`);
  const outcome = lifted.value;
  if (outcome.verdict !== 'lifted') {
    if (outcome.example.length === 0) return refused(outcome.reason);
    const remedies = outcome.orders.map(
      ({ order }) => `/** @order ${order} */ above the class avoids the log.`,
    );
    return err([outcome.reason, ...remedies.slice(0, 1)].join(' '));
  }
  let text = outcome.ir.replace(/^param replicas = .*/m, `param replicas = ${replicas}`);
  for (const method of methods) {
    const channel =
      outcome.renamed.find((each) => each.method === method.name)?.channel ?? method.name;
    const description = JSON.stringify({
      ...descriptionOf(method),
      lifted: { defaults: method.defaults },
    });
    const declaration = new RegExp(`^channel ${channel}\\(.*?key \\(c, req\\)`, 'ms');
    text = text.replace(
      declaration,
      (found) => `${found}\n  method ${JSON.stringify(description)}`,
    );
  }
  const claim = `Z3 proved that a replica answers as the class would after the updates that it has seen, ${outcome.order}. Numbers must be integers, and only a linearizable plan partitions the keys. The last updates of a crashed replica are missing until it returns.`;
  return ok({ text, claim });
}
