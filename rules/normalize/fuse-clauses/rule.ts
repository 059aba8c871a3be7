/** The equation rule `normalize/fuse-clauses`. */

import { groupBy, groupByEach } from '../../../src/base/collections.ts';
import { compareNumbers } from '../../../src/base/order.ts';
import type { EGraph } from '../../../src/egraph/egraph.ts';
import type { ClassId } from '../../../src/egraph/ids.ts';
import { substitution } from '../../../src/egraph/match/substitution.ts';
import { type Rule as EGraphRule, searchRewrite } from '../../../src/egraph/rule.ts';
import { childrenFirst } from '../../../src/egraph/term.ts';
import { type Clause, readsOf } from '../../../src/ir/clause.ts';
import {
  type ComponentPayload,
  clauseTerm,
  type Payload,
  type ScanPayload,
  termClause,
} from '../../../src/rewrite/language.ts';
import { oldestNode, oldestTerm } from '../../../src/rewrite/oldest.ts';
import { type EquationRule, equation } from '../../../src/rewrite/rule.ts';
import { unfoldClause } from './unfold.ts';

interface Fusion {
  readonly reader: ClassId;
  readonly definition: ClassId;
  readonly clause: Clause;
}

/**
 * Finds relations that one `:-` clause derives, one atom of a sending clause reads, and nothing
 * else observes.
 */
function fusions(
  egraph: EGraph<Payload>,
  component: readonly ClassId[],
  observed: readonly string[],
): readonly Fusion[] {
  const clauses = component.map((id) => ({ id, clause: termClause(oldestTerm(egraph, id)) }));
  const definitions = groupBy(clauses, ({ clause }) => clause.head.relation);
  const readers = groupByEach(clauses, ({ clause }) => readsOf(clause));
  return clauses.flatMap(({ id: definition, clause: source }) => {
    const name = source.head.relation;
    const [reader, ...more] = readers.get(name) ?? [];
    const isSingle = definitions.get(name)?.length === 1 && more.length === 0;
    if (source.kind !== 'now' || !isSingle || observed.includes(name)) return [];
    if (reader === undefined || reader.clause.kind !== 'send') return [];
    const fused = unfoldClause(reader.clause, source);
    return fused === null ? [] : [{ reader: reader.id, definition, clause: fused }];
  });
}

function contentsOf(
  egraph: EGraph<Payload>,
  node: ClassId,
): { payload: ComponentPayload; clauses: readonly ClassId[] } {
  const { payload, children } = egraph.node(oldestNode(egraph, node));
  return { payload: payload as ComponentPayload, clauses: children };
}

/** Returns the static relations that the clauses scan. */
function staticScans(egraph: EGraph<Payload>, clauses: readonly ClassId[]): ReadonlySet<string> {
  const parts = clauses.flatMap((id) => childrenFirst(oldestTerm(egraph, id)));
  return new Set(
    parts.flatMap(({ op, payload }) => {
      const scan = payload as ScanPayload;
      return op === 'scan' && scan.rigid ? [scan.relation] : [];
    }),
  );
}

const fuse: EGraphRule<Payload> = searchRewrite<Payload>(
  'normalize/fuse-clauses/inline',
  (egraph) =>
    egraph
      .nodesWith('component')
      .filter((node) => oldestNode(egraph, node) === node)
      .filter((node) => {
        const { payload, clauses } = contentsOf(egraph, node);
        return fusions(egraph, clauses, payload.observed).length > 0;
      })
      .map((node) => ({ root: node, substitution: substitution<Payload>({}) })),
  (egraph, _, root) => {
    const { payload, clauses } = contentsOf(egraph, root);
    let rest = clauses;
    const added: ClassId[] = [];
    for (const { reader, definition, clause } of fusions(egraph, clauses, payload.observed)) {
      // A clause used by an earlier fusion is handled when the fused component is matched.
      if (!rest.includes(reader) || !rest.includes(definition)) continue;
      rest = rest.filter((id) => id !== reader && id !== definition);
      added.push(egraph.addTerm(clauseTerm(clause, staticScans(egraph, clauses))));
    }
    const children = [...rest, ...added].sort(compareNumbers);
    return egraph.add('component', children, payload);
  },
);

const program = ({ also = '', invariant = '' }): string => `
role client external
role server {
  relation doubled(c: client, x: int)
  doubled(c, y) :- put(c, x), y = x * 2
  ok@c(x) :~ doubled(c, x)
  ${also}
}
channel put(c: client, x: int): client -> server
channel ok(x: int): server -> client
${invariant}
`;

/**
 * Inlines a relation that one clause derives and one sending clause reads. A cut can then move the
 * computation together with the send.
 *
 *     before   signed(v, g) :- in(v), g = sign(me, v)
 *              store@n(v, g) :~ signed(v, g), node(n)
 *     after    store@n(v, g) :~ in(v), g = sign(me, v), node(n)
 *
 * This is the unfolding step of Tamaki and Sato (1984): within a tick, a relation with one defining
 * clause equals that clause's body. The definition is removed, so the rule does not apply if the
 * relation has a second defining clause, a second reader, initial facts, a lattice column or a
 * disk, or if an invariant mentions it.
 */
export const fuseClauses: EquationRule = equation({
  name: 'normalize/fuse-clauses',
  cites: [],
  law: 'a relation derived by a single same-tick clause equals the body of that clause',
  rewrites: [fuse],
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    rejects: [
      {
        program: program({ also: 'doubled(c, 0) :- put(c, _)' }),
        role: 'server',
        condition: 'one clause derives the relation',
      },
      {
        program: program({ also: 'ok@c(0) :~ put(c, x), !doubled(c, x)' }),
        role: 'server',
        condition: 'one sending clause reads it',
      },
      {
        program: program({ invariant: 'invariant even: doubled(_, x) => x % 2 == 0' }),
        role: 'server',
        condition: 'no invariant refers to it',
      },
    ],
  },
});
