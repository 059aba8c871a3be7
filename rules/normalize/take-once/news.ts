/** Clauses that derive of every message what nearly all messages say alike: they may remember what they have derived. */

import { keepingOf } from '../../../src/analysis/shape.ts';
import { type Clause, type Head, presentAtoms } from '../../../src/ir/clause.ts';
import { variable } from '../../../src/ir/expression.ts';
import type { Program, Relation, Role } from '../../../src/ir/program.ts';
import { inboundChannels } from '../../../src/ir/schema.ts';
import { readsOf } from '../../../src/rewrite/part.ts';
import type { ProgramProposal } from '../../../src/rewrite/program-change.ts';
import { freshName } from '../../shared/channel/channel-use.ts';
import { keeping } from '../../shared/channel/dedupe.ts';

export function* repeatedNews(program: Program): Iterable<ProgramProposal> {
  for (const role of program.roles) {
    const channels = new Set(inboundChannels(program, role.name).map(({ name }) => name));
    const kept = new Set(role.clauses.flatMap((each) => keepingOf(each)?.relation ?? []));
    for (const clause of role.clauses) {
      const [channel, ...others] = readsOf(clause);
      if (clause.kind !== 'now' || channel === undefined || others.length > 0) continue;
      if (!channels.has(channel) || !kept.has(clause.head.relation)) continue;
      // Without others that read the channel there is nothing to tell them apart from.
      const isAlone = role.clauses.every(
        (each) => each === clause || !readsOf(each).includes(channel),
      );
      const relation = role.relations.find(({ name }) => name === clause.head.relation);
      if (isAlone || relation === undefined || columnsTold(clause, channel) === null) continue;
      yield remembering(program, role, { clause, channel, relation });
    }
  }
}

/** Which columns of the message the head's arguments are; null where one isn't just that. */
export function columnsTold(clause: Clause, channel: string): readonly number[] | null {
  const [read] = presentAtoms(clause, channel);
  const told = clause.head.args.map((arg) => {
    const value = arg.kind === 'plain' && arg.value.kind === 'variable' ? arg.value : null;
    return (read?.args ?? []).findIndex(
      (given) => given.kind === 'variable' && given.name === value?.name,
    );
  });
  return told.length > 0 && !told.includes(-1) ? told : null;
}

interface Repeating {
  readonly clause: Clause;
  readonly channel: string;
  readonly relation: Relation;
}

function remembering(
  program: Program,
  role: Role,
  { clause, channel, relation }: Repeating,
): ProgramProposal {
  const news = freshName(program, `${relation.name}News`);
  const told = freshName(program, `${relation.name}Told`);
  const args = clause.head.args.flatMap((arg) => (arg.kind === 'plain' ? [arg.value] : []));
  const columns = relation.columns.map(({ name }) => variable(name));
  const headOf = (name: string): Head => ({
    relation: name,
    args: columns.map((value) => ({ kind: 'plain', value })),
    destination: null,
  });
  const ofNews: Clause['body'] = [
    { kind: 'atom', atom: { relation: news, args: columns, at: null } },
  ];
  const made: readonly Clause[] = [
    {
      ...clause,
      head: { ...clause.head, relation: news },
      body: [...clause.body, { kind: 'negated', atom: { relation: told, args, at: null } }],
    },
    {
      id: `${clause.id}Derives`,
      kind: 'now',
      head: headOf(relation.name),
      body: ofNews,
      written: 'clause',
    },
    { id: `${clause.id}Tells`, kind: 'next', head: headOf(told), body: ofNews, written: 'clause' },
    keeping(`${clause.id}Told`, told, relation),
  ];
  const plain = { columns: relation.columns, dependencies: [], durable: false };
  const changed: Role = {
    ...role,
    relations: [...role.relations, { name: news, ...plain }, { name: told, ...plain }],
    clauses: role.clauses.flatMap((each) => (each === clause ? made : [each])),
  };
  return {
    at: role.name,
    change: { kind: 'news', role: role.name, channel, clause: clause.id, news, told },
    after: { ...program, roles: program.roles.map((each) => (each === role ? changed : each)) },
    summary: `takes each \`${relation.name}\` of \`${channel}\` once`,
  };
}
