/** Turns the model of a class into that of a service with one instance per key. */

import { unusedName } from '../../base/unused-name.ts';
import { type Expression, variable } from '../../language/ir/expression.ts';
import type { ClassModel, Method } from './model.ts';
import { and, call, FALSE, not, replaceCalls } from './term.ts';

/** The key comes first in each cell and each method, so the proof and the tests cover it. */
export function withInstancePerKey(model: ClassModel): ClassModel {
  const taken = model.methods.flatMap(({ parameters }) => parameters.map(({ name }) => name));
  const key = unusedName('instance', new Set(taken));
  const code = `((Class) => class extends Map {
    call(method, [key, ...args]) {
      if (!this.has(key)) this.set(key, new Class());
      const result = method(this.get(key), args);
      return result === this.get(key) ? undefined : result;
    }
  })((0, eval)(${JSON.stringify(model.code)}))`;
  return {
    ...model,
    code,
    cells: model.cells.map((cell) => ({ ...cell, keys: ['string', ...cell.keys] })),
    methods: model.methods.map((method) => withKey(method, key)),
  };
}

function withKey(method: Method, name: string): Method {
  const key = variable(name);
  const keyed = (term: Expression): Expression =>
    replaceCalls(term, (read) =>
      read.function.startsWith('this.') ? call(read.function, key, ...read.args) : undefined,
    );
  // In a service, a method that throws changes nothing.
  const returns = not(method.results.find((each) => each.name === 'threw')?.term ?? FALSE);
  return {
    ...method,
    code: `object.call((object, args) => ${method.code}, args)`,
    parameters: [{ name, type: 'string' }, ...method.parameters],
    writes: method.writes.map(({ cell, keys, guard, value }) => ({
      cell,
      keys: [key, ...keys.map(keyed)],
      guard: keyed(and(guard, returns)),
      value: keyed(value),
    })),
    results: method.results.map((each) => ({ ...each, term: keyed(each.term) })),
    hazards: method.hazards.map((each) => ({ ...each, when: keyed(each.when) })),
  };
}
