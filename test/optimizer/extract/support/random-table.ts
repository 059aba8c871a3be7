/** Synthetic plan tables without programs, for testing the searches that depend only on costs. */

import fc from 'fast-check';
import { publishedModel } from '../../../../cost-models/index.ts';
import { classId, nodeId } from '../../../../src/egraph/ids.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { NO_WORK } from '../../../../src/optimizer/extract/cost-model.ts';
import type {
  Cut,
  Leaf,
  PlanTable,
  RoleTable,
} from '../../../../src/optimizer/extract/plan-table.ts';
import { busiestShare } from '../../../../src/optimizer/extract/skew.ts';
import type { ComponentView } from '../../../../src/optimizer/rewrite/component-view.ts';

const program: Program = {
  name: 'random',
  parameters: [],
  opaqueTypes: [],
  functions: [],
  lattices: [],
  roles: [],
  channels: [],
  invariants: [],
  lemmas: [],
  history: null,
  workload: null,
};

const view: ComponentView = {
  program,
  component: { role: 'r', relayed: [], observed: [], clauses: [] },
  role: {
    name: 'r',
    external: false,
    size: null,
    of: null,
    parts: null,
    relations: [],
    statics: [],
    timers: [],
    initial: [],
    clauses: [],
  },
};

export interface LeafShape {
  /** Microseconds per command. */
  readonly time: number;
  readonly machines: number;
  /** The number of distinct key values, or null for an unpartitioned leaf. */
  readonly keys: number | null;
  readonly name: string;
}

export function leafOf({ time, machines, keys, name }: LeafShape): Leaf {
  const column = { distinct: keys ?? 1, late: 0, heaviest: 1 / (keys ?? 1) };
  const load = {
    work: NO_WORK,
    functionTime: 0,
    arrivals: [{ channel: 'in', messages: 1, keys: [column] }],
  };
  const policy = { in: [0] };
  return {
    kind: 'leaf',
    component: nodeId(0),
    view: { component: view.component, role: view.role, channels: program.channels },
    partitioning: keys === null ? null : { node: nodeId(0), rule: 'partition', policy },
    load,
    shareOf: keys === null ? () => 1 : busiestShare(load, policy),
    picoseconds: time * 1e6,
    messages: 0,
    machines,
    fixed: 0,
    heaviest: 0,
    keyColumns: keys === null ? 0 : 1,
    key: name,
  };
}

export function cutOf(stay: number, move: number, forwards: number): Cut {
  const names = Array.from({ length: forwards }, (_, at) => `f${at}`);
  return {
    kind: 'cut',
    node: nodeId(100 * stay + 10 * move + forwards),
    rule: 'cut',
    forwards: names.map((name) => ({ name, columns: [], relays: null })),
    stay: classId(stay),
    move: classId(move),
  };
}

export function tableOf(roles: readonly RoleTable[]): PlanTable {
  const space = { planNodes: () => [], viewOf: () => view, roleOf: () => view.component.role };
  const searched = { base: program, space, roots: [] };
  return { searched, model: publishedModel, roles, path: null, counts: [], chosen: {} };
}

/**
 * Generates tables with root class 0. Each class has an unpartitioned leaf, and may have a
 * partitioned leaf and cuts.
 */
export function roleTables(options: { readonly cyclic: boolean }): fc.Arbitrary<RoleTable> {
  const count = options.cyclic ? 3 : 4;
  const classes = Array.from({ length: count }, (_, id) => {
    // Children have larger ids, unless the table may be cyclic.
    const child = fc.integer({
      min: options.cyclic ? 0 : Math.min(id + 1, count - 1),
      max: count - 1,
    });
    const cut = fc.tuple(child, child, fc.integer({ min: 0, max: 1 }));
    const cutsMax = id === 0 ? 2 : 1;
    return fc
      .record({
        time: fc.integer({ min: 1, max: 12 }),
        machines: fc.integer({ min: 1, max: 2 }),
        keys: fc.option(fc.integer({ min: 1, max: 4 })),
        cuts: fc.array(cut, {
          maxLength: id === count - 1 && !options.cyclic ? 0 : cutsMax,
        }),
      })
      .map(({ time, machines, keys, cuts }) => ({
        id: classId(id),
        nodes: [
          leafOf({ time, machines, keys: null, name: `p${id}` }),
          ...(keys === null ? [] : [leafOf({ time, machines, keys, name: `p${id} partitioned` })]),
          ...cuts.map(([stay, move, forwards]) => cutOf(stay, move, forwards)),
        ],
      }));
  });
  return fc.tuple(...classes).map((generated) => ({
    role: 'r',
    root: classId(0),
    classes: options.cyclic ? generated : [...generated].reverse(),
    cyclic: options.cyclic,
  }));
}
