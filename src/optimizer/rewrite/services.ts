/**
 * The e-graph of a program's services, whose terms say how each one is expanded (ADR 46).
 * The operators of each sort are:
 *
 * ```
 * program  program(service...)
 * service  replicated(log, role) | bucketed<keys>(log, role) | partitioned<keys>(log, role)
 * log      log<name> | batched<name> | marked<reads>(log) | disk       `disk` stands for no log
 * role     role<name> | keyed<keys>(role)       the role, with keys by which it can be partitioned
 *          | reading<reads>(role)               the role, with requests that change no state
 * ```
 *
 * A term of the root is a design. Its expansion is a flat program, which `saturate.ts` searches.
 */

import { at, defined, invariant } from '../../base/assert.ts';
import type { RejectedRewrite } from '../../base/search-record.ts';
import { EGraph } from '../../egraph/egraph.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import type { Pattern } from '../../egraph/match/pattern.ts';
import { parseRule } from '../../egraph/match/pattern-text.ts';
import type { Rule as EGraphRule } from '../../egraph/rule.ts';
import { saturate as saturateEGraph } from '../../egraph/saturate.ts';
import { asSequential, servicesOf } from '../../language/ir/design.ts';
import { type Keys, printKeys } from '../../language/ir/partition-key.ts';
import type { Program, Role } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import { readsOf } from '../../language/replication/reads.ts';
import type { RefinementRule } from './rule.ts';
import { type SaturateOptions, saturate } from './saturate.ts';

/** A name, the keys of a role's inputs and relations, or the names of its reads. */
export type ServicePayload = string | Keys | readonly string[];

export interface ServiceRuleDefinition {
  readonly name: string;
  /** Entries of rules/citations.md. */
  readonly cites: readonly number[];
  /** `left => right`, in the syntax of `egraph/match/pattern-text.ts`. */
  readonly pattern: string;
  /** Why the right side implements the left. It documents the rule. */
  readonly theorem: string;
  /** Finds the keys that the pattern needs, as partitionings of the role without its log. */
  readonly keys?: Pick<RefinementRule, 'choose' | 'where' | 'witness'>;
  /** True if the pattern needs the role's reads. */
  readonly needsReads?: true;
}

export interface ServiceRule extends ServiceRuleDefinition {
  readonly kind: 'service';
  readonly rewrite: EGraphRule<ServicePayload>;
}

export function serviceRule(rule: ServiceRuleDefinition): ServiceRule {
  const parsed = parseRule<ServicePayload>(rule.name, rule.pattern);
  invariant(parsed.kind === 'ok', `the pattern of ${rule.name} is well-formed`);
  return { kind: 'service', ...rule, rewrite: parsed.value };
}

/** One term of a service's e-class. */
export interface ServiceTerm {
  readonly role: string;
  readonly isBatched: boolean;
  readonly keys: Keys | null;
  readonly hasGroups: boolean;
  readonly reads: readonly string[] | null;
  /** The e-nodes of the service and of its log. */
  readonly nodes: readonly NodeId[];
}

export interface ServiceSpace {
  /** The program as it was written. */
  readonly written: Program;
  readonly egraph: EGraph<ServicePayload>;
  readonly root: ClassId;
  /** The terms of each service. The first is the direct expansion. */
  readonly services: readonly (readonly ServiceTerm[])[];
  /** The rule that has added the e-nodes with an operator, by operator. */
  readonly ruleOf: ReadonlyMap<string, ServiceRule>;
  /** The number of e-nodes that each rule has added. */
  readonly applied: Readonly<Record<string, number>>;
  readonly declined: readonly RejectedRewrite[];
}

/** Saturates the e-graph of a program as it was written, before any expansion. */
export async function saturateServices(
  written: Program,
  rules: readonly ServiceRule[],
  options: Pick<SaturateOptions, 'solver' | 'limits' | 'signal'>,
): Promise<ServiceSpace> {
  const egraph = new EGraph<ServicePayload>();
  const roles = servicesOf(written);
  const { keysOf, declined } = await findKeys(written, roles.length > 0 ? rules : [], options);
  const services = roles.map((declared) => {
    const { name, log } = declared;
    const reader = rules.find(({ needsReads }) => needsReads && log !== undefined);
    const role = egraph.add('role', [], name);
    const { reads, refused } = findReads(written, declared, reader);
    if (reads.length > 0) egraph.union(role, egraph.add('reading', [role], reads));
    declined.push(...refused);
    for (const keys of keysOf(name)) egraph.union(role, egraph.add('keyed', [role], keys));
    const order = log === undefined ? egraph.add('disk', []) : egraph.add('log', [], log);
    return egraph.add('replicated', [order, role]);
  });
  const root = egraph.add('program', services);
  egraph.rebuild();
  saturateEGraph(
    egraph,
    rules.map(({ rewrite }) => rewrite),
  );
  const applied = rules.map(
    (rule) => [rule.name, egraph.nodesWith(operatorOf(rule)).length] as const,
  );
  return {
    applied: Object.fromEntries(applied.filter(([, count]) => count > 0)),
    written,
    egraph,
    root,
    services: services.map((id, index) => termsOf(egraph, id, at(roles, index).name)),
    ruleOf: new Map(rules.map((rule) => [operatorOf(rule), rule])),
    declined,
  };
}

