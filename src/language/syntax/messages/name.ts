/** Errors about names and variables (IR02xx). */

import type { MessageTable } from '../../../base/diagnostic.ts';
import { quotedList } from '../../../base/quoted.ts';
import type { Span } from '../../../base/source.ts';
import { didYouMean } from '../../../base/suggest.ts';

export type NameTable = {
  IR0201: {
    name: string;
    role: string;
    builtin: boolean;
    nearest: string | null;
    declared: Span | null;
  };
  IR0202: { name: string; nearest: string | null };
  IR0203: { name: string; roles: readonly string[] };
  IR0204: { name: string; nearest: string | null };
  IR0205: { name: string; first: Span };
  IR0206: { name: string };
  IR0207: { first: Span };
  IR0208: { name: string; columns: readonly string[] };
  IR0209: { name: string; role: string; nearest: string | null };
  IR0210: { name: string; use: UnboundUse };
  IR0211: { name: string };
  IR0213: { name: string; nearest: string | null; known: readonly string[] };
  IR0214: { name: string; value: string };
  IR0215: { kind: 'parameter' | 'function' | 'type'; cycle: readonly string[] };
  IR0216: { name: string; kind: 'parameter' | 'variant' };
  IR0217: { path: string; reason: string; nearest: string | null };
  IR0218: { path: string; imports: readonly string[] };
  IR0219: { name: string; type: string; kind: 'field' | 'variant'; known: readonly string[] };
  IR0220: { name: string; choices: readonly string[] };
};

/** The kind of position in which an unbound variable is used. */
export type UnboundUse =
  | 'head'
  | 'negated'
  | 'condition'
  | 'argument'
  | 'delay'
  | 'fact'
  | 'route'
  | 'function'
  | 'conclusion';

/** The label under an unbound variable, for each kind of use. */
const unboundLabels: Readonly<Record<UnboundUse, string>> = {
  head: 'used in the head',
  negated: 'used in a negated atom',
  condition: 'used in a condition',
  argument: 'used in an expression',
  delay: 'used as a delay',
  fact: 'used in a fact that must be constant',
  route: 'not a column of this channel',
  function: 'not a parameter of this function',
  conclusion: 'does not occur in any positive atom of the invariant',
};

const unboundHelp: Readonly<Record<UnboundUse, string>> = {
  head: 'use it in a positive atom of the body, or define it with `x = ..`',
  negated: 'write `_` to match any value, or use the variable in a positive atom too',
  condition: 'use it in a positive atom of the body, or define it with `x = ..`',
  argument: 'use it in a positive atom of the body, or define it with `x = ..`',
  delay: 'use only constants and parameters in a delay',
  fact: 'write a constant, or declare a parameter: `param NAME = ..`',
  route: 'use only the columns of the channel in `by (..)` and `group (..)`',
  function: 'use only the parameters of the function and of the program',
  conclusion: 'use it in an atom of the body or of the conclusion',
};

