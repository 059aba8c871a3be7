/** What the examples of rules about quorums have in common: a front that goes on after some answers of its stores. */

export interface QuorumExample {
  readonly fronts?: number;
  readonly stores: number;
  /** Answers that are not enough yet: one more is. */
  readonly least: number;
  /** The clause that tells the stores again what is still open. */
  readonly again?: string;
  /** Flags of the channel to the stores. */
  readonly flags?: string;
  /** More clauses of either role, and more declarations. */
  readonly front?: string;
  readonly store?: string;
  readonly tail?: string;
}

export function quorumExample({
  fronts = 1,
  stores,
  least,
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
  done(x) :- tally(n, x), n > ${least}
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
