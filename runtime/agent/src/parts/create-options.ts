// What `createAgent` takes: the settings of the configuration, and what only code can give.

import type { CertificateMaterial } from '@myelin/admission'
import type { Clock, Logger, Random, Store } from '@myelin/base'
import type { Aead } from '@myelin/crypto'
import type { AnyFeature, Isolation } from '@myelin/feature'
import type { Policy, PolicyEngine } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { MailStore } from '@myelin/mail'
import type { Discovery } from '@myelin/overlay'
import type { DatagramTransport, StreamTransport } from '@myelin/transport'
import type { PartialConfiguration } from '../configuration/config-settings.ts'
import type { TlsMaterial } from './agent-transports.ts'
import type { NodeAgent } from './node-agent.ts'

/** An agent to trust from the start. */
export interface TrustedPeer {
  readonly agent: AgentId
  readonly name?: string
  /** `peer` by default: messages, streams, mail and its own jobs. */
  readonly roles?: readonly string[]
  /** The fingerprint of the post-quantum key that it has to prove. Replaces an earlier pin. */
  readonly postQuantumKey?: string | undefined
}

export interface CreateAgentOptions extends PartialConfiguration {
  /** Features of your own, which the agent runs beside the built-in ones (docs/guides/programs/writing-a-feature.md). */
  readonly features?: readonly AnyFeature[] | undefined
  readonly passphrase?: string | undefined
  /** Written to the trust store, beside what it holds. */
  readonly trust?: readonly TrustedPeer[]
  /** Roles and what they allow, instead of the default ones. */
  readonly policy?: Policy | undefined
  /** Has the last word on each session, instead of Cedar policies of the configuration. */
  readonly policyEngine?: PolicyEngine | undefined
  /** Gets every event. Without it and without the settings `log`, only the exceptions of your handlers are printed, to standard error. */
  readonly logger?: Logger
  readonly clock?: Clock
  readonly random?: Random
  /** Where the agent keeps its keys and its trust, instead of the folder `home`. */
  readonly store?: Store
  /** Keeps its mail, instead of a file in the home. */
  readonly mailStore?: MailStore
  /** The settings of TLS, with key and certificates as PEM or as files. */
  readonly tls?: PartialConfiguration['tls'] & TlsMaterial
  /** The settings of certificates, with these as PEM or as files. */
  readonly certificates?: (PartialConfiguration['certificates'] & CertificateMaterial) | undefined
  /** The settings of the mesh, with its key as the text that `myelin mesh key` prints instead of a file. */
  readonly mesh?: (PartialConfiguration['mesh'] & { readonly key?: string | undefined }) | undefined
  /** Ways of finding agents, for the names in `discovery.use`, instead of the built-in ones. */
  readonly discoveries?: readonly Discovery[]
  /** Further transports, asked before the built-in ones (memory, tcp, ipc, shm, tls, quic, websocket). */
  readonly transports?: readonly StreamTransport[]
  /** Carries datagrams instead of UDP. */
  readonly datagramTransport?: DatagramTransport
  /** Encrypts the sessions with peers that have a cipher of the same name; `own` in `session.ciphers`. */
  readonly cipher?: Aead<string> | undefined
  /** Shuts the agent in a dark domain. `agent.network.dark.open` sets it. */
  readonly isolation?: Isolation | undefined
  /** Lets commands such as `myelin peers --home DIR` reach this agent, and programs attach to it. It needs `home`. */
  readonly control?: boolean
  /** Called before the first door opens: handlers that are added here miss no message. */
  readonly prepare?: (agent: NodeAgent) => void
}
