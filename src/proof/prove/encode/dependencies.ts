/** Collects the functional dependencies that lemmas may assume of a component's relations. */

import { type Component, namesOf } from '../../../language/analysis/component.ts';
import { columnsOf } from '../../../language/analysis/dependencies/congruence.ts';
import {
  type Dependencies,
  equationsOf,
  inferDependencies,
} from '../../../language/analysis/dependencies/inference.ts';
import type { DependenciesOf } from './clause.ts';
import type { Dependency } from './relational.ts';

/** Returns a memoized lookup of each relation's declared and inferred dependencies. */
export function dependenciesIn(component: Component): DependenciesOf {
  const { program, role } = component;
  const inferred = inferDependencies(program);
  const known = new Map<string, readonly Dependency[]>();
  return (relation) => {
    const found = known.get(relation) ?? dependenciesOf(relation);
    known.set(relation, found);
    return found;
  };

  function dependenciesOf(relation: string): readonly Dependency[] {
    const visible = namesOf(component).get(relation);
    if (visible === undefined) return [];
    const index = (name: string): number =>
      visible.columns.findIndex((column) => column.name === name);
    const written = visible.dependencies.map(({ from, to }) => ({
      from: from.map(index),
      to: to.map(index),
    }));
    const ever = new Set(shapesOf(inferred, role.name, relation, 'ever').map(keyOf));
    const holdsEver = ({ from, to }: Shape): boolean =>
      to.every((column) => from.includes(column) || ever.has(keyOf({ from, to: [column] })));
    const declared = written.map((each) => ({ ...each, ever: holdsEver(each) }));
    const covered = new Set(
      declared.flatMap(({ from, to }) => to.map((column) => keyOf({ from, to: [column] }))),
    );
    const others = shapesOf(inferred, role.name, relation, 'tick')
      .filter((each) => !covered.has(keyOf(each)))
      .map((each) => ({ ...each, ever: ever.has(keyOf(each)) }));
    return [...declared, ...others];
  }
}

type Shape = Pick<Dependency, 'from' | 'to'>;

/** Returns the distinct inferred dependencies, each with one column on the right side. */
function shapesOf(
  dependencies: Dependencies,
  role: string,
  relation: string,
  scope: 'tick' | 'ever',
): readonly Shape[] {
  const shapes = equationsOf(dependencies, role, relation, scope).map(({ column, term }) => ({
    from: columnsOf(term),
    to: [column],
  }));
  return [...new Map(shapes.map((each) => [keyOf(each), each])).values()];
}

function keyOf({ from, to }: Shape): string {
  return `${from.join(',')}>${to.join(',')}`;
}
