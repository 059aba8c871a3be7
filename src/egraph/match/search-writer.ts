/**
 * Generates the JavaScript of one backtracking e-matching search. The code consists of nested loops
 * over the e-nodes of an operator, the members of an e-class, or the parents of an e-class, with
 * each test in the outermost possible loop. Such loops over typed arrays are several times faster
 * than interpreting the pattern. Patterns contribute only integers to the code, never text.
 *
 * The generated variables are:
 *
 * - `r<slot>`: a register;
 * - `s<slot>` and `e<slot>`: the start and end of a node's child slots;
 * - `c<slot>`: the e-class of a child that is still to be searched;
 * - `g<slot>`: the e-class of a ground subpattern;
 * - `k<position>`: a constant of the rule.
 */

import { type Group, groupsOf, isSameSlot, type SlotRef, shifted } from './child-slots.ts';
import {
  type CompiledAtom,
  type CompiledNode,
  type CompiledPattern,
  isGround,
  parentOf,
  type RestVariable,
  restRanges,
} from './compiled-pattern.ts';

/** Restricts a search to matches in which `fresh` is new and the nodes in `older` are not. */
export type Delta = { readonly fresh: CompiledNode; readonly older: ReadonlySet<number> };

/** Code that computes a child slot. */
function slotCode({ from, register, offset }: SlotRef): string {
  const name = { start: 's', end: 'e', register: 'r' }[from];
  return `${name}${register} + ${offset}`;
}

const start = 'let out = table.data, found = table.found, place = table.count * width;';
const finish = 'table.found = found; table.count = place / width;';

export class SearchWriter {
  readonly grounds: Set<CompiledNode> = new Set();
  readonly #code = new BlockWriter();
  #bound = new Set<number>();
  #restPairs: (readonly [RestVariable, RestVariable])[] = [];
  readonly #delta: Delta | undefined;

  constructor(delta?: Delta) {
    this.#delta = delta;
  }

  /** Emits code that matches one atom, starting from the registers that are already bound. */
  atom(atom: CompiledAtom): void {
    const { pattern, root } = atom;
    if (pattern.kind === 'variable') {
      if (!this.#bound.has(root) && !this.#bound.has(pattern.slot)) this.#openAllClasses(root);
      const known = this.#bound.has(root) ? root : pattern.slot;
      this.#bindOrTest(known === root ? pattern.slot : root, `r${known}`);
      return;
    }
    if (isGround(pattern)) {
      this.#hoist(pattern);
      this.#bindOrTest(root, `g${pattern.slot}`);
      return;
    }
    if (this.#isFullyBound(pattern)) {
      this.#probe(pattern);
      this.#bindOrTest(root, `leaders[r${pattern.slot}]`);
    } else if (this.#bound.has(root)) {
      this.#openMembers(pattern, `r${root}`);
    } else {
      if (!this.#openParents(pattern)) this.#openOperator(pattern);
      this.#bind(root, `leaders[r${pattern.slot}]`);
    }
    this.#descend([...this.#enter(pattern)]);
  }

  /** Emits code that matches an atom in the e-class `input.root`. */
  atomIn(atom: CompiledAtom): void {
    this.#bind(atom.root, 'input.root');
    this.atom(atom);
  }

  /** Tests whether a node's symbol and children are all bound, so one hashcons lookup suffices. */
  #isFullyBound({ payload, children }: CompiledNode): boolean {
    const areBound = children.every(
      (child) => child.kind === 'variable' && this.#bound.has(child.slot),
    );
    return payload.kind === 'symbol' && areBound;
  }

  #probe({ slot, payload, children }: CompiledNode): void {
    if (payload.kind !== 'symbol') return;
    this.#code.line(`const a${slot} = closure.reserveArguments(${children.length});`);
    for (const [position, child] of children.entries()) {
      if (child.kind === 'variable') this.#code.line(`a${slot}[${position}] = r${child.slot};`);
    }
    const symbol = this.#constant(payload.symbol);
    this.#bind(slot, `closure.probe(${symbol}, ${children.length})`);
    this.#code.test(`r${slot} >= 0`);
  }

