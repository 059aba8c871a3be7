/**
 * What a tick, or a run of them, changes on disk. A fact that comes and goes in between was never there for who reads the disk, which
 * has all of a run or nothing: so what came is a list of records that each know their place in it (`d`, from 1 on).
 */
import { defined } from '../../../base/assert.ts';
import type { ModuleContext } from '../module-context.ts';
import { block, factOf, type Lines } from '../text.ts';

export function diskFunctions({ plan, slots }: ModuleContext): Lines {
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
