/**
 * Checks that decoding a command gives exactly the message that was encoded. The decoders are
 * evaluated on a symbolic message, so no solver is needed.
 */

import { canonicalJson } from '../../../base/digest.ts';
import { evaluateConstant } from '../../../language/ir/constant.ts';
import {
  type Expression,
  mapSubexpressions,
  subexpressions,
  substitute,
} from '../../../language/ir/expression.ts';
import { LIST } from '../../../language/ir/notation.ts';
import { keyColumn } from '../../../language/ir/partition-key.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import type { Channel } from '../../../language/ir/program.ts';
import type { Encoding } from '../../../language/replication/layers.ts';
import { demand } from '../proof.ts';

/** `encoding` belongs to the channel, and is one of `all`. */
export function checkEncoding(
  { name, columns }: Channel,
  encoding: Encoding,
  all: readonly Encoding[],
): void {
  const { command } = encoding;
  const shown = `the command \`${printExpression(command)}\` of \`${name}\``;
  demand(isConstruction(command), `${shown} may be undefined`);
  const on = (of: Expression): Expression => reduced(substitute(of, new Map([['x', command]])));
  for (const other of all) {
    const holds = evaluateConstant(on(other.test), new Map());
    const isRight = holds.kind === 'ok' && holds.value === (other === encoding);
    demand(isRight, `\`${other.relation}\` has the wrong test for ${shown}`);
  }
  const message = [...columns.keys()].map(keyColumn);
  const isSame = canonicalJson(encoding.columns.map(on)) === canonicalJson(message);
  demand(isSame, `\`${encoding.relation}\` does not get the message back from ${shown}`);
}

function isConstruction(of: Expression): boolean {
  if (of.kind === 'tuple' || isList(of)) return subexpressions(of).every(isConstruction);
  return ['variable', 'int', 'bool', 'string'].includes(of.kind);
}

function isList(of: Expression): boolean {
  return of.kind === 'call' && of.function === LIST;
}

/** Rewrites `(a, b).0` and `single([a])` to `a`. */
function reduced(whole: Expression): Expression {
  const of = mapSubexpressions(whole, reduced);
  if (of.kind === 'component' && of.of.kind === 'tuple') return of.of.items[of.index] ?? of;
  const [list] = of.kind === 'call' && of.function === 'single' ? of.args : [];
  const [only, second] = list !== undefined && isList(list) ? subexpressions(list) : [];
  return only !== undefined && second === undefined ? only : of;
}
