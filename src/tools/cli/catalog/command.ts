/** The description of a command, from which its parser, its help and its reference are derived. */

import type { Context } from '../context.ts';
import type { ExitStatus } from '../exit-status.ts';
import { type Flag, type FlagName, flags } from './flags.ts';

/** What a command may add to the definition of a flag. It cannot replace the meaning. */
interface Refinement extends Pick<Flag, 'default' | 'isRepeatable'> {
  readonly name: FlagName;
  /** Continues the flag's help. */
  readonly detail?: string;
  readonly isRequired?: true;
  /** The flag without which this one would have no effect. */
  readonly needs?: FlagName;
  readonly conflicts?: readonly FlagName[];
}

export type FlagUse = FlagName | Refinement;

export type CommandFlag = Flag & Refinement;

/** Flags that several commands take as a whole. */
export interface FlagGroup {
  readonly title: string;
  readonly flags: readonly FlagUse[];
}

/** Receives the command's arguments, and then its flags. */
type Implementation = (context: Context, ...input: never[]) => Promise<ExitStatus>;

export interface CommandSpec {
  readonly name: string;
  readonly summary: string;
  readonly description: string;
  /** Continues the description under `--all`. */
  readonly details?: string;
  /** Maps each argument, such as `<plan>`, to its help. */
  readonly arguments?: Readonly<Record<string, string>>;
  /** The flags of the plain help. They may include flags of `groups`. */
  readonly everyday?: readonly FlagUse[];
  readonly advanced?: readonly FlagUse[];
  readonly groups?: readonly FlagGroup[];
  readonly examples: readonly string[];
  /** Imports the implementation on demand, so that help does not load the compiler. */
  readonly load: () => Promise<Implementation>;
}

export const loading: FlagGroup = {
  title: 'Loading a program',
  flags: ['set', 'tolerate', 'log', 'consistency'],
};

/** Every command that can optimize a program has this group. */
export const planning: FlagGroup = {
  title: 'Choosing a plan',
  flags: [
    { name: 'cost', detail: '(default: throughput, or machines with --latency)' },
    { name: 'machines', detail: "(default: 3 times the original's)" },
    'target',
    'latency',
    'cores',
    'zones',
    'zone-delay',
    'via',
    'route-clients',
    'no-partition',
    'alternative',
    'fixed',
    { name: 'movable', conflicts: ['fixed', 'route-clients'] },
    { name: 'model', detail: '(default: node, and in `bench` that of the engine)' },
    'functions',
    'rules',
    { name: 'certified-only', conflicts: ['allow-uncertified'] },
    'allow-uncertified',
    'measure',
    'limit-ms',
  ],
};

export const planOrProgram = { '<plan>': 'a plan file, a program, or latest (the last plan)' };

export function resolveFlag(use: FlagUse): CommandFlag {
  const refinement = typeof use === 'string' ? { name: use } : use;
  return { ...flags[refinement.name], ...refinement };
}

/** Lists the flags that a command has besides those of its groups. */
export function ownFlags(command: CommandSpec): readonly CommandFlag[] {
  const { everyday = [], advanced = [] } = command;
  const shared = new Set(groupFlags(command).map(({ name }) => name));
  return [...everyday, ...advanced].map(resolveFlag).filter(({ name }) => !shared.has(name));
}

export function allFlags(command: CommandSpec): readonly CommandFlag[] {
  return [...ownFlags(command), ...groupFlags(command)];
}

function groupFlags({ groups = [] }: CommandSpec): readonly CommandFlag[] {
  return groups.flatMap((group) => group.flags.map(resolveFlag));
}

/** Spells a flag as in `-o, --out <path>`. */
export function flagSyntax({ name, short, value }: CommandFlag): string {
  return [short && `-${short},`, `--${name}`, value].filter(Boolean).join(' ');
}
