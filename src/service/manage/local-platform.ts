/**
 * Runs the groups of a managed deployment on this machine, each under a supervisor.
 *
 * `groups/gN` has the layout of a fixed deployment, and `groups/gN.group` is its record. All groups share
 * `credentials/`, and the hosts that log to `logs/`. `peers.json` tells clients where the directory is.
 */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { withParameters } from '../../language/ir/constant.ts';
import { type GroupAddress, type GroupRoom, groupName } from '../client/catalog.ts';
import type { Authority } from '../runtime/authority.ts';
import { makeFolder } from '../runtime/make-folder.ts';
import { replaceFile } from '../runtime/replace-file.ts';
import { HostPool } from '../runtime/supervisor/colocation.ts';
import type { DeploymentOptions } from '../runtime/supervisor/deployment-options.ts';
import { Supervisor } from '../runtime/supervisor/supervisor.ts';
import { type CompiledRelease, compileApart } from './compile-apart.ts';
import { type GroupRecord, isDirectory, Platform } from './platform.ts';
import { deleteRecordFile, diskBytesOf, readRecordFiles, writeRecordFile } from './record-files.ts';
import { ownerOfHosts, type Release } from './release.ts';
import { hasRoom } from './room.ts';

export class LocalPlatform extends Platform {
  /** By the number of the group. */
  readonly supervisors: Map<number, Supervisor> = new Map();
  /** Without one, the deployment is insecure. */
  authority: Authority | null = null;
  /** True once clients are served. */
  isServing = false;
  readonly #options: DeploymentOptions;
  /** The text of each group's release, and the code that is generated from it. */
  readonly #generated = new Map<number, { text: string; compiled: Promise<CompiledRelease> }>();
  readonly #hosts: HostPool;
  #portsUsed = 0;
  #isStopping = false;

  constructor(options: DeploymentOptions) {
    super();
    this.#options = options;
    this.#hosts = new HostPool(options);
  }

  /** Resolves with the names of the nodes that had to be killed. */
  async stop(): Promise<readonly string[]> {
    this.#isStopping = true;
    return (await Promise.all(Array.from(this.supervisors.values(), (each) => each.stop()))).flat();
  }

  /**
   * Begins with the first host of a group that serves data. Leaves out the hosts that a group has to
   * itself, because its plan needs all their time.
   */
  sharedHosts(): Supervisor['sharedHosts'] {
    const rank = ({ release }: GroupRecord): number => Number(isDirectory(release));
    const records = [...this.records].sort(([, a], [, b]) => rank(a) - rank(b));
    const ofGroups = records.map(([id, { release, hosts }]) =>
      hosts.pool === 'shared' || isDirectory(release) ? this.supervisors.get(id)?.sharedHosts : [],
    );
    return [...new Set(ofGroups.flatMap((hosts) => hosts ?? []))];
  }

  override room(): GroupRoom {
    const room = super.room();
    const nodes = [...this.supervisors.values()].flatMap((supervisor) => supervisor.nodes);
    const sharesHosts = nodes.every(({ status }) => hasRoom(status?.residentBytes ?? 0, room));
    return { ...room, sharesHosts };
  }

  /** Generates the group's code on another core, while the directory starts. */
  protected override expect(id: number, release: Release): void {
    void this.#compile(id, release);
  }

  protected diskBytes(): number {
    return diskBytesOf(this.#options.folder);
  }

  protected async readRecords(): Promise<readonly (readonly [number, GroupRecord])[]> {
    return readRecordFiles(this.#options.folder);
  }

  protected async createRecord(id: number, record: GroupRecord): Promise<GroupRecord> {
    writeRecordFile(this.#options.folder, id, record);
    return record;
  }

  protected async run(id: number, record: GroupRecord): Promise<GroupAddress> {
    const { plan, peers } = this.supervisors.get(id) ?? (await this.#launch(id, record));
    return { plan, peers };
  }

  protected async destroy(id: number): Promise<void> {
    // A kill would hit the other groups on these hosts too, so they get the time of a hung process.
    await this.supervisors.get(id)?.stop(this.#options.leaseMs);
    this.supervisors.delete(id);
    this.#generated.delete(id);
    rmSync(this.#folderOf(id), { recursive: true, force: true });
    deleteRecordFile(this.#options.folder, id);
  }

  protected async writeShared(name: string, text: string): Promise<void> {
    replaceFile(join(this.#options.folder, name), text);
  }

  async #launch(id: number, { release, identity, hosts }: GroupRecord): Promise<Supervisor> {
    const { portBase, onEvent, seed, folder } = this.#options;
    const { program: shared, sources } = await this.#compile(id, release);
    const program = withParameters(shared, { [release.identityParameter]: identity });
    if (this.#isStopping) throw new Error('the deployment is stopping');
    makeFolder(join(folder, 'logs'), 0o700);
    const owner = ownerOfHosts(id, hosts);
    const supervisor = new Supervisor(program, {
      ...this.#options,
      folder: this.#folderOf(id),
      seed: seed + 1000 * id,
      places: release.places,
      portBase: portBase === null ? null : portBase + this.#portsUsed,
      hostOf: this.#hosts.place(hosts.colocation, owner === null ? null : groupName(owner)),
      group: {
        name: groupName(id),
        authority: this.authority,
        revokedFile: join(folder, 'revoked'),
        sources,
      },
      onEvent: (event) => onEvent({ ...event, node: `${groupName(id)}/${event.node}` }),
    });
    this.#portsUsed += release.processes;
    this.supervisors.set(id, supervisor);
    const problem = await supervisor.start({ inTurn: this.isServing });
    if (problem === null) return supervisor;
    this.supervisors.delete(id);
    throw new Error(`${groupName(id)} cannot start: ${problem.message}`);
  }

  #compile(id: number, release: Release): Promise<CompiledRelease> {
    const { text } = release;
    const known = [...this.#generated.values()].find((each) => each.text === text)?.compiled;
    const compiled = known ?? compileApart(release, this.#options.limits.exec);
    this.#generated.set(id, { text, compiled });
    // The next attempt generates the code again.
    compiled.catch(() => this.#generated.delete(id));
    return compiled;
  }

  #folderOf(id: number): string {
    return join(this.#options.folder, 'groups', groupName(id));
  }
}
