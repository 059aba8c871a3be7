/** Completes a rule's argument to a witness, by adding which roles replace which. */

import { at } from '../../base/assert.ts';
import type { Program } from '../../language/ir/program.ts';
import type { Requests } from '../../language/ir/requests.ts';
import type { PlacedForward } from '../../language/plan/placement.ts';
import type { Argument, Witness } from '../../proof/certify/witness.ts';
import { inferredAbout, inRolesOf } from '../rewrite/inferred.ts';
import type { PassStep } from '../rewrite/normalize.ts';
import type { Application } from '../rewrite/saturate.ts';

/** Returns the witness of a whole-program pass. */
export function passWitness({ rule, match }: PassStep): Witness {
  return { subject: null, roles: {}, argument: rule.witness(match) };
}

/**
 * Returns the witness of a refinement of the component at `position`. `before` and `after` name the
 * components in placement order. Lowering names a component after what it sends, so a cut may
 * rename others too. `forwards` are those of the program before the step.
 */
export function refinementWitness(
  { rule, match }: Application,
  { program, roles: before }: { readonly program: Program; readonly roles: readonly string[] },
  after: readonly string[],
  position: number,
  forwards: readonly PlacedForward[] = [],
): Witness {
  const added = after.length - before.length;
  const replacements = new Map<string, readonly string[]>();
  for (const [index, name] of before.entries()) {
    const renamed = at(after, index <= position ? index : index + added);
    if (index === position) replacements.set(name, after.slice(index, index + 1 + added));
    else if (renamed !== name) replacements.set(name, [renamed]);
  }
  const subject = at(before, position);
  const relayed = forwards.filter(({ relays }) =>
    match.site.component.relayed.includes(relays ?? ''),
  );
  const argument = inRolesOf(program, subject, throughRelays(rule.witness(match), relayed));
  const isKeyed = 'keys' in argument && Object.keys(argument.keys).length > 0;
  const inferred = isKeyed ? inferredAbout(program, subject) : null;
  return {
    subject,
    roles: Object.fromEntries(replacements),
    argument,
    ...(inferred && { inferred }),
    ...(match.site.routeClients === true ? { routeClients: true } : {}),
  };
}

/** A rule knows a relayed input by its old name, but the text reads the relay's output. */
function throughRelays(argument: Argument, relays: readonly PlacedForward[]): Argument {
  const inText = (name: string): string =>
    relays.find((each) => each.relays === name)?.channel.name ?? name;
  if (argument.kind === 'partition' && argument.requests !== undefined) {
    return { ...argument, requests: relayedRequests(argument.requests, inText) };
  }
  if (argument.kind !== 'protocol') return argument;
  const renamed = <T extends { readonly of: string }>(each: T): T => ({
    ...each,
    of: inText(each.of),
  });
  const { keys, barrier, stream } = argument;
  return {
    ...argument,
    keys: Object.fromEntries(Object.entries(keys).map(([name, key]) => [inText(name), key])),
    barrier: barrier && {
      ...barrier,
      payloads: barrier.payloads.map(renamed),
      gates: barrier.gates.map(renamed),
    },
    stream: stream && {
      ...stream,
      crossings: stream.crossings.map((each) => ({ ...renamed(each), delta: inText(each.delta) })),
    },
  };
}

/** The old channel stays a holder, because the certificate follows each request from its client. */
function relayedRequests(
  { holders, filter }: Requests,
  inText: (name: string) => string,
): Requests {
  const relayed = holders.filter(({ name }) => inText(name) !== name);
  return {
    holders: [...holders, ...relayed.map((each) => ({ ...each, name: inText(each.name) }))],
    filter: filter && { ...filter, arrivals: filter.arrivals.map(inText) },
  };
}
