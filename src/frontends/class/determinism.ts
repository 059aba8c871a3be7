/**
 * Finds code on which replicas could disagree, in a class, its mappings and all that they reach.
 * It follows no aliases. `guest/constants.ts` stops most of those when they run.
 */

import ts from 'typescript';
import { hasModifier } from '../lift/class/interpreter.ts';
import { removedGlobals } from './guest/environment.ts';
import { type Finding, finding } from './messages.ts';
import { isStandard, resolved, type TypedFile } from './type-check.ts';

const refusedGlobals = ['globalThis', 'eval', 'Function', ...removedGlobals];

/** The methods of built-in objects that change their receiver. */
const mutators =
  /^(set.*|add|delete|clear|push|pop|shift|unshift|splice|sort|reverse|fill|copyWithin)$/;

export function findNondeterminism(
  typed: TypedFile,
  starts: readonly ts.Node[],
): readonly Finding[] {
  const findings: Finding[] = [];
  const reached = new Set(starts.map(statementOf));
  const visit = (node: ts.Node): void => {
    if (ts.isPartOfTypeNode(node)) return;
    const declaration = ts.isIdentifier(node) && symbolOf(typed, node)?.valueDeclaration;
    if (declaration && !declaration.getSourceFile().isDeclarationFile) {
      reached.add(statementOf(declaration));
    }
    const problem = problemAt(typed, node);
    if (problem !== null) findings.push(finding('CL0004', node, ...problem));
    node.forEachChild(visit);
  };
  // The loop also visits the statements that it adds.
  for (const statement of reached) if (statement !== undefined) visit(statement);
  return findings;
}

function statementOf(node: ts.Node): ts.Node | undefined {
  return ts.findAncestor(node, ({ parent }) => parent !== undefined && ts.isSourceFile(parent));
}

export function symbolOf(typed: TypedFile, node: ts.Node): ts.Symbol | undefined {
  const symbol =
    typed.checker.getShorthandAssignmentValueSymbol(node.parent) ??
    typed.checker.getSymbolAtLocation(node);
  return symbol && resolved(typed, symbol);
}

function problemAt(
  typed: TypedFile,
  node: ts.Node,
): readonly [problem: string, help: string] | null {
  if (node.kind === ts.SyntaxKind.AsyncKeyword) {
    return [
      'a class cannot use `async`',
      'remove it: each call runs to completion, and can return a `Reply` to answer later',
    ];
  }
  if (node.kind === ts.SyntaxKind.ImportKeyword) {
    return ['a class cannot use `import()`', 'import the module at the top of the file'];
  }
  if (ts.isIdentifier(node) && refusedGlobals.includes(node.text) && isGlobal(typed, node)) {
    return [`a class cannot use \`${node.text}\``, 'compute the result from arguments and fields'];
  }
  // Code outside of functions runs once, when the module is loaded.
  const changed = changedBy(typed, node);
  if (changed === null || !isInFunction(node) || !isShared(typed, changed)) return null;
  // Each call resets the position of a shared pattern.
  const property = symbolOf(typed, changed);
  if (property?.name === 'lastIndex' && isStandard(typed, property)) return null;
  return [
    `\`${changed.getText()}\` is outside the instance, so its changes are not replicated`,
    'keep it in a field of the instance',
  ];
}

function isGlobal(typed: TypedFile, name: ts.Identifier): boolean {
  return name.text === 'globalThis' || isStandard(typed, symbolOf(typed, name));
}

/** Returns what the node assigns, deletes or calls a mutator on. */
export function changedBy(typed: TypedFile, node: ts.Node): ts.Expression | null {
  const { FirstAssignment, LastAssignment, PlusPlusToken, MinusMinusToken } = ts.SyntaxKind;
  if (ts.isBinaryExpression(node)) {
    const { kind } = node.operatorToken;
    return kind >= FirstAssignment && kind <= LastAssignment ? node.left : null;
  }
  if (ts.isPrefixUnaryExpression(node) || ts.isPostfixUnaryExpression(node)) {
    return [PlusPlusToken, MinusMinusToken].includes(node.operator) ? node.operand : null;
  }
  if (ts.isDeleteExpression(node)) return node.expression;
  if (!ts.isPropertyAccessExpression(node) || !mutators.test(node.name.text)) return null;
  const isCalled =
    ts.isCallExpression(node.parent) && isStandard(typed, symbolOf(typed, node.name));
  // `Reflect.set` changes its argument instead.
  return isCalled && !isStandard(typed, symbolOf(typed, node.expression)) ? node.expression : null;
}

/** Checks whether the place belongs to a module or a class, rather than to a call or an instance. */
function isShared(typed: TypedFile, place: ts.Expression): boolean {
  if (ts.isArrayLiteralExpression(place)) {
    return (
      ts.isBinaryExpression(place.parent) && place.elements.some((each) => isShared(typed, each))
    );
  }
  const declaration = symbolOf(typed, place)?.valueDeclaration;
  if (ts.isIdentifier(place)) return declaration !== undefined && !isInFunction(declaration.parent);
  if (declaration && hasModifier(declaration, ts.ModifierFlags.Static)) return true;
  const isPart =
    ts.isPropertyAccessExpression(place) ||
    ts.isElementAccessExpression(place) ||
    ts.isParenthesizedExpression(place) ||
    ts.isNonNullExpression(place) ||
    ts.isAssertionExpression(place);
  return isPart && isShared(typed, place.expression);
}

/** The initializer of a field counts, because it is part of the constructor. */
function isInFunction(node: ts.Node | undefined): boolean {
  const runsLater = (each: ts.Node) => ts.isFunctionLike(each) || ts.isPropertyDeclaration(each);
  return ts.findAncestor(node, runsLater) !== undefined;
}
