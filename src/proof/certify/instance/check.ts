/**
 * Checks that the text of a plan is the user's program inside instances of the templates
 * (docs/explanations/arguments.md#instances).
 *
 * The checker builds that program itself, and compares. The expander's witness supplies names, and
 * the choices that are checked here. A wrong witness can only fail the check, or add a trusted
 * layer.
 */

import { InvariantError } from '../../../base/assert.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type Design, designOf } from '../../../language/ir/design.ts';
import type { Program } from '../../../language/ir/program.ts';
import { roleNamed } from '../../../language/ir/schema.ts';
import type { Layer } from '../../../language/replication/layers.ts';
import type { Checked } from '../../../language/syntax/load.ts';
import { demand, type Instances, Mismatch } from '../proof.ts';
import { Assembly } from './assembly.ts';
import { addService } from './replica.ts';
import { addGroups, addPartitions } from './routing.ts';
import { addSessions } from './sessions.ts';
import { compareWithEmitted } from './simplify.ts';

/**
 * Returns what the text consists of, or why it is no instance. `witness` is `layersOf` the
 * expansion.
 */
export function checkInstances(
  original: Pick<Checked, 'written' | 'library'>,
  emitted: Program,
  design: Design,
  witness: readonly Layer[],
): Result<Instances, string> {
  const assembly = new Assembly(original.written, original.library, witness, emitted);
  try {
    assemble(assembly, design);
    compareWithEmitted(assembly);
  } catch (thrown) {
    if (thrown instanceof Mismatch || thrown instanceof InvariantError) return err(thrown.message);
    throw thrown;
  }
  const { templates, logs, trusted } = assembly;
  return ok({ templates: [...templates], logs: [...logs], trusted: [...trusted] });
}

function assemble(assembly: Assembly, design: Design): void {
  const { roles } = assembly.written;
  const keysOf = (role: string) => designOf(design, role)?.keys ?? {};
  const hasGroups = (role: string): boolean => designOf(design, role)?.hasGroups === true;
  const families = new Map<string, readonly string[]>();
  for (const { name } of roles.filter(({ log }) => log === undefined)) {
    addSessions(assembly, name, hasGroups(name));
    if (!hasGroups(name)) continue;
    // A role without a log gets groups if it has buckets, and otherwise partitions.
    if (roleNamed(assembly.emitted, name)?.groups === undefined)
      addPartitions(assembly, name, keysOf(name));
    else families.set(name, [name]);
  }
  for (const role of roles.filter(({ log }) => log !== undefined)) {
    const family = addService(assembly, role, designOf(design, role.name));
    if (hasGroups(role.name)) families.set(role.name, family);
  }
  for (const [role, family] of families) addGroups(assembly, role, family, keysOf(role));
  assembly.applyTrustedLayers();
  const hasLogs = [...families.keys()].every((role) => roleNamed(assembly.written, role)?.log);
  demand(hasLogs || assembly.trusted.has('moves without a log'), 'groups need a log or buckets');
}
