/** Describes a name in Markdown: its declaration, its comment and what the analyses find. */

import { counted } from '../../base/counted.ts';
import { type Span, textAt } from '../../base/source.ts';
import { componentOfRole } from '../../language/analysis/component.ts';
import { reportStreams, staticVerdicts } from '../../language/analysis/consistency/verdicts.ts';
import { stateMachine } from '../../language/analysis/events.ts';
import type { Finding } from '../../language/analysis/finding.ts';
import { functional } from '../../language/analysis/functional.ts';
import { monotone } from '../../language/analysis/monotonicity/monotonicity.ts';
import { recoverable } from '../../language/analysis/recoverability.ts';
import {
  type ColumnsReport,
  reportChannels,
  reportRelations,
} from '../../language/analysis/report.ts';
import {
  type BuiltinName,
  builtins,
  isBuiltin,
  printSignature,
} from '../../language/ir/builtins.ts';
import { parameterValues } from '../../language/ir/constant.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { printType } from '../../language/ir/type.ts';
import { printTerm } from '../../language/syntax/check/unification.ts';
import { isPlaceholder } from '../../language/syntax/lower/implied-relations.ts';
import { type Model, namespaceAt } from './model.ts';
import { type Definition, namesOf } from './names.ts';
import { occurrenceAt } from './navigation.ts';

/** Describes the name at the cursor. Analysis results need a program without errors. */
export function hoverAt(
  model: Model,
  offset: number,
): { readonly span: Span; readonly markdown: string } | null {
  const occurrence = occurrenceAt(model, offset);
  if (occurrence === undefined) return null;
  const { span, targets } = occurrence;
  const word = textAt(model.source, span);
  if (targets.length === 0 && isBuiltin(word)) {
    return { span, markdown: `${code(builtinText(word))}\n\n${builtins[word].doc}` };
  }
  const definitions = targets.flatMap((name) => namesOf(model).definitions.get(name) ?? []);
  const sections = definitions.map((definition) => {
    const { kind, parent } = definition;
    // The expansion renames the declarations of a log, so the analyses do not know them.
    const isInLog = namespaceAt(model, definition.span.start).log !== null;
    const results = model.program === null || isInLog ? [] : analysisOf(model.program, definition);
    return [
      code(declarationOf(model, definition)),
      parent === null ? '' : `*${kind} of \`${parent.text}\`*`,
      kind === 'variable' ? '' : commentOf(model, definition.span),
      results.map((line) => `- ${line}`).join('\n'),
    ]
      .filter((part) => part !== '')
      .join('\n\n');
  });
  return sections.length === 0 ? null : { span, markdown: sections.join('\n\n---\n\n') };
}

function code(text: string): string {
  return `\`\`\`compart\n${text}\n\`\`\``;
}

/** Returns the signatures of a built-in function, one per line. */
export function builtinText(name: BuiltinName): string {
  return builtins[name].signatures.map((each) => printSignature(name, each)).join('\n');
}

