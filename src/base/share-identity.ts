/**
 * Makes `instanceof` accept the instances of the same class from another copy of this library. A program that uses
 * `menagerie-client` has two copies in its tests, because `menagerie/testing` has its own.
 * @param name identifies the class, whose own name a minifier may change
 */
export function shareIdentity(shared: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`menagerie.${name}`);
  Object.defineProperty(shared.prototype, brand, { value: true });
  Object.defineProperty(shared, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // Subclasses inherit this method.
      if (this !== shared) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === "object" && value !== null && value !== shared.prototype && brand in value;
    },
  });
}
