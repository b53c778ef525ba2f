// The floor of the row with large messages: only the system calls, copies and cipher calls on the way
// from Python through an agent to its peer. There are no frames, rights or flow control, and the
// peer uses the memory of one message for all. As a program, this file stands for the agent.

import { createCipheriv, createDecipheriv } from 'node:crypto'
import { once } from 'node:events'
import { readSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { release } from '../../../packages/session/src/records/release.ts'

const messageBytes = 1024 * 1024
const recordBytes = 64 * 1024
const tagBytes = 16
// These protect nothing, and only cost what real ones would.
const key = Buffer.alloc(32)
const nonce = Buffer.alloc(12)

/** Starts the program. It reads a socket at its standard input, and prints its port. */
export const floorCommand: readonly string[] = [
  process.execPath,
  '--conditions=@myelin/source',
  import.meta.filename,
]

/** The peer. It answers each message with a byte. */
export function openFloorPeer(port: number): Socket {
  const sealed = Buffer.alloc((messageBytes / recordBytes) * (recordBytes + tagBytes))
  const message = Buffer.alloc(messageBytes)
  let filled = 0
  const callback = (count: number) => {
    filled = (filled + count) % sealed.length
    if (filled > 0) return true
    for (let at = 0, to = 0; to < messageBytes; at += recordBytes + tagBytes, to += recordBytes) {
      const cipher = createDecipheriv('aes-256-gcm', key, nonce)
      const plain = cipher.update(sealed.subarray(at, at + recordBytes))
      cipher.setAuthTag(sealed.subarray(at + recordBytes, at + recordBytes + tagBytes)).final()
      message.set(plain, to)
      release(plain)
    }
    socket.write('.')
    return true
  }
  const onread = { buffer: () => sealed.subarray(filled), callback }
  const socket = connect({ host: '127.0.0.1', port, noDelay: true, onread })
  return socket
}

async function forward(): Promise<void> {
  const server = createServer({ noDelay: true }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  console.log((server.address() as AddressInfo).port)
  // A bench without contests ends before its peer has connected.
  const patience = setTimeout(() => process.exit(1), 10_000)
  const [peer] = (await once(server, 'connection')) as [Socket]
  clearTimeout(patience)
  const message = Buffer.alloc(messageBytes)
  for (let sent = 0; ; ) {
    // A turn begins with the number of its messages.
    const count = read(Buffer.alloc(4)).readUInt32BE()
    for (let i = 0; i < count; i += 1) await send(read(message), peer)
    for (sent += count; peer.bytesRead < sent; ) await once(peer, 'data')
    console.log('arrived')
  }
}

function read(target: Buffer): Buffer {
  for (let offset = 0; offset < target.length; ) {
    const count = readSync(0, target, { offset })
    if (count === 0) process.exit()
    offset += count
  }
  return target
}

async function send(message: Buffer, peer: Socket): Promise<void> {
  const records: Buffer[] = []
  peer.cork()
  for (let at = 0; at < messageBytes; at += recordBytes) {
    const cipher = createCipheriv('aes-256-gcm', key, nonce)
    const record = cipher.update(message.subarray(at, at + recordBytes))
    cipher.final()
    peer.write(record)
    peer.write(cipher.getAuthTag())
    records.push(record)
  }
  const written = new Promise((done) => peer.write('', done))
  peer.uncork()
  await written
  for (const record of records) release(record)
}

if (import.meta.main) await forward()
