// Keeps the process of one stage running. Loading a model can take minutes, so nothing waits for it
// but the command that has asked for the stage.

import { addAbortListener } from 'node:events'
import { backoffBoundMs, type Clock, describeError, sleep } from '@myelin/base'
import { ProcessGroups } from '@myelin/command/processes'
import { ShareError } from '../errors.ts'
import { serverGraceMs, storedBackoff } from '../limits.ts'
import { ownerKey } from './chat-keys.ts'
import { type Served, type StageLaunch, startStage } from './stage-process.ts'
import type { Used } from './token-usage.ts'

export type StageEvent =
  | ({ readonly event: 'serving' } & Served)
  | { readonly event: 'log' | 'failed'; readonly text: string }

interface RunListener {
  tell(event: StageEvent): void
  used(used: Used): void
}

export class StageRun {
  /** A stage that has failed is `waiting` until it serves again. */
  state: 'starting' | 'running' | 'waiting' = 'starting'
  problem: string | undefined
  /** Why its model is not whole, while it runs. */
  warning = ''
  /** What it has reported last. */
  served: Served = {}
  readonly #first = Promise.withResolvers<void>()
  readonly #stopped = new AbortController()
  readonly #ended: Promise<void>

  constructor(launch: StageLaunch, clock: Clock, listener: RunListener) {
    this.#first.promise.catch(() => {})
    this.#ended = this.#keepRunning(launch, clock, listener)
  }

  /** Settles with the outcome of the first attempt. */
  get started(): Promise<void> {
    return this.#first.promise
  }

  /** Resolves when the process has ended. */
  stop(): Promise<void> {
    this.#first.reject(stoppedEarly())
    this.#stopped.abort()
    return this.#ended
  }

  async #keepRunning(
    launch: StageLaunch,
    clock: Clock,
    { tell, used }: RunListener,
  ): Promise<void> {
    const { signal } = this.#stopped
    using groups = new ProcessGroups(serverGraceMs)
    for (let failures = 1; !signal.aborted; failures += 1) {
      let servingMs = Number.POSITIVE_INFINITY
      const serving = (served: Served) => {
        servingMs = Math.min(servingMs, clock.monotonicMs())
        this.served = served
        this.state = 'running'
        this.problem = undefined
        this.#first.resolve()
        tell({ event: 'serving', ...served })
      }
      const log = (text: string) => tell({ event: 'log', text })
      const warn = (text: string) => {
        this.warning = text
      }
      warn('')
      const attempt = async () => {
        if (launch.chat) await ownerKey(launch.folder)
        signal.throwIfAborted()
        const { ended, end } = startStage(groups, launch, { serving, used, warn, log })
        using _ = addAbortListener(signal, () => void end())
        return await ended
      }
      const error = await attempt().catch((thrown: unknown) => thrown)
      if (signal.aborted) return
      this.state = 'waiting'
      this.problem = error instanceof ShareError ? error.message : describeError(error)
      this.#first.reject(error)
      tell({ event: 'failed', text: this.problem })
      if (clock.monotonicMs() - servingMs > storedBackoff.maxMs) failures = 1
      await sleep(clock, backoffBoundMs(failures, storedBackoff), signal).catch(() => {})
    }
  }
}

export function stoppedEarly(): ShareError {
  return new ShareError('SHARE_FAILED', 'the stage was stopped or changed while it started')
}
