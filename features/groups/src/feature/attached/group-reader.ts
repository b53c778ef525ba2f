// The loop over the messages of a group in an attached program. The agent deletes a message when the
// program asks for the next one or leaves the loop, and keeps it if the program exits before that.

import type { GroupMessage } from '../../messages/inbox.ts'
import type { GroupClient } from './group-client.ts'
import type { GroupMirror } from './group-mirror.ts'

export class GroupReader {
  readonly #client: GroupClient
  readonly #mirror: GroupMirror
  #interruption = new AbortController()
  /** The sender and id of the last message, which comes again if the agent ends before deleting it. */
  #last: string | undefined

  constructor(client: GroupClient, mirror: GroupMirror) {
    this.#client = client
    this.#mirror = mirror
  }

  /** It goes on after a restart of the agent. */
  async *read(signal: AbortSignal | undefined): AsyncGenerator<GroupMessage, void, void> {
    const ends = [this.#interruption.signal, this.#mirror.closeSignal, ...(signal ? [signal] : [])]
    const stop = AbortSignal.any([...ends, this.#client.door.closeSignal])
    const channel = new AbortController()
    // While the program has a message, the channel has to stay open for its confirmation.
    let hasMessage = false
    const close = () => hasMessage || channel.abort()
    if (stop.aborted) return
    stop.addEventListener('abort', close)
    const group = this.#mirror.id
    const deliveries = this.#client.resume(channel.signal, (open) =>
      this.#client.follow('door/group-messages', { group }, open),
    )
    try {
      for await (const { epoch, ...message } of deliveries) {
        if (epoch !== this.#mirror.state.epoch) await this.#mirror.refresh().catch(() => {})
        if (stop.aborted) return
        const name = `${message.from} ${message.id}`
        let isLast = true
        hasMessage = true
        try {
          if (name !== this.#last) yield message
          isLast = stop.aborted
        } finally {
          this.#last = name
          // If the connection has ended, so has the channel, and the next one repeats the message.
          await this.#client.call('door/group-confirm', { group, isLast }).catch(() => {})
          hasMessage = false
        }
        if (stop.aborted) return
      }
    } catch (error) {
      // As in an own agent, the loop ends with a group that is forgotten.
      if (Object(error).code !== 'GROUP_UNKNOWN') throw error
    } finally {
      stop.removeEventListener('abort', close)
      channel.abort()
    }
  }

  interrupt(): void {
    this.#interruption.abort()
    this.#interruption = new AbortController()
  }
}
