// All that a store of mail holds, as JSON. It imports only types, so that a release can run it too.

import { hash } from 'node:crypto'
import type { MailStore } from '@myelin/mail'

const all = { messagesMax: 1000, bytesMax: 1e9 }

export function contentsOf(store: MailStore): Record<string, unknown> {
  const contents = {
    epoch: store.epoch,
    notes: Object.fromEntries(store.notes('')),
    outbox: store.outboxLanes().map((lane) => ({ ...lane, mails: store.outgoing(lane, 0, all) })),
    inbox: store.history(0, all),
    unread: store.unreadUse(),
    deadLetters: store.deadLetters(0, all.messagesMax),
  }
  return JSON.parse(JSON.stringify(contents, withDigests))
}

function withDigests(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const given = this[key]
  return given instanceof Uint8Array ? hash('sha1', given) : value
}
