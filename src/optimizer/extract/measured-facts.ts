/**
 * Derives the statistics that rules use from a load profile: clause rates, key skew and message
 * repetition.
 */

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
export function factsOf(
  profile: LoadProfile,
): Pick<ProgramFacts, 'topValueShare' | 'rate' | 'repetitions'> {
  const { keys, roles, commands } = profile;
  return {
    rate: (role, clause) => rateOf(profile, role, clause),
    topValueShare: (channel, column) => keys[channel]?.[column]?.heaviest ?? null,
    repetitions: (channel) => {
      const seen = keys[channel];
      const messages = Math.max(...roles.map((each) => each.received[channel]?.messages ?? 0));
      if (seen === undefined || messages === 0) return null;
      // The product of the columns' distinct counts bounds the number of distinct messages.
      const different = seen.reduce((product, { distinct }) => product * Math.max(1, distinct), 1);
      return (messages * commands) / different;
    },
  };
}
