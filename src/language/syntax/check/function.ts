/** Checks the declarations of functions and lattices. */

import { stronglyConnected } from '../../../base/graph.ts';
import { callsIn } from '../../ir/expression.ts';
import type { FunctionDeclaration, LatticeDeclaration } from '../../ir/program.ts';
import { syntaxMessages } from '../messages.ts';
import { type Context, declarationSpan, type Environment, spanOf, termOfType } from './context.ts';
import { erase } from './erase.ts';
import { expectType } from './infer.ts';
import { requireBound } from './range-restriction.ts';
import { mentionsDeclared } from './unification.ts';

export function checkFunctions(context: Context): void {
  const { functions, lattices } = context.program;
  for (const declaration of functions) checkFunction(declaration, context);
  for (const declaration of lattices) checkLattice(declaration, context);
  checkRecursion(functions, context);
}

function checkFunction(declaration: FunctionDeclaration, context: Context): void {
  const { body } = declaration;
  if (body === null) return;
  const parameters = declaration.parameters.map(
    ({ name, type }) => [name, termOfType(context, type)] as const,
  );
  const environment: Environment = { context, variables: new Map(parameters), me: null };
  const type = termOfType(context, declaration.result);
  const of = `the result of \`${declaration.name}\``;
  const declared = declarationSpan(context, 'function', declaration.name) ?? null;
  expectType(body, { type, of, declared }, environment);
  requireBound(
    erase(body, context),
    new Set(parameters.map(([name]) => name)),
    'function',
    context,
  );
}

function checkLattice(declaration: LatticeDeclaration, context: Context): void {
  const { name, element, parameters, merge } = declaration;
  const declared = declarationSpan(context, 'lattice', name) ?? null;
  if (mentionsDeclared(erase(element, context))) {
    context.diagnostics.push(
      syntaxMessages.report('IR0313', spanOf(context, declaration), { name }),
    );
    return;
  }
  const type = termOfType(context, element);
  const variables = new Map(parameters.map((parameter) => [parameter, type]));
  const environment: Environment = { context, variables, me: null };
  expectType(merge, { type, of: `an element of \`${name}\``, declared }, environment);
  requireBound(erase(merge, context), new Set(parameters), 'function', context);
}

/** Rejects recursive functions, which might not terminate and cannot be inlined for the solver. */
function checkRecursion(functions: readonly FunctionDeclaration[], context: Context): void {
  const byName = new Map(functions.map((each) => [each.name, each]));
  const calls = (name: string): readonly string[] => {
    const body = byName.get(name)?.body ?? null;
    return body === null ? [] : callsIn(body);
  };
  for (const component of stronglyConnected([...byName.keys()], calls)) {
    if (!component.cyclic) continue;
    const [first] = component.nodes;
    if (first === undefined) continue;
    const parameters = { kind: 'function', cycle: [...component.nodes, first] } as const;
    context.diagnostics.push(
      syntaxMessages.report('IR0215', declarationSpan(context, 'function', first), parameters),
    );
  }
}
