/**
 * Finds what keeps one process of a plan from being partitioned or split.
 *
 * The analysis reads the clauses as the user wrote them, not those that rewrites generated. Every
 * cause therefore has a place in the source, also if no rule matched.
 */

import { defined } from '../../base/assert.ts';
import { sortedBy, sortedStrings } from '../../base/order.ts';
import {
  type BlockingFlag,
  CERTIFICATE_CONDITION,
  type RejectedRewrite,
} from '../../base/search-record.ts';
import type { Span } from '../../base/source.ts';
import { persistenceOf } from '../../language/analysis/clause-shape.ts';
import { derivations, interfaceOf, readersOf } from '../../language/analysis/component.ts';
import { timerObstacle } from '../../language/analysis/partitioning/uniform.ts';
import { atomsOf, type Clause, readsOf } from '../../language/ir/clause.ts';
import { affectedBy } from '../../language/ir/events.ts';
import type { Role } from '../../language/ir/program.ts';
import { isExternal, onceChannels, roleNamed } from '../../language/ir/schema.ts';
import type { LoadProfile } from '../../language/plan/load-profile.ts';
import type { Checked, Designed } from '../../language/syntax/load.ts';
import type { Leaf } from '../extract/plan-table.ts';
import type { Rule } from '../rewrite/rule.ts';
import { busyNames, type Cause, ruleFor, type Subject, spanIn, usesSourceNames } from './cause.ts';
import { delayEdit, flagEdit, flagWord } from './edits.ts';
import { keyConflicts } from './key-conflicts.ts';
import { logHint } from './log-hint.ts';
import { splitCauses } from './shared-names.ts';

export interface DiagnosisInput {
  readonly checked: Checked;
  readonly profile: LoadProfile;
  readonly declined: readonly RejectedRewrite[];
  readonly routeClients: boolean;
  readonly rules: readonly Rule[];
  /** The rules that the plan uses. */
  readonly applied: readonly string[];
}

export interface Diagnosis {
  /** The role of the source that the process belongs to. */
  readonly role: string;
  /** What in the program prevents a partitioning, most fundamental first. */
  readonly partition: readonly Cause[];
  /** The channel that clients send to the process, unless they may be redirected. */
  readonly clients: readonly Cause[];
  readonly split: readonly Cause[];
  /** A way around the causes that is more than an edit, so that its gain is not known. */
  readonly hint?: string;
}

/** Diagnoses a leaf of a plan. Returns null if it belongs to a role that a pass added. */
export function diagnose(input: DiagnosisInput, leaf: Leaf): Diagnosis | null {
  const { checked, profile } = input;
  const { program } = checked;
  const role = roleNamed(program, leaf.view.component.role);
  if (role === undefined) return null;
  const component = { program, role, clauses: writtenClauses(role, leaf) };
  const subject = { checked, profile, component };
  const clients = input.routeClients ? [] : clientCauses(checked, leaf);
  const unexpanded = causesAsWritten(input, role.name);
  if (unexpanded.length > 0) return { role: role.name, partition: unexpanded, clients, split: [] };
  const partition = partitionCauses(input, subject, leaf);
  const hint = partition.some(({ isOrdering }) => isOrdering)
    ? logHint({ program, role, clauses: role.clauses })
    : null;
  return {
    ...(hint !== null && { hint }),
    role: role.name,
    partition: partition.length + clients.length > 0 ? partition : [lastResort(subject, leaf)],
    clients,
    split: [...splitCauses(subject), ...diskCauses(input, subject)],
  };
}

/**
 * Explains a role with a log, buckets or sessions by the clauses that the user wrote, and by the
 * declaration that adds the rest. Returns nothing for other roles.
 */
function causesAsWritten({ checked, profile }: DiagnosisInput, name: string): readonly Cause[] {
  const { written: program, writtenSpans: spans } = checked;
  const role = roleNamed(program, name);
  const added = role && addedObstacle(checked, role);
  if (!role || !added) return [];
  const component = { program, role, clauses: role.clauses };
  const subject = { checked: { ...checked, program, spans }, profile, component };
  return [...keyConflicts(subject, 'all'), { prevents: 'partition', ...added }];
}

function addedObstacle(checked: Checked | Designed, role: Role): Omit<Cause, 'rule'> | null {
  const { written, writtenSpans: spans } = checked;
  const { name, log } = role;
  const [request] = onceChannels(written, name);
  const hasBuckets = 'movable' in checked && checked.movable.some((each) => each.name === name);
  const span = roleSpan({ ...checked, spans }, role);
  if (log !== undefined) {
    const hasOthers = written.roles.some((each) => each !== role && !each.external);
    const remedy = hasBuckets && hasOthers ? '; --fixed allows groups, each with its own log' : '';
    const reason = `the replicas of \`${name}\` execute all commands in the order of one log`;
    return { span, reason: reason + remedy };
  }
  if (hasBuckets) {
    return { span, reason: `\`apply\` moves \`${name}\` as a whole, and --movable asks for that` };
  }
  if (request === undefined) return null;
  return {
    span: defined(spans.channel(request.name), 'source channels have a span'),
    reason: `\`${request.name}\` is \`once\`, so each partition needs its own sessions; \`trace --declined\` says what prevents that`,
  };
}

