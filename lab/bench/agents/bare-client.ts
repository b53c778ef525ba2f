// The floor for messages and topics: only the copies, cipher calls and system calls that they need
// over TCP. It has no rights, limits, priorities or promises. Like an agent, it encrypts for each
// receiver with a key of its own, and decrypts into new memory, because a handler may keep a payload.
//
//   record     length(u32) ‖ ciphertext ‖ tag
//   plaintext  messages, each length(u32) ‖ payload; or one large payload

import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { emptyBytes, kib, mib } from '@myelin/base'
import { noteReceived } from '@myelin/base/system'
import { aes256Gcm } from '@myelin/crypto'
import type { Client, Operation } from './client.ts'

const lengthBytes = 4
const batchBytes = 64 * kib

export const client: Client = {
  async openSender({ host, traffic }) {
    const outputs: Promise<Output>[] = []
    const invitations: string[] = []
    for (let i = 0; i < (traffic.receivers ?? 1); i += 1) {
      const server = createServer({ noDelay: true }).listen(0, host)
      await once(server, 'listening')
      const key = randomBytes(32)
      outputs.push(once(server, 'connection').then(([socket]) => new Output(socket, key)))
      invitations.push(`${(server.address() as AddressInfo).port} ${key.toString('hex')}`)
    }
    return { invitations, ready: async () => operationOf(await Promise.all(outputs)) }
  },

  async openReceiver({ host, traffic }, invitation, take) {
    const [port, hex = ''] = invitation.split(' ')
    const key = Buffer.from(hex, 'hex')
    const nextNonce = nonces()
    const memory = Buffer.alloc(4 * mib)
    let [start, end] = [0, 0]
    const callback = (bytes: number) => {
      end += bytes
      while (start + lengthBytes <= end) {
        const next = start + lengthBytes + memory.readUInt32BE(start)
        if (next > end) break
        const sealed = memory.subarray(start + lengthBytes, next)
        const record = aes256Gcm.open(key, nextNonce(), sealed, emptyBytes) as Uint8Array
        if (Number(traffic.size) >= batchBytes) take(record)
        else takeEach(record, take)
        noteReceived(record.length)
        start = next
      }
      if (start > 0) [start, end] = [0, memory.copy(memory, 0, start, end)]
      return true
    }
    const buffer = () => memory.subarray(end, end + 256 * kib)
    await once(connect({ host, port: Number(port), onread: { buffer, callback } }), 'connect')
    return ''
  },
}

function takeEach(record: Uint8Array, take: (payload: Uint8Array) => void): void {
  const { buffer, byteOffset } = record
  const view = new DataView(buffer, byteOffset)
  for (let at = 0; at < record.length; ) {
    const length = view.getUint32(at)
    take(new Uint8Array(buffer, byteOffset + at + lengthBytes, length))
    at += lengthBytes + length
  }
}

function operationOf(outputs: readonly Output[]): Operation {
  const batch = Buffer.alloc(batchBytes)
  let filled = 0
  let isFlushDue = false
  const write = (plaintext: Uint8Array) => {
    const waits = outputs.map((output) => output.write(plaintext)).filter(Boolean)
    return waits.length === 0 ? undefined : Promise.all(waits)
  }
  const flush = () => {
    const plaintext = batch.subarray(0, filled)
    filled = 0
    return write(plaintext)
  }
  const endTurn = () => {
    isFlushDue = false
    void flush()
  }
  return (given) => {
    const payload = given as Uint8Array
    if (payload.length >= batchBytes) return write(payload)
    const waiting = filled + lengthBytes + payload.length > batchBytes ? flush() : undefined
    batch.set(payload, batch.writeUInt32BE(payload.length, filled))
    filled += lengthBytes + payload.length
    if (!isFlushDue) setImmediate(endTurn)
    isFlushDue = true
    return waiting
  }
}

class Output {
  readonly #socket: Socket
  readonly #key: Uint8Array
  readonly #nextNonce = nonces()
  readonly #memory = Buffer.alloc(2 * mib)

  constructor(socket: Socket, key: Uint8Array) {
    this.#socket = socket.on('error', () => {})
    this.#key = key
  }

  /** Returns a promise if the system has not taken the whole record. */
  write(plaintext: Uint8Array): Promise<unknown> | undefined {
    const socket = this.#socket
    const bytes = lengthBytes + plaintext.length + aes256Gcm.tagBytes
    const isFree = socket.writableLength === 0
    const record = isFree ? this.#memory.subarray(0, bytes) : Buffer.allocUnsafe(bytes)
    record.writeUInt32BE(bytes - lengthBytes)
    aes256Gcm.sealInto(this.#key, this.#nextNonce(), plaintext, emptyBytes, record, lengthBytes)
    socket.write(record)
    if (socket.writableLength === 0) return undefined
    return new Promise((resolve) => socket.write(emptyBytes, resolve))
  }
}

function nonces(): () => Uint8Array {
  const nonce = Buffer.alloc(12)
  let count = 0
  return () => {
    count += 1
    nonce.writeUInt32BE(count)
    return nonce
  }
}
