// Encrypts the records of groups before they are written to a disk. Each is bound to its key, so
// that none can replace another.

import { concatBytes, type Logger, type Random, utf8Encode } from '@myelin/base'
import { xchacha20Poly1305 } from '@myelin/crypto'
import { GroupError } from '../errors.ts'
import type { GroupStore } from '../ports.ts'
import { asidePrefix } from './group-records.ts'

const nonceBytes = 24

/**
 * `key` has 32 bytes and still belongs to the caller. Reading throws `GROUP_STATE` for a record
 * that was changed. With a `logger`, such a record is set aside and named there instead, unless no
 * record at all can be decrypted, which means that the key is wrong.
 */
export function sealedGroupStore(
  store: GroupStore,
  key: Uint8Array,
  random: Random,
  logger?: Logger,
): GroupStore {
  const open = (name: string, sealed: Uint8Array): Uint8Array | undefined => {
    if (sealed.length < nonceBytes) return undefined
    const [nonce, body] = [sealed.subarray(0, nonceBytes), sealed.subarray(nonceBytes)]
    return xchacha20Poly1305.open(key, nonce, body, utf8Encode(name))
  }
  const setAside = async (name: string, sealed: Uint8Array): Promise<void> => {
    if (logger === undefined || !(await store.read('')).some((record) => open(...record))) {
      const message = `the group record ${name} was changed or is damaged; restore the home from a backup`
      throw new GroupError('GROUP_STATE', message)
    }
    logger.log('warn', 'group-record-set-aside', { record: name })
    await store.write(
      new Map([
        [`${asidePrefix}${name}`, sealed],
        [name, undefined],
      ]),
    )
  }
  return {
    get failure() {
      return store.failure
    },
    ...(store.watchRecovery && { watchRecovery: store.watchRecovery.bind(store) }),
    read: async (prefix) => {
      const records: (readonly [string, Uint8Array])[] = []
      for (const [name, sealed] of await store.read(prefix)) {
        const value = open(name, sealed)
        if (value !== undefined) records.push([name, value])
        else if (name.startsWith(asidePrefix)) records.push([name, sealed])
        else await setAside(name, sealed)
      }
      return records
    },
    write: async (changes) => {
      if (key.every((byte) => byte === 0))
        throw new GroupError('GROUP_STATE', 'the groups are closed, and their key is wiped')
      const sealed = new Map<string, Uint8Array | undefined>()
      for (const [name, value] of changes) {
        const nonce = random.fill(new Uint8Array(nonceBytes))
        const body = value && xchacha20Poly1305.seal(key, nonce, value, utf8Encode(name))
        sealed.set(name, body && concatBytes(nonce, body))
      }
      await store.write(sealed)
    },
  }
}
