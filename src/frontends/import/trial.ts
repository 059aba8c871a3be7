/** Runs an imported program briefly, and reports what keeps it from working. */

import { type Diagnostic, defineMessages, type Messages } from '../../base/diagnostic.ts';
import { reachable } from '../../base/graph.ts';
import type { RuntimeFault } from '../../engine/exec/fault.ts';
import type { Machine } from '../../engine/exec/machine.ts';
import { Cluster } from '../../engine/sim/cluster.ts';
import { defaultDeployOptions, deploy } from '../../engine/sim/deployment.ts';
import {
  defaultSimulationOptions,
  type SimulationResult,
  simulate,
} from '../../engine/sim/simulate.ts';
import { type Clause, derivedFrom, isPersist } from '../../language/ir/clause.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { liveClauses, neededBy } from './never-fires.ts';

type Remark = { readonly message: string; readonly help: string };

const render = ({ message, help }: Remark) => ({ message, help: [help] });

type Table = Record<'IM0001' | 'IM0002' | 'IM0003', Remark>;

export const trialMessages: Messages<Table> = defineMessages<Table>()({
  IM0001: {
    title: 'the imported program does not settle',
    remedy: 'Add a timer or a message to a rule of the cycle that keeps changing.',
    render,
  },
  IM0002: {
    title: 'a rule can never fire',
    remedy: 'Check that the wiring file feeds every input of the rule.',
    severity: 'warning',
    render,
  },
  IM0003: {
    title: 'the simulation found something suspect',
    remedy: 'Run `optimize sim` on the import, and compare it with the source.',
    severity: 'warning',
    render,
  },
});

const commands = 200;
const settleTicksMax = 10_000;
/** The ticks in which a node that does not settle is watched for changes. */
const observedTicks = 64;

/** Returns the findings about a program. Their spans refer to its text. */
export function tryOut(checked: Checked): readonly Diagnostic[] {
  const live = liveClauses(checked.program);
  return [...deadRules(checked, live), ...simulated(checked, live)];
}

/** Reports the joins at which facts end, and the outputs that are left without any. */
function deadRules({ program, spans }: Checked, live: ReadonlySet<Clause>): readonly Diagnostic[] {
  const sends = program.roles
    .flatMap(({ clauses }) => clauses)
    .filter(({ kind }) => kind === 'send');
  return program.roles.flatMap(({ clauses, relations, initial }) => {
    const isEmpty = (name: string): boolean => {
      const deriving = [...clauses, ...sends].filter(({ head }) => head.relation === name);
      const isDerived = deriving.length > 0 || relations.some((each) => each.name === name);
      const isInitial = initial.some(({ relation }) => relation === name);
      return isDerived && !isInitial && !deriving.some((clause) => live.has(clause));
    };
    const dead = clauses.filter((clause) => !live.has(clause));
    return dead.flatMap((clause) => {
      const names = [...new Set(neededBy(clause))].filter((name) => !roleNamed(program, name));
      const report = (message: string, help: string) =>
        trialMessages.report('IM0002', spans.clause(clause.id), { message, help });
      if (names.length > 1 && !names.some(isEmpty)) {
        return report(
          `this join can never fire: \`${names.join('` and `')}\` never hold in the same tick`,
          'persist the earlier side: initial and deferred facts are gone before a node takes input',
        );
      }
      if (clause.kind !== 'send') return [];
      const message = `this rule for the output \`${clause.head.relation}\` can never fire`;
      return report(message, `check what derives \`${names.find(isEmpty) ?? names[0]}\``);
    });
  });
}

