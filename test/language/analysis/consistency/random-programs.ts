/**
 * Random programs for the consistency analysis. One family composes clauses freely. The others vary
 * each part of a seal or of a replicated store, because free composition almost never builds one.
 * All have the inputs `a`, `b` and `q`, and the output `out`.
 */
import { Prng } from '../../../../src/base/prng.ts';

/** A channel, the receiving member and two integers. */
export type Input = readonly ['a' | 'b' | 'q', number, number, number];

export interface Sample {
  readonly text: string;
  readonly inputSets: readonly (readonly Input[])[];
}

const families = { composed, sealed, replicated } as const;
export type Family = 'composed' | 'sealed' | 'replicated';

export function sampleOf(family: Family, seed: number): Sample {
  return families[family](Prng.fromSeed(seed).split());
}

export function programText(
  body: string,
  {
    members = 1,
    a = '',
    b = '',
    tail = '',
  }: { members?: number; a?: string; b?: string; tail?: string } = {},
): string {
  return `role client external
role node[${members}] {
${body}
}
channel a(x: int, y: int): client -> node ${a}
channel b(x: int, y: int): client -> node ${b}
channel q(x: int, y: int): client -> node
channel out(x: int, y: int): node -> client
${tail}`;
}

function composed(random: Prng): Sample {
  const names = ['a', 'b', 'q'];
  const lines = ['timer t every 10'];
  const channels: string[] = [];
  const read = (): string => random.pick(random.chance(0.8) ? names.slice(-2) : names);
  const body = (): string => {
    const [r, s] = [read(), read()];
    const test = random.pick(['y >= 2', 'y < 2', 'y == 1', '0 - y < -1', 'x < y']);
    return random.pick([
      ...[`${r}(x, y)`, `${r}(x, y)`, `${r}(y, x)`, `${r}(x, y), ${test}`, `${r}(x, y), ${test}`],
      ...[`${r}(x, y), ${s}(x, _)`, `${r}(x, z), ${s}(z, y)`, `${r}(x, y), ${s}(_, y)`],
      ...[`${r}(x, y), !${s}(x, _)`, `${r}(x, y), !${s}(x, 2)`, `${r}(x, y), t()`],
      ...[
        `${r}(x, 1), y = 1`,
        `${r}(x, z), y = 3 - z`,
        `after 5 since ${r}(x, y)`,
        `stable ${r}(x, y)`,
      ],
    ]);
  };
  const head = (): string =>
    random.pick(['x, y', 'x, y', 'x, 1', `x, ${random.pick(['count', 'max', 'min', 'sum'])}<y>`]);
  for (let index = 0, count = random.between(2, 4); index < count; index++) {
    const name = `r${index}`;
    const type = random.pick(['int', 'int', 'int', 'max<int>', 'min<int>']);
    if (index > 1 && random.chance(0.25)) {
      channels.push(`channel ${name}(x: int, y: ${type}): node -> node`);
      lines.push(`${name}@me(x, y) :~ ${body()}`);
    } else {
      const from =
        index < 2 && random.chance(0.8)
          ? `(x, y) :- ${names[index]}(x, y)`
          : `(${head()}) ${random.pick([':-', ':-', ':+'])} ${body()}`;
      lines.push(
        `${random.pick(['', 'durable '])}relation ${name}(x: int, y: ${type})`,
        `${name}${from}`,
      );
      if (random.chance(index < 2 ? 0.75 : 0.3)) lines.push(`persist ${name}`);
      else if (random.chance(0.3))
        lines.push(`${name}(x, y) :+ ${name}(x, y), !${random.pick(['t()', 'b(x, _)'])}`);
      if (random.chance(0.1)) lines.push(`init ${name}(1, 1)`);
    }
    names.push(name);
  }
  if (random.chance(0.25))
    lines.push(`r${random.below(2)}(x, y) ${random.pick([':-', ':+'])} ${body()}`);
  const state = read();
  if (random.chance(0.3)) {
    lines.push(`out@c(x, y) :~ q(x, _), ${state}(x, y), client(c)`);
    lines.push(`out@c(x, -1) :~ q(x, _), !${state}(${random.pick(['x', 'x', '_'])}, _), client(c)`);
  } else lines.push(`out@c(${random.pick([head(), 'x, 1'])}) :~ ${body()}, client(c)`);
  const input = (): Input => [
    random.pick(['a', 'b', 'a', 'b', 'q']),
    0,
    random.between(1, 2),
    random.between(1, 2),
  ];
  const inputSets: Input[][] = [
    [
      ['a', 0, 1, 1],
      ['a', 0, 1, 2],
      ['b', 0, 1, 1],
    ],
    [
      ['b', 0, 1, 1],
      ['b', 0, 1, 2],
      ['a', 0, 1, 1],
    ],
    [input(), input(), input()],
  ];
  return { text: programText(lines.join('\n'), { tail: channels.join('\n') }), inputSets };
}

