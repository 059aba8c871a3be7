/** The refinement rule `decouple/asymmetric`. */

import {
  drafterFor,
  type Examples,
  type Proposal,
  type RefinementRule,
  refinement,
  type Site,
} from '../../../src/optimizer/rewrite/rule.ts';
import { type AckStreamSpec, buildAckStream } from '../../shared/batching/acknowledged.ts';
import {
  deltasRequireInput,
  mayBeHeldBack,
  moveIndependent,
  nothingOnDisk,
} from '../../shared/batching/conditions.ts';
import {
  addressOf,
  busyMovableSets,
  channelOf,
  type MovedClauses,
} from '../../shared/batching/match.ts';
import { ownsState, redirectable } from '../../shared/conditions.ts';
import { clausesKey, forwardsOf, protocolWitness, readersIn } from '../../shared/cut.ts';

/** Proposes every movable set that derives a relation which the staying clauses read. */
function* asymmetricCuts(site: Site): Iterable<Proposal> {
  for (const moved of busyMovableSets(site)) {
    const spec = specOf(site, moved);
    if (spec !== null) yield proposalOf(site, moved, spec);
  }
}

/** Classifies the moved clauses. Returns null if no relation crosses the cut. */
function specOf(site: Site, moved: MovedClauses): AckStreamSpec | null {
  const readers = readersIn(site);
  const isReadOutside = (name: string): boolean =>
    readers.get(name)?.some((each) => !moved.has(each)) === true;
  const { relations } = site.view.role;
  const clauses = [...moved].map(({ clause }) => clause);
  const deltas = relations.flatMap((relation) => {
    const deriving = clauses.filter(
      ({ kind, head }) => kind !== 'send' && head.relation === relation.name,
    );
    if (deriving.length === 0 || !isReadOutside(relation.name)) return [];
    return [{ relation, clauses: deriving.map((clause) => ({ clause, key: [] })) }];
  });
  if (deltas.length === 0) return null;
  const crossing = new Set(deltas.map(({ relation }) => relation.name));
  const rest = clauses.filter(({ kind, head }) => kind === 'send' || !crossing.has(head.relation));
  const sends = rest.filter(({ kind }) => kind === 'send');
  return {
    role: site.view.component.role,
    key: [],
    deltas,
    sends: sends.map((clause) => {
      const channel = channelOf(site, clause);
      return { clause, key: [], columns: channel.columns, address: addressOf(site, channel) };
    }),
    inner: rest.filter(({ kind }) => kind !== 'send'),
  };
}

/**
 * The cache key names only the moved clauses, because the generated code does not depend on the
 * rest.
 */
function proposalOf(site: Site, moved: MovedClauses, spec: AckStreamSpec): Proposal {
  const key = `batched ${clausesKey(moved)}`;
  const batched = site.construct(key, (fresh) => buildAckStream(spec, fresh));
  const draft = drafterFor(site);
  const crossed = spec.deltas.map(({ relation }) => `\`${relation.name}\``).join(', ');
  const sent = [...new Set(spec.sends.map(({ clause }) => `\`${clause.head.relation}\``))];
  return {
    kind: 'decouple',
    stay: [...site.clauses.filter((each) => !moved.has(each)), ...batched.receivers.map(draft)],
    move: batched.move.map(draft),
    relayed: [],
    forwards: forwardsOf(batched),
    protocol: { kind: 'protocol', keys: {}, barrier: null, stream: batched.witness },
    summary: `sends ${sent.join(', ')} from a process that forwards ${crossed} in batches`,
  };
}

const program = ({
  front = 'report@s(c, x) :~ vote(c, x), server(s)',
  told = 'report(c, x)',
  seen = '',
  flags = '',
}): string => `
role client external
role front {
  ${front}
}
role server {
  relation alarm(x: int)
  relation raised(x: int)
  ${seen} relation seen(c: client, x: int)
  alarm(x) :- report(_, x), x > 1
  seen(c, x) :- report(c, x)
  persist seen
  told@c(x) :~ ${told}
  again@c(x) :~ report(c, x), seen(c, y), y < x
  raised(x) :- alarm(x)
  persist raised
  state@c(x) :~ ask(c), raised(x)
  calm@c() :~ ask(c), !raised(_)
}
channel vote(c: client, x: int): client -> front
channel ask(c: client): client -> server
channel report(c: client, x: int): ${front.startsWith('report') ? 'front' : 'client'} -> server
channel had(x: int): front -> client
channel told(x: int): server -> client ${flags}
channel again(x: int): server -> client
channel state(x: int): server -> client
channel calm(): server -> client
`;

const examples: Examples = {
  fires: [{ program: program({}), role: 'server' }],
  rejects: [
    {
      program: program({ front: 'had@c(x) :~ vote(c, x)' }),
      role: 'server',
      condition: 'redirectable',
    },
    { program: program({ flags: 'ordered' }), role: 'server', condition: 'may-be-held-back' },
    { program: program({ seen: 'durable' }), role: 'server', condition: 'nothing-on-disk' },
    { program: program({ told: 'seen(c, x)' }), role: 'server', condition: 'existence' },
  ],
};

/**
 * Asymmetric decoupling: moves an upstream component to its own process. The staying component
 * reads what the moved one derives, but not the other way round.
 *
 *     before   alarm(x) :- report(_, x), x > 1
 *              told@c(x) :~ report(c, x)
 *              raised(x) :- alarm(x)
 *
 *     moves    derives `alarm`, and sends the `alarm` facts of a tick as one numbered batch;
 *              holds `told` back until all batches so far are acknowledged
 *     stays    applies one complete batch per tick, in order; acknowledges it once settled;
 *              raised(x) :- alarm(x)
 *
 * Soundness: a tick of the moved component and the tick that applies its batch together form one
 * tick of the original; a tick without a batch forms one by itself. The combined tick takes effect
 * when the batch is applied, so the outputs of that tick and of later ones wait for the
 * acknowledgement. Nothing waits while no batch is pending. The published rule also requires a
 * monotonic or functional component; atomic, ordered batches make that unnecessary.
 *
 * The conditions exclude these counterexamples:
 *
 * - `redirectable`: clients would keep sending a moved channel to the old address.
 * - `may-be-held-back`: held messages are released together, which reorders an `ordered` channel
 *   and merges copies on a `bag` channel. A crash loses them. A buffer cannot hold a default or an
 *   index.
 * - `nothing-on-disk`: after a crash, the disk of the moved component could reflect a tick whose
 *   batch was never applied.
 * - `existence`: `told@c(x) :~ seen(c, x)` over a persistent `seen` fires without an input, so a
 *   held message would be sent a second time when the hold ends.
 */
export const decoupleAsymmetric: RefinementRule = refinement({
  name: 'decouple/asymmetric',
  cites: [1],
  theorem:
    'the ticks of the staying component and the ticks of the moved one, each placed where its latest batch was applied, form a run of the original, because batches are applied atomically, one per tick and in order, and outputs wait for them (technical report, A.5, with batches instead of monotonicity)',
  choose: asymmetricCuts,
  where: [
    redirectable,
    moveIndependent,
    ownsState,
    mayBeHeldBack,
    nothingOnDisk,
    deltasRequireInput,
  ],
  witness: protocolWitness,
  // Conditions without a rejected example: the matcher closes the moved set under its dependencies,
  // so `independent(move, stay)` and `owns-its-state` hold by construction.
  examples,
});
