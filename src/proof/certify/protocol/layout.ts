/**
 * The simulation relation between the original and the two components of a protocol cut: which
 * relation of which process holds which facts of the original's tick.
 */

import { channelNamed, inboundChannels } from '../../../language/ir/schema.ts';
import { and, equalAll, truth } from '../../smt/build.ts';
import type { Formula, Term } from '../../smt/formula.ts';
import type { Source } from '../clause.ts';
import {
  type Comparison,
  everything,
  type PerPartition,
  type Share,
  sameTypes,
} from '../compare.ts';
import { arbitrary, type Fact, type FactSet } from '../logic.ts';
import { type Key, keysOf, shareBy } from '../product.ts';
import { demand } from '../proof.ts';
import { type Cut, cutOf, type Step } from '../rewrite.ts';
import { arbitraryTick, relationNamed, Tick, usesRelation } from '../tick.ts';
import type { BarrierNames, ProtocolWitness, StreamNames } from '../witness.ts';
import type { Side } from './state.ts';

/** The source of the original that a name of a component stands for. */
interface Counterpart {
  readonly of: string;
  readonly kind: Source['kind'];
  /** True if a partition holds only the facts with its keys. */
  readonly isKeyed: boolean;
  /** True if it holds its facts only in the first tick. */
  readonly isSeed: boolean;
}

const whole = { kind: 'atom', isKeyed: false, isSeed: false } as const;

/** Related ticks of the original and of the components. */
export interface Ticks extends Comparison {
  readonly staying: Tick;
  readonly moved: PerPartition<Tick>;
  /** States that this is the first tick after a start or a restart. */
  readonly isFirst: Formula;
}

