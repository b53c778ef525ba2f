// Replaces some members of an object for one of its users.

/** All other members are those of `target`. Its methods are bound, because it may have private fields. */
export function overlay<Target extends object>(target: Target, members: object): Target {
  return new Proxy(target, {
    get: (_target, name) => {
      if (Object.hasOwn(members, name)) return Reflect.get(members, name)
      const member = Reflect.get(target, name)
      return typeof member === 'function' && name !== 'constructor' ? member.bind(target) : member
    },
  })
}
