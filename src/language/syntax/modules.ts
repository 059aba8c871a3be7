/** Checks the logs and templates of a linked text, each in a namespace of its own. */

import { type Diagnostic, hasErrors } from '../../base/diagnostic.ts';
import { nearestName } from '../../base/suggest.ts';
import { claimName } from '../../base/unused-name.ts';
import { qualified } from '../ir/names.ts';
import type { Program } from '../ir/program.ts';
import type { Library, TemplateName } from '../replication/expand.ts';
import type { Module } from '../replication/expansion.ts';
import type { Log } from '../replication/ports.ts';
import type { Item, LogItem } from './ast.ts';
import type { TypeListener } from './check/context.ts';
import { checkPayload, checkPorts, misplacedIn, portsIn } from './check/log.ts';
import type { Linked } from './link.ts';
import { syntaxMessages } from './messages.ts';
import { replicateAll } from './services.ts';
import { checkUnit, type Unit } from './unit.ts';

type Settings = Readonly<Record<string, number>>;

export function parametersIn(items: readonly Item[]): readonly string[] {
  return items.flatMap((item) => (item.kind === 'parameter' ? [item.name.text] : []));
}

/** Returns the names under which `--set` reaches the parameters of the modules. */
export function moduleParameters({ logs, templates }: Linked): ReadonlySet<string> {
  const modules = [...logs.map(({ name, items }) => [name.text, items] as const), ...templates];
  return new Set(
    modules.flatMap(([module, items]) =>
      parametersIn(items).flatMap((name) => [name, qualified(module, name)]),
    ),
  );
}

/** Reports the names in `set` that neither the program nor a module has as a parameter. */
export function unknownParameters(linked: Linked, set: Settings): readonly Diagnostic[] {
  const modules = [
    linked.ast.items,
    ...linked.logs.map(({ items }) => items),
    ...linked.templates.values(),
  ];
  const known = [...new Set(modules.flatMap(parametersIn))];
  const foreign = moduleParameters(linked);
  return Object.keys(set)
    .filter((name) => !known.includes(name) && !foreign.has(name))
    .map((name) => {
      const nearest = nearestName(name, known) ?? null;
      return syntaxMessages.report('IR0213', undefined, { name, nearest, known });
    });
}

export interface CheckedModules {
  /** It lacks the modules that have errors. */
  readonly library: Library;
  readonly logs: ReadonlyMap<LogItem, Unit>;
  readonly diagnostics: readonly Diagnostic[];
}

/**
 * Checks the modules. A parameter keeps its name in the expanded program unless that is among the
 * `words` of the main program, or another module has it.
 */
export function checkModules(
  linked: Linked,
  set: Settings,
  words: ReadonlySet<string>,
  onType?: TypeListener,
): CheckedModules {
  const { source, ast } = linked;
  const taken = new Set(words);
  const ownParameters = parametersIn(ast.items);
  const check = (module: string, items: readonly Item[], defaults: Settings): Unit => {
    const given = new Map(Object.entries(set));
    const values = parametersIn(items).flatMap((name) => {
      const unqualified = ownParameters.includes(name) ? undefined : given.get(name);
      const value =
        given.get(qualified(module, name)) ??
        unqualified ??
        new Map(Object.entries(defaults)).get(name);
      return value === undefined ? [] : [[name, value] as const];
    });
    return checkUnit(source, { ...ast, items }, Object.fromEntries(values), onType);
  };
  const moduleOf = (module: string, program: Program, { spans }: Unit): Module => {
    const flatName = (name: string) =>
      claimName(taken.has(name) ? qualified(module, name) : name, taken);
    const local = (name: string) =>
      program.roles
        .map((role) => spans.relation(role.name, name))
        .find((span) => span !== undefined);
    return {
      program,
      parameterNames: new Map(program.parameters.map(({ name }) => [name, flatName(name)])),
      spanOf: (name) =>
        spans.clause(name) ??
        spans.role(name) ??
        spans.channel(name) ??
        spans.invariant(name) ??
        local(name),
    };
  };

  const diagnostics: Diagnostic[] = [];
  const logs = new Map<string, Log>();
  const units = new Map<LogItem, Unit>();
  const tolerated = replicateAll(ast.items)?.tolerated ?? null;
  for (const item of linked.logs) {
    const name = item.name.text;
    const payload: Item = {
      kind: 'type',
      name: item.payload,
      definition: null,
      span: item.payload.span,
    };
    const unit = check(name, [payload, ...item.items], tolerated === null ? {} : { f: tolerated });
    const found = [...misplacedIn(item), ...checkPayload(item, unit), ...checkPorts(item, unit)];
    const first = linked.logs.find((each) => each.name.text === name) ?? item;
    if (first !== item)
      found.push(syntaxMessages.report('IR0205', item.name.span, { name, first: first.name.span }));
    units.set(item, unit);
    diagnostics.push(...found);
    if (unit.program === null || hasErrors(found)) continue;
    const roleOf = new Map(
      portsIn(item.items).map(({ role, statement }) => [statement.name.text, role.name.text]),
    );
    logs.set(name, {
      ...moduleOf(name, unit.program, unit),
      name,
      payload: item.payload.text,
      entry: roleOf.get('propose') ?? '',
      host: roleOf.get('deliver') ?? '',
      ports: new Set(roleOf.keys()),
    });
  }
  const templates = new Map<TemplateName, Module>();
  for (const [name, items] of linked.templates) {
    const unit = check(name, items, {});
    diagnostics.push(...unit.diagnostics);
    if (unit.program !== null) templates.set(name, moduleOf(name, unit.program, unit));
  }
  return { library: { logs, templates }, logs: units, diagnostics };
}
