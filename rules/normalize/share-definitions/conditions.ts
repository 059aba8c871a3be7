/** The side conditions of `normalize/share-definitions`. */

import { defined } from '../../../src/base/assert.ts';
import { printExpression } from '../../../src/language/ir/print/expression.ts';
import type { Relation, Role } from '../../../src/language/ir/program.ts';
import { printType } from '../../../src/language/ir/type.ts';
import type { PassCondition, PassMatch } from '../../../src/optimizer/rewrite/rule.ts';
import { no, yes } from '../../../src/proof/prove/condition-result.ts';
import { unwatchedRelation } from '../../shared/channel/conditions.ts';
import type { Sharing } from './match.ts';

interface Duplicates {
  readonly role: Role;
  readonly name: string;
  readonly instead: string;
}

function duplicatesOf({ before, change }: PassMatch<Sharing>): Duplicates {
  const role = before.roles.find((each) => each.name === change.role);
  const { name, instead } = change;
  return { role: defined(role, 'the changed role exists'), name, instead };
}

/** No invariant refers to the removed relation. */
export const duplicateUnwatched: PassCondition<Sharing> = unwatchedRelation(
  ({ change }) => change.name,
);

/** Both relations have the same schema, durability and initial facts. */
export const sameStorage: PassCondition<Sharing> = {
  name: 'kept-alike',
  holds: (match) => {
    const { role, name, instead } = duplicatesOf(match);
    if (storageSignature(role, name) === storageSignature(role, instead)) {
      return yes();
    }
    return no(`\`${name}\` and \`${instead}\` differ in schema, durability or initial facts`);
  },
};

/** Serializes a relation's types, dependencies, durability and initial facts, without any names. */
function storageSignature(role: Role, name: string): string {
  const { columns, dependencies, durable } = defined(
    role.relations.find((each) => each.name === name),
    'both relations belong to the role',
  );
  const facts = role.initial
    .filter((each) => each.relation === name)
    .map(({ args }) => args.map(printExpression));
  const at = (column: string): number => columns.findIndex((each) => each.name === column);
  const declared = dependencies.map(({ from, to }) => [from.map(at), to.map(at)]);
  const types = columns.map((each: Relation['columns'][number]) => printType(each.type));
  return JSON.stringify([types, declared, durable, facts]);
}
