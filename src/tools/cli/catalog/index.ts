/** All commands, in the order of the help. */

import type { CommandSpec } from './command.ts';
import { mainCommands } from './main-job.ts';
import { accessCommands, processCommands, serviceCommands } from './operations.ts';
import { planCommands, programCommands } from './tools.ts';

export interface Section {
  readonly title: string;
  readonly commands: readonly CommandSpec[];
}

export const mainSection: Section = { title: 'The main job', commands: mainCommands };

/** The plain help only names the commands of these sections. */
export const namedSections: readonly Section[] = [
  { title: 'Write programs', commands: programCommands },
  { title: 'Work with plans', commands: planCommands },
  { title: 'Operate a service', commands: serviceCommands },
  { title: 'Control access', commands: accessCommands },
];

export const sections: readonly Section[] = [
  mainSection,
  ...namedSections,
  { title: 'Started by manifests and editors', commands: processCommands },
];

export const commands: readonly CommandSpec[] = sections.flatMap((section) => section.commands);

export function commandNamed(name: string | undefined): CommandSpec | undefined {
  return commands.find((command) => command.name === name);
}
