// Push notifications (A2A 1.0 §3.1.7 to §3.1.10 and §4.3.3): the events of a task are posted to the
// webhooks that its client has named, in order. How far each webhook is, is stored, so a restart
// loses none.

import { randomUUID } from 'node:crypto'
import { StreamResponse, type TaskPushNotificationConfig } from '@a2a-js/sdk'
import { A2AError, TaskNotFoundError } from '@a2a-js/sdk/errors'
import { backoffMs, describeError, type Logger, sleep } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { hookAttemptsMax, hookRetryMs, hooksMax } from '../limits.ts'
import type { TaskBook } from '../tasks/task-book.ts'
import type { StoredHook } from '../tasks/task-database.ts'
import { type HookRules, hookTarget } from './webhook-address.ts'
import type { PostHook } from './webhook-post.ts'

export interface PushHookParts {
  readonly book: TaskBook
  readonly logger: Logger
  readonly rules: HookRules
  readonly post: PostHook
}

export class PushHooks implements Disposable {
  readonly #parts: PushHookParts
  readonly #open = new DisposableStack()
  readonly #closing = new AbortController()
  /** Webhooks that are being served, and whether there is more for them. */
  readonly #serving = new Map<string, { hasMore: boolean }>()

  constructor(parts: PushHookParts) {
    this.#parts = parts
    const { book } = parts
    this.#open.use(book.watch((task) => this.#notify(task.id)))
    for (const task of book.database.tasksWithHooks()) this.#notify(task)
  }

  /** Throws an error of A2A for an address that nothing may be sent to. */
  async check({ url }: Pick<TaskPushNotificationConfig, 'url'>): Promise<void> {
    await hookTarget(url, this.#parts.rules)
  }

  /** Stores a webhook that has been checked. It hears of the events after `sent`. */
  add(given: TaskPushNotificationConfig, sent: number): TaskPushNotificationConfig {
    const { database } = this.#parts.book
    const config = { ...given, id: given.id || randomUUID() }
    const others = database.hooks(config.taskId).filter((hook) => hook.config.id !== config.id)
    if (others.length >= hooksMax)
      throw new A2AError(`a task can have ${hooksMax} webhooks; delete one first`)
    database.putHook({ config, sent })
    return config
  }

  get(task: string, id: string): TaskPushNotificationConfig {
    const found = this.list(task).find((config) => config.id === id)
    if (found !== undefined) return found
    const shown = JSON.stringify(id.slice(0, 80))
    throw new TaskNotFoundError(`the task has no push notification configuration ${shown}`)
  }

  list(task: string): TaskPushNotificationConfig[] {
    return this.#parts.book.database.hooks(task).map(({ config }) => config)
  }

  delete(task: string, id: string): void {
    this.#parts.book.database.deleteHook(task, id)
  }

  [Symbol.dispose](): void {
    this.#open.dispose()
    this.#closing.abort(new Error('the server ends'))
  }

  #notify(task: string): void {
    for (const { config } of this.#parts.book.database.hooks(task)) {
      const key = `${task}/${config.id}`
      const serving = this.#serving.get(key)
      if (serving !== undefined) serving.hasMore = true
      else void this.#serve(key, task, config.id)
    }
  }

  async #serve(key: string, task: string, id: string): Promise<void> {
    const { book, logger } = this.#parts
    const state = { hasMore: true }
    this.#serving.set(key, state)
    try {
      while (state.hasMore && !this.#closing.signal.aborted) {
        const hook = book.database.hooks(task).find(({ config }) => config.id === id)
        const next = hook && book.database.events(task, hook.sent, 1)[0]
        state.hasMore = next !== undefined
        if (hook === undefined || next === undefined) continue
        if (next.event.$case !== 'message')
          await this.#deliver(hook, JSON.stringify(StreamResponse.toJSON({ payload: next.event })))
        if (!this.#closing.signal.aborted) book.database.hookSent(task, id, next.number)
      }
    } catch (error) {
      logger.log('warn', 'a2a-webhook-failed', { task, error: describeError(error) })
    } finally {
      this.#serving.delete(key)
    }
  }

  /** Offers an event a few times. A webhook that does not take it misses it. */
  async #deliver({ config }: StoredHook, body: string): Promise<void> {
    const { rules, post, logger, book } = this.#parts
    for (let attempt = 1; attempt <= hookAttemptsMax; attempt += 1) {
      try {
        // Where a name leads can change, so each delivery looks again.
        const target = await hookTarget(config.url, rules)
        return await post(target, { headers: headersOf(config), body }, this.#closing.signal)
      } catch (error) {
        if (this.#closing.signal.aborted) return
        const { host } = new URL(config.url)
        const fields = { task: config.taskId, host, attempt, error: describeError(error) }
        logger.log('warn', 'a2a-webhook-refused', fields)
        if (attempt === hookAttemptsMax) return
        const waitMs = backoffMs(attempt, systemRandom, { firstMs: hookRetryMs, jitter: 0.25 })
        await sleep(book.clock, waitMs, this.#closing.signal).catch(() => {})
      }
    }
  }
}

function headersOf({ token, authentication }: TaskPushNotificationConfig): Record<string, string> {
  const { scheme = '', credentials = '' } = authentication ?? {}
  return {
    'content-type': 'application/a2a+json',
    ...(scheme !== '' && { authorization: `${scheme} ${credentials}`.trim() }),
    ...(token !== '' && { 'x-a2a-notification-token': token }),
  }
}
