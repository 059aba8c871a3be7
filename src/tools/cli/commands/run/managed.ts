/** A managed deployment under `run`: the controller, and a supervisor for each group. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { memberCount } from '../../../../engine/exec/topology.ts';
import { noLog } from '../../../../language/ir/design.ts';
import type { Program } from '../../../../language/ir/program.ts';
import { clientRoles } from '../../../../language/ir/schema.ts';
import { groupName, NOBODY } from '../../../../service/client/catalog.ts';
import { openDirectory } from '../../../../service/client/connect.ts';
import { Admin, activeGroups, pendingBuckets } from '../../../../service/manage/admin.ts';
import { arePlacedAs } from '../../../../service/manage/assignment.ts';
import { Autoscaler } from '../../../../service/manage/autoscale.ts';
import { planChange, submitChange } from '../../../../service/manage/change.ts';
import { Controller } from '../../../../service/manage/controller.ts';
import { LocalPlatform } from '../../../../service/manage/local-platform.ts';
import {
  Refusal,
  type Release,
  type Target,
  withGroups,
} from '../../../../service/manage/release.ts';
import { requireSameProgram } from '../../../../service/manage/upgrade.ts';
import { Authority, defaultClients, operatorIds } from '../../../../service/runtime/authority.ts';
import { withGroupLabel } from '../../../../service/runtime/control.ts';
import { lockFolder } from '../../../../service/runtime/folder-lock.ts';
import { makeFolder } from '../../../../service/runtime/make-folder.ts';
import { replaceFile } from '../../../../service/runtime/replace-file.ts';
import type { DeploymentOptions } from '../../../../service/runtime/supervisor/deployment-options.ts';
import type { StartProblem } from '../../../../service/runtime/supervisor/state.ts';
import {
  credentialDays,
  type Running,
  type Supervisor,
} from '../../../../service/runtime/supervisor/supervisor.ts';
import type { ThrottleSetting } from '../../../../service/runtime/throttle.ts';
import type { Credentials } from '../../../../service/wire/identity.ts';
import { attempt } from '../../../api/import-files.ts';
import { exists } from '../../input/files.ts';
import type { Autoscaling } from '../manage/autoscale.ts';

export interface ManagedOptions extends DeploymentOptions {
  /** Counts only if the folder is new. */
  readonly first: Target;
  readonly autoscaling: Autoscaling | null;
}

export class ManagedRun implements Running {
  readonly credentialsFolder: string;
  credentials: Credentials | null = null;
  /** A restoration can replace even groups that have lost everything. */
  readonly hasFailed = false;
  readonly #program: Program;
  readonly #options: ManagedOptions;
  readonly #platform: LocalPlatform;
  readonly #unlock: () => void;
  #admin: Admin | null = null;
  #isStopping = false;

  /** Throws if the folder is not writable or is in use. */
  constructor(program: Program, options: ManagedOptions) {
    this.#program = program;
    this.#options = options;
    this.credentialsFolder = join(options.folder, 'credentials');
    this.#platform = new LocalPlatform(options);
    makeFolder(options.folder, 0o700);
    this.#unlock = lockFolder(options.folder);
  }