/**
 * Returns the source clauses that a leaf runs. A rewrite may give a clause a new id and head, so it
 * is also recognized by what it reads. A leaf without any source id only passes messages on.
 */
function writtenClauses(role: Role, { view: { component } }: Leaf): readonly Clause[] {
  const ids = new Set(component.clauses.map(({ id }) => id));
  if (!role.clauses.some(({ id }) => ids.has(id))) return [];
  const readsText = (clause: Clause): string => sortedStrings(readsOf(clause)).join();
  const bodies = new Set(component.clauses.map(readsText));
  return role.clauses.filter((clause) => ids.has(clause.id) || bodies.has(readsText(clause)));
}

function lastResort({ checked, component: { role } }: Subject, { view }: Leaf): Cause {
  const written = new Set(role.clauses.map(({ id }) => id));
  const reason = view.component.clauses.every(({ id }) => written.has(id))
    ? `the clauses of \`${role.name}\` have a key, but no enabled rule used it within the search limits`
    : `this part of \`${role.name}\` exchanges messages with another part, in a protocol that an earlier rewrite added and no rule partitions`;
  return { prevents: 'partition', span: roleSpan(checked, role), reason };
}

function partitionCauses(input: DiagnosisInput, subject: Subject, leaf: Leaf): readonly Cause[] {
  const { role } = subject.component;
  if (role.parts !== null) {
    const reason = `\`${role.name}\` declares its own partitions, and rewrites leave their number alone`;
    return [{ prevents: 'partition', span: roleSpan(input.checked, role), reason }];
  }
  // A relay has none of the user's clauses, and only the clients are in its way.
  if (subject.component.clauses.length === 0) return [];
  const busy = keyConflicts(subject, 'busy');
  const flags = flagCauses(input, subject, leaf);
  const found = [
    // An idiom is no obstacle by itself, so the reason why its rule fails matters most.
    ...idiomRefusals(input, role),
    ...(busy.length > 0 ? busy : keyConflicts(subject, 'all')),
    ...timerCauses(subject),
    // The initial fact of a counter is no further obstacle.
    ...(busy.length > 0 ? [] : initialCauses(subject)),
    ...flags.filter(({ isBusy }) => isBusy || busy.length === 0).map(({ cause }) => cause),
  ];
  return found.length > 0 ? found : otherRefusals(input, role);
}

/** Says why a rule for an idiom does not apply, although the role has that idiom. */
function idiomRefusals(
  { checked, declined, rules, applied }: DiagnosisInput,
  role: Role,
): readonly Cause[] {
  return rules.flatMap((each) => {
    const { name: rule } = each;
    const idiom = each.kind === 'equation' ? undefined : each.seesThrough;
    const refusal = declined.find(
      (found) =>
        found.rule === rule && found.at === role.name && found.condition !== 'keyed-inputs',
    );
    if (idiom === undefined || refusal === undefined || applied.includes(rule)) return [];
    const unproved = refusal.unproved && `Z3 did not prove that ${refusal.unproved}`;
    const stated = refusal.condition === CERTIFICATE_CONDITION ? unproved : refusal.reason;
    const isPlain = stated !== undefined && usesSourceNames(stated, checked.source);
    const why = isPlain ? stated : 'its proof failed, and `trace --declined` says where';
    const reason = `could not show that ${idiom}: ${why}`;
    return [{ rule, span: spanOfReason(checked, role, why), reason }];
  });
}

function timerCauses(subject: Subject): readonly Cause[] {
  const { component } = subject;
  const kept = new Set(
    component.clauses
      .flatMap((clause) => persistenceOf(clause)?.relation ?? [])
      .filter((name) => busyNames(subject).has(name)),
  );
  const resends = (timer: string): boolean =>
    component.program.channels.some(
      ({ name, flags }) => flags.lossy && affectedBy(component.role, timer).has(name),
    );
  return component.role.timers.flatMap(({ name }) => {
    const [clause] = readersOf(component).get(name) ?? [];
    const obstacle = timerObstacle(component, name);
    if (clause === undefined || obstacle === null) return [];
    const firing = atomsOf(clause).find(({ relation }) => relation === name) ?? clause;
    return {
      prevents: 'partition',
      span: spanIn(subject, clause, firing),
      reason: `${obstacle.text}, but partitions have no common clock`,
      // A delay fires once, so it cannot make up for a second loss.
      ...(!resends(name) && { edit: delayEdit(component.role.name, name, kept) }),
    };
  });
}

function initialCauses({ checked, component }: Subject): readonly Cause[] {
  const { references } = interfaceOf(component);
  const fact = component.role.initial.find(({ relation }) => references.includes(relation));
  if (fact === undefined) return [];
  const span = checked.spans.node(fact) ?? roleSpan(checked, component.role);
  const reason = `every partition would start with its own copy of this \`${fact.relation}\` fact`;
  return [{ prevents: 'partition', span, reason }];
}

