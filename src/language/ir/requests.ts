/** Says which facts name a client's request, for a partitioning in which they follow its key. */

import type { KeyTerm } from './partition-key.ts';

/** A relation or channel whose facts each name one request. Columns are counted from 0. */
export interface RequestHolder {
  readonly name: string;
  readonly client: number;
  readonly id: KeyTerm;
  /** Where the key of the request is, in a table of a filter or in a channel to a proxy. */
  readonly key?: KeyTerm;
}

/** A filter that compares each request with the latest one of its client. */
export interface DuplicateFilter {
  /** The holders in which a request reaches the filter. */
  readonly arrivals: readonly string[];
  /** The relations that hold only requests which have reached it. */
  readonly arrived: readonly string[];
  /** The relations that keep only a client's recent requests. Each partition has its own. */
  readonly tables: readonly string[];
  /** The table that records every request on its arrival. */
  readonly latest: string;
  /** The channels that answer clients, each with the column of the request's id. */
  readonly replies: readonly { readonly channel: string; readonly id: number }[];
}

export interface Requests {
  readonly holders: readonly RequestHolder[];
  readonly filter: DuplicateFilter | null;
}
