/**
 * Turns a TypeScript file whose default export is a class into a program
 * (docs/reference/classes.md).
 */

import { dirname, join, relative, resolve } from 'node:path';
import { defined } from '../../base/assert.ts';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { evaluateEmbedded } from '../../base/embedded-code.ts';
import { err, ok, type Result } from '../../base/result.ts';
import type { Source } from '../../base/source.ts';
import { type CodePlace, printCodePlaces } from '../../language/ir/method.ts';
import { bundleClass } from './bundle.ts';
import type { Call, Host } from './guest/host.ts';
import { classMessages, type Finding, finding } from './messages.ts';
import { type ExportedClass, readExportedClass } from './read.ts';
import { printRole } from './role.ts';
import { findDefect } from './trials.ts';
import { typeCheck } from './type-check.ts';
import { generatedCalls, suppliedCalls } from './workload.ts';

export interface CompiledClass {
  /** The `.ir` text, which contains the code of the class and of its imports. */
  readonly role: Source;
  readonly exported: ExportedClass;
  readonly host: Host;
}

/**
 * Checks and bundles a class, and writes its role. `path` is where the source is on disk.
 * The class runs briefly. Each diagnostic has the source that it is about.
 */
export async function compileClass(
  source: Source,
  path: string,
): Promise<Result<CompiledClass, readonly Diagnostic[]>> {
  const absolute = resolve(path);
  const exported = readExportedClass(typeCheck(absolute, source.text));
  // The name tells that line numbers are not those of the class.
  const compiled =
    exported.kind === 'ok'
      ? await programOf(absolute, `${source.name}.ir`, exported.value)
      : exported;
  if (compiled.kind === 'ok') return compiled;
  const located = ({ code, file, start, end, problem, help }: Finding): Diagnostic => {
    const name = join(dirname(source.name), relative(dirname(absolute), file.fileName));
    const diagnostic = classMessages.report(code, { start, end }, { problem, help });
    return { ...diagnostic, source: { name, text: file.text } };
  };
  return err(compiled.error.map(located));
}

async function programOf(
  path: string,
  roleName: string,
  exported: ExportedClass,
): Promise<Result<CompiledClass, readonly Finding[]>> {
  const { place, methods, workload } = exported;
  let code: string;
  let places: readonly CodePlace[];
  let host: Host;
  try {
    ({ code, places } = await bundleClass(path, exported));
    host = evaluateEmbedded(code) as Host;
  } catch (thrown) {
    const help =
      'its modules must load without Node.js, and `new` must give an object that can be stored';
    return err([finding('CL0005', place, `the class fails to load: ${messageOf(thrown)}`, help)]);
  }
  const generated = generatedCalls(methods);
  let calls: readonly Call[];
  try {
    // Clients that all wait for each other would stall.
    const prompt = methods.filter(({ mayWait }) => !mayWait);
    calls =
      workload === null
        ? generatedCalls(prompt.length > 0 ? prompt : methods)
        : suppliedCalls(host);
  } catch (thrown) {
    const help = 'it gets a stand-in for an instance, whose methods return nothing';
    return err([
      finding('CL0005', workload ?? place, `the workload fails: ${messageOf(thrown)}`, help),
    ]);
  }
  const defect = findDefect(host, evaluateEmbedded(code) as Host, [...calls, ...generated]);
  if (defect === null) {
    const text = printRole(exported, code, calls) + printCodePlaces(places);
    return ok({ role: { name: roleName, text }, exported, host });
  }
  const [name, args] = defect.call;
  const method = defined(
    methods.find((each) => each.name === name),
    'a call names a method',
  );
  const problem = `a call with the arguments ${args} ${defect.symptom}`;
  return err([finding('CL0004', method.place, problem, defect.help)]);
}

/** An error from another context is no instance of our `Error`. */
function messageOf(thrown: unknown): string {
  return String(Object(thrown).message ?? thrown).replace(/\s+/g, ' ');
}
