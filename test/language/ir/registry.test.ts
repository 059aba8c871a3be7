/** Tests that the registry of built-in functions is complete and consistent. */
import { expect, test } from 'vitest';
import { builtinImplementation } from '../../../src/engine/exec/builtin-functions.ts';
import { builtinNames, builtinResult, builtins } from '../../../src/language/ir/builtins.ts';
import { INT, STRING, type Type } from '../../../src/language/ir/type.ts';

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