/** Returns the operator that a rule introduces. */
function operatorOf({ rewrite: { left, right } }: ServiceRule): string {
  const operatorsIn = (pattern: Pattern<ServicePayload>): readonly string[] =>
    'op' in pattern ? [pattern.op, ...pattern.children.flatMap(operatorsIn)] : [];
  const used = 'op' in right ? operatorsIn(right) : [];
  const added = used.find((op) => !operatorsIn(left).includes(op));
  return defined(added, 'a service rule adds an operator');
}

function termsOf(egraph: EGraph<ServicePayload>, id: ClassId, role: string): ServiceTerm[] {
  const oldestFirst = (of: ClassId) => egraph.nodesOf(of).toSorted((a, b) => a - b);
  return oldestFirst(id).flatMap((service) => {
    const { op: outer, payload, children } = egraph.node(service);
    const hasGroups = outer === 'partitioned';
    const keys = typeof payload === 'object' && !isNames(payload) ? payload : null;
    return oldestFirst(at(children, 0)).map((log): ServiceTerm => {
      const { op, payload: names, children: inner } = egraph.node(log);
      const batched = inner.flatMap((each) => oldestFirst(each).slice(-1));
      const reads = isNames(names) ? names : null;
      return {
        role,
        isBatched: op === 'batched' || op === 'marked',
        keys,
        hasGroups,
        reads,
        nodes: [service, log, ...batched],
      };
    });
  });
}

/** Prints the keys of a replicated role with the names of their columns: `put(k), get(k)`. */
export function keysText(written: Program, role: string, keys: Keys): string {
  const declared = [...written.channels, ...(roleNamed(written, role)?.relations ?? [])];
  const columnsOf = (name: string): readonly string[] =>
    declared.find((each) => each.name === name)?.columns.map((column) => column.name) ?? [];
  return printKeys(keys, columnsOf);
}

/** Says what an e-node of a service stands for, as `operator: details`. */
export function serviceText({ egraph, written }: ServiceSpace, id: NodeId): string {
  const { op, payload, children } = egraph.node(id);
  if (payload === undefined) return op === 'replicated' ? `${op}: one group for all commands` : op;
  if (typeof payload === 'string') return `${op}: ${payload}`;
  if (isNames(payload)) return `${op}: the reads ${payload.join(', ')}`;
  // The last child is the role, and the oldest e-node of its class has its name.
  const oldest = Math.min(...egraph.nodesOf(at(children, children.length - 1))) as NodeId;
  return `${op}: by ${keysText(written, String(egraph.node(oldest).payload), payload)}`;
}

function isNames(payload: ServicePayload | undefined): payload is readonly string[] {
  return Array.isArray(payload);
}

/** Returns the reads that one replica may execute, and the reasons against the other reads. */
function findReads(written: Program, role: Role, rule: ServiceRule | undefined) {
  const reads: string[] = [];
  const refused: RejectedRewrite[] = [];
  if (rule === undefined) return { reads, refused };
  for (const { channel, obstacle: reason } of readsOf(written, role)) {
    const where = { rule: rule.name, at: role.name, condition: 'no state' };
    if (reason === null) reads.push(channel);
    else refused.push({ ...where, reason, verdict: 'not-applicable', counterexample: [] });
  }
  return { reads, refused };
}

/** Searches the program without logs and sessions, in which clients may address partitions. */
async function findKeys(
  written: Program,
  rules: readonly ServiceRule[],
  options: Pick<SaturateOptions, 'solver' | 'limits' | 'signal'>,
) {
  const examples = { fires: [], rejects: [] };
  // Of the rules that need the same keys, the last one names the search.
  const distinct = [...new Map(rules.map((rule) => [rule.keys, rule])).values()];
  const finders = distinct.flatMap(({ name, cites, theorem, keys }): RefinementRule[] =>
    keys
      ? [{ kind: 'refinement', name, cites, theorem, examples, keepsBatches: true, ...keys }]
      : [],
  );
  if (finders.length === 0) return { keysOf: () => [], declined: [] };
  const search = { ...options, rules: finders, routeClients: true, rate: () => 1 };
  const { applications, declined } = await saturate(asSequential(written), search);
  const isService = (name: string) => servicesOf(written).some((role) => role.name === name);
  const keysOf = (role: string): readonly Keys[] =>
    [...applications.values()].flatMap(({ match: { site, proposal } }) =>
      site.component.role === role && proposal.kind === 'partition' ? [proposal.policy] : [],
    );
  return { keysOf, declined: declined.filter(({ at: role }) => isService(role)) };
}
