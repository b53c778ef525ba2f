// What an agent keeps about a vault beside its content: name, founder and data keys. The keys are
// encrypted with a key of the home.

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  type Random,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { aes256Gcm, isFipsMode, xchacha20Poly1305 } from '@myelin/crypto'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { DataKeys, dataKeyBytes } from '../batches/data-keys.ts'
import type { VaultStore } from '../ports.ts'

/** A home never changes its mode, so its files need no mark. */
const keyCipher = () => (isFipsMode() ? aes256Gcm : xchacha20Poly1305)

export interface VaultFile {
  readonly id: Uint8Array
  readonly name: string
  readonly founder: AgentId
  /** The owner that has shared it with this agent, if that is not the founder. */
  readonly inviter?: AgentId | undefined
  readonly keys: DataKeys
}

type KeyOwner = Pick<VaultFile, 'id' | 'name' | 'founder'>

const names = {
  id: 'id',
  name: 'name',
  founder: 'founder',
  state: 'state',
  keys: 'keys',
  inviter: 'inviter',
} as const

/** A file in another state holds no vault that the owner has joined. */
const openState = 'open'

export class VaultFiles {
  readonly #homeKey: Uint8Array
  readonly #random: Random

  constructor(homeKey: Uint8Array, random: Random) {
    this.#homeKey = homeKey
    this.#random = random
  }

  /** Returns undefined for a new store. Throws `NODE_VAULT` if its keys cannot be decrypted. */
  read(store: VaultStore): VaultFile | undefined {
    const id = store.record(names.id)
    const keys = store.record(names.keys)
    if (id === undefined || keys === undefined) return undefined
    const text = (name: string) => utf8Decode(store.record(name) ?? new Uint8Array(0)) ?? ''
    const described = { name: text(names.name), founder: text(names.founder) as AgentId }
    if (text(names.state) !== openState)
      throw new NodeError('NODE_VAULT', 'its file was changed', { kind: 'usage' })
    const inviter = (text(names.inviter) || undefined) as AgentId | undefined
    return { id, ...described, inviter, keys: this.openKeys(keys, { id, ...described }) }
  }

  write(store: VaultStore, { id, name, founder, inviter, keys }: VaultFile): void {
    store.write(() => {
      store.keepRecord(names.id, id)
      store.keepRecord(names.name, utf8Encode(name))
      store.keepRecord(names.founder, utf8Encode(founder))
      if (inviter !== undefined) store.keepRecord(names.inviter, utf8Encode(inviter))
      store.keepRecord(names.state, utf8Encode(openState))
      store.keepRecord(names.keys, this.sealKeys(keys, { id, name, founder }))
    })
  }

  sealKeys(keys: DataKeys, vault: KeyOwner): Uint8Array {
    const writer = new ByteWriter()
    for (const [epoch, key] of keys.entries()) writer.u32(epoch).put(key)
    const nonce = this.#random.fill(new Uint8Array(keyCipher().nonceBytes))
    const sealed = keyCipher().seal(this.#homeKey, nonce, writer.finish(), sealedWith(vault))
    return concatBytes(nonce, sealed)
  }

  /** Throws `NODE_VAULT`. */
  openKeys(bytes: Uint8Array, vault: KeyOwner): DataKeys {
    const { nonceBytes } = keyCipher()
    const nonce = bytes.subarray(0, nonceBytes)
    const plain = keyCipher().open(
      this.#homeKey,
      nonce,
      bytes.subarray(nonceBytes),
      sealedWith(vault),
    )
    if (plain === undefined) {
      const message = 'the keys of the vault belong to another home, or its file was changed'
      throw new NodeError('NODE_VAULT', message, { kind: 'usage' })
    }
    const keys = new DataKeys()
    for (const reader = new ByteReader(plain); reader.remaining > 0; )
      keys.addNamed(reader.u32(), reader.take(dataKeyBytes).slice())
    return keys
  }
}

/** Whoever changes the founder in the file could give permissions. */
function sealedWith({ id, name, founder }: KeyOwner): Uint8Array {
  return concatBytes(id, utf8Encode(`${founder} ${name}`))
}
