/** Derives the statistics that rules use from a load profile: clause rates and key skew. */

import type { LoadProfile } from '../../language/plan/load-profile.ts';
import type { ProgramFacts } from '../rewrite/program-facts.ts';

/**
 * Returns the messages or facts that a clause produces per command on its role's busiest process.
 */
export function rateOf({ roles }: LoadProfile, role: string, clause: string): number {
  const load = roles.find((each) => each.role === role);
  return load?.sent[clause]?.messages ?? load?.derived[clause] ?? 0;
}

/** Returns the statistics that whole-program passes use to choose their matches. */
export function factsOf(profile: LoadProfile): Pick<ProgramFacts, 'topValueShare' | 'rate'> {
  return {
    rate: (role, clause) => rateOf(profile, role, clause),
    topValueShare: (channel, column) => profile.keys[channel]?.[column]?.heaviest ?? null,
  };
}
