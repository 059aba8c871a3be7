/** Compares a plan with its original. */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { BUCKETS_RULE } from '../ir/design.ts';
import type {
  PlanChannel,
  PlanDocument,
  PlanRole,
  Replacement,
  UncheckedPlan,
} from './document.ts';

export type RoleChange =
  | { readonly kind: 'new'; readonly role: PlanRole }
  | {
      readonly kind: 'changed';
      readonly role: PlanRole;
      readonly before: PlanRole;
      readonly removedClauses: readonly string[];
      readonly addedClauses: readonly string[];
    }
  | { readonly kind: 'kept'; readonly role: PlanRole };

export type ChangeKind = RoleChange['kind'];

/** The mark of each kind of change, so that output is readable without colour. */
export const changeMarks: Readonly<Record<ChangeKind, string>> = {
  new: '+',
  changed: '~',
  kept: '=',
};

/** Returns one change per role, in plan order. No rewrite removes a role. */
export function roleChanges({ original, plan }: PlanDocument): readonly RoleChange[] {
  const before = new Map(original.roles.map((role) => [role.name, role]));
  return plan.roles.map((role) => roleChange(role, before.get(role.name)));
}

function roleChange(role: PlanRole, before: PlanRole | undefined): RoleChange {
  if (before === undefined) return { kind: 'new', role };
  const removedClauses = before.clauses.filter((clause) => !role.clauses.includes(clause));
  const addedClauses = role.clauses.filter((clause) => !before.clauses.includes(clause));
  const same =
    removedClauses.length === 0 &&
    addedClauses.length === 0 &&
    role.instances === before.instances &&
    role.of === before.of &&
    role.groups === before.groups &&
    role.partitionKey.join() === before.partitionKey.join();
  return same
    ? { kind: 'kept', role }
    : { kind: 'changed', role, before, removedClauses, addedClauses };
}

/** Counts the changes of each kind. */
export function countChanges(changes: readonly RoleChange[]): Readonly<Record<ChangeKind, number>> {
  const count = (kind: ChangeKind): number => changes.filter((each) => each.kind === kind).length;
  return {
    new: count('new'),
    changed: count('changed'),
    kept: count('kept'),
  };
}

/** All channels from one role to another, which a diagram draws as one arrow. */
export interface Arrow {
  readonly from: string;
  readonly to: string;
  readonly channels: readonly PlanChannel[];
}

export function arrowsOf(channels: readonly PlanChannel[]): readonly Arrow[] {
  const groups = groupBy(channels, ({ from, to }) => `${from} -> ${to}`);
  return Array.from(groups.values(), (group) => {
    const { from, to } = at(group, 0);
    return { from, to, channels: group };
  });
}

/** Applies the `edits` of a blocked rewrite, one after the other. */
export function applyReplacements(text: string, replacements: readonly Replacement[]): string {
  return replacements.reduce(
    (edited, each) => edited.slice(0, each.start) + each.text + edited.slice(each.end),
    text,
  );
}

/** Returns the factor by which buckets lower the predicted throughput. It is 1 without them. */
export function slowdownByBuckets({ trace }: Pick<UncheckedPlan, 'trace'>): number {
  const step = trace.find(({ rule }) => rule === BUCKETS_RULE);
  return step === undefined ? 1 : step.before.throughput / step.after.throughput;
}
