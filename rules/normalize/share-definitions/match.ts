/**
 * Finds relations of a role whose definitions are equal up to renaming, and removes all but one.
 */

import { groupBy } from '../../../src/base/collections.ts';
import { sortedStrings } from '../../../src/base/order.ts';
import { type Clause, type Literal, variablesIn } from '../../../src/language/ir/clause.ts';
import { renameInClause } from '../../../src/language/ir/edit.ts';
import { variable } from '../../../src/language/ir/expression.ts';
import { printClause } from '../../../src/language/ir/print/clause.ts';
import type { Program, Role } from '../../../src/language/ir/program.ts';
import type { PassProposal } from '../../../src/optimizer/rewrite/rule.ts';

/** The relation `name` of the role is removed, and its readers read `instead`. */
export interface Sharing {
  readonly role: string;
  readonly name: string;
  readonly instead: string;
}

/** The placeholder for a relation in its own definition. It is not a legal identifier. */
const ITSELF = 'this relation';

/** Proposes to replace each relation by the first declared relation with the same definition. */
export function* proposeSharing(program: Program): Iterable<PassProposal<Sharing>> {
  for (const role of program.roles) {
    const definitions = groupBy(role.clauses.filter(isDefinition), ({ head }) => head.relation);
    const defined = role.relations.flatMap(({ name }) => {
      const clauses = definitions.get(name) ?? [];
      return clauses.length === 0 ? [] : [{ name, text: definitionText(clauses, name) }];
    });
    for (const group of groupBy(defined, ({ text }) => text).values()) {
      const [first, ...others] = group;
      for (const { name } of others) {
        if (first !== undefined) yield sharing(program, role, name, first.name);
      }
    }
  }
}

function sharing(
  program: Program,
  role: Role,
  name: string,
  instead: string,
): PassProposal<Sharing> {
  const roles = program.roles.map((each) =>
    each === role ? withoutDuplicate(role, name, instead) : each,
  );
  return {
    at: role.name,
    change: { role: role.name, name, instead },
    after: { ...program, roles },
    summary: `reads \`${instead}\` instead of \`${name}\`, which has the same definition`,
  };
}

function withoutDuplicate(role: Role, name: string, instead: string): Role {
  return {
    ...role,
    relations: role.relations.filter((each) => each.name !== name),
    initial: role.initial.filter((each) => each.relation !== name),
    clauses: role.clauses
      .filter((clause) => clause.head.relation !== name)
      .map((clause) => renameInClause(clause, new Map([[name, instead]]), new Map())),
  };
}

function isDefinition({ kind }: Clause): boolean {
  return kind !== 'send';
}

/** Prints a definition in a form independent of variable names and of literal and clause order. */
function definitionText(clauses: readonly Clause[], name: string): string {
  return sortedStrings(clauses.map((clause) => printClause(canonical(clause, name)))).join('\n');
}

/** Sorts a clause's literals by shape, and numbers its variables in order of occurrence. */
function canonical(clause: Clause, name: string): Clause {
  const self = new Map([[name, ITSELF]]);
  const shape = (literal: Literal): string => {
    const blank = new Map(variablesIn([literal]).map((each) => [each, variable('v')]));
    return printClause(
      renameInClause(
        { ...clause, head: { ...clause.head, args: [] }, body: [literal] },
        self,
        blank,
      ),
    );
  };
  const body = [...groupBy(clause.body, shape)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, literals]) => literals);
  const ordered = { ...clause, body };
  const names = variablesIn(body);
  const numbered = new Map(names.map((each, at) => [each, variable(`v${at + 1}`)]));
  return renameInClause(ordered, self, numbered);
}
