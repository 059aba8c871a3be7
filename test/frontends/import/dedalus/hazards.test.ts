import { expect, it } from 'vitest';
import { importFiles, server } from './support.ts';

const answer = 'tell@c(n, n) :~ ask(c, n), a(n)';

it.each([
  [`a(n) :- ask(_, n)\nb(n) :+ a(n)\na(n) :+ b(n)\n${answer}`, ['DD0026']],
  [`.persist b\nb(n) :- ask(_, n)\na(n) :+ b(n), !a(n)\n${answer}`, ['DD0026']],
  [`a(n) :- ask(_, n)\na(n) :- b(n)\nb(n) :+ a(n)\n${answer}`, []],
  ['d(c, n, n - 5) :- ask(c, n)\ntell@c(n, y % 3) :~ d(c, n, y)', ['DD0025']],
  ['d(c, n, n - 5) :- ask(c, n)\ntell@c(n % 3, y) :~ d(c, n, y)', []],
])('%s has the warnings %j', async (rules, codes) => {
  const { status, err } = await importFiles(server(rules));
  expect([status, err.match(/DD002[56]/g) ?? []]).toEqual([0, codes]);
});
