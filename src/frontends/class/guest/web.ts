/**
 * Gives a class Node's pure globals, such as `URL`. They belong to another context, in which `Error`
 * and `Uint8Array` are other classes. `instanceof` would fail for what they throw and return.
 */

type Web = Pick<
  typeof globalThis,
  'URL' | 'URLSearchParams' | 'TextEncoder' | 'TextDecoder' | 'atob' | 'btoa'
>;

export function addWebGlobals(): void {
  const web: Web = Reflect.get(globalThis, 'web');
  Reflect.deleteProperty(globalThis, 'web');
  class TextEncoder extends web.TextEncoder {
    override encode(text?: string) {
      return new Uint8Array(super.encode(text));
    }
  }
  for (const [name, foreign] of Object.entries({ ...web, TextEncoder })) {
    const own = new Proxy(foreign, {
      apply: (...call) => withOwnErrors(() => Reflect.apply(...call)),
      construct: (...call) => withOwnErrors(() => Reflect.construct(...call)),
    });
    // Freezing follows no getter, so it does not reach the objects of the node.
    Object.defineProperty(globalThis, name, { get: () => own });
  }
}

function withOwnErrors<Result>(call: () => Result): Result {
  try {
    return call();
  } catch (thrown) {
    throw thrown instanceof Error ? thrown : new TypeError(Object(thrown).message);
  }
}

/** Checks whether the object belongs to the context of the node. */
export function isOfNode(value: object): boolean {
  return !(value instanceof Object) && '__lookupGetter__' in value;
}
