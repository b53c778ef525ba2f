// What the features of a page get, and what they give. This can change with any version.

import type { Logger } from '@myelin/base'
import type { CloseOptions, Fabric } from '@myelin/fabric'
import type { Guard } from '@myelin/guard'
import type { PeerAuthorizer } from './admission.ts'
import type { Home } from './home/home.ts'
import type { KeptPeers } from './kept-peers.ts'
import type { PageMembers, PageServices } from './own-members.ts'
import type { OwnRecord } from './own-record.ts'
import type { PageClock } from './page-clock.ts'

/** A feature that has state in the home, so only one tab can have its agent. It returns the members that it adds. */
export type PageFeature<Members extends object = object> = (parts: PageParts) => Promise<Members>

/** A feature that only calls other agents. */
export interface TabFeature<Members extends object = object> {
  inEachTab(parts: TabParts): Members
}

export type AnyFeature<Members extends object = object> = PageFeature<Members> | TabFeature<Members>

export type MembersOf<Features> = Features extends readonly [AnyFeature<infer One>, ...infer Rest]
  ? One & MembersOf<Rest>
  : unknown

export type End = (closing: CloseOptions) => unknown

export interface PageParts {
  readonly fabric: Fabric
  readonly home: Home
  readonly clock: PageClock
  readonly record: OwnRecord
  readonly guard: Guard
  readonly judge: PeerAuthorizer
  readonly kept: KeptPeers
  readonly logger: Logger
  /** What is added here is called before the fabric closes. */
  readonly ends: End[]
}

export interface TabParts extends Pick<PageParts, 'clock' | 'ends'> {
  readonly members: PageMembers
  readonly services: PageServices
  /** Undefined while another tab holds the home. */
  ownFabric(): Fabric | undefined
}
