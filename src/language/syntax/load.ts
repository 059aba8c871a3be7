/** The entry point of the front end: parses, checks and expands a source text. */

import { at, defined, invariant } from '../../base/assert.ts';
import { type Diagnostic, hasErrors, inSourceOrder } from '../../base/diagnostic.ts';
import { filesOf } from '../../base/linked-source.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import { parameterValues, withParameters } from '../ir/constant.ts';
import { type Design, designOf, directDesign, servicesOf } from '../ir/design.ts';
import { codePlacesIn } from '../ir/method.ts';
import { namesIn } from '../ir/names.ts';
import type { Program } from '../ir/program.ts';
import { channelNamed, roleNamed, visibleIn } from '../ir/schema.ts';
import type { SourceTypes } from '../ir/type.ts';
import { validateProgram } from '../ir/validate.ts';
import { contractProgram } from '../replication/contract.ts';
import { type Expanded, expand, type Library } from '../replication/expand.ts';
import type { Module } from '../replication/expansion.ts';
import { bucketsOf } from '../replication/movable.ts';
import type { Log } from '../replication/ports.ts';
import { isCarried } from '../replication/state.ts';
import { whyRepliesStray } from '../replication/stray-replies.ts';
import { whyNotWithoutLog } from '../replication/unreplicated.ts';
import type { LogItem } from './ast.ts';
import type { TypeListener } from './check/context.ts';
import { portsIn } from './check/log.ts';
import { checkHiddenBuiltins, checkServices, withAllReplicated } from './check/services.ts';
import { type ImportReader, inLinkedText, type Linked, parseWithImports } from './link.ts';
import type { Scope } from './lower/scope.ts';
import { syntaxMessages } from './messages.ts';
import { checkModules, moduleParameters, parametersIn, unknownParameters } from './modules.ts';
import { replicateAll } from './services.ts';
import { checkUnit, type ProgramSpans, type Unit } from './unit.ts';

export type { ProgramSpans };

export interface LoadOptions {
  /** Values that override the definitions of parameters (`--set f=2`). */
  readonly set?: Readonly<Record<string, number>>;
  /** Supplies the imported files that the text does not include yet. */
  readonly readImport?: ImportReader;
}

/** A program without errors, with its source and warnings. */
export interface Checked {
  /** The flat program that runs, in which `once` and `replicated by` are expanded. */
  readonly program: Program;
  /** The flat program without replication. It is `program` if nothing is replicated. */
  readonly specification: Program;
  /** The program before any expansion. It is `program` if there is nothing to expand. */
  readonly written: Program;
  /** The logs and templates that the program declares or uses. */
  readonly library: Library;
  /** The names of the logs that the program declares, as opposed to those that it only uses. */
  readonly declaredLogs: readonly string[];
  /** Present if `program` is the contract program of this log, and so has no service. */
  readonly contractOf?: Log;
  /** The text that all spans refer to. It includes the imported files; see `locationOf`. */
  readonly source: Source;
  /** The spans of the elements of `program`. */
  readonly spans: ProgramSpans;
  /** The spans of the elements of `written`. */
  readonly writtenSpans: ProgramSpans;
  readonly types: SourceTypes;
  /** The written program with its records and enums, and the types of its undeclared relations. */
  readonly typed: Program;
  readonly warnings: readonly Diagnostic[];
}

/** Loads a program. If there is any error, returns all errors and warnings in source order. */
export function loadProgram(
  main: Source,
  { set = {}, readImport = noImports }: LoadOptions = {},
): Result<Checked, readonly Diagnostic[]> {
  const linked = parseWithImports(main, readImport);
  if (linked.errors.length > 0) return err(inSourceOrder(linked.errors));
  return checkLinked(linked, set).loaded;
}

/** The result of loading, and what is known about the program even if it has errors. */
export interface Inspection {
  readonly loaded: Result<Checked, readonly Diagnostic[]>;
  readonly scope: Scope;
  /** The program with its records and enums, and with the types of its undeclared relations. */
  readonly typed: Program;
  readonly logs: ReadonlyMap<LogItem, Unit>;
}

