/** The equation rule `normalize/fuse-clauses`. */

import { type Clause, readsOf } from '../../../src/language/ir/clause.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import {
  type EquationRule,
  equation,
  type Respelling,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import { unfoldClause } from './unfold.ts';

/** Inlines all relations that qualify, in one step. */
function* inlineViews({ view }: Site): Iterable<Respelling> {
  const { observed } = view.component;
  let { clauses } = view.component;
  const inlined: string[] = [];
  for (;;) {
    const found = nextFusion(view.program, clauses, observed);
    if (found === null) break;
    const { definition, reader, fused } = found;
    clauses = clauses
      .filter((each) => each !== definition)
      .map((each) => (each === reader ? fused : each));
    inlined.push(`\`${definition.head.relation}\``);
  }
  if (inlined.length === 0) return;
  yield { clauses, argument: { kind: 'equivalent' }, summary: `inlines ${inlined.join(', ')}` };
}

/**
 * Finds a relation that one `:-` clause derives and one atom reads. Inlining it exposes a new cut
 * only if the reader sends a message, or uses it to decide which facts persist.
 */
function nextFusion(program: Program, clauses: readonly Clause[], observed: readonly string[]) {
  for (const definition of clauses) {
    const name = definition.head.relation;
    if (definition.kind !== 'now' || observed.includes(name)) continue;
    if (clauses.some((each) => each !== definition && each.head.relation === name)) continue;
    const [reader, ...others] = clauses.filter((clause) => readsOf(clause).includes(name));
    if (reader === undefined || others.length > 0) continue;
    if (readsOf(reader).filter((read) => read === name).length > 1) continue;
    const isKept = reader.kind === 'next' && readsOf(definition).includes(reader.head.relation);
    const fused =
      reader.kind === 'send' || isKept ? unfoldClause(program, reader, definition) : null;
    if (fused !== null) return { definition, reader, fused };
  }
  return null;
}

const program = ({ reader = 'ok@c(x) :~ doubled(c, x)', also = '', invariant = '' }): string => `
role client external
role server {
  relation doubled(c: client, x: int)
  doubled(c, x * 2) :- put(c, x)
  ${reader}
  ${also}
}
channel put(c: client, x: int): client -> server
channel ok(x: int): server -> client
${invariant}
`;

/**
 * Inlines a relation that one clause derives and one clause reads, if that clause sends a message or
 * keeps facts. A cut can then move the computation together with the send.
 *
 *     before   signed(v, g) :- in(v), g = sign(me, v)
 *              store@n(v, g) :~ signed(v, g), node(n)
 *     after    store@n(v, g) :~ in(v), g = sign(me, v), node(n)
 *
 * Likewise, `cell(k) :+ alive(k)` with `alive(k) :- cell(k), !drop(k)` becomes a `persist .. until`.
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
  rewrites: [],
  respell: inlineViews,
  examples: {
    fires: [{ program: program({}), role: 'server' }],
    rejects: [
      {
        program: program({ reader: 'ok@c(0) :~ doubled(c, _)' }),
        role: 'server',
        condition: 'no partial operation is dropped',
      },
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
