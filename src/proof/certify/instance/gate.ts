/**
 * Puts `std/handover.ir` in front of a role, which then sees only the commands of its own buckets.
 */

import { bucketCount, OPERATOR } from '../../../language/ir/buckets.ts';
import { call, holds, lacks, now, send, unreliable } from '../../../language/ir/build.ts';
import { type Expression, int, WILDCARD } from '../../../language/ir/expression.ts';
import { type Keys, keyExpression } from '../../../language/ir/partition-key.ts';
import type { Channel } from '../../../language/ir/program.ts';
import { inboundChannels, isExternal } from '../../../language/ir/schema.ts';
import { senderOf } from '../../../language/ir/sender.ts';
import { sessionChannelNames } from '../../../language/ir/sessions.ts';
import { type Column, INT, STRING } from '../../../language/ir/type.ts';
import type { GatedInput, Layers } from '../../../language/replication/layers.ts';
import { demand } from '../proof.ts';
import type { Assembly } from './assembly.ts';
import { bucketOf } from './routing.ts';
import type { Sessions } from './sessions.ts';
import { argumentsFor, type Table, tupleOf } from './tables.ts';
import { addTemplate, type Instance } from './template.ts';

type Declared = Pick<Table, 'name' | 'columns'>;

export function integers(...names: readonly string[]): readonly Column[] {
  return names.map((name) => ({ name, type: INT }));
}

export class Gate {
  readonly handover: Instance;
  /** These ports of `std/inspection.ir`. */
  readonly sampler: Readonly<Record<'sampling' | 'sampled', string>>;
  /** Null if the role has one bucket. */
  readonly keys: Keys | null;
  readonly #assembly: Assembly;
  readonly #role: string;
  readonly #witness: Layers['gate'];
  /** The channel that redirects each kind of client. */
  readonly #redirects = new Map<string, string>();

  constructor(assembly: Assembly, role: string, keys: Keys | null, sessions: Sessions | null) {
    this.#assembly = assembly;
    this.#role = role;
    this.keys = keys;
    const instance = assembly.take('instance');
    const ack = sessions?.name(sessionChannelNames.ack);
    const inputs = inboundChannels(assembly.program, role).filter(({ name }) => name !== ack);
    const bucket = assembly.fresh(instance.names.get('bucket'));
    const ports = { server: role, operator: OPERATOR, bucket };
    this.handover = addTemplate(assembly, 'handover', instance, { ports });

    this.#witness = assembly.take('gate');
    const { lo, hi, sampling, sampled } = this.#witness;
    const isRange = keys === null ? lo < hi : lo === 0 && hi === bucketCount;
    demand(isRange, `\`${role}\` lacks a bucket that its commands may have`);
    const facts = Array.from({ length: hi - lo }, (_, index) => [int(lo + index)]);
    assembly.add('static', role, [
      { name: bucket, columns: integers('b'), dependencies: [], facts },
    ]);
    this.sampler = {
      sampling: assembly.declare(role, sampling, integers('place', 's')),
      sampled: assembly.declare(role, sampled, [...integers('b'), { name: 'key', type: STRING }]),
    };
    for (const input of inputs) {
      const gated = this.#witness.inputs.find(({ channel }) => channel === input.name);
      // A role that moves together with others has another gate for their messages.
      const isClosed = assembly.trusted.has('closing') && !isExternal(assembly.program, input.from);
      demand(gated !== undefined || isClosed, `\`${input.name}\` passes no gate`);
      if (gated !== undefined) this.#addInput(input, gated);
    }
  }

  /** Returns the key over the names of the columns, or undefined if the design gives it none. */
  keyOf({ name, columns }: Declared): readonly Expression[] | undefined {
    if (this.keys === null) return [];
    const keyed = this.#assembly.isFromTrustedLayer(name) ? this.#witness.keyedAs.get(name) : name;
    const names = columns.map((column) => column.name);
    return new Map(Object.entries(this.keys))
      .get(keyed ?? name)
      ?.map((term) => keyExpression(term, names));
  }

  /** Inputs and facts get their buckets from the same function of their keys. */
  bucketOf(declared: Declared): Expression {
    const key = this.keyOf(declared) ?? [];
    if (key.length === 0) return int(this.#witness.lo);
    return bucketOf(this.#assembly, this.#role, declared.columns, key);
  }

  #addInput(input: Channel, { admitted, moved }: GatedInput): void {
    const assembly = this.#assembly;
    const args = argumentsFor(input.columns);
    const [arrives, bucket] = [holds(input.name, args), this.bucketOf(input)];
    const foreign = this.handover('foreign');
    const clauses = [
      now(assembly.standIn(this.#role, input, admitted), args, [arrives, lacks(foreign, [])]),
      now(this.handover('routed'), [bucket], [arrives]),
    ];
    const key = this.keyOf(input) ?? [];
    if (key.length > 0) {
      const isDue = holds(this.sampler.sampling, [WILDCARD, WILDCARD]);
      clauses.push(
        now(this.sampler.sampled, [bucket, call('str', tupleOf(key))], [isDue, arrives]),
      );
    }
    const sender = senderOf(assembly.program, input);
    if (sender !== null && isExternal(assembly.program, input.from)) {
      clauses.push(
        send(this.#redirectOf(input.from, moved), sender, [bucket], [arrives, holds(foreign, [])]),
      );
    }
    assembly.add('clause', this.#role, clauses);
  }

  #redirectOf(clients: string, proposed: string | undefined): string {
    const known = this.#redirects.get(clients);
    if (known !== undefined) return known;
    const name = this.#assembly.fresh(proposed);
    this.#assembly.add('channel', '', [
      unreliable(name, integers('bucket'), { from: this.#role, to: clients }),
    ]);
    this.#redirects.set(clients, name);
    return name;
  }
}