/** Returns the first choice most of the time. */
function variation(random: Prng): (usual: string, ...others: string[]) => string {
  return (usual, ...others) => (random.chance(0.8) ? usual : random.pick(others));
}

/** `a(n, v)` is operation `n`, and `b(_, total)` announces how many there are. */
function sealed(random: Prng): Sample {
  const vary = variation(random);
  const range = (): string =>
    vary(
      'n >= 0, n < total',
      'n < total',
      'n >= 0',
      'n >= 0, n <= total',
      '-1 < n && n + 1 <= total',
    );
  const seal = random.chance(0.75)
    ? `have(g, count<${vary('n', 'v', 'n, v')}>${vary('', ' default 0 over wanted(g, _)', ' default 1 over wanted(g, _)')}) :- op(n, v), wanted(g, total), ${range()}
       full(g, total) :- wanted(g, total), have(g, k), ${vary('k >= total', 'k == total', 'k + 1 >= total', 'k <= total')}
       part(g, v) :- wanted(g, total), op(n, v), ${range()}`
    : `static slot(n: int) { (0), (1) }
       missing(g) :- wanted(g, _), slot(n), !op(${vary('n', '_', '0')}, _)${vary('', ', n > 0')}
       full(g, total) :- wanted(g, total), !missing(g)
       part(g, v) :- wanted(g, _), op(n, v)${vary(', slot(n)', '')}`;
  const result = random.pick([
    'out@c(g, 0) :~ full(g, _), !part(g, 2), client(c)',
    'out@c(g, sum<v>) :~ full(g, _), part(g, v), client(c)',
    'top(g, max<v>) :- part(g, v)\nout@c(g, v) :~ full(g, _), top(g, v), client(c)',
  ]);
  const body = `op(n, v) :- a(n, v)\npersist op\nwanted(g, n) :- b(g, n)\npersist wanted\n${seal}\n${vary('', 'persist full', 'persist part')}\n${result}`;
  const inputSets = [1, 2].flatMap((total): Input[][] => [
    ...[-1, 0, 1].map((n): Input[] => [
      ['b', 0, 0, total],
      ['a', 0, 0, 1],
      ['a', 0, n, 2],
    ]),
    [
      ['b', 0, 0, total],
      ['a', 0, 1, 1],
      ['a', 0, 0, 2],
      ['a', 0, -1, 1],
    ],
    [
      ['b', 0, 0, total],
      ['a', 0, 0, 1],
      ['a', 0, 1, 1],
      ['a', 0, 2, 2],
    ],
    [
      ['b', 0, 0, total],
      ['b', 0, 0, 3],
      ['a', 0, 0, 1],
      ['a', 0, 1, 2],
    ],
  ]);
  return { text: programText(body, { a: vary('key (x)', ''), b: vary('key (x)', '') }), inputSets };
}

