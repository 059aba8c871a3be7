/**
 * Prints a program as source text in the formatter's layout. Loading the text gives the same
 * program, except for clause ids and the variable names that `persist` generates.
 */

import { evaluateInteger, parameterValues } from '../constant.ts';
import { int } from '../expression.ts';
import type {
  Channel,
  ChannelFlags,
  Counted,
  Dependency,
  Invariant,
  Parameter,
  Program,
  Role,
  StaticRelation,
  Workload,
} from '../program.ts';
import { type Column, printType } from '../type.ts';
import { bodyPieces, clausePieces, printAtom } from './clause.ts';
import {
  amountText,
  channelPieces,
  commandPieces,
  factText,
  fdText,
  functionPieces,
  initPieces,
  keyText,
  latticePieces,
  operationPieces,
  parameterPieces,
  relationPieces,
  roleHeader,
  timerPieces,
} from './declaration.ts';
import { printAggregated } from './expression.ts';
import { fill, type Pieces } from './layout.ts';

export function printProgram(program: Program): string {
  const values = parameterValues(program);
  const roles = program.roles.map(roleLines);
  const blocks: readonly (readonly string[])[] = [
    program.parameters.flatMap((parameter) => fill(printedParameter(parameter, values), 0)),
    program.opaqueTypes.map((name) => `type ${name}`),
    program.functions.flatMap((declaration) => {
      const pieces = functionPieces({
        ...declaration,
        parameters: declaration.parameters.map(columnText),
        result: printType(declaration.result),
        dependencies: declaration.dependencies.map((each) => dependencyText(each, null)),
      });
      return fill(pieces, 0);
    }),
    program.lattices.flatMap((declaration) => {
      const element = printType(declaration.element);
      const parameters = declaration.parameters.map((name) => `${name}: ${element}`);
      return fill(latticePieces(declaration.name, parameters, declaration.merge), 0);
    }),
    ...roles,
    program.channels.flatMap((channel) => fill(printedChannel(channel), 0)),
    program.invariants.flatMap((each) => fill(implicationPieces('invariant', each), 0)),
    program.lemmas.flatMap((each) => fill(lemmaPieces(each), 0)),
    historyLines(program),
    program.workload === null ? [] : workloadLines(program.workload),
  ];
  const text = blocks.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'));
  return `${text.join('\n\n')}\n`;
}

/** Prints a parameter with its definition, or with its value if `--set` overrode the definition. */
function printedParameter(parameter: Parameter, values: ReadonlyMap<string, number>): Pieces {
  const defined = evaluateInteger(parameter.definition, values);
  const isOverridden = defined.kind === 'err' || defined.value !== parameter.value;
  return parameterPieces(
    parameter.name,
    isOverridden ? int(parameter.value) : parameter.definition,
  );
}

function roleLines(role: Role): readonly string[] {
  const header = roleHeader(role);
  if (role.external) return [header];
  const declarations = [
    ...role.relations.flatMap(({ name, columns, dependencies, durable }) => {
      const pieces = relationPieces({
        kind: durable ? 'durable relation' : 'relation',
        name,
        columns: columns.map(columnText),
        dependencies: dependencies.map((each) => dependencyText(each, columns)),
      });
      return fill(pieces, 2);
    }),
    ...role.statics.flatMap(staticLines),
    ...role.timers.flatMap((timer) => fill(timerPieces(timer.name, timer.periodMs), 2)),
    ...role.initial.flatMap((fact) => fill(initPieces(fact.relation, fact.args), 2)),
  ];
  const clauses = role.clauses.flatMap((clause) => fill(clausePieces(clause), 2));
  const between = declarations.length > 0 && clauses.length > 0 ? [''] : [];
  return [header, ...declarations, ...between, ...clauses, '}'];
}

function staticLines(table: StaticRelation): readonly string[] {
  const head = relationPieces({
    kind: 'static',
    name: table.name,
    columns: table.columns.map(columnText),
    dependencies: table.dependencies.map((each) => dependencyText(each, table.columns)),
  });
  return staticBlock(head, table.facts.map(factText));
}

/** Prints `static r(..) { .. }` with one fact per line. */
function staticBlock(head: Pieces, facts: readonly string[]): readonly string[] {
  const opening = fill([...head, '{'], 2);
  const lines = facts.map((fact, index) => `    ${fact}${index === facts.length - 1 ? '' : ','}`);
  return [...opening, ...lines, '  }'];
}

