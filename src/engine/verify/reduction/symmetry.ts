/**
 * Symmetry reduction (Ip and Dill, "Better Verification Through Symmetry", 1996): the search keeps
 * one representative of all states that differ only by a permutation of members.
 *
 * Permuting the members of a symmetric role (symmetric-roles.ts) gives a state with the same future
 * up to that permutation, and clients never see member ids. Permutations must fix the member that
 * may crash and the member whose timers fire. A permutation applies to all groups of a role alike,
 * because an id that leaves its family does not name its group.
 *
 * A local state is permuted by replaying its derivation on the permuted process with permuted
 * inputs, so this module does not depend on the representation of local states.
 */
import { at, defined, invariant } from '../../../base/assert.ts';
import { permutations } from '../../../base/collections.ts';
import { compareArrays, compareNumbers } from '../../../base/order.ts';
import type { Type } from '../../../language/ir/type.ts';
import { isTuple, type Value } from '../../exec/value.ts';
import type { CrashTarget } from '../model/crash.ts';
import { roleOfOrigin } from '../model/engine.ts';
import { type GlobalState, stopped } from '../model/global-state.ts';
import type { InputInfo, LocalRun } from '../model/local-steps.ts';
import { insertQueued, type System } from '../model/system.ts';
import { type Bounds, noDuplicate, type Transition } from '../model/transitions.ts';
import { holdsIds, symmetricRoles } from './symmetric-roles.ts';

/** The new index of each member, by symmetric role. */
type Permutation = ReadonlyMap<string, readonly number[]>;

/** The index of a permutation in the group. 0 is the identity. */
export type PermutationId = number;

export interface Representative {
  readonly state: GlobalState;
  /** The permutation that maps the given state to the representative. */
  readonly by: PermutationId;
}

/** The maximum order of the group. Each state is compared with that many permutations. */
const groupMax = 48;

export class Symmetry {
  readonly #system: System;
  readonly #group: readonly Permutation[];
  /** The images of processes, local states and inputs, indexed by permutation. */
  readonly #processes: readonly (readonly number[])[];
  readonly #locals: Map<number, number>[];
  readonly #inputs: Map<number, number>[];
  readonly #composed: PermutationId[] = [];
  readonly #inverse: PermutationId[] = [];

  constructor(system: System, options: SymmetryOptions) {
    this.#system = system;
    const all = options.enabled ? permutationsOf(system) : [new Map()];
    const kept = all.filter((each) => fixesSpecialMembers(system, each, options));
    this.#group = kept;
    this.#processes = kept.map((each) => processesOf(system, each));
    this.#locals = kept.map(() => new Map());
    this.#inputs = kept.map(() => new Map());
  }

  /** The number of permutations, including the identity. */
  get order(): number {
    return this.#group.length;
  }

  /** Returns the lexicographically least permutation of a state. */
  least(state: GlobalState): Representative {
    let best: Representative = { state, by: 0 };
    for (let by = 1; by < this.order; by++) {
      const nodes = this.#nodes(state, by);
      const order = compare(nodes, best.state.nodes);
      if (order > 0) continue;
      const permuted = this.#withMessages(state, nodes, by);
      if (order < 0 || compareMessages(permuted, best.state) < 0) best = { state: permuted, by };
    }
    return best;
  }

  permuted(state: GlobalState, by: PermutationId): GlobalState {
    return by === 0 ? state : this.#withMessages(state, this.#nodes(state, by), by);
  }

  permutedTransition({ move, next, sends }: Transition, by: PermutationId): Transition {
    if (by === 0) return { move, next, sends };
    const target = (each: CrashTarget): CrashTarget => ({
      ...each,
      processes: each.processes.map((process) => this.process(process, by)),
    });
    const state = this.permuted(next, by);
    switch (move.kind) {
      case 'take': {
        const process = this.process(move.process, by);
        const inputs = this.#sortedInputs(move.inputs, by);
        const crash = move.crash === null ? null : target(move.crash);
        const duplicated =
          move.duplicated === noDuplicate ? noDuplicate : this.input(move.duplicated, by);
        return { move: { ...move, process, inputs, duplicated, crash }, next: state, sends };
      }
      case 'lose':
        return { move: { ...move, input: this.input(move.input, by) }, next: state, sends };
      case 'crash':
        return { move: { ...move, target: target(move.target) }, next: state, sends };
    }
  }

