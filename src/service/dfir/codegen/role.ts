/** Emits the Rust module of one role: its flow, its tables, and their link to the host. */

import { at, defined } from '../../../base/assert.ts';
import { constantIn } from '../../../language/ir/constant.ts';
import type { Expression } from '../../../language/ir/expression.ts';
import type { Program, Role } from '../../../language/ir/program.ts';
import { baseRole, roleNamed } from '../../../language/ir/schema.ts';
import { groupKeyOf, groupsOf, partitionsOf } from '../../../language/ir/size.ts';
import { printType } from '../../../language/ir/type.ts';
import { type ClauseCode, emitClause } from './clause.ts';
import { borrowed, type Code, emitExpression, itemOf, owned } from './expression.ts';
import { emitFlow } from './flow.ts';
import type { Functions } from './functions.ts';
import { columnReader, emitHash, emitKey, rowCode } from './join-writer.ts';
import {
  type Locate,
  type Outbox,
  type RoleContext,
  relationOf,
  roleContext,
  type Table,
  tableOf,
} from './role-context.ts';
import {
  block,
  comment,
  indent,
  type Lines,
  Names,
  paragraphs,
  slice,
  stringLiteral,
  tuple,
} from './rust-source.ts';
import { type RustType, rowType, Typing } from './types.ts';

/** Returns the files of the role's module, by name. */
export function emitRole(
  program: Program,
  role: Role,
  functions: Functions,
  locate: Locate,
): ReadonlyMap<string, Lines> {
  // The layout of a table depends on all of its indexes, which a first pass over the joins finds.
  const draft = roleContext(program, role, functions, locate, null);
  emitClauses(draft);
  const context = roleContext(program, role, functions, locate, draft);
  const clauses = emitClauses(context);
  // The searches come after all joins, so that they can use their indexes.
  const searches = clauses.flatMap(({ faultSearch }) =>
    faultSearch === null ? [] : [faultSearch()],
  );
  const flow = emitFlow(context, clauses);
  const link = emitHostLink(context, clauses);
  const theRole = `the role \`${role.name}\``;
  const main = [
    [comment('//!', `The dataflow of ${theRole}.`)],
    ['mod clauses;', 'mod faults;', 'mod state;'],
    ['use crate::functions;', 'use compart_flow::*;', 'use state::Tables;', 'use std::rc::Rc;'],
    block('pub fn engine(start: &Start) -> Engine', [
      'let tables = Rc::new(Tables::new(start));',
      'let db = Rc::clone(&tables);',
      ...block('let mut flow = dfir_syntax!', flow, ';'),
      'Engine::new(tables, Box::new(move || _ = flow.run_tick_sync()), start)',
    ]),
  ];
  const fields = [
    ...Array.from(context.tables.values(), (each) => emitTable(context, each)).flat(),
    ...context.fields,
  ];
  const submodule = (title: string, items: readonly Lines[]): Lines =>
    paragraphs([[comment('//!', title)], ['use super::*;'], ...items]);
  const joins = clauses.map(({ lines }) => lines);
  const state = [block('tables!', fields), link];
  const faultsTitle = `Decides whether a failed operation of ${theRole} is a fault.`;
  return new Map([
    ['mod.rs', paragraphs(main)],
    ['clauses.rs', submodule(`The joins of ${theRole}.`, joins)],
    ['faults.rs', submodule(faultsTitle, searches)],
    ['state.rs', submodule(`The tables of ${theRole}, and their link to the host.`, state)],
  ]);
}

function emitClauses(context: RoleContext): readonly ClauseCode[] {
  const names = new Names(['attempt', 'decode', 'hash', 'partition']);
  return context.clauses.map((plan) =>
    emitClause(context, plan, names.take(`${plan.clause.head.relation} ${plan.index}`)),
  );
}

