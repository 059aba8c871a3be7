/** The plan hash, which peers compare in the handshake and which marks a node's files. */
import { sha256 } from '../../base/digest.ts';
import { int } from '../../language/ir/expression.ts';
import { printProgram } from '../../language/ir/print/program.ts';
import type { Program } from '../../language/ir/program.ts';

/**
 * Returns the SHA-256 hash of what the nodes of a deployment must agree on. It leaves out what only
 * checkers read, and the periods of timers, since no protocol's safety may depend on those. They can
 * therefore change between two starts, or in a rolling restart.
 */
export function planHash(program: Program): string {
  const text = printProgram({
    ...program,
    parameters: [],
    roles: program.roles.map((role) => ({
      ...role,
      timers: role.timers.map((timer) => ({ ...timer, periodMs: int(0) })),
    })),
    invariants: [],
    lemmas: [],
    history: null,
    workload: null,
  });
  // Only the parameters that the remaining text mentions count.
  const words = new Set(text.match(/\w+/g));
  const used = program.parameters.filter(({ name }) => words.has(name));
  return sha256([text, ...used.map(({ name, value }) => `${name} = ${value}`)].join('\n'));
}
