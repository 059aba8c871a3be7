/**
 * A mutation-based program generator, which tests rules on programs that their authors did not
 * write. Mutations add, remove or change clauses, literals, columns, channel flags and persistence.
 * Others add what rules easily overlook: clashing names, guarded divisions, outboxes on disk,
 * initial facts and further client channels. Mutations respect column types only, and a result that
 * fails to load is discarded.
 */

import { defined } from '../../../src/base/assert.ts';
import type { Prng } from '../../../src/base/prng.ts';
import { camelCase } from '../../../src/base/unused-name.ts';
import {
  atom,
  binary,
  holds,
  is,
  lacks,
  now,
  persistWhile,
  send,
  volatile,
  wildcardsFor,
} from '../../../src/language/ir/build.ts';
import {
  type Atom,
  type Clause,
  type Head,
  type HeadArgument,
  type Literal,
  readsOf,
} from '../../../src/language/ir/clause.ts';
import { persistClause, renameInClause, replaceClause } from '../../../src/language/ir/edit.ts';
import { type Expression, int, variable, WILDCARD } from '../../../src/language/ir/expression.ts';
import { freshName, namesIn, withoutCapture } from '../../../src/language/ir/names.ts';
import { printProgram } from '../../../src/language/ir/print/program.ts';
import type { Channel, Program, Relation, Role } from '../../../src/language/ir/program.ts';
import {
  outboundChannels,
  roleNamed,
  type Visible,
  visibleIn,
} from '../../../src/language/ir/schema.ts';
import { type Column, INT, printType, type Type } from '../../../src/language/ir/type.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';

/** Applies up to `changes` random mutations, each of which leaves a program that loads. */
export function mutateProgram(program: Program, changes: number, prng: Prng): Program {
  let current = program;
  for (let done = 0, tried = 0; done < changes && tried < 20 * changes; tried++) {
    const next = reloaded(prng.pick(edits)(current, prng));
    if (next === null) continue;
    current = next;
    done++;
  }
  return current;
}

/** Prints and loads the program again. Returns null if it has errors. */
function reloaded(program: Program): Program | null {
  const loaded = loadProgram({ name: 'random.ir', text: printProgram(program) });
  return loaded.kind === 'ok' ? loaded.value.program : null;
}

/** Lists the valid programs with one clause or literal removed, in source order, for shrinking. */
export function shrinkCandidates(program: Program): readonly Program[] {
  const without = (clause: Clause, shorter: readonly Clause[]): Program => ({
    ...program,
    roles: program.roles.map((role) => ({
      ...role,
      clauses: role.clauses.flatMap((each) => (each === clause ? shorter : each)),
    })),
  });
  const clauses = program.roles.flatMap((role) => role.clauses);
  const programs = clauses.flatMap((clause) => {
    const shorter = clause.body.map((literal): Clause => {
      const body = clause.body.filter((each) => each !== literal);
      return { ...clause, body, written: 'clause' };
    });
    return [[], ...shorter.map((each) => [each])].map((left) => without(clause, left));
  });
  return programs.flatMap((each) => reloaded(each) ?? []);
}

type Edit = (program: Program, prng: Prng) => Program;

function changeRole(program: Program, prng: Prng, change: (role: Role) => Role): Program {
  const own = program.roles.filter((role) => !role.external);
  const chosen = prng.pick(own);
  return {
    ...program,
    roles: program.roles.map((each) => (each === chosen ? change(each) : each)),
  };
}

function changeClause(
  program: Program,
  prng: Prng,
  change: (clause: Clause, role: Role) => Clause | null,
): Program {
  return changeRole(program, prng, (role) => {
    if (role.clauses.length === 0) return role;
    const chosen = prng.pick(role.clauses);
    const clauses = role.clauses.flatMap((each) =>
      each === chosen ? (change(each, role) ?? []) : each,
    );
    return { ...role, clauses };
  });
}

function changeChannel(
  program: Program,
  prng: Prng,
  change: (channel: Channel) => Channel,
): Program {
  const chosen = prng.pick(program.channels);
  const channels = program.channels.map((each) => (each === chosen ? change(each) : each));
  return { ...program, channels };
}

