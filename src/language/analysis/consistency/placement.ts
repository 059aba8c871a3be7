/** Whether the facts of a relation depend on the process that holds them. */

import { type Expression, variable, variablesOf } from '../../ir/expression.ts';
import { partitionsOf } from '../../ir/size.ts';
import { type Dataflow, groupColumns, type Producer, type Stream } from './dataflow.ts';
import { hasSubterm, replaced, sameTerm, termKey, Unknowns } from './terms.ts';

export function mentionsMe(expression: Expression): boolean {
  return hasSubterm(expression, ({ kind }) => kind === 'me');
}

/**
 * Checks that the columns of a fact determine its partition. Otherwise the partitions hold
 * separate copies of the relation.
 */
export function hasHomePartition(flow: Dataflow, stream: Stream): boolean {
  if (partitionsOf(flow.program, stream.role.name) === 1) return true;
  return routesTo(flow, stream, []).some((route) => follows(flow, stream, route, []));
}

const depthMax = 8;

/** Returns the routes of the messages behind a stream, as tuples over the stream's column names. */
function routesTo(flow: Dataflow, stream: Stream, path: readonly Stream[]): readonly Expression[] {
  if (stream.channel !== null) return [{ kind: 'tuple', items: stream.channel.route }];
  if (path.includes(stream) || path.length > depthMax / 2) return [];
  const routes: Expression[] = [];
  for (const { head, read } of stream.producers.flatMap((producer) => linksOf(flow, producer))) {
    for (const route of routesTo(flow, read.stream, [...path, stream])) {
      const overHead = translated(route, read, head);
      if (overHead !== null) routes.push(overHead);
    }
  }
  return routes;
}

/** Checks, by induction over derivations, that each fact is in the partition that `route` selects. */
function follows(
  flow: Dataflow,
  stream: Stream,
  route: Expression,
  assumed: readonly string[],
): boolean {
  if (stream.channel !== null)
    return routesTo(flow, stream, []).some((own) => sameTerm(reduced(own), reduced(route)));
  const claim = `${stream.name} ${termKey(route)}`;
  if (assumed.includes(claim)) return true;
  // Initial facts are in every partition, so what they derive has no home.
  const isEverywhere =
    stream.kind !== 'relation' || (assumed.length > 0 && stream.initial.length > 0);
  if (isEverywhere || assumed.length > depthMax) return false;
  const readsFromPartition = ({ head, read }: Link): boolean => {
    const overRead = translated(route, head, read);
    return overRead !== null && follows(flow, read.stream, overRead, [...assumed, claim]);
  };
  return stream.producers.every((producer) => linksOf(flow, producer).some(readsFromPartition));
}

interface Occurrence {
  readonly stream: Stream;
  readonly args: readonly Expression[];
}

/** The head of a clause and one atom of its body, over the same unknowns. */
type Link = Record<'head' | 'read', Occurrence>;

function linksOf(flow: Dataflow, producer: Producer): readonly Link[] {
  const { present, term } = new Unknowns().instance(producer.clause.body);
  const head = { stream: producer.target, args: groupColumns(producer).map(term) };
  return present.map(({ relation, args }) => ({
    head,
    read: { stream: flow.at(producer.role, relation), args },
  }));
}

/** Rewrites a term over the columns of one atom to the columns of another, if that is possible. */
function translated(term: Expression, from: Occurrence, to: Occurrence): Expression | null {
  const names = ({ stream }: Occurrence) => stream.columns.map(({ name }) => variable(name));
  const argumentOf = (name: Expression) =>
    from.args[names(from).findIndex((each) => sameTerm(each, name))];
  const nameOf = (arg: Expression) => names(to)[to.args.findIndex((each) => sameTerm(each, arg))];
  const value = replaced(term, argumentOf);
  const result = replaced(value, (sub) => (variablesOf(sub).length === 0 ? sub : nameOf(sub)));
  const hasUnknowns = variablesOf(result).some((name) => name.startsWith('#'));
  return hasUnknowns ? null : result;
}

/** Simplifies `x % n % n` to `x % n`. */
function reduced(term: Expression): Expression {
  return replaced(term, (sub) => {
    if (sub.kind !== 'binary' || sub.operator !== '%') return undefined;
    const { left, right } = sub;
    const repeats = left.kind === 'binary' && left.operator === '%' && sameTerm(left.right, right);
    return repeats ? reduced(left) : undefined;
  });
}
