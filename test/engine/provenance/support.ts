/**
 * An independent check of explanations. It watches the machines of the run itself, where
 * `src/engine/provenance` replays them, and it repeats each clause with the naive reference evaluator.
 */

import assert from 'node:assert/strict';
import { at, defined } from '../../../src/base/assert.ts';
import { stronglyConnected } from '../../../src/base/graph.ts';
import { memberCount } from '../../../src/engine/exec/topology.ts';
import { type Fact, keyOfFact, printValue } from '../../../src/engine/exec/value.ts';
import { isObstacle, type Step } from '../../../src/engine/provenance/explanation.ts';
import type { Process } from '../../../src/engine/sim/deployment.ts';
import {
  type Checked,
  type ExplainedRun,
  type Explanation,
  explain,
  type Result,
  type SimulateOptions,
} from '../../../src/index.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { roleNamed } from '../../../src/language/ir/schema.ts';
import { NaiveNode } from '../exec/support/naive-node.ts';

export function valueIn<T>(result: Result<T, readonly { message: string }[]>): T {
  if (result.kind === 'ok') return result.value;
  throw new Error(result.error.map(({ message }) => message).join('\n'));
}

type Snapshot = ReadonlyMap<string, readonly Fact[]>;

export interface Watched extends ExplainedRun {
  readonly program: Program;
  readonly nodes: ReadonlyMap<
    string,
    { readonly process: Process; readonly ticks: readonly Snapshot[] }
  >;
}

const clients = 2;

export async function watch(
  checked: Checked,
  options: SimulateOptions & { stepsMax?: number } = {},
): Promise<Watched> {
  const nodes = new Map<string, { process: Process; ticks: Snapshot[] }>();
  const run = await explain(checked, {
    clients,
    commands: 6,
    limitTicks: 200,
    limits: { traceMax: 1e6, ticksMax: 2500 },
    ...options,
    onTick: (process, machine) => {
      const node = nodes.get(process.name) ?? { process, ticks: [] };
      nodes.set(process.name, node);
      node.ticks.push(
        new Map(process.code.names.map((name, slot) => [name, [...machine.facts(slot)]])),
      );
    },
  });
  return { ...valueIn(run), program: checked.program, nodes };
}

export interface NewestFact {
  /** A relation or channel at a process, as in `votes@leader`. */
  readonly atom: string;
  /** The same name at the role of the process. */
  readonly inRole: string;
  readonly args: readonly string[] | undefined;
}

/** Returns each relation and channel of each process with its newest fact, if it ever had one. */
export function newestFacts({ nodes }: Watched): readonly NewestFact[] {
  return [...nodes].flatMap(([node, { process, ticks }]) => {
    const { code, role } = process;
    return [...code.names.slice(0, code.relationCount), ...code.channels.keys()].map((name) => {
      const facts = new Map(
        ticks.flatMap((each) => each.get(name) ?? []).map((fact) => [keyOfFact(fact), fact]),
      );
      return {
        atom: `${name}@${node}`,
        inRole: `${name}@${role}`,
        args: [...facts.values()].at(-1)?.map((each) => printValue(each)),
      };
    });
  });
}

/**
 * Throws unless the graph is acyclic, and each derivation agrees with the run and with its premises.
 * Of the obstacles, only `blocked`, `crashed`, `lost` and `in-flight` are checked.
 */
export function check(run: Watched, { steps }: Explanation): void {
  const components = stronglyConnected([...steps.keys()], (each) => at(steps, each).premises);
  assert(
    components.every(({ cyclic }) => !cyclic),
    'a step is its own premise',
  );
  for (const step of steps.filter(({ truncated }) => !truncated)) {
    const premises = step.premises.map((each) => at(steps, each));
    const isValid = isObstacle(step)
      ? isRealObstacle(run, step, premises)
      : follows(run, step, premises);
    if (!isValid) assert.fail(`invalid step ${JSON.stringify({ step, premises }, null, 1)}`);
  }
}

function factsAt(
  { nodes }: Watched,
  { node = '' }: Step,
  tick: number,
  name: string,
): readonly Fact[] {
  return nodes.get(node)?.ticks[tick]?.get(name) ?? [];
}

