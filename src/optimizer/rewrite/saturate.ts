/**
 * Equality saturation (Tate et al., POPL 2009), extended with refinements.
 *
 * Each iteration runs the equations to a fixed point and then offers every new component to the
 * refinement rules. The side conditions of their proposals are decided in one batch, and each
 * accepted match adds a plan to its component.
 */

import { defined } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import {
  type RejectedRewrite,
  rejectionKey,
  type SearchReport,
  type StopReason,
} from '../../base/search-record.ts';
import { yieldToEventLoop } from '../../base/time-slice.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import { Saturation } from '../../egraph/saturate.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import {
  type CheckedDependency,
  checkDeclaredDependencies,
} from '../../proof/prove/declared-dependencies.ts';
import type { Solver } from '../../proof/smt/solver.ts';
import { boundVariablesIn } from './bound-variables.ts';
import type { ComponentView } from './component-view.ts';
import {
  type Candidate,
  type Decided,
  decide,
  type Outcome,
  type Rejection,
  regroupsInputs,
} from './decide.ts';
import { type Normalized, normalize, rateAfter } from './normalize.ts';
import type { ProgramFacts } from './program-facts.ts';
import type {
  DraftClause,
  EquationRule,
  Match,
  Proposal,
  RefinementRule,
  Rule,
  Site,
  Tail,
} from './rule.ts';
import { SearchSpace, type SharedEGraph } from './space.ts';
import { addSpellings, type Certifies, type RespellingStep } from './spellings.ts';
import { functionalTails } from './tail.ts';

/** Limits on the search. They count work and not time, so results are reproducible. */
export interface SearchLimits {
  /** Designs of the replicated roles. Each is profiled, which takes seconds. */
  readonly designsMax: number;
  readonly iterationsMax: number;
  /** E-nodes that one branch of the search adds. */
  readonly nodesMax: number;
  readonly matchesMax: number;
  /** Components that are offered to the refinements. */
  readonly componentsMax: number;
  /** Proposals per rule and component. */
  readonly proposalsMax: number;
  /** Clauses of the component, summed over all proposals. */
  readonly workMax: number;
  /** Clauses in one component. Larger components are not offered to the refinements. */
  readonly clausesMax: number;
  /** Clauses of the whole program, summed over all proposals. Conditions may inspect every role. */
  readonly programWorkMax: number;
}

export const searchLimits: SearchLimits = {
  designsMax: 16,
  iterationsMax: 40,
  nodesMax: 100_000,
  matchesMax: 1_000_000,
  componentsMax: 400,
  proposalsMax: 48,
  workMax: 60_000,
  clausesMax: 2_000,
  programWorkMax: 1_000_000,
};

export interface SaturateOptions {
  /** By default the search has an e-graph of its own. */
  readonly within?: SharedEGraph;
  readonly rules: readonly Rule[];
  readonly solver: Solver;
  readonly limits: SearchLimits;
  /** Messages or facts per command, by role and clause. Rules use it to rank their proposals. */
  readonly rate: (role: string, clauseId: string) => number;
  /** Measurements for the passes. The default is `NO_FACTS`. */
  readonly facts?: ProgramFacts;
  /**
   * The certificate checker. Without it, roles are searched only as they are written, and a
   * conservative condition rejects a match like any other.
   */
  readonly certifies?: Certifies;
  /** Lets refinements redirect the channels that clients send. */
  readonly routeClients?: boolean;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: Progress) => void;
}

export interface Progress {
  readonly iteration: number;
  readonly enodes: number;
  readonly components: number;
}

/** An accepted refinement that became a plan e-node. */
export interface Application {
  readonly rule: RefinementRule;
  readonly match: Match;
  /** What the side conditions assume of external functions. */
  readonly assumed: readonly string[];
  /** The e-node of the component that was matched. */
  readonly component: NodeId;
  /** The conservative condition that the match fails, if any. It is also listed as declined. */
  readonly doubt: RejectedRewrite | null;
  /** Other e-nodes of the same match. A cut that also partitions its moved component has two. */
  readonly siblings: readonly NodeId[];
}

