// Hands the frames that arrive as mail to the groups. A frame that cannot be taken yet waits, and the later
// ones of its sender wait behind it: a message that is overtaken cannot be decrypted any more.

import { isMailboxAway, KeyedMutex, sleep } from '@myelin/base'
import { FabricError } from '@myelin/fabric'
import { type FeatureHost, type FeatureSlot, NodeError, registerBytes } from '@myelin/feature'
import { isLapse } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { frameKinds } from '../messages/frame.ts'
import type { GroupsLife, RunningGroups } from './agent-groups.ts'
import { groupFrameType } from './names.ts'

const againMs = 1000
/**
 * Each waiting frame occupies one of the 64 handlers of all groups, and a certificate may have ended for good. So more frames
 * than this wait for one only that long. The oldest are then judged as they are.
 */
const crowd = { framesMax: 32, waitMs: 60_000 }
/** The second byte of an invitation. The codec of frames is not loaded before the groups open. */
const invitationKind: (typeof frameKinds)['invitation'] = 1

export function handleFrames(
  { fabric, judge, clock, logger }: FeatureHost,
  slot: Pick<FeatureSlot<RunningGroups>, 'running' | 'open' | 'openIfUsed'>,
  life: GroupsLife,
): void {
  let waitingCount = 0
  /** Since when the frames of a sender wait for its certificate. */
  const lapsedMs = new Map<AgentId, number>()
  const awaitsCertificate = (from: AgentId): boolean => {
    const decision = judge.of(from)
    if (decision.isAdmitted || !isLapse(decision.reason)) {
      lapsedMs.delete(from)
      return false
    }
    const sinceMs = lapsedMs.get(from) ?? clock.monotonicMs()
    lapsedMs.set(from, sinceMs)
    return waitingCount <= crowd.framesMax || clock.monotonicMs() - sinceMs < crowd.waitMs
  }
  /** False while the file of the groups cannot be used, or the certificate of the sender has lapsed. */
  const take = async (from: AgentId, frame: Uint8Array): Promise<boolean> => {
    // What members still send to an agent that has left must not create its files again.
    const isInvitation = frame[1] === invitationKind
    if (life.isEnded && !isInvitation) return true
    try {
      const running = await (isInvitation ? slot.open() : slot.openIfUsed())
      if (running === undefined) return true
      if (awaitsCertificate(from)) return false
      const taken = await running.receive(from, frame)
      if (!taken.ok) logger.log('debug', 'group-frame-refused', { from, fault: taken.fault })
      return true
    } catch (error) {
      if (error instanceof NodeError && error.code === 'NODE_GROUPS') return false
      // In an app, groups and mail share one file.
      if (Object(error).code === 'EMBEDDED_HOME' && isMailboxAway(error)) return false
      throw error
    }
  }
  /** The frames of a sender that wait are handled one at a time. */
  const waiting = new KeyedMutex<AgentId>({ startsSynchronously: true })
  const handle = async (from: AgentId, frame: Uint8Array): Promise<void> => {
    // Attempts to open the groups can end in any order.
    const isFree = slot.running !== undefined && !waiting.isLocked(from)
    if (isFree && (await take(from, frame))) return
    const insist = async () => {
      while (!(await take(from, frame))) await sleep(clock, againMs, life.closing.signal)
    }
    const turn = waiting.run(from, insist)
    waitingCount += 1
    try {
      await turn
    } finally {
      waitingCount -= 1
      if (!waiting.isLocked(from)) lapsedMs.delete(from)
    }
  }
  const failed = (cause: unknown): never => {
    if (!life.closing.signal.aborted) throw cause
    // This is no failure of the handler: the frame comes again at the next start.
    throw new FabricError('FABRIC_CLOSED', 'the agent is closed', { kind: 'usage', cause })
  }
  registerBytes(fabric, groupFrameType)
  fabric.handle(groupFrameType, ({ from, payload }) =>
    handle(from, payload as Uint8Array).catch(failed),
  )
}
