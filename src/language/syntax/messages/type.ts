/** Errors about types and arity (IR03xx). */

import { counted } from '../../../base/counted.ts';
import type { MessageTable } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import { type Column, printType } from '../../ir/type.ts';

export type TypeTable = {
  IR0301: {
    text: string;
    found: string;
    expected: string;
    /** The thing that requires the type, as a noun phrase. */
    of: string;
    declared: Span | null;
  };
  IR0302: {
    name: string;
    columns: readonly Column[];
    given: number;
    declared: Span | null;
  };
  IR0303: { operator: string; found: string };
  IR0304: { name: string; parameters: readonly string[]; given: number; declared: Span | null };
  IR0305: object;
  IR0306: object;
  IR0307: { what: string; reason: string };
  IR0308: { role: string; what: 'members' | 'parts' | 'groups'; text: string; value: number };
  IR0309: object;
  IR0310: { index: number; found: string };
  IR0311: { problem: 'aggregate' | 'free'; name: string };
  IR0312: { problem: 'several' | 'unbound'; name: string };
  IR0313: { name: string };
  IR0314: { name: string };
  IR0318: object;
  IR0319: { name: string; first: Span };
  IR0320: { what: string; help: string };
  IR0321: { type: string; missing: readonly string[] };
  IR0322: { text: string; found: string; expected: 'record' | 'collection' };
  IR0323: { name: string; sizeMax: number; depthMax: number };
  IR0317: { name: string; found: readonly string[]; signatures: readonly string[] };
};

