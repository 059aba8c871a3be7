/** The part of a draft that describes one role: its inputs and outputs. */

import { quote, scalar, section } from './draft-text.ts';
import { compact, impurityOf } from './rust.ts';
import { type Names, Setup } from './setup.ts';
import {
  arityOf,
  atomsOf,
  type Declaration,
  declarationsOf,
  type Item,
  type Pipeline,
  type Rule,
} from './syntax.ts';
import { UNKNOWN } from './wiring.ts';

export interface DraftRole {
  readonly name: string;
  readonly file: string;
  /** The number of the program within its file, if the file has several. */
  readonly block: number | undefined;
  readonly items: readonly Item[];
  readonly rules: readonly Rule[];
}

/** Returns the entries of a role. `ends` are the declarations in which channels end. */
export function draftRole(
  role: DraftRole,
  ends: readonly Declaration[],
  names: Names,
): readonly string[] {
  const { name, file, block, items, rules } = role;
  const read = new Set(rules.flatMap(atomsOf).map(({ relation }) => relation));
  const inputs = declarationsOf(items, 'input', 'static').filter(
    (each) => read.has(each.relation) && !ends.includes(each),
  );
  const sources = declarationsOf(items, 'input', 'static', 'async');
  const fed = new Set([...rules, ...sources].map(({ relation }) => relation));
  const fedOutputs = declarationsOf(items, 'output').filter(({ relation }) => fed.has(relation));
  const outputs = new Map(fedOutputs.map(({ relation, sink }) => [relation, sink]));
  const isLog = (sink: Pipeline | undefined): boolean =>
    sink !== undefined && /\bdest_(sink|file)\(/.test(compact(sink));
  const onlyPrints = rules.every(({ relation }) => outputs.has(relation));
  const outputLines = [...outputs].flatMap(([relation, sink]) => {
    if (sink !== undefined && /print(ln)?!/.test(sink.code) && !isLog(sink))
      return [`${relation}: ${onlyPrints ? 'keep' : 'drop'} # it prints`];
    const fate = isLog(sink) ? 'durable # it writes a file' : `${UNKNOWN} # drop, keep or durable`;
    return [...quote(sink), `${relation}: ${fate}`];
  });
  const inputLines = inputs.flatMap((input) => draftInput(role, input, names));
  const logged = rules.filter(({ relation }) => isLog(outputs.get(relation)));
  const stable = afterLogging(rules, logged);
  return [
    `file: ${scalar(file)}`,
    ...(block === undefined ? [] : [`block: ${block}`]),
    `size: ${name}Count`,
    ...section('inputs', inputLines),
    ...section('outputs', outputLines),
    ...(stable.length === 0
      ? []
      : [`stable: [${stable.join(', ')}] # these wait until the log is on disk`]),
  ];
}

function draftInput(
  { items, rules }: DraftRole,
  { kind, relation, source }: Declaration,
  names: Names,
): readonly string[] {
  if (source === undefined || impurityOf(source) !== undefined)
    return [...quote(source), `${relation}: ${UNKNOWN}`];
  const setup = new Setup(source);
  if (setup.isStream() && arityOf(rules, relation) === 0)
    return [`${relation}: every 100 # ms, a guess`];
  const value = setup.input(names);
  const isKept = declarationsOf(items, 'persist').some((each) => each.relation === relation);
  const isOnce = kind === 'input' && setup.isOnce() && !isKept;
  const text = isOnce ? `{ initially: ${scalar(value)} }` : scalar(value);
  return [...(text.includes(UNKNOWN) ? quote(source) : []), `${relation}: ${text}`];
}

/** Finds the relations that hold one tick after a log record is written, to stand for its flush. */
function afterLogging(rules: readonly Rule[], logged: readonly Rule[]): readonly string[] {
  const relationsRead = (rule: Rule) => atomsOf(rule).map(({ relation }) => relation);
  const readsExactly = (rule: Rule, relations: readonly string[]): boolean =>
    relationsRead(rule).join() === relations.join();
  // The rule reads the log record itself, or the same relations as the rule that writes it.
  const follows = (rule: Rule): boolean =>
    rule.operator === ':+' &&
    logged.some(
      (log) => readsExactly(rule, [log.relation]) || readsExactly(rule, relationsRead(log)),
    );
  const heads = new Set(rules.map(({ relation }) => relation));
  return [...heads].filter((head) =>
    rules.filter(({ relation }) => relation === head).every(follows),
  );
}
