/** The meaning of each DFIR operator, as the stream at one of its outputs. */

import { didYouMean } from '../../../base/suggest.ts';
import { type Operator, upstreamOf } from './flow.ts';
import { type FoldKind, fold } from './folds.ts';
import { malformed, refuse, unsupported } from './messages.ts';
import {
  effects,
  firstTick,
  interval,
  readLines,
  receive,
  receiveLocally,
  send,
  sendLocally,
} from './network.ts';
import { panic, scopeIn } from './rust/context.ts';
import { itemOf, truth } from './rust/operations.ts';
import { descendants, operands, optional } from './rust/syntax.ts';
import { continued, type Site } from './site.ts';
import { type Branch, plain, renamed, type Stream } from './streams.ts';
import { absent, atom, conjuncts, constantOf, type Literal, type Term, test } from './terms.ts';
import { shapeOf, unify } from './types.ts';
import {
  conform,
  equal,
  invoke,
  literal,
  pairOf,
  placeFor,
  termsIn,
  tuple,
  typeOf,
  UNIT,
  type Value,
} from './values.ts';

export type Translate = (site: Site, port: string) => Stream;

/** Names from older versions of DFIR. */
export const formerNames: ReadonlyMap<string, string> = new Map([
  ['merge', 'union'],
  ['next_tick', 'defer_tick'],
  ['group_by', 'fold_keyed'],
  ['keyed_fold', 'fold_keyed'],
  ['keyed_reduce', 'reduce_keyed'],
  ['lattice_merge', 'lattice_reduce'],
  ['source_iter_delta', 'source_iter'],
  ['recv_iter', 'source_iter'],
  ['recv_stream', 'source_stream'],
  ['recv_stream_serde', 'source_stream_serde'],
  ['sink_async', 'dest_sink'],
  ['sink_async_serde', 'dest_sink_serde'],
  ['sort_by', 'sort_by_key'],
  ['cast', 'identity'],
  ['_upcast', 'identity'],
  ['difference_multiset', 'difference'],
  ['anti_join_multiset', 'anti_join'],
]);

const passes: Translate = (site) => site.input();

const folding =
  (kind: Partial<FoldKind>): Translate =>
  (site) =>
    fold(site, { keyed: false, reduces: false, merges: false, ...kind });

export const operators: ReadonlyMap<string, Translate> = new Map<string, Translate>([
  ['source_stream_serde', receive],
  ['source_stream', receiveLocally],
  ['source_stdin', readLines],
  ['source_interval', interval],
  ['source_iter', firstTick],
  ['initialize', firstTick],
  ['repeat_iter', (site) => site.remember('kept', firstTick(site))],
  ['dest_sink_serde', send],
  ['dest_sink', sendLocally],
  ['for_each', effects],
  ['inspect', effects],
  ['null', discard],
  ['identity', identity],
  ['union', passes],
  ['tee', passes],
  ['chain', reorders],
  ['sort', reorders],
  ['sort_by_key', reorders],
  ['next_stratum', passes],
  ['handoff', passes],
  ['_counter', passes],
  ['map', (site) => site.transform(site.input(), (item, runner) => site.call(runner, item))],
  ['filter', filter],
  ['assert', filter],
  ['filter_map', flatMap],
  ['flat_map', flatMap],
  ['flatten', flatten],
  ['unzip', unzip],
  ['demux_enum', demuxEnum],
  ['demux', demux],
  ['partition', partition],
  ['join', (site) => site.asSet(join(site, 'keyed'))],
  ['join_multiset', (site) => join(site, 'keyed')],
  ['cross_join', (site) => site.asSet(join(site, 'cross'))],
  ['cross_join_multiset', (site) => join(site, 'cross')],
  ['cross_singleton', crossSingleton],
  ['difference', (site) => subtract(site, (item) => item)],
  ['anti_join', antiJoin],
  ['persist', (site) => site.remember('', site.input())],
  ['unique', unique],
  ['multiset_delta', delta],
  ['defer_tick', defer],
  ['defer_tick_lazy', defer],
  ['defer_signal', deferSignal],
  ['fold', folding({})],
  ['reduce', folding({ reduces: true })],
  ['fold_keyed', folding({ keyed: true })],
  ['reduce_keyed', folding({ keyed: true, reduces: true })],
  ['fold_no_replay', (site, port) => onInput(site, folding({})(site, port))],
  ['reduce_no_replay', (site, port) => onInput(site, folding({ reduces: true })(site, port))],
  ['lattice_fold', folding({ merges: true })],
  ['lattice_reduce', folding({ merges: true, reduces: true })],
  ['state', state],
]);

