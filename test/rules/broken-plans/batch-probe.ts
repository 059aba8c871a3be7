/**
 * A program that detects faulty batch streams. One component numbers the ticks with a report and
 * derives two facts in each. The other sends `oops` to a watcher unless these arrive atomically,
 * one tick at a time and in order.
 */
export const batchProbe = (answers: 'reliable' | 'lossy'): string => `
role client external
role watcher external
role front {
  report@s(c, x) :~ vote(c, x), server(s)
}
role server {
  relation total(n: int)
  relation alarm(n: int, half: int)
  relation raised(n: int)
  relation one(n: int)
  relation two(n: int)
  init total(0)
  total(n + 1) :+ total(n), report(_, _)
  total(n) :+ total(n), !report(_, _)
  alarm(n, 0) :- report(_, _), total(n)
  alarm(n, 1) :- report(_, _), total(n)
  told@c(x) :~ report(c, x)
  raised(n) :- alarm(n, _)
  persist raised
  one(n) :+ alarm(n, _)
  two(n) :+ one(n)
  persist two
  oops@w("half") :~ alarm(n, 0), !alarm(n, 1), watcher(w)
  oops@w("both") :~ alarm(0, _), alarm(1, _), watcher(w)
  oops@w("gap") :~ alarm(1, _), !raised(0), watcher(w)
  oops@w("late") :~ alarm(1, _), !two(0), watcher(w)
  calm@c() :~ ask(c), !raised(_)
  state@c(n) :~ ask(c), raised(n)
}
channel vote(c: client, x: int): client -> front reliable
channel report(c: client, x: int): front -> server reliable
channel ask(c: client): client -> server reliable
channel told(x: int): server -> client lossy
channel calm(): server -> client ${answers}
channel state(n: int): server -> client ${answers}
channel oops(what: string): server -> watcher ${answers}
`;
