/**
 * The intermediate representation (IR) of a checked program: roles, which hold relations and
 * clauses, and channels between roles.
 *
 * A program is immutable plain data. Source spans are kept in a side table in `syntax`, so programs
 * produced by rewrites have none.
 */

import type { Atom, Clause, Literal } from './clause.ts';
import type { Expression } from './expression.ts';
import type { CodePlace } from './method.ts';
import type { Column, Type } from './type.ts';

export interface Program {
  readonly name: string;
  readonly parameters: readonly Parameter[];
  /** Names declared by `type Name`. */
  readonly opaqueTypes: readonly string[];
  readonly functions: readonly FunctionDeclaration[];
  readonly lattices: readonly LatticeDeclaration[];
  readonly roles: readonly Role[];
  readonly channels: readonly Channel[];
  /** The invariants and the eventual properties. Rewrites keep what either kind reads. */
  readonly invariants: readonly Invariant[];
  /**
   * Auxiliary invariants that proofs of the invariants use. They apply to this program only, not to
   * its plans.
   */
  readonly lemmas: readonly Invariant[];
  readonly history: HistorySpecification | null;
  readonly workload: Workload | null;
  /**
   * The program before `once` and `replicated by` were expanded, whose sequential role is the model
   * of client histories. It is not printed. A plan has that of its original.
   */
  readonly written?: Program;
  /** Present with `written`. It is not printed. */
  readonly display?: Display;
  /**
   * Present in the specification of a replicated program: the roles that stand for a group. They
   * never crash, and they receive what is sent to any member of the group. It is not printed.
   */
  readonly groups?: readonly string[];
  /** Present if nodes share hosts: the names of each host's nodes. It is not printed. */
  readonly hosts?: readonly (readonly string[])[];
  /** Present in the `written` program of a class, in ascending order. It is not printed. */
  readonly codePlaces?: readonly CodePlace[];
}

/** What reports and checks need to see an expanded program in the user's terms. */
export interface Display {
  /** Each generated relation that stands in for a written name, with that name. */
  readonly standIns: readonly (readonly [string, string])[];
  /** Each replicated role, with the `f` of its log. */
  readonly tolerated: readonly (readonly [string, number])[];
  /** The stand-ins for messages to be sent. Their first column is the receiver. */
  readonly addressed: readonly string[];
  /** The channels and relations that hold commands, with types that print a command as a message. */
  readonly carriers: readonly Pick<Channel, 'name' | 'columns'>[];
  /** For each role with sessions: its relation `fresh`, and each stand-in for a reply with its channel. */
  readonly sessions: readonly {
    readonly fresh: string;
    readonly replies: readonly (readonly [string, string])[];
  }[];
  /** For each replicated role: the names of these relations of `std/replica.ir`. */
  readonly replicas: readonly Readonly<Record<'role' | 'next' | 'serving' | 'restore', string>>[];
  /** Each parameter of a template: its name in the program, and as `template_parameter`. */
  readonly templateParameters: readonly (readonly [string, string])[];
}

export interface Parameter {
  readonly name: string;
  readonly definition: Expression;
  /** The value of the definition, or the override from `--set`. */
  readonly value: number;
}

/**
 * A functional dependency: facts that agree on the columns `from` also agree on the columns `to`.
 */
export interface Dependency {
  readonly from: readonly string[];
  readonly to: readonly string[];
}

export interface Relation {
  readonly name: string;
  readonly columns: readonly Column[];
  /** The declared `fd`s and keys. A key is a dependency that determines all columns. */
  readonly dependencies: readonly Dependency[];
  /**
   * True if the facts are written to disk and restored after a restart. `stable r` reads the
   * flushed ones.
   */
  readonly durable: boolean;
}

export interface Timer {
  readonly name: string;
  readonly periodMs: Expression;
}

/** A fact that holds in the first tick of every member (`init ballot(0)`). */
export interface InitialFact {
  readonly relation: string;
  readonly args: readonly Expression[];
}

/**
 * A relation with fixed facts, available at every node of its role (`static r(..) { (..), .. }`).
 */
export interface StaticRelation {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly dependencies: readonly Dependency[];
  readonly facts: readonly (readonly Expression[])[];
}

/** A group of nodes that run the same clauses. Each logical node is a member of the role. */
export interface Role {
  readonly name: string;
  /**
   * True for clients. They have no clauses; the workload and the history describe their behaviour.
   */
  readonly external: boolean;
  /** The number of members, or null for a singleton role. */
  readonly size: Expression | null;
  /**
   * `role x of y` makes `x` a component of each member of `y`, with the same `me` and address. Null
   * for a role that has its own members.
   */
  readonly of: string | null;
  /**
   * The number of partitions per member, or null if unpartitioned. Channels select one by their
   * `route`.
   */
  readonly parts: Expression | null;
  /**
   * `groups p`: the roles that name the parameter `p` form a family, which is deployed as `p`
   * independent copies. A component never has it, so use `familyOf`.
   */
  readonly groups?: string;
  /** `sequential`: each process takes one input per tick, and settles before the next. */
  readonly sequential?: true;
  /** `replicated by LOG`. The expansion removes it, so a program that runs never has it. */
  readonly log?: string;
  readonly relations: readonly Relation[];
  readonly statics: readonly StaticRelation[];
  readonly timers: readonly Timer[];
  readonly initial: readonly InitialFact[];
  readonly clauses: readonly Clause[];
}

