/** Generates the reference of commands from their catalog. `npm run reference` rewrites it. */

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type CommandSpec, ownFlags, resolveFlag } from '../../../src/tools/cli/catalog/command.ts';
import { commands, sections } from '../../../src/tools/cli/catalog/index.ts';
import { exitMeanings } from '../../../src/tools/cli/exit-status.ts';
import { flagRow, usageOf } from '../../../src/tools/cli/help.ts';
import { root } from '../../support/files.ts';
import { page, prose, table } from './markdown.ts';

const link = (heading: string): string => `[${heading}](#${heading.replaceAll(' ', '-')})`;

function commandBlocks(command: CommandSpec): readonly string[] {
  const { name, description, details, groups = [], examples } = command;
  const rows = [...Object.entries(command.arguments ?? {}), ...ownFlags(command).map(flagRow)];
  const shared = groups.map(({ title }) => link(title.toLowerCase()));
  return [
    `### ${name}`,
    `\`${usageOf(command)}\``,
    prose(description),
    details === undefined ? '' : prose(details),
    table(['Argument or option', 'Meaning'], rows),
    shared.length === 0 ? '' : `It also takes the options for ${shared.join(' and\n')}.`,
    ['```sh', ...examples, '```'].join('\n'),
  ];
}

test('the reference of commands is current', async () => {
  const groups = [...new Set(commands.flatMap((command) => command.groups ?? []))];
  const text = page('Commands', 'src/tools/cli/catalog', [
    prose(`The executables \`optimize\` and \`compart\` are the same program. \`optimize help COMMAND\`
      shows the everyday options of a command, and --all adds the others.`),
    commands.map(({ name, summary }) => `- ${link(name)}: ${summary}`).join('\n'),
    ...sections.flatMap((each) => [`## ${each.title}`, ...each.commands.flatMap(commandBlocks)]),
    '## Shared options',
    ...groups.flatMap(({ title, flags }) => [
      `### ${title}`,
      table(['Option', 'Meaning'], flags.map(resolveFlag).map(flagRow)),
    ]),
    '## Exit status',
    table(['Status', 'Meaning'], exitMeanings),
  ]);
  await expect(text).toMatchFileSnapshot(join(root, 'docs/reference/commands.md'));
});
