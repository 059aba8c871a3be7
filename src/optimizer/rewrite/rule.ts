/**
 * The interface between the rewrite engine and the rules. There are three kinds of rule:
 *
 * - An *equation* merges equal terms in the e-graph: clause bodies, or spellings of a whole role.
 * - A *refinement* adds an implementation to the plans of a component. The implementation is never
 *   merged with the component (docs/explanations/scaling.md#equations-and-refinements).
 * - A *pass* rewrites the whole program. Each set of passes is a branch of the search.
 */

import type { ClassId } from '../../egraph/ids.ts';
import type { Rule as EGraphRule } from '../../egraph/rule.ts';
import type { Term } from '../../egraph/term.ts';
import type { Clause } from '../../language/ir/clause.ts';
import type { Channel, Program, Relation } from '../../language/ir/program.ts';
import type { Argument, ProtocolWitness } from '../../proof/certify/witness.ts';
import type { ConditionResult } from '../../proof/prove/condition-result.ts';
import type { ComponentView } from './component-view.ts';
import type { Forward, Payload, Policy } from './language.ts';
import type { ProgramFacts } from './program-facts.ts';

/** A clause to be added to the e-graph: either an existing e-class or a new term. */
export type DraftClause =
  | { readonly kind: 'known'; readonly id: ClassId; readonly clause: Clause }
  | { readonly kind: 'new'; readonly term: Term<Payload>; readonly clause: Clause };

/** A component that refinements are applied to, with the services that the engine offers them. */
export interface Site {
  /** The whole program after the passes, before any cut. */
  readonly base: Program;
  readonly view: ComponentView;
  readonly clauses: readonly (DraftClause & { readonly kind: 'known' })[];
  /**
   * Messages or facts per command for a clause on the busiest member. A clause that never fired has 0,
   * and no cost that a cut could move.
   */
  readonly rate: (clauseId: string) => number;
  /** The places where the clause's body can be cut, according to the e-graph (`tail.ts`). */
  readonly tails: (clause: DraftClause & { readonly kind: 'known' }) => readonly Tail[];
  /** Returns a forward for the requested bindings. Equal requests get the same forward. */
  readonly forwardOf: (request: ForwardRequest) => Forward;
  /** Returns the name of a relation in which the moved component can persist a forward's facts. */
  readonly keptOf: (forward: Forward) => string;
  /** Registers the other relations, channels and clauses that a cut needs. Memoized by `key`. */
  readonly construct: <T extends Construction>(key: string, make: (fresh: Fresh) => T) => T;
  readonly draft: (clause: Clause) => DraftClause;
  /** Records in the search report that the named limit excluded some candidates. */
  readonly cutOff: (bound: string) => void;
}

/** Returns an unused name that resembles the hint. */
export type Fresh = (hint: string) => string;

/** The declarations and clauses that a cut adds to the program. */
export interface Construction {
  readonly relations: readonly Relation[];
  readonly channels: readonly Channel[];
  /** Parameters for the number of processes that read a forward (`Forward.counts`). */
  readonly parameters?: readonly string[];
  /** New clauses of both components, whose rates are measured in a run of the uncut program. */
  readonly measured: readonly Clause[];
}

export interface ForwardRequest {
  /** The body whose bindings are sent. */
  readonly body: Term<Payload>;
  readonly columns: readonly string[];
  readonly relays: string | null;
  /** The preferred name. A number is appended if it is taken. */
  readonly hint: string;
  /** The role being cut. The forward connects two processes of one of its members. */
  readonly role: string;
}

/**
 * A cut through a clause. `below` stays, and `rest` moves. `rest` is the clause with `below`
 * replaced by a scan of a forward that has the given columns.
 */
export interface Tail {
  readonly below: Term<Payload>;
  readonly columns: readonly string[];
  readonly rest: (forward: Forward) => Term<Payload>;
  /** Operators between the cut and the head, outermost first. */
  readonly moved: readonly string[];
}

