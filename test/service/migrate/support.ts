/** Builds plans step by step, and runs them in the simulator from the disks of a migration. */

import { publishedModel } from '../../../cost-models/index.ts';
import { at, defined } from '../../../src/base/assert.ts';
import { FactSet } from '../../../src/engine/exec/fact-set.ts';
import type { ExternalFunctions } from '../../../src/engine/exec/functions.ts';
import { initialState } from '../../../src/engine/exec/node.ts';
import { defaultExecLimits } from '../../../src/engine/exec/node-code.ts';
import { compareFacts, type Fact } from '../../../src/engine/exec/value.ts';
import { defaultDeployOptions, deploy } from '../../../src/engine/sim/deployment.ts';
import type { History } from '../../../src/engine/sim/history.ts';
import { defaultSimulationOptions } from '../../../src/engine/sim/simulate.ts';
import { Simulator } from '../../../src/engine/sim/simulator.ts';
import { type OptimizeOptions, optimize } from '../../../src/index.ts';
import { int } from '../../../src/language/ir/expression.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { roleNamed } from '../../../src/language/ir/schema.ts';
import type { Solver } from '../../../src/proof/smt/solver.ts';
import {
  type Images,
  type Migrated,
  type MigrationOptions,
  migrateState,
} from '../../../src/service/migrate/state.ts';
import type { Lineage } from '../../../src/service/runtime/volume.ts';
import { loadPlan } from '../../../src/tools/api/load.ts';
import { load } from '../../engine/verify/support.ts';
import { ruleNamed, stepsOf } from '../../proof/certify/support/steps.ts';

const clients = 4;

export function asWritten(original: Program): Lineage {
  return { original, program: original, steps: [] };
}

/** Selects the plan of Paxos that splits its proposers and acceptors. */
export const compartmentalized: OptimizeOptions = { model: publishedModel, machinesMax: 18 };

/** Returns the optimizer's plan, as read from its document. Migrations refuse batches and groups. */
export async function optimized(text: string, options: OptimizeOptions = {}): Promise<Lineage> {
  const result = await optimize(
    { name: 'program.ir', text },
    { serviceRules: [], fixed: true, ...options },
  );
  if (result.kind === 'err') throw new Error(result.error[0]?.message);
  const loaded = loadPlan(result.value.document, 'plan.json');
  if (loaded.kind === 'err') throw new Error(loaded.error.diagnostics[0]?.message);
  const { original, program, document } = loaded.value;
  return { original, program, steps: document.trace };
}

/** Returns the plans that one application of a rule makes of a plan. */
export async function plansBy(rule: string, from: Lineage, solver: Solver): Promise<Lineage[]> {
  // The optimizer lets the certificate checker overrule this condition.
  const found = await stepsOf(ruleNamed(rule, 'restored-alike'), from.program, solver);
  // A pass may apply again to its own result.
  const first = found.filter(({ before }) => printProgram(before) === printProgram(from.program));
  return first.map(({ after, witness }) => ({
    original: from.original,
    program: load(printProgram(after)),
    steps: [...from.steps, { rule, summary: '', witness: JSON.parse(JSON.stringify(witness)) }],
  }));
}

/** Gives every role that the plan has partitioned this many partitions. */
export function withPartitions(plan: Lineage, count: number): Lineage {
  const { original, program } = plan;
  const divided = program.roles.filter(
    ({ name, parts }) => parts !== null && (roleNamed(original, name)?.parts ?? null) === null,
  );
  const counts = divided.flatMap(({ parts }) => (parts?.kind === 'parameter' ? parts.name : []));
  const changed: Program = {
    ...program,
    parameters: program.parameters.map((each) =>
      counts.includes(each.name) ? { ...each, definition: int(count), value: count } : each,
    ),
    roles: program.roles.map((role) =>
      divided.includes(role) && role.parts?.kind === 'int' ? { ...role, parts: int(count) } : role,
    ),
  };
  return { ...plan, program: load(printProgram(changed)) };
}

export const migrationOptions: MigrationOptions = {
  functions: {},
  clients,
  limits: defaultExecLimits,
};

