/** The matcher of `relay`. */

import { channelNamed } from '../../src/ir/schema.ts';
import { externalInputs } from '../../src/rewrite/component-view.ts';
import { type Forward, scanOf } from '../../src/rewrite/language.ts';
import type { DraftClause, Proposal, Site } from '../../src/rewrite/rule.ts';
import { forwardClause, isForwarding } from '../shared/cut.ts';

/**
 * Proposes to leave a relay for every channel that clients send, and to move all clauses behind it.
 */
export function* relayCuts(site: Site): Iterable<Proposal> {
  const fixed = externalInputs(site.view);
  if (fixed.length === 0) return;
  const forwards: Forward[] = [];
  const stay: DraftClause[] = [];
  for (const name of fixed) {
    const channel = channelNamed(site.view.program, name);
    if (channel === undefined) continue;
    const columns = channel.columns.map((column) => column.name);
    const below = scanOf(name, columns);
    const forward = site.forwardOf({
      body: below,
      columns,
      relays: name,
      hint: `${name}Relayed`,
      role: site.view.component.role,
    });
    forwards.push(forward);
    stay.push(forwardClause(forward, { below }));
  }
  if (site.clauses.every((clause) => isForwarding(site, clause))) return;
  yield {
    kind: 'decouple',
    stay,
    move: site.clauses,
    relayed: fixed,
    forwards,
    summary: `relays ${fixed.map((name) => `\`${name}\``).join(', ')} and does everything else behind the relay`,
  };
}
