/**
 * Programs changed at random: clauses, literals, columns, flags and what is kept come and go. What a rule is tried on is then not
 * only what its author thought of. A change knows the types of columns and little else; whatever doesn't load is drawn anew.
 */
import { defined } from '../base/assert.ts';
import type { Prng } from '../base/prng.ts';
import type { Atom, Clause, Head, HeadArgument, Literal } from '../ir/clause.ts';
import { type Expression, int, variable, WILDCARD } from '../ir/expression.ts';
import { printProgram } from '../ir/print.ts';
import type { Channel, Program, Relation, Role } from '../ir/program.ts';
import { outboundChannels, type Visible, visibleIn } from '../ir/schema.ts';
import { type Column, INT, printType, type Type } from '../ir/type.ts';
import { loadProgram } from '../syntax/load.ts';

/** The program after so many changes, printed and loaded again. */
export function changedAtRandom(program: Program, changes: number, prng: Prng): Program {
  let now = program;
  for (let done = 0, tried = 0; done < changes && tried < 20 * changes; tried++) {
    const next = reloaded(prng.pick(edits)(now, prng));
    if (next === null) continue;
    now = next;
    done++;
  }
  return now;
}

/** Null when it is no program. */
export function reloaded(program: Program): Program | null {
  const loaded = loadProgram({ name: 'random.ir', text: printProgram(program) });
  return loaded.kind === 'ok' ? loaded.value.program : null;
}

/** Each program with one clause less, or one literal less, in the order in which they are written. */
export function smaller(program: Program): readonly Program[] {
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
    const made = randomClause(program, role, prng);
    return { ...role, clauses: [...role.clauses, made] };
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

/** One argument of an atom stands for something else: another variable, a constant, nothing. */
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

/** Facts last, or no longer do. */
const changeKeeping: Edit = (program, prng) =>
  changeRole(program, prng, (role) => {
    if (role.relations.length === 0) return role;
    const relation = prng.pick(role.relations);
    const keeps = (clause: Clause): boolean =>
      clause.written !== 'clause' && clause.head.relation === relation.name;
    const rest = role.clauses.filter((each) => !keeps(each));
    const clauses = rest.length < role.clauses.length ? rest : [...rest, persist(relation)];
    return { ...role, clauses };
  });

const changeDisk: Edit = (program, prng) =>
  changeRole(program, prng, (role) => {
    if (role.relations.length === 0) return role;
    const chosen = prng.pick(role.relations);
    const relations = role.relations.map((each) =>
      each === chosen ? { ...each, durable: !each.durable } : each,
    );
    return { ...role, relations };
  });

const changeFlags: Edit = (program, prng) =>
  changeChannel(program, prng, (channel) => {
    const flag = prng.pick(['lossy', 'duplicating', 'ordered', 'bag'] as const);
    return { ...channel, flags: { ...channel.flags, [flag]: !channel.flags[flag] } };
  });

/** Another column, which the senders fill with what they have, and nobody reads yet. */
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

/** A plain value becomes one of its group. */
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

/** What comes up more often stands here more often. */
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
  changeKeeping,
  changeDisk,
  changeFlags,
  changeFlags,
  addColumn,
  aggregate,
];

function mapAtom(literal: Literal, change: (atom: Atom) => Atom): Literal {
  if (literal.kind === 'condition' || literal.kind === 'bind') return literal;
  return { ...literal, atom: change(literal.atom) };
}

function persist({ name, columns }: Relation): Clause {
  const args = columns.map((column) => variable(column.name));
  const head: Head = {
    relation: name,
    args: args.map((value) => ({ kind: 'plain', value })),
    destination: null,
  };
  const atom: Atom = { relation: name, args, at: null };
  return { id: 'new', kind: 'next', head, body: [{ kind: 'atom', atom }], written: 'persist' };
}

/** The variables of a body with their types, and values for columns out of them. */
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
    const asked = printType(type);
    return [...this.#types].flatMap(([name, of]) =>
      printType(of) === asked ? variable(name) : [],
    );
  }

  /** A variable of the type; a small number where there is none, or now and then. */
  value(type: Type, prng: Prng): Expression {
    const known = this.ofType(type);
    if (known.length > 0 && (type.kind !== 'int' || !prng.chance(0.15))) {
      const value = prng.pick(known);
      return type.kind === 'int' && prng.chance(0.1) ? small(value, prng) : value;
    }
    return type.kind === 'int' ? int(prng.below(3)) : WILDCARD;
  }

  fresh(type: Type): Expression {
    const name = `v${this.#types.size}`;
    this.#types.set(name, type);
    return variable(name);
  }
}

/** Never larger than what it is made of, so that what feeds itself comes to an end. */
function small(value: Expression, prng: Prng): Expression {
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

/** A member that the body names, or each one of the role. */
function destinationOf(scope: Variables, to: string, body: Literal[], prng: Prng): Expression {
  const type: Type = { kind: 'id', role: to };
  const known = scope.ofType(type);
  if (known.length > 0 && prng.chance(0.7)) return prng.pick(known);
  const member = scope.fresh(type);
  const atom: Atom = { relation: to, args: [member], at: null };
  body.push({ kind: 'atom', atom });
  return member;
}

/** Mostly what arrives, else what is kept. */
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
