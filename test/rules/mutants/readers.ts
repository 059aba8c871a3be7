/**
 * Receiver clauses that make duplicates (`noteCounts`) and reordering (`logGaps`) visible to
 * clients.
 */

export const noteCounts =
  'relation n(k: int)  init n(0)  n(k + 1) :+ n(k), note(_)  n(k) :+ n(k), !note(_)  counted@c(k) :~ note(_), n(k), client(c)';

export const logGaps =
  'held(x) :- log(x)  persist held  gap@c(x) :~ log(x), x > 1, !held(1), client(c)';