function isRealObstacle(run: Watched, step: Step, premises: readonly Step[]): boolean {
  const { lastEvents } = run.simulation;
  if (step.kind === 'blocked') return premises.some((each) => holds(run, each, step.tick ?? -1));
  if (step.kind === 'crashed')
    return lastEvents.some(({ kind, node }) => kind === 'crash' && node === step.node);
  if (step.kind !== 'lost' && step.kind !== 'in-flight') return true;
  const { relation = '', values = [] } = at(premises, 0);
  const receiver = run.nodes.get(/@(.*?)\(/.exec(step.fact)?.[1] ?? '');
  return !receiver?.ticks.some((tick) =>
    tick.get(relation)?.some((fact) => keyOfFact(fact) === keyOfFact(values)),
  );
}

function mergingOf({ nodes }: Watched, { node = '', relation = '' }: Step) {
  const code = nodes.get(node)?.process.code;
  return code?.merging[code.names.indexOf(relation)];
}

/** Whether the fact held in the tick, or is below one that did in the order of its lattice. */
function holds(run: Watched, step: Step, tick: number): boolean {
  const { relation = '', values = [] } = step;
  const merging = mergingOf(run, step);
  return factsAt(run, step, tick, relation).some((fact) => {
    const isSameKey = merging && merging.keyOf(fact) === merging.keyOf(values);
    return keyOfFact(isSameKey ? merging.merge(fact, values) : values) === keyOfFact(fact);
  });
}

/** The tick in which the fact of a step is there to be read. */
function readableAt({ kind, tick = -1 }: Step): number {
  return kind === 'next' ? tick + 1 : tick;
}

function follows(run: Watched, step: Step, premises: readonly Step[]): boolean {
  const { kind, tick = -1, values = [], relation = '' } = step;
  const events = run.simulation.lastEvents;
  const isSame = (fact: Fact = []): boolean => keyOfFact(fact) === keyOfFact(values);
  const sends = (by: Step) =>
    events.filter(
      (each) =>
        each.kind === 'send' &&
        each.at / 1000 === by.atMs &&
        each.node === by.node &&
        each.channel === relation &&
        isSame(each.fact),
    );
  const isLocal = premises.every((each) => each.node === step.node && readableAt(each) <= tick);
  const isMoved = premises.length === 1 && isSame(premises[0]?.values);
  const isHeld = holds(run, step, tick);
  const role = roleNamed(run.program, run.nodes.get(step.node ?? '')?.process.role ?? '');
  const hasRestarted = (): boolean =>
    events.some(
      (each) => each.kind === 'restart' && each.node === step.node && each.at / 1000 === step.atMs,
    );
  switch (kind) {
    case 'now':
    case 'next':
      return isLocal && fires(run, step, premises);
    case 'send':
      return isLocal && fires(run, step, premises) && sends(step).length > 0;
    case 'request':
      return role === undefined && sends(step).length > 0;
    case 'received': {
      const ids = sends(at(premises, 0)).map((each) => 'message' in each && each.message);
      return (
        isMoved &&
        (isHeld || role === undefined) &&
        events.some(
          (each) =>
            each.kind === 'receive' &&
            each.node === step.node &&
            ids.includes(each.message) &&
            each.at / 1000 <= (step.atMs ?? 0),
        )
      );
    }
    case 'kept':
    case 'expired': {
      const origin = at(premises, 0);
      const between = Array.from(
        { length: tick - readableAt(origin) },
        (_, back) => tick - 1 - back,
      );
      return isMoved && isLocal && between.every((each) => holds(run, origin, each));
    }
    case 'recovered':
      return (
        isMoved &&
        isLocal &&
        hasRestarted() &&
        !!role?.relations.some(({ name, durable }) => name === relation && durable)
      );
    case 'stable':
      return isMoved && isLocal && isHeld;
    case 'merged':
      return (
        isLocal &&
        isSame(
          premises
            .map((each) => each.values ?? [])
            .reduce((a, b) => mergingOf(run, step)?.merge(a, b) ?? []),
        )
      );
    case 'initial':
      return (
        isHeld &&
        (tick === 0 || hasRestarted()) &&
        !!role?.initial.some((each) => each.relation === relation)
      );
    default:
      // `fires` tests the negations against the run.
      return (
        kind === 'absent' || (isHeld && !role?.relations.some(({ name }) => name === relation))
      );
  }
}

/** Whether the clause derives the fact from the premises alone. An aggregate must be complete too. */
function fires(run: Watched, step: Step, premises: readonly Step[]): boolean {
  const { program, nodes } = run;
  const { tick = -1, values = [] } = step;
  const { process } = defined(nodes.get(step.node ?? ''), 'a process');
  const role = defined(roleNamed(program, process.role), 'a role');
  const clause = defined(
    role.clauses.find(({ id }) => id === step.clause),
    'a clause',
  );
  const positive = premises.filter(({ kind }) => kind !== 'absent');
  const actual = (name: string) => factsAt(run, step, tick, name).map((fact) => ({ name, fact }));
  const negated = clause.body.flatMap((each) =>
    each.kind === 'negated' ? actual(each.atom.relation) : [],
  );
  const destination =
    step.kind === 'send' ? [Number(/^\w+@[\w.]+:(\d+)/.exec(step.fact)?.[1] ?? 0)] : [];
  const alone = {
    ...role,
    relations: [],
    statics: [],
    initial: [],
    clauses: [{ ...clause, kind: 'next' as const }],
  };
  const derives = (inputs: ReturnType<typeof actual>): boolean => {
    const node = new NaiveNode(program, alone, process.member, (name) =>
      memberCount(program, name, clients),
    );
    return at(node.tick(inputs).heads, 0).has(keyOfFact([...destination, ...values]));
  };
  return (
    clause.kind === step.kind &&
    clause.head.relation === step.relation &&
    positive.every((each) => readableAt(each) === tick && holds(run, each, tick)) &&
    derives([
      ...negated,
      ...positive.map((each) => ({ name: each.relation ?? '', fact: each.values ?? [] })),
    ]) &&
    (clause.head.args.every(({ kind }) => kind === 'plain') ||
      derives(process.code.names.flatMap(actual)))
  );
}
