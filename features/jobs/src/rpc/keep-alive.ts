// The heartbeat of a worker's stream, which renews all its leases at once.

import type { Clock, Timer } from '@myelin/base'
import { progressBytesPerSecondMin } from '@myelin/base/progress'
import { jobError } from '../errors.ts'
import { beat } from './calls.ts'
import type { RpcStream } from './rpc-stream.ts'

const beatsPerLease = 4

export interface AliveHooks {
  /** Called with each beat of this side. */
  beats?(): void
  /** Called before the stream ends for silence. */
  silent?(): void
  /** All bytes that have come from the peer. Its beats may wait behind urgent messages. */
  receivedBytes?(): number
}

/** Ends the stream if its peer is silent for a whole lease. `wasFrozen` tells whether this process has just been. */
export function keepAlive(
  rpc: RpcStream,
  clock: Clock,
  leaseMs: number,
  hooks: AliveHooks = {},
): { wasFrozen(): boolean } {
  let timer: Timer
  // The monotonic clock stands still while a machine sleeps.
  let [tickMs, thawedMs] = [clock.wallMs(), Number.NEGATIVE_INFINITY]
  const isLate = () => clock.wallMs() - tickMs >= leaseMs
  const isSilent = () => clock.monotonicMs() - rpc.heardMs >= leaseMs
  const sample = () => ({ bytes: hooks.receivedBytes?.() ?? 0, atMs: clock.monotonicMs() })
  let last = sample()
  const hearTransfer = (): void => {
    const [before, now] = [last, sample()]
    const seconds = Math.max(1, (now.atMs - before.atMs) / 1000)
    if (now.bytes - before.bytes >= seconds * progressBytesPerSecondMin)
      rpc.heardMs = Math.max(rpc.heardMs, before.atMs)
    last = now
  }
  // After a pause of this process, what has arrived meanwhile is read before the verdict.
  const tick = (isSecondLook: boolean) => {
    if (isLate()) thawedMs = clock.monotonicMs()
    tickMs = clock.wallMs()
    hearTransfer()
    if (isSilent() && isSecondLook) {
      hooks.silent?.()
      return rpc.close(jobError('JOB_UNREACHABLE', `the peer was silent for ${leaseMs} ms`), {
        isAbrupt: true,
      })
    }
    hooks.beats?.()
    rpc.tell(beat, undefined)
    const isDoubtful = isSilent()
    timer = clock.setTimer(isDoubtful ? 20 : leaseMs / beatsPerLease, () => tick(isDoubtful))
  }
  timer = clock.setTimer(leaseMs / beatsPerLease, () => tick(false))
  void rpc.ended.then(() => timer.cancel())
  return { wasFrozen: () => isLate() || clock.monotonicMs() - thawedMs < 2 * leaseMs }
}
