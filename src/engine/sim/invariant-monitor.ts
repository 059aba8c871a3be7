/**
 * Checks declared invariants during a run.
 *
 * - An `ever` invariant ranges over every fact that any process has held or sent; `@x` binds the
 *   holder or the addressed member. It is evaluated semi-naively: only new facts are joined with
 *   the old ones.
 * - A `now` invariant ranges over the facts of one process in one tick.
 *
 * The conclusion must already hold at the moment when the body does.
 */

import { defined } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { atomOf, type Literal } from '../../language/ir/clause.ts';
import { constantIn } from '../../language/ir/constant.ts';
import {
  type Expression,
  ME,
  substitute,
  variable,
  WILDCARD,
} from '../../language/ir/expression.ts';
import { printLiteral } from '../../language/ir/print/clause.ts';
import { printExpression } from '../../language/ir/print/expression.ts';
import type { Invariant, Program } from '../../language/ir/program.ts';
import { safetyProperties } from '../../language/ir/schema.ts';
import type { ExpressionScope } from '../exec/closures/expression.ts';
import {
  type Action,
  compileJoin,
  compileRows,
  type RunClause,
  type VariableTable,
  variableTable,
} from '../exec/closures/join.ts';
import { EMPTY, FactSet } from '../exec/fact-set.ts';
import { asUndefined } from '../exec/fault.ts';
import { type ExternalFunctions, functionTable, scopeOf } from '../exec/functions.ts';
import { boundBy, evaluable, type Goal, goalOf, isRelational } from '../exec/goal.ts';
import { layoutOf } from '../exec/layout.ts';
import type { Machine } from '../exec/machine.ts';
import type { NodeCode } from '../exec/node-code.ts';
import { type Fact, keyOfFact, printValue, type Value } from '../exec/value.ts';
import type { Deployment, Process } from './deployment.ts';

export interface Violation {
  readonly invariant: string;
  /** The values of the body's variables for which the conclusion fails. */
  readonly binding: Readonly<Record<string, Value>>;
  /** The facts that matched the body. */
  readonly facts: readonly BodyFact[];
  /** For an eventual property, the body and the conclusion with the values filled in. */
  readonly atQuiescence?: string;
  /** For an eventual property, the atoms of the conclusion. */
  readonly awaited?: readonly BodyFact[];
}

/** The verdict on a declared invariant over all runs so far. */
export interface InvariantOutcome {
  readonly name: string;
  readonly verdict: 'held' | 'violated' | 'not-tested';
  /** Marks a `=> false` invariant that was evaluated. Its body matches only in a violation. */
  readonly denial?: true;
}

/** What some runs have shown. `matched` names the invariants whose body has matched in one. */
interface Evidence {
  readonly violated: readonly string[];
  readonly matched: ReadonlySet<string>;
}

/** An invariant has `held` only if its body has matched. */
export function invariantOutcomes(program: Program, evidence: Evidence): InvariantOutcome[] {
  return safetyProperties(program).map((each) => {
    const { name } = each;
    if (evidence.violated.includes(name)) return { name, verdict: 'violated' };
    if (evidence.matched.has(name)) return { name, verdict: 'held' };
    const denial = isDenial(each) && isEvaluated(program, each);
    return { name, verdict: 'not-tested', ...(denial && { denial }) };
  });
}

const slotNamesByRole = memoized((program: Program) =>
  program.roles
    .filter(({ external }) => !external)
    .map((role) => layoutOf(program, role, (expression) => constantIn(program, expression)).names),
);

/** A `now` invariant is evaluated only by a process that can read all of its atoms. */
function isEvaluated(program: Program, { scope, body }: Invariant): boolean {
  const needed = body
    .filter((each) => atomOf(each) !== null)
    .map((each) => slotName(program, each));
  const readsAll = (names: readonly string[]) => needed.every((name) => names.includes(name));
  return scope !== 'now' || slotNamesByRole(program).some(readsAll);
}

export interface BodyFact {
  readonly relation: string;
  /** The holder or addressed member, or null if the atom does not bind it with `@`. */
  readonly at: Value | null;
  /** Column values. An argument that is neither a bound variable nor a constant is null. */
  readonly args: readonly (Value | null)[];
}

/** Prints a fact in the form `reply@1(7, "x", _)`. */
export function printBodyFact({ relation, at, args }: BodyFact): string {
  const values = args.map((arg) => (arg === null ? '_' : printValue(arg)));
  return `${relation}${at === null ? '' : `@${printValue(at)}`}(${values.join(', ')})`;
}

