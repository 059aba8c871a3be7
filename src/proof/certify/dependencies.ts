/**
 * Proofs assume the keys and dependencies that the user declared. A step could declare others, so
 * the checker keeps only those that every text of the chain has carried along.
 */

import type { Channel, Program, StaticRelation } from '../../language/ir/program.ts';
import { baseRole } from '../../language/ir/schema.ts';

type Declaration = Pick<Channel | StaticRelation, 'name' | 'columns' | 'dependencies'>;

/** Returns `after` without the dependencies that `before` does not declare on the same columns. */
export function withInheritedDependencies(before: Program, after: Program): Program {
  const declared = new Set<string>();
  mapDeclarations(before, (each, member) => {
    for (const identity of identitiesOf(each, member)) declared.add(identity);
    return each;
  });
  return mapDeclarations(after, (each, member) => {
    const identities = identitiesOf(each, member);
    const dependencies = each.dependencies.filter((_, at) => declared.has(identities[at] ?? ''));
    return { ...each, dependencies };
  });
}

/** Columns are compared by position, because a step may rename them. */
function identitiesOf({ name, columns, dependencies }: Declaration, member: string): string[] {
  const positions = (names: readonly string[]): readonly number[] =>
    names.map((column) => columns.findIndex((each) => each.name === column));
  return dependencies.map(({ from, to }) =>
    JSON.stringify([member, name, columns.length, positions(from), positions(to)]),
  );
}

function mapDeclarations(
  program: Program,
  change: <T extends Declaration>(declaration: T, member: string) => T,
): Program {
  const channels = program.channels.map((each) => change(each, baseRole(program, each.to)));
  const roles = program.roles.map((role) => {
    const member = baseRole(program, role.name);
    const relations = role.relations.map((each) => change(each, member));
    return { ...role, relations, statics: role.statics.map((each) => change(each, member)) };
  });
  return { ...program, channels, roles };
}