/** Checks and expands a parsed program. */
export function checkLinked(
  linked: Linked,
  set: Readonly<Record<string, number>>,
  onType?: TypeListener,
): Inspection {
  const { source, ast } = linked;
  const own = parametersIn(ast.items);
  const foreign = moduleParameters(linked);
  const ownSettings = Object.entries(set).filter(([name]) => own.includes(name));
  const main = checkUnit(source, ast, Object.fromEntries(ownSettings), onType);
  const words =
    main.program === null || foreign.size === 0 ? new Set<string>() : namesIn(main.program);
  const { library, logs, diagnostics } = checkModules(linked, set, words, onType);

  const all = replicateAll(ast.items);
  const log = linked.logInFile ?? all?.log?.text ?? null;
  const written =
    main.program && (all === null ? main.program : withAllReplicated(main.program, log));
  const declaredLogs = ast.items.flatMap((item) => (item.kind === 'log' ? [item.name.text] : []));
  const alone = logStoodFor(linked);
  const found = [
    ...ast.diagnostics,
    ...main.diagnostics.filter(({ code }) => alone === undefined || code !== 'IR0112'),
    ...diagnostics,
    ...(written === null ? [] : checkServices(written, main, all)),
    ...[...library.logs.values()].flatMap((each) => checkHiddenBuiltins(each, main)),
    ...portsIn(ast.items).map(({ statement }) =>
      syntaxMessages.report('IR0809', statement.span, { what: 'a port', where: 'outside' }),
    ),
  ];
  // A program need not use every function and parameter of a file that it imports.
  const mainEnd = at(filesOf(source), 0).end;
  const relevant = found.filter(
    ({ code, span }) => code !== 'IR0704' || (span?.start ?? 0) < mainEnd,
  );
  // An unknown parameter concerns the command line, so warnings about the text would only hide it.
  const unknown = unknownParameters(linked, set);
  const shown =
    unknown.length === 0
      ? relevant
      : [...unknown, ...relevant.filter(({ severity }) => severity === 'error')];
  const warnings = inLinkedText(inSourceOrder(shown), source);
  const known = { scope: main.scope, typed: main.typed, logs };
  if (hasErrors(warnings) || linked.errors.length > 0) return { ...known, loaded: err(warnings) };
  const common = { library, declaredLogs, source, types: main.types, typed: main.typed, warnings };
  if (alone !== undefined) return { ...known, loaded: ok(contractOf(common, alone)) };
  if (written === null) return { ...known, loaded: err(warnings) };
  const codePlaces = codePlacesIn(source.text);
  const placed = codePlaces.length === 0 ? written : { ...written, codePlaces };
  const programs = { ...expansionsOf(placed, library, main.spans), written: placed };
  return { ...known, loaded: ok({ ...common, ...programs, writtenSpans: main.spans }) };
}

/** A file without roles stands for the contract program of its first log. */
function logStoodFor({ ast: { items } }: Linked): string | undefined {
  if (items.some(({ kind }) => kind === 'role')) return undefined;
  return items.find((item) => item.kind === 'log')?.name.text;
}

/** Checks whether a linked text declares logs and no role. It only parses the text. */
export function hasOnlyLogs(source: Source): boolean {
  return logStoodFor(parseWithImports(source, noImports)) !== undefined;
}

/** Returns the program that checks one of the `declaredLogs` against the contract. */
export function contractOf(
  checked: Omit<Checked, 'program' | 'specification' | 'written' | 'spans' | 'writtenSpans'>,
  name: string,
): Checked {
  const log = defined(checked.library.logs.get(name), 'the log is declared');
  const contract = defined(checked.library.templates.get('contract'), 'a declaration links it');
  const expanded = contractProgram(log, contract);
  const program = { ...expanded.program, name };
  validateProgram(program);
  const spans = spansAfter(expanded, spansIn(log));
  const programs = { program, specification: program, written: program };
  return { ...checked, ...programs, spans, writtenSpans: spans, contractOf: log };
}

/** A program whose services are expanded by a design. */
export interface Designed
  extends Checked,
    Pick<Expanded, 'services' | 'families' | 'partitioned' | 'movable'> {
  readonly design: Design;
}

/** Returns the expansion of a design with the numbers of batchers, groups and partitions of `plan`. */
export function withCountsOf(plan: Program, designed: Designed): Program {
  const { program, services, families, partitioned } = designed;
  const free = [
    ...services.map(({ batchers }) => batchers),
    ...families.map(({ groups }) => groups),
    ...partitioned.map(({ parts }) => parts),
  ];
  const counts = [...parameterValues(plan)].filter(([name]) => free.includes(name));
  return withParameters(program, Object.fromEntries(counts));
}

/**
 * Expands a loaded program again, by a design. Returns the reason if the design does not fit it. Only
 * the directory has other `buckets` than the default.
 */
