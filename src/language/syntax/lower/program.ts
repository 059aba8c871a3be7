/**
 * Lowers the syntax tree to the IR: resolves names, expands shorthands and records source spans.
 */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import { canonicalJson } from '../../../base/digest.ts';
import { defaultLimits } from '../../../base/limits.ts';
import type { Source, Span } from '../../../base/source.ts';
import { nearestName } from '../../../base/suggest.ts';
import type { Atom } from '../../ir/clause.ts';
import type {
  Channel,
  FunctionDeclaration,
  HistorySpecification,
  LatticeDeclaration,
  Program,
  Workload,
} from '../../ir/program.ts';
import type {
  Ast,
  ChannelItem,
  FunctionItem,
  HistoryItem,
  InvariantItem,
  Item,
  LatticeItem,
  Name,
  WorkloadItem,
} from '../ast.ts';
import { requireAtMost } from '../check/bounds.ts';
import { syntaxMessages } from '../messages.ts';
import { type Lowering, lowerDependencies, requireRole } from './context.ts';
import { lowerParameters } from './parameters.ts';
import {
  inheritSpan,
  type NameResolution,
  resolveAll,
  resolveExpression,
} from './resolve-expression.ts';
import { resolveLiterals } from './resolve-literal.ts';
import { resolveColumns, resolveDefinitions, resolveType } from './resolve-type.ts';
import { lowerRole } from './role.ts';
import type { Scope } from './scope.ts';

/**
 * Lowers a program. Errors are added to `lowering.diagnostics`, and a complete program is returned
 * anyway so that checking can continue. `set` overrides parameters.
 */
export function lower(
  source: Source,
  ast: Ast,
  scope: Scope,
  set: Readonly<Record<string, number>>,
): { readonly program: Program; readonly lowering: Lowering } {
  const lowering = newLowering(ast, scope);
  resolveDefinitions(lowering.types);
  const parameters = lowerParameters(ast, set, lowering);
  const items = <Kind extends Item['kind']>(kind: Kind): Extract<Item, { kind: Kind }>[] =>
    ast.items.filter((item): item is Extract<Item, { kind: Kind }> => item.kind === kind);
  const program: Program = {
    name: programName(source.name),
    parameters,
    opaqueTypes: items('type')
      .filter((item) => item.definition === null)
      .map((item) => item.name.text),
    functions: items('function')
      .filter((item) => scope.functions.get(item.name.text) === item)
      .map((item) => lowerFunction(item, lowering)),
    lattices: items('lattice').map((item) => lowerLattice(item, lowering)),
    // Only the first declaration of a name is kept. Duplicates were reported by `collectScope`.
    roles: items('role')
      .filter((item) => scope.roles.get(item.name.text) === item)
      .map((item) => lowerRole(item, lowering)),
    channels: items('channel')
      .filter((item) => scope.channels.get(item.name.text) === item)
      .map((item) => lowerChannel(item, lowering)),
    invariants: items('invariant').map((item) => lowerInvariant(item, lowering)),
    lemmas: items('lemma').map((item) => lowerInvariant(item, lowering)),
    history: atMostOne(
      items('history').map((item) => lowerHistory(item, lowering)),
      lowering,
    ),
    workload: atMostOne(
      items('workload').map((item) => lowerWorkload(item, lowering)),
      lowering,
    ),
  };
  return { program, lowering };
}

/** Derives the program's name from its path: `protocols/voting.ir` gives `voting`. */
function programName(path: string): string {
  const file = path.split(/[/\\]/).at(-1) ?? path;
  return file.replace(/(\.ts)?\.ir$/, '').replace(/^<(.*)>$/, '$1');
}

function newLowering(ast: Ast, scope: Scope): Lowering {
  const diagnostics: Diagnostic[] = [];
  const names: NameResolution = {
    isParameter: (name) => scope.parameters.has(name) || scope.variants.has(name),
    isEnum: (name) => {
      const item = scope.types.get(name);
      return item?.kind === 'type' && item.definition?.kind === 'enum';
    },
    // Lowering owns the parser's table from here on, so a `Map` is not copied.
    spans: ast.spans instanceof Map ? ast.spans : new Map(ast.spans),
  };
  return {
    scope,
    diagnostics,
    names,
    types: { scope, diagnostics, unknown: new Set(), aliases: new Map(), records: new Map() },
    declarations: new Map(),
  };
}

