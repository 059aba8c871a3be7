/**
 * Generates the JavaScript of one backtracking e-matching search. The code consists of nested loops
 * over the e-nodes of an operator, the members of an e-class, or the parents of an e-class, with
 * each test in the outermost possible loop. Such loops over typed arrays are several times faster
 * than interpreting the pattern. Patterns contribute only integers to the code, never text.
 *
 * The generated variables are:
 *
 * - `r<slot>`: a register;
 * - `s<slot>`: the first of a node's child slots;
 * - `c<slot>`: the e-class of a child that is still to be searched;
 * - `g<slot>`: the e-class of a ground subpattern;
 * - `k<position>`: a constant of the rule.
 */

import {
  type CompiledNode,
  type CompiledPattern,
  isGround,
  parentOf,
  rootSlot,
} from './compiled-pattern.ts';

/** Writes one search. Call one of the `match` methods, and then `finish`. */
export class SearchWriter {
  /** Distinct lines that precede all loops. */
  readonly #hoisted = new Set<string>();
  readonly #lines: string[] = [];
  /** The registers that the code so far has assigned. */
  readonly #bound = new Set<number>();
  /** The number of open blocks. Each encloses all later code, so only `finish` closes them. */
  #depth = 0;

  /** Emits code that matches a pattern in the e-class `input.root`. */
  matchInClass(pattern: CompiledPattern): void {
    this.#bind(rootSlot, 'input.root');
    this.#descend(this.#matchClass(pattern, `r${rootSlot}`));
  }

  /** Emits code that tries a pattern on every e-class. */
  matchInAllClasses(pattern: CompiledPattern): void {
    this.#open('for (let id = 0; id < store.nodeCount; id++)');
    this.#test('leaders[id] === id');
    this.#bind(rootSlot, 'id');
    this.#descend(this.#matchClass(pattern, 'id'));
  }

  /** Emits code that matches a pattern from one of its nodes: up to the root, then down. */
  matchFrom(pattern: CompiledPattern, start: CompiledNode): void {
    this.#openOperator(start);
    const pending = this.#enter(start);
    let current = start;
    let parent = parentOf(pattern, current);
    while (parent !== undefined) {
      this.#openParents(parent, current);
      const siblings = this.#enter(parent).filter((child) => child !== current);
      pending.unshift(...siblings);
      current = parent;
      parent = parentOf(pattern, current);
    }
    this.#bind(rootSlot, `leaders[r${current.slot}]`);
    this.#descend(pending);
  }

  /** Emits code that stores the first `matchWidth` registers as a row, and returns all the code. */
  finish(matchWidth: number): string {
    this.#line('if (place + width > out.length) out = table.grow();');
    for (let slot = 0; slot < matchWidth; slot++) this.#line(`out[place + ${slot}] = r${slot};`);
    this.#line('place += width;');
    this.#line('if (++table.count >= matchesMax) return;');
    this.#line('}'.repeat(this.#depth));
    const code = ['let out = table.data, place = 0;', ...this.#hoisted, ...this.#lines];
    return withDeclarations(code.join('\n'));
  }

  /** Searches the e-classes of the pending nodes, depth first. */
  #descend(pending: CompiledNode[]): void {
    for (let next = pending.shift(); next !== undefined; next = pending.shift()) {
      this.#openMembers(next);
      pending.unshift(...this.#enter(next));
    }
  }

  /** Emits the tests for a node whose register is bound. Returns the children still to search. */
  #enter(pattern: CompiledNode): CompiledNode[] {
    this.#testHead(pattern);
    return pattern.children.flatMap((child, position) =>
      this.#matchClass(child, `children[s${pattern.slot} + ${position}]`),
    );
  }

