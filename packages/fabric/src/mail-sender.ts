// Puts what the program sends as mail into the outbox, once its recipient is known and may have it.

import { checkOptions, type PeerTarget } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { type MailOptions, mailRules, type Receipt } from '@myelin/mail'
import type { FabricParts, FabricWorks } from './fabric-parts.ts'
import { encodePayload, requireMailAllowed } from './messages/posting.ts'

export type SendMail = (
  to: PeerTarget,
  type: string,
  payload: unknown,
  options?: MailOptions,
) => Promise<Receipt | undefined>

export function mailSender(
  works: FabricWorks,
  gateOfAbsent: FabricParts['gateOfAbsent'],
): SendMail {
  const { types, targets, mailbox } = works
  const post = (to: PeerTarget, type: string, bytes: Uint8Array, options: MailOptions) => {
    const agent = targets.other(to)
    requireRecipient(works, gateOfAbsent, agent, type)
    return mailbox.send(agent, type, bytes, options)
  }
  // The mailbox returns a promise already, so `async` is not needed.
  return (to, type, payload, options) => {
    try {
      const bytes = encodePayload(types, type, payload)
      const given = options ?? {}
      const wait = { signal: given.signal, path: given.path, isDurable: true }
      if (!targets.isPending(to, wait)) return post(to, type, bytes, given)
      // The mailbox checks them too, but a search may open sessions before that.
      checkOptions('mail.send', given, mailRules)
      const copy = new Uint8Array(bytes)
      return Promise.resolve(targets.whenResolved(to, wait)).then(() => post(to, type, copy, given))
    } catch (error) {
      return Promise.reject(error)
    }
  }
}

/** Throws `FABRIC_FORBIDDEN` or `FABRIC_INCAPABLE`. An agent whose rights are not known yet passes. */
export function requireRecipient(
  { connections }: FabricWorks,
  gateOfAbsent: FabricParts['gateOfAbsent'],
  agent: AgentId,
  type: string,
): void {
  const gate = connections.links.any(agent)?.gate ?? gateOfAbsent?.(agent)
  if (gate !== undefined) requireMailAllowed(gate, agent, type)
}
