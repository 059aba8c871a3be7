/** The two sides of a benchmark: the original program and its optimized plan. */

export type Side = 'original' | 'optimized';

export type BothSides<T> = Readonly<Record<Side, T>>;

export const sides: readonly Side[] = ['original', 'optimized'];
