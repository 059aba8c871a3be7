/**
 * Prints the e-graph of a search in the format of egraph-serialize, with readable operators. Each
 * e-node also says what extraction made of it (`ENodeNotes`).
 */

import { at } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import { printSerialized, type SerializedEGraph, serialize } from '../../egraph/serialize.ts';
import { term } from '../../egraph/term.ts';
import { clauseOperators, printHead, printLiteral } from '../../language/ir/print/clause.ts';
import {
  type ClausePayload,
  type ComponentPayload,
  literalsOf,
  type Payload,
} from '../rewrite/language.ts';
import type { Saturated } from '../rewrite/saturate.ts';
import { type ServiceSpace, type ServiceTerm, serviceText } from '../rewrite/services.ts';
import type { SearchSpace } from '../rewrite/space.ts';
import { machinesByNode, type PlanTree } from './cheapest-plan.ts';
import type { Extracted } from './extract.ts';
import type { Cut, Leaf } from './plan-table.ts';

export interface ENodeNotes {
  /** Present if the e-node is part of the plan. */
  readonly chosen?: true;
  /**
   * The machines of the cheapest plan that starts with this e-node and is as fast as the chosen
   * plan, or null if there is none. Absent unless extraction has costed the e-node.
   */
  readonly machines?: number | null;
  /** The predicted CPU time per command of the component, before partitioning, in microseconds. */
  readonly microseconds?: number;
}

export interface SearchedGraphs {
  readonly services: ServiceSpace;
  /** The term of each service that the plan uses. `saturated` is the search of their expansion. */
  readonly terms: readonly ServiceTerm[];
  readonly saturated: Saturated;
  readonly extracted: Extracted;
}

export function printEGraph({ services, terms, saturated, extracted }: SearchedGraphs): string {
  const { space, roots } = saturated;
  const { egraph } = space;
  const notes = notesOf(space, extracted);
  const graph = serialize(egraph, {
    roots: [...roots.values()],
    opText: (_, id) => operatorText(saturated, id),
    typeOf: (id) => sortOf(egraph.node(space.oldest(id)).op),
    extraOf: (id) => notes.get(id) ?? {},
  });
  return printSerialized(terms.length === 0 ? graph : joined(servicesOf(services, terms), graph));
}

const serviceSorts: Readonly<Record<string, string>> = {
  replicated: 'service',
  partitioned: 'service',
  batched: 'log',
  marked: 'log',
  keyed: 'role',
  reading: 'role',
};

function servicesOf(services: ServiceSpace, terms: readonly ServiceTerm[]): SerializedEGraph {
  const { egraph, root } = services;
  const roles = egraph.nodesWith('role');
  const chosen = new Set([root, ...roles, ...terms.flatMap(({ nodes }) => nodes)]);
  return serialize(egraph, {
    roots: [root],
    opText: (_, id) => serviceText(services, id),
    typeOf: (id) => {
      const { op } = egraph.node(at(egraph.nodesOf(id), 0));
      return serviceSorts[op] ?? op;
    },
    extraOf: (id): ENodeNotes => (chosen.has(id) ? { chosen: true } : {}),
  });
}

/** Puts the services before the plans, and keeps the names of their e-classes apart. */
function joined(services: SerializedEGraph, plans: SerializedEGraph): SerializedEGraph {
  const renamed = (name: string): string => `s${name}`;
  const nodes = [...services.nodes].map(([id, node]) => {
    const { eclass, children } = node;
    const moved = { ...node, eclass: renamed(eclass), children: children.map(renamed) };
    return [renamed(id), moved] as const;
  });
  const types = [...services.classTypes].map(([id, type]) => [renamed(id), type] as const);
  return {
    nodes: new Map([...nodes, ...plans.nodes]),
    rootClasses: [...services.rootClasses.map(renamed), ...plans.rootClasses],
    classTypes: new Map([...types, ...plans.classTypes]),
  };
}

function sortOf(op: string): string {
  if (op === 'clause' || op === 'component') return op;
  return ['unit', 'scan', 'join', 'anti', 'filter', 'bind'].includes(op) ? 'body' : 'plan';
}

function operatorText({ space, applications }: Saturated, id: NodeId): string {
  const { op, payload, children } = space.egraph.node(id);
  if (op === 'clause') {
    const { head, kind } = payload as ClausePayload;
    return `${printHead(head)} ${clauseOperators[kind]}`;
  }
  if (op === 'component') {
    return `${(payload as ComponentPayload).role}, ${counted(children.length, 'clause')}`;
  }
  const details =
    sortOf(op) === 'body'
      ? literalsOf(term<Payload>(op, [], payload)).map(printLiteral)[0]
      : applications.get(id)?.match.proposal.summary;
  return details === undefined ? op : `${op}: ${details}`;
}

function notesOf(space: SearchSpace, { table, forest }: Extracted): Map<NodeId, ENodeNotes> {
  const { egraph } = space;
  const notes = new Map<NodeId, ENodeNotes>();
  const idOf = (node: Leaf | Cut, plan: ClassId): NodeId =>
    node.kind === 'cut' ? node.node : (node.partitioning?.node ?? space.oldest(plan));
  for (const role of table.roles) {
    const costs = machinesByNode(role, forest.period);
    for (const { id, nodes } of role.classes) {
      for (const node of nodes) {
        const time = node.kind === 'leaf' && { microseconds: node.picoseconds / 1e6 };
        notes.set(idOf(node, id), { machines: costs.get(node) ?? null, ...time });
      }
    }
  }
  const choose = (id: NodeId): void => void notes.set(id, { ...notes.get(id), chosen: true });
  // Below a component, the plan uses the oldest form of each class (`SearchSpace.termOf`).
  const chooseTerm = (id: NodeId): void => {
    if (notes.has(id)) return;
    choose(id);
    for (const child of egraph.node(id).children) chooseTerm(space.oldest(child));
  };
  const visit = (tree: PlanTree, plan: ClassId): void => {
    choose(idOf(tree.kind === 'cut' ? tree.cut : tree.leaf, plan));
    if (tree.kind === 'leaf') {
      chooseTerm(tree.leaf.component);
      return;
    }
    visit(tree.stay, tree.cut.stay);
    visit(tree.move, tree.cut.move);
  };
  for (const [index, { root }] of table.roles.entries()) visit(at(forest.trees, index), root);
  return notes;
}
