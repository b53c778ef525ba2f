// Whether a trace context may be part of a payload. That of a message travels beside its payload, and
// the session decides about it. One inside a payload takes every path that the payload takes.

import type { Connections, Hiding } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { Mailbox } from '@myelin/mail'
import { hides } from '@myelin/mail'
import { carriesTraces } from '@myelin/session/bulk'

interface TraceRuleParts {
  readonly hiding: Hiding
  readonly mailbox: Mailbox
  readonly connections: Connections
}

/** False if messages or mail for the peer take an anonymous path. */
export function mayTrace({ hiding, mailbox, connections }: TraceRuleParts, peer: AgentId): boolean {
  if (hiding.hides(peer) || hiding.wantsMixes(peer) || hides(mailbox.usualPath(peer))) return false
  return connections.links.all(peer).every(({ session }) => carriesTraces(session))
}
