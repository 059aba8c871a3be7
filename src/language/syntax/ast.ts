/**
 * The abstract syntax tree: declarations (items) and the statements of roles, in source order.
 *
 * Expressions, atoms, literals and heads reuse the IR's types, with names still unresolved: every
 * name is a variable, and every `f(x)` in a body is an atom. Their spans are kept in a side table.
 */

import type { Diagnostic } from '../../base/diagnostic.ts';
import type { Span } from '../../base/source.ts';
import type { Atom, ClauseKind, Head, Literal } from '../ir/clause.ts';
import type { Expression } from '../ir/expression.ts';
import type { Method } from '../ir/method.ts';
import type { Counted } from '../ir/program.ts';
import type { Comment } from './parse/lexer.ts';

export interface Name {
  readonly text: string;
  readonly span: Span;
}

export type TypeConstructor = 'list' | 'packed' | 'max' | 'min' | 'set' | 'map' | 'lex';

/**
 * A type as written. Built-in names such as `int` and user-defined names are both of kind `name`.
 */
export type SurfaceType =
  | { readonly kind: 'name'; readonly name: string; readonly span: Span }
  | { readonly kind: 'tuple'; readonly items: readonly SurfaceType[]; readonly span: Span }
  | {
      readonly kind: 'apply';
      readonly constructor: TypeConstructor;
      readonly args: readonly SurfaceType[];
      readonly span: Span;
    };

/** The right side of `type Name = ..` or `enum Name ..`. */
export type TypeDefinition =
  | { readonly kind: 'alias'; readonly type: SurfaceType }
  | { readonly kind: 'record'; readonly fields: readonly SurfaceColumn[]; readonly opened: Span }
  | { readonly kind: 'enum'; readonly variants: readonly Name[]; readonly opened: Span };

export interface SurfaceColumn {
  readonly name: Name;
  readonly type: SurfaceType;
}

/** `key (from)`, with an empty `to`, or `fd (from -> to)`. */
export interface SurfaceDependency {
  readonly kind: 'key' | 'fd';
  readonly from: readonly Name[];
  readonly to: readonly Name[];
  readonly span: Span;
}

export interface ParameterItem {
  readonly kind: 'parameter';
  readonly name: Name;
  readonly definition: Expression;
  readonly span: Span;
}

export interface TypeItem {
  readonly kind: 'type';
  readonly name: Name;
  /** Null for an opaque type. */
  readonly definition: TypeDefinition | null;
  readonly span: Span;
}

export interface ImportItem {
  readonly kind: 'import';
  readonly path: Name;
  readonly span: Span;
}

export interface FunctionItem {
  readonly kind: 'function';
  readonly name: Name;
  readonly parameters: readonly SurfaceColumn[];
  readonly result: SurfaceType;
  /** Null for `extern`. */
  readonly body: Expression | null;
  /** Microseconds per call, or null if no `cost` is given. */
  readonly cost: number | null;
  /** The string after `javascript`, if any. */
  readonly code: string | null;
  readonly dependencies: readonly SurfaceDependency[];
  readonly span: Span;
}

export interface LatticeItem {
  readonly kind: 'lattice';
  readonly name: Name;
  readonly parameters: readonly [SurfaceColumn, SurfaceColumn];
  readonly merge: Expression;
  readonly span: Span;
}

export interface RoleItem {
  readonly kind: 'role';
  readonly name: Name;
  readonly external: boolean;
  readonly size: Expression | null;
  readonly of: Name | null;
  readonly parts: Expression | null;
  /** The name after `groups`. */
  readonly groups: Name | null;
  readonly sequential: boolean;
  /** The name after `replicated by`. */
  readonly log: Name | null;
  readonly statements: readonly Statement[];
  /** The span of `role .. {`, or of the whole declaration if it has no block. */
  readonly header: Span;
  readonly span: Span;
}

/** `log name<T> { .. }`. Its declarations have a namespace of their own. */
export interface LogItem {
  readonly kind: 'log';
  readonly name: Name;
  /** The type parameter. */
  readonly payload: Name;
  readonly items: readonly Item[];
  readonly header: Span;
  readonly span: Span;
}

/** `replicate all by LOG tolerating F`, which is also what `--log` and `--tolerate` add. */
export interface ReplicateItem {
  readonly kind: 'replicate';
  /** The name of a log, or the path of a file that declares one. */
  readonly log: (Name & { readonly isPath: boolean }) | null;
  readonly tolerated: number | null;
  readonly span: Span;
}

export type FlagName = 'reliable' | 'lossy' | 'duplicating' | 'ordered' | 'bag' | 'stale' | 'once';

