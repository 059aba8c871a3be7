/** The names and the invariants of a role that is split into components. */
import { expect, test } from 'vitest';
import { at } from '../../../src/base/assert.ts';
import type { Clause } from '../../../src/language/ir/clause.ts';
import { nameComponents } from '../../../src/language/plan/component-names.ts';
import { lowerPlacement } from '../../../src/language/plan/lower.ts';
import type { PlacedComponent } from '../../../src/language/plan/placement.ts';
import { load } from '../../engine/verify/support.ts';

const program = load(`
role client external
role server {
  relation seen(x: int)
  relation other(x: int)

  seen(x) :- put(_, x)
  other(x) :- look(_, x)
}

channel put(c: client, x: int): client -> server
channel look(c: client, x: int): client -> server

invariant got now: seen(x) => put(_, x)
invariant both now: seen(x), other(y) => x != y
invariant ever: seen(x), other(y) => x != y
`);

const [seen, other] = program.roles.find((role) => role.name === 'server')?.clauses ?? [];

function component(home: boolean, clauses: readonly (Clause | undefined)[]): PlacedComponent {
  return {
    role: 'server',
    home,
    by: 'original',
    clauses: clauses.flatMap((clause) => clause ?? []),
    relayed: [],
    policy: null,
    instances: 1,
  };
}

function invariantsOf(...components: readonly PlacedComponent[]): readonly string[] {
  const lowered = lowerPlacement(program, { components, forwards: [], kept: [] });
  return lowered.program.invariants.map((invariant) => invariant.name);
}

// A plan may process a message in a later tick than the one in which it arrives.
test('a `now` invariant is kept only if one process has all its relations and it reads no channel', () => {
  expect(invariantsOf(component(true, [seen, other]))).toEqual(['both', 'ever']);
  expect(invariantsOf(component(true, [seen]), component(false, [other]))).toEqual(['ever']);
});

const jobs = load(`
role client external
role hub {
  durable relation saved(x: int)

  go@p(x) :~ put(_, x), peer(p)
  votes(p, x) :- vote(p, x)
  tally(count<p>, x) :- votes(p, x)
  saved(x) :+ note(x)
  size(count<x>) :- votes(_, x)
  echo@p(x) :~ note(x), peer(p)
  copy@p(x) :~ note(x), peer(p)
}
role peer[3] {}

channel put(c: client, x: int): client -> hub
channel vote(p: peer, x: int): peer -> hub
channel note(x: int): peer -> hub
channel go(x: int): hub -> peer
channel echo(x: int): hub -> peer
channel copy(x: int): hub -> peer
`);

/** Names the components of `hub`, each of which is given by the heads of its clauses. */
function namesOf(...components: readonly string[]): readonly string[] {
  const all = jobs.roles.flatMap(({ clauses }) => clauses);
  const placed = components.map((heads) => {
    const clauses = all.filter(({ head }) => heads.split(' ').includes(head.relation));
    return { ...component(false, clauses), role: 'hub' };
  });
  return nameComponents(jobs, { components: placed, forwards: [], kept: [] });
}

test.each([
  ['go votes tally', 'hubWorker'],
  ['votes tally saved', 'hubCollector'],
  ['votes size saved', 'hubStorage'],
  ['echo', 'hubEchoSender'],
  ['echo copy', 'hubSender'],
  ['votes size', 'hubWorker'],
])('a component that derives %s is named %s', (heads, name) => {
  expect(namesOf(heads)).toEqual([name]);
});

test('a component that sends nothing is set apart by the channel that it reads', () => {
  expect(namesOf('votes size', 'go')).toEqual(['hubVoteWorker', 'hubWorker']);
});

test('a second component with the same job gets the name of its channel', () => {
  expect(namesOf('saved echo', 'saved copy')).toEqual(['hubEchoStorage', 'hubStorage']);
});

test('a component that only feeds the counted partitions of another is a sequencer', () => {
  const channel = { ...at(program.channels, 0), name: 'seen' };
  const forward = { channel, relays: null, counts: 'parts' };
  const placement = { components: [component(false, [seen])], forwards: [forward], kept: [] };
  expect(nameComponents(program, placement)).toEqual(['serverSequencer']);
});
