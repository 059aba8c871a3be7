/**
 * A brute-force oracle for AC equality. It applies every equation in every context, over all
 * multisets up to a given size.
 */

/** A node of a script. Nodes are identified by index, and children precede parents. */
export type SumNode =
  | { readonly kind: 'leaf' }
  | { readonly kind: 'sum'; readonly children: readonly number[] }
  | { readonly kind: 'function'; readonly child: number };

export type SumScript = {
  readonly nodes: readonly SumNode[];
  readonly unions: readonly (readonly [number, number])[];
};

/**
 * Returns a representative for each node. The result is exact for sets, which are finitely many.
 * For multisets it has only the equalities derivable with at most `sizeMax` elements per sum.
 */
export function naiveSums(
  { nodes, unions }: SumScript,
  isIdempotent: boolean,
  sizeMax: number,
): readonly number[] {
  const universe = multisets(nodes.length, sizeMax, isIdempotent);
  const leaders = new Map(universe.map((each) => [each.join(), each.join()]));
  const normal = (elements: readonly number[]): string => {
    const sorted = elements.toSorted((left, right) => left - right);
    return (isIdempotent ? [...new Set(sorted)] : sorted).join();
  };
  const find = (key: string): string => {
    const leader = leaders.get(key) ?? key;
    return leader === key ? key : find(leader);
  };
  const equations: (readonly [readonly number[], readonly number[]])[] = [
    ...unions.map(([left, right]) => [[left], [right]] as const),
    ...nodes.flatMap((node, index) =>
      node.kind === 'sum' ? [[[index], node.children] as const] : [],
    ),
  ];
  const applyEquations = (): boolean => {
    let changed = false;
    for (const [left, right] of equations) {
      for (const context of universe) {
        const sides = [left, right].map((side) => normal([...side, ...context]));
        if (!sides.every((side) => leaders.has(side))) continue;
        const [from = '', to = ''] = sides.map(find);
        if (from === to) continue;
        leaders.set(from, to);
        changed = true;
      }
    }
    return changed;
  };
  const functions = nodes.flatMap((node, index) =>
    node.kind === 'function' ? [{ index, child: node.child }] : [],
  );
  const areEqual = (left: number, right: number): boolean => find(`${left}`) === find(`${right}`);
  for (let changed = true; changed; ) {
    changed = applyEquations();
    for (const one of functions) {
      for (const other of functions) {
        if (!areEqual(one.child, other.child) || areEqual(one.index, other.index)) continue;
        equations.push([[one.index], [other.index]]);
        changed = true;
      }
    }
  }
  return nodes.map((_, index) => nodes.findIndex((__, other) => areEqual(other, index)));
}

function multisets(count: number, sizeMax: number, isSet: boolean): readonly (readonly number[])[] {
  const all: (readonly number[])[] = [[]];
  // `all` grows during the loop.
  for (const multiset of all) {
    if (multiset.length === sizeMax) continue;
    const last = multiset.at(-1) ?? 0;
    const first = isSet && multiset.length > 0 ? last + 1 : last;
    for (let next = first; next < count; next++) all.push([...multiset, next]);
  }
  return all;
}
