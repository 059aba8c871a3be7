/** Plans a checked role, emits its JavaScript, and caches the result. */
import type { Expression } from '../../../language/ir/expression.ts';
import type { Program, Role } from '../../../language/ir/program.ts';
import type { Merging } from '../fact-set.ts';
import type { FaultHandler } from '../fault.ts';
import { type ExternalFunctions, functionTable } from '../functions.ts';
import type { Layout } from '../layout.ts';
import type { ExecLimits } from '../node-code.ts';
import { compareFacts } from '../value.ts';
import { hasGroupRecords, isIncrementalAggregate } from './aggregate/group-kind.ts';
import { emitModule } from './emit-module.ts';
import { instantiate, type Kernel } from './kernel.ts';
import { makeContext } from './module-context.ts';
import { planRole, type RolePlan } from './plan/role-plan.ts';
import { GroupTable } from './runtime/group-table.ts';
import { type Meter, withBlockCounts } from './runtime/meter.ts';

/** The generated code of a role, as plain data that can be sent to another process. */
export interface RoleSource {
  /** The generated JavaScript. */
  readonly text: string;
  /** The names of the functions that the code calls through `CALL`, in index order. */
  readonly calledFunctions: readonly string[];
  /** The code without latch guards. A busy process that generated it would stall its member. */
  readonly latched?: RoleSource;
}

export interface ModuleOptions {
  readonly measure: boolean;
  readonly countsBlocks?: boolean;
  readonly limits: ExecLimits;
  readonly constant: (expression: Expression) => number;
  /** Code that was already generated for this role with these options. */
  readonly source?: RoleSource | undefined;
}

export interface KernelOptions extends ModuleOptions {
  readonly functions: ExternalFunctions;
  /** By slot: how its lattice columns merge, or null if it has none. */
  readonly merging: readonly (Merging | null)[];
}

export interface CompiledKernel {
  readonly plan: RolePlan;
  /** The generated JavaScript. */
  readonly text: string;
  /** Creates the kernel of member `me`. */
  readonly make: (me: number, meter: Meter, onFault: FaultHandler) => Kernel;
}

/** Compiles a role to a factory of kernels, one per machine. */
export function compileKernel(
  program: Program,
  role: Role,
  layout: Layout,
  options: KernelOptions,
): CompiledKernel {
  const { plan, text, calledFunctions, build } = moduleOf(program, role, layout, options);
  const call = functionTable(program, options.functions);
  const shared = {
    CALL: calledFunctions.map(call),
    HEADS: Object.fromEntries(plan.clauses.map(({ head, index }) => [index, head])),
    CLAUSES: plan.clauses.map(({ clause }) => clause.id),
  };
  const grouped = plan.clauses.filter(
    (each) => isIncrementalAggregate(each) && !hasGroupRecords(each),
  );
  return {
    plan,
    text,
    make: (me, meter, onFault) => {
      const groups = grouped.map(({ index, head }) => [index, new GroupTable(head.parts, onFault)]);
      const merges = options.merging.flatMap((merging, slot) =>
        merging === null ? [] : [[slot, totalMerge(merging, onFault)]],
      );
      return build()({
        ...shared,
        ME: me,
        MERGE: Object.fromEntries(merges),
        GROUPS: Object.fromEntries(groups),
        METER: meter,
        FAULT: onFault,
      });
    },
  };
}

/** Returns a merge that keeps the greater fact if it faults, whichever of the two came first. */
function totalMerge({ merge }: Merging, onFault: FaultHandler): Merging['merge'] {
  return (a, b) => {
    try {
      return merge(a, b);
    } catch (thrown) {
      onFault(thrown);
      return compareFacts(a, b) >= 0 ? a : b;
    }
  };
}

interface CompiledModule extends RoleSource {
  readonly plan: RolePlan;
  readonly build: () => ReturnType<typeof instantiate>;
}

/**
 * Compiled modules by role, each with the program parts and options that its code depends on.
 * Programs are immutable, and simulations deploy the same one many times, sometimes with another
 * workload.
 */
const modules = new WeakMap<
  Role,
  { readonly inputs: readonly unknown[]; readonly compiled: CompiledModule }[]
>();

/** Returns the plan and the code of a role, from the cache if possible. */
export function moduleOf(
  program: Program,
  role: Role,
  layout: Layout,
  { limits, measure, countsBlocks = false, constant, source }: ModuleOptions,
): CompiledModule {
  const known = modules.get(role) ?? [];
  modules.set(role, known);
  const { parameters, functions, lattices, roles, channels, invariants } = program;
  const { factsPerTickMax, factsHeldMax, joinStepsMax, settleTicksMax, onFault } = limits;
  const bounds = [factsPerTickMax, factsHeldMax, joinStepsMax, settleTicksMax];
  const parts = [parameters, functions, lattices, roles, channels, invariants];
  const inputs = [...parts, measure, countsBlocks, ...bounds, onFault];
  const found = known.find((each) => each.inputs.every((input, at) => input === inputs[at]));
  if (found !== undefined) return found.compiled;
  const plan = planRole(program, role, layout, constant, measure);
  const { text, calledFunctions } = source ?? emitSource(plan, limits, measure);
  // Parse lazily: some callers only read the code.
  let built: ReturnType<typeof instantiate> | null = null;
  const build = (): ReturnType<typeof instantiate> => {
    built ??= instantiate(countsBlocks ? withBlockCounts(text) : text);
    return built;
  };
  const compiled = { plan, text, calledFunctions, build };
  known.push({ inputs, compiled });
  return compiled;
}

function emitSource(plan: RolePlan, limits: ExecLimits, measure: boolean): RoleSource {
  const context = makeContext(plan, limits, measure);
  return { text: emitModule(context), calledFunctions: context.functions.calledFunctions };
}
