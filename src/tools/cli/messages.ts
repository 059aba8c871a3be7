/**
 * Diagnostics for errors in the command line and in the files that it names. They share the range
 * CF00xx with `src/tools/api/messages.ts`.
 */

import { defineMessages, type Messages } from '../../base/diagnostic.ts';
import { didYouMean } from '../../base/suggest.ts';

type CommandMessages = {
  readonly CF0090: {
    readonly what: string;
    readonly problem: string;
    readonly help: readonly string[];
  };
  readonly CF0001: { readonly file: string; readonly candidates: readonly string[] };
  readonly CF0002: { readonly file: string };
  readonly CF0003: { readonly file: string; readonly problem: string };
  readonly CF0004: { readonly file: string };
  readonly CF0005: { readonly flag: string; readonly text: string; readonly expected: string };
  readonly CF0006: {
    readonly kind: string;
    readonly name: string;
    readonly candidates: readonly string[];
  };
  readonly CF0007: { readonly file: string; readonly problem: string };

  readonly CF0009: { readonly file: string; readonly command: string };
  readonly CF0095: { readonly folder: string; readonly extensions: readonly string[] };
  readonly CF0096: { readonly file: string };
  readonly CF0011: { readonly word: string; readonly candidates: readonly string[] };
  readonly CF0012: { readonly steps: number; readonly step: string };

  readonly CF0060: { readonly problem: string; readonly help: readonly string[] };
  readonly CF0061: { readonly file: string; readonly problem: string };
  readonly CF0062: { readonly address: string; readonly code: string };
  readonly CF0063: { readonly problem: string; readonly help: string };
  readonly CF0064: { readonly problem: string; readonly help: string };
  readonly CF0016: { readonly flag: string };

  readonly CF0018: { readonly file: string; readonly what: string; readonly flag: string };
  readonly CF0019: {
    readonly problem: string;
    readonly guesses: readonly string[];
    readonly command: string;
  };
  readonly CF0076: { readonly file: string };
  readonly CF0020: { readonly file: string; readonly command: string };
  readonly CF0022: { readonly flag: string };
  readonly CF0040: { readonly format: string };
  readonly CF0041: { readonly flag: string; readonly format: string };
  readonly CF0044: { readonly flag: string };
  readonly CF0097: { readonly flag: string };
  readonly CF0045: { readonly cause: string; readonly folder: string };
  readonly CF0046: { readonly cause: string; readonly folder: string };
  readonly CF0042: { readonly file: string };
  readonly CF0043: Readonly<Record<never, never>>;
  readonly CF0015: { readonly folder: string };
  readonly CF0014: { readonly format: string };
};