export function withDesign(
  checked: Checked,
  design: Design,
  buckets: ReturnType<typeof bucketsOf> = bucketsOf(checked.written, design),
): Result<Designed, string> {
  const { written, library, writtenSpans } = checked;
  const canMove = library.templates.has('handover');
  const bucketed = canMove && buckets.kind === 'ok' && { buckets: buckets.value };
  const misfit = whyDesignMisfits(written, design, bucketed !== false);
  if (misfit !== null) return err(misfit);
  if (!canMove && Object.values(design).every(({ hasGroups }) => !hasGroups)) {
    return err('its text lacks the templates of moves');
  }
  const expanded = expand(written, library, { replicates: true, design, ...bucketed });
  for (const [channel, relation] of expanded.expiries) {
    const role = defined(channelNamed(expanded.program, channel), 'it was added').from;
    const keys = designOf(design, role)?.keys;
    if (keys != null && !Object.hasOwn(keys, relation)) {
      return err(`\`${role}\` needs a generated delay, whose expiry has no key`);
    }
  }
  const program = { ...expanded.program, name: checked.program.name, written };
  validateProgram(program);
  const { services, families, partitioned, movable } = expanded;
  const spans = spansAfter(expanded, writtenSpans);
  return ok({ ...checked, design, services, families, partitioned, movable, program, spans });
}

/** Expands the direct design, in which each role keeps all its facts in one bucket. */
export function expandWithoutKeys(checked: Checked): Designed {
  const designed = withDesign(checked, directDesign(checked.written, null));
  invariant(designed.kind === 'ok', 'a design without keys or batches fits every program');
  return designed.value;
}

function whyDesignMisfits(written: Program, design: Design, hasBuckets: boolean): string | null {
  const hidden = written.functions.find(({ name }) => builtinsOfBatching.includes(name));
  for (const [name, service] of Object.entries(design)) {
    const role = roleNamed(written, name);
    if (role === undefined || !servicesOf(written).includes(role)) {
      return `\`${name}\` is not a replicated role`;
    }
    if (role.log === undefined) {
      const obstacle = whyNotWithoutLog(written, role, service, hasBuckets);
      if (obstacle !== null) return obstacle;
    }
    if (hidden !== undefined && service.isBatched) {
      return `the function \`${hidden.name}\` hides the built-in one, which batching needs`;
    }
    const { keys, hasGroups } = service;
    if (keys === null && hasGroups) return `\`${name}\` has groups, but no keys`;
    if (keys === null) continue;
    // The certificate checks the keys on the written role, so none may route a generated name.
    const unknown = Object.keys(keys).find((each) => !visibleIn(written, role).get(each));
    if (unknown !== undefined) return `\`${name}\` does not read \`${unknown}\``;
    const keyless = role.relations.find(
      (each) => isCarried(role, each.name) && !Object.hasOwn(keys, each.name),
    );
    if (service.holders && keyless) return `\`${keyless.name}\` is state, but has no key`;
    const stray = whyRepliesStray(written, role, keys);
    if (stray !== null) return stray;
  }
  return null;
}

const builtinsOfBatching = ['pack', 'unpack', 'single', 'slice'];

const noImports: ImportReader = () => err({ reason: 'this text is loaded without other files' });

function expansionsOf(
  written: Program,
  library: Library,
  spans: ProgramSpans,
): Pick<Checked, 'program' | 'specification' | 'spans'> {
  const isFlat = !library.templates.has('sessions') && !library.templates.has('replica');
  if (isFlat) return { program: written, specification: written, spans };
  const expanded = expand(written, library, { replicates: true });
  const program = { ...expanded.program, written };
  validateProgram(program);
  const groups = written.roles.filter(({ log }) => log !== undefined).map(({ name }) => name);
  const specification =
    groups.length === 0
      ? program
      : { ...expand(written, library, { replicates: false }).program, written, groups };
  return { program, specification, spans: spansAfter(expanded, spans) };
}

/** A generated clause or relation has the span of the role or channel that it was generated for. */
function spansAfter({ clauseOrigins, declarations }: Expanded, spans: ProgramSpans): ProgramSpans {
  const role = (name: string) => spans.role(name) ?? declarations.get(name);
  const channel = (name: string) => spans.channel(name) ?? declarations.get(name);
  return {
    clause: (id) => {
      const origin = clauseOrigins.get(id);
      return typeof origin === 'string'
        ? (spans.clause(origin) ?? role(origin) ?? channel(origin))
        : origin;
    },
    role,
    channel,
    relation: (owner, name) => spans.relation(owner, name) ?? declarations.get(name),
    invariant: (name) => spans.invariant(name) ?? declarations.get(name),
    node: spans.node,
  };
}

function spansIn({ spanOf }: Module): ProgramSpans {
  const relation = (_: string, name: string) => spanOf(name);
  const node = () => undefined;
  return { clause: spanOf, role: spanOf, channel: spanOf, invariant: spanOf, relation, node };
}
