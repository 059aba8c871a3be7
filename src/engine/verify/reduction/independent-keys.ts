/**
 * A syntactic analysis that finds independent keys, and splits command sets by them.
 *
 * A program is *key-separable* if every relation and channel has a key column such that, in each
 * clause, all body facts and the head agree on it. An example is the client id of a transaction. A
 * process then behaves like one process per key, all ticking together. Runs with several keys are
 * thus the interleavings of single-key runs, and so are their histories. If the plan refines the
 * original for each key, it does for all keys together (decomposition.ts).
 *
 * These constructs make a program inseparable: a join on other columns, an aggregate across keys,
 * `index` (a rank among all facts of a tick), periodic timers and initial facts (which have no
 * key), and a `bag` output without the key (equal facts of two keys merge within a tick). So does
 * a property whose body joins two keys, because no single-key run could violate it.
 */

import { groupBy } from '../../../base/collections.ts';
import { type Atom, type Clause, type HeadArgument, widthOf } from '../../../language/ir/clause.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import type { Invariant, Program, Role } from '../../../language/ir/program.ts';
import { channelNamed, roleNamed, visibleIn } from '../../../language/ir/schema.ts';
import { keyOfFact } from '../../exec/value.ts';
import type { ClientCommand, CommandSet } from '../model/command-set.ts';

/** The key column of each channel on which clients send. */
export type KeyColumns = ReadonlyMap<string, number>;

/** Returns every choice of key columns under which all the programs are key-separable. */
export function keyColumnsOf(programs: readonly Program[]): readonly KeyColumns[] {
  const [first] = programs;
  if (first === undefined) return [];
  const channels = first.channels.filter((channel) => isExternal(first, channel.from));
  let choices: readonly KeyColumns[] = [new Map()];
  for (const { name, columns } of channels) {
    choices = choices.flatMap((soFar) =>
      columns.map((_, column) => new Map([...soFar, [name, column]])),
    );
  }
  if (channels.length === 0 || choices.length > choicesMax) return [];
  return choices.filter((columns) => programs.every((program) => isKeySeparable(program, columns)));
}

/** The analysis gives up if there are more candidate choices than this. */
const choicesMax = 200;

/**
 * Splits a command set by key, using the choice of columns that gives the most subsets. Returns the
 * set itself if it cannot be split.
 */
export function splitByKey(
  commandSet: CommandSet,
  columns: readonly KeyColumns[],
): readonly CommandSet[] {
  let best: readonly CommandSet[] = [commandSet];
  for (const choice of columns) {
    const keyOf = ({ channel, fact }: ClientCommand): string | null => {
      const column = choice.get(channel);
      const value = column === undefined ? undefined : fact[column];
      return value === undefined ? null : keyOfFact([value]);
    };
    const subsets = groupBy(commandSet.commands, keyOf);
    if (subsets.has(null)) return [commandSet];
    if (subsets.size <= best.length) continue;
    best = [...subsets.values()].map((commands) => ({ ...commandSet, commands }));
  }
  return best;
}

/** Returns whether no clause combines two keys, given the key columns of the client channels. */
function isKeySeparable(program: Program, columns: KeyColumns): boolean {
  const roles = program.roles.filter((role) => !role.external);
  if (roles.some((role) => role.timers.length > 0 || role.initial.length > 0)) return false;
  const properties = program.invariants.flatMap((each) => propertySites(program, each));
  const joined = new Set(properties.flatMap(({ sites }) => sites.map(({ table }) => table)));
  const clauses = roles.flatMap((role) =>
    role.clauses.map((clause) => sitesOf(program, role, clause, joined)),
  );
  return isConsistent([...clauses, ...properties], columns);
}

/** Treats the body of a property like that of a clause. A single atom joins nothing. */
function propertySites(program: Program, { body }: Invariant): readonly ClauseSites[] {
  const sitesOfAtom = ({ relation, args, at }: Atom): readonly Site[] => {
    const variables = args.map(variableOf);
    const channel = channelNamed(program, relation);
    if (channel !== undefined) {
      if (isExternal(program, channel.to)) variables.push(variableOf(at));
      return [{ table: relation, variables }];
    }
    return program.roles
      .filter(({ clauses }) => clauses.some(({ head }) => head.relation === relation))
      .map(({ name }) => ({ table: `${name} ${relation}`, variables }));
  };
  const atoms = body
    .map((literal) => ('atom' in literal ? sitesOfAtom(literal.atom) : []))
    .filter((sites) => sites.length > 0);
  return atoms.length < 2 ? [] : [{ isMixed: false, sites: atoms.flat(), mustHoldKey: null }];
}

/** The atoms of a clause, each of which must contain the key. */
interface ClauseSites {
  /** True if the clause is inseparable for any choice of columns. */
  readonly isMixed: boolean;
  readonly sites: readonly Site[];
  /**
   * The head arguments that must include the key, for a `bag` or aggregated output to clients. Null
   * for other clauses.
   */
  readonly mustHoldKey: readonly Expression[] | null;
}