export const typeMessages: MessageTable<TypeTable> = {
  IR0301: {
    title: 'type mismatch',
    remedy: 'Change the value or the declaration, so that their types agree.',
    render: ({ text, found, expected, of, declared }) => ({
      message: `\`${shortened(text)}\` is ${found}, but ${of} is ${expected}`,
      label: `expected ${expected}`,
      labels: declaredHere(declared),
    }),
  },
  IR0302: {
    title: 'wrong number of columns',
    remedy: 'Give one argument per column. In a body, `_` skips one.',
    render: ({ name, columns, given, declared }) => {
      const missing = columns.slice(given).map((c) => `\`${c.name}: ${printType(c.type)}\``);
      return {
        message: `\`${name}\` has ${counted(columns.length, 'column')}, but is used with ${given}`,
        label:
          missing.length > 0
            ? `missing ${missing.join(', ')}`
            : `${given - columns.length} too many`,
        labels: declaredHere(declared),
        help: missing.length > 0 ? ['in a body, write `_` for a column that you do not need'] : [],
      };
    },
  },
  IR0303: {
    title: 'comparison of unordered values',
    remedy: 'Order only integers, strings, ids, declared types and tuples.',
    render: ({ operator, found }) => ({
      message: `\`${operator}\` needs ordered values, but this is ${found}`,
      help: ['only integers, strings, ids, declared types and tuples are ordered'],
    }),
  },
  IR0304: {
    title: 'wrong number of function arguments',
    remedy: 'Give one argument per parameter.',
    render: ({ name, parameters, given, declared }) => ({
      message: `\`${name}\` takes ${counted(parameters.length, 'argument')}, but is called with ${given}`,
      label: `\`${name}(${parameters.join(', ')})\``,
      labels: declaredHere(declared),
    }),
  },
  IR0305: {
    title: '`_` where a value is needed',
    remedy: 'Use a variable or a constant.',
    render: () => ({
      message: 'expected a value, found `_`',
      help: ['`_` is allowed only as an argument of a body atom; use a variable here'],
    }),
  },
  IR0306: {
    title: '`me` where there is no current node',
    remedy: 'In an invariant, bind the node that holds a fact: `r@p(..)`.',
    render: () => ({
      message: '`me` is not available here, because there is no current node',
      help: ['in an invariant, bind the node that holds a fact: `r@p(..)`'],
    }),
  },
  IR0307: {
    title: 'expression is not a constant',
    remedy: 'Compute it from constants and parameters only.',
    render: ({ what, reason }) => ({
      message: `${what} must be an integer computed from constants and parameters`,
      label: reason,
    }),
  },
  IR0308: {
    title: 'role without members, partitions or groups',
    remedy: 'Make the value at least 1.',
    render: ({ role, what, text, value }) => ({
      message: `role \`${role}\` would have no ${what === 'parts' ? 'partitions' : what}: \`${text}\` is ${value}`,
      label: 'must be at least 1',
      help:
        text === String(value) ? [] : ['change the values of the parameters in this expression'],
    }),
  },
  IR0309: {
    title: 'type is not a lattice',
    remedy: 'Use a lattice, such as `max<..>` or `set<..>`.',
    render: () => ({
      message: 'expected a lattice, because the values of a `map` or `lex` are merged',
      help: [
        'write `max<..>`, `min<..>`, `set<..>`, `or`, `map<..>`, `lex<..>` or a declared lattice',
      ],
    }),
  },
  IR0310: {
    title: 'tuple component does not exist',
    remedy: 'Number the components of a tuple from 0, and name the fields of a record.',
    render: ({ index, found }) => ({
      message: `${found} has no component ${index}`,
      help: ['only tuples have components, numbered from 0; the fields of a record have names'],
    }),
  },
  IR0311: {
    title: 'invalid use of `index`',
    remedy: 'Rank all variables of the head, and move other aggregates to another clause.',
    render: ({ problem, name }) =>
      problem === 'aggregate'
        ? {
            message: 'a head with `index<..>` cannot have another `index` or an aggregate',
            help: ['compute the other one in a separate clause'],
          }
        : {
            message: `\`${name}\` is in the head, but is not among the values that \`index<..>\` ranks`,
            label: 'several facts could get the same rank',
            help: [`add it to the ranked values: \`index<.., ${name}>\``],
          },
  },
  IR0312: {
    title: 'invalid use of `default .. over`',
    remedy: 'Give all aggregates the same `over` atom, and bind the group in it.',
    render: ({ problem, name }) =>
      problem === 'several'
        ? {
            message:
              'all aggregates of a head must have the same `over`, because they share their groups',
            help: ['write the same `over ..` after each aggregate, or split the clause'],
          }
        : {
            message: `\`${name}\` has no value in an empty group`,
            label: 'not bound by the atom after `over`',
            help: [
              'the facts of the atom after `over` define the groups, so use this variable in that atom',
            ],
          },
  },
  IR0313: {
    title: 'lattice built from a declared lattice',
    remedy: 'Use plain types or built-in lattices as elements.',
    render: ({ name }) => ({
      message: `the element type of lattice \`${name}\` cannot contain a declared lattice`,
      help: ['use plain types or built-in lattices'],
    }),
  },
  IR0314: {
    title: 'relation inside an expression',
    remedy: 'Read the relation in a separate literal.',
    render: ({ name }) => ({
      message: `\`${name}\` is not a function, so it cannot be used in an expression`,
      help: [`read it in a separate literal: \`.., ${name}(..)\``],
    }),
  },
  IR0318: {
    title: '`_` inside a tuple of a negated atom',
    remedy: 'Derive a relation with the components as columns, and negate that.',
    render: () => ({
      message:
        'a tuple or record in a negated atom is compared as a whole, so it needs all its parts',
      help: ['derive a relation with the components as columns, and negate that instead'],
    }),
  },
  IR0319: {
    title: 'lattice parameters of different types',
    remedy: 'Give both parameters the same type.',
    render: ({ name, first }) => ({
      message: `both parameters of lattice \`${name}\` must have the same type`,
      labels: [{ span: first, message: 'the first parameter has this type' }],
    }),
  },
  IR0320: {
    title: 'type cannot be inferred',
    remedy: 'Use the value where its type is declared, as the message shows.',
    render: ({ what, help }) => ({
      message: `the type of ${what} cannot be inferred`,
      help: [help],
    }),
  },
  IR0321: {
    title: 'missing field',
    remedy: 'Give every field. Only a pattern may omit some.',
    render: ({ type, missing }) => ({
      message: `this \`${type}\` lacks ${counted(missing.length, 'field')}`,
      help: [
        `add \`${missing.map((name) => `${name}: ..`).join(', ')}\`; only a pattern may omit fields`,
      ],
    }),
  },
  IR0322: {
    title: 'not a record or collection',
    remedy: 'Read fields only of records, and elements only of lists, sets and maps.',
    render: ({ text, found, expected }) => ({
      message: `\`${shortened(text)}\` is ${found}, not a ${expected}`,
      help: [
        expected === 'record'
          ? 'only a type declared as `type Name = { field: .. }` has fields'
          : 'only a list, a set or a map has elements',
      ],
    }),
  },
  IR0323: {
    title: 'type too large',
    remedy: 'Store the nested values in a relation, and refer to them by a key.',
    render: ({ name, sizeMax, depthMax }) => ({
      message: `the type \`${name}\` expands to more than ${sizeMax} parts or ${depthMax} levels`,
      help: ['store the nested values in a relation, and refer to them by a key'],
    }),
  },
  IR0317: {
    title: 'wrong argument types for a built-in function',
    remedy: 'Use one of the signatures that the message lists.',
    render: ({ name, found, signatures }) => ({
      message: `\`${name}\` cannot be called with ${found.join(' and ')}`,
      notes: signatures.map((signature) => ({ message: `it accepts \`${signature}\`` })),
    }),
  },
};

/** Returns a "declared here" label, or none if the declaration has no span. */
export function declaredHere(
  declared: Span | null,
): readonly { readonly span: Span; readonly message: string }[] {
  return declared === null ? [] : [{ span: declared, message: 'declared here' }];
}

function shortened(text: string): string {
  return text.length > 50 ? `${text.slice(0, 47)}...` : text;
}
