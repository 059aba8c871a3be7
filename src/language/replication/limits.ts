/**
 * Lets a deployed replica reject a command for a fault that no clause can test for: an exceeded
 * limit, or a failure inside a lattice. The host finds the fault, and replays the command with
 * `rejects()`. A role that cannot have such a fault needs none of this.
 */

import { lacks } from '../ir/build.ts';
import { type Atom, type Clause, defaultAtoms } from '../ir/clause.ts';
import { eventRelations } from '../ir/events.ts';
import { type Expression, variablesOf } from '../ir/expression.ts';
import { undefinedCase } from '../ir/partial-operations.ts';
import { boundBy, expressionsOf } from '../ir/pattern.ts';
import type { Program, Role } from '../ir/program.ts';
import { specificationGateName } from '../ir/rejection.ts';
import { calledFunctions, isEmbedded } from '../ir/schema.ts';
import type { Lattice } from '../ir/type.ts';
import { isSum } from './aggregates.ts';
import type { Expansion } from './expansion.ts';
import { keyIn } from './rows.ts';
import { isFrame, rowOf } from './state.ts';
import { gateInputs, inputsOf, partialIn, recursiveAtoms } from './trial.ts';

/** Is false if each command takes a bounded number of steps, and cannot fail in a merge or by size. */
export function canFaultInHost(program: Program, role: Role): boolean {
  const events = eventRelations(program, role);
  const mergesPartially = role.relations
    .flatMap(({ columns }) => columns)
    .some(({ type }) => type.kind === 'lattice' && isPartial(program, type.lattice));
  return (
    mergesPartially ||
    role.clauses.some((each) => failsUntested(program, expressionsOf(each))) ||
    role.clauses.some((each) => recursiveAtoms(role, each).length > 0) ||
    role.clauses.some((each) => !isFrame(each, events) && !onlyLooksUp(role, events, each))
  );
}

function isPartial(program: Program, lattice: Lattice): boolean {
  if (lattice.kind === 'map' || lattice.kind === 'lex') return isPartial(program, lattice.value);
  if (lattice.kind !== 'declared') return false;
  const declared = program.lattices.filter(({ name }) => name === lattice.name);
  return declared.some(
    ({ merge }) => undefinedCase(program, merge) !== null || failsUntested(program, [merge]),
  );
}

/** No clause tests whether a result is too large, or whether JavaScript throws. */
function failsUntested(program: Program, expressions: readonly Expression[]): boolean {
  return [...calledFunctions(program, expressions)].some(
    (name) => ['concat', 'str', 'sign'].includes(name) || isEmbedded(program, name),
  );
}

/**
 * Checks that the clause scans no stored relation. Its atoms must have an order in which each is an
 * event, or a lookup by a key that the earlier atoms have bound.
 */
function onlyLooksUp({ relations }: Role, events: ReadonlySet<string>, clause: Clause): boolean {
  const known = new Set<string>();
  const isLookup = ({ relation, args }: Atom): boolean => {
    if (events.has(relation)) return true;
    const stored = relations.find(({ name }) => name === relation);
    const key = stored === undefined ? args : keyIn(rowOf(stored), args);
    return key.every(
      (arg) => arg.kind !== 'wildcard' && variablesOf(arg).every((v) => known.has(v)),
    );
  };
  const read = clause.body.flatMap((each) => (each.kind === 'atom' ? [each.atom] : []));
  let open = [...read, ...defaultAtoms(clause)];
  for (let found = open.find(isLookup); found !== undefined; found = open.find(isLookup)) {
    for (const name of found.args.flatMap(boundBy)) known.add(name);
    open = open.filter((each) => each !== found);
  }
  return open.length === 0;
}

/**
 * Hides the input or expiry of a tick from the role while a new relation holds, and returns its
 * name. A `once` request is then answered on the channel `error`.
 */
export function addRejection(
  expansion: Expansion,
  role: string,
  error: string,
  hint = 'rejects',
): string {
  const rejects = expansion.addRelation(role, hint, []);
  const guarded = (clause: Clause): Clause =>
    clause.body.some(({ kind }) => kind === 'expired')
      ? { ...clause, body: [...clause.body, lacks(rejects, [])] }
      : clause;
  expansion.change(role, ({ clauses }) => ({ clauses: clauses.map(guarded) }));
  gateInputs(expansion, role, inputsOf(expansion, role), { faulty: rejects, error });
  return rejects;
}

/**
 * Lets the host reject any faulty command of the role's specification. The specification thus has
 * neither the trial nor the undo log, and the model checker tests those against it.
 */
export function addSpecificationGate(expansion: Expansion, role: Role, error: string): void {
  const { program } = expansion;
  const canFault = (clause: Clause): boolean =>
    partialIn(program, clause).length > 0 || clause.head.args.some(isSum);
  if (!role.clauses.some(canFault) && !canFaultInHost(program, role)) return;
  const relation = addRejection(expansion, role.name, error, specificationGateName);
  // Only a relation with an initial fact takes facts from the host. The first tick has no input.
  expansion.change(role.name, ({ initial }) => ({ initial: [...initial, { relation, args: [] }] }));
}
