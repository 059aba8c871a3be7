/**
 * The detailed role-by-role comparison of `optimize --verbose`, including the clauses that moved.
 */

import { groupBy } from '../../../base/collections.ts';
import { counted } from '../../../base/counted.ts';
import {
  changeMarks,
  countChanges,
  type RoleChange,
  roleChanges,
} from '../../../language/plan/changes.ts';
import type { DeploymentSummary, PlanDocument, PlanRole } from '../../../language/plan/document.ts';
import { nodeCount } from '../../../language/plan/machines.ts';
import { sidesOf } from '../../../language/plan/step-summary.ts';
import { fitTable, indented, truncate, wrap } from '../terminal/layout.ts';
import type { Stream, Style } from '../terminal/terminal.ts';

/** The maximum number of clauses shown per list. `trace --step` shows all of them. */
const clausesShown = 6;

export function planDiff(document: PlanDocument, stream: Stream): readonly string[] {
  const { style, columns } = stream;
  const changes = roleChanges(document);
  const heads = changes.map((change) => headOf(change, document));
  const { lines: rows, shown } = fitTable(heads, columns - 4, { minColumns: 2 });
  const lines = changes.flatMap((change, at) => {
    // The columns that did not fit into the row go below it.
    const overflow = (heads[at] ?? []).slice(shown).filter((text) => text !== '');
    const below = [...overflow, ...detailsOf(change, document, stream)];
    return [`  ${markOf(change, style)} ${rows[at] ?? ''}`, ...indented(below, 6)];
  });
  return [...lines, '', ...indented(wrap(totals(document, changes), columns - 2))];
}

/** Formats a process count as members, partitions and groups: `3`, or `3 x 4` if two exceed 1. */
export function sizeOf(role: Pick<PlanRole, 'instances' | 'of' | 'groups'>): string {
  const factors = [role.of, role.instances, role.groups ?? 1].filter((each) => each > 1);
  return factors.join(' x ') || '1';
}

/** Says where a new role comes from. Only a batcher is no component of another role. */
export function originText({ name, origin }: PlanRole): string {
  return name === origin ? 'added' : `split from ${origin}`;
}

export function markOf(change: RoleChange, style: Style): string {
  const mark = changeMarks[change.kind];
  const paint = {
    new: style.added,
    changed: style.changed,
    kept: style.faint,
  };
  return paint[change.kind](mark);
}

function headOf(change: RoleChange, document: PlanDocument): readonly string[] {
  const { role } = change;
  const after = sizeOf(role);
  const steps = stepsOf(role, document);
  const where =
    steps.length === 0 ? '' : `${steps.length === 1 ? 'step' : 'steps'} ${steps.join(', ')}`;
  if (change.kind === 'kept') return [role.name, after, 'unchanged', ''];
  if (change.kind === 'new') {
    return [role.name, after, `${originText(role)} by ${role.by}`, where];
  }
  const before = sizeOf(change.before);
  const size = before === after ? after : `${before} -> ${after}`;
  const by = role.by === 'original' ? 'keeps its address' : role.by;
  return [role.name, size, by, where];
}

function detailsOf(
  change: RoleChange,
  document: PlanDocument,
  { style, columns }: Stream,
): readonly string[] {
  if (change.kind === 'kept') return [];
  const { role } = change;
  const list = (
    word: string,
    clauses: readonly string[],
    paint: Style['added'],
  ): readonly string[] => {
    const shown = clauses
      .slice(0, clausesShown)
      .map((clause) => paint(truncate(clause, columns - 14)));
    const rest = clauses.length - clausesShown;
    const lines =
      rest > 0 ? [...shown, style.faint(`… and ${counted(rest, 'more clause')}`)] : shown;
    return lines.map((line, at) => `${style.faint((at === 0 ? word : '').padEnd(6))}${line}`);
  };
  const partitions = role.instances > 1 && role.of > 1 ? sizeText(role) : '';
  const key =
    role.partitionKey.length > 0
      ? list('key', [`${role.partitionKey.join(', ')}${partitions}`], unstyled)
      : [];
  if (change.kind === 'new') return [...key, ...list('runs', role.clauses, unstyled)];
  const { moved, rewritten, gone } = destinations(change, document);
  const added = change.addedClauses.filter((clause) => !rewritten.has(clause));
  return [
    ...key,
    ...list('moves', moved, style.removed),
    ...list('drops', gone, style.removed),
    ...list('adds', added, style.added),
    ...list('reads', [...rewritten], style.changed),
  ];
}

