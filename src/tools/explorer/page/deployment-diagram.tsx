/** Draws a deployment: roles as boxes, partitions as stacks, load as colour, traffic as width. */

import { groupBy, sum } from '../../../base/collections.ts';
import { counted } from '../../../base/counted.ts';
import { microseconds, rate } from '../../../base/figures.ts';
import { reachable } from '../../../base/graph.ts';
import { isOperator } from '../../../language/ir/buckets.ts';
import { changeMarks } from '../../../language/plan/changes.ts';
import { timeOf } from '../../../language/plan/describe.ts';
import type { DeploymentSummary, RoleTraffic } from '../../../language/plan/document.ts';
import { Graph, type GraphEdge, type GraphNode } from './graph.tsx';
import { textWidth } from './text.tsx';

type Role = DeploymentSummary['roles'][number];

interface DiagramProps {
  readonly title: string;
  readonly deployment: DeploymentSummary;
  /** The CPU time per command that gets the strongest colour, in microseconds. */
  readonly scaleUs: number;
  /** The roles that are marked as new or changed. */
  readonly marks?: ReadonlyMap<string, 'new' | 'changed'>;
  readonly showsIdleChannels?: boolean;
  readonly selected?: string | undefined;
  readonly onSelect?: (role: string) => void;
}

function sizeText(role: Role): string {
  return role.groups === undefined
    ? groupSizeText(role)
    : `${role.groups} groups × ${groupSizeText(role)}`;
}

function groupSizeText({ instances, of, partitionKey }: Role): string {
  if (instances === 1) return counted(of, of === 1 ? 'process' : 'member');
  const members = of === 1 ? '' : `${of} members × `;
  return `${members}${instances} partitions by ${partitionKey.join(', ')}`;
}

/** Marks the roles that `before` lacks, or has with another size. `changed` names further ones. */
export function marksAgainst(
  before: DeploymentSummary,
  after: DeploymentSummary,
  changed: readonly string[] = [],
): ReadonlyMap<string, 'new' | 'changed'> {
  const known = new Map(before.roles.map((role) => [role.name, sizeText(role)]));
  const split = after.roles.filter(({ name }) => !known.has(name)).map(({ origin }) => origin);
  const touched = changed.length > 0 ? changed : split;
  const marks = new Map<string, 'new' | 'changed'>();
  for (const role of after.roles) {
    const isSame = known.get(role.name) === sizeText(role) && !touched.includes(role.name);
    if (!isSame) marks.set(role.name, known.has(role.name) ? 'changed' : 'new');
  }
  return marks;
}

export function DeploymentDiagram(props: DiagramProps) {
  const { title, deployment, showsIdleChannels = false } = props;
  const { roles, machines, predicted } = deployment;
  // The operator only moves buckets, so all its channels are idle.
  const traffic = (deployment.traffic ?? []).filter(
    ({ from, to }) => showsIdleChannels || !(isOperator(from) || isOperator(to)),
  );
  const names = new Set(roles.map(({ name }) => name));
  const endpoints = new Set(traffic.flatMap(({ from, to }) => [from, to]));
  const clients = [...endpoints].filter((name) => !names.has(name));
  const clientNodes = clients.map((id) => {
    const content = <div class="client">{id}</div>;
    return { id, width: textWidth(id, '14px') + 44, height: 30, isSource: true, content };
  });
  const nodes = [...clientNodes, ...roles.map((role) => roleNode(role, props))];
  const busy = traffic.filter((each) => messagesOf(each) > 0);
  const reached = new Set(busy.map(({ to }) => to));
  // Each node keeps one channel that reaches it, so that it does not look detached. The replies to
  // clients are idle here if they come from another replica than the busiest.
  const attaching = nodes
    .filter(({ id }) => !reached.has(id))
    .flatMap(({ id }) => traffic.find(({ from, to }) => to === id && from !== id) ?? []);
  const rank = ranksOf(deployment, clients);
  const edges = (showsIdleChannels ? traffic : [...busy, ...attaching]).map((each) => ({
    ...edgeOf(each),
    isBack: (rank.get(each.from) ?? 0) > (rank.get(each.to) ?? 0),
  }));
  return (
    <figure class="panel">
      <figcaption>
        <h2>{title}</h2>
        <strong class="figure">{rate(predicted.throughput)}</strong>
        <span>on {counted(machines, 'machine')}</span>
      </figcaption>
      <Graph label={title} nodes={nodes} edges={edges} direction="TB" isWhole />
    </figure>
  );
}

