/** The clauses of one role beside their dataflow graph, with links to the source. */

import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { counted } from '../../../base/counted.ts';
import { sortedBy, sortedStrings } from '../../../base/order.ts';
import { streamKinds } from '../../../language/analysis/consistency/properties.ts';
import { reportStreams } from '../../../language/analysis/consistency/verdicts.ts';
import { atomOf, type Clause, readsOf } from '../../../language/ir/clause.ts';
import { printClause } from '../../../language/ir/print/clause.ts';
import type { Program, Role } from '../../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../../language/ir/schema.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { Toggle } from './controls.tsx';
import { Graph, type GraphEdge } from './graph.tsx';
import { originOf } from './programs.ts';
import { Code, Notice, textWidth } from './text.tsx';

/** The whole graph of a larger role is too dense to read, so it opens at its first clause. */
const clausesAtOnceMax = 30;

/** The graph around one relation grows by further hops while it has at most this many boxes. */
const neighboursMax = 16;

export function RolePanel(props: { plan: PlanDocument; program: Program; name: string }) {
  const { plan, program, name } = props;
  const role = roleNamed(program, name);
  const [showsGenerated, setShowsGenerated] = useState(false);
  const panel = useRef<HTMLElement>(null);
  useEffect(() => {
    panel.current?.scrollIntoView({ block: 'nearest' });
  }, []);
  const all = useMemo(
    () =>
      role?.clauses.map((clause) => ({ clause, origin: originOf(plan, program, name, clause) })),
    [role],
  );
  const isLarge = (all?.length ?? 0) > clausesAtOnceMax;
  const first = all?.find(({ origin }) => origin?.isWritten) ?? all?.[0];
  const [focused, setFocused] = useState(isLarge ? (first?.clause.head.relation ?? null) : null);
  if (role === undefined || all === undefined) return <Notice text="There is no such role." />;
  const written = all.filter(({ origin }) => origin?.isWritten);
  const generated = all.length - written.length;
  const shown = showsGenerated || written.length === 0 ? all : written;
  const mentions = (clause: Clause): readonly string[] => [
    clause.head.relation,
    ...readsOf(clause),
  ];
  const relations = sortedStrings(shown.flatMap(({ clause }) => mentions(clause)));
  const focus = focused !== null && relations.includes(focused) ? focused : null;
  const isRelated = (clause: Clause): boolean => mentions(clause).includes(focus ?? '');
  const listed = sortedBy(shown, ({ clause }) => (isRelated(clause) ? 0 : 1));
  return (
    <section class="panel" ref={panel} aria-label="Role">
      <div class="toolbar">
        <h2>
          {name}: {counted(all.length, 'clause')}
        </h2>
        <label>
          Show{' '}
          <select
            value={focus ?? ''}
            onChange={({ currentTarget }) => setFocused(currentTarget.value)}
          >
            <option value="">the whole role</option>
            {relations.map((relation) => (
              <option value={relation}>around {relation}</option>
            ))}
          </select>
        </label>
        {generated > 0 && generated < all.length && (
          <Toggle isOn={showsGenerated} onChange={setShowsGenerated}>
            Show {counted(generated, 'generated clause')}
          </Toggle>
        )}
        <span class="faint">
          Rounded boxes are channels, and heavy ones are on disk. A dashed arrow is a negation.
        </span>
      </div>
      <ul class="legend streams" aria-label="Kinds of streams">
        {Object.entries(streamKinds).map(([kind, text]) => (
          <li key={kind}>
            <span class={`stream ${kind}`}>{kind}</span> {text}
          </li>
        ))}
      </ul>
      <div class="dataflow">
        <section class="clauses" aria-label="Clauses" tabIndex={0}>
          {listed.map(({ clause, origin }) => (
            <div key={clause.id} class={isRelated(clause) ? 'related' : ''}>
              <Code text={printClause(clause)} />
              {origin === null ? (
                <span class="faint">generated</span>
              ) : (
                <a href={`#blocked/${origin.span.start}`}>{origin.place}</a>
              )}
            </div>
          ))}
        </section>
        <Dataflow
          {...{ program, role }}
          focused={focus}
          clauses={shown.map(({ clause }) => clause)}
          onFocus={(relation) => setFocused(relation === focus ? null : relation)}
        />
      </div>
    </section>
  );
}

interface DataflowProps {
  readonly program: Program;
  readonly role: Role;
  readonly clauses: readonly Clause[];
  readonly focused: string | null;
  readonly onFocus: (relation: string) => void;
}

function Dataflow({ program, role, clauses, focused, onFocus }: DataflowProps) {
  const edges = new Map<string, GraphEdge>();
  const names = new Set<string>();
  for (const { kind, head, body } of clauses) {
    // A role can send on a channel that it also reads, so the id of the sending end has an `@`.
    const to = kind === 'send' ? `${head.relation}@` : head.relation;
    names.add(to);
    for (const literal of body) {
      const from = atomOf(literal)?.relation;
      if (from === undefined || from === to || roleNamed(program, from) !== undefined) continue;
      const isFocused = [from, head.relation].includes(focused ?? '');
      const style = `${literal.kind === 'negated' ? 'negated' : ''} ${isFocused ? 'chosen' : ''}`;
      names.add(from);
      edges.set(`${from} ${to} ${literal.kind === 'negated'}`, { from, to, style });
    }
  }
  const near = focused === null ? names : neighbours([...edges.values()], [focused, `${focused}@`]);
  const nearIds = [...names].filter((id) => near.has(id));
  const nodes = nearIds.map((id) => {
    const name = id.replace('@', '');
    const isDurable = role.relations.some((each) => each.name === name && each.durable);
    const channel = channelNamed(program, name);
    const relationKind = isDurable ? 'durable' : '';
    const kind = channel === undefined ? relationKind : 'channel';
    const reader = channel?.to ?? role.name;
    const stream = reportStreams(program).find(
      (each) => each.role === reader && each.name === name,
    );
    const content = (
      <button
        type="button"
        class={`relation ${kind} stream ${stream?.kind}`}
        title={stream?.text}
        aria-pressed={name === focused}
        onClick={() => onFocus(name)}
      >
        {id === name ? name : `${name} →`}
      </button>
    );
    return { id, width: textWidth(id, '13px') + 40, height: 26, content };
  });
  const drawn = [...edges.values()].filter(({ from, to }) => near.has(from) && near.has(to));
  return <Graph label="Dataflow" nodes={nodes} edges={drawn} direction="TB" />;
}

/** Returns the ids one hop from `start`, and those further away if they are few. */
function neighbours(edges: readonly GraphEdge[], start: readonly string[]): ReadonlySet<string> {
  const widened = (ids: ReadonlySet<string>): ReadonlySet<string> => {
    const touching = edges.filter(({ from, to }) => ids.has(from) || ids.has(to));
    return new Set([...ids, ...touching.flatMap(({ from, to }) => [from, to])]);
  };
  let near = widened(new Set(start));
  for (;;) {
    const wider = widened(near);
    if (wider.size === near.size || wider.size > neighboursMax) return near;
    near = wider;
  }
}