/** Returns the text of a declaration, or the inferred one of a variable or undeclared relation. */
export function declarationOf(model: Model, { kind, name, span, parent }: Definition): string {
  const { scope, typed } = namespaceAt(model, span.start);
  if (kind === 'variable') {
    const uses = namesOf(model).occurrences.filter(({ targets }) => targets.includes(name));
    const [type] = uses.flatMap((use) => model.typeAt(use.span.end, use.span.start) ?? []);
    return `${name.text}: ${type === undefined ? '_' : printTerm(type)}`;
  }
  // A declared relation starts with its keyword, and an inferred one with its name.
  if (kind === 'relation' && span.start === name.span.start) {
    const relation = roleNamed(typed, parent?.text ?? '')?.relations.find(
      (each) => each.name === name.text,
    );
    const columns = (relation?.columns ?? []).map(
      ({ name, type }) => `${name}: ${isPlaceholder(printType(type)) ? '_' : printType(type)}`,
    );
    return `relation ${name.text}(${columns.join(', ')})`;
  }
  const header = kind === 'role' ? scope.roles.get(name.text)?.header : undefined;
  return textAt(model.source, header ?? span).replace(/ ?\{$/, '');
}

/** Returns the comment lines directly above a declaration, and the one after it. */
function commentOf({ ast, source: { text } }: Model, { start, end }: Span): string {
  const lines: string[] = [];
  let next = start;
  for (const { span, text: line } of ast.comments.toReversed()) {
    const isTrailing = span.start >= end && /^[ \t,]*$/.test(text.slice(end, span.start));
    const lineStart = text.lastIndexOf('\n', span.start) + 1;
    const isAloneOnLine = text.slice(lineStart, span.start).trim() === '';
    const endsPreviousLine = span.end < next && /^\r?\n[ \t]*$/.test(text.slice(span.end, next));
    const isAbove = isAloneOnLine && endsPreviousLine;
    if (isAbove) next = span.start;
    if (isAbove || isTrailing) lines.unshift(line.replace(/^\/\/ ?/, ''));
  }
  // Markdown would hide `count<a>` as an HTML tag. Code spans take no escapes.
  return lines
    .join('\n')
    .replace(/`[^`]*`|[<*]/g, (part) => (part.length > 1 ? part : `\\${part}`));
}

function analysisOf(program: Program, { kind, name: { text }, parent }: Definition): string[] {
  if (kind === 'parameter') return [`Value: ${parameterValues(program).get(text)}`];
  if (kind === 'relation') return relationResults(program, parent?.text ?? '', text);
  if (kind === 'channel') return channelResults(program, text);
  if (kind !== 'role' || roleNamed(program, text)?.external !== false) return [];
  const component = componentOfRole(program, text);
  return [
    verdict('Monotone', monotone(component)),
    verdict('Functional', functional(component)),
    verdict('State machine', stateMachine(component)),
    verdict('Recoverable', recoverable(component)),
  ];
}

const lifetimes = {
  'for ever': 'persistent',
  'until forgotten': 'until deleted',
  'for one tick': 'until the next tick',
  'within a tick': 'recomputed in each tick',
};

function relationResults(program: Program, role: string, name: string): string[] {
  const report = reportRelations(componentOfRole(program, role)).find((each) => each.name === name);
  if (report === undefined) return [];
  const { lasts, durable, existence, moving } = report;
  const event = existence.kind === 'holds' ? '; an event, which is empty without input' : '';
  const moves = { up: 'grows', down: 'shrinks', mixed: 'changes', fixed: 'is fixed' };
  return [
    `Lifetime: ${lifetimes[lasts]}${durable ? ', durable' : ''}${event}`,
    ...streamResults(program, role, name),
    verdict('Monotone', report.monotone),
    ...moving.map(({ column, direction }) => `Column \`${column}\` ${moves[direction]}`),
    ...dependencyResults(report),
  ];
}

function channelResults(program: Program, name: string): string[] {
  const report = reportChannels(program).find((each) => each.name === name);
  if (report === undefined) return [];
  const { order, mayBeLost, mayBeRepeated, duplicateInsensitive } = report.delivery;
  const guarantees = [
    mayBeLost ? 'may be lost' : 'never lost',
    mayBeRepeated ? 'may be duplicated' : 'never duplicated',
    order === 'none' ? 'unordered' : 'ordered per sender',
  ];
  return [
    ...outputResults(program, name),
    ...streamResults(program, report.delivery.to, name),
    `Delivery: ${guarantees.join(', ')}`,
    ...(mayBeRepeated ? [verdict('Duplicates are harmless', duplicateInsensitive)] : []),
    ...dependencyResults(report),
  ];
}

function streamResults(program: Program, role: string, name: string): string[] {
  return reportStreams(program)
    .filter((each) => each.role === role && each.name === name)
    .map(({ text }) => `Stream: ${text}`);
}

/** A hover never executes the program, so the search for a witness is left to `analyze`. */
function outputResults(program: Program, name: string): string[] {
  return staticVerdicts(program)
    .filter(({ channel }) => channel === name)
    .map(({ consistency, reason, causes: [cause] }) => {
      if (cause === undefined) return `Consistency: **${consistency}**; it ${reason}`;
      const clauses = program.roles.flatMap((role) => role.clauses);
      const clause = clauses.find(({ id }) => id === cause.clause);
      return `Consistency: **may be order-dependent**, in a clause for \`${clause?.head.relation}\`: ${reason}. \`optimize analyze\` looks for two runs that differ.`;
    });
}

function dependencyResults({ keys, dependencies }: ColumnsReport): string[] {
  const texts = dependencies.map(({ from, to, scope, origin }) => {
    const when = scope === 'ever' ? 'across ticks' : 'within a tick';
    return `Dependency: \`(${from.join(', ')}) -> ${to.join(', ')}\` ${when}, ${origin}`;
  });
  return [`Key: ${keys.map((key) => `\`(${key.join(', ')})\``).join(' or ')}`, ...texts];
}

function verdict(property: string, finding: Finding): string {
  if (finding.kind === 'holds') return `${property}: yes`;
  const isOpen = finding.kind === 'open';
  const texts = new Set((isOpen ? finding.questions : finding.reasons).map(({ text }) => text));
  const [first, ...others] = texts;
  const more = others.length === 0 ? '' : ` (and ${counted(others.length, 'other reason')})`;
  return `${property}: ${isOpen ? 'needs the solver' : 'no'}; ${first}${more}`;
}
