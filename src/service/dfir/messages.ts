/** Diagnostics of the DFIR engine. */

import { defineMessages, type Messages } from '../../base/diagnostic.ts';

type DfirMessages = {
  readonly CF0070: { readonly version: string };
  /** `output` holds the relevant lines that cargo printed. */
  readonly CF0071: { readonly project: string; readonly output: readonly string[] };
  readonly CF0072: { readonly names: readonly string[]; readonly file: string | null };
  readonly CF0073: { readonly file: string; readonly output: readonly string[] };
  readonly CF0074: { readonly folder: string; readonly problem: string };
  readonly CF0075: Record<string, never>;
};

export const dfirMessages: Messages<DfirMessages> = defineMessages<DfirMessages>()({
  CF0070: {
    title: 'the DFIR engine without cargo',
    remedy: 'Install Rust, or use `--engine node`.',
    render: ({ version }) => ({
      message: `the engine \`dfir\` needs cargo: install Rust ${version} or later from https://rustup.rs`,
      help: [],
    }),
  },
  CF0071: {
    title: 'a build of the DFIR engine that failed',
    remedy: 'Run `cargo build --release` in the named project to see the cause.',
    render: ({ project, output }) => ({
      message: 'cargo could not build the engine `dfir`',
      help: [...output, `run \`cargo build --release\` in ${project} to see all of its output`],
    }),
  },
  CF0072: {
    title: 'extern functions without an implementation in Rust',
    remedy: 'Put FILE.rs beside the FILE.mjs of `--functions`.',
    render: ({ names, file }) => ({
      message: `the engine \`dfir\` needs extern ${names.map((name) => `\`${name}\``).join(', ')} in Rust`,
      help: [
        file === null
          ? 'pass `--functions FILE.mjs`, and put `FILE.rs` beside it'
          : `write them in ${file}`,
        '`optimize emit --format dfir` writes a draft, `src/externs.rs`',
      ],
    }),
  },
  CF0073: {
    title: 'extern functions in Rust that do not compile',
    remedy: 'Correct the errors that cargo reports.',
    render: ({ file, output }) => ({
      message: `${file} does not compile`,
      help: [...output],
    }),
  },
  CF0074: {
    title: 'a build cache that cannot be written',
    remedy: 'Set `COMPART_CACHE` to a folder that you can write.',
    render: ({ folder, problem }) => ({
      message: `cannot write the build cache ${folder}: ${problem}`,
      help: ['set COMPART_CACHE to a folder that you can write'],
    }),
  },
  CF0075: {
    title: 'a class on the DFIR engine',
    remedy: 'Use `--engine node`.',
    render: () => ({
      message: 'the engine `dfir` cannot run the JavaScript of a class, so use `--engine node`',
    }),
  },
});