/** The result of the search, ready for extraction. */
export interface Saturated {
  readonly space: SearchSpace;
  /** The result of the passes. Its program is the base of `space`. */
  readonly normalized: Normalized;
  /** The proof status of each functional dependency that the program declares. */
  readonly dependencies: readonly CheckedDependency[];
  /** The e-class of plans for each role that has clauses. */
  readonly roots: ReadonlyMap<string, ClassId>;
  readonly applications: ReadonlyMap<NodeId, Application>;
  /** The equations that lead to each other spelling of a role, by the e-node of its component. */
  readonly spellings: ReadonlyMap<NodeId, readonly RespellingStep[]>;
  readonly declined: readonly RejectedRewrite[];
  readonly report: Omit<SearchReport, 'optimal' | 'elapsedMs'>;
}

/**
 * Runs the passes, tries to prove the declared dependencies, and saturates the e-graph. After a
 * limit or an interrupt, the result holds the plans found so far and `report.stop` gives the
 * reason.
 */
export async function saturate(program: Program, options: SaturateOptions): Promise<Saturated> {
  const { solver, facts, signal } = options;
  const rules = options.rules.filter((rule) => rule.kind === 'program');
  const normalized = await normalize(program, {
    rules,
    solver,
    ...(facts === undefined ? {} : { facts }),
    ...(signal === undefined ? {} : { signal }),
  });
  return saturateNormalized(normalized, options);
}

/** Like `saturate`, after the passes. */
export async function saturateNormalized(
  normalized: Normalized,
  options: SaturateOptions,
): Promise<Saturated> {
  const { solver, signal } = options;
  const refines = options.rules.some((rule) => rule.kind === 'refinement');
  const dependencies = refines
    ? await checkDeclaredDependencies(normalized.program, solver, signal)
    : [];
  const search = new Search({ normalized, dependencies }, options);
  return search.run();
}

type Start = Pick<Saturated, 'normalized' | 'dependencies'>;

class Search {
  readonly #start: Start;
  readonly #space: SearchSpace;
  readonly #options: SaturateOptions;
  readonly #equations: readonly EquationRule[];
  readonly #refinements: readonly RefinementRule[];
  readonly #applications = new Map<NodeId, Application>();
  readonly #declined = new Map<string, RejectedRewrite>();
  readonly #spellings = new Map<NodeId, readonly RespellingStep[]>();
  readonly #expanded = new Set<NodeId>();
  readonly #seenMatches = new Set<string>();
  readonly #applied = new Map<string, number>();
  readonly #cutOff = new Map<string, number>();
  readonly #sites = new Map<Match['site']['component'], NodeId>();
  /** Tails by clause, cached for one iteration. Components share most of their clauses. */
  readonly #tails = new Map<ClassId, readonly Tail[]>();
  readonly #programSize: number;
  readonly #nodesMax: number;
  readonly #rate: SaturateOptions['rate'];
  #iterations = 0;
  #work = 0;
  #programWork = 0;

