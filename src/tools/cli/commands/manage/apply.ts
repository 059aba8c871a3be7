/** `optimize apply PLAN`: takes a running deployment to another plan. */

import { counted } from '../../../../base/counted.ts';
import { bucketCount } from '../../../../language/ir/buckets.ts';
import { noLog } from '../../../../language/ir/design.ts';
import { type Catalog, type Group, groupName } from '../../../../service/client/catalog.ts';
import { ClientError } from '../../../../service/client/errors.ts';
import {
  type Admin,
  activeGroups,
  isSettled,
  pendingBuckets,
} from '../../../../service/manage/admin.ts';
import { type Change, planChange, submitChange } from '../../../../service/manage/change.ts';
import { moveText } from '../../../../service/manage/controller.ts';
import {
  ownerOfHosts,
  Refusal,
  type Target,
  withGroups,
} from '../../../../service/manage/release.ts';
import type { Context } from '../../context.ts';
import { EXIT, type ExitStatus } from '../../exit-status.ts';
import { inputError, reportFailure } from '../../failure.ts';
import { readDeployable } from '../../input/read-program.ts';
import { targetOf } from '../../input/target.ts';
import { allParsed, optional, readInteger, readSettings } from '../../options/values.ts';
import { table } from '../../terminal/layout.ts';
import type { Stream, Terminal } from '../../terminal/terminal.ts';
import { type AccessFlags, printVerdict, readMapping, withAdmin } from './access.ts';

interface ApplyFlags extends AccessFlags {
  readonly dryRun?: boolean;
  readonly replace: readonly string[];
  readonly groups?: string;
  readonly mapping?: string;
  readonly set: readonly string[];
}

/** The `@` in `--mapping FILE@VERSION`. A path may contain others. */
const versionSeparator = /@(?=[0-9a-f]+$)/;

const progressMs = 500;
/** The command gives up waiting after this long without progress. The controller keeps trying. */
const stalledMs = 300_000;

export function applyCommand(
  context: Context,
  file: string,
  flags: ApplyFlags,
): Promise<ExitStatus> {
  const { terminal } = context;
  return withAdmin(terminal, flags, async (admin) => {
    const parsed = allParsed({
      set: readSettings(flags.set),
      groups: optional(flags.groups, (text) => readInteger('--groups', text, 1, bucketCount)),
    });
    if (parsed.kind === 'err') return reportFailure(terminal, inputError(...parsed.error), false);
    const { set, groups } = parsed.value;
    const read = await readDeployable(context, file, {
      set,
      functions: admin.functions,
    });
    if (read.kind === 'err') return reportFailure(terminal, read.error, false);
    const found = await targetOf(read.value, file);
    if (found.kind === 'err') return reportFailure(terminal, found.error, false);
    const planned = found.value;
    if (typeof planned === 'string')
      throw new Refusal(`${file} cannot be applied, because ${planned}`);
    const target = withGroups(planned, groups ?? planned.groups);
    if (target.groups > 1 && target.release.keys === null) {
      throw new Refusal(`${file} cannot be partitioned; \`optimize trace --declined\` says why`);
    }
    const [name, mappingFrom] = flags.mapping?.split(versionSeparator) ?? [];
    const mapping = readMapping(name, target.release);
    const { replace } = flags;
    const change = await planChange(admin, { target, mapping, mappingFrom, replace });
    if (isSettled({ ...change.before, catalog: change.after })) {
      printVerdict(terminal.out, ['ok', 'good', `Nothing to change: ${summaryOf(target)}.`], {
        State: change.notes,
      });
      return EXIT.yes;
    }
    printChange(terminal.out, change);
    if (flags.dryRun) return EXIT.yes;
    return (await submitChange(admin, change))
      ? follow(terminal, admin, change)
      : overtaken(terminal);
  });
}

function summaryOf({ release, groups }: Target): string {
  const order = release.log === noLog ? 'without a log' : `on ${release.log}`;
  return `${release.source.name} runs in ${counted(groups, 'group')} ${order}`;
}

