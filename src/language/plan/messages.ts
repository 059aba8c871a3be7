/**
 * Diagnostics for programs that cannot be profiled (PL00xx) and for invalid plan documents
 * (PL01xx).
 */

import { defineMessages, type Messages } from '../../base/diagnostic.ts';

type PlanMessages = {
  readonly PL0001: { readonly program: string };
  readonly PL0002: { readonly program: string; readonly fault: string };
  readonly PL0003: { readonly program: string; readonly answered: number };
};

export const planMessages: Messages<PlanMessages> = defineMessages<PlanMessages>()({
  PL0001: {
    title: 'a program without a workload',
    remedy: 'Declare what clients send in a `workload` block.',
    render: ({ program }) => ({
      message: `\`${program}\` declares no workload, so there is no cost to optimize`,
      help: [
        'declare what clients send: `workload { issue req(me, id) to leader until reply(id) }`',
      ],
    }),
  },
  PL0002: {
    title: 'a program that cannot be run',
    remedy: 'Find the fault with `optimize sim`.',
    render: ({ program, fault }) => ({
      message: `\`${program}\` cannot be measured: ${fault}`,
      help: [
        'costs are measured in a run of the workload; `optimize sim PROGRAM` shows such a run',
      ],
    }),
  },
  PL0003: {
    title: 'a program that leaves commands unanswered',
    remedy: 'Answer each command with the message that its `until` names.',
    render: ({ program, answered }) => ({
      message: `\`${program}\` leaves a workload command unanswered in a run without faults${answered === 0 ? '' : ` (after answering ${answered})`}`,
      help: [
        'every command must end with the message that its `until` names',
        'costs are measured in that run; `optimize sim PROGRAM --history` shows the client history',
      ],
    }),
  },
});

type CodecMessages = {
  readonly PL0101: { readonly file: string; readonly problem: string };
  readonly PL0102: { readonly file: string; readonly found: string; readonly expected: string };
  readonly PL0103: { readonly file: string; readonly field: string };
  readonly PL0104: {
    readonly file: string;
    readonly field: string;
    readonly found: string;
    readonly expected: string;
  };
  readonly PL0105: { readonly file: string };
  readonly PL0106: { readonly file: string; readonly problem: string };
  readonly PL0107: {
    readonly file: string;
    readonly field: string;
    readonly found: string;
    readonly expected: string;
  };
  readonly PL0108: { readonly file: string; readonly problem: string };
  readonly PL0109: { readonly file: string; readonly problem: string; readonly fewest: number };
};

const regenerateHelp = 'regenerate the plan: `optimize PROGRAM --out plan.json`';

export const codecMessages: Messages<CodecMessages> = defineMessages<CodecMessages>()({
  PL0101: {
    title: 'a plan that is not JSON',
    remedy: 'Name the file that `optimize PROGRAM --out FILE` wrote.',
    render: ({ file, problem }) => ({
      message: `${file} is not JSON: ${problem}`,
      help: ['a plan is the file that `optimize PROGRAM --out plan.json` writes'],
    }),
  },
  PL0102: {
    title: 'a plan with the wrong schema',
    remedy: 'Optimize the program again with this version.',
    render: ({ file, found, expected }) => ({
      message: `${file} has ${found === 'missing' ? 'no schema' : `the schema ${found}`}, expected "${expected}"`,
      help: ['regenerate the plan with this version: `optimize PROGRAM --out plan.json`'],
    }),
  },
  PL0103: {
    title: 'a plan that lacks a required field',
    remedy: 'Optimize the program again, and do not edit the plan.',
    render: ({ file, field }) => ({
      message: `${file} lacks \`${field}\``,
      help: [regenerateHelp],
    }),
  },
  PL0104: {
    title: 'a plan field with an invalid value',
    remedy: 'Optimize the program again, and do not edit the plan.',
    render: ({ file, field, found, expected }) => ({
      message: `${file}: \`${field}\` is ${found}, expected ${expected}`,
    }),
  },
  PL0105: {
    title: 'a plan whose program was changed',
    remedy: 'Optimize the program again, and do not edit the plan.',
    render: ({ file }) => ({
      message: `${file}: \`program.text\` does not match the hash in \`program.sha256\``,
      notes: [{ message: 'the proofs of a plan apply only to the original text' }],
      help: [regenerateHelp],
    }),
  },
  PL0106: {
    title: 'a plan that is not a deployment of its program',
    remedy: 'Optimize the program again, and do not edit the plan.',
    render: ({ file, problem }) => ({
      message: `${file}: \`ir\` is not a plan of \`program.text\`: ${problem}`,
      help: [regenerateHelp],
    }),
  },
  PL0107: {
    title: 'a plan that contradicts itself',
    remedy: 'Optimize the program again, and do not edit the plan.',
    render: ({ file, field, found, expected }) => ({
      message: `${file}: \`${field}\` is ${found}, but the programs in the plan imply ${expected}`,
      help: [regenerateHelp],
    }),
  },
  PL0108: {
    title: 'a plan that does not match its certificate',
    remedy: 'Optimize the program again, and do not edit the plan.',
    render: ({ file, problem }) => ({
      message: `${file} does not match its certificate: ${problem}`,
      help: [regenerateHelp],
    }),
  },
  PL0109: {
    title: 'a placement that does not fit its plan',
    remedy: 'Correct the placement, or optimize the program again.',
    render: ({ file, problem, fewest }) => ({
      message: `${file}: \`plan.placement\` is wrong: ${problem}`,
      help: [
        `correct it, or optimize the program again; \`--machines ${fewest}\` gives the smallest placement that keeps all members apart`,
      ],
    }),
  },
});
