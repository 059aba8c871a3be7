/** The mutable state of lowering, and helpers that all its steps use. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import type { Span } from '../../../base/source.ts';
import type { Dependency } from '../../ir/program.ts';
import type { SurfaceDependency } from '../ast.ts';
import { syntaxMessages } from '../messages.ts';
import type { NameResolution } from './resolve-expression.ts';
import type { TypeResolution } from './resolve-type.ts';
import type { Scope } from './scope.ts';

export interface Lowering {
  readonly scope: Scope;
  readonly diagnostics: Diagnostic[];
  /** Resolves parameter names, and holds the spans of all parsed and generated nodes. */
  readonly names: NameResolution;
  readonly types: TypeResolution;
  /**
   * The spans of declarations, under keys such as `relation leader votes`, `role leader`,
   * `channel ask` and `clause leader.1`.
   */
  readonly declarations: Map<string, Span>;
}

/** Lowers `key` and `fd` declarations over the columns `all`. A key determines all of them. */
export function lowerDependencies(
  dependencies: readonly SurfaceDependency[],
  all: readonly string[],
  lowering: Lowering,
): readonly Dependency[] {
  const known = new Set(all);
  return dependencies.map((dependency) => {
    for (const name of [...dependency.from, ...dependency.to]) {
      if (known.has(name.text)) continue;
      lowering.diagnostics.push(
        syntaxMessages.report('IR0208', name.span, { name: name.text, columns: all }),
      );
    }
    return {
      from: dependency.from.map((name) => name.text),
      to: dependency.kind === 'key' ? all : dependency.to.map((name) => name.text),
    };
  });
}

/** Reports an error unless the name is a role. */
export function requireRole(
  name: { readonly text: string; readonly span: Span },
  lowering: Lowering,
): void {
  const { scope } = lowering;
  if (scope.roles.has(name.text) || scope.unparsedNames.has(name.text)) return;
  const parameters = { name: name.text, roles: [...scope.roles.keys()] };
  lowering.diagnostics.push(syntaxMessages.report('IR0203', name.span, parameters));
}
