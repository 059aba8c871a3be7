/** Checks that the wiring file accounts for everything that a role's rules use, and nothing else. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import type { Channel } from './channels.ts';
import { type Input, inputForms, readInput } from './inputs.ts';
import { report } from './messages.ts';
import { isDropped, type RoleSource } from './role.ts';
import { impurityOf, isNull } from './rust.ts';
import { atomsOf, type Declaration, declarationsOf, LESS_THAN, rulesOf } from './syntax.ts';
import type { Wiring } from './wiring.ts';

type Unwired = Omit<RoleSource, 'inputs'>;

interface Scope {
  readonly wiring: Wiring;
  readonly channels: readonly Channel[];
  readonly diagnostics: Diagnostic[];
}

/** Returns the role with the inputs that it reads, and reports what is missing or superfluous. */
export function wireRole(role: Unwired, scope: Scope): RoleSource {
  const { name, items } = role;
  const rules = rulesOf(items);
  const kept = rules.filter((rule) => !isDropped(rule, rules, role.wiring));
  const read = new Set(kept.flatMap(atomsOf).map(nameOf));
  const derived = new Set(rules.filter((rule) => rule.operator !== ':~').map(nameOf));
  const sources = declarationsOf(items, 'input', 'static', 'async');
  const known = [
    ...derived,
    ...declarationsOf(items, 'output', 'persist').map(nameOf),
    ...sources.map(nameOf),
  ];
  const missing = (declaration: Pick<Declaration, 'origin'>, what: string, help: string): void => {
    scope.diagnostics.push(report('DD0012', declaration.origin, { what, help }));
  };
  const isSent = (relation: string): boolean =>
    scope.channels.some(({ from }) => from.role === name && from.relation === relation);

  checkEntries(role, known, scope);
  for (const rule of rules) {
    const unknown = atomsOf(rule).find(({ relation }) => ![LESS_THAN, ...known].includes(relation));
    if (unknown !== undefined) {
      scope.diagnostics.push(report('DD0003', rule.origin, { name: unknown.relation, known }));
    }
    if (rule.operator === ':~' && !isSent(rule.relation)) {
      const help = `add \`${rule.relation}: { from: ${name}, to: ROLE }\` to \`channels\``;
      missing(rule, `where \`${rule.relation}\` goes`, help);
    }
  }
  for (const output of declarationsOf(items, 'output')) {
    const { relation } = output;
    const hasFacts = derived.has(relation) || sources.map(nameOf).includes(relation);
    if (!hasFacts || Object.hasOwn(role.wiring.outputs, relation)) continue;
    const help = `add it to the \`outputs\` of \`${name}\` as \`drop\`, \`keep\` or \`durable\``;
    missing(output, `what the output \`${relation}\` is`, help);
  }
  const inputs = new Map<string, Input>();
  for (const source of sources) {
    const { relation } = source;
    if (!read.has(relation) || scope.channels.some(({ to }) => to.declaration === source)) continue;
    if (source.kind !== 'async') {
      const input = wireInput(role, source, scope);
      if (input !== undefined) inputs.set(relation, input);
      continue;
    }
    const receives = source.source === undefined ? !derived.has(relation) : !isNull(source.source);
    const help = `add \`${relation}: { from: ROLE, to: ${name} }\` to \`channels\``;
    if (receives) missing(source, `where \`${relation}\` comes from`, help);
  }
  return { ...role, inputs };
}

const nameOf = ({ relation }: { readonly relation: string }): string => relation;

function wireInput(role: Unwired, declaration: Declaration, scope: Scope): Input | undefined {
  const { relation: name, source: pipeline, origin } = declaration;
  const written = new Map(Object.entries(role.wiring.inputs)).get(name);
  const path = ['roles', role.name, 'inputs', name];
  const input = written === undefined ? undefined : readInput(written, { ...scope, path });
  const impurity = impurityOf(pipeline);
  // A timer may read the clock to schedule itself, since its facts have no columns.
  if (impurity !== undefined && !(impurity === 'clock' && input?.kind === 'timer')) {
    const form = `\`${name}: none\` and \`rules\` that derive it`;
    const code = input?.kind === 'none' ? 'DD0022' : 'DD0005';
    scope.diagnostics.push(report(code, pipeline?.origin, { name, impurity, form }));
  } else if (written === undefined) {
    const help = `add it to the \`inputs\` of \`${role.name}\` as ${inputForms}; or let a channel end in it`;
    scope.diagnostics.push(report('DD0012', origin, { what: `what \`${name}\` holds`, help }));
  }
  return input;
}

function checkEntries(
  { name, items, wiring }: Unwired,
  relations: readonly string[],
  scope: Scope,
): void {
  const rules = rulesOf(items).filter(({ operator }) => operator !== ':~');
  const check = (key: string, names: readonly string[], kind: string, known: readonly string[]) => {
    for (const entry of names) {
      if (known.includes(entry)) continue;
      const origin = scope.wiring.keyAt(['roles', name, key, entry]);
      const unknown = { kind, name: entry, known: [...new Set(known)] };
      scope.diagnostics.push(report('DD0011', origin, unknown));
    }
  };
  const inputs = declarationsOf(items, 'input', 'static').map(nameOf);
  check('inputs', Object.keys(wiring.inputs), 'input', inputs);
  const outputs = declarationsOf(items, 'output').map(nameOf);
  check('outputs', Object.keys(wiring.outputs), 'output', outputs);
  check('declare', Object.keys(wiring.declare), 'relation', relations);
  // `stable` reads only the facts of the previous tick, so it would miss any others.
  const immediate = [
    ...rules.filter(({ operator }) => operator === ':-'),
    ...declarationsOf(items, 'input', 'static', 'async'),
  ].map(nameOf);
  const deferred = rules.map(nameOf).filter((relation) => !immediate.includes(relation));
  check('stable', wiring.stable, 'relation with only `:+` rules named', deferred);
}
