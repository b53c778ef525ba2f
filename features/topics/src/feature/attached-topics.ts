// Retained topics in a program that is attached to a running agent.

import { requireTopicPattern } from '@myelin/fabric'
import type { ProgramDoor } from '@myelin/feature'
import { DoorClient } from '@myelin/feature/attached'
import { checkOptions, topicError } from '../errors.ts'
import {
  forgetRules,
  inboxRules,
  type RetainedTopics,
  retainRules,
  type TakenPublication,
} from './members.ts'
import { readFlag } from './names.ts'
import type { TopicMethods } from './protocol.ts'

export function attachedTopics(door: ProgramDoor<TopicMethods>): RetainedTopics {
  const client = new DoorClient(door, { refusal: (message) => topicError('TOPIC_INPUT', message) })
  return {
    retain: async (topic, options = {}) => {
      checkOptions('topics.retain', options, retainRules)
      await client.call('topic-retain', { topic, ...options })
    },
    retained: () => client.call('topic-list', {}) as ReturnType<RetainedTopics['retained']>,
    forget: async (topic, options = {}) => {
      checkOptions('topics.forget', options, forgetRules)
      await client.call('topic-forget', { topic, ...options })
    },
    inbox: async <Payload>(subject: string, options = {}) => {
      checkOptions('topics.inbox', options, inboxRules)
      requireTopicPattern(subject)
      return await client.send(async () => {
        const reading = { flag: readFlag, subject, options, isTyped: true }
        const { reader, ready } = door.read<TakenPublication<Payload>>(reading)
        await ready
        return reader
      })
    },
  }
}
