// What the parts of a membership use to act by themselves.

import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { GroupFrame } from '../messages/frame.ts'
import type { Changes, GroupRecords } from '../storage/group-records.ts'
import type { Gaps } from './gaps.ts'

/** Without an epoch, the frame belongs to the present one. */
export type OwnFrame = Pick<GroupFrame, 'kind' | 'body'> & { readonly epoch?: string }

export interface MemberWork {
  readonly self: AgentId
  readonly clock: Clock
  readonly records: GroupRecords
  readonly gaps: Gaps
  /** Prepares a frame, which is sent when `changes` are in the store. */
  post(to: readonly AgentId[], frame: OwnFrame, changes: Changes): void
  /** Runs a task later and stores its changes, unless one of that name is planned already. */
  plan(name: string, delayMs: number, task: (changes: Changes) => void | Promise<void>): void
}
