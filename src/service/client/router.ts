/**
 * Sends each request to the group that serves its bucket, and follows redirects.
 *
 * To its user, a managed deployment looks like a single node. A request keeps its client id and its
 * request id when it goes to another group, whose copy of the session then recognizes a retry.
 */

import type { ExternalFunctions } from '../../engine/exec/functions.ts';
import { compilePartitionKey } from '../../engine/exec/topology.ts';
import { equalValues, type Fact } from '../../engine/exec/value.ts';
import { bucketCount, isOperator } from '../../language/ir/buckets.ts';
import { int } from '../../language/ir/expression.ts';
import { sessionChannelNames } from '../../language/ir/sessions.ts';
import type { ClientRange } from '../wire/identity.ts';
import { backoffMs } from './backoff.ts';
import type { Contact, GroupInterface, Listing } from './catalog.ts';
import type { ClientCodec, Connections, Origin } from './connection.ts';
import { addressKey, type Directory } from './directory.ts';
import { valueAt } from './endpoint.ts';
import { ClientError } from './errors.ts';
import { GroupLink, type LinkOptions, type Returned } from './group-link.ts';
import { declarationsOf, type Path, type RequestChannel, type Service } from './service.ts';

/** How often the directory is read: normally, and while a request has no group. */
export const pollMs = 1000;
const urgentPollMs = 20;
const urgentPollMaxMs = 250;

export interface RouterOptions extends Pick<LinkOptions, 'onAnswer' | 'onChange'> {
  readonly directory: Directory;
  readonly range: ClientRange;
  readonly functions: ExternalFunctions;
  /** Called with the service of the newest group that has buckets, whenever that changes. */
  readonly onService?: (service: Service) => void;
}

/** The latest request of a client. */
interface Sent {
  readonly codec: Pick<ClientCodec, 'name' | 'signature'>;
  readonly fact: Fact;
  /** Undefined if no group can tell who has sent it. */
  readonly client: number | undefined;
  readonly only: number | null;
  link: GroupLink | null;
  member: number;
  isRetried: boolean;
  isAnswered: boolean;
}

interface Route {
  readonly client: Path | null;
  readonly isSigned: boolean;
  readonly bucketOf: (fact: Fact) => Fact | null;
  readonly isAtMostOnce: boolean;
}

export class Router implements Connections {
  readonly #options: RouterOptions;
  /** By `addressKey`, and by bucket. */
  readonly #links = new Map<string, GroupLink>();
  #owners: readonly (GroupLink | undefined)[] = [];
  #revision = -1;
  #newest: GroupInterface | null = null;
  /** By request channel. */
  readonly #routes = new Map<string, Route>();
  readonly #sent = new Map<number, Sent>();
  /** The requests that a group has refused and no other has got, by client. */
  readonly #redirected = new Map<number, Sent>();
  #problem: string | null = 'the directory has not answered yet';
  /** Null while the directory is being read. */
  #cancelPoll: (() => void) | null = null;
  /** The time since which requests have lacked a group, or null. */
  #urgentSince: number | null = null;
  #isClosed = false;

  constructor(options: RouterOptions) {
    this.#options = options;
    void this.#poll();
  }

  get isReady(): boolean {
    return this.#problem === null;
  }

  isOpen(): boolean {
    return this.isReady;
  }

  problemOf(): string | null {
    return this.#problem && (this.#options.directory.problem() ?? this.#problem);
  }

