// Ends the mail that waits for a removed agent. It would keep calling that agent, and reach it if it
// were trusted again.

import { describeError, type Logger } from '@myelin/base'
import { NodeError, type RemainingParts } from '@myelin/feature'
import type { AgentId, TrustStore } from '@myelin/identity'
import type { Mailbox } from '@myelin/mail'

export interface RemovedMailParts {
  readonly box: Mailbox
  readonly trust: Pick<TrustStore, 'watch'>
  isRemoved(agent: AgentId): boolean
  readonly logger: Logger
}

/** Never rejects, because a mailbox that has failed must not stop a removal. */
export async function forgetMailFor(box: Mailbox, agent: AgentId): Promise<RemainingParts> {
  const kind = 'outbox'
  const message = 'the recipient was removed before it had confirmed this mail'
  try {
    const count = await box.giveUp(agent, new NodeError('NODE_PEER', message, { kind: 'usage' }))
    const mails = count === 1 ? '1 mail is a dead letter' : `${count} mails are dead letters`
    const ended = count === 0 ? [] : [{ kind, note: `${mails}; see: myelin dead-letters` }]
    return { ended, remaining: [], unchecked: [] }
  } catch (error) {
    return { remaining: [], unchecked: [{ kind, reason: describeError(error) }] }
  }
}

/** Ends what earlier removals have left, and watches for those of programs and other processes. */
export function watchRemovals({ box, trust, isRemoved, logger }: RemovedMailParts): Disposable {
  const look = (agent: AgentId) => {
    if (!box.hasWrittenTo(agent) || !isRemoved(agent)) return
    void forgetMailFor(box, agent).then(({ unchecked }) => {
      for (const { reason } of unchecked) logger.log('warn', 'mail-not-kept', { reason })
    })
  }
  for (const { to } of box.stats.outbox) look(to)
  return trust.watch(look)
}
