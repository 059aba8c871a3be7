/** `optimize trace PROGRAM|PLAN`: shows the rewrites that led to a plan, and the rejected ones. */

import { jsonText } from '../../../base/json-document.ts';
import type { PlanDocument } from '../../../language/plan/document.ts';
import { codecMessages } from '../../../language/plan/messages.ts';
import { findEdit } from '../../../proof/certify/chain.ts';
import type { LoadedPlan } from '../../api/load.ts';
import type { Context } from '../context.ts';
import { EXIT, type ExitStatus } from '../exit-status.ts';
import { inputError, reportFailure } from '../failure.ts';
import { obtainPlan } from '../input/obtain-plan.ts';
import { commandMessages } from '../messages.ts';
import { ruleNames } from '../options/optimizer.ts';
import type { PlanFlags } from '../options/planning.ts';
import { unknownName } from '../options/values.ts';
import { withClauseLocations } from '../report/clause-locations.ts';
import { reportStream, textOf } from '../report/common.ts';
import { stepReport } from '../report/step-report.ts';
import { rejectedLines, traceReport, whyReport } from '../report/trace-report.ts';
import { type WhyNot, whyNotParts, whyNotReport } from '../report/why-not-report.ts';

export interface TraceFlags extends PlanFlags {
  readonly declined: boolean;
  readonly step?: string;
  readonly full?: boolean;
  readonly why?: string;
  readonly whyNot?: string;
  readonly json: boolean;
}

export async function traceCommand(
  context: Context,
  file: string,
  flags: TraceFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  // Check the rule name before optimizing a program, which takes a while.
  const ruleErrors = unknownRule(flags);
  if (ruleErrors !== null) return reportFailure(terminal, inputError(...ruleErrors), flags.json);
  const found = await obtainPlan(context, file, flags);
  if (found.kind === 'err') return reportFailure(terminal, found.error, flags.json);
  const { plan, interrupted } = found.value;
  const edit = findEdit(plan.document);
  const document = edit === null ? plan.document : withoutCertificate(plan.document);
  const errors = checkFlags(document, flags);
  if (errors !== null) return reportFailure(terminal, inputError(...errors), flags.json);
  if (flags.json) terminal.out.write(jsonText(traceDocument(document, flags)));
  else {
    const view = { ...plan, document: withClauseLocations(document) };
    terminal.out.write(traceText(view, flags, context));
  }
  if (edit === null) return interrupted ?? EXIT.yes;
  const mismatch = codecMessages.report('PL0108', undefined, { file, problem: edit });
  reportFailure(terminal, inputError(mismatch), false);
  return EXIT.no;
}

/** Withdraws the recorded results of a plan that was edited, or made by another version. */
function withoutCertificate(document: PlanDocument): PlanDocument {
  const open = ['the plan does not match its certificate'];
  return {
    ...document,
    certificate: { ...document.certificate, verdict: 'partial' },
    trace: document.trace.map((step) => ({
      ...step,
      status: 'uncertified',
      open,
      obligations: [],
    })),
  };
}

function traceText(view: LoadedPlan, flags: TraceFlags, { terminal }: Context): string {
  const { document } = view;
  const { out } = terminal;
  const { full = false } = flags;
  const stepText = (index: number): string => stepReport(view, index, reportStream(out), { full });
  if (flags.step !== undefined) return stepText(Number(flags.step) - 1);
  if (flags.why !== undefined) return whyReport(document, flags.why, out);
  if (flags.whyNot !== undefined) return whyNotReport(document, parseWhyNot(flags.whyNot), out);
  if (!flags.declined) {
    const steps = full ? document.trace.map((_, index) => stepText(index)) : [];
    return [traceReport(document, out, full), ...steps].join('\n');
  }
  const lines = rejectedLines(document, document.declined, out);
  return textOf(lines.length === 0 ? ['no rewrite was rejected'] : lines);
}

/** Parses `RULE`, `ROLE`, `RULE@ROLE`, or `@ROLE` for a role that is named like a rule. */
function parseWhyNot(text: string): WhyNot {
  const at = text.indexOf('@');
  if (at >= 0) return { rule: at === 0 ? null : text.slice(0, at), role: text.slice(at + 1) };
  return isRule(text) || text.includes('/')
    ? { rule: text, role: null }
    : { rule: null, role: text };
}

/** Checks whether a name is that of a rule or of a family of rules. */
function isRule(text: string): boolean {
  return ruleNames().some((name) => name === text || name.startsWith(`${text}/`));
}

type Problems = readonly ReturnType<typeof commandMessages.report>[] | null;

function unknownRule({ whyNot }: TraceFlags): Problems {
  if (whyNot === undefined) return null;
  const { rule } = parseWhyNot(whyNot);
  if (rule === null || isRule(rule)) return null;
  const unknown = unknownName('rule', rule, ruleNames());
  return unknown.kind === 'err' ? unknown.error : null;
}

function checkFlags(document: PlanDocument, flags: TraceFlags): Problems {
  const steps = document.trace.length;
  if (flags.step !== undefined) {
    const number = Number(flags.step);
    if (!Number.isInteger(number) || number < 1 || number > steps) {
      return [commandMessages.report('CF0012', undefined, { steps, step: flags.step })];
    }
  }
  const planRoles = document.plan.roles.map(({ name }) => name);
  if (flags.why !== undefined) return unknownRole(flags.why, planRoles);
  if (flags.whyNot === undefined) return null;
  const { role } = parseWhyNot(flags.whyNot);
  const roles = [...document.original.roles.map(({ name }) => name), ...planRoles];
  return role === null ? null : unknownRole(role, [...new Set(roles)]);
}

function unknownRole(name: string, candidates: readonly string[]): Problems {
  if (candidates.includes(name)) return null;
  return [commandMessages.report('CF0006', undefined, { kind: 'role', name, candidates })];
}

/** Selects the parts of the plan document that the flags ask for. */
function traceDocument(document: PlanDocument, flags: TraceFlags): object {
  const schema = 'compart/trace@1';
  const all = document.trace.map((step, at) => ({ step: at + 1, ...step }));
  if (flags.step !== undefined) {
    return { schema, trace: all.filter((each) => each.step === Number(flags.step)) };
  }
  if (flags.why !== undefined) {
    const role = document.plan.roles.find((each) => each.name === flags.why);
    return {
      schema,
      role,
      trace: all.filter((each) => each.at === flags.why || each.rule === role?.by),
    };
  }
  if (flags.whyNot !== undefined) {
    return { schema, ...whyNotParts(document, parseWhyNot(flags.whyNot)) };
  }
  return flags.declined
    ? { schema, declined: document.declined }
    : {
        schema,
        trace: all,
        alternatives: document.alternatives ?? [],
        declined: document.declined,
      };
}
