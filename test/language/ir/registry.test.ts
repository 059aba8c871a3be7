/** Tests that the registries of operators and built-in functions are complete and consistent. */
import { expect, test } from 'vitest';
import { builtinImplementation } from '../../../src/engine/exec/builtin-functions.ts';
import { builtinNames, builtinResult, builtins } from '../../../src/language/ir/builtins.ts';
import {
  type CostClass,
  type FoldName,
  folds,
  type Operator,
  type OperatorName,
  operatorNames,
  operators,
  operatorsOf,
} from '../../../src/language/ir/operator.ts';
import { INT, STRING, type Type } from '../../../src/language/ir/type.ts';
import { chargedTo } from '../../../src/optimizer/extract/cost-model.ts';
import { shipped } from '../../support/protocols.ts';

test('an operator is blocking exactly when it is not monotone', () => {
  for (const name of operatorNames) {
    const { monotone, blocking, arity, doc } = operators[name];
    expect([name, monotone === 'no' || monotone === 'first']).toEqual([name, blocking]);
    expect(arity.max === null || arity.max >= arity.min).toBe(true);
    expect(doc).toMatch(/^[A-Z].*\.$/);
  }
});

/**
 * A table with one row per name. The test adds a name to check that a missing row is a type error.
 */
type Table<Name extends string, Row> = Readonly<Record<Name, Row>>;

test('a missing row for an operator, a fold or a cost class does not compile', () => {
  // @ts-expect-error `window` has no row in the registry
  const registry: Table<OperatorName | 'window', Operator> = operators;
  // @ts-expect-error `median` has no row in `folds`
  const monotonicity: Table<FoldName | 'median', unknown> = folds;
  // @ts-expect-error `matrix` has no term in the cost model
  const charged: Table<CostClass | 'matrix', unknown> = chargedTo;
  expect([registry, monotonicity, charged]).toEqual([operators, folds, chargedTo]);
});

test('folds are blocking, non-monotone, stateless and charged as aggregates', () => {
  for (const name of Object.keys(folds)) {
    const operator = operatorNames.find((each) => each === name);
    expect(operator).toBe(name);
    if (operator === undefined) continue;
    const { blocking, monotone, stateful, cost } = operators[operator];
    expect([blocking, monotone, stateful, chargedTo[cost]]).toEqual([
      true,
      'no',
      false,
      'aggregate',
    ]);
  }
  expect(operatorNames.filter((name) => operators[name].event)).toEqual(['expired']);
  expect(operatorNames.filter((name) => operators[name].stateful)).toEqual([
    'stable',
    'expired',
    'next',
    'persist',
    'flush',
  ]);
});

test('operatorsOf lists the operators of the body and then of the head', () => {
  const { roles } = shipped('voting');
  const leader = roles.find((role) => role.name === 'leader');
  expect(leader?.clauses.map((clause) => operatorsOf(clause).join(' '))).toEqual([
    'scan scan join project send',
    'scan project',
    'scan antijoin project next',
    'scan count project',
    'scan scan join filter project',
    'scan project send',
  ]);
});

test('every built-in has a kernel, and its properties mention only its own parameters', () => {
  for (const name of builtinNames) {
    expect(builtinImplementation(name)).not.toBeNull();
    for (const signature of builtins[name].signatures) {
      const parameters = signature.parameters.map((parameter) => parameter.name);
      const known = new Set([...parameters, 'result']);
      for (const { from, to } of builtins[name].dependencies) {
        expect([...from, ...to].filter((each) => !known.has(each))).toEqual([]);
      }
      expect(signature.growsIn.filter((each) => !parameters.includes(each))).toEqual([]);
    }
  }
  expect(builtinImplementation('nonsense')).toBeNull();
});

test('the result of a call follows from the types of its arguments', () => {
  const set: Type = { kind: 'lattice', lattice: { kind: 'set', of: INT } };
  const map: Type = {
    kind: 'lattice',
    lattice: { kind: 'map', key: STRING, value: { kind: 'max', of: INT } },
  };
  expect(builtinResult('hash', [STRING])).toEqual(INT);
  expect(builtinResult('union', [set, set])).toEqual(set);
  expect(builtinResult('get', [map, STRING, INT])).toMatchObject({ kind: 'lattice' });
  expect(builtinResult('get', [{ kind: 'list', item: STRING }, INT, STRING])).toEqual(STRING);
  expect(builtinResult('min', [INT, INT])).toEqual(INT);
  expect(builtinResult('size', [INT])).toBeNull();
  expect(builtinResult('size', [])).toBeNull();
  expect(builtinResult('nonsense', [INT])).toBeNull();
});