  /**
   * Matches a variable or a ground pattern against the e-class that the code `leader` computes. Any
   * other pattern needs a loop, and is returned for `#descend`.
   */
  #matchClass(pattern: CompiledPattern, leader: string): CompiledNode[] {
    if (pattern.kind === 'variable') {
      this.#bindOrTest(pattern.slot, leader);
      return [];
    }
    if (isGround(pattern)) {
      this.#hoist(pattern);
      this.#test(`${leader} === g${pattern.slot}`);
      return [];
    }
    this.#line(`const c${pattern.slot} = ${leader};`);
    return [pattern];
  }

  /** Emits the tests for a node's symbol, payload and arity. */
  #testHead({ slot, op, payload, children }: CompiledNode): void {
    const symbol = `symbols[r${slot}]`;
    if (payload.kind === 'symbol') {
      this.#test(`${symbol} === ${this.#constant(payload.symbol)}`);
    } else {
      this.#test(`${symbol} >= 0 && ops[${symbol}] === ${this.#constant(op)}`);
    }
    this.#line(`const s${slot} = starts[r${slot}];`);
    this.#test(`starts[r${slot} + 1] - s${slot} === ${children.length}`);
    if (payload.kind === 'variable') {
      this.#bindOrTest(payload.slot, `payloadNumbers[${symbol}]`);
      // Number 0 means that the e-node has no payload.
      this.#test(`r${payload.slot} !== 0`);
    }
  }

  /** Opens a loop over the e-nodes that have the pattern's operator. */
  #openOperator({ slot, op }: CompiledNode): void {
    const number = this.#constant(op);
    this.#line(`const last${slot} = index.endOf(${number});`);
    this.#open(`for (let i${slot} = index.startOf(${number}); i${slot} < last${slot}; i${slot}++)`);
    this.#bind(slot, `order[i${slot}]`);
  }

  /** Opens a loop over the members of the e-class `c<slot>` that have the pattern's operator. */
  #openMembers({ slot, op }: CompiledNode): void {
    const number = this.#constant(op);
    this.#line(`let i${slot} = index.firstMember(c${slot}, ${number});`);
    this.#line(`const last${slot} = memberEnds[c${slot}];`);
    this.#open(`for (; i${slot} < last${slot}; i${slot}++)`);
    this.#bind(slot, `byClass[i${slot}]`);
    this.#line(`if (ops[symbols[r${slot}]] !== ${number}) break;`);
  }

  /** Opens a loop over the e-nodes that have the e-class of `child` where `parent` has `child`. */
  #openParents(parent: CompiledNode, child: CompiledNode): void {
    const { slot, children } = parent;
    // The parent list is circular, and has one entry per use of the e-class.
    const tail = `t${slot}`;
    const use = `p${slot}`;
    const more = `more${slot}`;
    const step = `${use} = nextParents[${use}], ${more} = ${use} !== ${tail}`;
    this.#line(`const ${tail} = parentTails[leaders[r${child.slot}]];`);
    this.#open(`for (let ${use} = ${tail}, ${more} = ${tail} >= 0; ${more}; ${step})`);
    this.#bind(slot, `owners[${use}]`);
    this.#test(`${use} - starts[r${slot}] === ${children.indexOf(child)}`);
  }

  /** Loads a ground subpattern, with the registers of its inner nodes, once before all loops. */
  #hoist(pattern: CompiledNode): void {
    this.#hoistRegisters(pattern);
    this.#hoisted.add(`const g${pattern.slot} = leaders[r${pattern.slot}];`);
  }

  #hoistRegisters(pattern: CompiledNode): void {
    this.#hoisted.add(`const r${pattern.slot} = ground[${pattern.slot}];`);
    this.#bound.add(pattern.slot);
    for (const child of pattern.children) if (child.kind === 'node') this.#hoistRegisters(child);
  }

  #constant(position: number): string {
    this.#hoisted.add(`const k${position} = constants[${position}];`);
    return `k${position}`;
  }

  #bind(slot: number, value: string): void {
    this.#line(`const r${slot} = ${value};`);
    this.#bound.add(slot);
  }

  #bindOrTest(slot: number, value: string): void {
    if (this.#bound.has(slot)) this.#test(`r${slot} === ${value}`);
    else this.#bind(slot, value);
  }

  #test(condition: string): void {
    this.#open(`if (${condition})`);
  }

  #open(head: string): void {
    this.#line(`${head} {`);
    this.#depth++;
  }

  #line(text: string): void {
    this.#lines.push(text);
  }
}

/**
 * The variables available to generated code. A value may refer to earlier names. The type checker
 * does not see these strings, so keep them in step with the fields that they name.
 */
const declarations: readonly (readonly [name: string, value: string])[] = [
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
  ['leaders', 'store.classes.parents'],
  ['order', 'index.nodes'],
  ['width', 'table.width'],
];

/** Prepends only the declarations that the code uses, to save V8 compilation time. */
function withDeclarations(code: string): string {
  let text = code;
  for (const [name, value] of declarations.toReversed()) {
    if (text.includes(name)) text = `const ${name} = ${value};\n${text}`;
  }
  return `'use strict';\n${text}`;
}
