/**
 * The simulation relation between the original and the two components of a protocol cut: which
 * relation of which process holds which facts of the original's tick.
 */

import type { Role } from '../../ir/program.ts';
import { inboundChannels } from '../../ir/schema.ts';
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
  readonly #counterparts: Readonly<Record<Side, Map<string, Counterpart>>>;

  constructor(step: Step, { barrier, stream, keys }: ProtocolWitness) {
    this.step = step;
    this.cut = cutOf(step);
    this.barrier = barrier;
    this.stream = stream;
    const { role, moved } = this.cut;
    const inputs = [...inboundChannels(step.before, role.name), ...role.timers].map(
      ({ name }) => name,
    );
    const channels = inboundChannels(step.after, moved.name).map(({ name }) => name);
    const isKeyed = barrier !== null || moved.parts !== null || Object.keys(keys).length > 0;
    this.keys = isKeyed
      ? keysOf(
          step,
          moved,
          keys,
          channels.filter((name) => inputs.includes(name)),
        )
      : null;
    this.#counterparts = { staying: new Map(), moved: new Map() };

    const add = (side: Side, name: string, of: string, how: Partial<Counterpart> = {}): void => {
      demand(!this.#counterparts[side].has(name), `\`${name}\` has two meanings`);
      this.#counterparts[side].set(name, {
        of,
        kind: 'atom',
        isKeyed: false,
        isSeed: false,
        ...how,
      });
    };
    const crossings = stream?.crossings ?? [];
    const isUpstream = stream?.acknowledgements != null;
    const gated = (barrier?.payloads ?? []).filter(({ kind }) => kind === 'input');
    const special = [...(barrier?.sums ?? []), ...(isUpstream ? crossings : [])].map(
      ({ of }) => of,
    );
    for (const side of ['staying', 'moved'] as const) {
      for (const name of this.relationsAt(side)) {
        if (!special.includes(name)) add(side, name, name, { isKeyed: side === 'moved' });
      }
    }
    // An input that passes through a buffer or a batch must not be read directly as well.
    for (const name of inputs) {
      if (!gated.some(({ of }) => of === name)) add('staying', name, name);
      if (barrier === null && isUpstream) add('moved', name, name, { isKeyed: true });
    }
    for (const { of, delta, applied } of crossings) {
      add(isUpstream ? 'staying' : 'moved', applied, of);
      if (isUpstream && !isKeyed) add('moved', delta, of);
    }
    for (const { of, taken } of gated) add('staying', taken, of);
    for (const { kind, of, now } of barrier?.payloads ?? []) {
      add('moved', now, of, {
        kind: kind === 'disk' ? 'stable' : 'atom',
        isSeed: kind !== 'input',
      });
    }
    for (const { of, now } of barrier?.gates ?? []) add('moved', now, of, { isKeyed: true });
    for (const { of, copy } of barrier?.copies ?? []) add('moved', copy, of);
    for (const { of, copy } of barrier?.diskCopies ?? [])
      add('moved', copy, of, { kind: 'stable' });
  }

  role(side: Side): Role {
    return this.cut[side];
  }

  /** Returns the original's relations that a component has under their own names. */
  relationsAt(side: Side): readonly string[] {
    return this.role(side)
      .relations.map(({ name }) => name)
      .filter((name) => usesRelation(this.cut.role, name) && usesRelation(this.role(side), name));
  }

  /** Returns the facts of a relation or channel that each partition holds. */
  share(name: string): Share {
    const share = this.keys === null ? everything : shareBy(this.keys.get(name));
    demand(share !== null, `\`${name}\` has no partitioning key`);
    return share;
  }

  /** Checks whether the partitions divide the facts of a name of the original among them. */
  isMoved(name: string): boolean {
    const { moved } = this.cut;
    const isInput = [...inboundChannels(this.step.after, moved.name), ...moved.timers];
    const isCrossing =
      this.stream?.acknowledgements != null && this.stream.crossings.some(({ of }) => of === name);
    return (
      this.relationsAt('moved').includes(name) ||
      isInput.some((each) => each.name === name) ||
      isCrossing
    );
  }

  /** Returns an arbitrary tick of the original, and the components' ticks that correspond to it. */
  ticks(label = ''): Ticks {
    const { before, after, proof } = this.step;
    const shared = Object.values(this.#counterparts).flatMap((each) =>
      [...each.values()].map(({ of }) => of),
    );
    const sums = this.barrier?.sums.map(({ of }) => of) ?? [];
    const original = arbitraryTick(
      before,
      this.cut.role,
      (name) => [...shared, ...sums].includes(name),
      label,
    );
    const isFirst = arbitrary(`${label}is the first tick`)([]);
    const tickOf = (side: Side, partition: Term | null): Tick => {
      const tick: Tick = new Tick(after, this.role(side), (source) => {
        const { relation, kind, delayMs } = source;
        if (side === 'moved' && kind === 'atom' && relation === this.barrier?.process.started)
          return () => truth;
        const found = this.#counterparts[side].get(relation);
        // Only a relation that kept its name has the original's disk and delays.
        if (found === undefined || (kind !== 'atom' && found.of !== relation)) {
          return arbitrary(`${label}${side} ${kind} ${delayMs} ${relation}`);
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
