/**
 * Run-time faults of a checked program, such as a failing function, divergence or a bad address. A
 * fault is returned as the outcome of a run and is never thrown to the caller.
 */

import { divergenceCause } from '../../language/ir/rejection.ts';
import type { Fact } from './value.ts';

export type FaultKind =
  /** One tick exceeded a limit of `ExecLimits`, as recursion that creates new values does. */
  | 'tick-diverges'
  /** The ticks without input repeat a state, so they go on forever. */
  | 'never-settles'
  /** The process was still busy after `settleTicksMax` ticks. The program may well be correct. */
  | 'tick-limit'
  /** A message exceeds `messageBytesMax`. */
  | 'message-too-large'
  /** A message is addressed to a missing member, or its channel does not select a partition. */
  | 'no-such-address'
  /** An expression failed, for example by division by zero. */
  | 'expression'
  /** An external function threw, returned an invalid value, or is not bound. */
  | 'function'
  /** The state of a replica differs from that of the others. */
  | 'replica-diverged';

export interface RuntimeFault {
  readonly kind: FaultKind;
  /** One sentence that uses the program's names, without a full stop. */
  readonly message: string;
  /** The id of the clause that was being evaluated, or null. */
  readonly clause: string | null;
  /** `role:member` or `role:member/partition`. Null until the simulator or runtime fills it in. */
  readonly node: string | null;
}

/**
 * Aborts the evaluation of a tick; `Machine` turns it into a `RuntimeFault`. An exception is the
 * only exit from deep inside a join that costs nothing in the normal case.
 */
export class EvaluationAbort extends Error {
  override readonly name: string = 'EvaluationAbort';
  readonly kind: FaultKind;

  constructor(kind: FaultKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

/**
 * Receives the error of a fault that a tick can go on without. It throws that error unless faults
 * are skipped, and always throws an error that is not a fault of the program.
 */
export type FaultHandler = (thrown: unknown) => void;

/** Returns the error of a failed operation, which stands for an undefined value. Rethrows others. */
export function asUndefined(thrown: unknown): EvaluationAbort {
  if (thrown instanceof EvaluationAbort) return thrown;
  // The size of a value depends only on the operands, but the room on the stack does not.
  if (thrown instanceof RangeError && !thrown.message.includes('stack')) {
    return new EvaluationAbort('expression', 'a value is too large');
  }
  throw thrown;
}

const divergenceMessage =
  'this replica has diverged from the others, and is fenced; see docs/reference/classes.md, "Divergence"';

/** Describes a message on the channel that `isFaultChannel` selects. */
export function commandFault(clause: string | null, [cause]: Fact): RuntimeFault {
  if (cause === divergenceCause) {
    return { kind: 'replica-diverged', message: divergenceMessage, clause: null, node: null };
  }
  return {
    kind: 'expression',
    message: `${cause}, so the command was rejected`,
    clause,
    node: null,
  };
}

/** By clause id: where the clause is written, as `file:line`. */
export type ClausePlaces = Readonly<Record<string, string>>;

/** Formats a fault as `message (node, place)`. A clause without a place is named by its id. */
export function describeFault(
  { message, node, clause }: Omit<RuntimeFault, 'kind'>,
  places: ClausePlaces = {},
): string {
  const where = [node, clause && (places[clause] ?? clause)].filter((part) => part !== null);
  return where.length === 0 ? message : `${message} (${where.join(', ')})`;
}
