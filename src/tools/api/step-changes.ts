/** Says what one step moves where. It names the user's clauses, and only counts generated ones. */

import { groupBy } from '../../base/collections.ts';
import { counted } from '../../base/counted.ts';
import { nameList } from '../../base/quoted.ts';
import type { Clause } from '../../language/ir/clause.ts';
import { printClause } from '../../language/ir/print/clause.ts';
import type { Program } from '../../language/ir/program.ts';
import { channelNamed } from '../../language/ir/schema.ts';
import type { PlanDocument } from '../../language/plan/document.ts';
import { nodeCount } from '../../language/plan/machines.ts';
import { sourceClause } from '../../language/plan/source-clause.ts';
import { sidesOf } from '../../language/plan/step-summary.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { isWritten } from '../../language/syntax/written.ts';
import { placeOfSpan } from './clause-places.ts';

/** The program as the user wrote it, and the programs on both sides of a step. */
export interface StepPrograms {
  readonly original: Checked;
  readonly before: Program;
  readonly after: Program;
}

/** Returns one sentence per change: first processes, then clauses, then channels. */
export function changeTexts(
  document: PlanDocument,
  index: number,
  programs: StepPrograms,
  { full }: { readonly full: boolean },
): readonly string[] {
  const namesMax = full ? Infinity : 4;
  return [
    ...processTexts(document, index),
    ...clauseTexts(programs, namesMax),
    ...channelTexts(programs, namesMax),
  ];
}

function processTexts(document: PlanDocument, index: number): readonly string[] {
  const { before, after } = sidesOf(document, index);
  const sizes = new Map(before?.roles.map((role) => [role.name, nodeCount([role])]));
  const roles = after?.roles ?? [];
  return roles.flatMap((role) => {
    const [old, now] = [sizes.get(role.name), nodeCount([role])];
    const processes = counted(now, 'process', 'processes');
    if (old === undefined) return `\`${role.name}\` is a new role with ${processes}`;
    return old === now ? [] : `\`${role.name}\` goes from ${old} to ${processes}`;
  });
}

interface PlacedClause {
  readonly role: string;
  readonly text: string;
  /** The relation or channel that it derives. */
  readonly head: string;
  /** The user's clause that it stands for, or null if it is generated. */
  readonly source: Clause | null;
}

function clausesOf(original: Checked, program: Program): readonly PlacedClause[] {
  return program.roles.flatMap((role) =>
    role.clauses.map((clause) => {
      const found = sourceClause(original.program, role, clause);
      const source = found !== null && isWritten(original, found) ? found : null;
      return { role: role.name, text: printClause(clause), head: clause.head.relation, source };
    }),
  );
}

function clauseTexts(
  { original, before, after }: StepPrograms,
  namesMax: number,
): readonly string[] {
  const [old, now] = [clausesOf(original, before), clausesOf(original, after)];
  const changed = old.flatMap((clause) => {
    const fate = fateOf(clause, old, now);
    return fate === null || clause.source === null ? [] : { fate, source: clause.source };
  });
  const own = [...groupBy(changed, ({ fate }) => fate)].map(([fate, clauses]) => {
    const relations = groupBy(clauses, ({ source }) => source.head.relation);
    const names = [...relations].map(([name, [first]]) => {
      const span = first && original.spans.clause(first.source.id);
      return span === undefined ? name : `${name} (${placeOfSpan(original.source, span)})`;
    });
    return `${fate}: ${nameList(names, namesMax)}`;
  });
  const known = new Set(old.map(({ text }) => text));
  const generated = now.filter(({ text, source }) => source === null && !known.has(text)).length;
  return [
    ...(own.length === 0 ? ['what you wrote stays as it is'] : own),
    ...(generated === 0 ? [] : [`added or changed: ${counted(generated, 'generated clause')}`]),
  ];
}

/** Says what becomes of one of the user's clauses. Returns null if nothing happens to it. */
function fateOf(
  { role, text, head, source }: PlacedClause,
  old: readonly PlacedClause[],
  now: readonly PlacedClause[],
): string | null {
  if (source === null) return null;
  const isVersion = (each: PlacedClause): boolean => each.source === source || each.text === text;
  const holders = new Set(old.filter(isVersion).map((each) => each.role));
  const versions = now.filter(isVersion);
  const staying = versions.filter((each) => each.role === role);
  const target = versions.find((each) => !holders.has(each.role))?.role;
  if (target !== undefined) {
    return `${staying.length === 0 ? 'moved' : 'partly moved'} from \`${role}\` to \`${target}\``;
  }
  if (staying.some((each) => each.text === text)) return null;
  // A clause that has changed much is no longer recognized, so its head shows where it went.
  const deriving = (clauses: readonly PlacedClause[]): readonly string[] =>
    clauses.filter((each) => each.head === head).map((each) => each.role);
  if (deriving(now).includes(role)) return `rewritten in \`${role}\``;
  const heir = deriving(now).find((name) => !deriving(old).includes(name));
  return heir === undefined ? `removed from \`${role}\`` : `moved from \`${role}\` to \`${heir}\``;
}

function channelTexts(
  { original, before, after }: StepPrograms,
  namesMax: number,
): readonly string[] {
  const redirected = original.program.channels.flatMap(({ name }) => {
    const [old, now] = [channelNamed(before, name)?.to, channelNamed(after, name)?.to];
    if (old === undefined || now === undefined || old === now) return [];
    return { name, way: `sent to \`${now}\` instead of \`${old}\`` };
  });
  return [...groupBy(redirected, ({ way }) => way)].map(([way, channels]) => {
    const names = channels.map(({ name }) => name);
    return `${way}: ${nameList(names, namesMax)}`;
  });
}
