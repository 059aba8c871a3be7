/** The text report of `trace --why-not`: what keeps a rule, or any rewrite of a role, out of a plan. */

import { rules } from '../../../../rules/index.ts';
import { counted } from '../../../base/counted.ts';
import { rate } from '../../../base/figures.ts';
import { isEarlyStop } from '../../../base/search-record.ts';
import type { PlanDocument, RoleDiagnosis, TraceStep } from '../../../language/plan/document.ts';
import { isWithinLimit, maximizesThroughput } from '../../../language/plan/wording.ts';
import { wrap } from '../terminal/layout.ts';
import type { Stream } from '../terminal/terminal.ts';
import { blockedLines, obstacleLines } from './blocked.ts';
import { textOf } from './common.ts';
import { rejectedLines } from './trace-report.ts';

/** A rule or family of rules, and a role of the original or the plan. Null stands for all. */
export interface WhyNot {
  readonly rule: string | null;
  readonly role: string | null;
}

interface WhyNotParts extends Pick<PlanDocument, 'declined' | 'blocked' | 'diagnoses'> {
  /** The steps with their 1-based numbers. */
  readonly trace: readonly (TraceStep & { readonly step: number })[];
}

/** Selects the parts of a plan that answer the question. */
export function whyNotParts(document: PlanDocument, { rule, role }: WhyNot): WhyNotParts {
  const roles = document.plan.roles.filter(
    ({ name, origin }) => role === null || name === role || origin === role,
  );
  const places = new Set([role, ...roles.flatMap(({ name, origin }) => [name, origin])]);
  const isAsked = (name: string): boolean => rule === null || isIn(rule, name);
  // The rules of a family share their obstacles. Other rules are not about partitions or halves.
  const family = rule?.split('/')[0] ?? null;
  const isRelated = (name: string): boolean => family === null || isIn(family, name);
  const numbered = document.trace.map((step, at) => ({ step: at + 1, ...step }));
  const diagnoses = document.diagnoses.filter((each) =>
    roles.some(({ name }) => name === each.role),
  );
  const isAtRole = ({ at }: TraceStep): boolean =>
    role === null || at === role || roles.some(({ name }) => name === at);
  const narrowed = (diagnosis: RoleDiagnosis): RoleDiagnosis => ({
    role: diagnosis.role,
    legal: diagnosis.legal.filter(isAsked),
    obstacles: diagnosis.obstacles.filter((obstacle) => isRelated(obstacle.rule)),
  });
  return {
    trace: numbered.filter((step) => isAsked(step.rule) && isAtRole(step)),
    declined: document.declined.filter((each) => isAsked(each.rule) && places.has(each.at)),
    blocked: document.blocked.filter((each) => isRelated(each.rule) && places.has(each.role)),
    diagnoses: diagnoses.map(narrowed),
  };
}

function isIn(family: string, rule: string): boolean {
  return rule === family || rule.startsWith(`${family}/`);
}

export function whyNotReport(document: PlanDocument, question: WhyNot, stream: Stream): string {
  const { rule, role } = question;
  const { trace, declined, blocked, diagnoses } = whyNotParts(document, question);
  const where = role === null ? '' : ` on ${role}`;
  const sections: (readonly string[])[] = [];
  if (rule !== null && trace.length > 0) {
    const steps = trace.map(({ step }) => step).join(', ');
    sections.push(wrap(`${rule}${where} is used: step ${steps}`, stream.columns, 2));
  } else {
    const isLegal = diagnoses.some(({ legal }) => legal.length > 0);
    if (rule !== null && declined.length === 0 && !isLegal) {
      sections.push(wrap(unmatchedText(document, rule, where), stream.columns, 2));
    }
    for (const diagnosis of diagnoses) {
      const hasFindings = diagnosis.legal.length + diagnosis.obstacles.length > 0;
      if (role !== null || hasFindings) sections.push(roleLines(document, diagnosis, stream));
    }
    sections.push(blockedLines(document, blocked, stream));
  }
  // For a role, the rejections of whole-program passes would bury those that limit its scaling.
  const shown = declined.filter((each) => rule !== null || !isIn('normalize', each.rule));
  sections.push(rejectedLines(document, shown, stream));
  return sections
    .filter((lines) => lines.length > 0)
    .map(textOf)
    .join('\n');
}