/**
 * A fact that `ever` invariants range over. `index` identifies its tracked relation or channel, and
 * the first column of `fact` is its location: the holder or the addressed member.
 */
export interface TrackedFact {
  readonly index: number;
  readonly fact: Fact;
}

/** Monitors one run. Each invariant is reported once, at its first violation. */
export class InvariantMonitor {
  readonly #ever: readonly EverCheck[];
  readonly #now: ReadonlyMap<NodeCode, readonly NowCheck[]>;
  /** Every fact so far, by tracked name, with its location as the first column. */
  readonly #facts: FactSet[] = [];
  readonly #staticFacts: readonly FactSet[];
  readonly #tracked: ReadonlyMap<string, number>;
  /** For each process, a copy of the slots that `now` invariants read. */
  readonly #mirrors = new Map<number, SlotMirror>();
  readonly #trackedSlots = new Map<NodeCode, readonly { slot: number; index: number }[]>();
  readonly #broken = new Set<string>();
  readonly #matched: Set<string>;
  #hasTicked = false;

  /** The monitor adds to `matched` each invariant whose body matches. */
  constructor(deployment: Deployment, functions: ExternalFunctions, matched: Set<string>) {
    this.#matched = matched;
    const compiled = compileInvariants(deployment, functions);
    this.#tracked = compiled.tracked;
    this.#ever = compiled.ever;
    this.#now = compiled.now;
    this.#staticFacts = [...compiled.tracked.keys()].map((name) => staticFactsOf(deployment, name));
    this.reset([]);
  }

  /** Checks a message that a process or a client has sent. */
  afterSend(channel: string, destination: number, fact: Fact): readonly Violation[] {
    return this.add(this.factsOfSend(channel, destination, fact));
  }