function simulated({ program, spans }: Checked, live: ReadonlySet<Clause>): readonly Diagnostic[] {
  const sends = [...live].filter(({ kind }) => kind === 'send');
  const unsent = new Map(sends.toReversed().map(({ head, id }) => [head.relation, id]));
  let last = undefined as Machine | undefined;
  const { fault, oddity } = run(program, (machine) => {
    last = machine;
    for (const { channel } of machine.sent) unsent.delete(channel);
  });
  if (fault === null && unsent.size === 0 && oddity !== null) {
    const { channel, message } = oddity;
    const sender = sends.findLast(({ head }) => head.relation === channel)?.id ?? '';
    const help = '`optimize sim` shows the run';
    return [trialMessages.report('IM0003', spans.clause(sender), { message, help })];
  }
  if (fault === null) {
    return [...unsent].map(([channel, id]) =>
      trialMessages.report('IM0003', spans.clause(id), {
        message: `\`${channel}\` was never sent in a short simulation without faults`,
        help: 'check that its conditions can hold, and that the workload exercises them',
      }),
    );
  }
  const isAtLimit = fault.kind === 'tick-limit';
  const isBusy = isAtLimit || fault.kind === 'never-settles';
  const cycle = isBusy && last ? changingCycle(program, last) : [];
  const culprit = cycle.find(({ kind }) => kind === 'next')?.id ?? fault.clause ?? '';
  const span = spans.clause(culprit) ?? spans.role(last?.code.role ?? '');
  if (!isBusy && fault.kind !== 'tick-diverges') {
    const help = '`optimize sim` shows the run, and takes external functions with `--functions`';
    return [
      trialMessages.report('IM0003', span, {
        message: `a short simulation stopped: ${fault.message}`,
        help,
      }),
    ];
  }
  // A comparison may still end the cycle after the limit.
  const mayEnd =
    isAtLimit && cycle.some(({ body }) => body.some(({ kind }) => kind === 'condition'));
  const atLimit = `the process does not settle within ${settleTicksMax} ticks without input`;
  const help =
    'a node takes input only when its facts stop changing; bound this cycle, or add a timer or a message to it';
  const message = isAtLimit ? atLimit : fault.message;
  return [trialMessages.report(mayEnd ? 'IM0003' : 'IM0001', span, { message, help })];
}

interface Trial {
  readonly fault: RuntimeFault | null;
  /** A reply that never came, or messages that never ceased. */
  readonly oddity: { readonly channel: string; readonly message: string } | null;
}

/** Simulates the workload. That may end before a slow timer fires, so each is also fired by hand. */
function run(program: Program, observe: (machine: Machine) => void): Trial {
  const { limits } = defaultSimulationOptions;
  const exec = { ...limits.exec, settleTicksMax, onFault: 'stop' } as const;
  const result = simulate(program, {
    ...defaultSimulationOptions,
    commands: program.workload ? commands : 0,
    limits: { ...limits, exec, ticksMax: 5 * settleTicksMax, mustSettle: true },
    onTick: (_, machine) => observe(machine),
  });
  if (result.fault !== null) return { fault: result.fault, oddity: null };
  const cluster = new Cluster(deploy(program, { ...defaultDeployOptions, limits: exec }));
  for (const [index, { code }] of cluster.deployment.processes.entries()) {
    const firings = [...code.timers.keys()].map((timer) => [{ kind: 'timer', timer } as const]);
    const onTick = () => observe(cluster.machine(index));
    for (const inputs of [[], ...firings]) {
      const reaction = cluster.react(index, inputs, { ticksMax: null, onTick });
      if (reaction.fault !== null) return { fault: reaction.fault, oddity: null };
    }
  }
  return { fault: null, oddity: oddityOf(program, result) };
}

function oddityOf({ roles, workload }: Program, result: SimulationResult): Trial['oddity'] {
  const { stop, history, unanswered, figures, lastEvents } = result;
  if (stop === 'stuck' || stop === 'idle') {
    const request = history.find(({ command }) => command === unanswered[0])?.channel;
    const awaited = workload?.commands.find(({ send }) => send.relation === request)?.until;
    const message = `a request on \`${request}\` never got its \`${awaited?.relation}\` in a short simulation without faults`;
    return awaited ? { channel: awaited.relation, message } : null;
  }
  const last = lastEvents.findLast((event) => event.kind === 'send');
  const hasTimers = roles.some(({ timers }) => timers.length > 0);
  if (last === undefined || hasTimers || figures.sent === figures.delivered) return null;
  const message = `\`${last.channel}\` was still being sent at the end of a short simulation`;
  return { channel: last.channel, message };
}

/** Returns the clauses on the cycles whose facts keep changing in a machine that does not settle. */
function changingCycle(program: Program, machine: Machine): readonly Clause[] {
  const { names, role, relationCount } = machine.code;
  const changing = new Set<string>();
  for (let tick = 0; tick < observedTicks; tick++) {
    machine.tick([]);
    for (const [slot, name] of names.slice(0, relationCount).entries())
      if (machine.changed(slot)) changing.add(name);
  }
  const all = roleNamed(program, role)?.clauses ?? [];
  const clauses = all.filter((clause) => changing.has(clause.head.relation) && !isPersist(clause));
  return clauses.filter((clause) => {
    const downstream = reachable([clause.head.relation], (name) => derivedFrom(clauses, name));
    return [...downstream].some((name) => derivedFrom([clause], name).length > 0);
  });
}
