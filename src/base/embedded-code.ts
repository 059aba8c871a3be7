/** The context in which the JavaScript inside a program runs. */

import { runInNewContext } from 'node:vm';

/** Node's pure globals. Embedded code finds them in the object `web`. */
export const webGlobals: object = { URL, URLSearchParams, TextEncoder, TextDecoder, atob, btoa };

/** Evaluates the code with only `web`, `globals` and the built-in objects of JavaScript. Throws what it throws. */
export function evaluateEmbedded(code: string, globals: object = {}): unknown {
  return runInNewContext(code, { __proto__: null, web: webGlobals, ...globals });
}