/** Returns the first block of a kind that may appear only once, and reports a second one. */
function atMostOne<T extends object>(found: readonly T[], lowering: Lowering): T | null {
  const [first, second] = found;
  if (first !== undefined && second !== undefined) {
    const span = lowering.names.spans.get(second);
    const firstSpan = lowering.names.spans.get(first);
    if (span !== undefined && firstSpan !== undefined) {
      lowering.diagnostics.push(syntaxMessages.report('IR0207', span, { first: firstSpan }));
    }
  }
  return first ?? null;
}

function lowerFunction(item: FunctionItem, lowering: Lowering): FunctionDeclaration {
  const parameters = resolveColumns(item.parameters, lowering.types);
  const own = new Set(parameters.map((parameter) => parameter.name));
  const names = shadowing(own, lowering.names);
  const result = resolveType(item.result, lowering.types);
  const all = [...own, 'result'];
  const declaration: FunctionDeclaration = {
    name: item.name.text,
    parameters,
    result,
    body: item.body === null ? null : resolveExpression(item.body, names),
    ...(item.cost === null ? {} : { cost: item.cost }),
    ...(item.code === null ? {} : { code: item.code }),
    dependencies: lowerDependencies(item.dependencies, all, lowering),
  };
  const cost = { what: 'the cost of a call, in microseconds,', value: item.cost ?? 0 };
  requireAtMost(cost, defaultLimits.callCostMax, item.span, lowering);
  lowering.names.spans.set(declaration, item.span);
  lowering.declarations.set(`function ${item.name.text}`, item.name.span);
  return declaration;
}

function lowerLattice(item: LatticeItem, lowering: Lowering): LatticeDeclaration {
  const [first, second] = item.parameters;
  const columns = resolveColumns(item.parameters, lowering.types);
  const names = shadowing(new Set(columns.map((column) => column.name)), lowering.names);
  if (canonicalJson(columns[0]?.type) !== canonicalJson(columns[1]?.type)) {
    const parameters = { name: item.name.text, first: first.type.span };
    lowering.diagnostics.push(syntaxMessages.report('IR0319', second.type.span, parameters));
  }
  const declaration: LatticeDeclaration = {
    name: item.name.text,
    element: columns[0]?.type ?? { kind: 'int' },
    parameters: [first.name.text, second.name.text],
    merge: resolveExpression(item.merge, names),
  };
  lowering.names.spans.set(declaration, item.span);
  lowering.declarations.set(`lattice ${item.name.text}`, item.name.span);
  return declaration;
}

/** Returns a resolution in which the names in `own` shadow the program's parameters. */
function shadowing(own: ReadonlySet<string>, names: NameResolution): NameResolution {
  return { ...names, isParameter: (name) => !own.has(name) && names.isParameter(name) };
}

function lowerChannel(item: ChannelItem, lowering: Lowering): Channel {
  const columns = resolveColumns(item.columns, lowering.types);
  const all = columns.map((column) => column.name);
  const own = new Set(all);
  for (const role of [item.from, item.to]) requireRole(role, lowering);
  const has = (name: string): boolean => item.flags.some((flag) => flag.name === name);
  const isDefault = !has('reliable') && !has('lossy') && !has('duplicating');
  const channel: Channel = {
    name: item.name.text,
    columns,
    dependencies: lowerDependencies(item.dependencies, all, lowering),
    from: item.from.text,
    to: item.to.text,
    flags: {
      lossy: isDefault || has('lossy'),
      duplicating: isDefault || has('duplicating'),
      ordered: has('ordered'),
      bag: has('bag'),
      ...(has('stale') ? { stale: true } : {}),
      ...(has('once') ? { once: true } : {}),
    },
    route: resolveAll(item.route, shadowing(own, lowering.names)),
    ...(item.group && { group: resolveExpression(item.group, shadowing(own, lowering.names)) }),
  };
  lowering.names.spans.set(channel, item.span);
  lowering.declarations.set(`channel ${item.name.text}`, item.name.span);
  return channel;
}