export const commandMessages: Messages<CommandMessages> = defineMessages<CommandMessages>()({
  CF0001: {
    title: 'a file that does not exist',
    remedy: 'Correct the path.',
    render: ({ file, candidates }) => ({
      message: `there is no file ${file}`,
      help: didYouMean(file, candidates),
    }),
  },
  CF0090: {
    title: 'a peers file, credentials or `--autoscale` that cannot be used',
    remedy: 'Correct what the message names. `optimize credentials` issues new certificates.',
    render: ({ what, problem, help }) => ({ message: `${what} cannot be used: ${problem}`, help }),
  },
  CF0002: {
    title: 'a directory where a file is expected',
    remedy: 'Name a file in the directory.',
    render: ({ file }) => ({
      message: `${file} is a directory, expected a file`,
      help: [`name a file in it, such as \`${file.replace(/\/+$/, '')}/NAME\``],
    }),
  },
  CF0003: {
    title: 'a file that cannot be read',
    remedy: 'Check the permissions and the size of the file.',
    render: ({ file, problem }) => ({ message: `${file} cannot be read: ${problem}` }),
  },
  CF0004: {
    title: 'a file that is not UTF-8 text',
    remedy: 'Save the file with UTF-8 encoding.',
    render: ({ file }) => ({
      message: `${file} is not UTF-8 text`,
      help: ['save the file with UTF-8 encoding'],
    }),
  },
  CF0005: {
    title: 'an invalid value for a flag',
    remedy: 'Give a value of the kind that the message expects.',
    render: ({ flag, text, expected }) => ({
      message: `${flag} got \`${text}\`, expected ${expected}`,
    }),
  },
  CF0006: {
    title: 'an unknown name',
    remedy: 'Use one of the names that the message suggests.',
    render: ({ kind, name, candidates }) => ({
      message: `there is no ${kind} \`${name}\``,
      help:
        candidates.length === 0
          ? [`the input has no ${kind} at all`]
          : [...didYouMean(name, candidates), `expected one of: ${candidates.join(', ')}`],
    }),
  },
  CF0007: {
    title: 'a file that cannot be written',
    remedy: 'Choose a path in a writable folder that is not an input.',
    render: ({ file, problem }) => ({ message: `${file} cannot be written: ${problem}` }),
  },
  CF0009: {
    title: 'a program where a plan is expected',
    remedy: 'Create a plan with `optimize PROGRAM --out plan.json`.',
    render: ({ file, command }) => ({
      message: `\`${command}\` takes a plan, and ${file} is a program`,
      help: [`create a plan with \`optimize ${file} --out plan.json\``],
    }),
  },
  CF0095: {
    title: 'a folder without files to import',
    remedy: 'Name the source files, or the folder that holds them directly.',
    render: ({ folder, extensions }) => ({
      message: `${folder} has no file that ends in ${extensions.join(' or ')}`,
      help: ['name the files of the program, or the folder that holds them directly'],
    }),
  },
  CF0096: {
    title: 'an import without its wiring file',
    remedy: 'Complete the draft that was written, and run the command again.',
    render: ({ file }) => ({
      message: `the program needs a wiring file, so a draft was written to ${file}`,
      help: ['review and complete the draft, then run the same command again'],
    }),
  },
  CF0011: {
    title: 'a word that is neither a command nor a file',
    remedy: 'Look the command up in `optimize help --all`.',
    render: ({ word, candidates }) => ({
      message: `\`${word}\` is neither a command nor a file`,
      help: [...didYouMean(word, candidates), '`optimize --help` lists the commands'],
    }),
  },
  CF0012: {
    title: 'a step that the plan does not have',
    remedy: 'Use a number that `optimize trace` lists.',
    render: ({ steps, step }) => ({
      message: `there is no step ${step}`,
      help: [
        steps === 0 ? 'the plan equals the original and has no steps' : `steps are 1 to ${steps}`,
      ],
    }),
  },
  CF0014: {
    title: 'an output format that this version does not have',
    remedy: 'Use a format that `optimize help emit` lists.',
    render: ({ format }) => ({
      message: `the format \`${format}\` is not part of this version`,
      help: ['`optimize help emit` lists the formats'],
    }),
  },
  CF0015: {
    title: '`latest` without a saved run',
    remedy: 'Optimize a program in this directory first, or name a plan file.',
    render: ({ folder }) => ({
      message: `\`latest\` needs a saved run, and there is none under ${folder} in the working directory`,
      help: ['save a run with `optimize PROGRAM`, or name a plan file'],
    }),
  },
  CF0060: {
    title: 'a gateway that cannot start',
    remedy: 'Check the token, the credentials, the peers file and the address.',
    render: ({ problem, help }) => ({ message: `the gateway cannot start: ${problem}`, help }),
  },
  CF0061: {
    title: 'a document that the explorer cannot show',
    remedy: 'Name the JSON output of `verify`, `bench` or `sim --events`.',
    render: ({ file, problem }) => ({
      message: `${file} cannot be shown: ${problem}`,
      help: [
        'after the plan, name the output of `verify --json`, `bench --json` or `sim --events --json`',
      ],
    }),
  },
  CF0062: {
    title: 'an explorer that cannot listen',
    remedy: 'Choose another `--port`, or leave it out.',
    render: ({ address, code }) => ({
      message: `the explorer cannot listen on ${address} (${code})`,
      help: ['choose another `--port`, or leave it out to get any free one'],
    }),
  },
  CF0063: {
    title: 'token cannot be made',
    remedy: 'Use a valid name, and set `COMPART_TOKEN` or `--token-file`.',
    render: ({ problem, help }) => ({ message: `cannot make a token: ${problem}`, help: [help] }),
  },
  CF0064: {
    title: 'requirement that no plan meets',
    remedy: 'Relax the requirement as the message suggests.',
    render: ({ problem, help }) => ({ message: problem, help: [help] }),
  },
  CF0016: {
    title: 'a flag that is given twice',
    remedy: 'Give it once.',
    render: ({ flag }) => ({ message: `${flag} is given twice` }),
  },
  CF0018: {
    title: 'a flag that cannot change an existing plan',
    remedy: 'Optimize the program again with this flag.',
    render: ({ file, what, flag }) => ({
      message: `${file} is a plan, so its ${what} cannot be changed`,
      help: [`create another plan with \`optimize PROGRAM ${flag}\``],
    }),
  },
  CF0019: {
    title: 'a malformed command line',
    remedy: 'See `optimize help COMMAND`.',
    render: ({ problem, guesses, command }) => ({
      message: problem,
      help: [
        ...guesses.map((guess) => `did you mean \`${guess}\`?`),
        `\`optimize help ${command}\` shows how to call it`,
      ],
    }),
  },
  CF0020: {
    title: 'a JSON document where a program is expected',
    remedy: 'Convert a plan with `optimize emit PLAN --format ir`.',
    render: ({ file, command }) => ({
      message: `\`${command}\` takes a program, and ${file} is JSON`,
      help: ['`optimize emit PLAN --format ir` converts a plan to a program'],
    }),
  },
  CF0076: {
    title: 'a class where only `.ir` text will do',
    remedy: 'Use a formatter for TypeScript.',
    render: ({ file }) => ({
      message: `\`fmt\` formats only .ir files, and ${file} is TypeScript`,
      help: ['use a formatter for TypeScript'],
    }),
  },
  CF0040: {
    title: 'a format of several files without a folder',
    remedy: 'Name a folder with `--out`.',
    render: ({ format }) => ({
      message: `the format \`${format}\` writes several files`,
      help: ['name a folder, as in `--out deploy`'],
    }),
  },
  CF0041: {
    title: 'a flag of another format',
    remedy: 'Remove the flag.',
    render: ({ flag, format }) => ({
      message: `\`${flag}\` does not apply to the format \`${format}\``,
      help: ['`optimize help emit --all` lists the options of each format'],
    }),
  },
  CF0042: {
    title: 'an output folder with files of another origin',
    remedy: 'Name a new folder with `--out`.',
    render: ({ file }) => ({
      message: `${file} exists, and \`emit\` did not write it`,
      help: ['name a new folder with `--out`'],
    }),
  },
  CF0043: {
    title: 'a deployment from sources that were not built',
    remedy: 'Run `npm run build`.',
    render: () => ({
      message: 'the code for the container image has not been built',
      help: ['run `npm run build`'],
    }),
  },
  CF0044: {
    title: 'an objective that cannot be measured',
    remedy: 'Leave out `--measure`, and measure the plan with `optimize bench`.',
    render: ({ flag }) => ({
      message: `--measure chooses the plan with the highest peak throughput, so it cannot be used with ${flag}`,
      help: ['leave out one of the two, and measure the plan with `optimize bench`'],
    }),
  },
  CF0097: {
    title: 'two descriptions of the load',
    remedy: 'Give either `--clients`, or the other objective or requirement.',
    render: ({ flag }) => ({
      message: `--clients asks for the highest throughput at that concurrency, so it cannot be used with ${flag}`,
      help: ['leave out one of the two'],
    }),
  },
  CF0045: {
    title: 'a failed measurement',
    remedy: 'Read the logs that the message names, or leave out `--measure`.',
    render: ({ cause, folder }) => ({
      message: `the plans could not be measured: ${cause}`,
      help: [`the logs are in ${folder}; without --measure, the cost model chooses the plan`],
    }),
  },
  CF0046: {
    title: 'wrong answers during a measurement',
    remedy: 'Look for the cause with `optimize verify`.',
    render: ({ cause, folder }) => ({
      message: `commands were lost, repeated or misanswered, so no plan is returned (${cause})`,
      help: [`the histories and logs are in ${folder}; \`optimize verify\` looks for the cause`],
    }),
  },
  CF0022: {
    title: 'a flag for plans together with `--invariants`',
    remedy: 'Remove the flag, or name a plan that was created with it.',
    render: ({ flag }) => ({
      message: `\`${flag}\` applies to a plan, but a proof of a log or of \`--invariants\` does not optimize the program`,
      help: ['remove the flag, or name a plan that was created with it'],
    }),
  },
});
