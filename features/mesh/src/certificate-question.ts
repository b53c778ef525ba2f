// Passes on what an agent showed last, for agents that have its mail or broadcast but have not met
// it. Certificates are signed, so any agent may pass them on, and each recipient checks them.
//
//   mesh-certificate, relay-certificate  an agent's key (32) → its credentials, or nothing

import type { Fabric } from '@myelin/fabric'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import { type Credentials, decodeCredentials } from '@myelin/session'
import { registerBytes } from './byte-types.ts'
import type { MeshHost } from './mesh-host.ts'
import { answerAbout, type Fetching } from './paper-sources.ts'

/**
 * There are two names for one question, because a role may admit a peer to the mesh but not as a
 * relay, or the reverse.
 */
export type CertificateQuestion = 'mesh-certificate' | 'relay-certificate'

const answerMs = 5_000

type Asker = Pick<Fabric, 'types' | 'request'>

/** Answers the question, until disposed. */
export function serveCertificates(
  agent: Pick<MeshHost, 'security' | 'fabric'>,
  type: CertificateQuestion,
  fetching?: Fetching,
): Disposable {
  registerBytes(agent.fabric, type)
  const shownBy = (id: AgentId) =>
    id === agent.fabric.id
      ? agent.security.certificates.credentials
      : agent.security.access.judge.credentialsOf(id)
  return agent.fabric.handle(type, ({ payload }: { payload: Uint8Array }) =>
    answerAbout(payload, fetching, (id) => shownBy(id)?.encoded),
  )
}

/** Returns undefined if the peer has none, does not know the question or does not answer. */
export async function askForCertificate(
  agent: Asker,
  type: CertificateQuestion,
  { peer, about }: { readonly peer: AgentId; readonly about: AgentId },
): Promise<Credentials | undefined> {
  registerBytes(agent, type)
  try {
    const answer = await agent.request(peer, type, publicKeyOf(about), { stallMs: answerMs })
    const credentials = decodeCredentials(answer.payload as Uint8Array)
    return credentials.ok ? credentials.value : undefined
  } catch {
    return undefined
  }
}
