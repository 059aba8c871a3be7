/**
 * The search space: the clauses, components and plans of all roles of a flat program, and the
 * declarations that rewrites introduced. `saturate.ts` fills it and extraction reads it.
 */

import { defined, invariant } from '../../base/assert.ts';
import { sortedBy } from '../../base/order.ts';
import { unusedName } from '../../base/unused-name.ts';
import { EGraph } from '../../egraph/egraph.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import type { Term } from '../../egraph/term.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { ME, variable } from '../../language/ir/expression.ts';
import { namesIn } from '../../language/ir/names.ts';
import type { Channel, Program, Relation, Role } from '../../language/ir/program.ts';
import { relationsIn, roleNamed } from '../../language/ir/schema.ts';
import { variableTypes } from '../../language/ir/typing.ts';
import {
  type ComponentView,
  type Introduced,
  type RoleComponent,
  viewComponent,
} from './component-view.ts';
import {
  type ComponentPayload,
  clauseTerm,
  type Forward,
  literalsOf,
  type PartitionPayload,
  type Payload,
  type Policy,
  payloadKey,
  staticNames,
  termClause,
} from './language.ts';
import { oldestNode, oldestTerm } from './oldest.ts';
import type { Construction, DraftClause, ForwardRequest, Fresh } from './rule.ts';

/** A forward and the clause that sends it, so that its load can be measured in the base program. */
export interface ForwardInfo {
  readonly forward: Forward;
  readonly role: string;
  readonly clause: Clause;
}

/**
 * The clauses that a cut adds to a role, so that their load can be measured in the base program.
 */
export interface ConstructionInfo {
  readonly role: string;
  readonly clauses: readonly Clause[];
  /** The relations and channels that the cut introduces. */
  readonly names: readonly string[];
}

/** One way to implement a component, as extraction sees it. */
export type PlanNode =
  | { readonly kind: 'alone'; readonly component: NodeId }
  | {
      readonly kind: 'partition';
      readonly node: NodeId;
      readonly rule: string;
      readonly policy: Policy;
      readonly component: NodeId;
    }
  | {
      readonly kind: 'decouple';
      readonly node: NodeId;
      readonly rule: string;
      readonly forwards: readonly Forward[];
      readonly stay: ClassId;
      readonly move: ClassId;
    };

/** An e-graph that has other spaces too, and the name that sets the components of this one apart. */
export interface SharedEGraph {
  readonly egraph: EGraph<Payload>;
  readonly branch: string;
}

export class SearchSpace {
  readonly base: Program;
  readonly egraph: EGraph<Payload>;
  readonly #branch: Pick<ComponentPayload, 'branch'>;
  readonly #channels = new Map<string, Channel>();
  readonly #relations = new Map<string, Relation>();
  readonly #parameters: string[] = [];
  readonly #forwards = new Map<string, ForwardInfo>();
  readonly #constructions = new Map<string, Construction>();
  readonly #built: ConstructionInfo[] = [];
  /** One object per clause, so that analyses can be memoized by identity. */
  readonly #clauses = new Map<NodeId, Clause>();
  /** The order in which this space has met the clauses. Their age depends on the other spaces. */
  readonly #ranks = new Map<NodeId, number>();
  readonly #taken: Set<string>;
  readonly #staticNames: ReadonlySet<string>;
  readonly #routeClients: boolean;

  constructor(base: Program, routeClients = false, within?: SharedEGraph) {
    this.egraph = within?.egraph ?? new EGraph<Payload>({ payloadKey });
    this.#branch = within === undefined ? {} : { branch: within.branch };
    this.#routeClients = routeClients;
    this.base = base;
    this.#staticNames = staticNames(base);
    this.#taken = new Set(namesIn(base));
  }

  get introduced(): Introduced {
    return {
      channels: this.#channels,
      relations: this.#relations,
      parameters: this.#parameters,
      routeClients: this.#routeClients,
    };
  }

