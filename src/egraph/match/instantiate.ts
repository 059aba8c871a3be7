/**
 * Instantiates the right side of a rule by interpreting a list of e-nodes to add, children first.
 *
 * Unlike left sides, right sides are not compiled to code. Most of the time goes into the hashcons,
 * so code would be hardly faster, and optimizing it per rule would take V8 longer than most runs.
 */
import { invariant } from '../../base/assert.ts';
import type { CongruenceClosure } from '../core/congruence-closure.ts';
import { slotsOf } from './child-slots.ts';
import type {
  CompiledAtom,
  CompiledChild,
  CompiledPattern,
  RestVariable,
} from './compiled-pattern.ts';

/** One e-node to add. Its operands are registers of the match or results of earlier steps. */
type Step = {
  /** The register that receives the e-node. */
  readonly slot: number;
  /**
   * The index among the rule's constants of the symbol, or of the operator if the payload is a
   * variable.
   */
  readonly constant: number;
  /** The register of the payload variable, or -1. */
  readonly payload: number;
  readonly isPair: boolean;
  /** The registers of the two children if `isPair`, which is the common case; otherwise -1. */
  readonly first: number;
  readonly second: number;
  readonly children: readonly (number | RestVariable)[];
};

export type Instantiation = {
  readonly steps: readonly Step[];
  /** For each atom, the register that holds its instantiated pattern. */
  readonly results: readonly number[];
};

/** The part of the symbol table that interns an operator with a matched payload. */
export type PayloadSymbols = {
  readonly symbolOfNumber: (op: number, payloadNumber: number) => number;
};

export function planInstantiation(atoms: readonly CompiledAtom[]): Instantiation {
  const steps: Step[] = [];
  return { steps, results: atoms.map(({ pattern }) => registerOf(pattern, steps)) };
}

/** Appends the steps that instantiate a pattern, and returns the register of the result. */
function registerOf(pattern: CompiledPattern, steps: Step[]): number {
  if (pattern.kind === 'variable') return pattern.slot;
  const { slot, op, payload } = pattern;
  invariant(payload.kind !== 'any', 'a right side has no wildcard payload');
  const isFixed = payload.kind === 'symbol';
  const children = pattern.children.map((child: CompiledChild) =>
    child.kind === 'rest' ? child : registerOf(child, steps),
  );
  const [first, second] = children;
  const isPair = children.length === 2 && typeof first === 'number' && typeof second === 'number';
  steps.push({
    slot,
    constant: isFixed ? payload.symbol : op,
    payload: isFixed ? -1 : payload.slot,
    isPair,
    first: isPair ? first : -1,
    second: isPair ? second : -1,
    children,
  });
  return slot;
}

/** Adds the e-nodes of `steps` for the match at `offset`, and writes them to its registers. */
export function instantiate(
  steps: readonly Step[],
  closure: CongruenceClosure,
  symbols: PayloadSymbols,
  constants: Int32Array,
  registers: Int32Array,
  offset: number,
): void {
  for (let index = 0; index < steps.length; index++) {
    const step = steps[index] as Step;
    const { slot, payload, first, second } = step;
    const constant = constants[step.constant] ?? 0;
    const symbol =
      payload < 0 ? constant : symbols.symbolOfNumber(constant, registers[offset + payload] ?? 0);
    registers[offset + slot] = step.isPair
      ? closure.internPair(symbol, registers[offset + first] ?? 0, registers[offset + second] ?? 0)
      : closure.intern(symbol, passChildren(step, closure, registers, offset));
  }
}

/**
 * Looks up the e-nodes that `instantiate` would add for the matches at offsets `from` to `to`, and
 * writes -1 for absent ones. The outer loop is over steps, so consecutive hashcons lookups are
 * independent and their cache misses overlap.
 */
export function lookUpInstances(
  steps: readonly Step[],
  closure: CongruenceClosure,
  symbols: PayloadSymbols,
  constants: Int32Array,
  registers: Int32Array,
  width: number,
  from: number,
  to: number,
): void {
  for (const step of steps) {
    const { slot, payload, isPair, first, second } = step;
    const constant = constants[step.constant] ?? 0;
    for (let offset = from; offset < to; offset += width) {
      const symbol =
        payload < 0 ? constant : symbols.symbolOfNumber(constant, registers[offset + payload] ?? 0);
      if (isPair) {
        const left = registers[offset + first] ?? 0;
        const right = registers[offset + second] ?? 0;
        registers[offset + slot] =
          left < 0 || right < 0 ? -1 : closure.probePair(symbol, left, right);
      } else {
        registers[offset + slot] = probe(step, closure, symbol, registers, offset);
      }
    }
  }
}

function probe(
  step: Step,
  closure: CongruenceClosure,
  symbol: number,
  registers: Int32Array,
  offset: number,
): number {
  for (const child of step.children) {
    if (typeof child === 'number' && (registers[offset + child] ?? 0) < 0) return -1;
  }
  return closure.probe(symbol, passChildren(step, closure, registers, offset));
}

/** Copies a step's children to `closure.arguments`, and returns their number. */
function passChildren(
  { children }: Step,
  closure: CongruenceClosure,
  registers: Int32Array,
  offset: number,
): number {
  let count = 0;
  for (const child of children) {
    if (typeof child === 'number') {
      closure.reserveArguments(count + 1)[count++] = registers[offset + child] ?? 0;
      continue;
    }
    const { starts, children: slots } = closure.store;
    const [from, to] = slotsOf(child, starts, (register) => registers[offset + register] ?? 0);
    const buffer = closure.reserveArguments(count + to - from);
    for (let slot = from; slot < to; slot++) buffer[count++] = slots[slot] ?? 0;
  }
  return count;
}
