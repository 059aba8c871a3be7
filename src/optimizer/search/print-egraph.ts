/**
 * Prints the e-graph of a search in the format of egraph-serialize, with readable operators. Each
 * e-node also says what extraction made of it (`ENodeNotes`).
 */

import { at } from '../../base/assert.ts';
import { counted } from '../../base/counted.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import { printSerialized, serialize } from '../../egraph/serialize.ts';
import { term } from '../../egraph/term.ts';
import { clauseOperators, printHead, printLiteral } from '../../language/ir/print/clause.ts';
import { machinesByNode, type PlanTree } from '../extract/cheapest-plan.ts';
import type { Cut, Leaf, PlanTable } from '../extract/plan-table.ts';
import { predictForest } from '../extract/predict.ts';
import { cheapestCounts, withCounts } from '../extract/service-counts.ts';
import { cheapestPlan, fastestWithin, sweep } from '../extract/throughput.ts';
import {
  type ClausePayload,
  type ComponentPayload,
  literalsOf,
  type Payload,
} from '../rewrite/language.ts';
import { oldestNode } from '../rewrite/oldest.ts';
import type { ServiceSpace } from '../rewrite/services.ts';
import type { Found } from './plan-search.ts';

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
  /** For a branch: its fastest plan within the machine limit, in commands per second. */
  readonly fastest?: { readonly throughput: number; readonly bottleneck: string };
  /** Present for a branch on which no flat rule was tried, because its bound lost. */
  readonly pruned?: true;
}

type Searched = Found & { readonly services: ServiceSpace };
type Notes = Map<NodeId, ENodeNotes>;

export function printEGraph(searched: Searched): string {
  const { egraph, root } = searched.services;
  const notes = costsOf(searched);
  for (const id of chosenNodes(searched)) notes.set(id, { ...notes.get(id), chosen: true });
  const graph = serialize(egraph, {
    roots: [root],
    opText: (_, id) => operatorText(searched, id),
    typeOf: (id) => sortOf(searched.services, oldestNode(egraph, id)),
    extraOf: (id) => notes.get(id) ?? {},
  });
  return printSerialized(graph);
}

const bodyOperators = ['unit', 'scan', 'join', 'anti', 'filter', 'bind'];

/** Takes the oldest e-node of a class, which names the sort unless a service rule has added it. */
function sortOf({ egraph, texts }: ServiceSpace, oldest: NodeId): string {
  const { op } = egraph.node(oldest);
  if (bodyOperators.includes(op)) return 'body';
  if (texts.has(oldest) || op === 'disk') return 'log';
  if (op === 'replicated') return 'service';
  return ['program', 'log', 'role', 'clause', 'component'].includes(op) ? op : 'plan';
}

function operatorText({ services, branches }: Searched, id: NodeId): string {
  const { op, payload, children } = services.egraph.node(id);
  if (op === 'clause') {
    const { head, kind } = payload as ClausePayload;
    return `${printHead(head)} ${clauseOperators[kind]}`;
  }
  if (op === 'component') {
    return `${(payload as ComponentPayload).role}, ${counted(children.length, 'clause')}`;
  }
  const application = branches.flatMap(({ saturated }) => saturated.applications.get(id) ?? [])[0];
  const details = bodyOperators.includes(op)
    ? literalsOf(term<Payload>(op, [], payload)).map(printLiteral)[0]
    : (application?.match.proposal.summary ?? services.texts.get(id) ?? payload);
  return typeof details === 'string' ? `${op}: ${details}` : op;
}

function idOf({ egraph }: ServiceSpace, node: Leaf | Cut, plan: ClassId): NodeId {
  if (node.kind === 'cut') return node.node;
  if (node.isRespelled) return node.component;
  return node.partitioning?.node ?? oldestNode(egraph, plan);
}

function costsOf({ services, branches, chosen, extracted }: Searched): Notes {
  const { forest, machinesMax } = extracted;
  const notes: Notes = new Map();
  const addPlans = ({ roles }: PlanTable): void => {
    for (const role of roles) {
      const costs = machinesByNode(role, forest.period);
      for (const { id, nodes } of role.classes) {
        for (const node of nodes) {
          const time = node.kind === 'leaf' && { microseconds: node.picoseconds / 1e6 };
          notes.set(idOf(services, node, id), { machines: costs.get(node) ?? null, ...time });
        }
      }
    }
  };
  for (const { node, tables, ideal } of branches) {
    const table = at(tables, tables.length - 1);
    const counts = cheapestCounts(table, forest.period) ?? {};
    addPlans(node === chosen.node ? extracted.table : withCounts(table, counts));
    const fastest = fastestWithin(sweep(tables, machinesMax), machinesMax);
    const { throughput = 0, bottleneck = '' } = fastest ? predictForest(fastest).prediction : {};
    notes.set(node, {
      machines: cheapestPlan(tables, forest.period)?.machines ?? null,
      ...(fastest && { fastest: { throughput, bottleneck } }),
      ...(ideal && { pruned: true }),
    });
  }
  return notes;
}

function chosenNodes({ services, chosen, extracted }: Searched): ReadonlySet<NodeId> {
  const { egraph, root } = services;
  const { terms } = chosen.expansion;
  const found = new Set([chosen.node, ...terms.flatMap(({ nodes }) => nodes)]);
  if (terms.length > 0) found.add(oldestNode(egraph, root));
  // Below a component, the plan uses the oldest form of each class (`SearchSpace.termOf`).
  const addTerm = (id: NodeId): void => {
    if (found.has(id)) return;
    found.add(id);
    for (const child of egraph.node(id).children) addTerm(oldestNode(egraph, child));
  };
  const visit = (tree: PlanTree, plan: ClassId): void => {
    found.add(idOf(services, tree.kind === 'cut' ? tree.cut : tree.leaf, plan));
    if (tree.kind === 'leaf') {
      addTerm(tree.leaf.component);
      return;
    }
    visit(tree.stay, tree.cut.stay);
    visit(tree.move, tree.cut.move);
  };
  const { table, forest } = extracted;
  for (const [index, role] of table.roles.entries()) visit(at(forest.trees, index), role.root);
  return found;
}