interface Site {
  /** A channel, or a relation qualified by its role. */
  readonly table: string;
  /**
   * The variable in each column, or null for any other expression. Each `_` counts as a distinct
   * variable.
   */
  readonly variables: readonly (string | null)[];
}

/** An output needs a key only if it is `joined` by a property. Its receiver is its last column. */
function sitesOf(
  program: Program,
  role: Role,
  clause: Clause,
  joined: ReadonlySet<string>,
): ClauseSites {
  const names = visibleIn(program, role);
  const { args, relation } = clause.head;
  let isMixed = args.some((arg) => arg.kind === 'index');
  const sites: Site[] = [];
  for (const atom of atomsReadBy(clause)) {
    const kind = names.get(atom.relation)?.kind;
    if (kind === 'static' || kind === 'members') continue;
    if (kind === undefined || kind === 'timer') isMixed = true;
    const table = kind === 'channel' ? atom.relation : `${role.name} ${atom.relation}`;
    const variables = atom.args.map((arg, column) =>
      arg.kind === 'wildcard' ? `_ ${sites.length} ${column}` : variableOf(arg),
    );
    sites.push({ table, variables });
  }
  if (sites.length === 0) isMixed = true;

  const plain = args.flatMap(headColumns);
  const channel = clause.kind === 'send' ? (channelNamed(program, relation) ?? null) : null;
  const columns =
    channel?.columns ?? role.relations.find((each) => each.name === relation)?.columns;
  const variables = plain.map((arg, at) =>
    columns?.[at]?.type.kind === 'lattice' ? null : variableOf(arg),
  );
  const toClients = channel !== null && isExternal(program, channel.to);
  if (!toClients) {
    sites.push({ table: channel === null ? `${role.name} ${relation}` : relation, variables });
  } else if (joined.has(relation)) {
    sites.push({ table: relation, variables: [...variables, variableOf(clause.head.destination)] });
  }
  const isMerged = channel?.flags.bag === true || args.some((arg) => arg.kind === 'aggregate');
  const mustHoldKey = toClients && isMerged ? plain.filter((arg) => arg !== null) : null;
  return { isMixed, sites, mustHoldKey };
}

/** Returns the atoms of the body, and then those over which an aggregate has a fallback. */
function atomsReadBy({ head, body }: Clause): readonly Atom[] {
  const atoms = body.flatMap((literal) => ('atom' in literal ? [literal.atom] : []));
  for (const arg of head.args) {
    if (arg.kind === 'aggregate' && arg.fallback !== null) atoms.push(arg.fallback.over);
  }
  return atoms;
}

/**
 * Returns the head's expression for each column, or null where an aggregate fills it. `min` and
 * `max` fill one column per argument.
 */
function headColumns(arg: HeadArgument): readonly (Expression | null)[] {
  if (arg.kind === 'plain') return [arg.value];
  return Array.from({ length: widthOf(arg) }, () => null);
}

function variableOf(expression: Expression | null): string | null {
  return expression?.kind === 'variable' ? expression.name : null;
}

/**
 * Propagates key columns from table to table, and backtracks where the key variable occurs in two
 * columns of an atom.
 */
function isConsistent(clauses: readonly ClauseSites[], columns: KeyColumns): boolean {
  const known = new Map(columns);
  for (let grown = true; grown; ) {
    grown = false;
    for (const clause of clauses) {
      const key = keyVariableOf(clause, known);
      if (key === 'mixed') return false;
      if (key === null) continue;
      for (const { table, variables } of clause.sites) {
        if (known.has(table)) continue;
        const places = [...variables.keys()].filter((at) => variables[at] === key);
        const [first, ...others] = places;
        if (first === undefined) return false;
        if (others.length > 0) {
          return places.some((at) => isConsistent(clauses, new Map([...known, [table, at]])));
        }
        known.set(table, first);
        grown = true;
      }
    }
  }
  return clauses.every((clause) => {
    const key = keyVariableOf(clause, known);
    return key !== null && key !== 'mixed';
  });
}

/**
 * Returns the clause's key variable, `mixed` on a conflict, or null if none of its tables has a key
 * column yet.
 */
function keyVariableOf(clause: ClauseSites, known: KeyColumns): string | 'mixed' | null {
  if (clause.isMixed) return 'mixed';
  let key: string | null = null;
  for (const { table, variables } of clause.sites) {
    const column = known.get(table);
    if (column === undefined) continue;
    const variable = variables[column] ?? null;
    if (variable === null || (key !== null && key !== variable)) return 'mixed';
    key = variable;
  }
  if (key === null || clause.mustHoldKey === null) return key;
  return clause.mustHoldKey.some((arg) => variableOf(arg) === key) ? key : 'mixed';
}

function isExternal(program: Program, role: string): boolean {
  return roleNamed(program, role)?.external === true;
}
