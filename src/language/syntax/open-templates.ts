/**
 * Loads the proof of templates (`protocols/lemmas/std`), as a program that stands for all their instances.
 *
 * The file imports the templates, and adds stand-ins for the layers around them to their roles. A port
 * that no clause derives may hold any facts. The copies of a generic relation become one relation, whose
 * first column numbers the tables.
 */

import { at } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { type Diagnostic, inSourceOrder } from '../../base/diagnostic.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import type { Program } from '../ir/program.ts';
import { withInputPorts } from '../replication/contract.ts';
import { withTableColumns } from '../replication/table-columns.ts';
import type { Item, RoleItem, Statement } from './ast.ts';
import { portsIn } from './check/log.ts';
import { inLinkedText, parseWithImports } from './link.ts';
import { checkUnit, type ProgramSpans } from './unit.ts';

export interface OpenTemplates {
  readonly program: Program;
  readonly source: Source;
  readonly spans: ProgramSpans;
}

/** Loads a linked text. Fails with the errors of any of its files. */
export function loadOpenTemplates(linked: Source): Result<OpenTemplates, readonly Diagnostic[]> {
  const { source, ast, errors } = parseWithImports(linked, () =>
    err({ reason: 'it is not linked' }),
  );
  if (errors.length > 0) return err(inSourceOrder(errors));
  // Two templates may have the same declaration.
  const byText = groupBy(ast.items, ({ span }) => source.text.slice(span.start, span.end));
  const items = withRolesMerged([...byText.values()].flatMap((same) => same.slice(0, 1)));
  const { program, spans, diagnostics } = checkUnit(source, { ...ast, items }, {});
  if (program === null) {
    return err(inLinkedText(inSourceOrder([...ast.diagnostics, ...diagnostics]), source));
  }
  const derived = program.roles.flatMap(({ clauses }) => clauses.map(({ head }) => head.relation));
  const ports = portsIn(items).map(({ statement }) => statement.name.text);
  const inputs = ports.filter((name) => !derived.includes(name));
  return ok({ program: withInputPorts(withTableColumns(program), inputs), source, spans });
}

/** Joins the blocks of each role. The first one, which is the proof's, says what kind of role it is. */
function withRolesMerged(items: readonly Item[]): readonly Item[] {
  const roles = groupBy(
    items.filter((item) => item.kind === 'role'),
    ({ name }) => name.text,
  );
  const merged = [...roles.values()].map((blocks): RoleItem => {
    const statements = blocks.toReversed().flatMap((each) => each.statements);
    return { ...at(blocks, 0), statements: withoutRepeatedPorts(statements) };
  });
  return [...items.filter(({ kind }) => kind !== 'role'), ...merged];
}

/** One template may declare as a port what another declares too. */
function withoutRepeatedPorts(statements: readonly Statement[]): readonly Statement[] {
  const declared = statements.filter((each) => each.kind === 'relation');
  const chosen = [...groupBy(declared, ({ name }) => name.text).values()].map(
    (same) => same.find(({ isPort }) => !isPort) ?? same[0],
  );
  return statements.filter(
    (each) => each.kind !== 'relation' || !each.isPort || chosen.includes(each),
  );
}