const addClause: Edit = (program, prng) =>
  changeRole(program, prng, (role) => {
    const clause = randomClause(program, role, prng);
    return { ...role, clauses: [...role.clauses, clause] };
  });

const dropClause: Edit = (program, prng) => changeClause(program, prng, () => null);

const addLiteral: Edit = (program, prng) =>
  changeClause(program, prng, (clause, role) => {
    const scope = new Variables(program, role, clause.body);
    const body = [...clause.body, randomLiteral(scope, prng)];
    return { ...clause, body, written: 'clause' };
  });

const dropLiteral: Edit = (program, prng) =>
  changeClause(program, prng, (clause) => {
    const dropped = prng.pick(clause.body);
    const body = clause.body.filter((each) => each !== dropped);
    return { ...clause, body, written: 'clause' };
  });

/** Replaces one argument of an atom with another variable, a constant or a wildcard. */
const changeArgument: Edit = (program, prng) =>
  changeClause(program, prng, (clause, role) => {
    const scope = new Variables(program, role, clause.body);
    const atoms = clause.body.filter((each) => each.kind === 'atom' || each.kind === 'negated');
    if (atoms.length === 0) return clause;
    const chosen = prng.pick(atoms);
    const { atom } = chosen;
    const columns = scope.columnsOf(atom.relation);
    if (columns.length === 0) return clause;
    const place = prng.below(columns.length);
    const { type } = defined(columns[place], 'a column');
    const other = prng.chance(0.3) ? WILDCARD : scope.value(type, prng);
    const args = atom.args.map((each, at) => (at === place ? other : each));
    const literal: Literal = { kind: chosen.kind, atom: { ...atom, args } };
    const body = clause.body.map((each) => (each === chosen ? literal : each));
    return { ...clause, body, written: 'clause' };
  });

/** Toggles whether a relation persists. */
const togglePersistence: Edit = (program, prng) =>
  changeRole(program, prng, (role) => {
    if (role.relations.length === 0) return role;
    const relation = prng.pick(role.relations);
    const keeps = (clause: Clause): boolean =>
      clause.written !== 'clause' && clause.head.relation === relation.name;
    const rest = role.clauses.filter((each) => !keeps(each));
    const clauses = rest.length < role.clauses.length ? rest : [...rest, persist(relation)];
    return { ...role, clauses };
  });

const toggleDurability: Edit = (program, prng) =>
  changeRole(program, prng, (role) => {
    if (role.relations.length === 0) return role;
    const chosen = prng.pick(role.relations);
    const relations = role.relations.map((each) =>
      each === chosen ? { ...each, durable: !each.durable } : each,
    );
    return { ...role, relations };
  });

const toggleChannelFlag: Edit = (program, prng) =>
  changeChannel(program, prng, (channel) => {
    const flag = prng.pick(['lossy', 'duplicating', 'ordered', 'bag'] as const);
    return { ...channel, flags: { ...channel.flags, [flag]: !channel.flags[flag] } };
  });

/** Adds a column to a channel. Senders fill it and receivers ignore it. */
const addColumn: Edit = (program, prng) => {
  const taken = new Set(program.channels.flatMap(({ columns }) => columns.map(({ name }) => name)));
  const name = ['extra', 'extra1', 'extra2', 'extra3'].find((each) => !taken.has(each)) ?? 'extra4';
  const chosen = prng.pick(program.channels);
  const wider = { ...chosen, columns: [...chosen.columns, { name, type: INT }] };
  const isChosen = (relation: string): boolean => relation === chosen.name;
  const widened = (atom: Atom): Atom =>
    isChosen(atom.relation) ? { ...atom, args: [...atom.args, WILDCARD] } : atom;
  const roles = program.roles.map((role) => ({
    ...role,
    clauses: role.clauses.map((clause): Clause => {
      const scope = new Variables(program, role, clause.body);
      const body = clause.body.map((each) => mapAtom(each, widened));
      const extra: HeadArgument = { kind: 'plain', value: scope.value(INT, prng) };
      const { head } = clause;
      const args = isChosen(head.relation) ? [...head.args, extra] : head.args;
      return { ...clause, head: { ...head, args }, body };
    }),
  }));
  const channels = program.channels.map((each) => (each === chosen ? wider : each));
  return { ...program, roles, channels };
};

