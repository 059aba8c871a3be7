/** The edits of a source text that the advice can suggest. Each one changes what a program means. */

import { defined } from '../../base/assert.ts';
import { memoized } from '../../base/memoized.ts';
import { sortedBy } from '../../base/order.ts';
import type { BlockingFlag } from '../../base/search-record.ts';
import { type Span, textAt } from '../../base/source.ts';
import type { Clause, Literal } from '../../language/ir/clause.ts';
import { freshName } from '../../language/ir/names.ts';
import type { Replacement } from '../../language/plan/document.ts';
import type { ChannelItem, Statement, TimerStatement } from '../../language/syntax/ast.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { faultFlags, parse } from '../../language/syntax/parse/parser.ts';

export interface Edit {
  /** Equal edits have equal ids. */
  readonly id: string;
  /** Returns null if the program, which may have been edited already, has no place for the edit. */
  readonly applyTo: (checked: Checked) => AppliedEdit | null;
}

export interface AppliedEdit {
  /** What to do, as a phrase in the imperative. */
  readonly instruction: string;
  /** What the edited program does differently, as a clause. */
  readonly effect: string;
  /** Later places come first, so that the replacements can be applied one after the other. */
  readonly replacements: readonly Replacement[];
}

const astOf = memoized((checked: Checked) => parse(checked.source));

const flagEffects: Readonly<Record<BlockingFlag['flag'], string>> = {
  ordered: 'may overtake each other',
  bag: 'count once, however often they arrive',
  lossy: 'may be lost',
  duplicating: 'may arrive twice',
};

/** Returns the word of a channel's declaration that gives the blocking guarantee. */
export function flagWord(
  checked: Checked,
  { channel, flag }: BlockingFlag,
): ChannelItem['flags'][number] | undefined {
  const words = astOf(checked).items.flatMap((item) =>
    item.kind === 'channel' && item.name.text === channel ? item.flags : [],
  );
  if (flag === 'ordered' || flag === 'bag') return words.find(({ name }) => name === flag);
  if (words.some(({ name }) => name === flag)) return undefined;
  return words.find(({ name }) => faultFlags.has(name));
}

/** Gives up one guarantee of a channel, and keeps the others. */
export function flagEdit(blocking: BlockingFlag): Edit {
  const { channel, flag } = blocking;
  return {
    id: `${flag} ${channel}`,
    applyTo: (checked) => {
      const word = flagWord(checked, blocking);
      if (word === undefined) return null;
      const effect = `messages on \`${channel}\` ${flagEffects[flag]}`;
      if (word.name === 'reliable') {
        const instruction = `declare \`${channel}\` as \`${flag}\` instead of \`reliable\``;
        return { instruction, effect, replacements: [{ ...word.span, text: flag }] };
      }
      const instruction = `remove \`${word.name}\` from \`${channel}\``;
      return { instruction, effect, replacements: [removal(checked, word.span)] };
    },
  };
}

/** Replaces a timer by a delay since a fact of one of the `kept` relations, in every clause. */
export function delayEdit(role: string, timer: string, kept: ReadonlySet<string>): Edit {
  return {
    id: `delay ${role} ${timer}`,
    applyTo: (checked) => {
      const declaration = timerIn(checked, role, timer);
      if (declaration === undefined) return null;
      const period = sourceOf(checked, declaration.period);
      const replacements: Replacement[] = [];
      for (const body of statementsOf(checked, role).map(bodyOf)) {
        const since = body.find((each) => each.kind === 'atom' && kept.has(each.atom.relation));
        for (const firing of body.filter((each) => reads(each, timer))) {
          if (firing.kind !== 'atom' || since === undefined) return null;
          const text = `after ${period} since ${sourceOf(checked, since)}`;
          replacements.push({ ...spanOf(checked, firing), text });
        }
      }
      const delays = [...new Set(replacements.map(({ text }) => `\`${text}\``))].join(' or ');
      return {
        instruction: `replace \`${timer}()\` by ${delays}, and remove the timer`,
        effect: `a delay fires once for each fact, and does not repeat like \`${timer}\``,
        replacements: lastFirst([...replacements, removal(checked, declaration.span)]),
      };
    },
  };
}

/** Gives some clauses a timer of their own, with the period of the one that they read. */
export function ownTimerEdit(role: string, timer: string, clauses: readonly Clause[]): Edit {
  return {
    id: `own ${role} ${timer}`,
    applyTo: (checked) => {
      const declaration = timerIn(checked, role, timer);
      if (declaration === undefined) return null;
      const name = freshName(checked.program, timer);
      const starts = new Set(clauses.map(({ id }) => checked.spans.clause(id)?.start));
      const renamed = statementsOf(checked, role)
        .filter(({ span }) => starts.has(span.start))
        .flatMap(bodyOf)
        .filter((literal) => reads(literal, timer))
        .map((literal) => ({
          ...spanOf(checked, literal),
          text: sourceOf(checked, literal).replace(timer, name),
        }));
      const added = `timer ${name} every ${sourceOf(checked, declaration.period)}`;
      const heads = [...new Set(clauses.map(({ head }) => `\`${head.relation}\``))].join(', ');
      const { start } = declaration.span;
      return {
        instruction: `declare \`${added}\`, and read it instead of \`${timer}\` for ${heads}`,
        effect: 'the two timers fire in different ticks',
        replacements: lastFirst([...renamed, { start, end: start, text: `${added}\n  ` }]),
      };
    },
  };
}

function statementsOf(checked: Checked, role: string): readonly Statement[] {
  return astOf(checked).items.flatMap((item) =>
    item.kind === 'role' && item.name.text === role ? item.statements : [],
  );
}

function timerIn(checked: Checked, role: string, name: string): TimerStatement | undefined {
  return statementsOf(checked, role)
    .filter((statement) => statement.kind === 'timer')
    .find((statement) => statement.name.text === name);
}

function bodyOf(statement: Statement): readonly Literal[] {
  if (statement.kind === 'clause') return statement.body;
  return statement.kind === 'persist' ? statement.until : [];
}

function reads(literal: Literal, name: string): boolean {
  return 'atom' in literal && literal.atom.relation === name;
}

function spanOf(checked: Checked, node: object): Span {
  return defined(astOf(checked).spans.get(node), 'the parser gives every node a span');
}

function sourceOf(checked: Checked, node: object): string {
  return textAt(checked.source, spanOf(checked, node));
}

/** Removes a span with the blanks before it, and its line if nothing else is on it. */
function removal({ source: { text } }: Checked, { start, end }: Span): Replacement {
  let from = start;
  while (text[from - 1] === ' ') from -= 1;
  const isAlone = text[from - 1] === '\n' && text[end] === '\n';
  return { start: from, end: isAlone ? end + 1 : end, text: '' };
}

function lastFirst(replacements: readonly Replacement[]): readonly Replacement[] {
  return sortedBy(replacements, ({ start }) => -start);
}

/** Returns the span of a channel's whole declaration. */
export function channelSpan(checked: Checked, channel: string): Span {
  const item = astOf(checked).items.find(
    (each) => each.kind === 'channel' && each.name.text === channel,
  );
  return defined(item, 'every channel is declared').span;
}

/** Declares channels as `stale`. */
export function staleFlags(checked: Checked, channels: readonly string[]): readonly Replacement[] {
  const ends = channels.map((name) => channelSpan(checked, name).end);
  return lastFirst(ends.map((end) => ({ start: end, end, text: ' stale' })));
}
