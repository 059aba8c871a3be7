/** What the parts of the advice share: the clauses under examination, and a located cause. */

import { defined } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import type { Span } from '../../base/source.ts';
import type { Component } from '../../language/analysis/component.ts';
import { atomsOf, type Clause } from '../../language/ir/clause.ts';
import type { LoadProfile } from '../../language/plan/load-profile.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { flagNames } from '../../language/syntax/parse/parser.ts';
import type { Obligation } from '../../proof/smt/obligation.ts';
import { rateOf } from '../extract/measured-facts.ts';
import type { Proposal, Rule } from '../rewrite/rule.ts';
import type { Edit } from './edits.ts';

/** The clauses of one process of a plan, as the user wrote them. */
export interface Subject {
  readonly checked: Checked;
  /** The profile of the original program. */
  readonly profile: LoadProfile;
  readonly component: Component;
}

/** A part of the source text that prevents a rewrite. Either a rule has refused it, or the advice has found it. */
export type Cause = Explanation &
  ({ readonly rule: string } | { readonly prevents: Proposal['kind'] });

interface Explanation {
  readonly span: Span;
  /** One sentence without a full stop. It uses only names of the source text. */
  readonly reason: string;
  /** True if the cause puts all commands in one order. */
  readonly isOrdering?: boolean;
  /** An edit that removes the cause. Whether it pays is not known yet. */
  readonly edit?: Edit;
  /** Builds a query whose refutation shows facts of the relations that are kept apart. */
  readonly example?: { readonly query: () => Obligation; readonly relations: readonly string[] };
}

/** Checks whether a clause has fired in the profile. */
export function isBusy({ profile, component }: Subject, { id }: Clause): boolean {
  return rateOf(profile, component.role.name, id) > 0;
}

/** Returns the channels that commands arrive on, and the relations that they change. */
export const busyNames: (subject: Subject) => ReadonlySet<string> = memoized((subject) => {
  const { role } = subject.component;
  const received = subject.profile.roles.find((each) => each.role === role.name)?.received ?? {};
  const channels = Object.entries(received).filter(([, { messages }]) => messages > 0);
  const clauses = role.clauses.filter((clause) => isBusy(subject, clause));
  return new Set([...channels.map(([name]) => name), ...clauses.map(({ head }) => head.relation)]);
});

/** Returns the span of a part of a clause, or of the whole clause if the part was generated. */
export function spanIn({ checked: { spans } }: Subject, clause: Clause, part: object): Span {
  return spans.node(part) ?? defined(spans.clause(clause.id), 'source clauses have a span');
}

/** Quotes a name. The helper relation of `persist r(..) until ..` goes by the name of `r`. */
export function quoted({ checked, component }: Subject, name: string): string {
  if (wordsOf(checked.source).has(name)) return `\`${name}\``;
  const owner = component.role.clauses.find(
    (clause) => clause.kind === 'next' && atomsOf(clause).some(({ relation }) => relation === name),
  );
  return `\`${owner?.head.relation ?? name}\``;
}

const wordsOf = memoized(
  ({ text }: { readonly text: string }): ReadonlySet<string> =>
    new Set([...(text.match(/\w+/g) ?? []), ...flagNames]),
);

/** Checks that a message has no clause id, and quotes no name that a rewrite generated. */
export function usesSourceNames(message: string, source: { readonly text: string }): boolean {
  const names = [...message.matchAll(/`(\w+)`/g)].map(([, name = '']) => name);
  return !/\b[A-Za-z_]\w*\.\d/.test(message) && names.every((name) => wordsOf(source).has(name));
}

/** Returns the name of the rule that stands for a kind of proposal, or the kind if `--rules` left it out. */
export function ruleFor(kind: Proposal['kind'], rules: readonly Rule[]): string {
  return rules.find((each) => each.kind === 'refinement' && each.standsFor === kind)?.name ?? kind;
}
