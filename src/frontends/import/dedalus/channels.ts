/** Connects the ends of channels, and accounts for the pipeline at each end. */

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

/** `programs` holds the items of each role that is not external. */
export function readChannels(
  wiring: Wiring,
  programs: ReadonlyMap<string, readonly Item[]>,
  diagnostics: Diagnostic[],
): readonly Channel[] {
  const channels: Channel[] = [];
  for (const [name, written] of Object.entries(wiring.channels)) {
    const path = ['channels', name];
    const endAt = (key: 'from' | 'to', pipeline: 'send' | 'receive'): End | undefined => {
      const [role = '', relation = name] = written[key].split('.');
      const origin = wiring.valueAt([...path, key]);
      const roles = Object.keys(wiring.roles);
      if (!roles.includes(role)) {
        diagnostics.push(report('DD0011', origin, { kind: 'role', name: role, known: roles }));
        return undefined;
      }
      const items = programs.get(role);
      const kinds = key === 'to' ? (['async', 'input'] as const) : (['async'] as const);
      const ends = declarationsOf(items ?? [], ...kinds);
      const declaration = ends.find((each) => each.relation === relation);
      if (items !== undefined && declaration === undefined) {
        const known = ends.map((each) => each.relation);
        const kind = `channel end of \`${role}\` named`;
        diagnostics.push(report('DD0011', origin, { kind, name: relation, known }));
        return undefined;
      }
      const scope = { wiring, path: [...path, pipeline], diagnostics };
      const mapping = readMapping(written[pipeline], declaration, pipeline, scope);
      return { role, relation, declaration, mapping };
    };
    const from = endAt('from', 'send');
    const to = endAt('to', 'receive');
    if (from === undefined || to === undefined) continue;
    const origin = wiring.keyAt(path);
    const rival =
      from.declaration && channels.find((each) => each.from.declaration === from.declaration);
    if (rival !== undefined) {
      const problem = `\`${from.role}.${from.relation}\` already sends on \`${rival.name}\``;
      const help = ['an `.async` sends to one role; declare a second one for another receiver'];
      diagnostics.push(report('DD0010', origin, { problem, help }));
    }
    const { columns, declare = '' } = written;
    channels.push({ name, from, to, columns, declare, origin });
  }
  return channels;
}

const mappingForms = {
  send: '`send: (to, a, b) -> (to, a, f(b))`',
  receive: '`receive: (a, b) -> (a, f(b))`',
};

/** `(left) -> (right)`, and optionally `when test`. */
const mappingSyntax = /^\((.*?)\) *-> *\((.*?)\)(?: +when (.*))?$/s;

/** Returns undefined if facts pass unchanged, or after reporting an error. */
function readMapping(
  written: string | undefined,
  declaration: Declaration | undefined,
  key: 'send' | 'receive',
  scope: Entry,
): Mapping | undefined {
  const { wiring, path, diagnostics } = scope;
  const origin = wiring.valueAt(path);
  const malformed = (problem: string, help: string): undefined => {
    diagnostics.push(report('DD0010', origin, { problem, help: [help] }));
  };
  if (declaration === undefined) {
    if (written === undefined) return undefined;
    return malformed('an external role has no pipeline', `remove \`${key}\``);
  }
  const pipeline = key === 'send' ? declaration.sink : declaration.source;
  const name = declaration.relation;
  if (isNull(pipeline)) {
    return malformed(
      `\`${name}\` cannot ${key}: its pipeline is \`null\``,
      'check `from` and `to`',
    );
  }
  const impurity = impurityOf(pipeline);
  const form = mappingForms[key];
  if (written === undefined || written === 'same' || written.includes(UNKNOWN)) {
    if (impurity !== undefined) {
      diagnostics.push(report('DD0005', pipeline?.origin, { name, impurity, key: form }));
    } else if (written !== 'same' && !isTransparent(pipeline)) {
      const what = `what this pipeline of \`${name}\` computes`;
      const help = `in the channel \`${String(path[1])}\`, write \`${key}: same\` if it only encodes or decodes, or else a mapping such as ${form}`;
      diagnostics.push(report('DD0012', pipeline?.origin, { what, help }));
    }
    return undefined;
  }
  const [, left, right, test] = mappingSyntax.exec(written.trim()) ?? [];
  if (left === undefined)
    return malformed(`\`${written}\` is no mapping`, `write \`same\` or ${form}`);
  const from = readExpression(`[${left}]`, scope, 'any');
  if (from === undefined) return undefined;
  const to = readExpression(`[${right}]`, scope, variablesOf(from));
  if (impurity !== undefined)
    diagnostics.push(report('DD0022', pipeline?.origin, { name, impurity }));
  if (to === undefined) return undefined;
  const guard = test === undefined ? undefined : readExpression(test, scope, variablesOf(from));
  return { from: subexpressions(from), to: subexpressions(to), test: guard, origin };
}