  /** Checks the machine after a tick of the process. */
  afterTick(process: Process, machine: Machine): readonly Violation[] {
    const found = [
      ...this.add(this.factsOfTick(process, machine)),
      ...this.checkNow(process, machine),
    ];
    if (this.#hasTicked) return found;
    this.#hasTicked = true;
    // Static facts are never new, so a body that reads only them would never be evaluated.
    return [...found, ...this.#check(new Map(this.#staticFacts.entries()))];
  }

  factsOfSend(channel: string, destination: number, fact: Fact): readonly TrackedFact[] {
    const index = this.#tracked.get(channel);
    return index === undefined ? [] : [{ index, fact: [destination, ...fact] }];
  }

  factsOfTick(process: Process, machine: Machine): readonly TrackedFact[] {
    const facts: TrackedFact[] = [];
    for (const { slot, index } of this.#trackedIn(process)) {
      if (!machine.changed(slot)) continue;
      for (const fact of machine.added(slot))
        facts.push({ index, fact: [process.member, ...fact] });
    }
    return facts;
  }

  /** Adds facts that became true at the same moment, and checks the `ever` invariants. */
  add(facts: readonly TrackedFact[]): readonly Violation[] {
    const deltas = new Map<number, FactSet>();
    for (const { index, fact } of facts) {
      const added = defined(this.#facts[index], 'every tracked name has a set').add(fact);
      if (added === null) continue;
      const delta = deltas.get(index) ?? FactSet.make();
      deltas.set(index, delta);
      delta.add(added);
    }
    return deltas.size === 0 ? [] : this.#check(deltas);
  }

  /** Resets the monitor for another run, in which `facts` have already been observed. */
  reset(facts: readonly TrackedFact[]): void {
    this.#broken.clear();
    for (const [index, set] of this.#staticFacts.entries()) this.#facts[index] = set.copy();
    for (const { index, fact } of facts) {
      defined(this.#facts[index], 'every tracked name has a set').add(fact);
    }
  }

  /**
   * Returns the slots of a process whose facts are tracked. Channels are excluded because messages
   * are recorded when sent, and static relations because they are recorded at the start.
   */
  #trackedIn(process: Process): readonly { readonly slot: number; readonly index: number }[] {
    const found = this.#trackedSlots.get(process.code);
    if (found !== undefined) return found;
    const { names, channels } = process.code;
    const statics = new Set(process.code.staticFacts(process.member).map(({ slot }) => slot));
    const slots = names.flatMap((name, slot) => {
      const index = this.#tracked.get(name);
      if (index === undefined || channels.has(name) || statics.has(slot)) return [];
      return [{ slot, index }];
    });
    this.#trackedSlots.set(process.code, slots);
    return slots;
  }

  #check(deltas: ReadonlyMap<number, FactSet>): readonly Violation[] {
    const found: Violation[] = [];
    for (const check of this.#ever) {
      for (const { slot, run } of check.variants) {
        const delta = deltas.get(slot);
        if (delta === undefined || this.#broken.has(check.invariant.name)) continue;
        const row = firstFailure(check, run, { slots: this.#facts, me: 0, delta }, this.#matched);
        if (row !== null) found.push(this.#report(check, row));
      }
    }
    return found;
  }

  /** Checks the `now` invariants on the last tick of one process. */
  checkNow(process: Process, machine: Machine): readonly Violation[] {
    const checks = this.#now.get(process.code) ?? [];
    if (checks.length === 0) return [];
    const mirror = this.#mirrors.get(process.index) ?? new SlotMirror(process.code);
    this.#mirrors.set(process.index, mirror);
    const changed = mirror.update(machine, new Set(checks.flatMap(({ reads }) => reads)));
    const found: Violation[] = [];
    for (const check of checks) {
      if (this.#broken.has(check.invariant.name)) continue;
      // If no input changed, the result of the previous check still holds.
      if (!check.reads.some((slot) => changed.has(slot))) continue;
      const input = { slots: mirror.slots, me: process.member, delta: EMPTY };
      const row = firstFailure(check, check.run, input, this.#matched);
      if (row !== null) found.push(this.#report(check, row));
    }
    return found;
  }

  #report(check: Check, row: Fact): Violation {
    this.#broken.add(check.invariant.name);
    return violationOf(check, row);
  }

  /** Returns whether the conclusion of a violated `ever` invariant has become true since. */
  isMetLate({ invariant, binding }: Violation): boolean {
    const check = this.#ever.find((each) => each.invariant.name === invariant);
    const row = check?.variables.map((name) => binding[name] as Value) ?? [];
    return check?.concludes(row, this.#facts, 0) === true;
  }
}

function violationOf({ invariant, variables, standIns }: Check, row: Fact): Violation {
  const binding = Object.fromEntries(
    variables.map((name, at): [string, Value] => [name, row[at] as Value]),
  );
  const known = (arg: Expression | null): Value | null => {
    if (arg?.kind === 'variable') return binding[arg.name] ?? null;
    return arg?.kind === 'int' || arg?.kind === 'bool' || arg?.kind === 'string' ? arg.value : null;
  };
  const factOf = (literal: Literal): readonly BodyFact[] => {
    if (literal.kind !== 'atom') return [];
    const { relation, at, args } = literal.atom;
    const name = standIns?.get(relation) ?? relation;
    return [{ relation: name, at: known(at), args: args.map(known) }];
  };
  const violation = { invariant: invariant.name, binding, facts: invariant.body.flatMap(factOf) };
  if (invariant.scope !== 'eventually') return violation;
  const awaited = invariant.conclusion.flatMap(factOf);
  return { ...violation, awaited, atQuiescence: printInstance(invariant, binding) };
}

/** Prints the atoms of the body and the false conclusion, with the values of their variables. */
function printInstance(invariant: Invariant, binding: Violation['binding']): string {
  // A variable is printed as its name, so each one is renamed to the text of its value.
  const values = new Map(
    Object.entries(binding).map(([name, value]) => [name, variable(printValue(value))]),
  );
  const filled = (expression: Expression): Expression => substitute(expression, values);
  const print = (literal: Literal): string => {
    if (literal.kind === 'bind') return printLiteral(literal);
    if (literal.kind === 'condition') return printExpression(filled(literal.expression));
    const { relation, at, args } = literal.atom;
    const atom = { relation, at: at && filled(at), args: args.map(filled) };
    return printLiteral({ ...literal, atom });
  };
  const atoms = invariant.body.filter((each) => atomOf(each) !== null);
  const body = atoms.map(print).join(', ');
  if (isDenial(invariant)) return body;
  const unmet = `\`${invariant.conclusion.map(print).join(', ')}\` is false`;
  return body === '' ? unmet : `${body}, but ${unmet}`;
}

/** Returns whether the conclusion is `false`. */
export function isDenial({ conclusion }: Invariant): boolean {
  return conclusion.some(
    (each) =>
      each.kind === 'condition' && each.expression.kind === 'bool' && !each.expression.value,
  );
}

/** A property that is evaluated on one global state. */
export interface StateCheck {
  readonly name: string;
  readonly reads: readonly string[];
  /** Takes the facts of each name in `reads`, with their location as the first column. */
  readonly run: (facts: readonly FactSet[]) => Violation | 'held' | 'vacuous';
}

export function compileStateCheck(
  program: Program,
  property: Invariant,
  functions: ExternalFunctions,
): StateCheck {
  const call = functionTable(program, functions);
  const tracked = new Map<string, number>();
  const check = compileEver(property, tracker(program, tracked), (table) =>
    scopeOf(program, table.at, call),
  );
  const whole = check.join(null);
  const run: StateCheck['run'] = (slots) => {
    const matched = new Set<string>();
    const row = firstFailure(check, whole, { slots, me: 0, delta: EMPTY }, matched);
    if (row !== null) return violationOf(check, row);
    return matched.size > 0 ? 'held' : 'vacuous';
  };
  return { name: property.name, reads: [...tracked.keys()], run };
}

interface Check {
  readonly invariant: Invariant;
  /** The variables of the body, in row order. */
  readonly variables: readonly string[];
  readonly standIns?: ReadonlyMap<string, string>;
  /** Returns true if the conclusion holds for a row of the body. */
  readonly concludes: (row: Fact, slots: readonly FactSet[], me: number) => boolean;
}

interface EverCheck extends Check {
  /** Compiles the body, with the index of the goal that reads the delta. */
  readonly join: (delta: number | null) => RunClause;
  readonly variants: readonly { readonly slot: number; readonly run: RunClause }[];
}

interface NowCheck extends Check {
  readonly run: RunClause;
  readonly reads: readonly number[];
}

interface JoinInput {
  readonly slots: readonly FactSet[];
  readonly me: number;
  readonly delta: FactSet;
}

/**
 * Returns the least row, in canonical text order, whose conclusion fails, or null if none does. Adds
 * the invariant to `matched` if its body has a row.
 */
function firstFailure(
  check: Check,
  run: RunClause,
  input: JoinInput,
  matched: Set<string>,
): Fact | null {
  let failed: Fact | null = null;
  let key = '';
  run(input.slots, input.me, input.delta, (row) => {
    matched.add(check.invariant.name);
    if (check.concludes(row, input.slots, input.me)) return;
    const rowKey = keyOfFact(row);
    if (failed !== null && key <= rowKey) return;
    failed = row;
    key = rowKey;
  });
  return failed;
}

interface CompiledInvariants {
  readonly tracked: ReadonlyMap<string, number>;
  readonly ever: readonly EverCheck[];
  readonly now: ReadonlyMap<NodeCode, readonly NowCheck[]>;
}

function compileInvariants(
  deployment: Deployment,
  functions: ExternalFunctions,
): CompiledInvariants {
  const { program, processes } = deployment;
  const call = functionTable(program, functions);
  const scope = (table: VariableTable): ExpressionScope => scopeOf(program, table.at, call);
  const tracked = new Map<string, number>();
  const track = tracker(program, tracked);
  const ever = program.invariants
    .filter((invariant) => invariant.scope === 'ever')
    .map((invariant) => compileEver(invariant, track, scope));
  const standIns = new Map(program.display?.standIns);
  const now = new Map<NodeCode, readonly NowCheck[]>();
  for (const { code } of processes) {
    if (now.has(code)) continue;
    const slotOf = (literal: Literal): number => code.names.indexOf(slotName(program, literal));
    const isReadable = (literal: Literal) => atomOf(literal) === null || slotOf(literal) >= 0;
    const checks = program.invariants
      .filter(
        (each) => each.scope === 'now' && [...each.body, ...each.conclusion].every(isReadable),
      )
      .map((each) => ({ ...compileNow(each, slotOf, scope), standIns }));
    now.set(code, checks);
  }
  return { tracked, ever, now };
}

function slotName(program: Program, literal: Literal): string {
  const relation = atomOf(literal)?.relation ?? '';
  if (literal.kind === 'stable') return `stable ${relation}`;
  if (literal.kind !== 'expired') return relation;
  return `after ${constantIn(program, literal.delayMs)} since ${relation}`;
}

/** Returns a function that numbers the names that literals read, and records them in `tracked`. */
function tracker(program: Program, tracked: Map<string, number>): (literal: Literal) => number {
  return (literal) => {
    const name = slotName(program, literal);
    const at = tracked.get(name) ?? tracked.size;
    tracked.set(name, at);
    return at;
  };
}

const unlimited = { isSmall: () => false, joinStepsMax: Number.POSITIVE_INFINITY };

type MakeScope = (table: VariableTable) => ExpressionScope;

function compileEver(
  invariant: Invariant,
  track: (literal: Literal) => number,
  scope: MakeScope,
): EverCheck {
  // The location is the first column of every tracked fact.
  const locatedGoal = (literal: Literal): Goal => {
    const goal = goalOf(literal, track);
    if (!isRelational(goal)) return goal;
    return { ...goal, args: [atomOf(literal)?.at ?? WILDCARD, ...goal.args] };
  };
  const written = invariant.body.map(locatedGoal);
  const variables = [...boundBy(written)];
  const body = evaluable(written);
  const row = variables.map(variable);
  const join = (delta: number | null): RunClause =>
    compileRows(row, body, delta, { ...unlimited, scope });
  const variants = body.flatMap((goal, at) =>
    goal.kind === 'match' ? [{ slot: goal.slot, run: join(at) }] : [],
  );
  const concludes = compileConclusion(invariant.conclusion.map(locatedGoal), variables, scope);
  return { invariant, variables, join, variants, concludes };
}

function compileNow(
  invariant: Invariant,
  slotOf: (literal: Literal) => number,
  scope: MakeScope,
): NowCheck {
  // All facts are those of one process, so the location after `@` is `me`.
  const goals = (literals: readonly Literal[]): readonly Goal[] =>
    literals.flatMap((literal): readonly Goal[] => {
      const at = atomOf(literal)?.at ?? null;
      const goal = goalOf(literal, slotOf);
      if (at === null) return [goal];
      if (at.kind === 'variable') return [goal, { kind: 'bind', variable: at.name, value: ME }];
      const expression = { kind: 'binary', operator: '==', left: at, right: ME } as const;
      return [goal, { kind: 'test', expression }];
    });
  const written = goals(invariant.body);
  const variables = [...boundBy(written)];
  const body = evaluable(written);
  const conclusion = goals(invariant.conclusion);
  const run = compileRows(variables.map(variable), body, null, { ...unlimited, scope });
  const reads = [...body, ...conclusion].filter(isRelational).map(({ slot }) => slot);
  const concludes = compileConclusion(conclusion, variables, scope);
  return { invariant, variables, run, reads, concludes };
}

function compileConclusion(
  conclusion: readonly Goal[],
  variables: readonly string[],
  makeScope: MakeScope,
): Check['concludes'] {
  const table = variableTable();
  for (const name of variables) table.at(name);
  let holds = false;
  const found: Action = () => {
    holds = true;
  };
  const query = { goals: conclusion, bound: variables, delta: null, isSmall: () => false };
  const join = compileJoin({ ...query, scope: makeScope(table) }, found);
  return (row, slots, me) => {
    holds = false;
    const budget = Number.POSITIVE_INFINITY;
    join({ me, slots, delta: EMPTY, variables: [...row], emit: () => undefined, budget });
    return holds;
  };
}

/**
 * Returns the facts that a name has from the start: a role's members at location 0, or a static
 * relation's facts at each member that holds them.
 */
function staticFactsOf(deployment: Deployment, name: string): FactSet {
  const facts = FactSet.make();
  const isRole = deployment.program.roles.some((role) => role.name === name);
  for (const process of deployment.processes) {
    // The code lists the members of a role only if a clause reads them.
    if (process.role === name) facts.add([0, process.member]);
    try {
      for (const { slot, facts: statics } of process.code.staticFacts(process.member)) {
        if (process.code.names[slot] !== name) continue;
        for (const fact of statics.values()) facts.add([isRole ? 0 : process.member, ...fact]);
      }
    } catch (thrown) {
      // The first tick of the process reports an undefined static fact as a fault.
      asUndefined(thrown);
    }
  }
  return facts;
}

/** An incrementally updated copy of some slots of one machine, as sets that joins can probe. */
class SlotMirror {
  readonly slots: FactSet[];
  readonly #code: NodeCode;
  #generation = -1;

  constructor(code: NodeCode) {
    this.#code = code;
    this.slots = code.names.map(() => EMPTY);
  }

  /** Updates the `wanted` slots and returns those that changed. Must be called after every tick. */
  update(machine: Machine, wanted: ReadonlySet<number>): ReadonlySet<number> {
    const isReloaded = machine.generation !== this.#generation;
    this.#generation = machine.generation;
    const changed = new Set<number>();
    for (const slot of wanted) {
      const previous = this.slots[slot] ?? EMPTY;
      // The previous tick's events disappear without being reported as a change.
      const isEvent = this.#code.isEvent[slot] === true;
      if (!isReloaded && !machine.changed(slot) && !(isEvent && previous.size > 0)) continue;
      changed.add(slot);
      const grows = !isReloaded && !isEvent && machine.removed(slot).length === 0;
      this.slots[slot] = grows
        ? withAddedFacts(previous, machine, slot)
        : FactSet.of(machine.facts(slot));
    }
    return changed;
  }
}

function withAddedFacts(previous: FactSet, machine: Machine, slot: number): FactSet {
  const grown = previous.copy();
  for (const fact of machine.added(slot)) grown.add(fact);
  return grown;
}
