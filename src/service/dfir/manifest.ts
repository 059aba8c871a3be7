/**
 * The manifest tells the Rust host everything about a plan, so that the host repeats no analysis.
 * `crates/host/src/manifest.rs` reads it.
 */
import { defined } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { compileRole, defaultCompileOptions } from '../../engine/exec/compile.ts';
import { restartsAlone } from '../../engine/exec/restarts-alone.ts';
import {
  hubOf,
  linkedNodes,
  type Topology,
  type TopologyNode,
  wireTopology,
} from '../../engine/exec/topology.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { senderPath } from '../../language/ir/sender.ts';
import { groupsOf, partitionsOf, staysInGroup } from '../../language/ir/size.ts';
import { type Column, latticeType, type Type } from '../../language/ir/type.ts';
import { elementOf } from '../../language/ir/typing.ts';
import { defaultRuntimeLimits } from '../runtime/limits.ts';
import { mayShed } from '../runtime/node/admission.ts';
import { lacksDurableWitness, witnessesOf } from '../runtime/node/membership.ts';
import { nodePermissions } from '../runtime/transport/permissions.ts';
import { type Lineage, programRecord, recordBytes } from '../runtime/volume.ts';
import { planHash } from '../wire/plan-hash.ts';
import { type ChannelCodec, programCodecs } from '../wire/program-codecs.ts';

/**
 * Returns the text of the manifest.
 *
 * A binary that runs without a supervisor needs `origin`, because it writes `program.json` itself.
 * Its manifest then also has the workload's retry time and the default limits. Without `origin`, the
 * supervisor supplies all three, and one binary serves any flags.
 */
export function manifestOf(program: Program, origin?: Omit<Lineage, 'program'>): string {
  const topology = wireTopology(program, {});
  const codecs = programCodecs(topology);
  const roleIndex = (role: string): number => program.roles.findIndex(({ name }) => name === role);
  const manifest = {
    plan: planHash(program),
    roles: program.roles.map((role) => describeRole(topology, role)),
    channels: Array.from(topology.channels.values(), ({ channel, sequenced }) => ({
      name: channel.name,
      from: roleIndex(channel.from),
      to: roleIndex(channel.to),
      shape: factShape(channel.columns, topology),
      isSequenced: sequenced,
      staysInGroup: staysInGroup(program, channel),
      mayShed: mayShed(channel),
      senderPath: senderPath(program, channel),
    })),
    nodes: topology.nodes.map((node) => ({
      ...node,
      role: roleIndex(node.role),
      hub: hubOf(topology, node),
      links: linkedNodes(topology, node).map(({ index }) => index),
      witnesses: witnessesOf(topology, node).map(({ index }) => index),
      isUnwitnessed: lacksDurableWitness(topology, node),
      accepts: acceptedBy(topology, codecs, node),
    })),
    standalone:
      origin === undefined
        ? null
        : {
            programRecord: recordBytes(programRecord({ ...origin, program })).toString(),
            retryMs: program.workload?.retryMs ?? null,
            limits: defaultRuntimeLimits,
          },
  };
  return `${JSON.stringify(manifest)}\n`;
}

function describeRole(topology: Topology, role: Role): object {
  const { program, nodes, members } = topology;
  const common = { name: role.name, members: members(role.name), isExternal: role.external };
  if (role.external) return common;
  const code = compileRole(program, role, { ...defaultCompileOptions, members });
  return {
    ...common,
    firstNode: nodes.findIndex((node) => node.role === role.name),
    groups: groupsOf(program, role.name),
    parts: partitionsOf(program, role.name),
    timersMs: Array.from(code.timers.values(), ({ periodMs }) => periodMs),
    delaysMs: code.sites.map(({ delayMs }) => delayMs),
    durable: code.durable.map(({ slot }) =>
      factShape(defined(role.relations[slot], 'relations have the first slots').columns, topology),
    ),
    clauses: code.clauseIds,
    restartsAlone: restartsAlone(program, code),
  };
}

/** Returns what other nodes may send to a node. Senders with the same permission share an entry. */
function acceptedBy(
  topology: Topology,
  codecs: readonly ChannelCodec[],
  to: TopologyNode,
): readonly object[] {
  const permitted = [];
  for (const from of topology.nodes) {
    for (const [channel, permission] of nodePermissions(topology, codecs, from, to).entries()) {
      if (permission) permitted.push({ from, channel, senderPaths: permission.senderPaths });
    }
  }
  const groups = groupBy(permitted, (each) => JSON.stringify([each.channel, each.senderPaths]));
  return Array.from(groups.values(), (group) => ({
    ...group[0],
    from: group.map(({ from }) => from.index),
  }));
}

/**
 * A type as the wire format sees it (docs/reference/clients.md#encoding). `id` has the number of
 * members.
 */
type Shape =
  | 'int'
  | 'bool'
  | 'string'
  | 'opaque'
  | 'unit'
  | { readonly id: number }
  | { readonly tuple: readonly Shape[] }
  | { readonly list: Shape }
  | { readonly set: Shape }
  | { readonly map: readonly [Shape, Shape] };

function factShape(columns: readonly Column[], topology: Topology): Shape {
  return { tuple: columns.map(({ type }) => shapeOf(type, topology)) };
}

function shapeOf(type: Type, topology: Topology): Shape {
  const of = (inner: Type): Shape => shapeOf(inner, topology);
  switch (type.kind) {
    case 'id':
      return { id: topology.members(type.role) };
    case 'list':
      return { list: of(type.item) };
    case 'tuple':
      return type.items.length === 0 ? 'unit' : { tuple: type.items.map(of) };
    case 'lattice': {
      const { lattice } = type;
      if (lattice.kind === 'or') return 'bool';
      if (lattice.kind === 'set') return { set: of(lattice.of) };
      if (lattice.kind === 'map') return { map: [of(lattice.key), of(latticeType(lattice.value))] };
      return of(elementOf(lattice, topology.program));
    }
    default:
      return type.kind;
  }
}