const ORDER = 'its result depends on the order of the items, and the items of a tick are a set';

type RefusedOperators = readonly [kinds: readonly string[], why: string, instead: string];

export const refusedOperators: readonly RefusedOperators[] = [
  [
    ['enumerate'],
    ORDER,
    'let the sender number its items, or use `index<..>` in the imported program',
  ],
  [['zip', 'zip_longest'], ORDER, 'give both streams a key, and `join` them'],
  [
    ['scan', 'scan_async_blocking', 'chain_first_n'],
    ORDER,
    'use a `fold` that sums, compares or merges',
  ],
  [['assert_eq'], ORDER, 'use `assert` with a condition, or print the items with `for_each`'],
  [
    ['persist_mut', 'persist_mut_keyed'],
    'it applies insertions and deletions in the order of their arrival, and the items of a tick are a set',
    "send a version with each write, and keep the greatest `(version, value)` with `reduce_keyed::<'static>`",
  ],
  [
    ['source_file', 'source_json', 'dest_file'],
    'a program has no files',
    'use `source_iter`, `source_stream` or `dest_sink`',
  ],
  [['spin'], 'a node must settle before it takes more input', 'use `source_interval`'],
  [
    [
      'resolve_futures',
      'resolve_futures_ordered',
      'resolve_futures_blocking',
      'resolve_futures_blocking_ordered',
      'flat_map_stream_blocking',
      'flatten_stream_blocking',
      'py_udf',
    ],
    'it runs code outside the flow',
    'send a request to another role, or call an `extern` function in the imported program',
  ],
  [
    [
      'batch',
      'batch_eager',
      'batch_lazy',
      'all_once',
      'all_iterations',
      'next_iteration',
      'prefix',
      'repeat_n',
    ],
    'it belongs to a `loop` block, whose iterations are a second clock inside a tick',
    'write the recursion as a cycle of operators, and buffer with `defer_signal`',
  ],
  [
    [
      'join_fused',
      'join_fused_lhs',
      'join_fused_rhs',
      'join_multiset_half',
      'lattice_bimorphism',
      'lattice_join',
      'lattice_batch',
      'state_by',
      'iter_ref',
      '_lattice_fold_batch',
      '_lattice_join_fused_join',
    ],
    'the importer does not read fused and specialized operators',
    'write it with `map`, `fold_keyed`, `lattice_fold` and `join`',
  ],
];

/** The operators whose outputs differ by port. Other operators ignore the name of a port. */
export function hasPorts({ kind }: Operator): boolean {
  return /^(demux|demux_enum|partition|unzip|state)$/.test(kind);
}

/** True if the operator emits at most one item in a tick. */
export function isSingleton(operator: Operator): boolean {
  const folds = ({ kind }: Operator): boolean =>
    /^(state|(lattice_)?(fold|reduce)(_no_replay)?)$/.test(kind);
  const addsNoItems = ({ kind }: Operator): boolean =>
    /^(map|filter|filter_map|inspect|tee|identity|defer_tick\w*)$/.test(kind);
  if (folds(operator)) return true;
  const upToFolds = [operator, ...upstreamOf(operator, folds)];
  return upToFolds.every((each) => folds(each) || addsNoItems(each));
}

/** `null` emits nothing. Its input is still translated, because that may have effects. */
function discard(site: Site): Stream {
  if (site.operator.inputs.length > 0) site.input();
  return [];
}

function reorders(site: Site): Stream {
  const help = 'the items of a tick are a set; send a rank with each item to order them';
  site.warnOfDifference(`the order that \`${site.operator.kind}\` gives is not kept`, help);
  return site.input();
}

