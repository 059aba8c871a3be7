/**
 * Writes the code of one search: nested loops over the e-nodes of an operator, the members of a class,
 * or the parents of a class, with every test as far out as it can stand. Plain loops over typed arrays
 * search several times faster than a walk over the pattern for each candidate. The code is made of
 * numbers only; no text of a pattern gets into it.
 *
 * Its variables: `r<slot>` a register, `s<slot>` the first child slot of a node, `e<slot>` the end of its
 * children, `c<slot>` the class of a child still to search, `g<slot>` the class of a ground part,
 * `k<position>` a constant of the rule.
 */
import { BlockWriter } from './block-writer.ts';
import {
  type CompiledAtom,
  type CompiledNode,
  type CompiledPattern,
  isGround,
  parentOf,
  type RestVariable,
  restPlaces,
} from './compiled-pattern.ts';
import { type Group, groupsOf, isSamePlace, type Place, shifted } from './places.ts';
import { newnessOf, withDeclarations } from './search-declarations.ts';

/** Restricts a search to matches in which `fresh` is new and the nodes of the slots `older` aren't. */
export type Delta = { readonly fresh: CompiledNode; readonly older: ReadonlySet<number> };

/** A slot by the variables of the code. */
function slotText({ from, register, offset }: Place): string {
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

  /** Binds or tests one atom, starting from what is bound already. */
  atom(atom: CompiledAtom): void {
    const { pattern, root } = atom;
    if (pattern.kind === 'variable') {
      if (!this.#bound.has(root) && !this.#bound.has(pattern.slot)) this.#openAllClasses(root);
      const known = this.#bound.has(root) ? root : pattern.slot;
      this.#classIs(known === root ? pattern.slot : root, `r${known}`);
      return;
    }
    if (isGround(pattern)) {
      this.#hoist(pattern);
      this.#classIs(root, `g${pattern.slot}`);
      return;
    }
    if (this.#isKnown(pattern)) {
      this.#probe(pattern);
      this.#classIs(root, `leaders[r${pattern.slot}]`);
    } else if (this.#bound.has(root)) {
      this.#openMembers(pattern, `r${root}`);
    } else {
      if (!this.#openParents(pattern)) this.#openOperator(pattern);
      this.#bind(root, `leaders[r${pattern.slot}]`);
    }
    this.#descend([...this.#enter(pattern)]);
  }

  /** Binds an atom whose root is the class that the search was asked for. */
  atomIn(atom: CompiledAtom): void {
    this.#bind(atom.root, 'input.root');
    this.atom(atom);
  }

  /** Whether all that makes an e-node is bound, so that there is one at most. */
  #isKnown({ payload, children }: CompiledNode): boolean {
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

  /** Whether an atom can be reached from what is bound, without a walk over all e-nodes. */
  isJoined({ root, pattern }: CompiledAtom): boolean {
    if (this.#bound.has(root)) return true;
    const parts = pattern.kind === 'variable' ? [pattern] : pattern.children;
    return parts.some((part) => part.kind === 'variable' && this.#bound.has(part.slot));
  }

  /** Binds a whole atom from one of its inner nodes: up to the root, then down to the rest. */
  atomFrom({ root, pattern }: CompiledAtom, start: CompiledNode): void {
    this.#openOperator(start);
    const queue = [...this.#enter(start)];
    let current = start;
    for (let up = parentOf(pattern, current); up !== undefined; up = parentOf(pattern, current)) {
      this.#openParentsOf(up, `leaders[r${current.slot}]`, up.children.indexOf(current));
      queue.unshift(...this.#enter(up, current));
      current = up;
    }
    this.#classIs(root, `leaders[r${current.slot}]`);
    this.#descend(queue);
  }

  /** Leaves it to each partial match which of some joined atoms is next: the one with the fewest candidates. */
  choose(atoms: readonly CompiledAtom[], write: (next: CompiledAtom) => void): void {
    const sizes = atoms.map(({ pattern }) => `w${pattern.slot}`);
    for (const [index, atom] of atoms.entries()) {
      this.#code.line(`const ${sizes[index]} = ${this.#candidatesOf(atom)};`);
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
   * Counts what is bound as a match, and keeps it if one of the e-nodes in `changing` is new. A search for new
   * matches finds no others.
   */
  row(width: number, changing: readonly number[]): void {
    const isNew = ['since === 0', ...changing.map(newnessOf)];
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

  /** An upper bound on the e-nodes that `atom` would look at. */
  #candidatesOf({ root, pattern }: CompiledAtom): string {
    if (pattern.kind === 'node' && this.#isKnown(pattern)) return '1';
    if (this.#bound.has(root)) {
      return `memberEnds[r${root}] - (r${root} === 0 ? 0 : memberEnds[r${root} - 1])`;
    }
    const parts = pattern.kind === 'variable' ? [pattern] : pattern.children;
    const counts = parts.flatMap((part) =>
      part.kind === 'variable' && this.#bound.has(part.slot) ? [`parentCounts[r${part.slot}]`] : [],
    );
    return `Math.min(${counts.join(', ')})`;
  }

  /** Tests a node that is bound to its register; returns the children that are left to search. */
  #enter(pattern: CompiledNode, bound?: CompiledNode): readonly CompiledNode[] {
    this.#head(pattern);
    this.#age(pattern);
    return this.#children(pattern).filter((child) => child !== bound);
  }

  #descend(queue: CompiledNode[]): void {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      this.#openMembers(next, `c${next.slot}`);
      queue.unshift(...this.#enter(next));
    }
  }

  #age({ slot }: CompiledNode): void {
    if (this.#delta === undefined) return;
    if (this.#delta.fresh.slot === slot) this.#code.test(newnessOf(slot));
    else if (this.#delta.older.has(slot)) this.#code.test(`!(${newnessOf(slot)})`);
  }

  /** Symbol, payload and number of children. */
  #head(pattern: CompiledNode): void {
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
    for (const [index, here] of restPlaces(slot, children, floats).entries()) {
      const first = rests[index];
      // The variable was bound elsewhere.
      if (first !== undefined && !isSamePlace(first.from, here.from)) {
        this.#restPairs.push([first, here]);
      }
    }
    this.#compareRests();
  }

  /** Tests and binds variables and ground children at once; returns the children left to search. */
  #children(pattern: CompiledNode): readonly CompiledNode[] {
    const { slot, children, floats } = pattern;
    const open: CompiledNode[] = [];
    const visit = (child: CompiledPattern, place: string): void => {
      if (child.kind === 'variable') {
        this.#classIs(child.slot, `children[${place}]`);
      } else if (isGround(child)) {
        this.#hoist(child);
        this.#code.test(`children[${place}] === g${child.slot}`);
      } else {
        this.#code.line(`const c${child.slot} = children[${place}];`);
        open.push(child);
      }
    };
    const visitGroup = (group: Group<CompiledPattern>): void => {
      for (const [position, child] of group.children.entries()) {
        visit(child, slotText(shifted(group.place, position)));
      }
    };
    const groups = groupsOf(slot, children, floats);
    // What has a fixed place is tested before places are tried.
    for (const group of groups) if (group.place.from !== 'register') visitGroup(group);
    for (const [index, group] of groups.entries()) {
      if (group.place.from !== 'register') continue;
      this.#openPlaces(groups, index);
      visitGroup(group);
    }
    this.#compareRests();
    return open;
  }

  /** Tries all places of a group that stands between two rests. */
  #openPlaces(groups: readonly Group<CompiledPattern>[], index: number): void {
    const [before, group, ...behind] = groups.slice(index - 1);
    const last = behind.at(-1);
    if (before === undefined || group === undefined || last === undefined) return;
    const { register } = group.place;
    const length = [group, ...behind.slice(0, -1)].reduce(
      (sum, each) => sum + each.children.length,
      0,
    );
    const from = slotText(shifted(before.place, before.children.length));
    const to = slotText(shifted(last.place, -length));
    if (this.#bound.has(register)) {
      this.#code.test(`r${register} >= ${from} && r${register} <= ${to}`);
    } else {
      this.#code.open(`for (let r${register} = ${from}; r${register} <= ${to}; r${register}++) {`);
      this.#bound.add(register);
    }
  }

  /** Tests rests once both e-nodes are bound: the one that binds may be an inner node still to come. */
  #compareRests(): void {
    for (const [first, second] of this.#restPairs.splice(0)) {
      const places = [first.from, first.to, second.from, second.to];
      if (!places.every(({ register }) => this.#bound.has(register))) {
        this.#restPairs.push([first, second]);
        continue;
      }
      this.#code.test(`store.haveSameChildren(${places.map(slotText).join(', ')})`);
    }
  }

  #classIs(slot: number, value: string): void {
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

  /** The members of a class that have the pattern's operator. */
  #openMembers({ slot, op }: CompiledNode, leader: string): void {
    const number = this.#constant(op);
    this.#code.line(`let i${slot} = index.firstMember(${leader}, ${number});`);
    this.#code.line(`const last${slot} = memberEnds[${leader}];`);
    this.#code.open(`for (; i${slot} < last${slot}; i${slot}++) {`);
    this.#bind(slot, `byClass[i${slot}]`);
    this.#code.line(`if (ops[symbols[r${slot}]] !== ${number}) break;`);
  }

  /**
   * Joins upwards from a variable child that is bound already, if there is one; from the one with the fewest
   * parents if there are several, so that a class which everything refers to costs nothing.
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
    this.#openRing(slot, `q${slot}`);
    this.#code.test(`p${slot} - starts[r${slot}] === at${slot}`);
    return true;
  }

  /** The nodes that have a class among their children, once for each time. */
  #openRing(slot: number, child: string): void {
    this.#code.line(`const t${slot} = parentTails[${child}];`);
    const step = `p${slot} = nextParents[p${slot}], more${slot} = p${slot} !== t${slot}`;
    this.#code.open(
      `for (let p${slot} = t${slot}, more${slot} = t${slot} >= 0; more${slot}; ${step}) {`,
    );
    this.#bind(slot, `owners[p${slot}]`);
  }

  /** The nodes that have a class as their child at a position, which may count from the end. */
  #openParentsOf(pattern: CompiledNode, child: string, position: number): void {
    const { slot, children } = pattern;
    this.#openRing(slot, child);
    const isRest = children.map((each) => each.kind === 'rest');
    const float = pattern.floats[isRest.slice(0, position).filter(Boolean).length - 1];
    if (!isRest.slice(0, position).includes(true)) {
      this.#code.test(`p${slot} - starts[r${slot}] === ${position}`);
    } else if (float === undefined || !isRest.slice(position).includes(true)) {
      this.#code.test(`starts[r${slot} + 1] - p${slot} === ${children.length - position}`);
    } else {
      const inGroup = position - isRest.lastIndexOf(true, position) - 1;
      this.#classIs(float, `p${slot} - ${inGroup}`);
    }
  }

  /** Looks a ground part up once a search; its inner nodes are registers of the match too. */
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
