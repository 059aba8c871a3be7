/** Decides whether the crash of one process must restart its whole member. */
import type { Program } from '../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../language/ir/schema.ts';
import { processesPerMember } from '../../language/ir/size.ts';
import type { NodeCode } from './node-code.ts';

/**
 * Returns true if a process may restart without the rest of its member
 * (docs/explanations/arguments.md#real-crashes). It must have no volatile state. If its member has
 * other processes, it must have no disk either, and whatever it loses must amount to a loss on a
 * lossy channel.
 */
export function restartsAlone(program: Program, code: NodeCode): boolean {
  const durable = new Set(code.durable.map(({ slot }) => slot));
  const isVolatile =
    code.heldCount > 0 ||
    code.sites.length > 0 ||
    [...code.initial.map(({ slot }) => slot), ...code.carried].some((slot) => !durable.has(slot));
  if (isVolatile) return false;
  if (processesPerMember(program, code.role) === 1) return true;
  return durable.size === 0 && losesOnlyLossy(program, code.role);
}

/** Checks that the role sends only on lossy channels, or relays lossy messages one for one. */
function losesOnlyLossy(program: Program, role: string): boolean {
  const isLossy = (name: string): boolean => channelNamed(program, name)?.flags.lossy === true;
  const clauses = roleNamed(program, role)?.clauses ?? [];
  if (clauses.every(({ kind, head }) => kind !== 'send' || isLossy(head.relation))) return true;
  // In a relay, each clause sends what it receives on a lossy channel that no other clause reads.
  const relayed = new Set<string>();
  for (const { kind, body } of clauses) {
    const [input] = body;
    if (kind !== 'send' || body.length > 1 || input?.kind !== 'atom') return false;
    if (!isLossy(input.atom.relation)) return false;
    relayed.add(input.atom.relation);
  }
  return relayed.size === clauses.length;
}