function identity(site: Site): Stream {
  const type = site.state.system.crate.typeAt(site.operator.types[0]);
  return site.transform(site.input(), (item) => conform(item, type, site.at));
}

function filter(site: Site): Stream {
  return site.transform(site.input(), (item, runner) => {
    const { context } = runner;
    if (context.path.holds(truth(site.call(runner, item), site.argument(0)))) return item;
    return site.operator.kind === 'assert' ? panic(context, site.at) : context.path.discard();
  });
}

function flatMap(site: Site): Stream {
  return site.transform(site.input(), (item, runner) =>
    itemOf(runner.context, site.call(runner, item), site.argument(0)),
  );
}

function flatten(site: Site): Stream {
  return site.transform(site.input(), (item, { context }) => itemOf(context, item, site.at));
}

function unzip(site: Site, port: string): Stream {
  return site.transform(site.input(), (item) => {
    const [first, second] = pairOf(item, 'the input of `unzip`', site.at);
    return port === '0' ? first : second;
  });
}

function requirePort(site: Site, port: string, ports: readonly string[]): void {
  if (ports.includes(port)) return;
  const [help = `its ports are ${ports.join(', ')}`] = didYouMean(port, ports);
  malformed(site.at, `\`${site.at.text}\` has no port \`[${port}]\``, help);
}

function demuxEnum(site: Site, port: string): Stream {
  const [name] = site.operator.types;
  const type = site.state.system.crate.typeAt(name);
  if (type.kind !== 'enum') {
    const help = 'import the folder, or name the file that defines it too';
    refuse(name ?? site.at, 'this `demux_enum`', 'it names no enum of the given files', help);
  }
  const ports = type.variants.map(({ variant }) => variant);
  requirePort(site, port, ports);
  return site.input().flatMap((branch) => {
    const value = conform(branch.value, type, site.at);
    if (value.kind !== 'product' || value.name !== type.variants[0]?.name) {
      const help = 'map the items to that enum first';
      malformed(site.at, `the input is not a \`${name?.text}\``, help);
    }
    return value.variant === port ? [{ ...branch, value: tuple([...value.fields.values()]) }] : [];
  });
}

/** Returns the names in the second parameter of a closure: `var_args!(a, b)` or `[a, b]`. */
function portsOf(site: Site): readonly string[] {
  const pattern = operands(optional(site.argument(0), 'parameters'))[1];
  if (pattern === undefined)
    unsupported(site.argument(0), 'a closure that does not name its ports');
  const names = descendants(optional(pattern, 'pattern') ?? pattern).filter(
    ({ type, field }) => type === 'identifier' && field !== 'macro',
  );
  return names.map(({ text }) => text);
}

function demux(site: Site, port: string): Stream {
  const ports = portsOf(site);
  requirePort(site, port, ports);
  const isPort = (target: string): boolean => ports.includes(target);
  const branches: Branch[] = [];
  for (const branch of site.input()) {
    const outcomes = site.explore(branch, (runner) => site.call(runner, branch.value), isPort);
    for (const outcome of outcomes) {
      const sent = outcome.effects.filter(({ target }) => target === port);
      branches.push(...sent.map(({ value }) => continued(branch, outcome, value)));
    }
  }
  return branches;
}

function partition(site: Site, port: string): Stream {
  const closure = site.argument(0);
  const isNamed = operands(optional(closure, 'parameters'))[1]?.type === 'slice_pattern';
  const used = site.state.role.flow.operators
    .flatMap(({ inputs }) => inputs)
    .filter(({ from }) => from === site.operator);
  const ports = isNamed ? portsOf(site) : used.map((_, index) => String(index));
  requirePort(site, port, ports);
  return site.transform(site.input(), (item, { interpreter, context }) => {
    const scope = scopeIn(undefined);
    for (const [index, name] of ports.entries()) scope.names.set(name, placeFor(literal(index)));
    const args = isNamed ? [item] : [item, literal(ports.length)];
    const chosen = invoke(interpreter.evaluate(closure, scope), args, closure);
    const isThisPort = equal(chosen, literal(ports.indexOf(port)), closure);
    return context.path.holds(isThisPort) ? item : context.path.discard();
  });
}

