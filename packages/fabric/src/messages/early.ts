// Offers a repeatable message to the handshake that it causes, so that it can leave with the first
// packet (0-RTT). If the handshake does not take it, it is sent in the session like any other.

import type { Link } from '@myelin/connections'
import type { Guard } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type {
  EarlyMessage,
  EarlyOffer,
  IncomingMessage,
  RequestOptions,
  Session,
} from '@myelin/session'

export interface Early {
  readonly offer: EarlyOffer
  /** Undefined if the message is still to be sent in this session. */
  takenIn(link: Link): { readonly response: Promise<IncomingMessage> | undefined } | undefined
}

export function offerEarly(
  guard: Pick<Guard, 'gate'>,
  agent: AgentId,
  message: EarlyMessage,
  request?: RequestOptions,
): Early {
  let taken: { session: Session; response: Promise<IncomingMessage> | undefined } | undefined
  return {
    offer: {
      message,
      request,
      isAllowed: (grant) => guard.gate(agent, grant).outgoing(message.type) === 'allowed',
      taken: (session, response) => {
        taken = { session, response }
      },
    },
    // Another session may have opened first. Then nothing proves that the message has arrived.
    takenIn: ({ session }) => (taken?.session === session ? taken : undefined),
  }
}
