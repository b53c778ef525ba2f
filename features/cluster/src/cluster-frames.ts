// Carries the messages of replicas over sessions. Large ones, such as snapshots, travel in a stream.
// Messages that get lost are sent again by the protocol itself. frame-lanes.ts decides on their order.

import { ByteReader, ByteWriter, emptyBytes, type Logger, mib } from '@myelin/base'
import { snapshotBytesMax } from '@myelin/consensus'
import type { Agent } from '@myelin/fabric'
import { registerBytes } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { clusterFrameType } from './message-types.ts'

export interface FrameReceiver {
  /** Whether a peer may send large frames, which have to be held in memory until they are whole. */
  isMember(from: AgentId): boolean
  /** Returns why a frame was refused, or undefined. */
  take(from: AgentId, message: Uint8Array, snapshot: Uint8Array | undefined): string | undefined
}

export interface Delivery {
  readonly snapshot?: Uint8Array | undefined
  readonly priority?: 'high' | 'critical'
}

interface Droppable {
  stop(): void
  reset(): void
}

export interface ClusterFramesParts {
  readonly agent: Pick<Agent, 'id' | 'send' | 'stream' | 'handle' | 'handleStream' | 'types'>
  readonly logger: Logger
}

/** Batches of a cluster that tolerates lies have up to 1 MiB of commands, and their signatures. */
const messageBytesMax = 2 * mib
/**
 * A stream has one large message, or a small one with a snapshot. That of Raft can exceed its limit by
 * what was in progress, or because an earlier version has filled the cluster.
 */
const streamBytesMax = 2 * snapshotBytesMax

export class ClusterFrames {
  readonly #parts: ClusterFramesParts

  constructor(parts: ClusterFramesParts) {
    this.#parts = parts
    registerBytes(parts.agent, clusterFrameType)
  }

  /** Hands each frame to the receiver. The session has proved who sent it. */
  listen(receiver: FrameReceiver): Disposable {
    const { agent, logger } = this.#parts
    const note = (from: AgentId, fault: string | undefined) => {
      if (fault !== undefined) logger.log('debug', 'cluster-frame-refused', { from, fault })
    }
    const messages = agent.handle<Uint8Array>(clusterFrameType, ({ from, payload }) =>
      note(from, receiver.take(from, payload, undefined)),
    )
    /** The stream of each member. A member sends one at a time, so a new one replaces it. */
    const arriving = new Map<AgentId, Droppable>()
    const snapshots = agent.handleStream(clusterFrameType, async (stream, from) => {
      if (!receiver.isMember(from)) {
        note(from, 'sender_no_member')
        return drop(stream)
      }
      drop(arriving.get(from))
      arriving.set(from, stream)
      const chunks: Uint8Array[] = []
      let bytes = 0
      try {
        for await (const chunk of stream) {
          bytes += chunk.length
          if (bytes > streamBytesMax) return drop(stream)
          chunks.push(chunk)
        }
        // A stream that a newer one has replaced was stopped, and is not whole.
        if (arriving.get(from) !== stream) return
      } finally {
        if (arriving.get(from) === stream) arriving.delete(from)
      }
      const reader = new ByteReader(joined(chunks, bytes))
      const message = reader.bytes32(snapshotBytesMax)
      const fault = reader.isValid ? receiver.take(from, message, reader.rest()) : 'frame_malformed'
      note(from, fault)
      return fault === undefined ? stream.finish() : drop(stream)
    })
    return {
      [Symbol.dispose]: () => {
        messages[Symbol.dispose]()
        snapshots[Symbol.dispose]()
      },
    }
  }

  send(to: string, message: Uint8Array, snapshot?: Uint8Array): void {
    this.deliver(to, message, { snapshot }).catch(() => {})
  }

  /** Resolves when a frame that follows cannot pass this one. A peer takes one stream at a time. */
  async deliver(to: string, message: Uint8Array, delivery: Delivery): Promise<void> {
    const { agent } = this.#parts
    const { snapshot, priority = 'high' } = delivery
    if (snapshot === undefined && message.length <= messageBytesMax)
      return void (await agent.send(to, clusterFrameType, message, { priority }))
    const stream = await agent.stream(to, clusterFrameType)
    stream.write(new ByteWriter(4 + message.length).bytes32(message).finish())
    if (!stream.write(snapshot ?? emptyBytes)) await stream.drained()
    stream.finish()
    await stream.closed()
  }
}

/** Ends both directions, or the sender would wait for the stream for good, and send no other. */
function drop(stream: Droppable | undefined): void {
  stream?.stop()
  stream?.reset()
}

/** There can be more chunks than a call can have arguments. */
function joined(chunks: readonly Uint8Array[], bytes: number): Uint8Array {
  const writer = new ByteWriter(bytes)
  for (const chunk of chunks) writer.put(chunk)
  return writer.finish()
}
