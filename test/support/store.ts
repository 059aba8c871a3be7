/** Loads shipped key-value stores for simulations, with edits that make mutants of them. */

import { expect } from 'vitest';
import type { Source } from '../../src/base/source.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { linkImports } from '../../src/language/syntax/link.ts';
import { programOf, readImport, shippedSource } from './protocols.ts';

/** Replaces the first occurrence of a text. */
export type Edit = readonly [from: string, to: string];

type Parameters = Readonly<Record<string, number>>;

/** Leaves the store three keys, so that gets see the puts of other clients. */
export function editedStore(source: Source, set: Parameters, ...edits: readonly Edit[]): Program {
  let { text } = source;
  for (const [from, to] of [['keys 100', 'keys 3'], ...edits] as const) {
    expect(text).toContain(from);
    text = text.replace(from, to);
  }
  return programOf({ ...source, text }, { set });
}

/** The store of `raft.ir` on the shipped log of this name. */
export function storeOn(log: string, set: Parameters = {}, ...edits: readonly Edit[]): Program {
  const [store = ''] = shippedSource('raft').text.split('\n// Raft.\n');
  const text = store.replace('replicated by raft {', `replicated by ${log} {`);
  const linked = linkImports({ name: 'store.ir', text }, readImport);
  if (linked.kind === 'err') throw new Error(linked.error[0]?.message);
  return editedStore(linked.value, set, ...edits);
}
