/** The diagnostics of `lift`. */

import { defineMessages, type Messages } from '../../base/diagnostic.ts';

interface Table {
  LF0001: { problem: string };
  LF0002: { problem: string; help: string };
  LF0003: { problem: string; calls: string };
  LF0004: { problem: string };
  LF0005: { problem: string; calls: string };
}

export const liftMessages: Messages<Table> = defineMessages<Table>()({
  LF0001: {
    title: 'TypeScript syntax error',
    remedy: 'Correct the class at the marked place.',
    render: ({ problem }) => ({ message: problem }),
  },
  LF0002: {
    title: 'construct outside the subset',
    remedy: 'Rewrite it as the message says, or replicate the class with `--tolerate`.',
    render: ({ problem, help }) => ({
      message: problem,
      notes: [
        {
          message:
            'docs/reference/lattices.md#lifting describes the subset of TypeScript that can be lifted',
        },
      ],
      help: [help],
    }),
  },
  LF0003: {
    title: 'value outside the subset',
    remedy: 'Test for this case before the value is used.',
    render: ({ problem, calls }) => ({
      message: problem,
      notes: [{ message: `this happens in ${calls}` }],
      help: ['test for this case first'],
    }),
  },
  LF0004: {
    title: 'invalid order',
    remedy: 'Write `time`, a ranking such as `add < remove`, or both.',
    render: ({ problem }) => ({
      message: problem,
      help: [
        'write a timestamp (`time`), a ranking (`add < remove`) or both (`time, add < remove`)',
      ],
    }),
  },
  LF0005: {
    title: 'the generated program differs from the class',
    remedy: 'Write the methods of the listed calls in another way.',
    render: ({ problem, calls }) => ({
      message: problem,
      notes: [{ message: `this happens in ${calls}` }],
      help: ['`lift` misreads a construct that these calls use; write it in another way'],
    }),
  },
});
