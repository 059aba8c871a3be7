/** Small programs in which one construct keeps `server` from scaling. */

/** Source text for the places at which a program varies. */
type Parts = Readonly<Partial<Record<string, string>>>;

/** A store behind a front end that costs little, so that `server` is the bottleneck. */
export function store({ clauses = '', put = '', done = '', rest = '' }: Parts): string {
  return `function work(x: int): int extern cost 40

role client external
role front {
  put@s(c, id, k) :~ write(c, id, k), server(s)
}
role server {
  relation cell(k: int, x: int)

  cell(k, work(id)) :- put(_, id, k)
  persist cell
  done@c(id) :~ put(c, id, _)
  ${clauses}
}

channel write(c: client, id: int, k: int): client -> front
channel put(c: client, id: int, k: int): front -> server ${put}
channel done(id: int): server -> client ${done}
${rest}
workload {
  issue write(me, id, key) to front until done(id)
  keys 1000
  clients 8
}
`;
}

/** A server whose work is all in a broadcast. Its counter rules out partitioning it as a whole. */
export function broadcast({ flags = '', sent = 'id', sink = '' }: Parts): string {
  return `role client external
role server {
  relation next(n: int)
  init next(0)

  next(n + 1) :+ next(n), write(_, _, _)
  next(n) :+ next(n), !write(_, _, _)
  done@c(id, n) :~ write(c, id, _), next(n)
  copy@s(${sent}) :~ write(_, id, _), sink(s)
}
role sink[8] {
  relation last(x: int)

  last(x) :+ copy(x)
  ${sink}
}

channel write(c: client, id: int, k: int): client -> server
channel done(id: int, n: int): server -> client
channel copy(x: int): server -> sink ${flags}

workload {
  issue write(me, id, key) to server until done(id, _)
  clients 8
}
`;
}

/** A server with two services that each number their commands, and report on one timer. */
export const twoServices = `function work(x: int): int extern cost 40

role client external
role front {
  ask@s(c, id) :~ write(c, id), server(s)
  note@s(c, id) :~ write(c, id), server(s)
}
role server {
  durable relation asks(c: client, n: int)
  durable relation notes(c: client, n: int)
  timer beat every 100

  asks(c, index<c, work(id)>) :- ask(c, id)
  done@c(id) :~ ask(c, id), asks(c, _)
  asked@c(n) :~ beat(), stable asks(c, n)
  notes(c, index<c, work(id)>) :- note(c, id)
  noted@c(n) :~ beat(), stable notes(c, n)
}

channel write(c: client, id: int): client -> front
channel ask(c: client, id: int): front -> server
channel note(c: client, id: int): front -> server
channel done(id: int): server -> client
channel asked(n: int): server -> client
channel noted(n: int): server -> client

workload {
  issue write(me, id) to front until done(id)
  clients 8
}
`;

/** A store whose invariant holds only because `put` is `ordered`. */
export const needsOrder = `function work(x: int): int extern cost 40

role client external
role front {
  put@s(id, k) :~ write(_, id, k), server(s)
  done@c(id) :~ write(c, id, _)
}
role server {
  relation seen(k: int, id: int, x: int)

  seen(k, id, work(id)) :+ put(id, k)
  persist seen
}

channel write(c: client, id: int, k: int): client -> front reliable ordered
channel put(id: int, k: int): front -> server ordered
channel done(id: int): front -> client

invariant inOrder now: put(id, k), seen(k, earlier, _) => earlier <= id

workload {
  issue write(me, id, key) to front until done(id)
  keys 8
}
`;

/** Its replicas agree only if they get the writes to a key in one order. Such writes are rare. */
export const needsOrderPerKey = `function work(x: int): int extern cost 40

role client external
role front {
  put@s(c, id, k) :~ write(c, id, k), server(s)
}
role server sequential {
  copy@r(k, work(id)) :~ put(_, id, k), replica(r)
  done@c(id) :~ put(c, id, _)
}
role replica[2] sequential {
  cell(k, x) :+ copy(k, x)
  cell(k, x) :+ cell(k, x), !copy(k, _)
}

channel write(c: client, id: int, k: int): client -> front reliable
channel put(c: client, id: int, k: int): front -> server reliable
channel copy(k: int, x: int): server -> replica reliable ordered
channel done(id: int): server -> client reliable

eventually agree: cell@a(k, x), cell@b(k, y) => x == y

workload {
  issue write(me, id, key) to front until done(id)
  keys 1000000
  clients 8
}
`;

/** A server that must resend until it gets through. Its timer also sends a reliable message. */
export const needsResends = `function work(x: int): int extern cost 40

role client external
role front {
  put@s(c, id) :~ write(c, id), server(s)
  noted@s(c, id) :~ note(c, id), server(s)
}
role server {
  timer resend every 50

  open(c, id, work(id)) :- put(c, id), !seen(c, id)
  seen(c, id) :+ put(c, id)
  persist seen
  open(c, id, x) :+ open(c, id, x), !noted(c, id)
  note@f(c, id) :~ resend(), open(c, id, _), front(f)
  done@c(id) :~ noted(c, id), open(c, id, _)
}

channel write(c: client, id: int): client -> front
channel put(c: client, id: int): front -> server
channel note(c: client, id: int): server -> front reliable
channel noted(c: client, id: int): front -> server
channel done(id: int): server -> client reliable

workload {
  issue write(me, id) to front until done(id)
  clients 8
  retry 500
}
`;