  /** A call with the same `fact` as the client's previous one is a retry, and goes to the next member. */
  sendTo(_: number, codec: Sent['codec'], fact: Fact, origin?: Origin): boolean {
    if (codec.name.startsWith(sessionChannelNames.ack)) return this.#sendToAll(codec.name, fact);
    const route = this.#routes.get(codec.name);
    const signer = route?.isSigned ? origin?.client : undefined;
    const client = route?.client ? (valueAt(fact, route.client) as number) : signer;
    const only = origin?.only ?? null;
    const earlier = client === undefined ? undefined : this.#sent.get(client);
    if (earlier?.fact === fact) return this.#send(earlier);
    const sent = {
      codec,
      fact,
      client,
      only,
      link: null,
      member: 0,
      isRetried: false,
      isAnswered: false,
    };
    if (!this.#send(sent)) return false;
    if (client !== undefined) this.#sent.set(client, sent);
    return true;
  }

  reconnect(): void {
    for (const { connections } of this.#links.values()) connections.reconnect();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelPoll?.();
    this.#options.directory.close();
    for (const { connections } of this.#links.values()) connections.close();
  }

  /** Returns false if no group has got the message. */
  #sendToAll(name: string, fact: Fact): boolean {
    const members = Array.from(this.#links.values(), (link) => {
      const channel = link.channels.get(name);
      return channel === undefined ? -1 : link.send(channel, link.preferred, fact);
    });
    return members.some((member) => member !== -1);
  }

  #send(sent: Sent): boolean {
    const { codec, fact, client } = sent;
    const route = this.#routes.get(codec.name);
    const link = this.#owners[route?.bucketOf(fact)?.[0] as number];
    const channel = link?.channels.get(codec.name);
    if (link === undefined || channel === undefined) return false;
    // During an upgrade, the group may run a version in which the request has other columns.
    if (codec.signature !== undefined && codec.signature !== channel.codec.signature) return false;
    // The role that replies may be another one, and would drop its only reply.
    if (route?.isAtMostOnce && !link.connections.isReady && link.problem() !== null) return false;
    sent.isRetried = sent.link === link;
    sent.link = link;
    if (sent.only !== null) {
      sent.member = sent.only;
      return link.sendTo(channel, sent.only, fact, client);
    }
    // Without a client id, no retry would be recognized and go elsewhere.
    const isSpread = channel.isSpread || client === undefined;
    const { prng, clock } = this.#options.directory.network;
    const first = isSpread ? prng.below(channel.nodes.length) : link.firstMember(clock.now());
    sent.member = link.send(channel, sent.isRetried ? sent.member + 1 : first, fact, client);
    return sent.member !== -1;
  }

