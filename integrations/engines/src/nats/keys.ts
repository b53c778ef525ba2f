// Keys as subjects of a key-value bucket (NATS ADR-8), so that other clients of NATS read it as one.
//
// `values/a` becomes `values.a`, and characters that NATS does not allow become `=` and their UTF-8
// bytes in hexadecimal.

import { ConsensusError } from '@myelin/consensus'
import { checkKey } from '../key-values/trouble.ts'

/** The header that marks a deleted key. */
export const operationHeader = 'KV-Operation'
/** A server closes the connection for a line of over 4,096 bytes (`max_control_line`). */
const nameBytesMax = 3800

export class NatsKeys {
  readonly #prefix: string

  constructor(bucket: string) {
    this.#prefix = `$KV.${bucket}.`
  }

  get all(): string {
    return `${this.#prefix}>`
  }

  /** The first slash separates a folder from the name. An empty name is a sign of its own. */
  encode(key: string): string {
    checkKey(key)
    const end = key.indexOf('/')
    // Dots may not stand at the ends or beside each other.
    const name = key
      .slice(end + 1)
      .replace(/[^A-Za-z0-9_/.-]|^\.|\.(?=\.|$)/gu, (character) =>
        Buffer.from(character).toString('hex').toUpperCase().replace(/../g, '=$&'),
      )
    if (name.length > nameBytesMax) {
      const rule = 'each byte but letters, digits and _/.- counts three times'
      const message = `the key is too long for NATS; use at most ${nameBytesMax} bytes, where ${rule}`
      throw new ConsensusError('CONSENSUS_TOO_LARGE', message, { kind: 'usage' })
    }
    return `${this.#prefix}${key.slice(0, end)}.${name === '' ? '=' : name}`
  }

  decode(subject: string): string {
    return subject
      .slice(this.#prefix.length)
      .replace('.', '/')
      .replace(/\/=$/, '/')
      .replace(/(?:=[0-9A-F]{2})+/g, (bytes) =>
        Buffer.from(bytes.replaceAll('=', ''), 'hex').toString('utf8'),
      )
  }

  /** The subjects of the folder in which a prefix lies. NATS cannot match a part of a name. */
  filter(prefix: string): string {
    const folder = /^([\w-]+)\//.exec(prefix)?.[1]
    return folder === undefined ? this.all : `${this.#prefix}${folder}.>`
  }

  /** Barriers belong to no key; see bucket.ts. */
  barrier(number: number): string {
    return `${this.#prefix}barriers.${number}`
  }

  isBarrier(subject: string): boolean {
    return subject.startsWith(`${this.#prefix}barriers.`)
  }
}

/** The server marks a key whose time is over with a reason (NATS ADR-43). */
export function isDeletion(header: (name: string) => string | undefined): boolean {
  const said = header(operationHeader)
  return said === 'DEL' || said === 'PURGE' || Boolean(header('Nats-Marker-Reason'))
}
