// The message types of the holder's fabric: those of its own tab, and behind them those that only other tabs
// have registered. The latter pass bytes on, and the holder's program does not see them in its registry.

import { ok } from '@myelin/base'
import { type MessageType, MessageTypes } from '@myelin/wire'
import { markReaders } from '@myelin/wire/values'
import { BrowserError } from '../errors.ts'
import type { LentType } from './holder.ts'

export function withLentTypes(own: MessageTypes): MessageTypes {
  const lent = new MessageTypes()
  const [get, getById] = [lent.get.bind(lent), lent.getById.bind(lent)]
  return Object.defineProperties(lent, {
    get: { value: (name: string) => own.get(name) ?? get(name) },
    getById: { value: (id: number) => own.getById(id) ?? getById(id) },
    revision: {
      get: () => own.revision,
      set: (revision: number) => Object.assign(own, { revision }),
    },
  })
}

export function lendType(types: MessageTypes, { hasResource, ...type }: LentType): void {
  if (types.get(type.name) !== undefined) return
  if (hasResource) {
    const message = `only its own codec can check the resource of the type "${type.name}"; register it in every tab`
    throw new BrowserError('BROWSER_HOME', message, { kind: 'usage' })
  }
  const decode: MessageType<Uint8Array>['decode'] = (bytes) => ok(bytes)
  markReaders.add(decode)
  types.register<Uint8Array>({ ...type, encode: (bytes) => bytes, decode })
}
