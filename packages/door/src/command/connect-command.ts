// A command's connection to the door of a running agent.

import { begin } from '@myelin/feature/calls'
import { dialSocket, TransportError } from '@myelin/transport'
import { DoorLink } from '../attach/door-link.ts'
import { linkMethods } from '../attach/door-methods.ts'
import { doorPath, doorSocket } from '../protocol/door-address.ts'
import { doorKey } from './door-key.ts'
import { type CommandConnection, connectEarlier } from './earlier-agent.ts'
import { noAnswer, notRunning } from './one-call.ts'

/** Throws `NODE_DAEMON_ABSENT` if no agent runs in the home. */
export async function connectCommand(home: string): Promise<CommandConnection> {
  const earlier = await connectEarlier(home)
  if (earlier !== undefined) return earlier
  const link = new DoorLink(
    await dialSocket(doorSocket(doorPath(home))).catch((cause: unknown) => {
      // A path is too long only if its folder does not exist.
      const absences = ['TRANSPORT_REFUSED', 'TRANSPORT_ADDRESS']
      const isAbsent = cause instanceof TransportError && absences.includes(cause.code)
      throw isAbsent ? notRunning(home, cause) : cause
    }),
    // A command does not connect again, so it outlasts a pause of its agent. A worker would lose its jobs.
    { endsAtSilence: false },
  )
  try {
    // The first call does not wait for the answer. If the agent refuses the key, it ends the connection.
    link.greet(undefined, { key: doorKey(home) }).catch(() => {})
  } catch (error) {
    link.close()
    throw error
  }
  const methods = linkMethods<Record<string, { params: object; result: never }>>(link)
  const explain = (error: unknown): never => {
    throw Object(error).code === 'NODE_DOOR_CLOSED' ? noAnswer(error) : error
  }
  async function* explained(values: AsyncIterable<unknown>): AsyncGenerator<unknown> {
    try {
      yield* values
    } catch (error) {
      explain(error)
    }
  }
  return {
    get isOpen() {
      return link.isOpen
    },
    call: (method, params, { signal } = {}) => methods.call(method, params, signal).catch(explain),
    follow: (method, params, { signal } = {}) =>
      begin(signal, (until) => methods.follow(method, params, until).then(explained, explain)),
    [Symbol.asyncDispose]: async () => {
      link.close()
      await link.ended
    },
  }
}
