// How stable each entry point of the package is, and each name in it. The page on stability, the API pages and the types of the
// packed package are written from these tables. What they do not name is experimental, so a new feature needs no line here.
// apps/cli/src/command-sections.ts does the same for commands.

import type { Stability } from '../../apps/cli/src/command-sections.ts'

export { promises, type Stability } from '../../apps/cli/src/command-sections.ts'

export interface EntryMark {
  readonly stability: Stability
  /** What it holds, in Markdown, with links from docs/reference. */
  readonly about: string
  /** Its stable names. All others are experimental. */
  readonly stable?: readonly string[]
}

/** From the most to the least dependable. */
export const levels: readonly Stability[] = ['stable', 'experimental']

const main: EntryMark = {
  stability: 'stable',
  about: 'agents: `createAgent`, its options and its members',
  stable:
    names(`createAgent CreateAgentOptions TrustedPeer Configuration PartialConfiguration inMesh
    jsonType SessionStream NodeAgent AgentMail AgentTopics AgentSessions AgentStats AgentNetwork
    AgentDiscovery JoinOptions JoinTokenOptions MyelinError NodeError NodeErrorCode`),
}

const marks: Readonly<Record<string, EntryMark>> = {
  myelin: main,
  'myelin/identity': {
    stability: 'stable',
    about: 'agent ids, keys and the trust store',
    stable: names(`AgentId AgentKeys IdentityError IdentityErrorCode TrustEntry TrustStore
      loadAgentKeys parseAgentId saveAgentKeys`),
  },
  'myelin/fabric': {
    ...experimental('the types of messages and mail'),
    stable:
      names(`AgentMail AgentSessions AgentStats AgentTopics AnswerOf FabricError FabricErrorCode
      Handler InboxMail MailSendOptions PayloadOf PeerEvent PeerInfo PeerTarget Publication
      PublicationHandler Receipt Received Refusal SendOptions Subscription reply`),
  },
  'myelin/base': {
    ...experimental('errors, results, text, and the interfaces for clock, log and store'),
    stable: names('ErrorKind MyelinError Result utf8Decode utf8Encode'),
  },
  'myelin/base/system': experimental('the clock, random numbers and files of the system'),
  'myelin/authority': experimental(
    'the [certificate authority](../guides/access/certificate-authority.md)',
  ),
  'myelin/feature': experimental('[features of your own](../guides/programs/writing-a-feature.md)'),
  'myelin/embedded': experimental('[agents inside apps](../guides/programs/apps.md)'),
  'myelin/browser': experimental('[agents in web pages](../guides/web-pages.md)'),
  'myelin/ai-sdk': experimental(
    '[chats](../guides/chat.md) and the [AI SDK](../frameworks/ai-sdk.md)',
  ),
  'myelin/browser/ai-sdk': experimental('[chats in web pages](../guides/chat.md)'),
  'myelin/browser/groups': experimental(
    '[groups in pages and apps](../guides/web-pages.md#groups-and-vaults)',
  ),
  'myelin/browser/jobs': experimental('[jobs in pages and apps](../guides/web-pages.md#jobs)'),
  'myelin/browser/vaults': experimental(
    '[vaults in pages and apps](../guides/web-pages.md#groups-and-vaults)',
  ),
  'myelin/compliance': experimental('compliance tests for your own transports and stores'),
  'myelin/gateway/a2a': experimental('the [Agent2Agent protocol](../guides/a2a.md)'),
  'myelin/gateway/bridges': experimental(
    '[bridges](../guides/programs/bridges.md) to HTTP, MQTT and NATS',
  ),
  'myelin/groups': experimental('[encrypted groups](../guides/messages/encrypted-groups.md)'),
  'myelin/guard': experimental(
    '[roles, permissions and access tokens](../guides/access/permissions.md)',
  ),
  'myelin/guard/audit': experimental('the [audit log](../operations/audit-log.md)'),
  'myelin/histories': experimental('a [checker for linearizability](../guides/state/histories.md)'),
  'myelin/identity/x509': experimental('[X.509 certificates](../guides/access/certificates.md)'),
  'myelin/attestation': experimental(
    '[evidence of trusted hardware](../guides/access/attestation.md)',
  ),
  'myelin/inference': experimental('[encrypted inference](../guides/encrypted-inference.md)'),
  'myelin/keystore/pkcs11': experimental('signing keys in a PKCS#11 token'),
  'myelin/keystore/tpm': experimental('signing keys in a TPM'),
  'myelin/keystore/vault': experimental('signing keys in HashiCorp Vault or OpenBao'),
  'myelin/learning': experimental('federated learning'),
  'myelin/libp2p': experimental(
    "[libp2p](../guides/networks/transports.md#libp2p) nodes under an agent's key",
  ),
  'myelin/lint': experimental('the [linter](../guides/access/lint.md) of settings and agents'),
  'myelin/node/audit': experimental('the audit log in SQLite'),
  'myelin/node/faces': experimental('adapters that give an agent other interfaces'),
  'myelin/node/jobs': experimental(
    'proofs of the results of [jobs](../guides/jobs/queues.md), and jobs for tests',
  ),
  'myelin/simulation': experimental(
    'agents on a [simulated clock and network](../../examples/phones/README.md)',
  ),
  'myelin/tables': experimental('[tables](table-files.md), and models that are trained on them'),
  'myelin/transport': experimental('transports, and the interface for your own'),
  'myelin/vault': experimental('[vaults](../guides/state/crdt-vaults.md), the CRDT store'),
  'myelin/vault/documents': experimental(
    '[lists and texts that merge](../guides/state/vault-documents.md)',
  ),
  'myelin/crypto': experimental('ciphers and secret memory'),
  'myelin/devices': experimental('[training on devices](../guides/training-on-devices.md)'),
  'myelin/dtn': experimental('Bundle Protocol 7 and BitChat, without an agent'),
  'myelin/mesh': experimental('discovery, and signed lists of members'),
  'myelin/wire': {
    ...experimental('message types and codecs'),
    stable: names('jsonType JsonTypeOptions MessageType schemaType'),
  },
}

/** Stable types of `myelin` of which only these members are stable. Their other members are experimental. */
export const stableMembers: Readonly<Record<string, readonly string[]>> = {
  NodeAgent:
    names(`id name addresses configuration types send sendMany request stream broadcast handle
    handleStream messages invite join connect disconnect peers stats close mail topics sessions network
    trust`),
  SessionStream: names('type readable writable write drained finish delivered closed reset stop'),
  AgentMail: names('send inbox explain'),
  AgentNetwork: names('discovery'),
  AgentDiscovery: names('whenPeer'),
}

export function markOf(entry: string): EntryMark {
  return marks[entry] ?? experimental('')
}

export function stabilityOf(entry: string, name: string): Stability {
  return markOf(entry).stable?.includes(name) ? 'stable' : 'experimental'
}

function experimental(about: string): EntryMark {
  return { stability: 'experimental', about }
}

function names(text: string): string[] {
  return text.split(/\s+/)
}