/** Explains a rule that was neither used nor rejected. */
function unmatchedText(
  { search, shape, alternatives = [] }: PlanDocument,
  name: string,
  where: string,
): string {
  const rule = rules.find((each) => each.name === name);
  const subject = `${name} is not in the plan${where}`;
  if (rule?.kind === 'equation') {
    return `${subject}, because an equation is never a step. It only offers other rules more places to cut a clause (${rule.law}).`;
  }
  if (isEarlyStop(search.stop) && search.stop !== 'matches') {
    return `${subject}, because the search stopped early (${search.stop}) before it found a match.`;
  }
  const design = shape === 'direct' ? '' : `${shape}+`;
  const bound = alternatives.find(
    (each) => !each.deployment && each.name.startsWith(`${design}cuts`),
  );
  if (rule !== undefined && search.iterations === 0) {
    const remedy =
      bound === undefined ? '' : ` \`--alternative ${bound.name}\` searches it anyway.`;
    return `${subject}, because no split of the chosen design could be better, even at no cost.${remedy}`;
  }
  if (search.rules[name] !== undefined && rule?.kind !== 'refinement') {
    return `${subject}, because no better plan within the machine limit uses it.`;
  }
  if (name === 'relay') return `${subject}: no process there has a fixed address for clients.`;
  if (rule?.kind === 'program') {
    return `${subject}: no clause there has the form that it rewrites. It relies on this: ${rule.theorem}.`;
  }
  return `${subject}: it matches none of the processes there.`;
}

function roleLines(
  document: PlanDocument,
  { role: name, legal, obstacles }: RoleDiagnosis,
  stream: Stream,
): readonly string[] {
  const role = document.plan.roles.find((each) => each.name === name);
  if (role === undefined) return [];
  const { bottleneck } = document.plan.predicted;
  const isBottleneck = name === bottleneck;
  const busy = `is busy ${Math.round((role.utilization ?? 0) * 100)}% of the time`;
  const useless = isBottleneck ? unpaidText(document) : 'They would not relieve the bottleneck.';
  const sentences = [
    stream.style.strong(name),
    isBottleneck ? 'is the bottleneck of the plan.' : `${busy}; the bottleneck is ${bottleneck}.`,
    ...(role.instances > 1 ? [`It has ${role.instances} partitions.`] : []),
    ...(legal.length > 0 ? [`Legal rewrites: ${legal.join(', ')}.`, useless] : []),
  ];
  const toPartitioning = obstacles.filter(({ rule }) => isIn('partition', rule));
  const toSplitting = obstacles.filter(({ rule }) => !isIn('partition', rule));
  const section = (title: string, listed: typeof obstacles): readonly string[] => {
    const lines = listed.flatMap((obstacle) => obstacleLines(document, obstacle, stream));
    return listed.length === 0 ? [] : [`  ${title}`, ...lines];
  };
  return [
    ...wrap(sentences.join(' '), stream.columns, 2),
    ...section('Obstacles to partitioning it:', toPartitioning),
    ...section('Obstacles to splitting it:', toSplitting),
  ];
}

/** Says why the plan stops short of further legal rewrites of its bottleneck. */
function unpaidText({ frontier, plan, cost }: PlanDocument): string {
  const faster = frontier.find(({ throughput }) => throughput > plan.predicted.throughput);
  if (faster === undefined) return 'They leave a process that is at least as busy.';
  const next = `The next faster plan has ${rate(faster.throughput)} on ${counted(faster.machines, 'machine')}`;
  if (!isWithinLimit(faster.machines, cost)) {
    return `${next}, but the limit is ${cost.machinesMax}.`;
  }
  return maximizesThroughput(cost)
    ? `${next}, a gain within the error of the cost model.`
    : `${next}, but the objective does not ask for more throughput.`;
}
