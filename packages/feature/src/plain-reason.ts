// The text of an error as a page shows it. Pure.

import { redactUrls } from '@myelin/base'
import type { AgentId } from '@myelin/identity'

/** As `describeError` puts it before a message. A code of the system, such as ENOENT, has no underscore. */
const errorCode = /(?<=^|[\s(])(?!ERR_)[A-Z][A-Z\d]+(?:_[A-Z\d]+)+: /g
/** In an address or a command, the id has to stay. */
const agentId = /(?<![\w/]|\bmyelin [a-z -]*)12D3KooW[1-9A-HJ-NP-Za-km-z]{44}\b/g

/** Leaves out the codes of errors and the secrets in addresses, and puts names in place of agent ids. */
export function plainReason(text: string, nameOf: (agent: AgentId) => string): string {
  return withNames(text.replaceAll(errorCode, ''), nameOf)
}

/** The same for the words of a program, whose codes stay. */
export function withNames(text: string, nameOf: (agent: AgentId) => string): string {
  return redactUrls(text).replaceAll(agentId, (id) => nameOf(id as AgentId))
}
