/** Checks the declaration of a log against its ports, and that it never reads its payload. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import { type Expression, subexpressions } from '../../ir/expression.ts';
import { expressionsOf } from '../../ir/pattern.ts';
import { roleNamed } from '../../ir/schema.ts';
import { printType } from '../../ir/type.ts';
import { typeOf, variableTypes } from '../../ir/typing.ts';
import { type Port, ports } from '../../replication/ports.ts';
import type { Item, LogItem, RelationStatement, RoleItem } from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import type { Unit } from '../unit.ts';

/** The declaration of a port, with its role. */
export interface DeclaredPort {
  readonly role: RoleItem;
  readonly statement: RelationStatement;
}

export function portsIn(items: readonly Item[]): readonly DeclaredPort[] {
  const roles = items.filter((item) => item.kind === 'role');
  return roles.flatMap((role) => {
    const relations = role.statements.filter((each) => each.kind === 'relation');
    return relations.filter(({ isPort }) => isPort).map((statement) => ({ role, statement }));
  });
}

/** Reports the declarations that belong to a program, and not to a log. */
export function misplacedIn({ items }: LogItem): readonly Diagnostic[] {
  const misplaced = (what: string, span: Span) => [
    syntaxMessages.report('IR0809', span, { what, where: 'inside' }),
  ];
  return items.flatMap((item) => {
    if (item.kind === 'log' || item.kind === 'history' || item.kind === 'workload') {
      return misplaced(`a ${item.kind}`, item.header);
    }
    if (item.kind === 'replicate') return misplaced('`replicate all`', item.span);
    if (item.kind !== 'role') return [];
    if (item.external) return misplaced('an external role', item.header);
    if (item.groups !== null) return misplaced('a role with groups', item.header);
    return item.log === null ? [] : misplaced('a replicated role', item.header);
  });
}

const contract: ReadonlyMap<string, Port> = new Map(Object.entries(ports));

/** Checks the ports and the parameter `f` of a log whose clauses have been checked. */
export function checkPorts(log: LogItem, unit: Unit): readonly Diagnostic[] {
  const declared = portsIn(log.items);
  const lacks = (missing: string, declaration: string): Diagnostic =>
    syntaxMessages.report('IR0803', log.name.span, { log: log.name.text, missing, declaration });
  const found = declared.flatMap((each) => checkPort(log, each, unit) ?? []);
  const names = new Set([
    ...declared.map(({ statement }) => statement.name.text),
    ...unit.scope.unparsedNames,
  ]);
  const absent = [...contract].filter(([name, port]) => !port.isOptional && !names.has(name));
  if (absent.length > 0) {
    const missing = absent.map(([name]) => `the port \`${name}\``);
    const declarations = absent.map(([name, port]) => {
      const role = ownerOf(log, port)?.name.text ?? (port.at === 'entry' ? 'LEADER' : 'LEARNER');
      return `\`${signatureOf(log, name, port, role)}\` in \`role ${role}\``;
    });
    found.push(lacks(missing.join(', '), declarations.join(', ')));
  } else if (!unit.scope.parameters.has('f')) {
    found.push(lacks('the parameter `f`', '`param f = 1`, the number of members that may fail'));
  }
  return found;
}

/** Returns the role that must have a port: the one with `propose`, or the one with `deliver`. */
function ownerOf(log: LogItem, port: Port): RoleItem | undefined {
  const anchor = port.at === 'entry' ? 'propose' : 'deliver';
  return portsIn(log.items).find(({ statement }) => statement.name.text === anchor)?.role;
}

function signatureOf(log: LogItem, name: string, { columns }: Port, role: string): string {
  const types = { int: 'int', payload: log.payload.text, member: role };
  return `port ${name}(${columns.map(([column, type]) => `${column}: ${types[type]}`).join(', ')})`;
}

function checkPort(
  log: LogItem,
  { role, statement }: DeclaredPort,
  { typed }: Unit,
): Diagnostic | null {
  const { text: name, span } = statement.name;
  const port = contract.get(name);
  if (port === undefined) {
    return syntaxMessages.report('IR0811', span, { name, known: [...contract.keys()] });
  }
  const misfit = (problem: string, help: string): Diagnostic =>
    syntaxMessages.report('IR0812', span, { name, problem, help });
  const owner = ownerOf(log, port) ?? role;
  if (owner !== role)
    return misfit(`belongs to the role \`${owner.name.text}\``, 'declare it only there');
  if (role.of !== null || role.parts !== null) {
    return misfit('is in a component or a partitioned role', 'move it to a plain role');
  }
  const { relations = [], clauses = [] } = roleNamed(typed, role.name.text) ?? {};
  const columns = relations.find((each) => each.name === name)?.columns ?? [];
  // The columns may have any names.
  const actual = columns.map(({ type }, at) => `${port.columns[at]?.[0]}: ${printType(type)}`);
  const expected = signatureOf(log, name, port, role.name.text);
  if (`port ${name}(${actual.join(', ')})` !== expected) {
    return misfit('has the wrong columns', `write \`${expected}\``);
  }
  const isDerived = clauses.some(({ head }) => head.relation === name);
  if (port.direction === 'out' || !isDerived) return null;
  return misfit(
    'is an input, so the log cannot derive it',
    'derive a relation of another name from it',
  );
}

/** The built-in functions that accept a value of any type, and reveal something about it. */
const revealing: ReadonlySet<string> = new Set(['hash', 'str', 'pack']);

/**
 * Reports where a log reads its payload. Returns the other diagnostics of the unit too, because most
 * such reads are type errors among them, which get a better message.
 */
export function checkPayload(log: LogItem, unit: Unit): readonly Diagnostic[] {
  const payload = log.payload.text;
  const report = (span: Span | undefined) =>
    syntaxMessages.report('IR0804', span, { log: log.name.text, payload });
  const explained = (error: Diagnostic): Diagnostic => {
    const { found, expected } = error.parameters;
    const words = [found, expected].flat().flatMap((type) => String(type).split('`'));
    if (!error.code.startsWith('IR03') || !words.includes(payload)) return error;
    return { ...report(error.span), label: error.message };
  };
  const found = unit.diagnostics.map(explained);
  const { program } = unit;
  if (program === null) return found;
  for (const role of program.roles) {
    for (const clause of role.clauses) {
      const { id, body } = clause;
      const environment = { program, role, types: variableTypes(program, role, body) };
      const hasPayload = (of: Expression): boolean => {
        const type = typeOf(of, environment);
        return type !== null && printType(type).split(/\W+/).includes(payload);
      };
      const reveals = (of: Expression): boolean =>
        (of.kind === 'call' && revealing.has(of.function) && of.args.some(hasPayload)) ||
        subexpressions(of).some(reveals);
      const reading = expressionsOf(clause).find(reveals);
      if (reading !== undefined)
        found.push(report(unit.spans.node(reading) ?? unit.spans.clause(id)));
    }
  }
  return found;
}