/** A candidate rewrite of a site: a cut into two components, or a partitioning. */
export type Proposal =
  | {
      readonly kind: 'decouple';
      readonly stay: readonly DraftClause[];
      readonly move: readonly DraftClause[];
      /** Channels that the staying component relays to the moved one. */
      readonly relayed: readonly string[];
      readonly forwards: readonly Forward[];
      /**
       * A partitioning policy for the moved component. Without one, other rules may find a policy.
       */
      readonly partitioning?: Policy;
      /** The names of a generated protocol, which are the witness of the cut. */
      readonly protocol?: ProtocolWitness;
      readonly summary: string;
    }
  | { readonly kind: 'partition'; readonly policy: Policy; readonly summary: string };

/** A proposal together with the context that side conditions inspect. */
export interface Match {
  /** The whole program after the passes, even if the site results from earlier cuts. */
  readonly base: Program;
  readonly site: ComponentView;
  readonly proposal: Proposal;
  /** The staying and the moved component. For a partitioning, both are the site. */
  readonly stay: ComponentView;
  readonly move: ComponentView;
}

/**
 * A side condition of a refinement. It keeps wrong plans out of the search and gives the reason for
 * a rejection. It is not a proof: the certificate checker proves the steps of the chosen plan.
 */
export interface Condition {
  readonly name: string;
  /**
   * True if the condition also rejects correct matches, and the rule's clauses are well-formed
   * without it. The certificate checker then has the last word on a match that the best plan needs.
   */
  readonly isConservative?: true;
  readonly holds: (match: Match) => ConditionResult;
}

/** A small program that shows a rule at work on one role. */
export interface Example {
  /** Source text in the .ir language. */
  readonly program: string;
  readonly role: string;
}

/** The examples of a rule. The tests run them. */
export interface Examples {
  /** Programs in which the rule applies to the role. */
  readonly fires: readonly Example[];
  /** Programs in which the rule matches the role but the named condition rejects the match. */
  readonly rejects: readonly (Example & { readonly condition: string })[];
}

/** A rule that decouples or partitions a component. */
export interface RefinementRule {
  readonly kind: 'refinement';
  readonly name: string;
  /** Entries of rules/citations.md. */
  readonly cites: readonly number[];
  /**
   * Why the side conditions imply that the plan refines the component. It documents the rule, and
   * no certificate relies on it.
   */
  readonly theorem: string;
  /**
   * True if every process of the result takes batches that the original could take, so that the
   * rule may rewrite a sequential role (docs/explanations/arguments.md#sequential-roles).
   */
  readonly keepsBatches?: true;
  /** True if its cut only hides the moved component from clients, so that `--route-clients` saves it. */
  readonly hidesFromClients?: true;
  /** Set on the plainest rule with this kind of proposal. The advice explains obstacles in its name. */
  readonly standsFor?: Proposal['kind'];
  /** Set if the rule is for one idiom. The advice says that it could not show this, and why. */
  readonly seesThrough?: string;
  /** Proposes candidates. It must be pure and yield finitely many, in a deterministic order. */
  readonly choose: (site: Site) => Iterable<Proposal>;
  readonly where: readonly Condition[];
  /** Tells the certificate checker why the match is a refinement. The checker does not trust it. */
  readonly witness: (match: Match) => Argument;
  readonly examples: Examples;
}

/** Other clauses for a whole role, with the same behaviour. */
export interface Respelling {
  readonly clauses: readonly Clause[];
  /** Tells the certificate checker why the behaviour is the same. */
  readonly argument: Argument;
  readonly summary: string;
}

/** A law that merges e-classes. */
export interface EquationRule {
  readonly kind: 'equation';
  readonly name: string;
  readonly cites: readonly number[];
  /** The algebraic law, in prose. */
  readonly law: string;
  /** Rewrites of clause bodies, which hold whatever facts the relations contain. */
  readonly rewrites: readonly EGraphRule<Payload>[];
  /**
   * Proposes other spellings of an uncut role, best first. The first one that the certificate
   * checker proves joins the role's e-class. Repeated application must terminate.
   */
  readonly respell?: (site: Site) => Iterable<Respelling>;
  /**
   * Equations have no named conditions, so each `condition` describes the required shape in words.
   */
  readonly examples: Examples;
}