  /** Tests whether an atom shares a bound variable, so that it needs no scan of its operator. */
  isJoined({ root, pattern }: CompiledAtom): boolean {
    if (this.#bound.has(root)) return true;
    const parts = pattern.kind === 'variable' ? [pattern] : pattern.children;
    return parts.some((part) => part.kind === 'variable' && this.#bound.has(part.slot));
  }

  /** Emits code that matches an atom from an inner node: up to the root, then down to the rest. */
  atomFrom({ root, pattern }: CompiledAtom, start: CompiledNode): void {
    this.#openOperator(start);
    const queue = [...this.#enter(start)];
    let current = start;
    for (let up = parentOf(pattern, current); up !== undefined; up = parentOf(pattern, current)) {
      this.#openParentsOf(up, `leaders[r${current.slot}]`, up.children.indexOf(current));
      queue.unshift(...this.#enter(up, current));
      current = up;
    }
    this.#bindOrTest(root, `leaders[r${current.slot}]`);
    this.#descend(queue);
  }

  /**
   * Emits a run-time choice: each partial match continues with the atom that has the fewest
   * candidates. `write` emits the code for one choice.
   */
  choose(atoms: readonly CompiledAtom[], write: (next: CompiledAtom) => void): void {
    const sizes = atoms.map(({ pattern }) => `w${pattern.slot}`);
    for (const [index, atom] of atoms.entries()) {
      this.#code.line(`const ${sizes[index]} = ${this.#candidateCount(atom)};`);
    }
    const { depth } = this.#code;
    const bound = this.#bound;
    const restPairs = this.#restPairs;
    for (const [index, atom] of atoms.entries()) {
      const isLeast = sizes.slice(index + 1).map((other) => `${sizes[index]} <= ${other}`);
      const test = isLeast.length === 0 ? '' : `if (${isLeast.join(' && ')}) `;
      this.#bound = new Set(bound);
      this.#restPairs = [...restPairs];
      this.#code.open(`${index === 0 ? '' : 'else '}${test}{`);
      write(atom);
      this.#code.closeTo(depth);
    }
  }

  /**
   * Emits code that counts a complete match, and stores it if a register in `changing` is new. A
   * delta search needs no such test, because it finds only new matches.
   */
  row(width: number, changing: readonly number[]): void {
    const isNew = ['since === 0', ...changing.map(isNewCode)];
    const stores = Array.from({ length: width }, (_, slot) => `out[place + ${slot}] = r${slot};`);
    for (const line of [
      this.#delta === undefined ? `if (${isNew.join(' || ')}) {` : '{',
      'if (place + width > out.length) out = table.grow();',
      ...stores,
      'place += width;',
      '}',
      `if (++found >= matchesMax) { ${finish} return; }`,
    ]) {
      this.#code.line(line);
    }
  }

  finish(): string {
    this.#code.closeTo(0);
    this.#code.line(finish);
    return withDeclarations([start, ...this.#code.hoisted, ...this.#code.lines].join('\n'));
  }

  /** Code for an upper bound on the number of e-nodes that matching the atom would visit. */
  #candidateCount({ root, pattern }: CompiledAtom): string {
    if (pattern.kind === 'node' && this.#isFullyBound(pattern)) return '1';
    if (this.#bound.has(root)) {
      return `memberEnds[r${root}] - (r${root} === 0 ? 0 : memberEnds[r${root} - 1])`;
    }
    const parts = pattern.kind === 'variable' ? [pattern] : pattern.children;
    const counts = parts.flatMap((part) =>
      part.kind === 'variable' && this.#bound.has(part.slot) ? [`parentCounts[r${part.slot}]`] : [],
    );
    return `Math.min(${counts.join(', ')})`;
  }

  /** Emits the tests for a node whose register is bound. Returns the children still to search. */
  #enter(pattern: CompiledNode, bound?: CompiledNode): readonly CompiledNode[] {
    this.#testHead(pattern);
    this.#testTimestamp(pattern);
    return this.#matchChildren(pattern).filter((child) => child !== bound);
  }

  #descend(queue: CompiledNode[]): void {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      this.#openMembers(next, `c${next.slot}`);
      queue.unshift(...this.#enter(next));
    }
  }

  #testTimestamp({ slot }: CompiledNode): void {
    if (this.#delta === undefined) return;
    if (this.#delta.fresh.slot === slot) this.#code.test(isNewCode(slot));
    else if (this.#delta.older.has(slot)) this.#code.test(`!(${isNewCode(slot)})`);
  }

  /** Emits the tests for a node's symbol, payload and arity. */
  #testHead(pattern: CompiledNode): void {
    const { slot, op, payload, children, floats } = pattern;
    const rests = children.filter((child) => child.kind === 'rest');
    const symbol = `symbols[r${slot}]`;
    if (payload.kind === 'symbol') {
      this.#code.test(`${symbol} === ${this.#constant(payload.symbol)}`);
    } else {
      this.#code.test(`${symbol} >= 0 && ops[${symbol}] === ${this.#constant(op)}`);
    }
    const arity = children.length - rests.length;
    this.#code.line(`const s${slot} = starts[r${slot}], e${slot} = starts[r${slot} + 1];`);
    this.#code.test(`e${slot} - s${slot} ${rests.length === 0 ? '===' : '>='} ${arity}`);
    if (payload.kind === 'variable') {
      const value = `payloadNumbers[${symbol}]`;
      if (this.#bound.has(payload.slot)) {
        this.#code.test(`${value} === r${payload.slot}`);
      } else {
        this.#bind(payload.slot, value);
        this.#code.test(`r${payload.slot} !== 0`);
      }
    }
    for (const [index, here] of restRanges(slot, children, floats).entries()) {
      const first = rests[index];
      // A repeated rest variable must equal its first occurrence.
      if (first !== undefined && !isSameSlot(first.from, here.from)) {
        this.#restPairs.push([first, here]);
      }
    }
    this.#compareRests();
  }

  /** Matches variable and ground children directly. Returns the children still to search. */
  #matchChildren(pattern: CompiledNode): readonly CompiledNode[] {
    const { slot, children, floats } = pattern;
    const open: CompiledNode[] = [];
    const visit = (child: CompiledPattern, slotIndex: string): void => {
      if (child.kind === 'variable') {
        this.#bindOrTest(child.slot, `children[${slotIndex}]`);
      } else if (isGround(child)) {
        this.#hoist(child);
        this.#code.test(`children[${slotIndex}] === g${child.slot}`);
      } else {
        this.#code.line(`const c${child.slot} = children[${slotIndex}];`);
        open.push(child);
      }
    };
    const visitGroup = (group: Group<CompiledPattern>): void => {
      for (const [position, child] of group.children.entries()) {
        visit(child, slotCode(shifted(group.start, position)));
      }
    };
    const groups = groupsOf(slot, children, floats);
    // Test the groups at fixed positions before looping over the floating ones.
    for (const group of groups) if (group.start.from !== 'register') visitGroup(group);
    for (const [index, group] of groups.entries()) {
      if (group.start.from !== 'register') continue;
      this.#openFloatingGroup(groups, index);
      visitGroup(group);
    }
    this.#compareRests();
    return open;
  }

  /** Opens a loop over all positions of a floating group. */
  #openFloatingGroup(groups: readonly Group<CompiledPattern>[], index: number): void {
    const [before, group, ...after] = groups.slice(index - 1);
    const last = after.at(-1);
    if (before === undefined || group === undefined || last === undefined) return;
    const { register } = group.start;
    const length = [group, ...after.slice(0, -1)].reduce(
      (sum, each) => sum + each.children.length,
      0,
    );
    const from = slotCode(shifted(before.start, before.children.length));
    const to = slotCode(shifted(last.start, -length));
    if (this.#bound.has(register)) {
      this.#code.test(`r${register} >= ${from} && r${register} <= ${to}`);
    } else {
      this.#code.open(`for (let r${register} = ${from}; r${register} <= ${to}; r${register}++) {`);
      this.#bound.add(register);
    }
  }

  /** Compares repeated rest variables, as soon as the e-nodes of both occurrences are bound. */
  #compareRests(): void {
    for (const [first, second] of this.#restPairs.splice(0)) {
      const slots = [first.from, first.to, second.from, second.to];
      if (!slots.every(({ register }) => this.#bound.has(register))) {
        this.#restPairs.push([first, second]);
        continue;
      }
      this.#code.test(`store.haveSameChildren(${slots.map(slotCode).join(', ')})`);
    }
  }

  #bindOrTest(slot: number, value: string): void {
    if (this.#bound.has(slot)) this.#code.test(`r${slot} === ${value}`);
    else this.#bind(slot, value);
  }

  #openAllClasses(slot: number): void {
    this.#code.open(`for (let r${slot} = 0; r${slot} < store.nodeCount; r${slot}++) {`);
    this.#bound.add(slot);
    this.#code.test(`leaders[r${slot}] === r${slot}`);
  }

  #openOperator({ slot, op }: CompiledNode): void {
    const number = this.#constant(op);
    this.#code.hoisted.add(`const last${slot} = index.endOf(${number});`);
    this.#code.open(
      `for (let i${slot} = index.startOf(${number}); i${slot} < last${slot}; i${slot}++) {`,
    );
    this.#bind(slot, `order[i${slot}]`);
  }

