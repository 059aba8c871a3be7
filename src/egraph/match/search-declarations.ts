/** What the code of a search may read of the e-graph, by the names that it has there. */
/** In order: a value may use the names before it. */
const declarations: readonly (readonly [name: string, value: string])[] = [
  ['closure', 'input.closure'],
  ['store', 'input.closure.store'],
  ['index', 'input.index'],
  ['ops', 'input.ops'],
  ['constants', 'input.constants'],
  ['payloadNumbers', 'input.payloadNumbers'],
  ['ground', 'input.ground'],
  ['symbols', 'store.symbols'],
  ['starts', 'store.starts'],
  ['children', 'store.children'],
  ['byClass', 'index.members'],
  ['memberEnds', 'index.memberEnds'],
  ['owners', 'store.owners'],
  ['nextParents', 'store.nextParents'],
  ['parentTails', 'store.parentTails'],
  ['parentCounts', 'store.parentCounts'],
  ['leaders', 'store.classes.parents'],
  ['order', 'index.nodes'],
  ['stamps', 'store.stamps'],
  ['since', 'input.since'],
  ['rootSince', 'input.rootSince'],
  ['width', 'table.width'],
];

/** The e-node of the first atom's root follows the register of its class. */
const firstRoot = 1;

/** The test whether the e-node in a register is new. */
export function newnessOf(slot: number): string {
  return `stamps[r${slot}] >= ${slot === firstRoot ? 'rootSince' : 'since'}`;
}

/** Declares what the code uses, and nothing else: V8 would have to read and optimize it in each search. */
export function withDeclarations(code: string): string {
  let text = code;
  for (const [name, value] of declarations.toReversed()) {
    if (text.includes(name)) text = `const ${name} = ${value};\n${text}`;
  }
  return `'use strict';\n${text}`;
}