export interface ChannelFlags {
  /** A message may be lost. */
  readonly lossy: boolean;
  /** A message may arrive more than once. */
  readonly duplicating: boolean;
  /** Messages from one sender to one receiver arrive in FIFO order. */
  readonly ordered: boolean;
  /** Repeated facts count when histories are compared. Otherwise only the first arrival counts. */
  readonly bag: boolean;
  /** An output to clients may be computed from state that misses recent writes. */
  readonly stale?: true;
  /**
   * The receiver gets a request at most once, and a retry gets the stored reply. The expansion
   * removes it, so a program that runs never has it.
   */
  readonly once?: true;
}

export interface Channel {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly dependencies: readonly Dependency[];
  readonly from: string;
  readonly to: string;
  readonly flags: ChannelFlags;
  /**
   * `by (e, ..)`: expressions over the columns that select the receiving partition. Empty if the
   * receiving role is not partitioned. A single integer selects partition `e mod parts`; other keys
   * are hashed.
   */
  readonly route: readonly Expression[];
  /** `group (e)`: an integer over the columns that selects the receiving group. See `groupKeyOf`. */
  readonly group?: Expression;
}

export interface FunctionDeclaration {
  readonly name: string;
  readonly parameters: readonly Column[];
  readonly result: Type;
  /**
   * Null for an `extern` function. `--functions` implements it, and the solver uses only
   * `dependencies`.
   */
  readonly body: Expression | null;
  /** `extern cost N`: the processor time of one call, in microseconds. Only predictions use it. */
  readonly cost?: number;
  /** `extern javascript ".."`: an expression that evaluates to the implementation. */
  readonly code?: string;
  /**
   * Dependencies over the parameter names and `result`. `result -> x` declares injectivity in `x`.
   */
  readonly dependencies: readonly Dependency[];
}

export interface LatticeDeclaration {
  readonly name: string;
  readonly element: Type;
  /** The two parameters of `merge`. */
  readonly parameters: readonly [string, string];
  readonly merge: Expression;
}

/**
 * `invariant n: body => conclusion`. With scope `ever`, atoms range over all facts that any node
 * ever held or sent. With scope `now`, they range over the facts of one node in one tick.
 *
 * `eventually n: body => conclusion` has the scope `eventually`. It is about quiescent states only,
 * so no proof may assume it.
 */
export interface Invariant {
  readonly name: string;
  readonly scope: 'ever' | 'now' | 'eventually';
  readonly body: readonly Literal[];
  /** A conjunction of conditions and atoms. An atom holds if some fact matches it. */
  readonly conclusion: readonly Literal[];
  /** Present only in lemmas. */
  readonly counted?: Counted;
  /** Marks a lemma that proofs use without proving it. */
  readonly isAssumed?: true;
  /** The only other lemmas and invariants that the proof of this lemma may use. */
  readonly uses?: readonly string[];
  /** Marks a lemma that is a clause of a ghost relation. Its conclusion is the head. */
  readonly ghost?: Ghost;
}

/** A relation that only lemmas read. It is never computed, and has the name of its clauses. */
export interface Ghost {
  readonly role: string;
  readonly columns: readonly Column[];
}

/**
 * `where n = count<a>: body` binds `n` to the number of distinct values of `a` that satisfy `body`,
 * over all facts that were ever held or sent.
 */
export interface Counted {
  readonly variable: string;
  readonly of: readonly Expression[];
  readonly body: readonly Literal[];
}

/** Maps client messages to the reads and writes of a register, for the linearizability checker. */
export interface HistorySpecification {
  readonly name: string;
  readonly operations: readonly HistoryOperation[];
}

export interface HistoryOperation {
  readonly kind: 'read' | 'write';
  readonly call: Atom;
  readonly reply: Atom;
  /** `key` and `value` name variables of the call or, for a read, of the reply. */
  readonly key: string;
  readonly value: string;
}

/** The client behaviour that simulations, profiles and benchmarks use. */
export interface Workload {
  /** The kinds of commands that clients issue, each with a relative weight. */
  readonly commands: readonly WorkloadCommand[];
  /** The number of distinct values that `key` takes. */
  readonly keys: number;
  /** `zipf s`: key i is drawn in proportion to 1 / (i + 1)^s. Absent for uniform keys. */
  readonly zipf?: number;
  readonly clients: number;
  /**
   * Milliseconds without a reply before a client resends its command to the next member. Null
   * disables retries.
   */
  readonly retryMs: number | null;
}

/**
 * A kind of command: `issue req(me, id, bytes(16)) to leader until reply(me, id, _) weight 1`.
 *
 * Each argument is `me` (the client), `id` (a fresh integer), `bytes(n)` (a fresh payload of n
 * bytes), `key` (one of the keys), `below(n)` (an integer from 0 to n - 1) or a constant.
 */
export interface WorkloadCommand {
  readonly send: Atom;
  readonly to: string;
  /** `to any role`: each command goes to a random member. Otherwise all clients use one member. */
  readonly toAny?: true;
  /**
   * The reply that completes the command. `me` and `id` are as in `send`; other arguments are `_`.
   */
  readonly until: Atom;
  readonly weight: number;
}
