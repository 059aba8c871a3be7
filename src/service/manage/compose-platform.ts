/** Runs a managed deployment in containers that somebody else has started, such as Docker Compose. */

import { join } from 'node:path';
import { at } from '../../base/assert.ts';
import { replaceFile } from '../runtime/replace-file.ts';
import type { HostContact } from '../wire/host-control.ts';
import { type ContainerOptions, ContainerPlatform } from './container-platform.ts';
import type { GroupRecord } from './platform.ts';
import { deleteRecordFile, diskBytesOf, readRecordFiles, writeRecordFile } from './record-files.ts';
import { Refusal } from './release.ts';

export class ComposePlatform extends ContainerPlatform {
  readonly #hosts: readonly HostContact[];
  readonly #folder: string;

  /** `folder` keeps the records of the groups. */
  constructor(options: ContainerOptions, hosts: readonly HostContact[], folder: string) {
    super(options, hosts.length);
    this.#hosts = hosts;
    this.#folder = folder;
  }

  /** All volumes are on one disk. */
  protected diskBytes(): number {
    return diskBytesOf(this.#folder);
  }

  protected async readRecords(): Promise<readonly (readonly [number, GroupRecord])[]> {
    const records = readRecordFiles(this.#folder);
    const used = 1 + Math.max(...records.flatMap(([, { hosts }]) => hosts.colocation));
    if (used <= this.#hosts.length) return records;
    throw new Refusal(
      `the groups run on ${used} hosts, and this deployment has ${this.#hosts.length}. Emit it from a plan with at least ${used}`,
    );
  }

  protected async storeRecord(id: number, record: GroupRecord): Promise<GroupRecord> {
    writeRecordFile(this.#folder, id, record);
    return record;
  }

  protected async destroy(id: number): Promise<void> {
    deleteRecordFile(this.#folder, id);
  }

  protected async writeShared(name: string, text: string): Promise<void> {
    replaceFile(join(this.#folder, name), text);
  }

  protected commonCount(): number {
    return this.#hosts.length;
  }

  /** Everything runs on one machine, so no placement of a plan binds. */
  protected commonLimit(): number {
    return this.#hosts.length;
  }

  protected commonHost(number: number): HostContact {
    return at(this.#hosts, number);
  }
}
