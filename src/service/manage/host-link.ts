/** Keeps the units of one container's host as its controller wants them. */

import { groupName } from '../client/catalog.ts';
import {
  controlClient,
  type HostContact,
  type HostReport,
  type Unit,
} from '../wire/host-control.ts';
import type { Credentials } from '../wire/identity.ts';
import { FIRST_GROUP } from './platform.ts';

export interface WantedUnit {
  readonly version: string;
  /** Is called only if the host lacks this version. */
  readonly files: () => Promise<Readonly<Record<string, string | Buffer>>>;
}

export interface Wanted {
  readonly units: ReadonlyMap<string, WantedUnit>;
  /** Only the catalog can retire a group. A controller that merely does not know one must leave it. */
  readonly isRetired: (group: number) => boolean;
}

export class HostLink {
  /** The latest report, or null if the host has not answered since its last failure. */
  report: HostReport | null = null;
  /** True if the latest exchange has failed, and the host is not just starting for the first time. */
  isDown = false;
  #isNew: boolean;
  readonly #send: ReturnType<typeof controlClient>;
  readonly #onChange: (text: string) => void;
  #state = '';
  #isBusy = false;

  constructor(
    contact: HostContact,
    credentials: Credentials,
    isNew: boolean,
    report: (text: string) => void,
  ) {
    this.#isNew = isNew;
    this.#send = controlClient(contact, credentials);
    this.#onChange = (text) => report(`${contact.host} ${text}`);
  }

  /** Does nothing while the previous call is in progress. */
  async update(wanted: () => Wanted): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    let state = 'is up to date';
    try {
      const { versions } = this.report ?? (await this.#send({ remove: [], put: {} }));
      this.report = await this.#send(await ordersFor(versions, wanted()));
      this.#isNew = false;
    } catch (thrown) {
      this.report = null;
      state = `takes no orders: ${(thrown as Error).message}`;
    }
    this.isDown = this.report === null && !this.#isNew;
    if (state !== this.#state) this.#onChange(state);
    this.#state = state;
    this.#isBusy = false;
  }
}

async function ordersFor(held: HostReport['versions'], { units, isRetired }: Wanted) {
  const missing = [...units].filter(([name, { version }]) => held[name] !== version);
  const groups = Object.keys(held).filter((name) => /^g\d+$/.test(name));
  // The first group comes before all others, so this controller is starting the deployment again.
  if (groups.length > 0 && missing.some(([name]) => name === groupName(FIRST_GROUP))) {
    throw new Error(
      `it has groups of which the controller has no record (${groups.join(', ')}). Bring back the controller's records, or restore a backup into a new deployment`,
    );
  }
  // A group that was given up can start again with another identity, which needs empty folders.
  const remove = groups.filter((name) =>
    units.has(name) ? units.get(name)?.version !== held[name] : isRetired(Number(name.slice(1))),
  );
  const put: Record<string, Unit> = {};
  for (const [name, { version, files }] of missing) {
    const encoded = Object.entries(await files()).map(([file, content]) => [
      file,
      Buffer.from(content).toString('base64'),
    ]);
    put[name] = { version, files: Object.fromEntries(encoded) };
  }
  return { remove, put };
}
