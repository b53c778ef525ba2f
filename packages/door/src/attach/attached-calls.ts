// The members of an attached agent that call methods of the agent itself.

import { systemClock as clock } from '@myelin/base/system'
import { type Agent, encodePayload } from '@myelin/fabric'
import { type DoorMethods, NodeError } from '@myelin/feature'
import { PendingRead } from '@myelin/feature/attached'
import type { DeadLetter } from '@myelin/mail'
import type { MessageTypes } from '@myelin/wire'
import type { ControlPeer } from '../protocol/control-peer.ts'
import type { DoorMethodTypes } from '../protocol/door-methods.ts'
import type { AttachedCore, AttachedMail } from './attached-agent.ts'
import * as rules from './attached-options.ts'
import type { Attachment } from './attachment.ts'
import { methodsAt } from './door-methods.ts'

/** `node` declares the last two. */
export type CoreMethods = DoorMethodTypes & {
  peers: { params: object; result: { readonly peers: readonly ControlPeer[] } }
  join: { params: { token: string; roles: readonly string[] | undefined }; result: ControlPeer }
}

type Calls = Pick<Agent, 'broadcast'> &
  Pick<AttachedCore, 'peers' | 'connect' | 'disconnect' | 'join' | 'health'>

const { checkOptions } = rules

/** The method's check of its parameters refuses a malformed token before `agent.join` sees it. */
function asJoinError(error: unknown): never {
  if (!(error instanceof NodeError && error.code === 'NODE_CONTROL')) throw error
  throw new NodeError('NODE_JOIN', error.message, { kind: 'usage', cause: error })
}

export function callsOf(
  attachment: Attachment,
  types: MessageTypes,
): Calls & Pick<AttachedMail, 'box'> {
  // With a further `await`, later messages would overtake a broadcast.
  const call: DoorMethods<CoreMethods>['call'] = async (method, params, signal) =>
    await methodsAt<CoreMethods>(await attachment.reach(signal)).call(method, params, signal)
  const read = <Value>(name: string, run: () => Promise<Value>): Promise<Value> =>
    PendingRead.start({ clock, closeSignal: attachment.closeSignal }, name, run)
  const endLetter = async (number: number, isRevived: boolean) =>
    (await call('dead-letter-end', { number, isRevived })).isFound
  const readLetters = async (after?: number, limit?: number) => {
    const { closeSignal } = attachment
    const methods = methodsAt<CoreMethods>(await attachment.reach())
    const flow = await methods.follow('dead-letter-read', { after, limit }, closeSignal)
    const letters: DeadLetter[] = []
    for await (const letter of flow) letters.push(letter)
    return letters
  }
  return {
    broadcast: async (type, value, options = {}) => {
      checkOptions('broadcast', options, rules.broadcastRules)
      const payload = encodePayload(types, type, value)
      const params = { type, payload, priority: options.priority }
      return await attachment.hold(call('broadcast', params, options.signal))
    },
    peers: () => read('peers', async () => (await call('peers', {})).peers),
    connect: async (agent, options = {}) => {
      checkOptions('connect', options, rules.signalRules)
      return await call('connect', { agent }, options.signal)
    },
    disconnect: async (agent) => void (await call('disconnect', { agent })),
    join: async (token, options = {}) => {
      checkOptions('join', options, rules.joinRules)
      const joining = call('join', { token, roles: options.roles }, options.signal)
      return (await joining.catch(asJoinError)).agent
    },
    health: () => call('health', {}),
    box: {
      deadLetters: (after, limit) => read('mail.box.deadLetters', () => readLetters(after, limit)),
      revive: (number) => endLetter(number, true),
      forget: (number) => endLetter(number, false),
    },
  }
}
