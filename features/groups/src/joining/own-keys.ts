// The keys with which other agents add this one to a group (RFC 9420 §10), signed by the agent
// itself.

import { emptyBytes } from '@myelin/base'
import type { Capabilities } from 'ts-mls/capabilities.js'
import type { CiphersuiteImpl } from 'ts-mls/crypto/ciphersuite.js'
import { generateKeyPackageWithKey, type KeyPackage } from 'ts-mls/keyPackage.js'
import { confirmsMessages } from '../delivery/receipts.ts'
import { charterExtension } from '../epochs/charter.ts'
import { credentialOf, type GroupIdentity } from '../member.ts'
import { personalLetters } from '../messages/personal-letter.ts'
import type { OwnKeys } from './joining.ts'

/** Among the capabilities of a leaf whose agent reads a renewed group and its successor as one. */
export const followsRenewals = 0xf0a5

const capabilities: Omit<Capabilities, 'ciphersuites'> = {
  versions: ['mls10'],
  extensions: [charterExtension, personalLetters, confirmsMessages, followsRenewals],
  proposals: [],
  credentials: ['basic', 'x509'],
}

/** How long these keys can be used: as long as mail may wait for an agent that is away, in ms. */
export const ownKeysLifetimeMs = 30 * 24 * 60 * 60_000
/**
 * For members whose clocks are slow, at worst because of a wrong time zone. An earlier beginning
 * does no harm.
 */
const skewMs = 14 * 60 * 60_000

/**
 * RFC 9420 §7.2, in seconds. Without a time, the keys contain no expiry, and only `OpenKeysBook`
 * ends them.
 */
function lifetimeFrom(nowMs: number | undefined) {
  if (nowMs === undefined) return { notBefore: 0n, notAfter: 2n ** 63n - 1n }
  const seconds = (ms: number) => BigInt(Math.floor(ms / 1000))
  return { notBefore: seconds(nowMs - skewMs), notAfter: seconds(nowMs + ownKeysLifetimeMs) }
}

/**
 * Whether keys of another agent can still be used to add it. Agents whose keys have no expiry
 * delete them themselves. Any other lifetime is limited to `ownKeysLifetimeMs`, because §7.2
 * requires a limit.
 */
export function isCurrent({ leafNode }: KeyPackage, nowMs: number): boolean {
  const { notBefore, notAfter } = leafNode.lifetime
  if (notAfter === lifetimeFrom(undefined).notAfter) return true
  const isBounded = (notAfter - notBefore) * 1000n <= BigInt(ownKeysLifetimeMs + skewMs)
  return isBounded && notBefore * 1000n <= nowMs && nowMs <= (notAfter + 1n) * 1000n - 1n
}

/** `nowMs` is the time of creation, which all readers can see. */
export async function makeOwnKeys(
  self: GroupIdentity,
  suite: CiphersuiteImpl,
  nowMs?: number,
): Promise<OwnKeys> {
  // The suite's signer signs, so the state never contains the private key.
  const signature = { publicKey: self.publicKey, signKey: emptyBytes }
  const all = { ...capabilities, ciphersuites: [suite.name] }
  const made = await generateKeyPackageWithKey(
    credentialOf(self),
    all,
    lifetimeFrom(nowMs),
    [],
    signature,
    suite,
  )
  return { keyPackage: made.publicPackage, secrets: made.privatePackage }
}
