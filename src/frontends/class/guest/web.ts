/**
 * Gives a class Node's pure globals, such as `URL`. They belong to another context, in which `Error`
 * and `Uint8Array` are other classes. `instanceof` would fail for what they throw and return.
 */

export function addWebGlobals(): void {
  const web: Pick<typeof globalThis, 'TextEncoder'> = Reflect.get(globalThis, 'web');
  Reflect.deleteProperty(globalThis, 'web');
  class TextEncoder extends web.TextEncoder {
    override encode(text?: string) {
      return new Uint8Array(super.encode(text));
    }
  }
  for (const [name, foreign] of Object.entries({ ...web, TextEncoder })) {
    // Freezing follows no getter, so it does not reach the objects of the node.
    Object.defineProperty(globalThis, name, { get: () => foreign });
  }
}

/** Copies an error of the node's context into this one. Returns any other value as it is. */
export function asOwnError(thrown: unknown): unknown {
  if (!isOfNode(Object(thrown))) return thrown;
  const { name, message, code } = Object(thrown);
  const Class = [TypeError, RangeError].find((each) => each.name === name) ?? Error;
  return Object.assign(new Class(message), { name, code });
}

/** Checks whether the object belongs to the context of the node. */
export function isOfNode(value: object): boolean {
  return !(value instanceof Object) && '__lookupGetter__' in value;
}
