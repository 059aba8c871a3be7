/**
 * The worker thread, which calls one Z3 instance synchronously. It is plain JavaScript, so that a
 * thread can load it both from the sources and from the build.
 *
 * Both asynchronous interfaces of the `z3-solver` package are unsafe. One frees memory while the
 * solver runs, and the other passes a string that is already gone. This file therefore calls the
 * low-level module, and nothing else runs in the thread.
 */

import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { parentPort, workerData } from 'node:worker_threads';

const { glue, canary } = workerData;
const started = start();
let context = null;

parentPort.on('message', async (job) => {
  try {
    parentPort.postMessage({ ...run(await started, job), crash: null });
  } catch (error) {
    // The instance may be damaged; the parent discards this thread.
    parentPort.postMessage({ answer: '', details: '', crash: String(error) });
  }
});

async function start() {
  const instantiate = createRequire(import.meta.url)(glue);
  // V8's optimizing compiler does not pay off for a large module of which little runs. The flags
  // are set late, because Node recompiles its own modules after a flag changes.
  setFlagsFromString('--liftoff-only');
  setFlagsFromString('--wasm-lazy-validation');
  // V8 caches compiled modules by their bytes, so a second thread starts faster.
  const module = await WebAssembly.compile(await readFile(glue.replace(/\.js$/, '.wasm')));
  const z3 = await instantiate({
    print() {},
    printErr() {},
    instantiateWasm(imports, done) {
      WebAssembly.instantiate(module, imports).then((instance) => {
        cacheEntries(instance.exports.__indirect_function_table);
        done(instance, module);
      });
      return {};
    },
  });
  // With a watermark, running out of memory gives a reply instead of an abort.
  z3.ccall(
    'Z3_global_param_set',
    'void',
    ['string', 'string'],
    ['memory_high_watermark_mb', '1200'],
  );
  run(z3, canary);
  return z3;
}

/** The package looks up this table at every call that may throw. Its entries never change. */
function cacheEntries(table) {
  const entries = new Array(table.length);
  const lookUp = table.get.bind(table);
  table.get = (index) => (entries[index] ??= lookUp(index));
}

/** Runs a script, and then the follow-up query for its last result. */
function run(z3, { script, onSat, onUnsat, continues = false }) {
  if (!continues) renewContext(z3);
  const answer = evaluate(z3, script);
  const status = answer.match(/^(?:sat|unsat|unknown)$/gm)?.at(-1);
  let query = '';
  if (status === 'sat') query = onSat;
  if (status === 'unsat') query = onUnsat;
  return { answer, details: query === '' ? '' : evaluate(z3, query) };
}

function renewContext(z3) {
  if (context !== null) z3._Z3_del_context(context);
  const config = z3._Z3_mk_config();
  context = z3._Z3_mk_context(config);
  z3._Z3_del_config(config);
  // The default handler would end the process.
  z3._set_noop_error_handler(context);
}

/**
 * Evaluates SMT-LIB text. It is copied to the heap, because it may not fit on the WebAssembly
 * stack.
 */
function evaluate(z3, text) {
  const bytes = Buffer.from(`${text}\0`, 'utf8');
  const address = z3._malloc(bytes.length);
  z3.HEAPU8.set(bytes, address);
  try {
    return z3.UTF8ToString(z3._Z3_eval_smtlib2_string(context, address));
  } finally {
    z3._free(address);
  }
}
