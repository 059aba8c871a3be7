/**
 * The program that the checker builds from the written one, and the witness that supplies its
 * names.
 */

import { isBuiltin } from '../../../language/ir/builtins.ts';
import { type Clause, namesReadBy } from '../../../language/ir/clause.ts';
import { renameInClause } from '../../../language/ir/edit.ts';
import type { Channel, Program, Relation, Role } from '../../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../../language/ir/schema.ts';
import type { Column } from '../../../language/ir/type.ts';
import type { Library } from '../../../language/replication/expand.ts';
import type { Layer, Layers, TrustedLayer } from '../../../language/replication/layers.ts';
import { demand } from '../proof.ts';
import {
  asParts,
  describe,
  type Items,
  isDeclaration,
  nameOf,
  type Part,
  partsOf,
  programOf,
  without,
} from './parts.ts';

/** Returns a value that the argument needs, or fails the argument. */
export function given<T>(value: T | null | undefined, what: string): T {
  demand(value !== undefined && value !== null, `${what} is missing`);
  return value;
}

export class Assembly {
  readonly written: Program;
  readonly library: Library;
  readonly emitted: Program;
  /**
   * The templates and logs that have an instance so far, and the layers that were taken on trust.
   */
  readonly templates: Set<string> = new Set();
  readonly logs: Set<string> = new Set();
  readonly trusted: Set<TrustedLayer | 'lattices in state'> = new Set();
  /** The relations that the emitted text may replace by their definitions, in that order. */
  readonly aliases: (readonly [role: string, relation: string])[] = [];
  /** Who has declared each name. Parameters have a namespace of their own. */
  readonly #origins = new Map<string, 'written' | 'trusted' | 'checked'>();
  readonly #layers: Layer[];
  #parts: readonly Part[];
  #program: Program | null = null;

  constructor(written: Program, library: Library, layers: readonly Layer[], emitted: Program) {
    this.written = written;
    this.library = library;
    this.emitted = emitted;
    this.#layers = [...layers];
    this.#parts = partsOf(written);
    for (const name of written.opaqueTypes) this.#origins.set(name, 'written');
    this.#noteOrigins(this.#parts, 'written');
  }

  get program(): Program {
    this.#program ??= programOf(this.#parts, this.written);
    return this.#program;
  }

  role(name: string): Role {
    return given(roleNamed(this.program, name), `the role \`${name}\``);
  }

  channel(name: string): Channel {
    return given(channelNamed(this.program, name), `the channel \`${name}\``);
  }

  relation(role: string, name: string): Relation {
    const found = this.role(role).relations.find((each) => each.name === name);
    return given(found, `the relation \`${name}\``);
  }

  isWritten(name: string): boolean {
    return this.#origins.get(name) === 'written';
  }

  isFromTrustedLayer(name: string): boolean {
    return this.#origins.get(name) === 'trusted';
  }

  /** Returns the witness of the next step, after the trusted layers that come before it. */
  take<K extends Exclude<keyof Layers, 'trusted'>>(kind: K): Layers[K] {
    this.applyTrustedLayers();
    const layer = this.#layers.shift();
    demand(layer?.kind === kind, `the witness lacks a step of the kind \`${kind}\``);
    return layer as Layer & Layers[K];
  }

  /** Makes the same changes as the trusted layers that come next. */
  applyTrustedLayers(): void {
    for (let layer = this.#layers[0]; layer?.kind === 'trusted'; layer = this.#layers[0]) {
      this.#layers.shift();
      if (layer.before === layer.after) continue;
      const [before, after] = [partsOf(layer.before), partsOf(layer.after)];
      const [removed, added] = [without(before, after), without(after, before)];
      if (removed.length + added.length === 0) continue;
      const [absent] = without(removed, this.#parts);
      demand(
        !absent,
        `the layer "${layer.name}" replaces ${absent && describe(absent)}, which is wrong`,
      );
      this.trusted.add(layer.name);
      this.#noteOrigins(added, 'trusted');
      this.#set([...without(this.#parts, removed), ...added]);
    }
  }

  /** Takes a name for a new declaration. No other part can then derive or read it by accident. */
  fresh(name: string | undefined): string {
    demand(name !== undefined, 'the witness lacks a name');
    demand(!this.#origins.has(name), `the name \`${name}\` is used twice`);
    this.#origins.set(name, 'checked');
    return name;
  }

  /** Checks that a call from a module to a built-in function reaches no function of the program. */
  demandBuiltin(name: string): void {
    const isHidden = isBuiltin(name) && this.emitted.functions.some((each) => each.name === name);
    demand(!isHidden, `the function \`${name}\` hides a built-in one that the expansion calls`);
  }

  add<K extends keyof Items>(kind: K, role: string, items: readonly Items[K][]): void {
    this.#set([...this.#parts, ...asParts(kind, role, items)]);
  }

  /** Changes each part of a kind. With a role, it changes only the parts of that role. */
  change<K extends keyof Items>(
    kind: K,
    role: string | null,
    change: (item: Items[K]) => Items[K],
  ): void {
    const changed = (part: Part): Part => {
      if (part.kind !== kind || (role !== null && part.role !== role)) return part;
      const item = change(part.item as Items[K]);
      return item === part.item ? part : ({ ...part, item } as Part);
    };
    this.#set(this.#parts.map(changed));
  }

  /** Declares a new relation, and returns its name. */
  declare(
    role: string,
    name: string | undefined,
    columns: readonly Column[],
    durable = false,
  ): string {
    const relation = { name: this.fresh(name), columns, dependencies: [], durable };
    this.add('relation', role, [relation]);
    return relation.name;
  }

  /** Declares a relation like an input, and makes the role read that instead. */
  standIn(role: string, { name, columns }: Channel, relation: string | undefined): string {
    const standIn = this.declare(role, relation, columns);
    const renaming = new Map([[name, standIn]]);
    const reads = (clause: Clause): boolean => namesReadBy(clause).includes(name);
    this.change('clause', role, (each) =>
      reads(each) ? renameInClause(each, renaming, new Map()) : each,
    );
    return standIn;
  }

  /** Declares a parameter for a number of processes, which the plan may choose. */
  declareCount(name: string): void {
    const count = given(
      this.emitted.parameters.find((each) => each.name === name),
      `\`${name}\``,
    );
    const isWritten = this.written.parameters.some((each) => each.name === name);
    const modules = [...this.library.logs.values(), ...this.library.templates.values()];
    const isOfModule = modules.some((each) => [...each.parameterNames.values()].includes(name));
    demand(!isWritten && !isOfModule, `the parameter \`${name}\` is used twice`);
    this.#set(this.#parts.filter((each) => each.kind !== 'parameter' || each.item.name !== name));
    this.add('parameter', '', [count]);
  }

  #set(parts: readonly Part[]): void {
    this.#parts = parts;
    this.#program = null;
  }

  #noteOrigins(parts: readonly Part[], origin: 'written' | 'trusted'): void {
    const declared = parts.filter((each) => isDeclaration(each) && each.kind !== 'parameter');
    for (const name of declared.map(nameOf)) {
      if (!this.#origins.has(name)) this.#origins.set(name, origin);
    }
  }
}