  permutedRun({ process, local, batch, ticks }: LocalRun, by: PermutationId): LocalRun {
    return {
      process: this.process(process, by),
      local: this.local(local, by),
      batch: this.#sortedInputs(batch, by),
      ticks,
    };
  }

  /** Returns the permutation that applies `first` and then `second`. */
  composed(first: PermutationId, second: PermutationId): PermutationId {
    const place = first * this.order + second;
    this.#composed[place] ??= this.#find((role, member) =>
      at(this.#members(second, role), at(this.#members(first, role), member)),
    );
    return at(this.#composed, place);
  }

  inverse(by: PermutationId): PermutationId {
    this.#inverse[by] ??= this.#find((role, member) => this.#members(by, role).indexOf(member));
    return at(this.#inverse, by);
  }

  /** Returns the permutation that maps each member as `image` does. */
  #find(image: (role: string, member: number) => number): PermutationId {
    const agreesOn = (role: string, members: readonly number[]): boolean =>
      members.every((to, from) => to === image(role, from));
    const found = this.#group.findIndex((permutation) =>
      [...permutation].every(([role, members]) => agreesOn(role, members)),
    );
    invariant(found >= 0, 'the permutations form a group');
    return found;
  }

  #members(by: PermutationId, role: string): readonly number[] {
    return defined(at(this.#group, by).get(role), 'a symmetric role');
  }

  process(process: number, by: PermutationId): number {
    return at(at(this.#processes, by), process);
  }

  #nodes(state: GlobalState, by: PermutationId): readonly number[] {
    const nodes: number[] = new Array(state.nodes.length);
    for (const [process, local] of state.nodes.entries()) {
      nodes[this.process(process, by)] = this.local(local, by);
    }
    return nodes;
  }

  #withMessages(state: GlobalState, nodes: readonly number[], by: PermutationId): GlobalState {
    const flight = this.#sortedInputs(state.flight, by);
    let queued: readonly number[] = [];
    for (const id of state.queued) queued = insertQueued(this.#system, queued, this.input(id, by));
    return { ...state, nodes, flight, queued };
  }

  /** Returns the local state that the permuted process reaches by the same ticks. */
  local(local: number, by: PermutationId): number {
    if (local === stopped) return stopped;
    const memo = at(this.#locals, by);
    const known = memo.get(local);
    if (known !== undefined) return known;
    // Derivation chains are long, so this walks back to a cached state and replays forward without
    // recursion.
    const chain = [local];
    for (let last = local; ; ) {
      const derivation = this.#system.derivationOf(last);
      if (derivation.kind === 'fresh' || memo.has(derivation.from)) break;
      last = derivation.from;
      chain.push(last);
    }
    for (const each of chain.reverse()) memo.set(each, this.#replay(each, by));
    return defined(memo.get(local), 'the chain ends with this state');
  }

  #replay(local: number, by: PermutationId): number {
    const system = this.#system;
    const process = this.process(system.processOf(local), by);
    const derivation = system.derivationOf(local);
    const from = (id: number): number =>
      defined(at(this.#locals, by).get(id), 'the predecessor was permuted first');
    switch (derivation.kind) {
      case 'fresh':
        return system.fresh(process);
      case 'settled':
      case 'tick': {
        const batch = this.#sortedInputs(derivation.batch, by);
        const before = from(derivation.from);
        const next =
          derivation.kind === 'tick'
            ? system.ticked(process, before, batch)
            : system.advance(process, before, batch).next;
        invariant(next !== stopped, 'a permuted process behaves like the original one');
        return next;
      }
      case 'crashing':
        return system.crashing(process, from(derivation.from), derivation.flush);
      case 'restarted':
        return system.afterRestart(process, from(derivation.from));
    }
  }

  input(id: number, by: PermutationId): number {
    const memo = at(this.#inputs, by);
    const known = memo.get(id);
    if (known !== undefined) return known;
    const result = this.#permutedInput(this.#system.input(id), by);
    memo.set(id, result);
    return result;
  }

  #sortedInputs(ids: readonly number[], by: PermutationId): readonly number[] {
    return ids.map((id) => this.input(id, by)).sort(compareNumbers);
  }

  #permutedInput(info: InputInfo, by: PermutationId): number {
    const system = this.#system;
    const process = this.process(info.process, by);
    switch (info.kind) {
      case 'timer':
        return system.timerOf(process, info.timer);
      case 'expiry':
        // The fact contains no ids, because the role would not be symmetric otherwise.
        return system.expiryOf(process, info.site, info.fact);
      case 'message': {
        const { channel, sender } = info;
        const { places } = system.engine;
        const fact = info.fact.map((value, column) =>
          this.#permutedValue(value, at(channel.columns, column).type, by),
        );
        // A client has no place, and no permutation renames it.
        const sending = places.findIndex((place) => place.label === sender);
        const place = sending < 0 ? null : at(places, this.process(sending, by));
        const name = place?.label ?? sender;
        const group = place?.group ?? info.from;
        return system.messageFrom({ name, group }, { process, channel, fact });
      }
    }
  }

  #permutedValue(value: Value, type: Type, by: PermutationId): Value {
    const { program } = this.#system.engine;
    for (const [role, members] of at(this.#group, by)) {
      if (!holdsIds(program, role, type)) continue;
      if (type.kind === 'id') {
        invariant(typeof value === 'number', 'ids are numbers');
        return at(members, value);
      }
      invariant(
        type.kind === 'tuple' && isTuple(value),
        'ids of symmetric roles do not occur in lists',
      );
      return value.map((item, place) => this.#permutedValue(item, at(type.items, place), by));
    }
    return value;
  }
}

export interface SymmetryOptions {
  readonly bounds: Bounds;
  readonly crashes: readonly CrashTarget[];
  readonly enabled: boolean;
}

/**
 * Returns all permutations of the members of symmetric roles, the identity first. A role is skipped
 * if it would exceed `groupMax`.
 */
function permutationsOf(system: System): readonly Permutation[] {
  const { program, places } = system.engine;
  let found: Permutation[] = [new Map()];
  for (const role of symmetricRoles(program)) {
    const members = places.filter((place) => place.role === role && place.part === 0).length;
    const orders = permutations([...Array(members).keys()]);
    if (found.length * orders.length > groupMax) continue;
    const extendedBy = (order: readonly number[]): Permutation[] =>
      found.map((permutation) => new Map(permutation).set(role, order));
    found = orders.flatMap(extendedBy);
  }
  return found;
}

/** Returns the image of each process. */
function processesOf({ engine: { places } }: System, permutation: Permutation): readonly number[] {
  return places.map((place, process) => {
    const member = permutation.get(roleOfOrigin(place.origin))?.[place.member];
    if (member === undefined) return process;
    return places.findIndex(
      (each) => each.role === place.role && each.part === place.part && each.member === member,
    );
  });
}

/**
 * Returns whether the permutation fixes the members that may crash and the member whose timers
 * fire.
 */
function fixesSpecialMembers(
  system: System,
  permutation: Permutation,
  options: SymmetryOptions,
): boolean {
  const { firingMember } = options.bounds;
  const images = processesOf(system, permutation);
  return system.engine.places.every((place, process) => {
    const crashes = options.crashes.some((each) => each.processes.includes(process));
    const isSpecial = crashes || (firingMember !== null && place.origin === firingMember);
    return !isSpecial || images[process] === process;
  });
}

function compareMessages(a: GlobalState, b: GlobalState): number {
  return compare(a.flight, b.flight) || compare(a.queued, b.queued);
}

const compare = compareArrays(compareNumbers);