/** Turns a head variable into an aggregate. */
const aggregate: Edit = (program, prng) =>
  changeClause(program, prng, (clause) => {
    if (clause.head.args.length === 0) return clause;
    const place = prng.below(clause.head.args.length);
    const args = clause.head.args.map((each, at): HeadArgument => {
      if (at !== place || each.kind !== 'plain' || each.value.kind !== 'variable') return each;
      const kind = prng.pick(['count', 'min', 'max', 'sum'] as const);
      return { kind: 'aggregate', aggregate: kind, of: [each.value], fallback: null };
    });
    return { ...clause, head: { ...clause.head, args }, written: 'clause' };
  });

/** Suffixes and variables that rules use for the names that they generate. */
const SUFFIXES = ['Relayed', 'Forward', 'ForwardKept', 'Held', 'Sent', 'News', 'Told', 'Batch'];
const VARIABLES = ['v1', 'x1', 'k1', 'n1', 'b', 'c', 'p', 'to'];

/** Declares parameters with the names of columns and of generated variables. */
const clashWithVariables: Edit = (program, prng) => {
  const declared = [...program.channels, ...program.roles.flatMap((role) => role.relations)];
  const columns = declared.flatMap((each) => each.columns.map(({ name }) => name));
  const known = program.parameters.map(({ name }) => name);
  const added = [...new Set([...columns, ...VARIABLES])]
    .filter((name) => !known.includes(name) && prng.chance(0.5))
    .map((name) => ({ name, definition: int(7), value: 7 }));
  return withoutCapture({ ...program, parameters: [...program.parameters, ...added] });
};

/** Declares functions with the names that rules would give to channels, relations and roles. */
const clashWithDeclarations: Edit = (program, prng) => {
  const declared = [...program.channels, ...program.roles.flatMap((role) => role.relations)];
  const names = declared.flatMap(({ name }) => [
    ...SUFFIXES.map((suffix) => `${name}${suffix}`),
    ...program.roles.map((role) => camelCase(role.name, name)),
  ]);
  const added = [...new Set(names)]
    .filter((name) => !namesIn(program).has(name) && prng.chance(0.3))
    .map((name) => ({ name, parameters: [], result: INT, body: int(0), dependencies: [] }));
  return { ...program, functions: [...program.functions, ...added] };
};

/**
 * Adds a division that is undefined for the value 1, and a literal that excludes this value: a
 * condition, a join with a table, or a negated table.
 */
const addGuardedDivision: Edit = (program, prng) => {
  const table = freshName(program, 'allowed');
  const guard = prng.pick(['condition', 'join', 'negation'] as const);
  const rows = guard === 'join' ? [0, 2, 3] : [1];
  const changed = changeClause(program, prng, (clause, role) => {
    const scope = new Variables(program, role, clause.body);
    const numbers = scope.ofType(INT);
    if (numbers.length === 0) return clause;
    const x = prng.pick(numbers);
    const quotient = binary(int(2), '/', binary(x, '-', int(1)));
    const keyed = role.relations.filter(({ columns }) => columns[0]?.type.kind === 'int');
    const lookUp = ({ name, columns }: Relation): Literal =>
      prng.pick([holds, lacks])(name, [quotient, ...wildcardsFor(columns.slice(1))]);
    const divides =
      keyed.length > 0 && prng.chance(0.5)
        ? lookUp(prng.pick(keyed))
        : is(binary(quotient, '!=', int(5)));
    const guards = {
      condition: is(binary(x, '!=', int(1))),
      join: holds(table, [x]),
      negation: lacks(table, [x]),
    };
    return {
      ...clause,
      body: [...clause.body, ...prng.shuffle([divides, guards[guard]])],
      written: 'clause',
    };
  });
  const columns = [{ name: 'x', type: INT }];
  const declared = { name: table, columns, dependencies: [], facts: rows.map((x) => [int(x)]) };
  const roles = changed.roles.map((role) =>
    role.clauses.flatMap(readsOf).includes(table)
      ? { ...role, statics: [...role.statics, declared] }
      : role,
  );
  return { ...changed, roles };
};

