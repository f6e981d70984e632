/** Any of an object's members, at any depth. The compiler rejects a member that has been renamed. */
export type Overrides<T> = T extends number
  ? number
  : T extends (...args: infer Args) => unknown
    ? (...args: Args) => unknown
    : T extends object
      ? { [Key in keyof T]?: Overrides<T[Key]> }
      : T;

/** Replaces members of a real object, including getters, and keeps the rest. An object literal is merged into a member. */
export function override<T extends object>(real: T, overrides: NoInfer<Overrides<T>> & object): T {
  for (const name of Reflect.ownKeys(overrides)) {
    const given = Reflect.get<object, PropertyKey>(overrides, name);
    const present = given?.constructor === Object ? Reflect.get(real, name) : undefined;
    // Plain objects, such as options, may be shared with other tests.
    const value = present
      ? override(present.constructor === Object ? { ...present } : present, given)
      : given;
    Object.defineProperty(real, name, { value, writable: true, configurable: true, enumerable: true });
  }
  return real;
}
