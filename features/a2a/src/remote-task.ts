// Sends one message to an agent elsewhere, and follows its task until that ends or asks something
// (A2A 1.0 §3.1, §3.2.2). Only a task whose id is known can be cancelled, so a new one is never
// begun with a blocking call: it is streamed if the card allows that, and polled otherwise.

import {
  Artifact,
  type Message,
  Part,
  SendMessageRequest,
  type StreamResponse,
  Task,
} from '@a2a-js/sdk'
import type { Client } from '@a2a-js/sdk/client'
import { type Clock, MyelinError, sleep, utf8Length, withDeadline } from '@myelin/base'
import { answerBytesMax, remoteCancelMs, remoteLookMs, remoteTaskMs } from './limits.ts'
import { remoteError } from './remote-bodies.ts'
import { isInterrupted, isTerminal } from './tasks/task-events.ts'

export interface RemoteTaskParts {
  readonly client: Client
  readonly clock: Clock
  /** Whether the card of the agent offers streams. */
  readonly isStreaming: boolean
}

/** The work on one message. */
export class RemoteTask {
  readonly #parts: RemoteTaskParts
  readonly #message: Message
  readonly #stop = new AbortController()
  readonly #limits = { signal: this.#stop.signal }
  readonly #id = Promise.withResolvers<string>()

  constructor(parts: RemoteTaskParts, message: Message) {
    this.#parts = parts
    this.#message = message
    if (message.taskId !== '') this.#id.resolve(message.taskId)
  }

  /** Rejects at once when the signal aborts. The task is then cancelled in the background. */
  async run(signal: AbortSignal | undefined): Promise<Message | Task> {
    signal?.throwIfAborted()
    const following = this.#follow().finally(() => this.#id.resolve(''))
    const { clock } = this.#parts
    try {
      const limit = { clock, timeoutMs: remoteTaskMs, signal, what: 'the task' }
      return await withDeadline(following, limit)
    } catch (error) {
      const isLate =
        !signal?.aborted && error instanceof MyelinError && error.code === 'BASE_DEADLINE'
      // A question stays open if its answer has failed, so that the caller can send that again.
      if (signal?.aborted || isLate || this.#message.taskId === '') this.#cancel().catch(() => {})
      throw isLate ? remoteError('its task does not end') : error
    }
  }

  async #follow(): Promise<Message | Task> {
    const { client, isStreaming } = this.#parts
    // The id of a continued task is known. Unless the call blocks, it may show the old question.
    const isNew = this.#message.taskId === ''
    const configuration = { returnImmediately: isNew && !isStreaming }
    const request = { ...SendMessageRequest.fromJSON({ configuration }), message: this.#message }
    const answer =
      isNew && isStreaming
        ? await this.#read(client.sendMessageStream(request, this.#limits))
        : await client.sendMessage(request, this.#limits)
    return 'messageId' in answer ? answer : await this.#poll(answer)
  }

  /** If the stream ends early or disconnects, this returns the unfinished task. */
  async #read(events: AsyncIterable<StreamResponse>): Promise<Message | Task> {
    let task: Task | undefined
    const artifacts = new StreamedArtifacts()
    try {
      for await (const { payload } of events) {
        if (payload === undefined) continue
        if (payload.$case === 'message') return payload.value
        const id = payload.$case === 'task' ? payload.value.id : payload.value.taskId
        task ??= Task.fromJSON({ id, contextId: payload.value.contextId })
        this.#id.resolve(task.id)
        if (payload.$case === 'artifactUpdate') {
          artifacts.add(payload.value.artifact, payload.value.append)
          continue
        }
        if (payload.$case === 'task') for (const one of payload.value.artifacts) artifacts.add(one)
        task.status = payload.value.status
        if (isOver(task)) return { ...task, artifacts: artifacts.all }
      }
    } catch (error) {
      if (task === undefined) throw error
    }
    if (task === undefined) throw remoteError('its stream has ended without a task')
    return task
  }

  async #poll(begun: Task): Promise<Task> {
    const { client, clock } = this.#parts
    this.#id.resolve(begun.id)
    let task = begun
    for (let pauseMs = remoteLookMs.first; !isOver(task); ) {
      await sleep(clock, pauseMs, this.#stop.signal)
      pauseMs = Math.min(Math.ceil(1.25 * pauseMs), remoteLookMs.max)
      task = await client.getTask({ tenant: '', id: begun.id }, this.#limits)
      if (task.id !== begun.id) throw remoteError('it has answered with another task')
    }
    return task
  }

  /** The call that began the task stays open until it has named the task. */
  async #cancel(): Promise<void> {
    const { client, clock } = this.#parts
    const limit = { clock, timeoutMs: remoteCancelMs, what: 'the cancellation' }
    try {
      const id = await withDeadline(this.#id.promise, limit)
      const request = { tenant: '', id, metadata: undefined }
      if (id !== '') await withDeadline(client.cancelTask(request, this.#limits), limit)
    } finally {
      this.#stop.abort()
    }
  }
}

function isOver({ status }: Task): boolean {
  return isTerminal(status?.state) || isInterrupted(status?.state)
}

/** Appends in place, because a stream can have a chunk for each token. */
class StreamedArtifacts {
  readonly #byId = new Map<string, { artifact: Artifact; bytes: number }>()
  #bytes = 0

  get all(): Artifact[] {
    return [...this.#byId.values()].map(({ artifact }) => artifact)
  }

  add(artifact: Artifact | undefined, isMore = false): void {
    if (artifact === undefined) return
    const before = this.#byId.get(artifact.artifactId)
    const isAppended = isMore && before !== undefined
    const counted = isAppended ? artifact.parts.map(Part.toJSON) : Artifact.toJSON(artifact)
    const bytes = utf8Length(JSON.stringify(counted))
    if (isAppended) {
      for (const part of artifact.parts) before.artifact.parts.push(part)
      before.bytes += bytes
    } else {
      this.#bytes -= before?.bytes ?? 0
      this.#byId.set(artifact.artifactId, { artifact, bytes })
    }
    this.#bytes += bytes
    if (this.#bytes > answerBytesMax) throw remoteError('its answer is too long')
  }
}
