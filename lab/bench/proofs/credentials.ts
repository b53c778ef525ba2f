// Signing, proving and verifying an anonymous credential in Myelin's thread, beside the library called directly.

import assert from 'node:assert/strict'
import { CredentialScheme, headerOf, messagesOf } from '../../../packages/bbs/src/index.ts'
import { loadLibrary } from '../../../packages/bbs/src/tasks.ts'
import type { BenchOptions, Contender, Contest } from '../harness.ts'

const title = 'BBS credential, one of eight capabilities shown'
const peer = 'bbs-signatures'

interface Steps {
  sign(): Promise<Uint8Array>
  prove(signature: Uint8Array): Promise<Uint8Array>
  verify(proof: Uint8Array): Promise<boolean>
}

export async function credentialContests(
  _options: BenchOptions,
  open: AsyncDisposableStack,
): Promise<Contest[]> {
  const scheme = open.use(new CredentialScheme())
  const library = await loadLibrary()
  const { secretKey, publicKey } = await scheme.keysOf(new Uint8Array(32).fill(1))
  const terms = { network: '123e4567-e89b-12d3-a456-426614174000', day: 20_000, publicKey }
  const capabilities = 0x09
  const showing = { shown: 0x01, binding: new Uint8Array(32) }
  const messages = messagesOf(capabilities)
  const signed = { ciphersuite: 'BLS12-381-SHA-256', publicKey, header: headerOf(terms) } as const
  const shown = { ...signed, presentationHeader: showing.binding, disclosedMessageIndexes: [0] }
  const own = contender('myelin', {
    sign: async () => (await scheme.issue(terms, secretKey, capabilities)).signature,
    prove: (signature) => scheme.prove({ ...terms, capabilities, signature }, showing),
    verify: (proof) => scheme.isProof(proof, terms, showing),
  })
  const direct = contender(peer, {
    sign: () => library.sign({ ...signed, messages, secretKey }),
    prove: (signature) => library.deriveProof({ ...shown, messages, signature }),
    verify: (proof) =>
      library.verifyProof({ ...shown, disclosedMessages: messages.slice(0, 1), proof }),
  })
  const goals = [{ peer, atMost: 1.2 }]
  const metrics = [
    ...['sign', 'prove', 'verify'].map((step) => ({
      metric: `${title}: ${step}`,
      unit: 'ms',
      goals,
    })),
    ...['signature', 'proof'].map((part) => ({ metric: `${title}: ${part}`, unit: 'B' })),
  ]
  return [{ title, metrics, contenders: [own, direct] }]
}

function contender(name: string, steps: Steps): Contender {
  const sample = async () => {
    const startedMs = performance.now()
    const signature = await steps.sign()
    const signedMs = performance.now()
    const proof = await steps.prove(signature)
    const provedMs = performance.now()
    assert.ok(await steps.verify(proof))
    const times = [signedMs - startedMs, provedMs - signedMs, performance.now() - provedMs]
    return [...times, signature.length, proof.length]
  }
  return { name, sample }
}