  /** Opens a loop over the members of an e-class that have the pattern's operator. */
  #openMembers({ slot, op }: CompiledNode, leader: string): void {
    const number = this.#constant(op);
    this.#code.line(`let i${slot} = index.firstMember(${leader}, ${number});`);
    this.#code.line(`const last${slot} = memberEnds[${leader}];`);
    this.#code.open(`for (; i${slot} < last${slot}; i${slot}++) {`);
    this.#bind(slot, `byClass[i${slot}]`);
    this.#code.line(`if (ops[symbols[r${slot}]] !== ${number}) break;`);
  }

  /**
   * Opens a loop over the parents of a bound variable child, or returns false if there is none.
   * Among several it picks the one with the fewest parents at run time, which avoids heavily shared
   * e-classes.
   */
  #openParents(pattern: CompiledNode): boolean {
    const { slot, children } = pattern;
    const bound = children.flatMap((child, position) =>
      child.kind === 'variable' && this.#bound.has(child.slot)
        ? [{ register: `r${child.slot}`, position }]
        : [],
    );
    const [first, ...others] = bound;
    if (first === undefined) return false;
    if (others.length === 0 || children.some((child) => child.kind === 'rest')) {
      this.#openParentsOf(pattern, first.register, first.position);
      return true;
    }
    this.#code.line(`let q${slot} = ${first.register}, at${slot} = ${first.position};`);
    for (const { register, position } of others) {
      const isRarer = `parentCounts[${register}] < parentCounts[q${slot}]`;
      this.#code.line(`if (${isRarer}) { q${slot} = ${register}; at${slot} = ${position}; }`);
    }
    this.#openParentList(slot, `q${slot}`);
    this.#code.test(`p${slot} - starts[r${slot}] === at${slot}`);
    return true;
  }

  /** Opens a loop over the parent list of an e-class, which has one entry per use. */
  #openParentList(slot: number, child: string): void {
    this.#code.line(`const t${slot} = parentTails[${child}];`);
    const step = `p${slot} = nextParents[p${slot}], more${slot} = p${slot} !== t${slot}`;
    this.#code.open(
      `for (let p${slot} = t${slot}, more${slot} = t${slot} >= 0; more${slot}; ${step}) {`,
    );
    this.#bind(slot, `owners[p${slot}]`);
  }

  /** Opens a loop over the parents that have an e-class at the pattern's child `position`. */
  #openParentsOf(pattern: CompiledNode, child: string, position: number): void {
    const { slot, children } = pattern;
    this.#openParentList(slot, child);
    const isRest = children.map((each) => each.kind === 'rest');
    const float = pattern.floats[isRest.slice(0, position).filter(Boolean).length - 1];
    if (!isRest.slice(0, position).includes(true)) {
      this.#code.test(`p${slot} - starts[r${slot}] === ${position}`);
    } else if (float === undefined || !isRest.slice(position).includes(true)) {
      this.#code.test(`starts[r${slot} + 1] - p${slot} === ${children.length - position}`);
    } else {
      const inGroup = position - isRest.lastIndexOf(true, position) - 1;
      this.#bindOrTest(float, `p${slot} - ${inGroup}`);
    }
  }

  /** Loads a ground subpattern, with the registers of its inner nodes, once before all loops. */
  #hoist(pattern: CompiledNode): void {
    this.grounds.add(pattern);
    this.#hoistRegisters(pattern);
    this.#code.hoisted.add(`const g${pattern.slot} = leaders[r${pattern.slot}];`);
  }

  #hoistRegisters(pattern: CompiledNode): void {
    this.#code.hoisted.add(`const r${pattern.slot} = ground[${pattern.slot}];`);
    this.#bound.add(pattern.slot);
    for (const child of pattern.children) if (child.kind === 'node') this.#hoistRegisters(child);
  }

  #constant(position: number): string {
    this.#code.hoisted.add(`const k${position} = constants[${position}];`);
    return `k${position}`;
  }

  #bind(slot: number, value: string): void {
    this.#code.line(`const r${slot} = ${value};`);
    this.#bound.add(slot);
  }
}