export class Layout {
  readonly step: Step;
  readonly cut: Cut;
  readonly barrier: BarrierNames | null;
  readonly stream: StreamNames | null;
  /** Null if the moved component is not partitioned by a key. */
  readonly keys: ReadonlyMap<string, Key> | null;
  readonly #counterparts: Readonly<Record<Side, Map<string, Counterpart>>> = {
    staying: new Map(),
    moved: new Map(),
  };

  constructor(step: Step, { barrier, stream, keys }: ProtocolWitness) {
    this.step = step;
    this.cut = cutOf(step);
    this.barrier = barrier;
    this.stream = stream;
    const { moved } = this.cut;
    const channels = this.#inputsAt('moved').filter((name) => channelNamed(step.after, name));
    const isKeyed = barrier !== null || moved.parts !== null || Object.keys(keys).length > 0;
    this.keys = isKeyed ? keysOf(step, moved, keys, channels) : null;
    const isUpstream = stream?.acknowledgements != null;

    for (const side of ['staying', 'moved'] as const) {
      const readsInputs = side === 'staying' || (barrier === null && isUpstream);
      const inputs = readsInputs ? this.#inputsAt(side) : [];
      for (const name of [...this.relationsAt(side), ...inputs]) {
        this.#counterparts[side].set(name, { ...whole, of: name, isKeyed: side === 'moved' });
      }
    }
    for (const { of, delta, applied } of stream?.crossings ?? []) {
      const isAtHand = isUpstream || (delta === of && this.#counterparts.staying.has(of));
      demand(isAtHand, `the batches do not carry \`${of}\``);
      this.#add(isUpstream ? 'staying' : 'moved', applied, of);
      if (isUpstream && !isKeyed) this.#add('moved', delta, of);
    }
    if (barrier !== null) this.#addBarrier(barrier, channels);
  }

  /** Records the relations of barrier rounds. The partitions receive `channels`. */
  #addBarrier(barrier: BarrierNames, channels: readonly string[]): void {
    const { payloads, gates, copies, diskCopies } = barrier;
    for (const { kind, of, taken, now } of payloads) {
      const sources = kind === 'input' ? this.#inputsAt('staying') : this.relationsAt('staying');
      demand(sources.includes(of), `the coordinator does not have \`${of}\``);
      const source = kind === 'disk' ? 'stable' : 'atom';
      this.#add('moved', now, of, { kind: source, isSeed: kind !== 'input' });
      if (kind !== 'input') continue;
      // An input that passes through a buffer must not be read directly as well.
      demand(this.#counterparts.staying.has(of), `\`${of}\` has two buffers`);
      this.#counterparts.staying.delete(of);
      this.#add('staying', taken, of);
    }
    for (const { of, now } of gates) {
      demand(channels.includes(of), `the partitions do not receive \`${of}\``);
      demand(gates.filter((gate) => gate.of === of).length === 1, `\`${of}\` has two buffers`);
      this.#add('moved', now, of, { isKeyed: true });
    }
    for (const { of, copy } of copies) this.#add('moved', copy, of);
    for (const { of, copy } of diskCopies) this.#add('moved', copy, of, { kind: 'stable' });
  }

  /** Records that a generated relation stands for a source of the original. */
  #add(side: Side, name: string, of: string, how: Partial<Counterpart> = {}): void {
    demand(relationNamed(this.cut[side], name), `\`${name}\` is not a relation`);
    demand(!this.#counterparts[side].has(name), `\`${name}\` has two meanings`);
    this.#counterparts[side].set(name, { ...whole, of, ...how });
  }

  /** Returns the original's channels that a component receives, and its timers. */
  #inputsAt(side: Side): readonly string[] {
    const { before, after } = this.step;
    const old = inboundChannels(before, this.cut.role.name).map(({ name }) => name);
    const role = this.cut[side];
    const channels = inboundChannels(after, role.name).filter(({ name }) => old.includes(name));
    return [...channels, ...role.timers].map(({ name }) => name);
  }

  /** Returns the original's relations that a component has under their own names. */
  relationsAt(side: Side): readonly string[] {
    return this.cut[side].relations
      .map(({ name }) => name)
      .filter((name) => usesRelation(this.cut.role, name) && usesRelation(this.cut[side], name))
      .filter((name) => !this.isAssembled(name));
  }

  /** Checks whether the moved component derives a relation, and the staying one assembles it. */
  isAssembled(name: string): boolean {
    const crossings = this.stream?.acknowledgements == null ? [] : this.stream.crossings;
    return [...(this.barrier?.sums ?? []), ...crossings].some(({ of }) => of === name);
  }

  /** Returns the facts of a relation or channel that each partition holds. */
  share(name: string): Share {
    const share = this.keys === null ? everything : shareBy(this.keys.get(name));
    demand(share !== null, `\`${name}\` has no partitioning key`);
    return share;
  }

  /** Checks whether the partitions divide the facts of a name of the original among them. */
  isMoved(name: string): boolean {
    const names = [...this.relationsAt('moved'), ...this.#inputsAt('moved')];
    return names.includes(name) || this.isAssembled(name);
  }

  /** Returns an arbitrary tick of the original, and the components' ticks that correspond to it. */
  ticks(label = ''): Ticks {
    const { before, after, proof } = this.step;
    const { staying, moved } = this.#counterparts;
    const sources = [...staying.values(), ...moved.values(), ...(this.barrier?.sums ?? [])];
    const isShared = (name: string): boolean => sources.some(({ of }) => of === name);
    const original = arbitraryTick(before, this.cut.role, isShared, label);
    const isFirst = arbitrary(`${label}is the first tick`)([]);
    const tickOf = (side: Side, partition: Term | null): Tick => {
      const tick: Tick = new Tick(after, this.cut[side], (source) => {
        const { relation, kind, delayMs } = source;
        // `waitsForFirstRound` covers the ticks of a partition that has not started.
        const isStarted = kind === 'atom' && relation === this.barrier?.process.started;
        if (side === 'moved' && isStarted) return () => truth;
        const found = this.#counterparts[side].get(relation);
        // Only a relation that kept its name has the original's disk and delays.
        if (found === undefined || (kind !== 'atom' && found.of !== relation)) {
          const facts = arbitrary(`${label}${side} ${kind} ${delayMs} ${relation}`);
          return (fact) => facts(partition === null ? fact : [partition, ...fact]);
        }
        const { of, isKeyed, isSeed } = found;
        demand(
          sameTypes(tick.columns(relation), original.columns(of)),
          `\`${relation}\` does not have the columns of \`${of}\``,
        );
        const facts = original.read({
          kind: kind === 'atom' ? found.kind : kind,
          relation: of,
          delayMs,
        });
        const isOwn = isKeyed && partition !== null ? this.share(of)(partition) : () => truth;
        return (fact) => and([facts(fact), isOwn(fact), isSeed ? isFirst : truth]);
      });
      return tick;
    };
    return {
      proof,
      original,
      premises: this.step.inferred(original),
      isFirst,
      staying: tickOf('staying', null),
      moved: (partition) => tickOf('moved', partition),
    };
  }

  /** Returns the original's tick as it would be with only the moved facts of one key. */
  restricted(original: Tick, key: Fact): Tick {
    const shared = new Set([...this.relationsAt('staying'), ...this.relationsAt('moved')]);
    return new Tick(original.program, original.role, (source): FactSet | null => {
      const { relation } = source;
      const isView = relationNamed(original.role, relation) !== undefined && !shared.has(relation);
      if (isView && !this.isMoved(relation)) return null;
      const facts = original.read(source);
      if (this.keys === null || !this.isMoved(relation)) return facts;
      const keyOf = this.keys.get(relation);
      demand(keyOf !== undefined, `\`${relation}\` has no partitioning key`);
      return (fact) => and([facts(fact), equalAll(keyOf(fact), key)]);
    });
  }
}
