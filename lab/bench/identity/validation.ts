// What it costs to judge a certificate: for the first time, again, and its capabilities (R196).

import { systemRandom } from '@myelin/base/system'
import { AgentKeys, hasCapabilities, type KeyAlgorithm, MemoryKey } from '@myelin/identity'
import {
  type CertificateIssuer,
  type CertificateParts,
  CertificateVerifier,
  encodeAgentBinding,
  encodeName,
  encodeRevocationList,
  makeCertificate,
  networkUri,
} from '@myelin/identity/x509'
import type { Goal } from '../harness.ts'
import type { Measured } from '../micro/timing.ts'

const nowMs = 1_800_000_000_000
const dayMs = 86_400_000
const times = { notBeforeMs: nowMs - dayMs, notAfterMs: nowMs + dayMs }
const network = '123e4567-e89b-12d3-a456-426614174000'
const coldGoals: readonly Goal[] = [{ atMost: 2_000 }]
const keptGoals: readonly Goal[] = [{ atMost: 20 }]
const capabilityGoals: readonly Goal[] = [{ atMost: 1 }]

/** `leaves`: more than identity remembers, so that each one is new when its turn comes. */
export async function validationOperations(leaves: number): Promise<readonly Measured[]> {
  const operations: Measured[] = []
  for (const algorithm of ['ecdsa-p256', 'ed25519', 'ml-dsa-65'] as const)
    operations.push(...(await operationsOf(algorithm, leaves)))
  return operations
}

async function operationsOf(algorithm: KeyAlgorithm, leaves: number): Promise<readonly Measured[]> {
  const { verifier, anchors, chains } = await swarm(algorithm, leaves)
  const verify = (chain: readonly Uint8Array[]) => {
    const result = verifier.verify(chain)
    if (!result.ok) throw new Error(`a chain is refused: ${result.fault}`)
    return result.value
  }
  const [known] = chains as [readonly Uint8Array[]]
  const { capabilities } = verify(known)
  return [
    {
      title: `chain of three by ${algorithm}, verified for the first time`,
      ours: (i) => {
        // After a round, forget the results: the anchors are decoded again too.
        if (i % leaves === 0) verifier.updateAnchors(anchors)
        return verify(chains[i % leaves] as readonly Uint8Array[])
      },
      goals: coldGoals,
    },
    {
      title: `chain of three by ${algorithm}, verified again after a change`,
      ours: () => {
        verifier.updateAnchors(anchors)
        return verify(known)
      },
      goals: coldGoals,
    },
    {
      title: `chain of three by ${algorithm}, verified again`,
      ours: () => verify(known),
      goals: keptGoals,
    },
    {
      title: `capability of a holder by ${algorithm}`,
      ours: (i) => hasCapabilities(capabilities, 1 << (i & 7)),
      goals: capabilityGoals,
    },
  ]
}

/** Agents below a root and an intermediate, with a current revocation list of both. */
async function swarm(algorithm: KeyAlgorithm, leaves: number) {
  const [rootKey, regionKey] = [MemoryKey.generate(algorithm), MemoryKey.generate(algorithm)]
  const root = { subject: encodeName({ commonName: 'root' }), key: rootKey }
  const region = { subject: encodeName({ commonName: 'region' }), key: regionKey }
  const authority = (profile: 'root' | 'intermediate', key: MemoryKey) =>
    certificate({ profile, subject: { commonName: nameOf[profile] }, key }, root)
  const anchors = [await authority('root', rootKey)]
  const intermediate = await authority('intermediate', regionKey)
  const chains: (readonly Uint8Array[])[] = []
  while (chains.length < leaves) chains.push([await agent(algorithm, region), intermediate])
  const clock = { wallMs: () => nowMs }
  const verifier = new CertificateVerifier({ clock, anchors, revocation: 'hard' })
  for (const { subject: issuer, key } of [root, region]) {
    const template = { issuer, number: 1, thisUpdateMs: nowMs, nextUpdateMs: nowMs + dayMs }
    verifier.updateCrl(await encodeRevocationList({ ...template, revoked: [] }, key))
  }
  return { verifier, anchors, chains }
}

const nameOf = { root: 'root', intermediate: 'region' } as const
let serialNumber = 0

async function agent(algorithm: KeyAlgorithm, issuer: CertificateIssuer): Promise<Uint8Array> {
  const key = MemoryKey.generate(algorithm)
  using keys = AgentKeys.generate(systemRandom)
  const agentBinding = await encodeAgentBinding(keys, key.publicKey)
  const altNames = [{ kind: 'uri', value: networkUri(network) }] as const
  const subject = { commonName: 'agent' }
  return certificate({ profile: 'agent', subject, key, agentBinding, altNames }, issuer)
}

type Parts = Pick<CertificateParts, 'profile' | 'subject' | 'altNames' | 'agentBinding'>

function certificate(
  { key, ...parts }: Parts & { readonly key: MemoryKey },
  issuer: CertificateIssuer,
): Promise<Uint8Array> {
  serialNumber += 1
  const serial = Uint8Array.of(1, serialNumber >> 16, serialNumber >> 8, serialNumber)
  const { publicKey } = key
  return makeCertificate(
    { ...parts, ...times, publicKey, serialNumber: serial, capabilities: 0xff },
    issuer,
  )
}