function replicated(random: Prng): Sample {
  const vary = variation(random);
  const type = random.pick(['max<int>', 'min<int>', 'int']);
  const send = `g@p(x, ${vary('y', 'y', '1', '3 - y')}) :~ node(p), ${vary('p != me', 'p > me', 'p != me, y > 1', 'ordinal(p) == (ordinal(me) + 1) % 2')}`;
  const fill = `${vary(':-', ':+')} a(x, y)${vary('', ', y < 2')}`;
  const flush = vary('t()', 'poked()', 'u()');
  const delta = `relation d(x: int, y: ${vary(type, 'max<int>', 'min<int>')})\nd(x, y) ${fill}`;
  const batched = `relation acked(p: node, x: int, y: ${vary(type, 'max<int>', 'min<int>')})
peer(p) :- t(), node(p), p != me
unsent(p, collect<x, y> default [] over peer(p)) :- peer(p), s(x, y), !acked(p, x, ${vary('y', '_')})
batch@p(me, all) :~ unsent(p, all), size(all) > ${vary('0', '1')}
s(x, y) :- batch(_, all), (x, y) in all${vary('', ', y > 1')}
ack@p(me, all) :~ batch(p, all)
acked(p, x, ${vary('y', '3 - y')}) :- ack(p, all), (x, y) in all
persist acked`;
  const gossip = random.pick([
    batched,
    `pull@p(${vary('me', 'p')}) :~ ${vary('t(), ', '', 'a(_, _), ', 't(), !s(_, _), ')}node(p), ${vary('p != me', 'p == me', 'p > me')}\n${send}, pull(p), s(x, y)`,
    `${send}, s(x, y)`,
    `${send}, t(), s(x, y)`,
    `${send}, a(x, y)`,
    `${send}, a(x, _), s(x, y)`,
    `d(x) ${fill}\nd(x) :+ d(x), !${flush}\n${send}, ${vary(flush, 't()')}, d(x), s(x, y)`,
    `${delta}\nd(x, y) :+ d(x, y), !${flush}\n${send}, ${vary(flush, 't()')}, d(x, y)`,
    `${delta}\nd(x, y) :+ d(x, y), !due(x)\ndirty(x) :- d(x, ${vary('_', '1')})\ndue(x) :- after 5 since dirty(x)\n${send}, due(x), d(x, y)`,
  ]);
  const reads = vary(
    `out@c(x, y) :~ q(x, _), s(x, y), client(c)\nout@c(x, -1) :~ q(x, _), !s(${vary('x', '_')}, _), client(c)`,
    'out@c(x, ordinal(me)) :~ s(x, y), y >= 2, client(c)',
    'n(x, count<y> default 0 over q(x, _)) :- q(x, _), s(x, y)\nout@c(x, y) :~ q(x, _), n(x, y), client(c)',
  );
  const body = `relation s(x: int, y: ${type})\ntimer t every 10\n${flush === 'u()' ? 'timer u every 10' : 'poked() :- b(_, _)'}
s(x, y) ${vary(':-', ':+')} a(x, y)\ns(x, y) :- g(x, y)${vary('', ', x > 1')}\npersist s
${vary('', 's(x, y) :- b(x, y)', 'init s(1, 0)', 's(x, 3) :+ a(x, 1), !s(x, 2)')}\n${gossip}\n${reads}`;
  const tail = `channel g(x: int, y: ${vary('int', 'max<int>', 'min<int>')}): node -> node ${vary('reliable', 'lossy')}
channel pull(p: node): node -> node lossy
channel batch(p: node, all: list<(int, int)>): node -> node lossy
channel ack(p: node, all: list<(int, int)>): node -> node lossy`;
  const inputSets: Input[][] = [
    [
      ['a', 1, 1, 1],
      ['b', 1, 2, 2],
    ],
    [
      ['a', 0, 1, 1],
      ['a', 0, 1, 2],
    ],
    [
      ['a', 0, 1, 1],
      ['a', 1, 1, 2],
    ],
  ];
  return { text: programText(body, { members: 2, tail }), inputSets };
}
