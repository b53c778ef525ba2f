// The calls of a command to an agent, with errors in the words of a command line.

import { MyelinError } from '@myelin/base'
import { type AgentCalls, usageError } from '@myelin/command'
import type { Control, ControlMethods } from '@myelin/node'
import { unlessEndless } from './idle-wait.ts'

export type AgentControl = AgentCalls<ControlMethods>

interface Reach {
  readonly isDaemon: boolean
  /** The command that starts this agent, which the agent itself does not know. */
  readonly up: string
  readonly close: () => Promise<void>
}

export function commandCalls(control: Control, { isDaemon, up, close }: Reach): AgentControl {
  const answered = async <Value>(answer: Promise<Value>) => {
    try {
      return await (isDaemon ? answer : unlessEndless(answer, up))
    } catch (error) {
      const isParameter = error instanceof MyelinError && error.code === 'NODE_CONTROL'
      if (!isParameter || error.kind !== 'usage') throw error
      throw usageError(
        error.reason === 'not_running'
          ? error.message.slice(0, -'myelin up'.length) + up
          : error.message,
      )
    }
  }
  return {
    isDaemon,
    call: (method, params, signal) => answered(control.call(method, params, { signal })),
    follow: async (method, params, signal) => {
      const values = await answered(control.follow(method, params, { signal }))
      const flow = { ...values, next: () => answered(values.next()) }
      return Object.assign(flow, { [Symbol.asyncIterator]: () => flow })
    },
    names: () => namesOf(control),
    [Symbol.asyncDispose]: async () => {
      await control[Symbol.asyncDispose]()
      await close()
    },
  }
}

async function namesOf(control: Control): Promise<ReadonlyMap<string, string>> {
  const [{ entries }, { peers, others }] = await Promise.all([
    control.call('trust-list', {}),
    control.call('peers', {}),
  ])
  const trusted = entries.map(({ agent, name, ownName }) => [agent, name ?? ownName ?? ''] as const)
  const met = [...others, ...peers].map(({ agent, name }) => [agent, name] as const)
  return new Map<string, string>([...met, ...trusted].filter(([, name]) => name !== ''))
}
