/** A program that is correct only if its role is sequential. */

/**
 * Returns a counter that hands out a number two ticks after a request. Without the flag, requests
 * that share a tick get the same number. A `hold` expires unless another one expires first.
 */
export function dispenser(flag: 'sequential' | ''): string {
  return `
role client external
role counter ${flag} {
  durable relation next(n: int)
  relation drawn(c: client, id: int, n: int)
  relation checked(c: client, id: int, n: int)
  relation held(c: client, id: int)
  relation expired(c: client, id: int)

  init next(0)
  next(n + 1) :+ checked(_, _, n)
  next(n) :+ next(n), !checked(_, _, _)
  drawn(c, id, n) :+ take(c, id), next(n)
  checked(c, id, n) :+ drawn(c, id, n)
  ticket@c(id, n) :~ checked(c, id, n)

  held(c, id) :+ hold(c, id)
  held(c, id) :+ held(c, id), !expired(_, _)
  expired(c, id) :- after 10 since held(c, id)
  rang@c(id) :~ expired(c, id)
}
channel take(c: client, id: int): client -> counter reliable
channel hold(c: client, id: int): client -> counter
channel ticket(id: int, n: int): counter -> client
channel rang(id: int): counter -> client
invariant alone now: drawn(_, i, _), drawn(_, j, _) => i == j
workload {
  issue take(me, id) to counter until ticket(id, _)
  clients 8
  retry 20
}
`;
}
