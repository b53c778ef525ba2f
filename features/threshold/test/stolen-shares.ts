// What the thief of two shares can compute, without the code under test.

import { hash, randomBytes } from 'node:crypto'
import { concatBytes, type Store } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import type { SigningKey } from '@myelin/identity'
import { ed25519 } from '@noble/curves/ed25519.js'
import { bytesToNumberLE } from '@noble/curves/utils.js'
import { bytesOf } from '../src/forms.ts'
import { Ledger, type SharedKey } from '../src/ledger.ts'

const { BASE, Fn } = ed25519.Point

export interface StolenShare {
  readonly x: bigint
  readonly y: bigint
  readonly publicKey: Uint8Array
}

export async function shareIn(store: Store | undefined, label: string): Promise<StolenShare> {
  const ledger = await Ledger.open({ store: store as Store, passphrase: undefined, random })
  const key = Object.values(ledger.state.keys).find((one) => one.label === label) as SharedKey
  const y = bytesToNumberLE(await ledger.openShare(key))
  const own = Buffer.from(BASE.multiply(y).toBytes()).toString('base64url')
  return { x: BigInt(key.verifyingShares.indexOf(own) + 1), y, publicKey: bytesOf(key.publicKey) }
}

/** Signs with the value at zero of the line through both. */
export function keyFrom(a: StolenShare, b: StolenShare): SigningKey {
  const { publicKey } = a
  const secret = Fn.div(Fn.create(a.y * b.x - b.y * a.x), Fn.create(b.x - a.x || 1n))
  const sign = async (message: Uint8Array) => {
    const nonce = Fn.create(bytesToNumberLE(randomBytes(64)))
    const point = BASE.multiply(nonce).toBytes()
    const challenge = hash('sha512', concatBytes(point, publicKey.subarray(-32), message), 'buffer')
    return concatBytes(point, Fn.toBytes(Fn.create(nonce + bytesToNumberLE(challenge) * secret)))
  }
  return { algorithm: 'ed25519', publicKey, sign }
}

export async function signTogether(a: StolenShare, b: StolenShare): Promise<boolean> {
  const message = Uint8Array.of(1)
  return ed25519.verify(await keyFrom(a, b).sign(message), message, a.publicKey.subarray(-32))
}
