/**
 * CPU limits that the kernel enforces. Processes are moved into Linux control groups, limited through
 * `cpu.max` (cgroup v2) or `cpu.cfs_quota_us` (v1). A machine may mount both versions, so the
 * hierarchy that has the CPU controller is used.
 */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { err, ok, type Result } from '../../src/base/result.ts';

/** The quota period is short, so that a throttled process does not block its peers for long. */
const periodUs = 20_000;

interface Hierarchy {
  readonly version: 1 | 2;
  /** The directory under which groups are created: this process's group (v1) or the root (v2). */
  readonly folder: string;
}

export interface CappedGroups {
  /** Limits the processes to `share` cores in total. This replaces their earlier limit. */
  readonly limit: (pids: readonly number[], share: number) => void;
  /** Removes the groups whose processes have exited. Any others are left in place. */
  readonly remove: () => void;
}

/** Creates the parent group `name`. The error explains why this machine cannot limit CPU time. */
export function openGroups(name: string): Result<CappedGroups, string> {
  const found = findCpuHierarchy(readFileSync('/proc/self/mountinfo', 'utf8'), ownGroups());
  if (found === null) {
    return err('no control group hierarchy with the CPU controller is mounted');
  }
  const top = join(found.folder, name);
  try {
    mkdirSync(top, { recursive: true });
    if (found.version === 2) {
      enableCpuController(found.folder);
      enableCpuController(top);
    }
    if (!existsSync(join(top, found.version === 2 ? 'cpu.max' : 'cpu.cfs_quota_us'))) {
      rmdirSync(top);
      return err(`${found.folder} has no CPU controller`);
    }
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    return err(`cannot create control groups under ${found.folder}: ${reason}`);
  }
  return ok(groupsIn(found, top));
}

function groupsIn({ version }: Hierarchy, top: string): CappedGroups {
  const created: string[] = [];
  return {
    limit: (pids, share) => {
      const folder = join(top, `${created.length}`);
      mkdirSync(folder);
      created.push(folder);
      const quotaUs = Math.max(1000, Math.round(share * periodUs));
      if (version === 2) writeFileSync(join(folder, 'cpu.max'), `${quotaUs} ${periodUs}`);
      else {
        writeFileSync(join(folder, 'cpu.cfs_period_us'), `${periodUs}`);
        writeFileSync(join(folder, 'cpu.cfs_quota_us'), `${quotaUs}`);
      }
      for (const pid of pids) writeFileSync(join(folder, 'cgroup.procs'), `${pid}`);
    },
    remove: () => {
      for (const folder of [...created.splice(0), top]) {
        try {
          rmdirSync(folder);
        } catch {
          // The group still has a process. Leaving it behind is harmless.
        }
      }
    },
  };
}

/** Enables the CPU controller for the children of a cgroup v2 group. */
function enableCpuController(folder: string): void {
  writeFileSync(join(folder, 'cgroup.subtree_control'), '+cpu');
}

function ownGroups(): string {
  return readFileSync('/proc/self/cgroup', 'utf8');
}

/**
 * Finds the hierarchy with the CPU controller, given the contents of `/proc/self/mountinfo` and
 * `/proc/self/cgroup`. A v1 `cpu` hierarchy takes precedence, because v2 lacks the controller
 * wherever that one is mounted. Returns null if there is neither.
 */
export function findCpuHierarchy(mounts: string, groups: string): Hierarchy | null {
  const mounted = mounts.split('\n').flatMap((line) => {
    const [before = '', after = ''] = line.split(' - ');
    const folder = before.split(' ')[4];
    const [type, , options = ''] = after.split(' ');
    return folder === undefined || type === undefined ? [] : [{ folder, type, options }];
  });
  const own = groups.split('\n').map((line) => {
    const [, controllers = '', path = ''] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    return { controllers: controllers.split(','), path };
  });
  const v1 = mounted.find(
    ({ type, options }) => type === 'cgroup' && options.split(',').includes('cpu'),
  );
  if (v1 !== undefined) {
    const path = own.find(({ controllers }) => controllers.includes('cpu'))?.path ?? '/';
    return { version: 1, folder: join(v1.folder, path) };
  }
  const v2 = mounted.find(({ type }) => type === 'cgroup2');
  if (v2 === undefined) return null;
  // In v2 only the root group may both contain processes and give controllers to its children.
  return { version: 2, folder: v2.folder };
}
