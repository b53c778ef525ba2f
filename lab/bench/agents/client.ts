// What a product has to offer to take part in the bench "agents".

import type { Traffic } from './traffic.ts'

/** What the processes of one contender share. */
export interface Terms {
  readonly product: 'myelin' | 'nats' | 'zeromq' | 'bare' | 'bare-mail'
  readonly traffic: Traffic
  /** The IPv4 address of the sender. */
  readonly host: string
  /** A folder for this process alone. */
  readonly folder: string
  /** The address of nats-server. */
  readonly broker?: string | undefined
  /** For nats.js: its option `noAsyncTraces`, which makes requests faster. */
  readonly isTuned?: boolean | undefined
}

/**
 * One call as the product's guide shows it. It gets an array of payloads for `sendMany`, and
 * resolves with the answer for `request`. Without a promise, the caller goes on at once.
 */
export type Operation = (payload: unknown) => Promise<unknown> | undefined

export interface Sender {
  /** For each receiver, what it needs to connect. */
  readonly invitations: readonly string[]
  /** Called when all receivers are connected, with what they have returned. */
  ready(receivers: readonly string[]): Promise<Operation>
}

export interface Client {
  openSender(terms: Terms): Promise<Sender>
  /** Gives each payload to `take`, and answers a request with its payload. */
  openReceiver(terms: Terms, invitation: string, take: (payload: unknown) => void): Promise<string>
}