const unstyled = (text: string): string => text;

interface Destinations {
  /** One line per receiving role, such as `2 clauses to worker: p2a, out`. */
  readonly moved: readonly string[];
  /** Clauses of the plan that replace an original clause and read another channel. */
  readonly rewritten: ReadonlySet<string>;
  /** Clauses that no role runs any more. */
  readonly gone: readonly string[];
}

/**
 * Classifies the clauses that a role no longer runs. A clause has moved if a sibling role has it
 * verbatim, or has a new clause with the same head. It is rewritten if the role itself has a new
 * clause with the same head.
 */
function destinations(
  { role, before, removedClauses, addedClauses }: Extract<RoleChange, { readonly kind: 'changed' }>,
  { plan, original }: PlanDocument,
): Destinations {
  const old = new Set(original.roles.flatMap((each) => each.clauses));
  const others = plan.roles.filter((each) => each !== role && each.origin === before.origin);
  const ownerOf = (clause: string): string | undefined => {
    const replaces = (now: string) => !old.has(now) && headOfClause(now) === headOfClause(clause);
    const owner =
      others.find(({ clauses }) => clauses.includes(clause)) ??
      others.find(({ clauses }) => clauses.some(replaces));
    return owner?.name;
  };
  const moved: string[] = [];
  const byOwner = groupBy(removedClauses, ownerOf);
  for (const [owner, clauses] of byOwner) {
    if (owner === undefined) continue;
    moved.push(`${counted(clauses.length, 'clause')} to ${owner}: ${namesOf(clauses)}`);
  }
  const unmoved = byOwner.get(undefined) ?? [];
  const unmovedHeads = new Set(unmoved.map(headOfClause));
  const addedHeads = new Set(addedClauses.map(headOfClause));
  return {
    moved,
    rewritten: new Set(addedClauses.filter((clause) => unmovedHeads.has(headOfClause(clause)))),
    gone: unmoved.filter((clause) => !addedHeads.has(headOfClause(clause))),
  };
}

/** Lists the distinct head relations of the clauses. */
function namesOf(clauses: readonly string[]): string {
  const names = [...new Set(clauses.map(nameOfHead))];
  const shown = names.slice(0, namesShown).join(', ');
  return names.length > namesShown ? `${shown}, …` : shown;
}

const namesShown = 6;

/** Extracts the head and operator, such as `done(c, id) :-`. A `persist` is returned whole. */
function headOfClause(clause: string): string {
  return /^.*? :[-+~]/.exec(clause)?.[0] ?? clause;
}

/** Extracts the name of the head relation. */
function nameOfHead(clause: string): string {
  return /^(?:persist )?(\w+)/.exec(clause)?.[1] ?? clause;
}

function sizeText({ instances, of }: PlanRole): string {
  return `   (${of} members, ${instances} partitions each)`;
}

/** Returns the 1-based numbers of the steps that created or changed a role. */
export function stepsOf({ name }: PlanRole, document: PlanDocument): readonly number[] {
  const processesIn = (side?: DeploymentSummary): number =>
    nodeCount(side?.roles.filter((role) => role.name === name) ?? []);
  return document.trace.flatMap((step, index) => {
    const { before, after = document.plan } = sidesOf(document, index);
    const isResized = before !== undefined && processesIn(before) !== processesIn(after);
    return step.at === name || isResized ? [index + 1] : [];
  });
}

function totals({ original, plan }: PlanDocument, changes: readonly RoleChange[]): string {
  const counts = countChanges(changes);
  const parts = [
    `${counted(counts.new, 'role')} added`,
    `${counts.changed} changed`,
    `${counts.kept} unchanged`,
  ];
  return `${parts.join(', ')}; machines ${original.machines} -> ${plan.machines}`;
}
