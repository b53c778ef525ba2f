// The log of a replicated register, reached through the agent of a member.

import { MembersError } from '../errors.ts'
import { staleAttemptsMax } from '../limits.ts'
import type { LogUpdate, RegisterLog } from '../replica/register-log.ts'
import { callMembers } from './member-calls.ts'
import type { MemberLink } from './member-link.ts'

export function linkedLog(link: MemberLink): RegisterLog {
  return {
    read: async (after, isLocal) => {
      for (let attempt = 1; ; attempt += 1) {
        try {
          return await readPages(link, after, isLocal)
        } catch (error) {
          // After a snapshot, the blocks before it are deleted, maybe while they are being read.
          const isMissing = error instanceof MembersError && error.fault === 'register_damaged'
          if (!isMissing || attempt >= staleAttemptsMax) throw error
        }
      }
    },
    append: async (after, blocks, { isSnapshot = false, overwrites = false } = {}) => {
      let previous = isSnapshot ? undefined : after
      for (const [at, block] of blocks.entries()) {
        const params = { after, previous, block, overwrites, isLast: at === blocks.length - 1 }
        previous = (await callMembers(link, 'threshold-log-append', params)).name
        if (previous === undefined) break
      }
      return previous
    },
  }
}

async function readPages(
  link: MemberLink,
  after: string | undefined,
  isLocal: boolean,
): Promise<LogUpdate> {
  const first = await callMembers(link, 'threshold-log-read', { after, isLocal })
  const blocks = [...first.blocks]
  let page = first
  while (page.next !== undefined) {
    page = await callMembers(link, 'threshold-log-read', { after, isLocal, from: page.next })
    blocks.push(...page.blocks)
  }
  return {
    head: first.head,
    blocks: blocks.reverse(),
    isSnapshot: page.isSnapshot,
    keys: page.keys,
  }
}
