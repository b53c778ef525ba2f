// Pools of workers and the topics of the mesh, in an attached program.

import type { Handler, Subscription } from '@myelin/fabric'
import type { MessageTypes } from '@myelin/wire'
import { op } from '../protocol/door-frame.ts'
import type { AttachedMesh } from './attached-agent.ts'
import { anycastRules, checkOptions, subscribeRules } from './attached-options.ts'
import type { sendingOf } from './attached-sending.ts'
import { subscribe } from './attached-subscription.ts'
import type { Attachment } from './attachment.ts'

interface MeshParts extends Pick<ReturnType<typeof sendingOf>, 'ask' | 'askStream' | 'post'> {
  readonly attachment: Attachment
  readonly types: MessageTypes
  handle(type: string, handler: Handler<never>): Subscription
}

export function meshOf(parts: MeshParts): AttachedMesh {
  const { attachment, ask, askStream, post, handle } = parts
  return {
    async anycast(topic, type, payload, options = {}) {
      checkOptions('anycast', options, anycastRules)
      return await ask('', type, payload, { ...options, topic })
    },
    async *anycastStream(topic, type, payload, options = {}) {
      checkOptions('anycastStream', options, anycastRules)
      yield* askStream('', type, payload, { ...options, topic })
    },
    publish: async (topic, payload, type) =>
      (await post(topic, payload, { type, isMesh: true, ifUnheard: 'ignore' })).delivered,
    subscribe(topic, handler, options) {
      checkOptions('mesh.subscribe', options, subscribeRules)
      return subscribe(parts, topic, handler as never, { onGap: options?.onGap, isMesh: true })
    },
    serve(topic, type, handler) {
      const handling = handle(type, handler)
      const frame = { op: op.subscribe, type: topic, options: JSON.stringify({ serves: type }) }
      const member = attachment.keep(`the pool "${topic}"`, (link, signal) =>
        link.open(frame, { signal }),
      )
      const dispose = (): void => {
        member[Symbol.dispose]()
        handling[Symbol.dispose]()
      }
      const ready = Promise.all([handling.ready, member.ready]).then(
        () => {},
        (error: unknown) => {
          dispose()
          throw error
        },
      )
      return { ready, [Symbol.dispose]: dispose }
    },
  }
}
