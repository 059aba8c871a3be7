/**
 * A format-independent diagram of the original beside the plan, with roles as boxes and channels as
 * arrows. The DOT, Mermaid and SVG emitters render it.
 */

import type { Program } from '../../language/ir/program.ts';
import {
  arrowsOf,
  type ChangeKind,
  changeMarks,
  roleChanges,
} from '../../language/plan/changes.ts';
import type { PlanChannel, PlanDocument, PlanRole } from '../../language/plan/document.ts';

export type NodeKind = ChangeKind | 'client';

export interface DiagramNode {
  readonly id: string;
  /** The role's name with its change mark. */
  readonly title: string;
  /** The lines below the title: process count, partitioning key and bottleneck mark. */
  readonly details: readonly string[];
  readonly kind: NodeKind;
}

export interface DiagramEdge {
  readonly from: string;
  readonly to: string;
  readonly labels: readonly string[];
  /** True if a rewrite introduced one of the edge's channels. */
  readonly isNew: boolean;
}

/** One deployment: the original or the plan. */
export interface DiagramSide {
  readonly id: string;
  readonly title: string;
  readonly nodes: readonly DiagramNode[];
  readonly edges: readonly DiagramEdge[];
}

export interface Diagram {
  readonly title: string;
  readonly sides: readonly DiagramSide[];
}

/** Builds the diagram of a plan document, given its two programs. */
export function diagramOf(document: PlanDocument, original: Program, plan: Program): Diagram {
  const clients = original.roles.filter((role) => role.external).map((role) => role.name);
  const introduced = document.plan.channels.filter((channel) => channel.introduced);
  const introducedNames = new Set(introduced.map((channel) => channel.name));
  const changes = new Map(roleChanges(document).map((each) => [each.role.name, each.kind]));
  return {
    title: document.program.name,
    sides: [
      sideOf('original', document.original, channelsOf(original, introducedNames), {
        clients,
        kindOf: () => 'kept',
        hasMarks: false,
      }),
      sideOf('plan', document.plan, channelsOf(plan, introducedNames), {
        clients,
        kindOf: (name) => changes.get(name) ?? 'kept',
        hasMarks: true,
      }),
    ],
  };
}

/**
 * Returns one entry per channel and sending role. After a cut, the senders are components of the
 * role that the channel declares.
 */
function channelsOf(
  program: Program,
  introducedNames: ReadonlySet<string>,
): readonly PlanChannel[] {
  return program.channels.flatMap(({ name, from, to }) => {
    const sends = program.roles.filter((role) =>
      role.clauses.some((clause) => clause.kind === 'send' && clause.head.relation === name),
    );
    const senders = sends.length === 0 ? [from] : sends.map((role) => role.name);
    return senders.map((sender): PlanChannel => {
      return { name, from: sender, to, route: '', introduced: introducedNames.has(name) };
    });
  });
}

interface SideOptions {
  readonly clients: readonly string[];
  readonly kindOf: (role: string) => ChangeKind;
  readonly hasMarks: boolean;
}

function sideOf(
  id: string,
  deployment: PlanDocument['original'],
  channels: readonly PlanChannel[],
  { clients, kindOf, hasMarks }: SideOptions,
): DiagramSide {
  const { machines, predicted, roles } = deployment;
  const rate = (predicted.throughput / 1000).toFixed(1);
  const nodes = roles.map((role): DiagramNode => {
    const kind = kindOf(role.name);
    const mark = hasMarks ? `${changeMarks[kind]} ` : '';
    const isBusiest = role.name === predicted.bottleneck;
    return {
      id: `${id}.${role.name}`,
      title: `${mark}${role.name}`,
      details: details(role, isBusiest),
      kind,
    };
  });
  const clientNodes = clients.map(
    (name): DiagramNode => ({ id: `${id}.${name}`, title: name, details: [], kind: 'client' }),
  );
  return {
    id,
    title: [id, `${machines} machines`, `predicted ${rate} k/s`].join('\n'),
    nodes: [...clientNodes, ...nodes],
    edges: arrowsOf(channels).map((arrow) => ({
      from: `${id}.${arrow.from}`,
      to: `${id}.${arrow.to}`,
      labels: arrow.channels.map((channel) => channel.name),
      isNew: arrow.channels.some((channel) => channel.introduced),
    })),
  };
}

function details(role: PlanRole, isBusiest: boolean): readonly string[] {
  const { instances, of, groups, partitionKey } = role;
  const members = of === 1 ? '1 member' : `${of} members`;
  const times = of === 1 ? '' : `${members} × `;
  const size = instances === 1 ? members : `${times}${instances} processes`;
  return [
    groups === undefined ? size : `${groups} groups × ${size}`,
    ...(partitionKey.length === 0 ? [] : [`by ${partitionKey.join(', ')}`]),
    ...(isBusiest ? ['bottleneck'] : []),
  ];
}
