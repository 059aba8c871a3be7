/** Builds the programs on which a log is checked against `std/contract.ir`, without a service. */

import { defined } from '../../base/assert.ts';
import { camelCase } from '../../base/unused-name.ts';
import { componentRole, unreliable } from '../ir/build.ts';
import type { Atom } from '../ir/clause.ts';
import type { Invariant, Program } from '../ir/program.ts';
import { ENVIRONMENT, relationsIn } from '../ir/schema.ts';
import { type Expanded, finishExpansion } from './expand.ts';
import { declaredNames, Expansion, type Module } from './expansion.ts';
import { type Log, ports } from './ports.ts';
import { namesOf } from './rows.ts';

/**
 * Returns the log with the contract's laws and its stand-ins for clients and replicas. The laws and
 * the log's relations keep their names. An invariant of the log that is named like a law gets the
 * log's name as a prefix.
 */
export function contractProgram(log: Log, contract: Module): Expanded {
  const invariants = renameClashes(log, log.program.invariants, contract.program.invariants);
  const parameters = new Set(namesOf(log.program.parameters));
  const expansion = new Expansion({ ...log.program, invariants, lemmas: [] }, parameters);
  const isOnAbsentPort = (name: string) => Object.hasOwn(ports, name) && !log.ports.has(name);
  const applicable = contract.program.invariants.filter(
    (each) => !relationsIn(each).some(isOnAbsentPort),
  );
  const name = expansion.instantiate(
    { ...contract, program: { ...contract.program, invariants: applicable } },
    {
      existing: {
        entry: log.entry,
        host: log.host,
        ...Object.fromEntries([...log.ports].map((port) => [port, port])),
      },
      types: { Value: { kind: 'opaque', name: log.payload } },
      constants: { f: { kind: 'parameter', name: 'f' } },
    },
  );
  const renamed = (atom: Atom): Atom => ({ ...atom, relation: name(atom.relation) });
  const workload = defined(contract.program.workload, 'the contract has a workload');
  const commands = workload.commands.map((each) => ({
    ...each,
    send: renamed(each.send),
    to: log.entry,
    until: renamed(each.until),
  }));
  expansion.program = { ...expansion.program, workload: { ...workload, commands } };
  return finishExpansion(expansion);
}

/**
 * Returns the log with its lemmas, and with channels from a client as its input ports. What is
 * proved of this program therefore holds under any replica and any service. It keeps those
 * invariants of the log's `contractProgram` that read nothing of the stand-ins.
 */
export function openProgram(log: Log, closed: Program): Program {
  const { program } = log;
  const inputs = [...log.ports].filter((name) => ports[name]?.direction === 'in');
  const own = new Set(declaredNames(program));
  return {
    ...withInputPorts(program, inputs),
    lemmas: renameClashes(log, program.lemmas, closed.invariants),
    invariants: closed.invariants.filter((each) => relationsIn(each).every((n) => own.has(n))),
  };
}

/** Turns relations into channels from a client, so that they may hold any facts in any tick. */
export function withInputPorts(program: Program, inputs: readonly string[]): Program {
  const from = ENVIRONMENT;
  const channels = program.roles.flatMap(({ name: to, relations }) =>
    relations
      .filter(({ name }) => inputs.includes(name))
      .map(({ name, columns }) => unreliable(name, columns, { from, to })),
  );
  const roles = program.roles.map((role) => ({
    ...role,
    relations: role.relations.filter(({ name }) => !inputs.includes(name)),
  }));
  const environment = { ...componentRole(from, from, []), of: null, external: true };
  return {
    ...program,
    roles: [...roles, environment],
    channels: [...program.channels, ...channels],
  };
}

function renameClashes(
  log: Log,
  own: readonly Invariant[],
  laws: readonly Invariant[],
): Invariant[] {
  const taken = new Set(namesOf(laws));
  return own.map((each) =>
    taken.has(each.name) ? { ...each, name: camelCase(log.name, each.name) } : each,
  );
}
