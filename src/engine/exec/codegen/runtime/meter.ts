/**
 * Counts the facts that each clause derives in a tick and did not derive in the previous one. This
 * is the work that an incremental engine must do.
 */
import { defined } from '../../../../base/assert.ts';
import { type Fact, keyOfFact } from '../../value.ts';

interface Counter {
  /** The current number of derivations of each head fact. */
  times: Map<string, number>;
  /** The facts whose count changed in this tick, with their count before it. */
  readonly before: Map<string, number>;
  readonly isEvent: boolean;
}

/** The counters of one machine. Generated code calls `row`, `found` and `redo` by name. */
export class Meter {
  /** The blocks that code from `withBlockCounts` has entered. */
  blocks = 0;
  /** By clause: those of them that are in its own code. */
  readonly clauseBlocks: number[];
  readonly #counters: readonly Counter[];
  /** The clauses whose counts changed in this tick. A message affects few of possibly thousands. */
  #changed: number[] = [];

  /** `isEventClause` marks the clauses that keep no derivations from one tick to the next. */
  constructor(isEventClause: readonly boolean[]) {
    this.clauseBlocks = isEventClause.map(() => 0);
    this.#counters = isEventClause.map((isEvent) => ({
      times: new Map(),
      before: new Map(),
      isEvent,
    }));
  }

  /** Adds `sign` to the number of derivations of a head fact. */
  row(clause: number, sign: number, row: Fact): void {
    const { times } = this.#at(clause);
    const key = keyOfFact(row);
    const now = times.get(key) ?? 0;
    this.#remember(clause, key, now);
    times.set(key, now + sign);
  }

  /** Marks a head fact as derived, however often it is found. */
  found(clause: number, row: Fact): void {
    const { times } = this.#at(clause);
    const key = keyOfFact(row);
    this.#remember(clause, key, times.get(key) ?? 0);
    times.set(key, 1);
  }

  /** Resets the clause's counts before it is recomputed. */
  redo(clause: number): void {
    const { times } = this.#at(clause);
    for (const [key, count] of times) {
      this.#remember(clause, key, count);
      times.set(key, 0);
    }
  }

  /** Ends the tick and returns the number of new head facts by clause. */
  take(): number[] {
    const derived = new Array<number>(this.#counters.length).fill(0);
    for (const clause of this.#changed) derived[clause] = countNewFacts(this.#at(clause));
    this.#changed = [];
    return derived;
  }

  clear(): void {
    this.#changed = [];
    for (const { times, before } of this.#counters) {
      times.clear();
      before.clear();
    }
  }

  #remember(clause: number, key: string, count: number): void {
    const { before } = this.#at(clause);
    if (before.size === 0) this.#changed.push(clause);
    if (!before.has(key)) before.set(key, count);
  }

  #at(clause: number): Counter {
    return defined(this.#counters[clause], 'a clause of the role');
  }
}

function countNewFacts({ times, before, isEvent }: Counter): number {
  let fresh = 0;
  for (const [key, count] of before) {
    const now = times.get(key) ?? 0;
    if (now > 0 && count <= 0) fresh += 1;
    if (now === 0 || isEvent) times.delete(key);
  }
  before.clear();
  return fresh;
}

/**
 * Makes generated code count each function call, iteration and branch that it enters. Only the
 * record classes come before the factory, which declares `METER`.
 *
 * A clause's own code begins with a comment that starts with its id. It ends before the next
 * comment, empty line or line with less indentation.
 */
export function withBlockCounts(text: string, clauseIds: readonly string[]): string {
  const factory = text.indexOf('\nreturn (function');
  const opening = /^ *(?:function \w+\([^)]*\) \{|(?:if|for|while) \(.*\) \{$)/;
  let owner = { index: -1, depth: 0 };
  const counted = (line: string): string => {
    const depth = line.search(/\S/);
    if (depth < owner.depth || line.startsWith('//', depth)) {
      const id = /^ *\/\/ (\S+) {2}/.exec(line)?.[1];
      owner = { index: id === undefined ? -1 : clauseIds.indexOf(id), depth: Math.max(depth, 0) };
    }
    const own = owner.index === -1 ? '' : ` METER.clauseBlocks[${owner.index}] += 1;`;
    return line.replace(opening, `$& METER.blocks += 1;${own}`);
  };
  return text.slice(0, factory) + text.slice(factory).split('\n').map(counted).join('\n');
}
