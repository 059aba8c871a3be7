/** Returns the non-empty subsets with at most `max` items, smaller ones first. */
export function subsetsUpTo<T>(items: readonly T[], max: number): readonly (readonly T[])[] {
  const found: (readonly T[])[] = [];
  // The subsets of one size. Each may be extended by the items from index `from` on.
  let layer: { readonly chosen: readonly T[]; readonly from: number }[] = [{ chosen: [], from: 0 }];
  for (let size = 1; size <= max && layer.length > 0; size++) {
    layer = layer.flatMap(({ chosen, from }) =>
      items.slice(from).map((item, at) => ({ chosen: [...chosen, item], from: from + at + 1 })),
    );
    for (const { chosen } of layer) found.push(chosen);
  }
  return found;
}