function emitTable(context: RoleContext, table: Table): Lines {
  const { name, columns, types, kind, indexes, lead } = table;
  const source = at(context.plan.layout.names, table.slot);
  const cell = (row: string, column: number): Code => itemOf(rowCode(row, table), column);
  const hasher = (key: readonly number[]): string => {
    const cells = key.map((column) => cell('row', column));
    return `|row| ${emitHash(cells)}`;
  };
  const hashers = (keys: readonly (readonly number[])[]): string => slice(keys.map(hasher));
  const signature = columns.map((each) => `${each.name}: ${printType(each.type)}`).join(', ');
  const doc = comment('///', `\`${source}(${signature})\``);
  const start = `${stringLiteral(source)}, Kind::${kind}`;
  if (!table.isLattice) {
    const shared = indexes.filter((index) => lead !== null && index.includes(lead)).length;
    const leadOption =
      lead === null
        ? 'None'
        : `Some(Lead { column: ${columnReader(table, lead)}, indexes: ${shared} })`;
    return [
      doc,
      `${name}: Relation<${rowType(types)}> =`,
      `    Relation::new(${start}, ${hashers(indexes)}, ${leadOption});`,
    ];
  }
  const key = at(indexes, 0);
  const merged = columns.map(({ type }, column) => {
    const left = cell('a', column);
    if (type.kind !== 'lattice') return owned(left);
    return context.functions.merge(type.lattice, borrowed(left), borrowed(cell('b', column)));
  });
  const declaration = (field: string, probed: readonly (readonly number[])[]): Lines => [
    `${field}: Lattice<${rowType(types)}> = Lattice::new(`,
    ...indent([
      `${start},`,
      `[${hashers([[...columns.keys()], key])}, ${hashers(probed)}],`,
      `|a, b| ${emitKey(table, key, 'a')} == ${emitKey(table, key, 'b')},`,
      `|a, b| Ok(${tuple(merged)}),`,
    ]),
    ');',
  ];
  return [
    doc,
    ...declaration(name, indexes),
    ...(table.next === null ? [] : declaration(table.next, [key])),
  ];
}

function channelNumber({ channels }: Program, name: string): number {
  return channels.findIndex((each) => each.name === name);
}

/** Emits the `match` that inserts an input into its table. */
function emitDelivery(context: RoleContext): Lines {
  const { program, tables } = context;
  const { layout } = context.plan;
  const arm = (pattern: string, slot: number, fact = 'decode(fact)'): Lines =>
    tables.has(slot)
      ? [`Input::${pattern} => db.${tableOf(context, slot).name}.insert(${fact}),`]
      : [];
  const messages = [...layout.channels].flatMap(([name, slot]) =>
    arm(`Message { channel: ${channelNumber(program, name)}, fact }`, slot),
  );
  const timers = [...layout.timers.values()].flatMap(({ slot }, timer) =>
    arm(`Timer { timer: ${timer} }`, slot, '()'),
  );
  const expiries = layout.sites.flatMap(({ slot }, site) =>
    arm(`Expiry { site: ${site}, fact }`, slot),
  );
  return block('match *input', [...messages, ...timers, ...expiries, '_ => {}']);
}

/** Emits the implementation of the trait `Role`. */
function emitHostLink(context: RoleContext, clauses: readonly ClauseCode[]): Lines {
  const { program, plan, names, fields } = context;
  const requests = program.channels.flatMap(({ from }, number) =>
    roleNamed(program, from)?.external ? [number] : [],
  );
  const delays = plan.layout.sites.map(({ source, slot }, site) => {
    const expired = tableOf(context, slot);
    const name = names.take(`${expired.name} delay`);
    fields.push(`${name}: Delay<${rowType(expired.types)}> = Delay::new(${site});`);
    return {
      update: `db.${name}.update(&db.context, &${relationOf(tableOf(context, source))}, &db.${expired.name}, outcome);`,
      isArmed: `${site} => db.${name}.is_armed(&decode(fact)),`,
    };
  });
  const sends = Array.from(context.outboxes.values(), (outbox) => {
    const { name, channel, types } = outbox;
    const value = `Outbox::new(${channelNumber(program, channel.name)}, ${channel.flags.ordered})`;
    fields.push(`${name}: Outbox<${rowType(types)}> = ${value};`);
    return `db.${name}.flush(outcome, |row| ${emitPart(context, outbox)});`;
  });
  const searches = clauses.flatMap(({ plan: { index }, name, faultSearch }) =>
    faultSearch === null ? [] : [`${index} => faults::${name}(db, search),`],
  );
  const method = (signature: string, body: Lines): Lines =>
    body.length === 0
      ? [`fn ${signature} {}`]
      : block(`fn ${signature}`, ['let db = self;', ...body]);
  return block(
    'impl Role for Tables',
    paragraphs([
      block('fn context(&self) -> &Context', ['&self.context']),
      method('load_statics(&self, clients: u32)', emitStatics(context)),
      method('load_initial(&self, is_restart: bool)', emitInitialFacts(context)),
      method('deliver(&self, input: &Input)', emitDelivery(context)),
      plan.role.sequential ? block('fn is_sequential(&self) -> bool', ['true']) : [],
      block('fn is_request(&self, channel: u16) -> bool', [
        `[${requests.join(', ')}].contains(&channel)`,
      ]),
      method(
        'find_fault(&self, clause: u16, search: &mut Search) -> Result<(), Undefined>',
        block('match clause', [...searches, '_ => Ok(()),']),
      ),
      method('flush(&self, outcome: &mut Outcome)', [
        ...sends,
        ...delays.map(({ update }) => update),
      ]),
      method('each_durable(&self, visit: &mut dyn FnMut(&dyn Durable))', emitDurables(context)),
      method(
        'is_armed(&self, site: u16, fact: &[u8]) -> bool',
        block('match site', [...delays.map(({ isArmed }) => isArmed), '_ => false,']),
      ),
    ]),
  );
}

