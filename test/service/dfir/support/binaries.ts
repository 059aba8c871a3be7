/** Builds the DFIR engine of a program, for tests that run on real processes. */

import { wireTopology } from '../../../../src/engine/exec/topology.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { buildSources } from '../../../../src/service/dfir/build.ts';
import { manifestOf } from '../../../../src/service/dfir/manifest.ts';
import { generateSources } from '../../../../src/service/dfir/project.ts';
import type { DeploymentOptions } from '../../../../src/service/runtime/supervisor/deployment-options.ts';
import { engineCache } from '../../../../src/tools/cli/input/dfir-engine.ts';

/** Returns a binary that runs both under a supervisor and on its own. Its flows are not optimized. */
export async function binaryOf(program: Program): Promise<string> {
  const manifest = manifestOf(program, { original: program, steps: [] });
  const sources = generateSources(program, { manifest });
  const built = await buildSources(sources, { cache: engineCache(), isOptimized: false });
  if (built.kind === 'err') throw new Error(JSON.stringify(built.error.diagnostic, null, 2));
  return built.value.binary;
}

/**
 * With `both`, the engines alternate among the members of a role and among the nodes of a member.
 * The first node starts on Node.js, so that the supervisor generates that code too.
 * Each restarted process gets the other engine, and thus resumes a folder that it did not write.
 */
export type Engines = 'node' | 'dfir' | 'both';

/** Returns the options of a deployment that runs on these engines. */
export async function runningOn(
  engines: Engines,
  program: Program,
): Promise<Partial<DeploymentOptions>> {
  if (engines === 'node') return {};
  const binary = await binaryOf(program);
  if (engines === 'dfir') return { binaryOf: () => binary };
  const { domains } = wireTopology(program, {});
  const onDfir = new Set(
    domains.flatMap(({ nodes, member }) => nodes.filter((_, at) => (at + member) % 2 === 1)),
  );
  return {
    binaryOf: (_, { index }) => {
      if (onDfir.delete(index)) return binary;
      onDfir.add(index);
      return null;
    },
  };
}
