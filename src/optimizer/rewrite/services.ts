/**
 * The top of the e-graph: a program's services, whose terms say how each one is expanded (ADR 46).
 * These operators describe the program as written, and the service rules add their own:
 *
 * ```
 * program  program(service...)
 * service  replicated(log, role)
 * log      log<name> | disk          `disk` stands for no log
 * role     role<name>
 * ```
 *
 * A rule's requirement joins the e-class of each role that meets it, where its pattern can match it.
 */

import { at, defined, invariant } from '../../base/assert.ts';
import { canonicalJson } from '../../base/digest.ts';
import { sortedBy } from '../../base/order.ts';
import type { RejectedRewrite } from '../../base/search-record.ts';
import { EGraph } from '../../egraph/egraph.ts';
import type { ClassId, NodeId } from '../../egraph/ids.ts';
import type { Pattern } from '../../egraph/match/pattern.ts';
import { parseRule } from '../../egraph/match/pattern-text.ts';
import type { Rule as EGraphRule } from '../../egraph/rule.ts';
import { saturate as saturateEGraph } from '../../egraph/saturate.ts';
import { asSequential, type ServiceDesign, servicesOf } from '../../language/ir/design.ts';
import type { Program } from '../../language/ir/program.ts';
import { type Payload, payloadKey, type ServicePayload } from './language.ts';
import type { RefinementRule } from './rule.ts';
import { type Saturated, type SaturateOptions, saturate } from './saturate.ts';

/** What the engine offers to a requirement. */
export interface ServiceSite {
  readonly written: Program;
  /** The name under which rejections are recorded. */
  readonly rule: string;
  /** Applies a refinement to the program without logs and sessions, where clients may address partitions. */
  readonly refineSequential: (rule: RefinementRule) => Promise<Saturated>;
}

/** The roles that meet a requirement, each in one or more ways, and the reasons against others. */
export interface Findings {
  readonly met: readonly { role: string; payload: ServicePayload; text: string }[];
  readonly declined: readonly RejectedRewrite[];
}

/** A side condition of service rules. Their patterns match it as `(operator[?payload] ?role)`. */
export interface Requirement {
  readonly operator: string;
  readonly find: (site: ServiceSite) => Findings | Promise<Findings>;
}

export interface ServiceRuleDefinition {
  readonly name: string;
  /** Its word in the name of a plan, as in `batched+groups`. */
  readonly label: string;
  /** Entries of rules/citations.md. */
  readonly cites: readonly number[];
  /** `left => right`, in the syntax of `egraph/match/pattern-text.ts`. It adds one new operator. */
  readonly pattern: string;
  readonly requires?: Requirement;
  /** Returns the fields of the design that select its templates, from the payload of that operator. */
  readonly applies: (payload: ServicePayload) => Partial<ServiceDesign>;
  /** Says what the rule does. It starts with a verb. */
  readonly summary: (written: Program, role: string, design: ServiceDesign) => string;
  /** Why the right side implements the left. It documents the rule. */
  readonly theorem: string;
}

export interface ServiceRule extends ServiceRuleDefinition {
  readonly kind: 'service';
  readonly rewrite: EGraphRule<Payload>;
  readonly operator: string;
}

export function serviceRule(rule: ServiceRuleDefinition): ServiceRule {
  const parsed = parseRule<Payload>(rule.name, rule.pattern);
  invariant(parsed.kind === 'ok', `the pattern of ${rule.name} is well-formed`);
  const { left, right } = parsed.value;
  const used = 'op' in right ? operatorsIn(right) : [];
  const added = used.find((op) => !operatorsIn(left).includes(op));
  const operator = defined(added, 'a service rule adds an operator');
  return { kind: 'service', ...rule, rewrite: parsed.value, operator };
}

function operatorsIn(pattern: Pattern<Payload>): readonly string[] {
  return 'op' in pattern ? [pattern.op, ...pattern.children.flatMap(operatorsIn)] : [];
}

/** One term of a service's e-class. */
export interface ServiceTerm {
  readonly role: string;
  readonly design: ServiceDesign;
  /** The rules that have built it, innermost first. */
  readonly rules: readonly ServiceRule[];
  readonly nodes: readonly NodeId[];
}

