/** Helpers that apply rules to small programs and verify the resulting plans. */

import type { ClientCommand, CommandSet } from '../../../src/engine/verify/model/command-set.ts';
import { defaultScope, type Scope } from '../../../src/engine/verify/model/scope.ts';
import {
  type ModelCheckResult,
  modelCheck,
} from '../../../src/engine/verify/search/model-check.ts';
import type { Program, Relation } from '../../../src/language/ir/program.ts';
import { NO_FACTS, type ProgramFacts } from '../../../src/optimizer/rewrite/program-facts.ts';
import type { Rule } from '../../../src/optimizer/rewrite/rule.ts';
import {
  type Application,
  type Saturated,
  saturate,
  searchLimits,
} from '../../../src/optimizer/rewrite/saturate.ts';
import { certifyStep } from '../../../src/proof/certify/step.ts';
import type { Solver } from '../../../src/proof/smt/solver.ts';

/** Saturates the program with the rules, assuming that every clause fires once per command. */
export function search(
  program: Program,
  rules: readonly Rule[],
  solver: Solver,
): Promise<Saturated> {
  return saturate(program, { rules, solver, limits: searchLimits, rate: () => 1, facts: runFacts });
}

/**
 * Like `search`, but with the certificate checker, so roles get their other spellings. Sending
 * clauses fire once per command, and the others rarely.
 */
export function searchSpellings(
  program: Program,
  rules: readonly Rule[],
  solver: Solver,
): Promise<Saturated> {
  const sends = program.roles.flatMap(({ clauses }) =>
    clauses.filter(({ kind }) => kind === 'send'),
  );
  return saturate(program, {
    rules,
    solver,
    limits: searchLimits,
    rate: (_, clause) => (sends.some(({ id }) => id === clause) ? 1 : 0),
    certifies: async (before, after, witness) =>
      (await certifyStep(before, after, witness, solver)).status === 'certified',
  });
}

/**
 * Returns the solver queries behind one side condition of an application. Each is described by its
 * title, followed by the hypotheses that its proof uses.
 */
export async function queriesOf(
  { rule, match }: Application,
  condition: string,
  solver: Solver,
): Promise<readonly (readonly string[])[]> {
  const holds = rule.where.find(({ name }) => name === condition)?.holds(match);
  return Promise.all(
    (holds?.kind === 'ask' ? holds.obligations : []).map(async (obligation) => {
      const verdict = await solver.check(obligation);
      if (verdict.kind !== 'proved') throw new Error(`not proved: ${obligation.title}`);
      const used = obligation.hypotheses.filter(({ name }) => verdict.core.includes(name));
      return [obligation.title, ...used.map(({ text }) => text)];
    }),
  );
}

/** Program facts without cost information. */
export const runFacts: ProgramFacts = {
  ...NO_FACTS,
  certify: certifyStep,
};

/** Bounds under which a refinement check takes well under a second. */
export const tinyScope: Scope = {
  ...defaultScope,
  retries: 0,
  duplicates: 0,
  losses: 0,
  crashes: 0,
  statesMax: 20_000,
  statesPerSearchMax: 20_000,
};

export function verifyTiny(
  base: Program,
  plan: Program,
  pools: readonly CommandSet[],
  scope: Partial<Scope> = {},
): ModelCheckResult {
  return modelCheck(base, plan, {
    scope: { ...tinyScope, ...scope },
    functions: {},
    commandSets: pools,
  });
}

/** Returns every pair of the commands of `commandsOf`. */
export function pairsOf(program: Program): readonly CommandSet[] {
  const commands = commandsOf(program);
  return commands.flatMap((first, at) =>
    commands.slice(at + 1).map((second) => ({ commands: [first, second], retries: 0 })),
  );
}

/**
 * Returns up to two commands of client 0 per client channel: one with all values 1, and one with
 * all values 2.
 */
export function commandsOf(program: Program): readonly ClientCommand[] {
  const external = new Set(program.roles.filter((role) => role.external).map((role) => role.name));
  return program.channels
    .filter((channel) => external.has(channel.from))
    .flatMap((channel) =>
      [1, 2].map((value) => ({
        client: 0,
        channel: channel.name,
        fact: fact(channel.columns, value),
        member: null,
      })),
    )
    .filter((each, at, all) => at === 0 || JSON.stringify(all[at - 1]) !== JSON.stringify(each));
}

function fact(columns: Relation['columns'], value: number): readonly number[] {
  return columns.map(({ type }) => (type.kind === 'id' ? 0 : value));
}