function printChange(out: Stream, { before, after, found, target, notes }: Change): void {
  const bucketsOf = (owners: readonly number[], { id }: Group) =>
    owners.filter((each) => each === id).length;
  const rows = after.groups.map((group) => {
    const running = found.find(({ id }) => id === group.id);
    const { log, tolerates, processes, version } =
      running ?? (group.isDirectory ? target.directory : target.release);
    const [had, gets] = [bucketsOf(before.owners, group), bucketsOf(after.wanted, group)];
    const down = running?.measured.down ?? [];
    return [
      `${markOf(had, gets)} ${groupName(group.id)}`,
      ...[log, `${tolerates}`, `${processes}`, group.isDirectory ? '' : version],
      group.isDirectory ? 'the directory' : `${had} -> ${gets}`,
      down.length === 0 || had === 0 ? '' : `has lost ${down.join(', ')}`,
    ];
  });
  const count = (mark: string): number => rows.filter(([name]) => name?.startsWith(mark)).length;
  const moving = pendingBuckets({
    ...before,
    owners: before.owners.slice(0, bucketCount),
    catalog: after,
  });
  const sentence = `${counted(count('+'), 'group')} to start, ${count('-')} to stop, ${moving} of ${bucketCount} buckets to move.`;
  const head = ['  group', 'log', 'f', 'nodes', 'version', 'buckets', ''];
  const zones = target.release.spread?.zones ?? null;
  const other = found.find((group) => group.zones !== zones);
  const [had, gets] = [hostCount(before.catalog), hostCount(after)];
  const placement = [
    ...(had === gets ? [] : [`from ${had} to ${counted(gets, 'host')}`]),
    ...(had === gets && isShared(before.catalog) !== isShared(after)
      ? [`the new groups ${isShared(after) ? 'share their hosts' : 'have hosts of their own'}`]
      : []),
    ...(other ? [`from ${placementText(other.zones)} to ${placementText(zones)}`] : []),
  ];
  const lossy = moving > 0 ? target.release.lossyWithin : [];
  const warning = `messages on ${lossy.join(', ')} may be lost. A request then hangs, unless the roles resend or the channels are \`reliable\``;
  printVerdict(
    out,
    ['plan', 'undecided', sentence],
    { State: notes, Placement: placement, Warning: lossy.length > 0 ? [warning] : [] },
    table([head, ...rows]),
  );
}

function isShared(catalog: Catalog): boolean {
  return activeGroups(catalog).every(({ hosts }) => hosts.pool === 'shared');
}

function hostCount(catalog: Catalog): number {
  const names = activeGroups(catalog).flatMap(({ id, hosts }) =>
    hosts.colocation.map((host) => `${ownerOfHosts(id, hosts)} ${host}`),
  );
  return new Set(names).size;
}

function placementText(zones: number | null): string {
  if (zones === null) return 'none';
  return zones === 1 ? 'separate machines' : `${zones} zones`;
}

function markOf(had: number, gets: number): string {
  if (gets === 0) return '-';
  if (had === 0) return '+';
  return had === gets ? '=' : '~';
}

async function follow(
  terminal: Terminal,
  admin: Admin,
  { after, target }: Change,
): Promise<ExitStatus> {
  const startedAt = admin.now();
  const elapsed = (): string => `${((admin.now() - startedAt) / 1000).toFixed(1)} s`;
  const planOf = (catalog: Catalog): string =>
    `${activeGroups(catalog).map(({ id }) => id)} ${catalog.mapping?.sha256}`;
  let [shown, left, advancedAt] = ['', -1, startedAt];
  const show = (line: string): void => {
    if (line !== shown) terminal.err.write(`${elapsed().padStart(9)}  ${line}\n`);
    shown = line;
  };
  for (; admin.now() - advancedAt < stalledMs; await admin.pause(progressMs)) {
    const listing = await admin.read().catch(nullIfUnavailable);
    if (listing === null) {
      show('waiting for the directory');
      continue;
    }
    const { catalog, move } = listing;
    if (planOf(catalog) !== planOf(after)) return overtaken(terminal);
    if (isSettled(listing)) {
      printVerdict(terminal.out, ['ok', 'good', `Applied in ${elapsed()}: ${summaryOf(target)}.`]);
      return EXIT.yes;
    }
    if (catalog.problem?.isPermanent) {
      const next =
        'every bucket is still served; correct the cause and apply again, or apply the old plan to go back';
      printVerdict(terminal.out, ['stopped', 'bad', `${catalog.problem.text}.`], { Next: [next] });
      return EXIT.no;
    }
    if (pendingBuckets(listing) !== left) advancedAt = admin.now();
    left = pendingBuckets(listing);
    const doing =
      catalog.problem?.text ??
      (move && `moving ${moveText(move)}`) ??
      (left === 0 ? 'stopping the old groups' : 'waiting for the groups');
    show(`${counted(left, 'bucket')} left; ${doing}`);
  }
  printVerdict(terminal.out, [
    'stalled',
    'bad',
    'No bucket has moved for minutes. The controller keeps trying; see its log.',
  ]);
  return EXIT.environment;
}

/** A submitted change outlives an outage of the directory, whose hosts may be busy starting groups. */
function nullIfUnavailable(thrown: unknown): null {
  if (thrown instanceof ClientError && thrown.code === 'unavailable') return null;
  throw thrown;
}

function overtaken({ out }: Terminal): ExitStatus {
  printVerdict(out, [
    'stopped',
    'bad',
    'Somebody else has applied another plan, which counts instead.',
  ]);
  return EXIT.no;
}