/** Returns one of the two inputs of a join or a difference, with what it remembers. */
function side(site: Site, index: 0 | 1, port: string, purpose: string): Stream {
  const input = site.input(port);
  return site.isStatic(index) ? site.remember(purpose, input) : input;
}

type JoinKind = 'keyed' | 'cross';

function join(site: Site, kind: JoinKind): Stream {
  const stored = (index: 0 | 1, purpose: string): Stream => {
    const stream = side(site, index, String(index), purpose);
    // Storing a union keeps the number of clauses from multiplying.
    const isWide = stream.length > 2 && !site.isStatic(index);
    return isWide ? site.store(site.table(purpose), stream) : stream;
  };
  return product(site, stored(0, 'left'), stored(1, 'right'), kind);
}

function product(site: Site, lefts: Stream, rights: Stream, kind: JoinKind): Stream {
  const branches: Branch[] = [];
  for (const left of lefts)
    for (const right of rights) branches.push(...joinBranches(site, left, renamed(right), kind));
  return branches;
}

/** Returns the branch that pairs the items of two branches, or none if their keys never match. */
function joinBranches(site: Site, left: Branch, right: Branch, kind: JoinKind): Stream {
  const { at } = site;
  let value: Value = tuple([left.value, right.value]);
  let conditions: readonly Term[] = [];
  if (kind === 'keyed') {
    const [key, leftValue] = pairOf(left.value, 'the input `[0]` of a join', at);
    const [rightKey, rightValue] = pairOf(right.value, 'the input `[1]` of a join', at);
    conditions = conjuncts(equal(key, rightKey, at)).filter((term) => constantOf(term) !== true);
    value = tuple([key, tuple([leftValue, rightValue])]);
  }
  if (conditions.some((term) => constantOf(term) === false)) return [];
  const body = [...left.body, ...right.body, ...conditions.map(test)];
  const identity = left.identity &&
    right.identity && {
      terms: [...left.identity.terms, ...right.identity.terms],
      lasting: left.identity.lasting && right.identity.lasting,
    };
  const replays = left.replays && right.replays;
  const messages = [...left.messages, ...right.messages];
  return [{ body, value, identity, replays, messages, at: site.operator.statement }];
}

function crossSingleton(site: Site): Stream {
  const single = site.input('single');
  if (site.operator.inputs.some(({ input, from }) => input === 'single' && !isSingleton(from))) {
    const why = 'it takes the first item of `[single]`, and the items of a tick are a set';
    const help = 'feed `[single]` from a `fold` or a `reduce`, or use `cross_join`';
    refuse(site.at, '`cross_singleton` of a stream', why, help);
  }
  return product(site, site.input('input'), single, 'cross');
}

/** Keeps the items whose `key` is not in a table. */
function without(site: Site, stream: Stream, purpose: string, key: (item: Value) => Value): Stream {
  const entries = [...site.table(purpose).entries.values()];
  return stream.map((branch) => {
    const value = key(branch.value);
    const type = typeOf(value, site.at);
    const absences: Literal[] = [];
    for (const entry of entries) {
      unify(type, entry.type);
      if (shapeOf(entry.type) === shapeOf(type))
        absences.push(absent(entry.relation, termsIn(value, site.at)));
    }
    return { ...branch, body: [...branch.body, ...absences], at: site.operator.statement };
  });
}

function subtract(site: Site, key: (item: Value) => Value): Stream {
  const negative = site.input('neg').map(plain);
  if (site.isStatic(1)) site.remember('neg', negative);
  else site.store(site.table('neg'), negative);
  const positive = side(site, 0, 'pos', 'pos');
  const positiveStays = positive.some(({ replays }) => replays);
  const negativeVanishes = !site.isStatic(1) && negative.some(({ replays }) => !replays);
  if (positiveStays && negativeVanishes) {
    const message = 'a remembered item passes in the empty tick that follows its match in `[neg]`';
    const help =
      "DFIR waits for the next input; make `[neg]` `'static` to hold the item back for good";
    site.warnOfDifference(message, help);
  }
  return without(site, positive, 'neg', key);
}

