// The members of an own agent that an attached one lacks. JavaScript would read them as undefined,
// which a condition takes for false, so they throw instead.

import { NodeError } from '@myelin/base'

export interface MissingMembers {
  /** Methods that need the rights of the owner, each with the command that does the same. */
  readonly forOwner?: Readonly<Record<string, string>>
  /** Other methods and properties, each with what to use instead. */
  readonly replaced?: Readonly<Record<string, string>>
}

/** Adds the missing members to `object`, which error messages call `name`. They are not enumerable. */
export function refuseMembers<Target extends object>(
  name: string,
  object: Target,
  { forOwner = {}, replaced = {} }: MissingMembers,
): Target {
  for (const [member, command] of Object.entries(forOwner)) {
    const message = `only the owner of the agent may call ${name}.${member}; use "${command}"`
    const value = () =>
      Promise.reject(new NodeError('NODE_DOOR_FORBIDDEN', message, { kind: 'usage' }))
    Object.defineProperty(object, member, { value })
  }
  for (const [member, advice] of Object.entries(replaced)) {
    const get = () => {
      const message = `an attached program has no ${name}.${member}; use ${advice}`
      throw new NodeError('NODE_DOOR', message, { kind: 'usage' })
    }
    Object.defineProperty(object, member, { get })
  }
  return object
}
