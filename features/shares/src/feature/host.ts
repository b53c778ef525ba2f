// What shares need of their agent, and their settings.

import { group, type HostOf, texts } from '@myelin/feature'
import type { PeerDecision } from '@myelin/guard'
import type { AuditRecord } from '@myelin/guard/audit'
import type { AgentId } from '@myelin/identity'
import type { HttpRules } from '@myelin/transport/http'

export const settings = {
  offers: group('What peers see with "myelin offers"; see docs/guides/tool-servers.md.', {
    descriptions: texts('Descriptions of your message types and job queues.', {
      default: [],
      itemsMax: 1024,
      form: {
        pattern: /^(?:type|queue) \S+: .{1,250}$/u,
        says: '"type NAME: TEXT" or "queue NAME: TEXT", with at most 250 characters of text',
      },
    }),
  }),
}

export interface SharesCore {
  /** All settings, some of which name files with secrets. */
  readonly configuration: object
  readonly http?: HttpRules
  /** Undefined if the agent keeps no audit log. */
  readonly audit: { record(record: AuditRecord): Promise<void> } | undefined
  /** As `judge.of` and `judge.awaitsSession`, but it logs no refusal. */
  previewPeer(peer: AgentId): { readonly decision: PeerDecision; readonly awaitsSession: boolean }
  /** They include those that only a certificate admits. */
  rememberedPeers(): readonly AgentId[]
}

export type SharesHost = HostOf<typeof settings, { readonly core: SharesCore }>
