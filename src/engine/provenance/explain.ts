/** Answers `--why` and `--why-not` about a logged run (ADR 42). */

import { at, defined } from '../../base/assert.ts';
import { grouped } from '../../base/counted.ts';
import { keyOfFact } from '../exec/value.ts';
import {
  type ClauseSource,
  causeOf,
  type Explanation,
  type LazyStep,
  listSteps,
  unreadKinds,
} from './explanation.ts';
import type { Query } from './query.ts';
import type { Derivations } from './why.ts';
import { printTime, whyNot } from './why-not.ts';

export interface ExplainSettings {
  readonly question: Explanation['question'];
  readonly stepsMax: number;
  readonly sourceOf: (clause: string) => ClauseSource;
}

/** Derives the earliest fact that matches the query, or explains why there is none. */
export function explainFact(
  derivations: Derivations,
  query: Query,
  { question, stepsMax, sourceOf }: ExplainSettings,
): Explanation {
  const found = occurrences(derivations, query).sort((a, b) => a.at - b.at || a.tick - b.tick);
  const matches = new Set(found.map(({ key }) => key)).size;
  const [first] = found;
  const isAdded = (clause: string): boolean => sourceOf(clause).isAdded === true;
  const root = first?.derive() ?? whyNot(derivations, query, isAdded);
  const steps = listSteps(root, stepsMax);
  const ids = new Set(steps.flatMap(({ clause }) => clause ?? []));
  const isMessage = at(query.targets, 0).isChannel;
  let summary: string;
  if (first === undefined) {
    const similar = describeSimilar(derivations, query);
    summary = `${query.text} never ${isMessage ? 'arrived' : 'held'}${similar}. ${describeCause(root)}`;
  } else {
    const verb = isMessage ? 'reached' : 'first held at';
    summary = `${root.fact} ${verb} ${root.node} at ${printTime(first.at)}.`;
    if (matches > 1) summary += ` It is the first of ${grouped(matches)} matching facts.`;
  }
  return {
    question,
    fact: query.text,
    matches,
    summary,
    steps,
    clauses: Object.fromEntries([...ids].map((id) => [id, sourceOf(id)])),
  };
}

interface Occurrence {
  /** Identifies the node and the fact. */
  readonly key: string;
  /** In simulated microseconds. */
  readonly at: number;
  readonly tick: number;
  readonly derive: () => LazyStep;
}

function occurrences(derivations: Derivations, { targets }: Query): Occurrence[] {
  const { run } = derivations;
  return targets.flatMap(({ name, row, nodes, isChannel }): readonly Occurrence[] => {
    if (isChannel) {
      return run
        .messages(name, row)
        .filter(({ to, reads }) => reads.length > 0 && nodes.includes(to))
        .map((each) => ({
          key: keyOfFact([each.to, each.fact]),
          tick: 0,
          ...at(each.reads, 0),
          derive: () => derivations.received(each, 0),
        }));
    }
    return nodes.flatMap((each) => {
      const node = run.node(each);
      const slot = defined(node.layout.slotOf.get(name), 'a relation');
      return node.find(slot, row).map(({ fact, ticks }) => {
        const tick = at(ticks, 0).from;
        const derive = () => derivations.held(node, slot, fact, tick);
        return { key: keyOfFact([each, fact]), tick, at: at(node.log.ticks, tick).at, derive };
      });
    });
  });
}

/** Names the fact that differs from the missing one only in its last value, if there is just one. */
function describeSimilar(derivations: Derivations, query: Query): string {
  const targets = query.targets.flatMap((target) => {
    const given = target.row.flatMap((pattern, column) => (pattern === null ? [] : [column]));
    return given.length < 2 ? [] : [{ ...target, row: target.row.with(Math.max(...given), null) }];
  });
  const [first, ...others] = occurrences(derivations, { ...query, targets });
  return first && others.every(({ key }) => key === first.key)
    ? `, but ${first.derive().fact} did`
    : '';
}

function describeCause(root: LazyStep): string {
  const { fact, node, note, kind } = causeOf(root, ({ premises }) => premises?.()[0]);
  if (note === undefined) return `The search for a cause reached its limit at ${fact}.`;
  const place = node === undefined || unreadKinds.includes(kind) ? '' : ` at ${node}`;
  return `Likeliest cause: no ${fact}${place} (${note}).`;
}
