// Keys with which other agents can add this one. They are kept until it has joined, and a little
// longer, because the commit that has added it may be undone and made again with the same keys.
// Expired keys are deleted (RFC 9420 §7.2), so they cannot be used any more.

import { type Clock, emptyBytes, hexDecode, hexEncode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type CiphersuiteImpl, ciphersuites } from 'ts-mls/crypto/ciphersuite.js'
import { encodeKeyPackage, readMessage } from '../epochs/mls-message.ts'
import { epochKeptMs } from '../limits.ts'
import type { OwnKeys } from './joining.ts'
import { ownKeysLifetimeMs } from './own-keys.ts'

export interface OpenKeys {
  readonly keys: OwnKeys
  readonly suite: CiphersuiteImpl
  /** The agent that may use them. */
  readonly inviter: AgentId
  readonly joinedMs?: number | undefined
  /** The epochs that this agent has entered with them. */
  readonly welcomes?: readonly string[] | undefined
  /** When they were created. The default is the time of `set`. */
  readonly madeMs?: number | undefined
}

export interface KeysRecord {
  readonly group: string
  readonly suite: number
  readonly inviter: AgentId
  readonly joinedMs?: number | undefined
  readonly welcomes?: readonly string[] | undefined
  readonly madeMs: number
  readonly keyPackage: string
  readonly init: string
  readonly leaf: string
}

export class OpenKeysBook {
  readonly #clock: Clock
  readonly #open = new Map<string, OpenKeys & { readonly madeMs: number }>()

  constructor(
    clock: Clock,
    records: readonly KeysRecord[],
    suiteOf: (number: number) => CiphersuiteImpl,
  ) {
    this.#clock = clock
    for (const { group, suite, inviter, joinedMs, madeMs, welcomes, ...encoded } of records) {
      const message = readMessage(bytesOf(encoded.keyPackage))
      if (message?.wireformat !== 'mls_key_package') continue
      const secrets = {
        initPrivateKey: bytesOf(encoded.init),
        hpkePrivateKey: bytesOf(encoded.leaf),
        signaturePrivateKey: emptyBytes,
      }
      const keys = { keyPackage: message.keyPackage, secrets }
      this.set(group, { keys, suite: suiteOf(suite), inviter, joinedMs, madeMs, welcomes })
    }
  }

  /** Returns undefined if there are none or they have expired. */
  get(group: string): OpenKeys | undefined {
    const open = this.#open.get(group)
    return open !== undefined && this.#isCurrent(open) ? open : undefined
  }

  set(group: string, { madeMs = this.#clock.wallMs(), ...open }: OpenKeys): void {
    this.#open.set(group, { ...open, madeMs })
  }

  delete(group: string): void {
    this.#open.delete(group)
  }

  /** The number of groups to which an agent may still add this one. */
  countOf(agent: AgentId): number {
    const isOpen = (open: OpenKeys): boolean => open.joinedMs === undefined && this.#isCurrent(open)
    return [...this.#open.values()].filter((open) => open.inviter === agent && isOpen(open)).length
  }

  /** Call this when the agent has entered an epoch by a Welcome. From the first one on, the keys expire. */
  joined(group: string, epoch: string): void {
    const open = this.#open.get(group)
    if (open === undefined) return
    const { joinedMs = this.#clock.wallMs(), welcomes = [] } = open
    this.#open.set(group, { ...open, joinedMs, welcomes: [...welcomes, epoch] })
  }

  /** Deletes expired keys, and returns their groups. */
  sweep(): string[] {
    const expired = [...this.#open.keys()].filter((group) => this.get(group) === undefined)
    for (const group of expired) this.#open.delete(group)
    return expired
  }

  get records(): KeysRecord[] {
    return [...this.#open].map(([group, { keys, suite, inviter, joinedMs, madeMs, welcomes }]) => ({
      group,
      suite: ciphersuites[suite.name],
      inviter,
      joinedMs,
      madeMs,
      welcomes,
      keyPackage: hexEncode(encodeKeyPackage(keys.keyPackage)),
      init: hexEncode(keys.secrets.initPrivateKey),
      leaf: hexEncode(keys.secrets.hpkePrivateKey),
    }))
  }

  #isCurrent({ madeMs = 0, joinedMs }: OpenKeys): boolean {
    const nowMs = this.#clock.wallMs()
    return nowMs - madeMs <= ownKeysLifetimeMs && nowMs - (joinedMs ?? nowMs) <= epochKeptMs
  }
}

function bytesOf(text: string): Uint8Array {
  return hexDecode(text) as Uint8Array
}