  get forwards(): readonly ForwardInfo[] {
    return [...this.#forwards.values()];
  }

  /** Adds a role's clauses as one component, and returns its e-node. */
  addRole(role: string): NodeId {
    const owner = defined(roleNamed(this.base, role), 'roles are taken from the program');
    const clauses = owner.clauses.map((clause) =>
      this.egraph.addTerm(clauseTerm(clause, this.#staticNames)),
    );
    const observed = observedRelations(this.base, owner);
    return this.addComponent({ role, relayed: [], observed }, clauses);
  }

  /** Adds a component. Its clauses are a set, so they are deduplicated and sorted. */
  addComponent(payload: ComponentPayload, clauses: readonly ClassId[]): NodeId {
    const distinct = new Set(clauses.map((id) => this.egraph.find(id)));
    for (const node of Array.from(distinct, (id) => this.oldest(id))) {
      if (!this.#ranks.has(node)) this.#ranks.set(node, this.#ranks.size);
    }
    const classes = sortedBy(distinct, (id) => this.#ranks.get(this.oldest(id)) ?? 0);
    return this.egraph.add('component', classes, { ...payload, ...this.#branch });
  }

  components(): readonly NodeId[] {
    const branchOf = (node: NodeId) => (this.egraph.node(node).payload as ComponentPayload).branch;
    return this.egraph
      .nodesWith('component')
      .filter((node) => branchOf(node) === this.#branch.branch);
  }

  /** Returns the e-class of a component's plans, which always contains `alone(component)`. */
  planOf(component: ClassId): ClassId {
    return this.egraph.find(this.egraph.add('alone', [component]));
  }

  addDraft(draft: DraftClause): ClassId {
    return draft.kind === 'known' ? draft.id : this.egraph.addTerm(draft.term);
  }

  planNodes(plan: ClassId): readonly PlanNode[] {
    return this.egraph.nodesOf(plan).map((node) => this.#planNode(node));
  }

  /** Returns the oldest form of a clause's e-class, which is closest to the source. */
  clauseOf(id: ClassId): Clause {
    const oldest = this.oldest(id);
    const known = this.#clauses.get(oldest);
    if (known !== undefined) return known;
    const clause = termClause(this.termOf(id));
    this.#clauses.set(oldest, clause);
    return clause;
  }

  termOf(id: ClassId): Term<Payload> {
    return oldestTerm(this.egraph, id);
  }

  oldest(id: ClassId): NodeId {
    return oldestNode(this.egraph, id);
  }

  /** Returns one spelling of a component. */
  viewOf(component: NodeId): ComponentView {
    const { op, payload, children: clauses } = this.egraph.node(component);
    invariant(op === 'component', 'only components have views');
    return this.viewOfDraft({
      ...(payload as ComponentPayload),
      clauses: clauses.map((clause) => this.clauseOf(clause)),
    });
  }

  /** Returns the role of a component, without the cost of its view. */
  roleOf(component: NodeId): string {
    return (this.egraph.node(component).payload as ComponentPayload).role;
  }

  /** Returns the view of a component that need not be in the e-graph. */
  viewOfDraft(component: RoleComponent): ComponentView {
    return viewComponent(this.base, this.introduced, component);
  }

  /**
   * Returns the forward for the requested bindings. Equal requests get the same channel, unless its
   * name is in `taken`. A channel has only one reader, so a component that already sends these
   * bindings for an earlier cut needs a second channel.
   */
  forwardOf(request: ForwardRequest, taken: ReadonlySet<string> = new Set()): Forward {
    for (let copy = 0; ; copy += 1) {
      const forward = this.#forwardCopy(request, copy);
      if (!taken.has(forward.name)) return forward;
    }
  }

  #forwardCopy(request: ForwardRequest, copy: number): Forward {
    const { body, columns, relays, role } = request;
    const key = JSON.stringify([role, literalsOf(body), columns, relays, copy]);
    const known = this.#forwards.get(key);
    if (known !== undefined) return known.forward;
    let name = this.#freshName(request.hint);
    // `keptOf` derives a second name from this one.
    while (this.#taken.has(`${name}Kept`)) name = this.#freshName(request.hint);
    this.#taken.add(`${name}Kept`);
    const forward: Forward = { name, columns, relays };
    const clause: Clause = {
      id: name,
      kind: 'send',
      head: {
        relation: name,
        args: columns.map((column) => ({ kind: 'plain', value: variable(column) })),
        destination: ME,
      },
      body: literalsOf(body),
      written: 'clause',
    };
    this.#forwards.set(key, { forward, role, clause });
    this.#channels.set(name, this.#channelOf(forward, role, clause));
    return forward;
  }

  get constructions(): readonly ConstructionInfo[] {
    return this.#built;
  }

  /** Builds and registers the declarations of a cut under fresh names. Memoized by role and key. */
  construct<T extends Construction>(role: string, key: string, make: (fresh: Fresh) => T): T {
    const id = JSON.stringify([role, key]);
    // The cast is safe because each key belongs to one rule, with one type of construction.
    const known = this.#constructions.get(id) as T | undefined;
    if (known !== undefined) return known;
    const construction = make((hint) => this.#freshName(hint));
    this.#constructions.set(id, construction);
    for (const channel of construction.channels) this.#channels.set(channel.name, channel);
    for (const relation of construction.relations) this.#relations.set(relation.name, relation);
    this.#parameters.push(...(construction.parameters ?? []));
    const names = [...construction.relations, ...construction.channels].map(({ name }) => name);
    this.#built.push({ role, clauses: construction.measured, names });
    return construction;
  }

  /** Converts a new clause to a term, without adding it to the e-graph. */
  draft(clause: Clause): DraftClause {
    const term = clauseTerm(clause, this.#staticNames);
    return { kind: 'new', term, clause: termClause(term) };
  }

  /**
   * Declares a relation with the columns of a forward, for persisting its facts. Returns its name.
   */
  keptOf(forward: Forward): string {
    const name = `${forward.name}Kept`;
    const channel = defined(this.#channels.get(forward.name), 'forwards are made by forwardOf');
    if (!this.#relations.has(name)) {
      const { columns, dependencies } = channel;
      this.#relations.set(name, { name, columns, dependencies, durable: false });
    }
    return name;
  }

  #channelOf(forward: Forward, role: string, clause: Clause): Channel {
    const owner = defined(roleNamed(this.base, role), 'roles are taken from the program');
    const program = {
      ...this.base,
      channels: [...this.base.channels, ...this.#channels.values()],
    };
    const holder = { ...owner, relations: [...owner.relations, ...this.#relations.values()] };
    const types = variableTypes(program, holder, clause.body);
    const columns = forward.columns.map((name) => ({
      name,
      type: defined(types.get(name), `the body of \`${forward.name}\` binds \`${name}\``),
    }));
    const flags = { lossy: false, duplicating: false, ordered: false, bag: false };
    const { name } = forward;
    return { name, columns, dependencies: [], from: role, to: role, flags, route: [] };
  }

  #planNode(id: NodeId): PlanNode {
    const { op, payload, children } = this.egraph.node(id);
    const [first, second] = children;
    invariant(first !== undefined, 'plans have children');
    if (op === 'alone') return { kind: 'alone', component: this.oldest(first) };
    if (second === undefined) {
      const { rule, policy, spelling = this.oldest(first) } = payload as PartitionPayload;
      return { kind: 'partition', node: id, rule, policy, component: spelling };
    }
    const { rule, forwards } = payload as { rule: string; forwards: readonly Forward[] };
    return { kind: 'decouple', node: id, rule, forwards, stay: first, move: second };
  }

  #freshName(hint: string): string {
    const name = unusedName(hint, this.#taken);
    this.#taken.add(name);
    return name;
  }
}

/** Returns the relations that no equation may eliminate (`ComponentPayload.observed`). */
function observedRelations(program: Program, role: Role): readonly string[] {
  const named = new Set(program.invariants.flatMap(relationsIn));
  for (const fact of role.initial) named.add(fact.relation);
  for (const arg of role.clauses.flatMap(({ head }) => head.args)) {
    if (arg.kind === 'aggregate' && arg.fallback !== null) named.add(arg.fallback.over.relation);
  }
  const isObserved = ({ name, durable, columns }: Relation): boolean =>
    named.has(name) || durable || columns.some(({ type }) => type.kind === 'lattice');
  return role.relations.filter(isObserved).map(({ name }) => name);
}
