/** Declares what a class has beyond JavaScript's own library. The guest supplies it. */
export const globalDeclarations = `
  declare function structuredClone<T>(value: T): T;
  declare function atob(base64: string): string;
  declare function btoa(bytes: string): string;
  declare class TextEncoder {
    encode(text?: string): Uint8Array<ArrayBuffer>;
  }
  declare class TextDecoder {
    constructor(encoding?: string, options?: { fatal?: boolean; ignoreBOM?: boolean });
    decode(bytes?: ArrayBufferView | ArrayBuffer, options?: { stream?: boolean }): string;
  }
  interface URL extends Record<
    'href' | 'protocol' | 'username' | 'password' | 'host' | 'hostname' | 'port' | 'pathname' | 'search' | 'hash',
    string
  > {}
  declare class URL {
    constructor(url: string | URL, base?: string | URL);
    static canParse(url: string, base?: string): boolean;
    readonly origin: string;
    readonly searchParams: URLSearchParams;
  }
  interface URLSearchParams extends Omit<ReadonlyMap<string, string>, 'get'> {}
  declare class URLSearchParams {
    constructor(init?: string | Record<string, string> | Iterable<readonly string[]>);
    get(name: string): string | null;
    getAll(name: string): string[];
    set(name: string, value: string): void;
    append(name: string, value: string): void;
    delete(name: string): void;
    sort(): void;
  }
`;
