// Values of jobs, certificates and revocation lists in NATS, in chunks that fit its messages.

import { concatBytes } from '@myelin/base'
import { valueBytesMax } from '../limits.ts'
import { chunkBytesMax, chunkBytesMin, chunksMax } from './limits.ts'
import type { NatsStreams } from './nats-streams.ts'

const chunksHeader = 'Myelin-Chunks'
const untilHeader = 'Myelin-Until'
/** The oldest chunks of documents that are looked at for each new one. */
const prunedMax = 8
/** NATS answers in base 64. */
const chunkAnswerBytesMax = Math.ceil((chunkBytesMax * 4) / 3)

export class NatsValues {
  readonly #streams: NatsStreams
  readonly #nowMs: () => number

  constructor(streams: NatsStreams, nowMs: () => number) {
    this.#streams = streams
    this.#nowMs = nowMs
  }

  async put(
    place: string,
    value: Uint8Array,
    more: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const chunkBytes = Math.min(
      chunkBytesMax,
      Math.max(chunkBytesMin, this.#streams.link.payloadBytesMax >> 1),
    )
    const count = Math.ceil(value.length / chunkBytes)
    const headers = { ...more, [chunksHeader]: `${count}` }
    for (let at = 0; at < count; at += 1) {
      const body = value.subarray(at * chunkBytes, (at + 1) * chunkBytes)
      await this.#streams.put({ subject: `value.${place}.${at}`, body, headers })
    }
  }

  async get(place: string): Promise<Uint8Array | undefined> {
    const chunks: Uint8Array[] = []
    for (
      let [count, bytes] = [1, 0];
      chunks.length < Math.min(count, chunksMax) && bytes < 2 * valueBytesMax;
    ) {
      const subject = `value.${place}.${chunks.length}`
      const message = await this.#streams.link.downloads.run(chunkAnswerBytesMax, () =>
        this.#streams.last('VALUES', subject),
      )
      if (message === undefined) return undefined
      count = Number(message.header(chunksHeader))
      bytes += message.body.length
      chunks.push(message.body)
    }
    return concatBytes(...chunks)
  }

  /** It also deletes a few documents whose time is over. */
  async putDocument(name: string, sealed: Uint8Array, untilMs: number): Promise<void> {
    await this.put(`document.${name}`, sealed, { [untilHeader]: `${untilMs}` })
    for (let [count, seq] = [0, 1]; count < prunedMax; count += 1) {
      const chunk = await this.#streams.next('VALUES', 'value.document.>', seq)
      if (chunk === undefined) return
      if (Number(chunk.header(untilHeader)) < this.#nowMs())
        await this.#streams.delete('VALUES', chunk.revision)
      seq = chunk.revision + 1
    }
  }
}
