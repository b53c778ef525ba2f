// A connected peer, as commands and programs read it.

import type { AgentId } from '@myelin/identity'

export interface ControlPeer {
  readonly agent: AgentId
  readonly name: string
  readonly roles: readonly string[]
  readonly direction: 'out' | 'in'
  readonly transport: string
  readonly remoteAddress: string
  readonly security: string
  readonly messagesSent: number
  readonly messagesReceived: number
  readonly bytesSent: number
  readonly bytesReceived: number
}
