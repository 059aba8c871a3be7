/** `optimize lift FILE.ts`: turns a sequential class into a replicated lattice program. */

import { counted } from '../../../base/counted.ts';
import { jsonText } from '../../../base/json-document.ts';
import { lift, type Outcome } from '../../../frontends/lift/lift.ts';
import { withSolver } from '../../api/with-solver.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { type Failure, reportFailure, sourceError } from '../failure.ts';
import { checkWritable, readText, writeAtomically } from '../input/files.ts';
import { labelled, wrap } from '../terminal/layout.ts';

export interface LiftFlags {
  readonly out?: string;
  readonly json: boolean;
}

const verdicts: Readonly<Record<Outcome['verdict'], readonly [ExitStatus, string]>> = {
  lifted: [EXIT.yes, 'lifted to lattices, and proved for histories of any length'],
  'needs-order': [EXIT.no, 'needs an order for concurrent updates'],
  impossible: [EXIT.no, 'impossible without coordination'],
  'not-found': [EXIT.unknown, 'no lattice was found, although one may exist'],
};

export async function liftCommand(
  { terminal }: Context,
  file: string,
  flags: LiftFlags,
): Promise<ExitStatus> {
  const fail = (failure: Failure): ExitStatus => reportFailure(terminal, failure, flags.json);
  const input = await readText(file);
  if (input.kind === 'err') return fail(input.error);
  const writable = flags.out === undefined ? undefined : checkWritable(flags.out, file);
  if (writable?.kind === 'err') return fail(writable.error);
  const { source } = input.value;
  const result = await withSolver((solver) => lift(source, solver));
  if (result.kind === 'err') return fail(sourceError([result.error], source));
  const outcome = result.value;
  if ('ir' in outcome && flags.out !== undefined) {
    const written = writeAtomically(flags.out, outcome.ir);
    if (written.kind === 'err') return fail(written.error);
  }
  const [status, verdict] = verdicts[outcome.verdict];
  if (flags.json) {
    terminal.out.write(jsonText({ schema: 'compart/lift@1', ...outcome }));
    return status;
  }
  // As in `import`, the program goes to stdout unless it has a file.
  const printsProgram = 'ir' in outcome && flags.out === undefined;
  if (printsProgram) terminal.out.write(outcome.ir);
  const { write, columns } = printsProgram ? terminal.err : terminal.out;
  const lines = [...wrap(`${outcome.class}: ${verdict}`, columns, 2)];
  for (const [label, texts] of Object.entries(details(outcome, file, flags.out))) {
    lines.push(
      ...texts.flatMap((text, at) => labelled(at === 0 ? `  ${label}` : '', text, columns, 11)),
    );
  }
  write(`${lines.join('\n')}\n`);
  return status;
}

/** Returns the paragraphs of the report, keyed by the labels that are printed beside them. */
function details(
  outcome: Outcome,
  file: string,
  out: string | undefined,
): Readonly<Record<string, readonly string[]>> {
  if (outcome.verdict !== 'lifted') {
    const { reason, example, orders } = outcome;
    const Orders = orders.map(({ order, meaning }) => `"${order}": ${meaning}`);
    return { Why: [reason], Example: example, Orders, Next: adviceFor(file, orders[0]?.order) };
  }
  return {
    Claim: [
      `A replica answers as the class would after the updates that it has seen, ${outcome.order}.`,
    ],
    State: outcome.state,
    Proof: [
      `Z3 proved all ${counted(outcome.proved.length, 'obligation')}, for integers of magnitude below 2^53 - 1`,
    ],
    Test: [
      `${counted(outcome.tested, 'random call')} got the same answers from the program and the class`,
    ],
    Renamed: outcome.renamed.map(
      ({ method, channel }) =>
        `${method} has the channels ${channel} and ${channel}Reply, to avoid a name clash`,
    ),
    Warning: [
      ...outcome.infinite.map(
        (name) =>
          `${name} may return Infinity or -Infinity, so callers must test its reply's infinity column`,
      ),
      ...outcome.ineffective.map((name) => `${name} never has an effect in this order`),
    ],
    Next: [
      out === undefined ? 'add --out FILE to save the program' : `optimize sim ${out} --faults all`,
    ],
  };
}

/** Suggests an order for a class that was not lifted, or a log if no order helps. */
function adviceFor(file: string, order: string | undefined): readonly string[] {
  if (order !== undefined) {
    return [`Write /** @order ${order} */ above the class, and lift it again.`];
  }
  return [
    'Replicate the class with a log instead:',
    `optimize run ${file === '-' ? 'FILE.ts' : file} --tolerate 1`,
  ];
}