/**
 * The variables available to generated code. A value may refer to earlier names. The type checker
 * does not see these strings, so keep them in step with the fields that they name.
 */
const declarations: readonly (readonly [name: string, value: string])[] = [
  ['closure', 'input.closure'],
  ['store', 'input.closure.store'],
  ['index', 'input.index'],
  ['ops', 'input.ops'],
  ['constants', 'input.constants'],
  ['payloadNumbers', 'input.payloadNumbers'],
  ['ground', 'input.ground'],
  ['symbols', 'store.symbols'],
  ['starts', 'store.starts'],
  ['children', 'store.children'],
  ['byClass', 'index.members'],
  ['memberEnds', 'index.memberEnds'],
  ['owners', 'store.owners'],
  ['nextParents', 'store.nextParents'],
  ['parentTails', 'store.parentTails'],
  ['parentCounts', 'store.parentCounts'],
  ['leaders', 'store.classes.parents'],
  ['order', 'index.nodes'],
  ['stamps', 'store.stamps'],
  ['since', 'input.since'],
  ['rootSince', 'input.rootSince'],
  ['width', 'table.width'],
];

/** The register of the first atom's root e-node. Register 0 holds its e-class. */
const firstRoot = 1;

/** Code that tests whether the e-node in a register is new. */
function isNewCode(slot: number): string {
  return `stamps[r${slot}] >= ${slot === firstRoot ? 'rootSince' : 'since'}`;
}

/** Prepends only the declarations that the code uses, to save V8 compilation time. */
function withDeclarations(code: string): string {
  let text = code;
  for (const [name, value] of declarations.toReversed()) {
    if (text.includes(name)) text = `const ${name} = ${value};\n${text}`;
  }
  return `'use strict';\n${text}`;
}

/** Accumulates lines of JavaScript in nested blocks, which stay open until `closeTo`. */
class BlockWriter {
  readonly lines: string[] = [];
  /** Distinct lines that precede all blocks. */
  readonly hoisted: Set<string> = new Set();
  /** The number of open blocks. */
  depth = 0;

  line(text: string): void {
    this.lines.push(text);
  }

  /** Opens a block. `head` includes the opening brace. */
  open(head: string): void {
    this.lines.push(head);
    this.depth++;
  }

  test(condition: string): void {
    this.open(`if (${condition}) {`);
  }

  closeTo(depth: number): void {
    this.lines.push('}'.repeat(this.depth - depth));
    this.depth = depth;
  }
}
