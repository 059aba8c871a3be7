/**
 * Applies `--consistency` to the text of an `.ir` program
 * (docs/reference/requirements.md#consistency).
 */

import { reachable } from '../../../base/graph.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { staticVerdicts } from '../../../language/analysis/consistency/verdicts.ts';
import { derivedFrom, namesReadBy } from '../../../language/ir/clause.ts';
import type { Program } from '../../../language/ir/program.ts';
import { isReplicated, roleNamed } from '../../../language/ir/schema.ts';
import { machinesOf } from '../../../language/ir/size.ts';
import { isStale, storesOf } from '../../../language/ir/stale.ts';
import { applyReplacements } from '../../../language/plan/changes.ts';
import { type Checked, loadProgram } from '../../../language/syntax/load.ts';
import { staleFlags } from '../../../optimizer/advice/edits.ts';
import { type Failure, unmet } from '../failure.ts';
import type { InputText } from './files.ts';

/** `text` is linked. If it has errors, the command will report them. */
export function withConsistency(
  text: InputText,
  level: 'linearizable' | 'convergent',
  set: Readonly<Record<string, number>>,
): Result<InputText, Failure> {
  const loaded = loadProgram(text.source, { set });
  if (loaded.kind === 'err') return ok(text);
  const { written } = loaded.value;
  if (machinesOf(written) === 1) {
    if (level === 'convergent') return ok({ ...text, ...withStaleReads(loaded.value) });
    return ok({
      ...text,
      guarantee: `linearizable: the plan behaves like one process, and no read is stale${repetitionText(written)}`,
    });
  }
  const weak = staticVerdicts(written).find(({ consistency }) => consistency === 'convergent');
  if (weak === undefined) {
    return ok({
      ...text,
      guarantee: `that of the protocol as written, which is not shown to be ${level}`,
    });
  }
  if (level === 'convergent')
    return ok({ ...text, guarantee: `\`${weak.channel}\` is convergent as written` });
  const help = 'relax to `--consistency convergent`, or write one role and pass `--tolerate 1`';
  return err(
    unmet(`no plan is known to be linearizable: \`${weak.channel}\` is only convergent`, help),
  );
}

function withStaleReads(checked: Checked): Pick<InputText, 'source' | 'guarantee'> {
  const { written, program, source } = checked;
  const stores = storesOf(written);
  const reads = stores
    .filter(({ obstacle }) => obstacle === null)
    .flatMap((store) => store.reads)
    .filter(({ to }) => roleNamed(written, to)?.external);
  if (reads.length === 0 || program !== written) {
    const expanded = 'lattice replicas of a role fail together, and have no sessions';
    const cause = reads.length > 0 ? expanded : (stores[0]?.obstacle ?? 'no reply reads state');
    const hasLog = isReplicated(written);
    return {
      source,
      guarantee: `linearizable${hasLog ? ', with a log' : ''}: ${cause}${repetitionText(written)}`,
    };
  }
  const strict = reads.filter((each) => !isStale(each)).map(({ name }) => name);
  const text = applyReplacements(source.text, staleFlags(checked, strict));
  const names = reads.map(({ name }) => `\`${name}\``).join(' and ');
  return {
    source: { ...source, text },
    guarantee: `convergent: ${names} may miss recent writes`,
  };
}

/** A write that arrives twice executes twice, even on one process. */
function repetitionText(program: Program): string {
  const repeated = storesOf(program).flatMap(({ clauses, inputs }) => {
    const readByWrites = clauses.filter(({ kind }) => kind === 'next').flatMap(namesReadBy);
    return inputs.filter(({ name, flags }) => {
      const affected = reachable([name], (each) => derivedFrom(clauses, each));
      return flags.duplicating && !flags.once && readByWrites.some((each) => affected.has(each));
    });
  });
  if (repeated.length === 0) return '';
  const names = repeated.map(({ name }) => `\`${name}\``).join(' or ');
  return `. But a retry of ${names} counts as a new request, unless you declare it \`once\``;
}
