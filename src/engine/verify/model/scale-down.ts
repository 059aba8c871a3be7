/**
 * Scales a program down for model checking: small parameter values, and few partitions and groups.
 * Clauses and routes are written for any number of partitions, so two partitions with two keys
 * suffice to expose a confusion between them.
 */
import { defined } from '../../../base/assert.ts';
import { evaluateInteger } from '../../../language/ir/constant.ts';
import { int } from '../../../language/ir/expression.ts';
import type { Program } from '../../../language/ir/program.ts';
import type { Scope } from './scope.ts';

export type ScaleOptions = Pick<Scope, 'parameters' | 'partsMax'>;

/**
 * Returns the scaled-down program. Parameters that depend on a changed one are recomputed in
 * declaration order.
 */
export function scaleDown(program: Program, options: ScaleOptions): Program {
  const values = new Map<string, number>();
  const unchanged = new Map(program.parameters.map((each) => [each.name, each.value]));
  for (const parameter of program.parameters) {
    const override = options.parameters[parameter.name];
    values.set(parameter.name, override ?? recomputed(parameter, unchanged, values));
  }
  // Clauses read a count through its parameter, so the parameter itself must be capped.
  const cap = (name: string) => values.set(name, Math.min(values.get(name) ?? 1, options.partsMax));
  for (const { parts, groups } of program.roles) {
    if (parts?.kind === 'parameter') cap(parts.name);
    if (groups !== undefined) cap(groups);
  }
  const parameters = program.parameters.map((each) => ({
    ...each,
    value: defined(values.get(each.name), 'every parameter was computed'),
  }));
  const roles = program.roles.map((role) => {
    if (role.parts === null || role.parts.kind === 'parameter') return role;
    const parts = evaluateInteger(role.parts, values);
    const count = parts.kind === 'ok' ? parts.value : 1;
    return { ...role, parts: int(Math.min(count, options.partsMax)) };
  });
  return { ...program, parameters, roles };
}

/**
 * Re-evaluates a parameter's definition. A value that was overridden, and so differs from its
 * definition, is kept.
 */
function recomputed(
  parameter: Program['parameters'][number],
  unchanged: ReadonlyMap<string, number>,
  values: ReadonlyMap<string, number>,
): number {
  const before = evaluateInteger(parameter.definition, unchanged);
  if (before.kind === 'ok' && before.value !== parameter.value) return parameter.value;
  const now = evaluateInteger(parameter.definition, values);
  return now.kind === 'ok' ? now.value : parameter.value;
}