/** A candidate rewrite of the whole program. */
export interface PassProposal<Change> {
  /** The role whose clauses change. For a change to a channel, this is the sending role. */
  readonly at: string;
  /** What changed, in the form that the pass's own conditions need. The engine never reads it. */
  readonly change: Change;
  readonly after: Program;
  readonly summary: string;
}

/** A pass proposal together with the context that side conditions inspect. */
export interface PassMatch<Change = unknown> {
  readonly before: Program;
  readonly after: Program;
  readonly change: Change;
  readonly facts: ProgramFacts;
}

/**
 * A side condition of a pass. `Change` names only the fields that the condition reads, so passes
 * with different change types can share it.
 */
export interface PassCondition<Change> {
  readonly name: string;
  readonly holds: (match: PassMatch<Change>) => ConditionResult;
}

/**
 * A whole-program pass, as its author defines it. A pass can change both ends of a channel at once.
 * `Change` is the pass's own description of one rewrite. The certificate checker is its side condition,
 * and `where` only spares the checker some matches.
 */
export interface PassDefinition<Change> {
  readonly name: string;
  readonly cites: readonly number[];
  /** Its word in the shape of a plan, as in `replicas+partitions`. Absent if users see no difference. */
  readonly label?: string;
  /** True if the result depends on `facts.replicas`. The search then runs for several numbers. */
  readonly replicates?: true;
  /** True if every role takes the same batches as before, so that the pass may change a sequential one. */
  readonly keepsBatches?: true;
  /** As for a refinement. */
  readonly seesThrough?: string;
  readonly theorem: string;
  /**
   * Proposes candidates. It must be pure and yield finitely many, in a deterministic order.
   * Applying the pass repeatedly must reach a program for which it proposes nothing.
   */
  readonly choose: (program: Program, facts?: ProgramFacts) => Iterable<PassProposal<Change>>;
  readonly where: readonly PassCondition<Change>[];
  /** Tells the certificate checker why the match is a refinement. The checker does not trust it. */
  readonly witness: (match: PassMatch<Change>) => Argument;
  readonly examples: Examples;
}

/**
 * A pass with its change type erased, as the engine holds it. `holds` and `witness` are declared as
 * methods because TypeScript compares method parameters bivariantly. The erasure is safe as long as
 * they receive only changes from the same pass's `choose`.
 */
export interface PassRule extends Omit<PassDefinition<unknown>, 'where' | 'witness'> {
  readonly kind: 'program';
  witness(match: PassMatch): Argument;
  readonly where: readonly {
    readonly name: string;
    holds(match: PassMatch): ConditionResult;
  }[];
}

/** The fields that refinements and passes share: side conditions on a match `M`. */
export interface ConditionalRule<M> {
  readonly name: string;
  readonly where: readonly {
    readonly name: string;
    readonly isConservative?: true;
    readonly holds: (match: M) => ConditionResult;
  }[];
}

export type Rule = RefinementRule | EquationRule | PassRule;

export function refinement(rule: Omit<RefinementRule, 'kind'>): RefinementRule {
  return { kind: 'refinement', ...rule };
}

export function equation(rule: Omit<EquationRule, 'kind'>): EquationRule {
  return { kind: 'equation', ...rule };
}

/** Defines a pass, checking that its conditions accept the changes that it proposes. */
export function passRule<Change>(rule: PassDefinition<Change>): PassRule {
  return { kind: 'program', ...rule };
}

/** Returns a function that drafts a clause, reusing its e-class if the site already has it. */
export function drafterFor(site: Site): (clause: Clause) => DraftClause {
  const known = new Map(site.clauses.map((each) => [each.clause, each]));
  return (clause) => known.get(clause) ?? site.draft(clause);
}

/** Checks whether a rule makes replicas whose reads may be stale. */
export function replicates(rule: Rule): boolean {
  return rule.kind === 'program' && rule.replicates === true;
}
