// A credential is a BBS signature over one message for each capability, granted or not, so that the length of a
// proof tells nothing about those that stay hidden. Nothing in it names its holder:
//
//   header    "myelin credential 1" · 0 · network · 0 · day, in decimal
//   message   name of the capability · "=1" or "=0", in the order of their bits

import { utf8Encode } from '@myelin/base'
import {
  allCapabilities,
  type CapabilityMask,
  capabilityBits,
  capabilityNames,
  hasCapabilities,
} from '@myelin/identity'
import { dayMs, proofBytesMin, scalarBytes } from './limits.ts'
import { bbsThread } from './start-thread.ts'

const ciphersuite = 'BLS12-381-SHA-256'

/** What is the same for all members of an authority on one day. */
export interface CredentialTerms {
  readonly network: string
  /** Days since 1970, in UTC. */
  readonly day: number
  readonly publicKey: Uint8Array
}

export interface Credential extends CredentialTerms {
  readonly capabilities: CapabilityMask
  /** A secret: it is all that a proof needs. */
  readonly signature: Uint8Array
}

export interface Showing {
  readonly shown: CapabilityMask
  /** A value that only one session has, so that the proof is of no use in another. */
  readonly binding: Uint8Array
}

export function dayOf(wallMs: number): number {
  return Math.floor(wallMs / dayMs)
}

export function headerOf({ network, day }: Omit<CredentialTerms, 'publicKey'>): Uint8Array {
  return utf8Encode(`myelin credential 1\0${network}\0${day}`)
}

export function messagesOf(granted: CapabilityMask): Uint8Array[] {
  return Object.entries(capabilityBits).map(([name, bit]) =>
    utf8Encode(`${name}=${granted & bit ? 1 : 0}`),
  )
}

export function proofBytesOf(shown: CapabilityMask): number {
  return proofBytesMin + scalarBytes * capabilityNames(~shown).length
}

/** Computes in a thread. Every method throws `BASE_PACKAGE` if the library is not installed. */
export class CredentialScheme implements AsyncDisposable {
  readonly #thread = bbsThread()

  load(): Promise<void> {
    return this.#thread.run('load', undefined)
  }

  /** The same seed, of at least 32 bytes, gives the same keys. */
  keysOf(seed: Uint8Array): Promise<{ secretKey: Uint8Array; publicKey: Uint8Array }> {
    return this.#thread.run('generateKeyPair', { ciphersuite, seed })
  }

  async issue(
    terms: CredentialTerms,
    secretKey: Uint8Array,
    granted: CapabilityMask,
  ): Promise<Credential> {
    const capabilities = granted & allCapabilities
    const signed = { ...signedOf(terms), messages: messagesOf(capabilities) }
    const signature = await this.#thread.run('sign', { ...signed, secretKey })
    const { network, day, publicKey } = terms
    return { network, day, publicKey, capabilities, signature }
  }

  isCredential(credential: Credential): Promise<boolean> {
    return this.#thread.run('verifySignature', wholeOf(credential))
  }

  /** Two proofs of one credential have nothing in common. It has to grant what is shown, or the proof is invalid. */
  prove(credential: Credential, showing: Showing): Promise<Uint8Array> {
    return this.#thread.run('deriveProof', { ...wholeOf(credential), ...presentedOf(showing) })
  }

  /** The work grows with the length of a proof, so one of another length is refused without any. */
  async isProof(proof: Uint8Array, terms: CredentialTerms, showing: Showing): Promise<boolean> {
    const { shown } = showing
    if (shown === 0 || !hasCapabilities(allCapabilities, shown)) return false
    if (proof.length !== proofBytesOf(shown)) return false
    const presented = presentedOf(showing)
    const disclosedMessages = messagesOf(shown).filter((_, at) =>
      presented.disclosedMessageIndexes.includes(at),
    )
    // A view would be copied to the thread with all of its buffer.
    const input = { ...signedOf(terms), ...presented, disclosedMessages }
    return await this.#thread.run('verifyProof', { ...input, proof: new Uint8Array(proof) })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#thread[Symbol.asyncDispose]()
  }
}

function signedOf(terms: CredentialTerms) {
  return { ciphersuite, publicKey: terms.publicKey, header: headerOf(terms) } as const
}

function wholeOf(credential: Credential) {
  const { signature, capabilities } = credential
  return { ...signedOf(credential), signature, messages: messagesOf(capabilities) }
}

function presentedOf({ shown, binding }: Showing) {
  const indexes = Object.values(capabilityBits).flatMap((bit, at) => (shown & bit ? at : []))
  return { presentationHeader: binding, disclosedMessageIndexes: indexes }
}
