/** Connects the ends of channels, and accounts for the pipeline at each end. */

import { defined } from '../../../base/assert.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { type Expression, subexpressions, variablesOf } from '../../../language/ir/expression.ts';
import type { Origin } from '../importer.ts';
import { report } from './messages.ts';
import { impurityOf, isNull, isTransparent } from './rust.ts';
import { type Declaration, declarationsOf, type Item } from './syntax.ts';
import { type Entry, readExpression, UNKNOWN, type Wiring } from './wiring.ts';

/** `(from) -> (to) when test`: what a pipeline computes from each fact. */
export interface Mapping {
  readonly from: readonly Expression[];
  readonly to: readonly Expression[];
  readonly test: Expression | undefined;
  readonly origin: Origin;
}

export interface End {
  readonly role: string;
  readonly relation: string;
  /** Undefined for an external role. */
  readonly declaration: Declaration | undefined;
  readonly mapping: Mapping | undefined;
}

export interface Channel {
  readonly name: string;
  readonly from: End;
  readonly to: End;
  /** The type of each column by its name, if the wiring file gives them. */
  readonly columns: Readonly<Record<string, string>> | undefined;
  readonly declare: string;
  readonly origin: Origin;
}

/** What an end does. It is also the key of the end's mapping in the wiring file. */
type Direction = 'send' | 'receive';

/** `programs` holds the items of each role that is not external. */
export function readChannels(
  wiring: Wiring,
  programs: ReadonlyMap<string, readonly Item[]>,
  diagnostics: Diagnostic[],
): readonly Channel[] {
  const channels: Channel[] = [];
  for (const [name, written] of Object.entries(wiring.channels)) {
    const from = readEnd(name, 'send', wiring, programs, diagnostics);
    const to = readEnd(name, 'receive', wiring, programs, diagnostics);
    if (from === undefined || to === undefined) continue;
    const origin = wiring.keyAt(['channels', name]);
    const withSameSender =
      from.declaration && channels.find((other) => other.from.declaration === from.declaration);
    if (withSameSender !== undefined) {
      const problem = `\`${from.role}.${from.relation}\` already sends on \`${withSameSender.name}\``;
      const help = ['an `.async` sends to one role; declare a second one for another receiver'];
      diagnostics.push(report('DD0010', origin, { problem, help }));
    }
    const { columns, declare = '' } = written;
    channels.push({ name, from, to, columns, declare, origin });
  }
  return channels;
}

/** Reads `ROLE` or `ROLE.RELATION`. Returns undefined after reporting an unknown name. */
function readEnd(
  channel: string,
  direction: Direction,
  wiring: Wiring,
  programs: ReadonlyMap<string, readonly Item[]>,
  diagnostics: Diagnostic[],
): End | undefined {
  const written = defined(wiring.channels[channel], 'a channel of the wiring file');
  const side = direction === 'send' ? 'from' : 'to';
  const [role = '', relation = channel] = written[side].split('.');
  const origin = wiring.valueAt(['channels', channel, side]);
  const roles = Object.keys(wiring.roles);
  if (!roles.includes(role)) {
    diagnostics.push(report('DD0011', origin, { kind: 'role', name: role, known: roles }));
    return undefined;
  }
  const items = programs.get(role);
  const kinds = direction === 'receive' ? (['async', 'input'] as const) : (['async'] as const);
  const ends = declarationsOf(items ?? [], ...kinds);
  const declaration = ends.find((end) => end.relation === relation);
  if (items !== undefined && declaration === undefined) {
    const known = ends.map((end) => end.relation);
    const kind = `channel end of \`${role}\` named`;
    diagnostics.push(report('DD0011', origin, { kind, name: relation, known }));
    return undefined;
  }
  const entry = { wiring, path: ['channels', channel, direction], diagnostics };
  const mapping = readMapping(written[direction], declaration, { channel, direction }, entry);
  return { role, relation, declaration, mapping };
}

const mappingForms = {
  send: '`send: (to, a, b) -> (to, a, f(b))`',
  receive: '`receive: (a, b) -> (a, f(b))`',
};

/** `(left) -> (right)`, and optionally `when test`. */
const mappingSyntax = /^\((.*?)\) *-> *\((.*?)\)(?: +when (.*))?$/s;

/**
 * `written` is a mapping that replaces the Rust pipeline, `same` if facts pass unchanged, or
 * missing. Returns undefined unless it is a valid mapping.
 */
function readMapping(
  written: string | undefined,
  declaration: Declaration | undefined,
  { channel, direction }: { readonly channel: string; readonly direction: Direction },
  entry: Entry,
): Mapping | undefined {
  const { wiring, path, diagnostics } = entry;
  const origin = wiring.valueAt(path);
  const malformed = (problem: string, help: string): undefined => {
    diagnostics.push(report('DD0010', origin, { problem, help: [help] }));
  };
  if (declaration === undefined) {
    if (written === undefined) return undefined;
    return malformed('an external role has no pipeline', `remove \`${direction}\``);
  }
  const pipeline = direction === 'send' ? declaration.sink : declaration.source;
  const name = declaration.relation;
  if (isNull(pipeline)) {
    const problem = `\`${name}\` cannot ${direction}: its pipeline is \`null\``;
    return malformed(problem, 'check `from` and `to`');
  }
  const impurity = impurityOf(pipeline);
  const form = mappingForms[direction];
  // An entry that still holds the mark of a draft counts as missing.
  const isMissing = written === undefined || written.includes(UNKNOWN);
  if (impurity !== undefined && (isMissing || written === 'same')) {
    // An impure pipeline is an error unless a mapping replaces it.
    diagnostics.push(report('DD0005', pipeline?.origin, { name, impurity, form }));
    return undefined;
  }
  if (written === 'same') return undefined;
  if (isMissing) {
    if (isTransparent(pipeline)) return undefined;
    const what = `what this pipeline of \`${name}\` computes`;
    const help = `in the channel \`${channel}\`, write \`${direction}: same\` if it only encodes or decodes, or else a mapping such as ${form}`;
    diagnostics.push(report('DD0012', pipeline?.origin, { what, help }));
    return undefined;
  }
  const [, left, right, test] = mappingSyntax.exec(written.trim()) ?? [];
  if (left === undefined)
    return malformed(`\`${written}\` is no mapping`, `write \`same\` or ${form}`);
  // Each side is parsed as a list, because a list can have one item and a tuple cannot.
  const from = readExpression(`[${left}]`, entry, 'any');
  if (from === undefined) return undefined;
  const variables = variablesOf(from);
  const to = readExpression(`[${right}]`, entry, variables);
  if (impurity !== undefined) {
    // This is a warning: the mapping is pure, so it differs from the pipeline that it replaces.
    diagnostics.push(report('DD0022', pipeline?.origin, { name, impurity }));
  }
  if (to === undefined) return undefined;
  const guard = test === undefined ? undefined : readExpression(test, entry, variables);
  return { from: subexpressions(from), to: subexpressions(to), test: guard, origin };
}
