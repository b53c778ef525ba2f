// Wakes a client that takes events into its session. Claude Code does so for servers that declare a
// channel; others ignore the declaration. One event announces all letters that have arrived, and
// names their senders but not their texts.

import type { McpServer } from '@modelcontextprotocol/server'
import { type Clock, describeError, type Logger, sleep } from '@myelin/base'
import type { Assistant } from '../../assistant.ts'

/** The experimental capability of Claude Code, and the notification that belongs to it. */
const channelCapability = 'claude/channel'
const channelMethod = 'notifications/claude/channel'
const waitMs = 10 * 60_000
const listener = 'push'
const retryMs = 2000

export interface LetterPushParts {
  assistant(): Promise<Assistant>
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** Call this before the server is connected. */
export function pushLetters(
  server: McpServer,
  { assistant, clock, logger, signal }: LetterPushParts,
): void {
  server.server.registerCapabilities({ experimental: { [channelCapability]: {} } })
  server.server.oninitialized = () => void announce()

  async function announce(): Promise<void> {
    while (!signal.aborted) {
      try {
        const joined = await assistant()
        const { letters, unread } = await joined.wait({ waitMs, listener, signal })
        if (letters.length === 0) {
          // The wait of an assistant that has left returns at once, and the loop would block the process.
          await sleep(clock, retryMs, signal)
          continue
        }
        const names = letters.map(({ from, otherOwner }) =>
          otherOwner === undefined ? from : `${from} (another owner)`,
        )
        const senders = [...new Set(names)].join(', ')
        const content = `${unread} unread from ${senders}. Call inbox when it suits you.`
        const params = { content, meta: { unread: String(unread) } }
        await server.server
          .notification({ method: channelMethod, params } as never)
          .catch(async (error: unknown) => {
            await joined.announceAgain(
              letters.map(({ cursor }) => cursor),
              listener,
            )
            throw error
          })
      } catch (error) {
        if (signal.aborted) return
        // The agent of the machine may be restarting.
        logger.log('debug', 'letters-not-announced', { reason: describeError(error) })
        await sleep(clock, retryMs, signal).catch(() => {})
      }
    }
  }
}
