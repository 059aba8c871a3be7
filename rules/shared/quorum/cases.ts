/**
 * The example program of the quorum passes: a front end that waits for replies from some stores.
 */

export interface QuorumExample {
  readonly fronts?: number;
  readonly stores: number;
  /** The front end waits for more than this number of replies. */
  readonly threshold: number;
  /** The clause that retransmits open requests. */
  readonly again?: string;
  /** Flags of the channel to the stores. */
  readonly flags?: string;
  /** Extra clauses for each role, and extra declarations. */
  readonly front?: string;
  readonly store?: string;
  readonly tail?: string;
}

export function quorumExample({
  fronts = 1,
  stores,
  threshold,
  again = 'asked(x) :- tick(), open(x)',
  flags = '',
  front = '',
  store = '',
  tail = '',
}: QuorumExample): string {
  return `
role client external
role front${fronts === 1 ? '' : `[${fronts}]`} {
  relation asked(x: int)
  relation open(x: int)
  relation heard(s: store, x: int)
  relation tally(n: int, x: int)
  relation done(x: int)
  timer tick every 100
  asked(x) :- put(x)
  ${again}
  open(x) :- asked(x)
  open(x) :+ open(x), !done(x)
  copy@s(x) :~ asked(x), store(s)
  heard(s, x) :- got(s, x)
  persist heard
  tally(count<s>, x) :- heard(s, x)
  done(x) :- tally(n, x), n > ${threshold}
  ok@c(x) :~ done(x), client(c)
  ${front}
}
role store[${stores}] {
  got@f(me, x) :~ copy(x), front(f)
  ${store}
}
channel put(x: int): client -> front
channel copy(x: int): front -> store ${flags}
channel got(s: store, x: int): store -> front
channel ok(x: int): front -> client
workload { issue put(id) to front until ok(id) }
${tail}
`;
}