/** Migrates in memory, and throws a refusal. */
export function carry(
  from: Lineage,
  images: Images,
  to: Lineage,
  functions: ExternalFunctions = {},
): Migrated {
  const migrated = migrateState(from, images, to, { ...migrationOptions, functions });
  if (migrated.kind === 'err') throw new Error(migrated.error);
  return migrated.value;
}

/** Sorts the facts, so that equal disks compare equal. */
export function canonical(images: Images): Record<string, readonly (readonly Fact[])[]> {
  return Object.fromEntries(
    [...images].map(([node, image]) => [node, image.map((facts) => facts.toSorted(compareFacts))]),
  );
}

export interface RunOptions {
  readonly seed: number;
  readonly commands: number;
  /** The commands of earlier runs. Their ids are not used again. */
  readonly earlier?: number;
  readonly images?: Images;
  readonly functions?: ExternalFunctions;
}

/** A simulated deployment that can be killed after any event. */
export class Run {
  readonly simulator: Simulator;
  readonly #options: RunOptions;

  constructor({ program }: Lineage, options: RunOptions) {
    const { seed, commands, earlier = 0, images = new Map(), functions = {} } = options;
    const deployment = deploy(program, { ...defaultDeployOptions, clients, functions });
    this.#options = options;
    this.simulator = new Simulator(
      deployment,
      {
        ...defaultSimulationOptions,
        seed,
        clients,
        commands: earlier + commands,
        batchUs: 500,
        traceMax: 0,
      },
      { onTick: () => undefined, onSend: () => undefined },
    );
    for (const { index, name, code, member } of deployment.processes) {
      const image: readonly (readonly Fact[])[] | undefined = images.get(name);
      if (image === undefined) continue;
      const disk = code.durable.map(({ slot }, relation) =>
        FactSet.of(at(image, relation), code.merging[slot] ?? null),
      );
      const crashed = { ...initialState(code, member), disk, phase: 'running' } as const;
      this.simulator.cluster.restartProcess(index, crashed, 'kept');
    }
    for (let id = 0; id < earlier; id++) this.simulator.clients.issue(0, 0);
    this.simulator.start();
  }

  /** Processes one event. Returns false once all commands are answered, or none is any more. */
  step(): boolean {
    const { simulator } = this;
    if (simulator.fault !== null) throw new Error(simulator.fault.message);
    const isDone = this.answered === this.#options.commands && simulator.isQuiescent;
    return !isDone && simulator.idleUs < 5_000_000 && simulator.advance();
  }

  /** Runs until a disk changes or a command is answered. Returns false if neither happens. */
  toNextWrite(): boolean {
    const mark = (): string => JSON.stringify([this.answered, ...this.images]);
    const before = mark();
    while (mark() === before) if (!this.step()) return false;
    return true;
  }

  /** Runs until this many commands are answered, or to the end. */
  until(answers: number = Number.POSITIVE_INFINITY): this {
    while (this.answered < answers && this.step());
    return this;
  }

  get answered(): number {
    return this.simulator.clients.answered;
  }

  get history(): History {
    return this.simulator.clients.history.slice(this.#options.earlier ?? 0);
  }

  /** The disks that killing all processes would leave now. */
  get images(): Images {
    const { cluster } = this.simulator;
    const durable = cluster.deployment.processes.filter(({ code }) => code.durable.length > 0);
    return new Map(
      durable.map(({ index, name }) => {
        const { disk } = cluster.machine(index).save();
        return [name, disk.map((facts) => facts.values())];
      }),
    );
  }
}

/** Returns the facts of a durable relation at a node of the original. */
export function factsOf(
  original: Program,
  images: Images,
  node: string,
  relation: string,
): readonly Fact[] {
  const role = defined(roleNamed(original, at(node.split(/[:/]/), 0)), 'the node has a role');
  const index = role.relations.filter((each) => each.durable).findIndex((r) => r.name === relation);
  return at(defined(images.get(node), 'the node has a disk'), index).toSorted(compareFacts);
}