/** Locates the durable relations that the search refused to move to another process. */
function diskCauses(
  { checked, declined }: DiagnosisInput,
  { component }: Subject,
): readonly Cause[] {
  const { role } = component;
  const refusals = declined.filter((r) => r.at === role.name && r.condition === 'nothing-on-disk');
  return role.relations.flatMap(({ name }) => {
    const refusal = refusals.find(({ reason }) => reason.includes(`\`${name}\``));
    const span = checked.spans.relation(role.name, name);
    if (refusal === undefined || span === undefined || !derivations(component).has(name)) return [];
    const reason = `\`${name}\` is on disk, and after a crash the disks of two processes could disagree`;
    return [{ rule: refusal.rule, span, reason }];
  });
}

const flagReasons: Readonly<Record<BlockingFlag['flag'], string>> = {
  ordered: 'must keep its order, but separate processes have no common order',
  bag: 'counts every copy of a message, but two processes could each send the same one',
  duplicating: 'must not repeat a message, but two processes could each send the same one',
  lossy: 'must not lose a message, but a crash loses what is on its way between two processes',
};

/** Returns the guarantees of channels that made the search reject a rewrite of the role. */
export function blockingFlags(
  checked: Checked,
  declined: readonly Pick<RejectedRewrite, 'rule' | 'at' | 'blockedBy'>[],
  role: string,
): readonly { readonly channel: string; readonly cause: Cause }[] {
  const byEdit = new Map<string, { channel: string; cause: Cause }>();
  for (const { rule, at: place, blockedBy } of declined) {
    if (place !== role || blockedBy === undefined) continue;
    const word = flagWord(checked, blockedBy);
    const edit = flagEdit(blockedBy);
    if (word === undefined || byEdit.has(edit.id)) continue;
    const { channel, flag } = blockedBy;
    const reason = `\`${channel}\` ${flagReasons[flag]}`;
    byEdit.set(edit.id, { channel, cause: { rule, span: word.span, reason, edit } });
  }
  return [...byEdit.values()];
}

/** A rejection names only its first condition, so the ordered channels are added to those that it blames. */
function flagCauses(
  { checked, declined, rules }: DiagnosisInput,
  subject: Subject,
  { view }: Leaf,
) {
  const used = new Set(view.component.clauses.flatMap((c) => [c.head.relation, ...readsOf(c)]));
  const { role } = view.component;
  const rule = ruleFor('partition', rules);
  const ordered = view.channels
    .filter(({ flags }) => flags.ordered)
    .map(
      ({ name }) => ({ rule, at: role, blockedBy: { channel: name, flag: 'ordered' } }) as const,
    );
  return blockingFlags(checked, [...declined, ...ordered], role)
    .filter(({ channel }) => used.has(channel))
    .map(({ channel, cause }) => ({ cause, isBusy: busyNames(subject).has(channel) }));
}

function clientCauses({ program, spans }: Checked, { view, load }: Leaf): readonly Cause[] {
  const sent = load.arrivals.filter(({ channel }) =>
    view.channels.some(({ name, from }) => name === channel && isExternal(program, from)),
  );
  const channel = sortedBy(sent, ({ messages }) => -messages)[0]?.channel;
  const span = channel === undefined ? undefined : spans.channel(channel);
  if (span === undefined) return [];
  const reason = `clients send \`${channel}\` to one address, so one process receives all of it`;
  return [{ prevents: 'partition', span, reason }];
}

/** Falls back on a condition that has no explanation of its own here, in the rule's words. */
function otherRefusals({ checked, declined }: DiagnosisInput, role: Role): readonly Cause[] {
  const { source } = checked;
  for (const { rule, at: place, condition, reason, blockedBy } of declined) {
    if (place !== role.name || !rule.startsWith('partition/')) continue;
    const isExplained =
      condition === 'keyed-inputs' || condition === 'redirectable' || blockedBy !== undefined;
    if (isExplained || !usesSourceNames(reason, source)) continue;
    return [{ rule, span: spanOfReason(checked, role, reason), reason }];
  }
  return [];
}

/** Returns the clause that has the several names which a reason quotes, or else a declaration. */
function spanOfReason(checked: Checked, role: Role, reason: string): Span {
  const { spans } = checked;
  const [name = '', ...others] = reason.match(/(?<=`)\w+(?=`)/g) ?? [];
  const clause = role.clauses.find(
    (each) => each.head.relation === name && others.every((read) => readsOf(each).includes(read)),
  );
  const head = clause && others.length > 0 ? spans.node(clause.head) : undefined;
  return head ?? spans.relation(role.name, name) ?? spans.channel(name) ?? roleSpan(checked, role);
}

function roleSpan({ spans }: Checked, { name }: Role): Span {
  return defined(spans.role(name), 'source roles have a span');
}
