// The agent as the dashboard shows it to an operator. It reads what the control methods give `myelin status`.

import type { BuiltInFeature, NodeAgent, PartsOf } from '@myelin/agent'
import { coreOf } from '@myelin/agent'
import type { Clock } from '@myelin/base'
import { parameterFault, plainReason, type ViewRequest } from '@myelin/feature'
import { isCancelledLetter } from '@myelin/mail'
import { mailCalls } from '../control/control-mail.ts'
import { statusOf } from '../control/control-status.ts'
import { PeerNames } from '../control/peer-names.ts'
import { showDeadLetter } from './dead-letter-list.ts'

type AgentConsole = Awaited<ReturnType<PartsOf<BuiltInFeature, 'daemon'>['openConsole']>>

const deadLettersShownMax = 20

export function daemonConsole(agent: NodeAgent, clock: Clock): AgentConsole {
  const parts = { agent, clock, signal: new AbortController().signal }
  const { box } = agent.mail
  const mail = async (nameOf: ViewRequest['nameOf']) => {
    const { recipients } = await mailCalls.outbox({}, parts)
    const dead = box.deadLetters(0, deadLettersShownMax)
    return {
      outbox: recipients.map((one) => ({
        ...one,
        name: nameOf(one.agent),
        reason: plainReason(one.reason, nameOf),
      })),
      deadLetters: dead.map((one) => showDeadLetter(one, { types: agent.types, nameOf })),
      deadLetterCount: box.stats.deadLetters,
    }
  }
  return {
    look: async () => {
      coreOf(agent).homeWatch.refresh()
      const { lines } = await agent.health()
      const { name, version = '', machines = [] } = statusOf(parts)
      const names = new PeerNames(agent)
      const { nameOf } = names
      return {
        self: { name, version },
        health: lines.map(({ figures: _, ...line }) => ({
          ...line,
          says: plainReason(line.says, nameOf),
        })),
        // The time of one that answers would make every look a change.
        peers: names.within(
          machines.map((one) =>
            one.isConnected && !one.isSilent ? { ...one, lastContactMs: undefined } : one,
          ),
        ),
        // The report says why a mailbox cannot be read, and has to reach the page all the more.
        mail: await mail(nameOf).catch(() => ({ outbox: [], deadLetters: [], deadLetterCount: 0 })),
      }
    },
    endDeadLetter: async (number, isRevived) => {
      if (!isRevived) return await box.forget(number)
      const [letter] = box.deadLetters(number - 1, 1)
      if (letter?.number === number && isCancelledLetter(letter))
        throw parameterFault('this mail was cancelled, so it is not sent again')
      return await box.revive(number)
    },
    retryOutbox: (to) => {
      const isWaiting = box.stats.outbox.some((one) => one.to === to)
      if (isWaiting) box.pathsChanged(to)
      return isWaiting
    },
  }
}
