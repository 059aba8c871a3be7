/**
 * Emits the tracking of disk changes for a tick or a fast-path run.
 *
 * A run is written atomically, so a fact that is inserted and deleted within it never reaches the
 * disk. To cancel an insertion in constant time, each record stores its 1-based position `d` in the
 * list of insertions.
 */
import { defined } from '../../../../base/assert.ts';
import { block, factOf, type Lines } from '../js-source.ts';
import type { ModuleContext } from '../module-context.ts';

/**
 * Emits `store_slot(r)`, `erase_slot(r)`, and `written()`, which returns and resets the changes.
 */
export function emitDiskFunctions({ plan, slots }: ModuleContext): Lines {
  const durable = Array.from(plan.layout.stable, ([slot, stable]) => {
    const { derived } = defined(slots[plan.carried.has(slot) ? slot : stable], 'a slot');
    return { slot, fact: factOf('r', derived.arity) };
  });
  return [
    'let WROTE = false;',
    ...durable.flatMap(({ slot, fact }) => [
      `let STORED_${slot} = [], ERASED_${slot} = [];`,
      `function store_${slot}(r) { WROTE = true; r.d = STORED_${slot}.push(r); }`,
      ...block(`function erase_${slot}(r)`, [
        'WROTE = true;',
        `if (r.d === 0) { ERASED_${slot}.push(${fact}); return; }`,
        `const last = STORED_${slot}.pop();`,
        `if (last !== r) { STORED_${slot}[r.d - 1] = last; last.d = r.d; }`,
        'r.d = 0;',
      ]),
    ]),
    ...block('function written()', [
      'if (!WROTE) return NOTHING;',
      'WROTE = false;',
      'const changes = [',
      ...durable.map(
        ({ slot, fact }) =>
          `  { added: STORED_${slot}.map((r) => { r.d = 0; return ${fact}; }), removed: ERASED_${slot} },`,
      ),
      '];',
      ...durable.map(({ slot }) => `STORED_${slot} = []; ERASED_${slot} = [];`),
      'return changes;',
    ]),
  ];
}
