/**
 * Certifies one rewrite step by translation validation (Pnueli, Siegel and Singerman, 1998): given
 * the programs before and after the step and an untrusted witness, Z3 proves the conditions of a
 * forward simulation (ADR 19, docs/explanations/correctness.md#certificates).
 */

import { match } from 'ts-pattern';
import { InvariantError } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import type { Program } from '../../language/ir/program.ts';
import { baseRole } from '../../language/ir/schema.ts';
import type { Solver } from '../smt/solver.ts';
import { carriedKey, flushed } from './carried-key.ts';
import { withInheritedDependencies } from './dependencies.ts';
import { relay, tail } from './forwarding.ts';
import { checkFrame } from './frame.ts';
import { InferredPremises } from './inferred.ts';
import { lagging } from './lagging.ts';
import { numbered } from './numbered.ts';
import { ownMessagesStay } from './own-messages.ts';
import { partition } from './partition.ts';
import { split } from './product.ts';
import { Mismatch, NotCovered, Proof, type StepCertificate, withoutChecks } from './proof.ts';
import { protocol } from './protocol/argument.ts';
import { replicated } from './replication.ts';
import type { Accounted, Step } from './rewrite.ts';
import { slowPath } from './slow-path.ts';
import { deadCode, triggered } from './spelling.ts';
import type { Witness } from './witness.ts';

/** Decides whether `after` refines `before`. Never throws because of a wrong witness. */
export function certifyStep(
  before: Program,
  after: Program,
  witness: Witness,
  solver: Solver,
  signal?: AbortSignal,
): Promise<StepCertificate> {
  return certify({ before, after, witness }, solver, signal);
}

/** Like `certifyStep`, for the partitioning of a sequential role into the groups of a design. */
export function certifyGroups(
  step: Pick<Step, 'before' | 'after' | 'witness'>,
  solver: Solver,
  signal?: AbortSignal,
): Promise<StepCertificate> {
  return certify({ ...step, isOfDesign: true }, solver, signal);
}

async function certify(
  claimed: Omit<Step, 'proof' | 'inferred'>,
  solver: Solver,
  signal?: AbortSignal,
): Promise<StepCertificate> {
  const { before, after, witness } = claimed;
  const proof = new Proof();
  const original = withMemberIds(before);
  const plan = withMemberIds(withInheritedDependencies(before, after));
  try {
    const premises = witness.inferred && new InferredPremises(original, witness.inferred);
    const inferred: Step['inferred'] = (tick) => premises?.about(tick) ?? [];
    const step: Step = { ...claimed, before: original, after: plan, proof, inferred };
    checkFrame(step, argue(step));
    return await proof.discharge(witness.argument.kind, solver, signal);
  } catch (error) {
    if (error instanceof Mismatch) return withoutChecks('failed', error.message);
    if (error instanceof NotCovered) return withoutChecks('uncertified', error.message);
    // The witness names columns or relations that do not fit the programs.
    if (error instanceof InvariantError) {
      return withoutChecks('failed', `the witness does not fit the programs (${error.message})`);
    }
    throw error;
  }
}

/** Gives each type of ids one name. The name of a component denotes the ids of its member. */
const withMemberIds = memoized(
  (program: Program): Program =>
    JSON.parse(
      JSON.stringify(program, (_, value) =>
        value?.kind === 'id' ? { ...value, role: baseRole(program, value.role) } : value,
      ),
    ),
);

function argue(step: Step): Accounted {
  const { subject, argument } = step.witness;
  if (subject !== null && argument.kind !== 'none') ownMessagesStay(step);
  return match(argument)
    .with({ kind: 'none' }, () => {
      throw new NotCovered('the certificate checker has no argument for this rule');
    })
    .with({ kind: 'design' }, () => {
      throw new Mismatch('a design needs the text of the original');
    })
    .with({ kind: 'equivalent' }, () => ({ roles: [], channels: [] }))
    .with({ kind: 'dead-code' }, (names) => deadCode(step, names))
    .with({ kind: 'triggered' }, (names) => triggered(step, names))
    .with({ kind: 'flushed' }, (names) => flushed(step, names))
    .with({ kind: 'carried-key' }, (names) => carriedKey(step, names))
    .with({ kind: 'split' }, () => split(step))
    .with({ kind: 'partition' }, (names) => partition(step, names))
    .with({ kind: 'protocol' }, (witness) => protocol(step, witness))
    .with({ kind: 'numbered' }, (names) => numbered(step, names))
    .with({ kind: 'relay' }, () => relay(step))
    .with({ kind: 'tail' }, () => tail(step))
    .with({ kind: 'lagging' }, () => lagging(step))
    .with({ kind: 'slow-path' }, (names) => slowPath(step, names))
    .with({ kind: 'replicated' }, (names) => replicated(step, names))
    .exhaustive();
}
