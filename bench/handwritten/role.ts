/** The interface of a hand-written role. */
import type { Fact } from '../../src/engine/exec/value.ts';

export interface Role {
  readonly onMessage: (channel: string, fact: Fact) => void;
  readonly onTimer: (timer: string) => void;
  /** Called after the last input of a batch. */
  readonly endBatch: () => void;
  /** Returns the durable state, by record kind. */
  readonly onDisk: () => readonly (readonly Fact[])[];
}