/**
 * Sends a clause's messages reliably from an outbox on disk, which keeps them for ever or only
 * until they are flushed.
 */
const addOutbox: Edit = (program, prng) => {
  const channel = prng.pick(program.channels);
  const name = freshName(program, 'outbox');
  const isEmptied = prng.chance(0.5);
  const roles = program.roles.map((role): Role => {
    const clause = role.clauses.find(({ head }) => head.relation === channel.name);
    if (clause === undefined) return role;
    const relation = { name, columns: channel.columns, dependencies: [], durable: true };
    const message = channel.columns.map((_, at) => variable(`m${at}`));
    const onDisk: Literal = { kind: 'stable', atom: atom(name, message) };
    const flushed = `${name}Flushed`;
    const to = variable('receiver');
    const clauses = [
      now(name, clause.head.args, clause.body),
      now(flushed, message, [onDisk]),
      isEmptied ? persistWhile(name, message, lacks(flushed, message)) : persist(relation),
      send(channel.name, to, message, [onDisk, holds(channel.to, [to])]),
    ];
    return {
      ...role,
      relations: [...role.relations, relation, volatile(flushed, channel.columns)],
      clauses: role.clauses.flatMap((each) => (each === clause ? clauses : each)),
    };
  });
  const reliable = { ...channel, flags: { ...channel.flags, lossy: false, duplicating: false } };
  return {
    ...program,
    roles,
    channels: program.channels.map((each) => (each === channel ? reliable : each)),
  };
};

const addInitialFact: Edit = (program, prng) =>
  changeRole(program, prng, (role) => {
    if (role.relations.length === 0) return role;
    const { name, columns } = prng.pick(role.relations);
    const fact = { relation: name, args: columns.map(() => int(prng.below(3))) };
    return { ...role, initial: [...role.initial, fact] };
  });

/** Copies a client channel and one of its readers. No workload sends on the copy. */
const addClientChannel: Edit = (program, prng) => {
  const channel = prng.pick(program.channels);
  const readers = roleNamed(program, channel.to)?.clauses.filter((each) =>
    readsOf(each).includes(channel.name),
  );
  if (roleNamed(program, channel.from)?.external !== true || !readers?.length) return program;
  const name = freshName(program, channel.name);
  const reader = prng.pick(readers);
  const copy = renameInClause(reader, new Map([[channel.name, name]]), new Map());
  const changed = replaceClause(program, reader, [reader, copy]);
  return { ...changed, channels: [...program.channels, { ...channel, name }] };
};

/** An entry that is repeated is drawn more often. */
const edits: readonly Edit[] = [
  addClause,
  addClause,
  addClause,
  addClause,
  addLiteral,
  addLiteral,
  changeArgument,
  changeArgument,
  dropLiteral,
  dropClause,
  togglePersistence,
  toggleDurability,
  toggleChannelFlag,
  toggleChannelFlag,
  addColumn,
  aggregate,
  clashWithVariables,
  clashWithDeclarations,
  addGuardedDivision,
  addGuardedDivision,
  addOutbox,
  addInitialFact,
  addClientChannel,
];

function mapAtom(literal: Literal, change: (atom: Atom) => Atom): Literal {
  if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
  return { ...literal, atom: change(literal.atom) };
}

function persist(relation: Relation): Clause {
  return persistClause('new', relation.name, relation);
}

/** The typed variables of a clause body, from which arguments are drawn. */
class Variables {
  readonly program: Program;
  readonly role: Role;
  readonly #types = new Map<string, Type>();
  readonly #visible: (name: string) => Visible | undefined;

  constructor(program: Program, role: Role, body: readonly Literal[]) {
    this.program = program;
    this.role = role;
    const names = visibleIn(program, role);
    this.#visible = (name) => names.get(name);
    for (const literal of body) if (literal.kind === 'atom') this.note(literal.atom);
  }

  columnsOf(relation: string): readonly Column[] {
    return this.#visible(relation)?.columns ?? [];
  }

