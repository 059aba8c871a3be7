/** Takes and restores backups, in virtual time. */

import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { NOBODY } from '../../../src/service/client/catalog.ts';
import { activeGroups } from '../../../src/service/manage/admin.ts';
import {
  backupLines,
  factsIn,
  parseBackup,
  planRestoration,
  restore,
  takeBackup,
} from '../../../src/service/manage/backup.ts';
import { planChange } from '../../../src/service/manage/change.ts';
import type { Row } from '../../../src/service/manage/group-operator.ts';
import { withGroups } from '../../../src/service/manage/release.ts';
import { footprintsOf, requireRoom } from '../../../src/service/manage/room.ts';
import { readStatus } from '../../../src/service/manage/status.ts';
import { soak } from '../../support/tiers.ts';
import { MemoryDeployment } from './support/memory-deployment.ts';
import { compiled, counters, repeat } from './support/programs.ts';

const parse = (lines: readonly string[]) =>
  parseBackup(Readable.from(lines.map((line) => line.trimEnd())), 'b');

test('a backup during moves is whole, and replaces groups that have lost their quorum', async () => {
  const one = await compiled(counters);
  const deployment = new MemoryDeployment(one);
  const { admin } = deployment;
  await deployment.play(async () => {
    const client = await deployment.client();
    const takeAll = async () => {
      const tickets = Array.from({ length: 300 }, (_, k) => client.call('take', { k }));
      return new Set((await Promise.all(tickets)).map((each) => Object(each).n));
    };
    await takeAll();
    const sizes = new Set<number>();
    const backups = repeat(2, async () => {
      const own = deployment.newAdmin();
      sizes.add(factsIn(await takeBackup(own.admin)));
      own.kill();
    });
    await deployment.apply(withGroups(one, 3));
    await backups.stop();
    expect(sizes).toEqual(new Set([300]));

    const lines = [...backupLines(await takeBackup(admin))];
    await expect(parse(lines.slice(0, -1))).rejects.toThrow('incomplete');
    await expect(parse(lines.toSpliced(2, 1))).rejects.toThrow('b:3 is damaged');
    await expect(parse(lines.map((line) => line.replace('[17,1]', '[17,2]')))).rejects.toThrow(
      'damaged',
    );
    await expect(parse(['{}'])).rejects.toThrow('no backup');
    const backup = await parse(lines);
    await deployment.apply(withGroups(one, 2));
    expect(await takeAll()).toEqual(new Set([2]));

    const interrupted = deployment.newAdmin();
    void restore(interrupted.admin, await planRestoration(admin, backup, null));
    await admin.pause(300);
    interrupted.kill();
    expect((await readStatus(admin, 0)).verdict).toBe('changing');
    expect(await takeAll()).toEqual(new Set([3]));

    for (const node of deployment.nodes.filter(({ group }) => group === 2)) deployment.kill(node);
    await expect(deployment.apply(one)).rejects.toThrow('g2 has no quorum');
    await restore(admin, await planRestoration(admin, backup, null));
    expect(await takeAll()).toEqual(new Set([2]));
    await admin.pause(6000);
    expect(await takeAll()).toEqual(new Set([3]));
    // The directory has three nodes, and each of the two groups has one.
    expect(deployment.nodes.filter(({ running }) => running)).toHaveLength(5);
  });
});

test('a change or a restoration is refused if the disks are too small for it', soak, async () => {
  const one = await compiled(counters);
  const deployment = new MemoryDeployment(withGroups(one, 2));
  deployment.disk = 400_000;
  const { admin } = deployment;
  // A fact has about 10 characters, and a disk needs three copies.
  const restorationOf = (length: number) => {
    const rows = Array.from({ length }, (_, k): Row => ['total', [10_000 + k, 10]]);
    return planRestoration(admin, { release: one.release, rows: [rows], snapshots: 1 }, null);
  };
  await deployment.play(async () => {
    await expect(restorationOf(30_000)).rejects.toThrow(/2 groups cannot hold .* of disk/);
    await restore(admin, await restorationOf(20_000));
    await expect(deployment.apply(one)).rejects.toThrow(/1 group cannot hold .* of disk/);
  });
});

test('no value can end a line of a backup', async () => {
  const { release } = await compiled(counters);
  const backup = { release, rows: [[['total', ['\n\r\u2028\u2029']] as Row]], snapshots: 1 };
  const lines = [...backupLines(backup)]
    .join('')
    .trimEnd()
    .split(/[\n\r\u2028\u2029]/);
  expect((await parseBackup(Readable.from(lines), 'file')).rows).toEqual(backup.rows);
});

test('the fullest group or host decides whether data fits, and wide characters count twice', async () => {
  const { service } = (await compiled(counters)).release;
  const room = { memory: 132 * 2 ** 20, disk: 2 ** 30, sharesHosts: true };
  const place =
    (first: string, buckets: readonly number[], sharesHosts = false) =>
    () => {
      const rows = buckets.map((bucket): Row => ['cell', [bucket, first + 'x'.repeat(2 ** 20)]]);
      requireRoom(
        footprintsOf(rows, ([, [bucket]]) => Number(bucket)),
        [2, 2, 3, 3],
        room,
        { sharesHosts, service },
      );
    };
  expect(place('é', [0, 2])).not.toThrow();
  expect(place('é', [0, 1])).toThrow('7 MiB of memory for it, and has 4 MiB');
  expect(place('€', [0, 2])).toThrow('of memory');
  expect(place('é', [0, 2], true)).toThrow('A host would need about 7 MiB');
});

test(
  'a deployment that has not handed out all buckets can shrink, but has no backup',
  soak,
  async () => {
    const target = await compiled(counters);
    const deployment = new MemoryDeployment(withGroups(target, 2));
    const { admin } = deployment;
    await deployment.play(async () => {
      const listing = await admin.read();
      vi.spyOn(admin, 'read').mockResolvedValue({
        ...listing,
        owners: listing.owners.with(255, NOBODY),
      });
      await expect(takeBackup(admin)).rejects.toThrow('still starting');
      const { after } = await planChange(admin, { target, mapping: null, replace: [] });
      expect(activeGroups(after)).toHaveLength(1);
    });
  },
);
