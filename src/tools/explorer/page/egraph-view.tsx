/** The e-graph, from one e-class outward. Selecting an e-node shows or hides its children. */

import { useMemo, useState } from 'preact/hooks';
import { groupBy } from '../../../base/collections.ts';
import { counted, grouped } from '../../../base/counted.ts';
import { microseconds, rate } from '../../../base/figures.ts';
import { sortedBy } from '../../../base/order.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import type { EGraphDocument, ENodeDocument } from '../document.ts';
import { Graph, type GraphEdge, type GraphNode } from './graph.tsx';
import { Notice, Prose } from './text.tsx';

type ENode = ENodeDocument & { readonly id: string };

/** An e-class shows this many e-nodes at first. */
const rowsAtFirst = 6;

/** The sorts of e-classes whose e-nodes have long descriptions. Their chosen ones start open. */
const wideSorts = new Set<string | undefined>(['program', 'plan', 'service', 'role']);

export function EGraphView(props: { plan: PlanDocument; egraph: EGraphDocument | null }) {
  const { plan, egraph } = props;
  if (egraph !== null) return <Browser plan={plan} egraph={egraph} />;
  return <Notice text="A plan file has no e-graph. Explore the program, or its saved run." />;
}

/** The view starts at the root, or at the plans of one role in the chosen branch. */
function startsOf(plan: PlanDocument, { nodes, root_eclasses: roots }: EGraphDocument) {
  const branches = Object.values(nodes).filter(({ op }) => op.startsWith('expansion'));
  const children = branches.find(({ chosen }) => chosen)?.children ?? [];
  const plans = children.flatMap((child) => nodes[child]?.eclass ?? []);
  // The first e-node of a plan class runs a component alone, and the component names its role.
  const roleOf = (start: string): string => {
    const component = nodes[`${start}.0`]?.children[0] ?? '';
    return nodes[component]?.op.split(',')[0] ?? start;
  };
  const [root = ''] = roots;
  const titleOf = (start: string): string =>
    start === root ? 'the whole program' : `the plans of ${roleOf(start)}`;
  const busiest = plans.find((start) => roleOf(start) === plan.original.predicted.bottleneck);
  return {
    starts: [...roots, ...plans],
    titleOf,
    preferred: (branches.length === 1 && busiest) || root,
  };
}

function Browser({ plan, egraph }: { plan: PlanDocument; egraph: EGraphDocument }) {
  const { nodes, class_data: types } = egraph;
  const classes = useMemo(() => {
    // The chosen e-node comes first, and then the others from the fewest machines to the most.
    const rank = ({ chosen, machines }: ENode): number => (chosen ? -1 : (machines ?? 1e9));
    const all = Object.entries(nodes).map(([id, node]) => ({ ...node, id }));
    return groupBy(sortedBy(all, rank), ({ eclass }) => eclass);
  }, [egraph]);
  const { starts, preferred, titleOf } = startsOf(plan, egraph);
  const [start, setStart] = useState(preferred);
  /** The e-nodes that the user has opened or closed, and the e-classes that show all their rows. */
  const [toggled, setToggled] = useState<ReadonlySet<string>>(new Set());
  const [inspected, setInspected] = useState<ENode | null>(null);
  const toggle = (id: string): void => {
    const next = new Set(toggled);
    if (toggled.has(id)) next.delete(id);
    else next.add(id);
    setToggled(next);
  };
  const isOpen = ({ id, chosen, eclass }: ENode): boolean => {
    const startsOpen = chosen === true && wideSorts.has(types[eclass]?.type);
    return toggled.has(id) ? !startsOpen : startsOpen;
  };

  const boxes: GraphNode[] = [];
  const edges: GraphEdge[] = [];
  const reached = new Set([start]);
  for (const id of reached) {
    const all = classes.get(id) ?? [];
    const shown = toggled.has(id) ? all : all.slice(0, rowsAtFirst);
    for (const [at, node] of shown.entries()) {
      for (const child of isOpen(node) ? node.children : []) {
        const to = nodes[child]?.eclass ?? '';
        reached.add(to);
        edges.push({ from: id, to, row: at + 1, style: node.chosen ? 'chosen' : '' });
      }
    }
    const row = (node: ENode) => (
      <button
        type="button"
        key={node.id}
        class={node.chosen ? 'chosen' : ''}
        aria-expanded={node.children.length === 0 ? undefined : isOpen(node)}
        title={node.op}
        onClick={() => toggle(node.id)}
        onFocus={() => setInspected(node)}
      >
        <Row node={node} isPlan={types[id]?.type === 'plan' || 'machines' in node} />
      </button>
    );
    const content = (
      <div class="eclass">
        <div>
          <span>
            <b>e-class {id}</b> {types[id]?.type}, {counted(all.length, 'e-node')}
          </span>
          {all.length > rowsAtFirst && (
            <button type="button" onClick={() => toggle(id)}>
              {shown === all ? 'fewer' : 'all'}
            </button>
          )}
        </div>
        {shown.map(row)}
      </div>
    );
    const rows = shown.length + 1;
    const width = wideSorts.has(types[id]?.type) ? 350 : 250;
    boxes.push({ id, width, height: 40 * rows, rows, content });
  }
  const costText = `A cost is the machines needed for ${rate(plan.plan.predicted.throughput)}.`;
  return (
    <section class="panel tall" aria-label="E-graph">
      <div class="toolbar">
        <label>
          Start from{' '}
          <select value={start} onChange={({ currentTarget }) => setStart(currentTarget.value)}>
            {starts.map((each) => (
              <option value={each}>{titleOf(each)}</option>
            ))}
          </select>
        </label>
        <span class="faint">
          {grouped(reached.size)} of {counted(classes.size, 'e-class', 'e-classes')} shown. ✓ marks
          the chosen e-nodes. {costText} Select an e-node to expand it.
        </span>
      </div>
      <Graph label="E-classes" nodes={boxes} edges={edges} direction="LR" />
      <p aria-live="polite">{inspected !== null && <Prose text={inspected.op} />}</p>
    </section>
  );
}

function Row({ node, isPlan }: { node: ENode; isPlan: boolean }) {
  const { op, chosen, machines, microseconds: time, fastest, pruned } = node;
  let cost = machines === null ? 'too slow' : 'excluded';
  if (typeof machines === 'number') cost = counted(machines, 'machine');
  const [name, ...rest] = op.replace(/^expansion: /, '').split(': ');
  const alone = op === 'alone' ? 'runs on one process per member' : '';
  const limit = fastest && `up to ${rate(fastest.throughput)}, limited by ${fastest.bottleneck}`;
  const details = [
    time && microseconds(time),
    alone,
    rest.join(': '),
    limit,
    pruned && 'cuts pruned',
  ];
  return (
    <>
      <span class="line">
        <b>
          {chosen && '✓ '}
          {name}
        </b>{' '}
        {isPlan && <span>{cost}</span>}
      </span>
      <span class="faint">{details.filter(Boolean).join(', ').replaceAll('`', '')}</span>
    </>
  );
}