/** Emits the `Relation` that holds the facts of a table before they are merged. */
function unmergedOf({ name, isLattice }: Table): string {
  return `db.${name}${isLattice ? '.unmerged' : ''}`;
}

function emitDurables(context: RoleContext): Lines {
  const { plan, tables, names, fields } = context;
  return Array.from(plan.layout.stable, ([slot, stable]) => {
    const table = tableOf(context, slot);
    const disk = names.take(`${table.name} disk`);
    fields.push(`${disk}: Disk<${rowType(table.types)}> = Disk::default();`);
    const view = tables.get(stable);
    if (!plan.carried.has(slot)) return `visit(&(&db.${disk}, &db.${view?.name}, None));`;
    const viewOption = view ? `Some(&db.${view.name})` : 'None';
    return `visit(&(&db.${disk}, &${unmergedOf(table)}, ${viewOption}));`;
  });
}

/** Emits expressions over `variables`, whose types are `types` where that is given. */
function emitAll(
  { program, functions }: RoleContext,
  expressions: readonly Expression[],
  types: readonly RustType[],
  variables: ReadonlyMap<string, Code> = new Map(),
): { readonly text: string; readonly canFail: boolean } {
  const constraints = expressions.map((expression, number) => ({
    expression,
    type: types[number],
  }));
  const typing = new Typing(
    program,
    constraints,
    new Map(Array.from(variables, ([name, { type }]) => [name, type])),
  );
  const codes = expressions.map((each) =>
    emitExpression(each, { program, typing, variables, callee: functions.callee }),
  );
  return { text: tuple(codes.map(owned)), canFail: codes.some(({ canFail }) => canFail) };
}

/** Emits a statement that uses a constant fact, unless that is undefined. */
function withFact(
  context: RoleContext,
  table: Table,
  args: readonly Expression[],
  use: (fact: string) => string,
): string {
  const { text, canFail } = emitAll(context, args, table.types);
  if (!canFail) return use(text);
  return `if let Some(fact) = db.context.or_fault(None, attempt(|| Ok(${text}))) { ${use('fact')} }`;
}

function emitStatics(context: RoleContext): Lines {
  const { program, plan, tables } = context;
  const statics = plan.layout.statics.flatMap(({ slot, table: { facts } }) => {
    const table = tables.get(slot);
    if (table === undefined) return [];
    return facts.map((args) =>
      withFact(context, table, args, (fact) => `${unmergedOf(table)}.load(${fact}, true);`),
    );
  });
  const members = plan.layout.members.flatMap(({ slot, role }) => {
    const { size, external } = defined(roleNamed(program, baseRole(program, role)), 'a role');
    const defaultCount = external ? 'clients' : 1;
    const count = size === null ? defaultCount : constantIn(program, size);
    const name = tables.get(slot)?.name;
    return name === undefined
      ? []
      : [`(0..${count}).for_each(|member| db.${name}.load((Id(member),), true));`];
  });
  return [...statics, ...members];
}

function emitInitialFacts(context: RoleContext): Lines {
  const { layout, role } = context.plan;
  return role.initial.flatMap(({ relation, args }) => {
    const table = context.tables.get(defined(layout.slotOf.get(relation), 'a relation'));
    if (table === undefined) return [];
    const insert = withFact(context, table, args, (fact) => `db.${table.name}.insert(${fact});`);
    return layout.stable.has(table.slot) ? block('if !is_restart', [insert]) : [insert];
  });
}

/** Emits `Outgoing::partition` for the message `row`. It includes a group that `row` selects. */
function emitPart(context: RoleContext, outbox: Outbox): string {
  const { program } = context;
  const { route, to } = outbox.channel;
  const partitions = partitionsOf(program, to);
  const partition = emitSelection(context, outbox, route, partitions);
  const key = groupKeyOf(program, outbox.channel);
  if (key === null) return partition;
  const group = emitSelection(context, outbox, [key], groupsOf(program, to));
  return `${group}.zip(${partition}).map(|(group, part): (u32, u32)| group * ${partitions} + part)`;
}

/** Emits the one of `count` receivers that the key of `row` selects, or `None` if it has none. */
function emitSelection(
  context: RoleContext,
  outbox: Outbox,
  key: readonly Expression[],
  count: number,
): string {
  if (count === 1) return 'Some(0)';
  if (key.length === 0) return 'None';
  const variables = new Map(
    outbox.channel.columns.map(({ name }, column) => [
      name,
      itemOf(rowCode('row', outbox), column),
    ]),
  );
  const { text, canFail } = emitAll(context, key, [], variables);
  return canFail
    ? `attempt(|| Ok(partition(${text}, ${count}))).ok()`
    : `Some(partition(${text}, ${count}))`;
}