  note({ relation, args }: Atom): void {
    for (const [at, { type }] of this.columnsOf(relation).entries()) {
      const arg = args[at];
      if (arg?.kind === 'variable') this.#types.set(arg.name, type);
    }
  }

  ofType(type: Type): readonly Expression[] {
    const wanted = printType(type);
    return [...this.#types].flatMap(([name, of]) =>
      printType(of) === wanted ? variable(name) : [],
    );
  }

  /** Draws a variable of the type. Falls back to a small integer or a wildcard. */
  value(type: Type, prng: Prng): Expression {
    const known = this.ofType(type);
    if (known.length > 0 && (type.kind !== 'int' || !prng.chance(0.15))) {
      const value = prng.pick(known);
      return type.kind === 'int' && prng.chance(0.1) ? nonIncreasing(value, prng) : value;
    }
    return type.kind === 'int' ? int(prng.below(3)) : WILDCARD;
  }

  fresh(type: Type): Expression {
    const name = `v${this.#types.size}`;
    this.#types.set(name, type);
    return variable(name);
  }
}

/** Builds an expression no larger than `value`, so that recursive clauses terminate. */
function nonIncreasing(value: Expression, prng: Prng): Expression {
  const operator = prng.pick(['/', '%'] as const);
  return { kind: 'binary', operator, left: value, right: int(2) };
}

function randomClause(program: Program, role: Role, prng: Prng): Clause {
  const scope = new Variables(program, role, []);
  const body: Literal[] = [];
  for (let count = 1 + prng.below(2); count > 0; count--) body.push(positive(scope, prng));
  if (prng.chance(0.4)) body.push(randomLiteral(scope, prng));
  const sends = outboundChannels(program, role.name);
  const isSent = sends.length > 0 && (role.relations.length === 0 || prng.chance(0.5));
  const target = isSent ? prng.pick(sends) : prng.pick(role.relations);
  const destination = isSent ? destinationOf(scope, (target as Channel).to, body, prng) : null;
  const head: Head = {
    relation: target.name,
    args: target.columns.map(({ type }) => ({ kind: 'plain', value: scope.value(type, prng) })),
    destination,
  };
  const kind = isSent ? 'send' : prng.pick(['now', 'now', 'next'] as const);
  return { id: 'new', kind, head, body, written: 'clause' };
}

/** Draws a destination: a member bound in the body, or every member of the role. */
function destinationOf(scope: Variables, to: string, body: Literal[], prng: Prng): Expression {
  const type: Type = { kind: 'id', role: to };
  const known = scope.ofType(type);
  if (known.length > 0 && prng.chance(0.7)) return prng.pick(known);
  const member = scope.fresh(type);
  const atom: Atom = { relation: to, args: [member], at: null };
  body.push({ kind: 'atom', atom });
  return member;
}

/** Draws a positive literal over one of the role's inputs or relations. */
function positive(scope: Variables, prng: Prng): Literal {
  const names = [...visibleIn(scope.program, scope.role).own()];
  const { name, columns } = prng.pick(names);
  const args = columns.map(({ type }) => {
    if (prng.chance(0.2)) return WILDCARD;
    const known = scope.ofType(type);
    if (known.length > 0 && prng.chance(0.6)) return prng.pick(known);
    return scope.fresh(type);
  });
  return { kind: 'atom', atom: { relation: name, args, at: null } };
}

function randomLiteral(scope: Variables, prng: Prng): Literal {
  const numbers = scope.ofType(INT);
  if (numbers.length > 0 && prng.chance(0.3)) {
    const operator = prng.pick(['<', '>', '==', '!='] as const);
    const right = prng.chance(0.5) ? prng.pick(numbers) : int(prng.below(3));
    return {
      kind: 'condition',
      expression: { kind: 'binary', operator, left: prng.pick(numbers), right },
    };
  }
  if (prng.chance(0.4)) return positive(scope, prng);
  const { name, columns } = prng.pick([...visibleIn(scope.program, scope.role).own()]);
  const args = columns.map(({ type }) => (prng.chance(0.4) ? WILDCARD : scope.value(type, prng)));
  return { kind: 'negated', atom: { relation: name, args, at: null } };
}
