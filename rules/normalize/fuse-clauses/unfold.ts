/** Unfolding: replaces an atom by the body of the clause that derives its relation. */

import { type Atom, atomOf, type Clause, type Literal } from '../../../src/language/ir/clause.ts';
import { type Expression, substitute, variable } from '../../../src/language/ir/expression.ts';
import { distinctNames, variablesOfClause } from '../../../src/language/ir/names.ts';
import { undefinedCase } from '../../../src/language/ir/partial-operations.ts';
import { boundBy } from '../../../src/language/ir/pattern.ts';
import type { Program } from '../../../src/language/ir/program.ts';

/**
 * Unfolds `definition` into the one atom of `reader` that reads it. Returns null unless the atom's
 * arguments are distinct variables or wildcards, and the definition's head has no aggregate. A
 * wildcard must not stand for a partial operation, which decides whether the fact exists.
 */
export function unfoldClause(program: Program, reader: Clause, definition: Clause): Clause | null {
  const { relation, args } = definition.head;
  const at = reader.body.findIndex((l) => l.kind === 'atom' && l.atom.relation === relation);
  const literal = reader.body[at];
  if (literal?.kind !== 'atom') return null;
  if (literal.atom.args.some((arg) => arg.kind !== 'variable' && arg.kind !== 'wildcard'))
    return null;
  const renaming = renameApart(definition, reader);
  const seen = new Set<string>();
  const computed: { readonly name: string; readonly value: Expression }[] = [];
  for (const [index, arg] of args.entries()) {
    const wanted = literal.atom.args[index];
    if (arg.kind !== 'plain') return null;
    if (wanted?.kind !== 'variable') {
      if (undefinedCase(program, arg.value) !== null) return null;
      continue;
    }
    if (seen.has(wanted.name)) return null;
    seen.add(wanted.name);
    // A head variable takes the reader's name. A repeated one, or an expression, needs a bind.
    const { value } = arg;
    if (value.kind === 'variable' && !isMapped(renaming, value.name, literal.atom)) {
      renaming.set(value.name, wanted);
    } else {
      computed.push({ name: wanted.name, value });
    }
  }
  const body = definition.body.map((each) => rename(each, renaming));
  const rest = reader.body.filter((_, index) => index !== at);
  // Substitute only in the values. The bound names are the reader's, and may coincide with the
  // definition's, as when `r(k / 2) :- s(k)` is read as `r(k)`.
  const values = computed.map(
    ({ name, value }): Literal => ({
      kind: 'bind',
      variable: name,
      value: substitute(value, renaming),
    }),
  );
  // The reader looks facts up by the columns that it joins on. If the definition computes such a
  // column, the unfolded clause could only scan.
  const stored = argumentsOf(body);
  const joined = [
    ...argumentsOf(rest),
    ...rest.flatMap((each) => (each.kind === 'bind' ? [each.variable] : [])),
  ];
  if ([...seen].some((name) => joined.includes(name) && !stored.includes(name))) return null;
  return { ...reader, body: [...body, ...values, ...rest] };
}

/** Whether the definition's variable is already mapped to an argument of the reader's atom. */
function isMapped(renaming: ReadonlyMap<string, Expression>, name: string, atom: Atom): boolean {
  const target = renaming.get(name);
  return target !== undefined && atom.args.includes(target);
}

/** Maps every variable of the definition to a name that neither clause uses. */
function renameApart(definition: Clause, reader: Clause): Map<string, Expression> {
  const own = variablesOfClause(definition);
  const hints = own.map((name) => `${name}1`);
  const fresh = distinctNames(hints, [...own, ...variablesOfClause(reader)]);
  return new Map(own.map((name, at) => [name, variable(fresh[at] ?? name)]));
}

/** Returns the variables that positive atoms bind, by which their facts can be looked up. */
function argumentsOf(literals: readonly Literal[]): readonly string[] {
  return literals.flatMap((literal) =>
    literal.kind === 'negated' ? [] : (atomOf(literal)?.args.flatMap(boundBy) ?? []),
  );
}

function rename(literal: Literal, renaming: ReadonlyMap<string, Expression>): Literal {
  switch (literal.kind) {
    case 'condition':
      return { ...literal, expression: substitute(literal.expression, renaming) };
    case 'bind': {
      const name = renaming.get(literal.variable);
      return {
        kind: 'bind',
        variable: name?.kind === 'variable' ? name.name : literal.variable,
        value: substitute(literal.value, renaming),
      };
    }
    default: {
      const args = literal.atom.args.map((arg) => substitute(arg, renaming));
      return { ...literal, atom: { ...literal.atom, args } };
    }
  }
}
