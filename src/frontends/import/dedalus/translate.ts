/** Translates the Dedalus programs of all roles, and their wiring, into one program. */

import { posix } from 'node:path';
import { type Diagnostic, hasErrors } from '../../../base/diagnostic.ts';
import { err, ok, type Result } from '../../../base/result.ts';
import { type Source, textAt } from '../../../base/source.ts';
import { unusedName } from '../../../base/unused-name.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import { reservedWords } from '../../../language/syntax/parse/keywords.ts';
import { parse } from '../../../language/syntax/parse/parser.ts';
import type { Fragment, Origin, Translation } from '../importer.ts';
import { readChannels } from './channels.ts';
import { wireRole } from './completeness.ts';
import { signedRemainders } from './hazards.ts';
import { report } from './messages.ts';
import { partsOf } from './normalize.ts';
import { parseDedalus } from './parse.ts';
import { printChannel, printRole } from './print.ts';
import { type RoleSource, translateRole } from './role.ts';
import { Schema } from './schema.ts';
import type { Item } from './syntax.ts';
import { arithmetic, type Signature } from './types.ts';
import { linesAt, UNKNOWN, type Wiring } from './wiring.ts';

/** Words that are not reserved, but would be misread as the name of a relation. */
const usedWords = ['in', 'ever', 'until', 'ordinal'];

/** Returns the name of a file without its folder. */
export function fileName({ name }: Source): string {
  return posix.basename(name.replaceAll('\\', '/'));
}

export function translateProgram(
  programs: readonly Origin[],
  wiring: Wiring,
): Result<Translation, readonly Diagnostic[]> {
  const diagnostics: Diagnostic[] = [];
  const failure = () => err(diagnostics.filter((each) => hasErrors([each])));
  const items = readRoles(programs, wiring, diagnostics);
  if (hasErrors(diagnostics)) return failure();
  const channels = readChannels(wiring, items, diagnostics);
  // A channel that could not be read would be reported again, as missing.
  if (channels.length < Object.keys(wiring.channels).length) return failure();
  const wired: RoleSource[] = [];
  for (const [name, entry] of Object.entries(wiring.roles)) {
    const role = { name, wiring: entry, items: items.get(name) ?? [] };
    if (!entry.external) wired.push(wireRole(role, { wiring, channels, diagnostics }));
  }
  for (const origin of wiring.unknown) {
    const help = ['docs/reference/importing.md#dedalus describes the wiring file'];
    diagnostics.push(
      report('DD0010', origin, { problem: `replace \`${UNKNOWN}\` by a value`, help }),
    );
  }
  if (hasErrors(diagnostics)) return failure();

  const functions = functionsIn(wiring.declare ?? '');
  const names = Object.keys(wiring.roles);
  const declared = [
    ...reservedWords,
    ...usedWords,
    ...functions.keys(),
    ...names,
    ...Object.keys(wiring.channels),
  ];
  const definitions = new Map<string, Fragment>();
  for (const [name, value] of Object.entries(wiring.params)) {
    definitions.set(name, { text: value, origin: wiring.valueAt(['params', name]) });
  }
  const sources = wired.map((role) => nameConstants(role, definitions, declared, wiring));
  const parameters = new Set(definitions.keys());
  const globals = new Set([...declared, ...parameters]);
  const surroundings = { wiring, channels, globals, parameters, diagnostics };
  const roles = sources.map((source) => translateRole(source, surroundings));
  if (hasErrors(diagnostics)) return failure();
  for (const origin of signedRemainders(roles, new Set(channels.map(({ name }) => name))))
    diagnostics.push(report('DD0025', origin, {}));

  const schema = new Schema(names, roles, channels, functions);
  const files = [...new Set(programs.map(({ source }) => fileName(source)))];
  const blank: Fragment = { text: '' };
  const workload = linesAt(wiring, ['workload'], wiring.workload);
  const roleBlocks = Object.entries(wiring.roles).flatMap(([name, { size }]): Fragment[] => {
    const header = `role ${name}${size === undefined ? '' : `[${size}]`}`;
    const origin = wiring.keyAt(['roles', name]);
    const role = roles.find((each) => each.name === name);
    if (role === undefined) return [blank, { text: `${header} external`, origin }];
    const body = printRole(role, schema, surroundings);
    return [blank, { text: `${header} {`, origin }, ...body, { text: '}' }];
  });
  const fragments = [
    { text: `// Imported from Dedalus: ${files.join(', ')}.` },
    blank,
    ...[...definitions].map(([name, each]) => ({ ...each, text: `param ${name} = ${each.text}` })),
    blank,
    ...linesAt(wiring, ['declare'], wiring.declare),
    ...roleBlocks,
    blank,
    ...channels.map((channel) => printChannel(channel, schema)),
    blank,
    ...(workload.length === 0
      ? []
      : [{ text: 'workload {', origin: wiring.keyAt(['workload']) }, ...workload, { text: '}' }]),
  ];
  return ok({ kind: 'translation', fragments, warnings: diagnostics });
}