/**
 * Orders the roles from top to bottom. The original roles come in breadth-first order from the
 * clients, and their components stay together. A plan thus keeps the shape of its original.
 */
function ranksOf(
  { roles, traffic = [] }: DeploymentSummary,
  clients: readonly string[],
): ReadonlyMap<string, number> {
  const origins = new Map(roles.map(({ name, origin }) => [name, origin]));
  const busiestFirst = traffic.toSorted((a, b) => messagesOf(b) - messagesOf(a));
  const originOf = (name: string): string => origins.get(name) ?? name;
  const reached = reachable(clients, (origin) =>
    busiestFirst.filter(({ from }) => originOf(from) === origin).map(({ to }) => originOf(to)),
  );
  const byOrigin = groupBy(roles, ({ origin }) => origin);
  const ordered: string[] = [];
  for (const origin of new Set([...reached, ...byOrigin.keys()])) {
    // A client has no components, and stands for itself.
    ordered.push(...(byOrigin.get(origin)?.map(({ name }) => name) ?? [origin]));
  }
  return new Map(ordered.map((name, at) => [name, at]));
}

function roleNode(role: Role, props: DiagramProps): GraphNode {
  const { deployment, scaleUs, marks, selected, onSelect } = props;
  const { name, origin, instances, groups = 1 } = role;
  const isPartitioned = instances * groups > 1;
  const mark = marks?.get(name);
  const time = timeOf(deployment, role);
  const isBottleneck = name === deployment.predicted.bottleneck;
  const size = sizeText(role);
  const load = time === 0 ? 'idle in steady state' : `${microseconds(time)} per command`;
  const tag = mark === undefined ? '' : `${changeMarks[mark]} ${mark}`;
  const widths = [
    textWidth(name, 'bold 14px') + (tag === '' ? 0 : textWidth(tag, '11px') + 20),
    textWidth(size, '12px'),
    textWidth(load, '12px') + (isBottleneck ? textWidth('bottleneck', 'bold 11px') + 18 : 0),
  ];
  const Box = onSelect === undefined ? 'div' : 'button';
  const content = (
    <Box
      class={`role ${isPartitioned ? 'stack' : ''} ${isBottleneck ? 'bottleneck' : ''}`}
      style={{ '--load': `${Math.min(100, (100 * time) / scaleUs)}%` }}
      aria-pressed={onSelect && name === selected}
      onClick={() => onSelect?.(name)}
    >
      <span class="line">
        <b>{name}</b> {tag !== '' && <span class={`mark ${mark}`}>{tag}</span>}
      </span>
      <span class="line">{size}</span>
      <span class="line">
        {load} {isBottleneck && <span class="mark limit">bottleneck</span>}
      </span>
    </Box>
  );
  const isSplit = deployment.roles.some((other) => other !== role && other.origin === origin);
  const stack = isPartitioned ? 8 : 0;
  const width = Math.min(420, Math.max(...widths)) + 34 + stack;
  return { id: name, width, height: 72 + stack, group: isSplit ? origin : undefined, content };
}

function messagesOf({ messages }: RoleTraffic): number {
  return sum(Object.values(messages));
}

function edgeOf(traffic: RoleTraffic): GraphEdge {
  const { from, to, messages } = traffic;
  const total = messagesOf(traffic);
  const channels = Object.entries(messages).sort(([, a], [, b]) => b - a);
  const used = channels.filter(([, count]) => count > 0 || total === 0).map(([name]) => name);
  const names = used.length > 2 ? `${used[0]} and ${used.length - 1} more` : used.join(', ');
  const amount = Number(total.toPrecision(2));
  return {
    from,
    to,
    label: total === 0 || amount === 1 ? names : `${names} ×${amount}`,
    title: channels.map(([name, count]) => `${name}: ${count} per command`).join('\n'),
    thickness: Math.max(1, Math.min(7, 2.2 * Math.sqrt(total) + 0.2)),
    style: total === 0 ? 'idle' : '',
    weight: total === 0 ? 1 : 4,
  };
}

export function DiagramLegend() {
  return (
    <ul class="legend">
      <li>
        <span class="swatch ramp" /> CPU time per command at a role's busiest process
      </li>
      <li>
        <span class="swatch stacked" /> partitioned
      </li>
      <li>
        <span class="swatch wide" /> messages per command at the busier end
      </li>
      <li>
        <span class="swatch dashed" /> idle at the busiest process
      </li>
    </ul>
  );
}