  async #poll(): Promise<void> {
    const { directory } = this.#options;
    this.#cancelPoll = null;
    try {
      const listing = await directory.read();
      const isNew = listing.revision !== this.#revision;
      if (isNew) await this.#follow(listing);
      // A refusal may arrive after the revision that has ended its move.
      if (!this.#isClosed && (isNew || listing.move === null)) this.#sendRedirected();
    } catch (thrown) {
      // The cached owners stay in use while the directory is down.
      if (!(thrown instanceof ClientError)) throw thrown;
    }
    const isUrgent = this.#redirected.size > 0 || this.#newest === null;
    const now = directory.network.clock.now();
    this.#urgentSince = isUrgent ? (this.#urgentSince ?? now) : null;
    const urgentMs = backoffMs(urgentPollMs, now - (this.#urgentSince ?? now));
    if (!this.#isClosed) this.#pollIn(isUrgent ? Math.min(urgentMs, urgentPollMaxMs) : pollMs);
  }

  #pollIn(ms: number): void {
    this.#cancelPoll?.();
    this.#cancelPoll = this.#options.directory.network.clock.after(ms, () => void this.#poll());
  }

  /** Connects to new groups before they have buckets, so that a move does not wait for a handshake. */
  async #follow({ catalog, owners, revision }: Listing): Promise<void> {
    const groups = catalog.groups.filter(({ isDirectory }) => !isDirectory);
    const contacts = await this.#options.directory.contactsOf(groups);
    if (this.#isClosed) return;
    const links = new Map(contacts.map((each) => [each.id, this.#linkTo(each)]));
    for (const [key, link] of this.#links) {
      if (links.get(link.contact.id) === link) continue;
      link.connections.close();
      this.#links.delete(key);
    }
    this.#revision = revision;
    this.#owners = owners.slice(0, bucketCount).map((id) => links.get(id));
    const newest = contacts.findLast(({ id }) => owners.includes(id))?.interface;
    if (newest !== undefined && newest !== this.#newest) this.#routeBy(newest);
    this.#updateProblem();
  }

  /** A request that cannot be sent stays here only if its caller would not repeat it. */
  #sendRedirected(): void {
    for (const [client, sent] of this.#redirected) {
      const isOver =
        this.#sent.get(client) !== sent || this.#send(Object.assign(sent, { link: null }));
      if (isOver || !this.#isAtMostOnce(sent)) this.#redirected.delete(client);
    }
  }

  #isAtMostOnce({ codec }: Sent): boolean {
    return this.#routes.get(codec.name)?.isAtMostOnce === true;
  }

  #routeBy(newest: GroupInterface): void {
    const { service, roles } = newest;
    const buckets = new Map(roles.flatMap(({ inputs }) => Object.entries(inputs)));
    // Opening a session is not the latest request of the client whose id it uses.
    const opens = (service.sessions ?? []).map(({ open }) => ({ ...open, client: null }));
    for (const request of [...service.requests, ...opens]) {
      const { name, columns, client, signed, isAtMostOnce = false } = request;
      const route = [buckets.get(name) ?? int(0)];
      const bucketOf = compilePartitionKey(
        declarationsOf(service),
        { columns, route },
        this.#options.functions,
      );
      this.#routes.set(name, { client, isSigned: signed !== undefined, bucketOf, isAtMostOnce });
    }
    this.#newest = newest;
    this.#options.onService?.(asOneNode(service));
  }

  #linkTo(contact: Contact): GroupLink {
    const { directory, range, functions, onAnswer } = this.#options;
    const known = this.#links.get(addressKey(contact));
    if (known !== undefined) return known;
    const link: GroupLink = new GroupLink(directory.network, contact, range, {
      functions,
      onAnswer: (client, channel, fact, node, bytes) => {
        const sent = this.#sent.get(client);
        if (sent?.link === link) {
          sent.isAnswered = true;
          if (sent.member !== -1) link.handleAnswer(sent.member, sent.isRetried);
        }
        onAnswer(client, channel, fact, node, bytes);
      },
      onRedirect: (client, returned) => this.#handleRedirect(client, link, returned),
      onChange: (node, problem) => this.#handleChange(link, node, problem),
    });
    this.#links.set(addressKey(contact), link);
    return link;
  }

  /** The request is sent again at the next revision, unless its new group is known already. */
  #handleRedirect(client: number, from: GroupLink, returned: Returned | null): void {
    const sent = this.#sent.get(client);
    if (sent?.link !== from) return;
    // The redirect may concern an earlier request of the client.
    const isReturned =
      returned?.channel === sent.codec.name && equalValues(returned.fact, sent.fact);
    if (this.#isAtMostOnce(sent) && !isReturned) return;
    const bucket = this.#routes.get(sent.codec.name)?.bucketOf(sent.fact)?.[0] as number;
    if (this.#owners[bucket] !== from && this.#send(sent)) return;
    if (this.#redirected.size === 0 && this.#cancelPoll !== null) this.#pollIn(0);
    this.#redirected.set(client, sent);
  }

  #handleChange(link: GroupLink, node: number, problem: string | null): void {
    for (const sent of problem === null ? [] : this.#sent.values()) {
      const receiver = link.channels.get(sent.codec.name)?.nodeOf(sent.member, sent.fact);
      const isLost = sent.link === link && receiver === node && !sent.isAnswered;
      if (isLost && !this.#isAtMostOnce(sent)) this.#send(sent);
    }
    this.#updateProblem();
  }

  #updateProblem(): void {
    const problems = Array.from(new Set(this.#owners), (link) =>
      link === undefined ? 'the deployment is still starting' : link.problem(),
    );
    const problem = problems.find((each) => each !== null) ?? null;
    if (problem === this.#problem) return;
    this.#problem = problem;
    this.#options.onChange(0, problem);
  }
}

/** Returns the service as the user of a `Router` sees it. */
export function asOneNode(service: Service): Service {
  const name = 'the deployment';
  const routed = (request: RequestChannel): RequestChannel => ({
    ...request,
    receivers: request.receivers.map(() => [name]),
    key: [],
  });
  // A request keeps its key, so that the caller refuses an input for which the key is undefined.
  const keyed = (request: RequestChannel): RequestChannel => ({
    ...request,
    receivers: request.receivers.map((parts) => parts.map(() => name)),
  });
  const sessions = service.sessions?.map((each) => ({
    ...each,
    open: routed(each.open),
    ...(each.ack && { ack: routed(each.ack) }),
  }));
  return {
    ...service,
    nodes: [{ name, role: name, member: 0 }],
    requests: service.requests.filter(({ role }) => !isOperator(role)).map(keyed),
    replies: service.replies.filter(({ role }) => !isOperator(role)),
    ...(sessions && { sessions }),
  };
}
