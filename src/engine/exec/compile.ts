/** Compiles one role of a checked program: plans it, emits its JavaScript, and links that (ADR 6). */

import { isPersist } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import type { Expression } from '../../language/ir/expression.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { hasGroupRecords, isIncrementalAggregate } from './codegen/aggregate/group-kind.ts';
import { emitModule } from './codegen/emit-module.ts';
import type { RoleSource } from './codegen/link-kernel.ts';
import { makeContext } from './codegen/module-context.ts';
import { planRole } from './codegen/plan/role-plan.ts';
import { withoutLatchGuards } from './latches.ts';
import { layoutOf } from './layout.ts';
import { type LinkOptions, limitsOf, linkRole } from './link.ts';
import { defaultExecLimits, type ExecLimits, type NodeCode } from './node-code.ts';

export interface CompileOptions extends LinkOptions {
  /** Whether to count the blocks of code that run. Unlike `measure`, it disables no optimization. */
  readonly countsBlocks?: boolean;
}

export const defaultCompileOptions: Omit<CompileOptions, 'members'> = {
  functions: {},
  measure: false,
  limits: defaultExecLimits,
};

/** Compiles a role. The program must have passed the checker. */
export function compileRole(program: Program, role: Role, options: CompileOptions): NodeCode {
  return linkRole(program, role, options, (variant) => sourceOf(program, variant, options));
}

/** Generates every variant of a role (see `SourceOf`) for all of its nodes. The code does not measure. */
export function roleSources(
  program: Program,
  role: Role,
  limits: ExecLimits,
): readonly RoleSource[] {
  const special = withoutLatchGuards(role);
  const others = special === null ? [] : roleSources(program, special.role, limits);
  return [sourceOf(program, role, { limits, measure: false }), ...others];
}

type SourceOptions = Pick<CompileOptions, 'limits' | 'measure' | 'countsBlocks'>;

/**
 * Generated code by role, each with the program parts and options that it depends on. Programs are
 * immutable, and simulations deploy the same one many times, sometimes with another workload.
 */
const cache = new WeakMap<
  Role,
  { readonly inputs: readonly unknown[]; readonly source: RoleSource }[]
>();

function sourceOf(program: Program, role: Role, options: SourceOptions): RoleSource {
  const { measure, countsBlocks = false } = options;
  const limits = limitsOf(program, role, options.limits);
  const known = cache.get(role) ?? [];
  cache.set(role, known);
  const { parameters, functions, lattices, roles, channels, invariants } = program;
  const { factsPerTickMax, factsHeldMax, joinStepsMax, settleTicksMax, onFault } = limits;
  const bounds = [factsPerTickMax, factsHeldMax, joinStepsMax, settleTicksMax];
  const parts = [parameters, functions, lattices, roles, channels, invariants];
  const inputs = [...parts, measure, countsBlocks, ...bounds, onFault];
  const found = known.find((each) => each.inputs.every((input, at) => input === inputs[at]));
  if (found !== undefined) return found.source;
  const source = generate(program, role, { limits, measure, countsBlocks });
  known.push({ inputs, source });
  return source;
}

function generate(program: Program, role: Role, options: Required<SourceOptions>): RoleSource {
  const { limits, measure, countsBlocks } = options;
  const constant = (expression: Expression): number => constantIn(program, expression);
  const plan = planRole(program, role, layoutOf(program, role, constant), constant, measure);
  const context = makeContext(plan, limits, measure);
  const text = emitModule(context);
  const { calledFunctions } = context.functions;
  const clauses = plan.clauses.map((each) => {
    const { clause, strategy, slot, index, head } = each;
    const hasGroupTable = isIncrementalAggregate(each) && !hasGroupRecords(each);
    const traits = { isSend: clause.kind === 'send', isPersist: isPersist(clause), hasGroupTable };
    return { id: clause.id, strategy, slot, index, head, ...traits };
  });
  const { carried, isEvent, watched } = plan;
  return { text, calledFunctions, clauses, countsBlocks, carried, isEvent, watched };
}
