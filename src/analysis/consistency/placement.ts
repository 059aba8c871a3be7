/** Whether the facts of a relation depend on the process that holds them. */

import { type Expression, variable, variablesOf } from '../../ir/expression.ts';
import { partitionsOf } from '../../ir/size.ts';
import { type Dataflow, groupColumns, type Stream } from './dataflow.ts';
import { hasSubterm, replaced, sameTerm, Unknowns } from './terms.ts';

export function mentionsMe(expression: Expression): boolean {
  return hasSubterm(expression, ({ kind }) => kind === 'me');
}

/**
 * Checks that the columns of a fact determine its partition. Otherwise the partitions hold
 * separate copies of the relation.
 */
export function hasHomePartition(flow: Dataflow, stream: Stream): boolean {
  return partitionsOf(flow.program, stream.role.name) === 1 || routeOf(flow, stream, []) !== null;
}

/** Returns the route of the messages behind a stream, as a tuple over the stream's column names. */
function routeOf(flow: Dataflow, stream: Stream, path: readonly Stream[]): Expression | null {
  if (stream.channel !== null) return { kind: 'tuple', items: stream.channel.route };
  if (path.includes(stream) || path.length > 4) return null;
  const names = stream.columns.map(({ name }) => variable(name));
  const routes = stream.producers.map((producer) => {
    const { present, term } = new Unknowns().instance(producer.clause.body);
    const head = groupColumns(producer).map(term);
    return present.flatMap(({ relation, args }) => {
      const source = flow.at(stream.role, relation);
      const route = routeOf(flow, source, [...path, stream]);
      if (route === null) return [];
      const inBody = replaced(
        route,
        (sub) => args[source.columns.findIndex(({ name }) => sameTerm(variable(name), sub))],
      );
      const inHead = replaced(
        inBody,
        (sub) => names[head.findIndex((each) => sameTerm(each, sub))],
      );
      return variablesOf(inHead).some((name) => name.startsWith('#')) ? [] : [inHead];
    });
  });
  return (
    routes[0]?.find((route) => routes.every((own) => own.some((each) => sameTerm(each, route)))) ??
    null
  );
}
