// Passes on what an agent showed last, for agents that have its mail or broadcast but have not met
// it. Certificates are signed, so any agent may pass them on, and each recipient checks them.
//
//   mesh-certificate, relay-certificate  an agent's key (32) → its credentials, or nothing

import { emptyBytes } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import { registerBytes } from '@myelin/feature'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import { type Credentials, decodeCredentials } from '@myelin/session'
import type { AgentAccess } from './agent-access.ts'
import type { AgentCertificates } from './certificates/agent-certificates.ts'

/** Returns this agent's own search for the papers of an author, while it is in progress. */
export type Fetching = (agent: AgentId) => Promise<unknown> | undefined

/**
 * There are two names for one question, because a role may admit a peer to the mesh but not as a
 * relay, or the reverse.
 */
type CertificateQuestion = 'mesh-certificate' | 'relay-certificate'

const answerMs = 5_000
const keyBytes = 32

type Asker = Pick<Fabric, 'types' | 'request'>

/** Answers the question, until disposed. */
export function serveCertificates(
  agent: {
    readonly fabric: Fabric
    readonly security: { readonly access: AgentAccess; readonly certificates: AgentCertificates }
  },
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

/** Answers a question that is an agent's key. It waits for papers that are on their way here. */
export function answerAbout(
  question: Uint8Array,
  fetching: Fetching | undefined,
  paperOf: (agent: AgentId) => Uint8Array | undefined,
): Uint8Array | Promise<Uint8Array> {
  if (question.length !== keyBytes) return emptyBytes
  const id = agentIdOf(question)
  const answer = () => paperOf(id) ?? emptyBytes
  return fetching?.(id)?.then(answer, answer) ?? answer()
}