  constructor(start: Start, options: SaturateOptions) {
    const { normalized } = start;
    this.#start = start;
    this.#space = new SearchSpace(normalized.program, options.routeClients, options.within);
    this.#nodesMax = this.#space.egraph.nodeCount + options.limits.nodesMax;
    this.#programSize = normalized.program.roles.flatMap((role) => role.clauses).length;
    this.#rate = rateAfter(normalized, options);
    for (const { rule } of normalized.steps) this.#count(rule.name, 1);
    if (normalized.cutOff > 0) this.#cutOff.set('steps of the whole program', normalized.cutOff);
    this.#options = options;
    this.#equations = options.rules.filter((rule) => rule.kind === 'equation');
    this.#refinements = options.rules.filter((rule) => rule.kind === 'refinement');
    boundVariablesIn(this.#space.egraph);
  }

  async run(): Promise<Saturated> {
    const owners = this.#space.base.roles.filter((role) => role.clauses.length > 0);
    const roots = new Map<string, ClassId>();
    for (const { name } of owners) roots.set(name, await this.#addRole(name));
    const stop = await this.#loop();
    const { egraph } = this.#space;
    return {
      space: this.#space,
      ...this.#start,
      roots: new Map([...roots].map(([role, plan]) => [role, egraph.find(plan)])),
      applications: this.#applications,
      spellings: this.#spellings,
      declined: [...this.#start.normalized.declined, ...this.#declined.values()],
      report: {
        enodes: egraph.nodeCount,
        eclasses: egraph.classCount,
        iterations: this.#iterations,
        stop,
        rules: Object.fromEntries(this.#applied),
        cutOff: Object.fromEntries(this.#cutOff),
      },
    };
  }

  /** Adds a role in all its spellings, and returns the e-class of its plans. */
  async #addRole(role: string): Promise<ClassId> {
    const written = this.#space.addRole(role);
    const plans = this.#space.planOf(written);
    const { certifies, limits } = this.#options;
    const isTooLarge = this.#space.egraph.childrenOf(written).length > limits.clausesMax;
    if (certifies === undefined || isTooLarge || this.#isAborted()) return plans;
    const siteOf = (node: NodeId): Site => this.#siteOf(node);
    const options = { equations: this.#equations, certifies, siteOf };
    for (const [node, steps] of await addSpellings(this.#space, written, options)) {
      this.#spellings.set(node, steps);
      // The earlier steps lead to other spellings, and are counted there.
      const last = steps.at(-1);
      if (last !== undefined) this.#count(last.rule, 1);
    }
    return plans;
  }

  async #loop(): Promise<StopReason> {
    const { limits, signal } = this.#options;
    for (;;) {
      if (this.#isAborted()) return 'interrupted';
      if (this.#iterations >= limits.iterationsMax) return 'iterations';
      // A program that exceeds the limit by itself is left uncut.
      if (this.#space.egraph.nodeCount > this.#nodesMax) return 'nodes';
      const stop = await this.#equate();
      if (stop !== 'saturated') return stop;
      this.#iterations += 1;
      const isLenient = this.#options.certifies !== undefined;
      const decided = await decide(this.#propose(), this.#options.solver, signal, isLenient);
      if (decided.length === 0 && !this.#isAborted()) {
        return this.#cutOff.size === 0 ? 'saturated' : 'matches';
      }
      for (const each of decided) this.#record(each);
      this.#space.egraph.rebuild();
      this.#reportProgress();
    }
  }

  /** Runs the equations until they saturate or reach a limit. */
  async #equate(): Promise<StopReason> {
    const { limits, signal } = this.#options;
    const saturation = new Saturation(
      this.#space.egraph,
      this.#equations.flatMap((rule) => rule.rewrites),
      {
        iterationsMax: limits.iterationsMax,
        nodesMax: this.#nodesMax,
        matchesMax: limits.matchesMax,
        isInterrupted: () => signal?.aborted === true,
      },
    );
    for (;;) {
      await yieldToEventLoop();
      const stop = saturation.step();
      const last = saturation.iterations.at(-1);
      for (const [rule, count] of last?.applied ?? []) this.#count(ruleNameOf(rule), count);
      if (stop !== undefined) return stop.kind;
    }
  }

  async *#propose(): AsyncGenerator<Candidate<RefinementRule, Match>, void> {
    this.#tails.clear();
    for (const node of this.#space.components()) {
      if (this.#expanded.has(node)) continue;
      if (this.#expanded.size >= this.#options.limits.componentsMax) {
        this.#countCutOff('components');
        continue;
      }
      if (this.#isAborted()) break;
      this.#expanded.add(node);
      if (this.#space.egraph.childrenOf(node).length > this.#options.limits.clausesMax) {
        this.#countCutOff('parts of too many clauses');
        continue;
      }
      const site = this.#siteOf(node);
      for (const rule of this.#refinements) {
        await yieldToEventLoop();
        if (!this.#isAborted()) yield* this.#proposalsOf(rule, site, node);
      }
    }
  }

  #proposalsOf(
    rule: RefinementRule,
    site: Site,
    component: ClassId,
  ): readonly Candidate<RefinementRule, Match>[] {
    const found: Candidate<RefinementRule, Match>[] = [];
    for (const proposal of rule.choose(site)) {
      if (found.length >= this.#options.limits.proposalsMax) {
        this.#countCutOff(`proposals of ${rule.name}`);
        break;
      }
      const { workMax, programWorkMax } = this.#options.limits;
      if (this.#work >= workMax || this.#programWork >= programWorkMax) {
        this.#countCutOff('clauses looked at');
        break;
      }
      this.#work += site.clauses.length;
      this.#programWork += this.#programSize;
      const key = matchKey(rule.name, component, proposal);
      if (this.#seenMatches.has(key)) continue;
      this.#seenMatches.add(key);
      const candidate = { rule, match: matchOf(this.#space, site.view, proposal) };
      const outcome = rejectionByRole(rule, proposal, site.view.role);
      if (outcome === null) found.push(candidate);
      else this.#record({ ...candidate, outcome });
    }
    return found;
  }

  #siteOf(node: NodeId): Site {
    const space = this.#space;
    const view = space.viewOf(node);
    this.#sites.set(view.component, node);
    const clauses = space.egraph
      .childrenOf(node)
      .map((id) => ({ kind: 'known', id, clause: space.clauseOf(id) }) as const);
    const sent = new Set(clauses.map(({ clause }) => clause.head.relation));
    return {
      base: space.base,
      view,
      clauses,
      rate: (id) => this.#rate(view.component.role, id),
      tails: (clause) => this.#tailsOf(clause.id, view.component.role),
      forwardOf: (request) => space.forwardOf(request, sent),
      keptOf: (forward) => space.keptOf(forward),
      construct: (key, make) => space.construct(view.component.role, key, make),
      draft: (clause) => space.draft(clause),
      cutOff: (bound) => this.#countCutOff(bound),
    };
  }

  #tailsOf(clause: ClassId, role: string): readonly Tail[] {
    const tails = this.#tails.get(clause) ?? functionalTails(this.#space, clause, role);
    this.#tails.set(clause, tails);
    return tails;
  }

  /** Returns the record of a rejection. Matches that fail in the same way share one. */
  #decline(rule: string, { site }: Match, rejection: Rejection): RejectedRewrite {
    const { kind: _, ...refusal } = rejection;
    const found = { rule, at: site.component.role, ...refusal };
    const key = rejectionKey(found);
    const record = this.#declined.get(key) ?? found;
    this.#declined.set(key, record);
    return record;
  }

  #record({ rule, match, outcome }: Decided<RefinementRule, Match>): void {
    if (outcome.kind === 'declined') {
      this.#decline(rule.name, match, outcome);
      return;
    }
    const { egraph } = this.#space;
    const component = this.#componentOf(match);
    const plan = this.#space.planOf(component);
    const node = this.#addPlan(rule, match);
    const isNew = !this.#applications.has(node);
    // Two components must never share a plan e-node, because congruence would merge their plans
    // (docs/explanations/scaling.md#equations-and-refinements).
    if (!isNew && !egraph.same(node, plan)) {
      this.#countCutOff('implementations of two specifications');
      return;
    }
    const application = {
      rule,
      match,
      assumed: outcome.assumed,
      component,
      doubt: outcome.doubt === null ? null : this.#decline(rule.name, match, outcome.doubt),
    };
    // Several matches may propose one cut, each with another partitioning of the moved component.
    const siblings = this.#addPartitioning(node, rule.name, match);
    if (isNew) {
      egraph.union(plan, node);
      this.#applications.set(node, { ...application, siblings });
      this.#count(rule.name, 1);
    }
    for (const each of siblings.filter((sibling) => !this.#applications.has(sibling))) {
      this.#applications.set(each, { ...application, siblings: [node] });
    }
  }

  #componentOf({ site }: Match): NodeId {
    return defined(this.#sites.get(site.component), 'every match belongs to a site of this search');
  }

  #addPlan(rule: RefinementRule, match: Match): NodeId {
    const { site, proposal } = match;
    const space = this.#space;
    if (proposal.kind === 'partition') {
      const component = this.#componentOf(match);
      const { policy } = proposal;
      const spelling = this.#spellings.has(component) ? { spelling: component } : {};
      return space.egraph.add(rule.name, [component], { rule: rule.name, policy, ...spelling });
    }
    const { role, relayed, observed } = site.component;
    const stay = space.addComponent(
      { role, relayed, observed },
      proposal.stay.map((each) => space.addDraft(each)),
    );
    const move = space.addComponent(
      { role, relayed: [...relayed, ...proposal.relayed], observed },
      proposal.move.map((each) => space.addDraft(each)),
    );
    const plan = space.planOf(move);
    return space.egraph.add(rule.name, [space.planOf(stay), plan], {
      rule: rule.name,
      forwards: proposal.forwards,
    });
  }

  /** Adds the partitioning that a cut proposes for its moved component, if any. */
  #addPartitioning(cut: NodeId, rule: string, { proposal }: Match): readonly NodeId[] {
    if (proposal.kind !== 'decouple' || proposal.partitioning === undefined) return [];
    const { egraph } = this.#space;
    const plan = defined(egraph.childrenOf(cut)[1], 'a cut has a moved plan');
    const moved = this.#space.planNodes(plan).find((each) => each.kind === 'alone');
    const { component } = defined(moved, 'every plan class has its component on one process');
    const node = egraph.add(rule, [component], { rule, policy: proposal.partitioning });
    egraph.union(plan, node);
    return [node];
  }

  #isAborted(): boolean {
    return this.#options.signal?.aborted === true;
  }

  #count(rule: string, times: number): void {
    this.#applied.set(rule, (this.#applied.get(rule) ?? 0) + times);
  }

  #countCutOff(bound: string): void {
    this.#cutOff.set(bound, (this.#cutOff.get(bound) ?? 0) + 1);
  }

  #reportProgress(): void {
    const { egraph } = this.#space;
    this.#options.onProgress?.({
      iteration: this.#iterations,
      enodes: egraph.nodeCount,
      components: this.#expanded.size,
    });
  }
}

/** Maps a rewrite such as `normalize/join-rigid-last/filter` to the name of its rule. */
function ruleNameOf(rewrite: string): string {
  return rewrite.split('/').slice(0, 2).join('/');
}

/** Builds the views of the staying and the moved component for a proposal. */
function matchOf(space: SearchSpace, site: ComponentView, proposal: Proposal): Match {
  const { base } = space;
  if (proposal.kind === 'partition') {
    return { base, site, proposal, stay: site, move: site };
  }
  const view = (clauses: readonly DraftClause[], relayed: readonly string[]): ComponentView => {
    const { role, observed } = site.component;
    return space.viewOfDraft({
      role,
      observed,
      relayed,
      clauses: clauses.map((each) => each.clause),
    });
  };
  const { relayed } = site.component;
  return {
    base,
    site,
    proposal,
    stay: view(proposal.stay, relayed),
    move: view(proposal.move, [...relayed, ...proposal.relayed]),
  };
}

/**
 * Identifies a match within one search, by the e-classes of old clauses and the text of new ones.
 */
function matchKey(rule: string, site: ClassId, proposal: Proposal): string {
  if (proposal.kind === 'partition') return canonicalJson([rule, site, proposal.policy]);
  const keys = (clauses: readonly DraftClause[]): readonly unknown[] =>
    clauses.map((each) => (each.kind === 'known' ? each.id : each.clause));
  return canonicalJson([
    rule,
    site,
    keys(proposal.stay),
    keys(proposal.move),
    proposal.relayed,
    ...(proposal.partitioning === undefined ? [] : [proposal.partitioning]),
  ]);
}

/** Returns the rejection that follows from the role's declaration alone, or null. */
function rejectionByRole(rule: RefinementRule, proposal: Proposal, role: Role): Outcome | null {
  if (role.sequential && !rule.keepsBatches) return regroupsInputs(role.name);
  if (role.parts !== null && proposal.kind !== 'partition') return alreadyPartitioned(role.name);
  return null;
}

/**
 * Rejects a cut of a partitioned role. The moved component would be one process, and would combine
 * facts that the partitions keep separate.
 */
function alreadyPartitioned(role: string): Outcome {
  const reason = `\`${role}\` is already partitioned`;
  return {
    kind: 'declined',
    condition: 'one-process',
    reason,
    verdict: 'not-applicable',
    counterexample: [],
  };
}
