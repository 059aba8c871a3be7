/** The type of a pass mutant, and the program that most of them extend: a server and a store. */
import type { ConditionMutant } from '../condition-mutant.ts';

export interface PassMutant extends Omit<ConditionMutant, 'outcome'> {
  /** `as it was`: another condition rejects the rewrite. */
  readonly outcome: ConditionMutant['outcome'] | 'as it was';
}

/** What a case adds to the server, the store and their channel. */
interface Additions {
  readonly server?: string;
  readonly store?: string;
  readonly copy?: string;
  readonly flags?: string;
  readonly of?: string;
  readonly tail?: string;
}

export const serverAndStore = ({
  server = '',
  store = '',
  copy = 'x: int',
  flags = 'reliable',
  of = '',
  tail = '',
}: Additions): string => `
role client external
role server {
  relation seen(x: int)
  relation pair(y: int, x: int)
  seen(x) :- put(_, x)
  persist seen
  ok@c(x) :~ put(c, x)
  ${server}
}
role store ${of} {
  relation held(x: int)
  relation total(n: int)
  relation up(n: int)
  ${store}
}
channel put(c: client, x: int): client -> server reliable
channel get(c: client): client -> server reliable
channel ask(c: client): client -> store reliable
channel copy(${copy}): server -> store ${flags}
channel ok(x: int): server -> client
channel big(x: int): store -> client
channel small(x: int): store -> client
channel got(x: int): store -> client reliable bag
${tail}
`;