export const nameMessages: MessageTable<NameTable> = {
  IR0201: {
    title: 'unknown relation',
    remedy: 'Correct the name, or declare the relation in this role.',
    render: ({ name, role, builtin, nearest, declared }) => ({
      message: `unknown relation \`${name}\``,
      label: builtin
        ? `not declared in role \`${role}\`; the built-in function of this name is not a condition`
        : `not a relation of role \`${role}\`, nor a channel, role or function`,
      labels:
        declared === null ? [] : [{ span: declared, message: `\`${nearest}\` is declared here` }],
      help:
        nearest === null
          ? [
              `declare it: \`relation ${name}(..)\` in role \`${role}\`, or a \`channel\``,
              ...(builtin ? [`or compare the function's value: \`${name}(..) == ..\``] : []),
            ]
          : [`did you mean \`${nearest}\`?`],
    }),
  },
  IR0202: {
    title: 'unknown type',
    remedy: 'Correct the name, or declare it.',
    render: ({ name, nearest }) => ({
      message: `unknown type \`${name}\``,
      help:
        nearest === null
          ? [
              'expected `int`, `bool`, `string`, a role name, a tuple, a list, a lattice, or a name declared by `type` or `enum`',
            ]
          : [`did you mean \`${nearest}\`?`],
    }),
  },
  IR0203: {
    title: 'unknown role',
    remedy: 'Correct the name, or declare it.',
    render: ({ name, roles }) => ({
      message: `unknown role \`${name}\``,
      help: didYouMean(name, roles),
    }),
  },
  IR0204: {
    title: 'unknown function',
    remedy: 'Correct the name, or declare it.',
    render: ({ name, nearest }) => ({
      message: `unknown function \`${name}\``,
      help:
        nearest === null
          ? [`declare it: \`function ${name}(..): .. = ..\``]
          : [`did you mean \`${nearest}\`?`],
    }),
  },
  IR0205: {
    title: 'duplicate declaration',
    remedy: 'Rename or remove one of the declarations.',
    render: ({ name, first }) => ({
      message: `\`${name}\` is declared twice`,
      labels: [{ span: first, message: 'first declared here' }],
      help: ['rename or remove one of the declarations'],
    }),
  },
  IR0206: {
    title: 'built-in function redeclared',
    remedy: 'Choose another name.',
    render: ({ name }) => ({
      message: `\`${name}\` is the name of a built-in function`,
      help: ['choose another name'],
    }),
  },
  IR0207: {
    title: 'second `workload` or `history` block',
    remedy: 'Merge the two blocks.',
    render: ({ first }) => ({
      message: 'a program can have only one `workload` block and one `history` block',
      labels: [{ span: first, message: 'the first block is here' }],
      help: ['merge the two blocks'],
    }),
  },
  IR0208: {
    title: 'unknown column',
    remedy: 'Use one of the names that the message suggests.',
    render: ({ name, columns }) => ({
      message: `unknown column \`${name}\``,
      help:
        didYouMean(name, columns).length > 0
          ? didYouMean(name, columns)
          : [`the columns are ${quotedList(columns)}`],
    }),
  },
  IR0209: {
    title: '`init` or `persist` without a matching relation',
    remedy: 'Correct the name, or declare the relation in this role.',
    render: ({ name, role, nearest }) => ({
      message: `\`${name}\` is not a relation of role \`${role}\``,
      help: nearest === null ? [] : [`did you mean \`${nearest}\`?`],
    }),
  },
  IR0210: {
    title: 'unbound variable',
    remedy: 'Bind the variable in a positive atom of the body, or with `=`.',
    render: ({ name, use }) => ({
      message: `the variable \`${name}\` is not bound`,
      label: unboundLabels[use],
      help: [unboundHelp[use]],
    }),
  },
  IR0211: {
    title: 'variable bound twice',
    remedy: 'Write `==` to compare.',
    render: ({ name }) => ({
      message: `\`${name}\` is already bound, so \`=\` cannot define it`,
      help: [`write \`${name} == ..\` to compare`],
    }),
  },
  IR0213: {
    title: 'unknown parameter',
    remedy: 'Use one of the names that the message suggests.',
    render: ({ name, nearest, known }) => {
      const message = `the program has no parameter \`${name}\``;
      if (nearest !== null) return { message, help: [`did you mean \`${nearest}\`?`] };
      if (known.length === 0) return { message, help: ['it has no parameters'] };
      const names = quotedList(known);
      return { message, help: [`its parameters are ${names}`] };
    },
  },
  IR0214: {
    title: 'parameter value is not an integer',
    remedy: 'Give the parameter an integer.',
    render: ({ name, value }) => ({
      message: `the parameter \`${name}\` must be an integer, not ${value}`,
    }),
  },
  IR0215: {
    title: 'cyclic definition',
    remedy: 'Break the cycle. Keep recursive data in a relation.',
    render: ({ kind, cycle }) => ({
      message: `the ${kind} \`${cycle[0] ?? ''}\` is defined in terms of itself`,
      notes: [{ message: `cycle: ${cycle.join(' -> ')}` }],
      help:
        kind === 'type'
          ? ['store the nested values in a relation, and refer to them by a key']
          : [],
    }),
  },
  IR0216: {
    title: 'assignment to a parameter or variant',
    remedy: 'Write `==` to compare.',
    render: ({ name, kind }) => ({
      message: `\`${name}\` is a ${kind} of ${kind === 'variant' ? 'an enum' : 'the program'}, so \`=\` cannot define it`,
      help: [`write \`${name} == ..\` to compare`],
    }),
  },
  IR0217: {
    title: 'imported file cannot be read',
    remedy: 'Correct the path, which is relative to the importing file.',
    render: ({ path, reason, nearest }) => ({
      message: `cannot import \`${path}\``,
      label: reason,
      help: [
        nearest === null
          ? 'create the file or correct the path, which is relative to the folder of the importing file'
          : `did you mean \`${nearest}\`?`,
      ],
    }),
  },
  IR0218: {
    title: 'import cycle',
    remedy: 'Remove the import. All files of a program share their declarations.',
    render: ({ path, imports }) => ({
      message: `importing \`${path}\` here closes a cycle`,
      notes: [{ message: imports.join(', ') }],
      help: ['remove this import: all files of a program already share their declarations'],
    }),
  },
  IR0219: {
    title: 'unknown field or variant',
    remedy: 'Use one of the names that the message suggests.',
    render: ({ name, type, kind, known }) => ({
      message: `\`${type}\` has no ${kind} \`${name}\``,
      help: [...didYouMean(name, known), `its ${kind}s are ${quotedList(known, ', ')}`],
    }),
  },
  IR0220: {
    title: 'ambiguous variant or record',
    remedy: 'Name the type, as the message shows.',
    render: ({ name, choices }) => ({
      message: `\`${name}\` fits several types`,
      help: [`write ${quotedList(choices, ' or ')}`],
    }),
  },
};