function antiJoin(site: Site): Stream {
  return subtract(site, (item) => pairOf(item, 'the input of `anti_join`', site.at)[0]);
}

/** Keeps the items that are not in a table of earlier items. No later tick replays them. */
function newItems(site: Site, items: Stream, earlier: string): Stream {
  const unseen = without(site, items, earlier, (item) => item);
  return unseen.map((branch) => ({ ...branch, replays: false }));
}

function unique(site: Site): Stream {
  const input = site.input();
  // Only a relation removes the duplicates between the arms of a union.
  const items = input.length > 1 ? site.store(site.table('items'), input) : input;
  if (!site.isStatic()) return site.asSet(items);
  site.remember('seen', items, ':+');
  return site.asSet(newItems(site, items, 'seen'), { lasting: true });
}

function delta(site: Site): Stream {
  const input = site.input();
  if (!input.every(({ replays }) => replays)) {
    const why = 'its result depends on which messages arrive in consecutive ticks';
    refuse(site.at, '`multiset_delta` of messages', why, "use `unique::<'static>`");
  }
  if (!site.operator.inputs.every(({ from }) => isSingleton(from) || /_keyed$/.test(from.kind))) {
    const help = 'put `unique()` before it to make DFIR do the same';
    site.warnOfDifference('a further copy of an item does not count as a change', help);
  }
  const items = site.store(site.table('items'), input);
  site.store(site.table('before'), items, ':+');
  return site.asSet(newItems(site, items, 'before'));
}

function defer(site: Site): Stream {
  const { operator } = site;
  if (operator.kind === 'defer_tick_lazy') {
    const help = 'DFIR waits for the next input; use `defer_signal` to wait for a message';
    site.warnOfDifference('the next tick starts at once, as for `defer_tick`', help);
  }
  // Items that circle are state.
  const circles = upstreamOf(operator).has(operator);
  const input = site.input().map((branch) => ({ ...branch, replays: branch.replays || circles }));
  return site.store(site.table(''), input, ':+');
}

/** Returns the relation that holds in the ticks in which a stream has an item. */
function presence(site: Site, purpose: string, stream: Stream): Stream {
  return site.store(
    site.table(purpose),
    stream.map((branch) => ({ ...plain(branch), value: UNIT })),
  );
}

function deferSignal(site: Site): Stream {
  const [signal] = presence(site, 'signal', site.input('signal'));
  const input = site
    .input('input')
    .map((branch) => (branch.identity?.lasting ? branch : plain(branch)));
  const held = site.store(site.table('held'), input);
  const noSignal = signal?.body.map((each) => ({ ...each, negated: true })) ?? [];
  for (const { body } of held) {
    const [fact] = body;
    if (fact?.kind === 'atom') site.emit(':+', fact, [fact, ...noSignal]);
  }
  if (signal === undefined) return [];
  return held.map((branch) => ({
    ...branch,
    body: [...branch.body, ...signal.body],
    replays: branch.replays && signal.replays,
  }));
}

/** Restricts a stream to the first tick, and those in which the operator has input. */
function onInput(site: Site, stream: Stream): Stream {
  const { start } = site.state;
  site.emit('init', atom(start, []), []);
  const first = { ...site.always, body: [atom(start, [])], replays: false };
  const updated = presence(site, 'updated', [first, ...site.input()]);
  return updated.flatMap(({ body, replays }) =>
    stream.map((branch) => ({ ...branch, body: [...branch.body, ...body], replays })),
  );
}

function state(site: Site, port: string): Stream {
  if (port === 'state') return folding({ merges: true })(site, port);
  const readers = site.state.role.flow.operators.filter(({ inputs }) =>
    inputs.some(({ from, output }) => from === site.operator && output === port),
  );
  if (readers.every(({ kind }) => kind === 'null')) return [];
  const why = 'which items change the state depends on their order';
  const help = "read its port `[state]`, or use `unique::<'static>`";
  refuse(site.at, 'the items that pass through `state`', why, help);
}