export interface ChannelItem {
  readonly kind: 'channel';
  readonly name: Name;
  readonly columns: readonly SurfaceColumn[];
  readonly from: Name;
  readonly to: Name;
  readonly flags: readonly { readonly name: FlagName; readonly span: Span }[];
  readonly dependencies: readonly SurfaceDependency[];
  /** The expressions of `by (..)`, or empty if there is none. */
  readonly route: readonly Expression[];
  readonly group: Expression | undefined;
  readonly method?: Method;
  readonly span: Span;
}

export interface InvariantItem {
  readonly kind: 'invariant' | 'lemma';
  readonly name: Name;
  readonly scope: 'ever' | 'now' | 'eventually';
  readonly body: readonly Literal[];
  readonly conclusion: readonly Literal[];
  /** The `where n = count<a>: ..` part of a lemma. */
  readonly counted?: Counted;
  /** A lemma that starts with `assume`. */
  readonly isAssumed?: true;
  /** The names after `by`. */
  readonly uses?: readonly Name[];
  /** The heading of a lemma that starts with `ghost`. */
  readonly ghost?: { readonly role: Name; readonly columns: readonly SurfaceColumn[] };
  readonly span: Span;
}

export interface SurfaceOperation {
  readonly kind: 'read' | 'write';
  readonly call: Atom;
  readonly reply: Atom;
  readonly key: Name;
  readonly value: Name;
  readonly span: Span;
}

export interface HistoryItem {
  readonly kind: 'history';
  readonly name: Name;
  readonly operations: readonly SurfaceOperation[];
  readonly header: Span;
  readonly span: Span;
}

export type WorkloadEntry =
  | {
      readonly kind: 'issue';
      readonly send: Atom;
      readonly to: Name;
      readonly toAny: boolean;
      readonly until: Atom;
      /** Null if omitted, which means 1. */
      readonly weight: number | null;
      readonly span: Span;
    }
  | {
      readonly kind: 'keys' | 'clients' | 'retry';
      readonly value: number;
      /** The exponent after `keys N zipf`. */
      readonly zipf?: number;
      readonly span: Span;
    };

export interface WorkloadItem {
  readonly kind: 'workload';
  readonly entries: readonly WorkloadEntry[];
  readonly header: Span;
  readonly span: Span;
}

/** A top-level declaration. */
export type Item =
  | ImportItem
  | ParameterItem
  | TypeItem
  | FunctionItem
  | LatticeItem
  | RoleItem
  | LogItem
  | ReplicateItem
  | ChannelItem
  | InvariantItem
  | HistoryItem
  | WorkloadItem;

export interface RelationStatement {
  readonly kind: 'relation';
  readonly name: Name;
  readonly durable: boolean;
  /** `port name(..)`: a relation that a log shares with the replica. */
  readonly isPort?: true;
  readonly columns: readonly SurfaceColumn[];
  readonly dependencies: readonly SurfaceDependency[];
  readonly span: Span;
}

export interface StaticFact {
  readonly args: readonly Expression[];
  readonly span: Span;
}

export interface StaticStatement {
  readonly kind: 'static';
  readonly name: Name;
  readonly columns: readonly SurfaceColumn[];
  readonly dependencies: readonly SurfaceDependency[];
  readonly facts: readonly StaticFact[];
  readonly header: Span;
  readonly span: Span;
}

export interface TimerStatement {
  readonly kind: 'timer';
  readonly name: Name;
  readonly period: Expression;
  readonly span: Span;
}

export interface InitStatement {
  readonly kind: 'init';
  readonly name: Name;
  readonly args: readonly Expression[];
  readonly span: Span;
}

export interface PersistStatement {
  readonly kind: 'persist';
  readonly name: Name;
  /** Null for a plain `persist r`, whose `until` is empty. */
  readonly args: readonly Expression[] | null;
  readonly until: readonly Literal[];
  readonly span: Span;
}

export interface ClauseStatement {
  readonly kind: 'clause';
  readonly operator: ClauseKind;
  readonly head: Head;
  readonly body: readonly Literal[];
  readonly span: Span;
}

/** A declaration or clause inside the block of a role. */
export type Statement =
  | RelationStatement
  | StaticStatement
  | TimerStatement
  | InitStatement
  | PersistStatement
  | ClauseStatement;

/**
 * The span of every expression, atom, literal and head that the parser created, by object identity.
 */
export type NodeSpans = ReadonlyMap<object, Span>;

export interface Ast {
  readonly items: readonly Item[];
  readonly spans: NodeSpans;
  readonly comments: readonly Comment[];
  /** Names whose declarations failed to parse. Their uses are not reported as unknown. */
  readonly unparsedNames: ReadonlySet<string>;
  readonly diagnostics: readonly Diagnostic[];
}
