/** `optimize status`: the groups and the load of a running deployment. */

import { counted } from '../../../../base/counted.ts';
import { rate } from '../../../../base/figures.ts';
import { jsonText } from '../../../../base/json-document.ts';
import { nameList } from '../../../../base/quoted.ts';
import { moveText } from '../../../../service/manage/controller.ts';
import { type GroupStatus, readStatus, type Status } from '../../../../service/manage/status.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import type { Tone } from '../../report/common.ts';
import { table } from '../../terminal/layout.ts';
import type { Stream } from '../../terminal/terminal.ts';
import { type AccessFlags, printVerdict, withAdmin } from './access.ts';

const tones: Readonly<Record<Status['verdict'], Tone>> = {
  healthy: 'good',
  changing: 'undecided',
  degraded: 'bad',
  unavailable: 'bad',
};

export function statusCommand({ terminal }: Context, flags: AccessFlags): Promise<ExitStatus> {
  return withAdmin(terminal, flags, async (admin) => {
    const status = await readStatus(admin, 1000);
    if (flags.json) terminal.out.write(jsonText(status));
    else printStatus(terminal.out, status);
    return tones[status.verdict] === 'bad' ? EXIT.no : EXIT.yes;
  });
}

function printStatus(out: Stream, status: Status): void {
  const { verdict, program, groups, move, pendingBuckets, problem, measured } = status;
  const serving = groups.filter(({ buckets }) => buckets.length > 0);
  const sentence = `${program} serves ${rate(measured.commandsPerSecond)} in ${counted(serving.length, 'group')}.`;
  const down = groups.flatMap(({ name, measured }) =>
    measured.down.map((node) => `${name}/${node}`),
  );
  const left = `${counted(pendingBuckets, 'bucket')} left`;
  const remedy =
    verdict === 'unavailable'
      ? 'bring them back, or restore a backup'
      : '`optimize apply` replaces their groups';
  const fields = {
    Moving: pendingBuckets === 0 ? [] : [move === null ? left : `${moveText(move)}; ${left}`],
    Down: down.length === 0 ? [] : [`${nameList(down, 8)}; ${remedy}`],
    'Hot keys': measured.hotKeys.map(
      ({ key, bucket, share }) =>
        `${JSON.stringify(key.slice(0, 40))} in bucket ${bucket} gets ${Math.round(100 * share)} % of the commands`,
    ),
    Problem: problem === null ? [] : [problem],
  };
  const head = [
    'group',
    'state',
    'log',
    'up',
    'leader',
    'version',
    'buckets',
    'facts',
    'lag',
    'load',
  ];
  const align = head.map((_, column) => (column < 6 ? 'left' : 'right'));
  printVerdict(
    out,
    [verdict, tones[verdict], sentence],
    fields,
    table([head, ...groups.map(rowOf)], align, 2),
  );
}

function rowOf({
  name,
  state,
  log,
  processes,
  version,
  buckets,
  isDirectory,
  measured,
}: GroupStatus): readonly string[] {
  return [
    name,
    measured.hasQuorum ? state : 'no quorum',
    log,
    `${processes - measured.down.length}/${processes}`,
    measured.leader ?? 'unknown',
    isDirectory ? '' : version,
    isDirectory ? 'directory' : `${buckets.length}`,
    measured.facts?.toLocaleString('en-US') ?? '',
    measured.lag.toLocaleString('en-US'),
    rate(measured.commandsPerSecond),
  ];
}