  get nodes(): Supervisor['nodes'] {
    return this.#groups().flatMap(([group, { nodes }]) =>
      nodes.map((node) => ({
        ...node,
        identity: { ...node.identity, name: `${group}/${node.identity.name}` },
      })),
    );
  }

  get sharedHosts(): Supervisor['sharedHosts'] {
    return this.#platform.sharedHosts();
  }

  get failures(): Supervisor['failures'] {
    return this.#groups().flatMap(([, { failures }]) => failures);
  }

  async start(): Promise<StartProblem | null> {
    try {
      await this.#start();
      return null;
    } catch (thrown) {
      await this.stop();
      return { kind: 'spawn', message: (thrown as Error).message };
    }
  }

  async stop(): Promise<readonly string[]> {
    this.#isStopping = true;
    this.#admin?.close();
    this.#options.autoscaling?.abort();
    const killed = await this.#platform.stop();
    this.#unlock();
    return killed;
  }

  killAll(): void {
    this.#isStopping = true;
    this.#admin?.close();
    for (const [, supervisor] of this.#groups()) supervisor.killAll();
  }

  requestStatus(): void {
    for (const [, supervisor] of this.#groups()) supervisor.requestStatus();
  }

  throttle(setting: ThrottleSetting): void {
    for (const [, supervisor] of this.#groups()) supervisor.throttle(setting);
  }

  /** Each series has the labels `group` and `node`. */
  async metrics(): ReturnType<Supervisor['metrics']> {
    const labelled = this.#groups().map(async ([group, supervisor]) =>
      withGroupLabel(await supervisor.metrics(), group),
    );
    return (await Promise.all(labelled)).flat();
  }

  async silentNodes(waitMs: number): Promise<readonly string[]> {
    return (await Promise.all(this.#groups().map(([, each]) => each.silentNodes(waitMs)))).flat();
  }

  #groups(): readonly (readonly [string, Supervisor])[] {
    return Array.from(this.#platform.supervisors, ([id, supervisor]) => [
      groupName(id),
      supervisor,
    ]);
  }

  async #start(): Promise<void> {
    const { first, autoscaling, isSecure, functions, onEvent, folder, startMs } = this.#options;
    // A folder of an earlier format is refused before anything is added to it.
    await this.#platform.load().catch(({ message }) => {
      throw new Error(`${folder} cannot be used: ${message}`);
    });
    if (isSecure) await this.#issueCredentials();
    await this.#platform.open(first);
    if (this.#isStopping) return;
    const admin = new Admin(
      openDirectory(() => this.#platform.directories, this.credentials),
      Date.now,
      functions,
    );
    this.#admin = admin;
    const reportAs = (kind: 'controller' | 'autoscaler') => (text: string) =>
      onEvent({ kind, node: '', text });
    const controller = new Controller(admin, this.#platform, reportAs('controller'));
    void controller.run(first);
    const deadline = admin.now() + 2 * startMs;
    while (!controller.hasStartedGroups || admin.directory.listing?.owners.includes(NOBODY)) {
      if (this.#isStopping) return;
      if (admin.now() > deadline) throw new Error(`timed out; see the logs in ${folder}`);
      await admin.pause(50);
    }
    this.#platform.isServing = true;
    await this.#reconcile(admin, reportAs('controller'));
    if (autoscaling)
      void new Autoscaler(admin, { ...autoscaling, report: reportAs('autoscaler') }).run();
  }

  /**
   * Upgrades the data if the program was edited since the last start. After an `apply`, the folder keeps
   * its plan instead, because the command may be older than that.
   */
  async #reconcile(admin: Admin, report: (text: string) => void): Promise<void> {
    const { first, folder } = this.#options;
    const { version, code, keys } = first.release;
    const listing = await admin.read();
    const running = await admin.activeRelease(listing);
    const groups = activeGroups(listing.catalog).length;
    requireSameProgram(running, first.release);
    const file = join(folder, 'started');
    const started = attempt(() => readFileSync(file, 'utf8'));
    if (running.code === started && running.version !== version) {
      const target = withGroups(first, keys === null ? 1 : Math.max(groups, first.groups));
      const problem =
        whyNotSameLog(running, first.release) ?? (await this.#upgrade(admin, target, report));
      if (problem === null) replaceFile(file, code);
      else report(`${folder} resumes with version ${running.version}: ${problem}`);
      return;
    }
    if (running.code === code) replaceFile(file, code);
    const isPlaced = arePlacedAs(activeGroups(listing.catalog), first.placement);
    if (running.code !== code || groups !== first.groups || !isPlaced) {
      report(
        `${folder} resumes with its own plan, which differs from this one. \`optimize apply\` changes it`,
      );
    }
  }

  /** Resolves with null once all buckets have moved, or with the reason why they cannot. */
  async #upgrade(admin: Admin, target: Target, report: (text: string) => void) {
    try {
      const change = await planChange(admin, { target, mapping: null, replace: [] });
      for (const note of [`upgrading to version ${target.release.version}`, ...change.notes])
        report(note);
      await submitChange(admin, change);
    } catch (thrown) {
      if (!(thrown instanceof Refusal)) throw thrown;
      return `${thrown.message}. \`optimize apply\` can convert the data with --mapping`;
    }
    for (; ; await admin.pause(100)) {
      const listing = await admin.read();
      if (listing.catalog.problem?.isPermanent) return listing.catalog.problem.text;
      if (pendingBuckets(listing) === 0) return null;
    }
  }

  /** Keeps the certificates that exist. A second one in the same place could not be found and revoked. */
  async #issueCredentials(): Promise<void> {
    const [program, folder] = [this.#program, this.credentialsFolder];
    const { clients } = this.#options;
    const authority = await Authority.open({ folder, nowMs: Date.now(), days: credentialDays });
    for (const [name, ids] of [
      ...defaultClients({ program }, clients),
      ['admin', [operatorIds]] as const,
    ]) {
      if (!exists(join(folder, 'clients', name, 'tls.crt'))) await authority.issueClient(name, ids);
    }
    const all = clientRoles(program).map(({ name: role }) => ({
      role,
      first: 0,
      count: memberCount(program, role, clients),
    }));
    this.credentials = await authority.issueClient(null, [...all, operatorIds]);
    this.#platform.authority = authority;
  }
}

/** A forgotten flag must not take away the replicas. Returns null if both have the same log. */
function whyNotSameLog(running: Release, next: Release): string | null {
  const [had, gets] = [running, next].map(({ log, tolerates }) =>
    log === noLog ? log : `${log} with f = ${tolerates}`,
  );
  if (had === gets) return null;
  return `it has ${had}, and this command gives it ${gets}. Run it with its earlier options, or change it with \`optimize apply\``;
}