function printedChannel(channel: Channel): Pieces {
  return channelPieces({
    ...channel,
    columns: channel.columns.map(columnText),
    flags: flagTexts(channel.flags),
    dependencies: channel.dependencies.map((each) => dependencyText(each, channel.columns)),
  });
}

function flagTexts(flags: ChannelFlags): readonly string[] {
  const { lossy, duplicating } = flags;
  const others = (['ordered', 'bag', 'stale', 'once'] as const).filter((flag) => flags[flag]);
  // A channel has both faults by default, so that needs no word.
  if (lossy && duplicating) return others;
  if (lossy) return ['lossy', ...others];
  return [duplicating ? 'duplicating' : 'reliable', ...others];
}

/** Returns the pieces of an invariant or a lemma: `invariant name: body => conclusion`. */
export function implicationPieces(
  kind: 'invariant' | 'lemma',
  { name, scope, body, conclusion, counted, isAssumed, uses }: Omit<Invariant, 'ghost'>,
): Pieces {
  const [first, ...rest] = bodyPieces(conclusion);
  const word = isAssumed ? 'assume' : kind;
  const start = `${scope === 'eventually' ? scope : word} ${name}${scope === 'now' ? ' now' : ''}:`;
  const where = counted === undefined ? [] : countedPieces(counted);
  return [start, ...bodyPieces(body), `=> ${first ?? ''}`, ...rest, ...where, ...usesPieces(uses)];
}

/** Keeps the list on one line if it fits. */
function usesPieces(uses: readonly string[] | undefined): readonly string[] {
  if (uses === undefined) return [];
  const text = `by (${uses.join(', ')})`;
  return text.length <= 90 ? [text] : text.split(/(?<=,) /);
}

function lemmaPieces(lemma: Invariant): Pieces {
  const { name, ghost, body } = lemma;
  if (ghost === undefined) return implicationPieces('lemma', lemma);
  return ghostPieces(name, ghost.columns.map(columnText), ghost.role, body);
}

/** Returns the pieces of `ghost name(columns) of role: body`. */
export function ghostPieces(
  name: string,
  columns: readonly string[],
  role: string,
  body: Invariant['body'],
): Pieces {
  return [`ghost ${name}(${columns.join(', ')}) of ${role}:`, ...bodyPieces(body)];
}

function countedPieces({ variable, of, body }: Counted): Pieces {
  const start = `where ${variable} = count<${of.map(printAggregated).join(', ')}>:`;
  return [start, ...bodyPieces(body)];
}

function historyLines(program: Program): readonly string[] {
  const { history } = program;
  if (history === null) return [];
  const lines = history.operations.flatMap((operation) =>
    fill(
      operationPieces({
        ...operation,
        call: printAtom(operation.call),
        reply: printAtom(operation.reply),
      }),
      2,
    ),
  );
  return [`history ${history.name} {`, ...lines, '}'];
}

function workloadLines(workload: Workload): readonly string[] {
  const commands = workload.commands.flatMap((command) =>
    fill(
      commandPieces({
        send: printAtom(command.send),
        to: command.to,
        toAny: command.toAny === true,
        until: printAtom(command.until),
        weight: command.weight === 1 ? null : command.weight,
      }),
      2,
    ),
  );
  const { keys, zipf } = workload;
  const amounts = [
    ...(keys === 1 && zipf === undefined ? [] : [`  ${amountText('keys', keys, zipf)}`]),
    ...(workload.clients === 1 ? [] : [`  clients ${workload.clients}`]),
    ...(workload.retryMs === null ? [] : [`  retry ${workload.retryMs}`]),
  ];
  return ['workload {', ...commands, ...amounts, '}'];
}

function columnText(column: Column): string {
  return `${column.name}: ${printType(column.type)}`;
}

/**
 * Prints a dependency as `key (id)` if it determines all `columns`, and otherwise as
 * `fd (id -> x)`.
 */
export function dependencyText(dependency: Dependency, columns: readonly Column[] | null): string {
  const { from, to } = dependency;
  const isKey = columns !== null && columns.length === to.length;
  return isKey && columns.every((column, index) => column.name === to[index])
    ? keyText(from)
    : fdText(from, to);
}