export interface ServiceSpace {
  readonly egraph: EGraph<Payload>;
  /** The e-class of all implementations of the program. */
  readonly root: ClassId;
  /** The terms of each service. The first is the direct expansion. */
  readonly services: readonly (readonly ServiceTerm[])[];
  /** What the e-nodes of rules and requirements stand for. */
  readonly texts: ReadonlyMap<NodeId, string>;
  /** The number of e-nodes that each rule has added. */
  readonly applied: Readonly<Record<string, number>>;
  readonly declined: readonly RejectedRewrite[];
}

/** Starts the e-graph of a search with the program as it was written, and applies the rules. */
export async function saturateServices(
  written: Program,
  rules: readonly ServiceRule[],
  options: Pick<SaturateOptions, 'solver' | 'limits' | 'signal'>,
): Promise<ServiceSpace> {
  const egraph = new EGraph<Payload>({ payloadKey });
  const roles = servicesOf(written);
  const services = roles.map(({ name, log }) => {
    const order = log === undefined ? egraph.add('disk', []) : egraph.add('log', [], log);
    return egraph.add('replicated', [order, egraph.add('role', [], name)]);
  });
  const root = egraph.add('program', services);
  const texts = new Map<NodeId, string>();
  const declined: RejectedRewrite[] = [];
  const refineSequential = (rule: RefinementRule): Promise<Saturated> =>
    saturate(asSequential(written), {
      ...options,
      rules: [rule],
      routeClients: true,
      rate: () => 1,
    });
  // Of the rules with the same requirement, the last one gets its rejections.
  const requirements = new Map(
    rules.flatMap(({ requires, name }) => (requires ? [[requires, name]] : [])),
  );
  for (const [{ operator, find }, rule] of roles.length > 0 ? requirements : []) {
    const findings = await find({ written, rule, refineSequential });
    declined.push(...findings.declined);
    for (const { role, payload, text } of findings.met) {
      const subject = egraph.add('role', [], role);
      const node = egraph.add(operator, [subject], payload);
      egraph.union(subject, node);
      texts.set(node, text);
    }
  }
  egraph.rebuild();
  saturateEGraph(
    egraph,
    rules.map(({ rewrite }) => rewrite),
  );
  const terms = services.map((id, index) => termsOf(egraph, id, at(roles, index).name, rules));
  for (const { role, design, nodes } of terms.flat()) {
    for (const node of nodes) {
      const rule = rules.find(({ operator }) => operator === egraph.node(node).op);
      if (rule && !texts.has(node)) texts.set(node, rule.summary(written, role, design));
    }
  }
  const counts = rules.map(
    ({ name, operator }) => [name, egraph.nodesWith(operator).length] as const,
  );
  const applied = Object.fromEntries(counts.filter(([, count]) => count > 0));
  return { egraph, root, services: terms, texts, applied, declined };
}

/** Returns one term for each design. Of equal ones, it is the one that names all its rules. */
function termsOf(
  egraph: EGraph<Payload>,
  service: ClassId,
  role: string,
  rules: readonly ServiceRule[],
): readonly ServiceTerm[] {
  // A requirement is a child of its own e-class.
  const isRequirement = (op: string) => rules.some(({ requires }) => requires?.operator === op);
  const enumerate = (id: ClassId): NodeId[][] =>
    sortedBy(egraph.nodesOf(id), (node) => node).flatMap((node) => {
      const { op, children } = egraph.node(node);
      if (isRequirement(op)) return [];
      const below = children.reduce(
        (terms: NodeId[][], child) =>
          terms.flatMap((a) => enumerate(child).map((b) => [...a, ...b])),
        [[]],
      );
      return below.map((nodes) => [...nodes, node]);
    });
  const byDesign = new Map<string, ServiceTerm>();
  for (const nodes of enumerate(service)) {
    let design: ServiceDesign = { isBatched: false, keys: null, hasGroups: false };
    const used: ServiceRule[] = [];
    for (const { op, payload } of nodes.map((node) => egraph.node(node))) {
      const rule = rules.find(({ operator }) => operator === op);
      if (rule === undefined) continue;
      design = { ...design, ...rule.applies(payload as ServicePayload) };
      used.push(rule);
    }
    const key = canonicalJson(design);
    const isFuller = used.length > (byDesign.get(key)?.rules.length ?? -1);
    if (isFuller) byDesign.set(key, { role, design, rules: used, nodes });
  }
  return [...byDesign.values()];
}
