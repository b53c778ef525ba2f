// The control methods of retained topics.

import type { CallBasics } from '@myelin/feature'
import { controlOf, memberCalls } from '@myelin/feature/methods'
import { topicMethods } from './protocol.ts'

type Call = CallBasics & { readonly slot: { open(): Promise<object> } }

export const topicControl = controlOf<typeof topicMethods, Call>(
  topicMethods,
  memberCalls(topicMethods, async ({ slot }: Call, options) => [await slot.open(), options]),
)
