// What bundles need of their agent.

import type { FeatureHost } from '@myelin/feature'
import type { AgentId, PeerRecord } from '@myelin/identity'
import type { PeerRecordStore, RoutePreference } from '@myelin/mail'
import type { TlsIdentity } from '@myelin/transport'
import type { BundleSettings } from './settings.ts'

/** The part of the agent that seals and opens mail. */
export interface BundleRelay {
  readonly records: Pick<PeerRecordStore, 'get' | 'learn'>
  recordOf(agent: AgentId): PeerRecord | undefined
  refusalOf(agent: AgentId): string | undefined
  take(sealed: Uint8Array): Promise<string | undefined>
}

export interface BundleCore {
  readonly configuration: {
    readonly limits: { readonly messageBytesMax: number }
    readonly mailbox: { readonly prefer: RoutePreference }
  }
  readonly relay: BundleRelay | undefined
  /** The current record of this agent. */
  publicRecord(): PeerRecord
  /** Whether an absent agent would be admitted. Unlike the judge, it logs no refusal. */
  wouldAdmit(agent: AgentId): boolean
  /** Follows the files in the settings `tls`. Each is undefined if they name none. */
  openTlsFiles(): Promise<{
    readonly identity: (() => TlsIdentity) | undefined
    readonly authorities: (() => string) | undefined
  }>
}

export type BundleHost = FeatureHost<BundleSettings, BundleCore>