function lowerInvariant(item: InvariantItem, lowering: Lowering): Program['invariants'][number] {
  const { scope } = lowering;
  const isFact = (name: string): boolean =>
    scope.channels.has(name) ||
    scope.ghosts.has(name) ||
    scope.roles.has(name) ||
    [...scope.locals.values()].some((locals) => locals.has(name));
  const counted = item.counted && {
    variable: item.counted.variable,
    of: resolveAll(item.counted.of, lowering.names),
    body: resolveLiterals(item.counted.body, isFact, lowering),
  };
  if (item.ghost !== undefined) requireRole(item.ghost.role, lowering);
  const ghost = item.ghost && {
    role: item.ghost.role.text,
    columns: resolveColumns(item.ghost.columns, lowering.types),
  };
  const invariant = {
    name: item.name.text,
    scope: item.scope,
    body: resolveLiterals(item.body, isFact, lowering),
    conclusion: resolveLiterals(item.conclusion, isFact, lowering),
    ...(counted && { counted }),
    ...(ghost && { ghost }),
    ...(item.uses && { uses: item.uses.map((name) => requireClaim(name, lowering)) }),
    ...(item.isAssumed && { isAssumed: item.isAssumed }),
  };
  lowering.names.spans.set(invariant, item.span);
  lowering.declarations.set(`invariant ${item.name.text}`, item.name.span);
  return invariant;
}

/** Reports an error unless the name is that of a lemma or an invariant. */
function requireClaim({ text: name, span }: Name, { scope, diagnostics }: Lowering): string {
  if (scope.invariants.has(name) || scope.unparsedNames.has(name)) return name;
  const nearest = nearestName(name, scope.invariants) ?? null;
  diagnostics.push(syntaxMessages.report('IR0615', span, { name, nearest }));
  return name;
}

/** Resolves the variants in a client's message. Parameters are not in scope there. */
function withVariants(atom: Atom, { names, scope }: Lowering): Atom {
  const args = resolveAll(atom.args, { ...names, isParameter: (name) => scope.variants.has(name) });
  return args === atom.args ? atom : inheritSpan(atom, { ...atom, args }, names);
}

function lowerHistory(item: HistoryItem, lowering: Lowering): HistorySpecification {
  const history: HistorySpecification = {
    name: item.name.text,
    operations: item.operations.map((operation) => {
      const { kind, call, reply, key, value, span } = operation;
      const atoms = { call: withVariants(call, lowering), reply: withVariants(reply, lowering) };
      const lowered = { kind, ...atoms, key: key.text, value: value.text };
      lowering.names.spans.set(lowered, span);
      return lowered;
    }),
  };
  lowering.names.spans.set(history, item.name.span);
  return history;
}

function lowerWorkload(item: WorkloadItem, lowering: Lowering): Workload {
  const amounts = { keys: 1, clients: 1, retry: 0 };
  let zipf = 0;
  const seen = new Map<string, Span>();
  const commands: Workload['commands'][number][] = [];
  for (const entry of item.entries) {
    if (entry.kind === 'issue') {
      const { send, to, toAny, until, weight, span } = entry;
      requireRole(to, lowering);
      const command = {
        send: withVariants(send, lowering),
        to: to.text,
        ...(toAny && { toAny }),
        until: withVariants(until, lowering),
        weight: weight ?? 1,
      };
      lowering.names.spans.set(command, span);
      commands.push(command);
      continue;
    }
    const first = seen.get(entry.kind);
    if (first !== undefined) {
      lowering.diagnostics.push(
        syntaxMessages.report('IR0205', entry.span, { name: entry.kind, first }),
      );
    }
    if (entry.value < 1) {
      const parameters = { what: `\`${entry.kind}\``, value: entry.value };
      lowering.diagnostics.push(syntaxMessages.report('IR0608', entry.span, parameters));
    }
    const max = entry.kind === 'retry' ? defaultLimits.periodMsMax : defaultLimits.workloadMax;
    requireAtMost({ what: `\`${entry.kind}\``, value: entry.value }, max, entry.span, lowering);
    const exponent = { what: 'the exponent of `zipf`', value: entry.zipf ?? 0 };
    requireAtMost(exponent, defaultLimits.zipfMax, entry.span, lowering);
    zipf = entry.zipf ?? zipf;
    seen.set(entry.kind, entry.span);
    amounts[entry.kind] = entry.value;
  }
  const { keys, clients, retry } = amounts;
  const workload: Workload = {
    commands,
    keys,
    ...(zipf > 0 && { zipf }),
    clients,
    retryMs: retry === 0 ? null : retry,
  };
  lowering.names.spans.set(workload, item.header);
  return workload;
}