/** Parses the program of each role that is not external: its file, and then its `rules`. */
function readRoles(
  programs: readonly Origin[],
  wiring: Wiring,
  diagnostics: Diagnostic[],
): ReadonlyMap<string, readonly Item[]> {
  const roles = new Map<string, readonly Item[]>();
  const unused = new Set(programs);
  const known = [...new Set(programs.map(({ source }) => fileName(source)))];
  for (const [name, { external, file, block, rules }] of Object.entries(wiring.roles)) {
    const path = ['roles', name];
    const texts: Origin[] = [];
    const hasProgram = file !== undefined || rules !== undefined;
    if (external === hasProgram) {
      const problem = `the role \`${name}\` must either be external or have a program`;
      const help = ['write `external: true`, or else `file`, `rules` or both'];
      diagnostics.push(report('DD0010', wiring.keyAt(path), { problem, help }));
    }
    if (file !== undefined) {
      const blocks = programs.filter(
        ({ source }) => source.name === file || fileName(source) === file,
      );
      const isAmbiguous = block === undefined && blocks.length > 1;
      const program = isAmbiguous ? undefined : blocks[Number(block ?? 1) - 1];
      const origin = wiring.valueAt([...path, 'file']);
      if (program !== undefined) texts.push(program);
      else if (blocks.length === 0) {
        diagnostics.push(report('DD0011', origin, { kind: 'imported file', name: file, known }));
      } else {
        const help = `add \`block\` with a number from 1 to ${blocks.length}`;
        diagnostics.push(
          report('DD0012', origin, { what: `which program of ${file} to take`, help }),
        );
      }
    }
    if (rules !== undefined) texts.push(scalarContent(wiring.valueAt([...path, 'rules'])));
    const parsed = texts.map(parseDedalus);
    diagnostics.push(...parsed.flatMap((each) => (each.kind === 'err' ? each.error : [])));
    const items = parsed.flatMap((each) => (each.kind === 'ok' ? each.value : []));
    if (!external) roles.set(name, items);
    for (const text of texts) unused.delete(text);
  }
  if (roles.size === 0) {
    const help = 'list them under `roles`, or delete this file to get a draft';
    diagnostics.push(
      report('DD0012', wiring.keyAt(['roles']), { what: 'which roles run the programs', help }),
    );
  }
  for (const { source, span } of unused) {
    diagnostics.push(
      report('DD0024', { source, span: { start: span.start, end: span.start } }, {}),
    );
  }
  return roles;
}

/** Returns the place of a YAML scalar without its leading `|` or `>`, or without its quotes. */
function scalarContent({ source, span }: Origin): Origin {
  const [opening = '', quote = ''] = /^[|>][-+\d]*|^(["'])/.exec(textAt(source, span)) ?? [];
  return { source, span: { start: span.start + opening.length, end: span.end - quote.length } };
}

function functionsIn(text: string): ReadonlyMap<string, Signature> {
  const source = { name: '', text };
  const signatures = new Map<string, Signature>();
  for (const item of parse(source).items) {
    if (item.kind !== 'function') continue;
    const parameters = item.parameters.map(({ type }) => textAt(source, type.span));
    signatures.set(item.name.text, { parameters, result: textAt(source, item.result.span) });
  }
  return signatures;
}

/** Turns each input that is one fixed integer into a parameter of its name, for `--set`. */
function nameConstants(
  role: RoleSource,
  definitions: Map<string, Fragment>,
  declared: readonly string[],
  wiring: Wiring,
): RoleSource {
  const isArithmetic = (part: Expression): boolean => {
    if (part.kind === 'binary') return arithmetic.has(part.operator);
    return part.kind === 'int' || part.kind === 'parameter';
  };
  const isFixedInteger = (value: Expression): boolean =>
    value.kind !== 'parameter' && partsOf(value).every(isArithmetic);
  const inputs = new Map(role.inputs);
  for (const [relation, input] of role.inputs) {
    const [value, ...others] = input.kind === 'always' ? input.rows.flat() : [];
    if (value === undefined || others.length > 0 || !isFixedInteger(value)) continue;
    const text = printExpression(value);
    // In a workload, `id` must keep its meaning.
    const taken = new Set([...declared, ...definitions.keys(), 'id']);
    const name = definitions.get(relation)?.text === text ? relation : unusedName(relation, taken);
    const origin = wiring.valueAt(['roles', role.name, 'inputs', relation]);
    definitions.set(name, { text, origin });
    inputs.set(relation, { kind: 'always', rows: [[{ kind: 'parameter', name }]] });
  }
  return { ...role, inputs };
}
