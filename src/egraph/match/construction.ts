/**
 * Adds the right-hand side of a rule: a list of e-nodes to make, children first, gone through by one
 * function for all rules. Code of its own for each rule would run hardly faster, as most of the time goes
 * into the hashcons, and the engine would have to optimize each piece anew, which costs more than most runs.
 */
import { invariant } from '../../base/assert.ts';
import type { CongruenceClosure } from '../congruence-closure.ts';
import type {
  CompiledAtom,
  CompiledChild,
  CompiledPattern,
  RestVariable,
} from './compiled-pattern.ts';
import { slotsOf } from './places.ts';

/** One e-node to make. Registers are those of the match and, from its width on, those of e-nodes made. */
type Step = {
  /** The register of the e-node. */
  readonly slot: number;
  /** Position among the rule's constants: of the symbol, or of the operator if a register has the payload. */
  readonly constant: number;
  /** The register of the payload, or -1. */
  readonly payload: number;
  readonly isPair: boolean;
  /** The first two children: all that most e-nodes have. */
  readonly first: number;
  readonly second: number;
  readonly children: readonly (number | RestVariable)[];
};

export type Construction = {
  readonly steps: readonly Step[];
  /** The register of each atom's result. */
  readonly results: readonly number[];
};

/** The part of a symbol table that makes symbols of payloads which a match bound. */
export type PayloadSymbols = {
  readonly symbolOfNumber: (op: number, payloadNumber: number) => number;
};

export function constructionOf(atoms: readonly CompiledAtom[]): Construction {
  const steps: Step[] = [];
  return { steps, results: atoms.map(({ pattern }) => registerOf(pattern, steps)) };
}

/** The register that will hold what a pattern stands for, after the steps that make it. */
function registerOf(pattern: CompiledPattern, steps: Step[]): number {
  if (pattern.kind === 'variable') return pattern.slot;
  const { slot, op, payload } = pattern;
  invariant(payload.kind !== 'any', 'a right-hand side names its payloads');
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

/** Makes the e-nodes of `steps` for the match in `registers` from `offset` on, and writes them there. */
export function construct(
  steps: readonly Step[],
  closure: CongruenceClosure,
  symbols: PayloadSymbols,
  constants: Int32Array,
  registers: Int32Array,
  offset: number,
): void {
  for (let place = 0; place < steps.length; place++) {
    const step = steps[place] as Step;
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
 * Finds the e-nodes of `steps` as `construct` makes them, for the matches from one offset to another; writes -1
 * for one that isn't there. It goes step by step, not match by match, as then the processor needn't wait for one
 * place of the hashcons before it asks for the next.
 */
export function lookUp(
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

/** Writes the children to the closure's arguments and returns how many there are. */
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
    const room = closure.reserveArguments(count + to - from);
    for (let slot = from; slot < to; slot++) room[count++] = slots[slot] ?? 0;
  }
  return count;
}
