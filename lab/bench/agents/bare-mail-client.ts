// The floor of mail: only the work that a signed receipt for a stored mail needs, one step after the
// other. The sender syncs and encrypts. The recipient decrypts, syncs and signs the digests, and the
// sender checks that signature. The mails of one turn of the event loop share all of it. There is no
// database, no handshake and no recovery, and the event loop waits for the disk.

import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  generateKeyPairSync,
  hash,
  type KeyObject,
  randomBytes,
  sign,
  verify,
} from 'node:crypto'
import { once } from 'node:events'
import { fdatasyncSync, mkdirSync, openSync, writeSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import type { Client, Operation } from './client.ts'

type Append = (bytes: Uint8Array) => void

interface Batch extends PromiseWithResolvers<void> {
  readonly payloads: Uint8Array[]
}

const pageBytes = 4096
const logBytes = 1024 * pageBytes
const lengthBytes = 4
const tagBytes = 16

export const client: Client = {
  async openSender({ host, folder }) {
    const key = randomBytes(32)
    const server = createServer({ noDelay: true }).listen(0, host)
    await once(server, 'listening')
    const accepted = once(server, 'connection')
    const { port } = server.address() as AddressInfo
    return {
      invitations: [`${host} ${port} ${key.toString('hex')}`],
      async ready([signer = '']) {
        const [socket] = (await accepted) as [Socket]
        return operationOf(new Records(socket, key, 0), openLog(folder), createPublicKey(signer))
      },
    }
  },

  async openReceiver({ folder, traffic }, invitation, take) {
    const [host, port, key] = invitation.split(' ') as [string, string, string]
    const { publicKey, privateKey } = generateKeyPairSync('ed25519')
    const append = openLog(folder)
    const size = Number(traffic.size)
    const socket = connect({ host, port: Number(port), noDelay: true })
    const records = new Records(socket, Buffer.from(key, 'hex'), 1)
    records.listen((body) => {
      append(body)
      const payloads: Uint8Array[] = []
      for (let at = 0; at < body.length; at += size) payloads.push(body.subarray(at, at + size))
      records.send(sign(null, digestsOf(payloads), privateKey))
      for (const payload of payloads) take(payload)
    })
    return publicKey.export({ type: 'spki', format: 'pem' })
  },
}

function operationOf(records: Records, append: Append, signer: KeyObject): Operation {
  const flying: (Batch & { readonly digests: Uint8Array })[] = []
  let open: Batch | undefined
  records.listen((signature) => {
    const batch = flying.shift()
    if (batch !== undefined && verify(null, batch.digests, signer, signature)) batch.resolve()
    else batch?.reject(new Error('a receipt has a wrong signature'))
  })
  const flush = (batch: Batch): void => {
    open = undefined
    const body = Buffer.concat(batch.payloads)
    append(body)
    records.send(body)
    flying.push({ ...batch, digests: digestsOf(batch.payloads) })
  }
  return (payload) => {
    if (open === undefined) {
      open = { ...Promise.withResolvers<void>(), payloads: [] }
      setImmediate(flush, open)
    }
    open.payloads.push(payload as Uint8Array)
    return open.promise
  }
}

function digestsOf(payloads: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(payloads.map((payload) => hash('sha256', payload, 'buffer')))
}

/** A ring in a file that never grows, so that a sync writes nothing but the data. */
function openLog(folder: string): Append {
  mkdirSync(folder, { recursive: true })
  const file = openSync(join(folder, 'log'), 'w')
  const page = new Uint8Array(pageBytes)
  for (let at = 0; at < logBytes; at += pageBytes) writeSync(file, page)
  fdatasyncSync(file)
  let position = 0
  return (bytes) => {
    if (position + bytes.length > logBytes) position = 0
    position += writeSync(file, bytes, 0, bytes.length, position)
    fdatasyncSync(file)
  }
}

/** Records of AES-256-GCM on a socket. One side counts even nonces, and the other odd ones. */
class Records {
  readonly #socket: Socket
  readonly #key: Uint8Array
  #sent: number
  #received: number

  constructor(socket: Socket, key: Uint8Array, side: 0 | 1) {
    this.#socket = socket
    this.#key = key
    this.#sent = side
    this.#received = 1 - side
  }

  send(body: Uint8Array): void {
    this.#sent += 2
    const cipher = createCipheriv('aes-256-gcm', this.#key, nonceOf(this.#sent))
    const head = Buffer.alloc(lengthBytes)
    head.writeUInt32BE(lengthBytes + body.length + tagBytes)
    const parts = [head, cipher.update(body), cipher.final(), cipher.getAuthTag()]
    this.#socket.write(Buffer.concat(parts))
  }

  listen(heard: (body: Uint8Array) => void): void {
    let rest: Buffer = Buffer.alloc(0)
    this.#socket.on('data', (chunk: Buffer) => {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
      while (rest.length >= lengthBytes && rest.length >= rest.readUInt32BE()) {
        const end = rest.readUInt32BE()
        heard(this.#open(rest.subarray(lengthBytes, end)))
        rest = rest.subarray(end)
      }
    })
  }

  #open(sealed: Uint8Array): Uint8Array {
    this.#received += 2
    const cipher = createDecipheriv('aes-256-gcm', this.#key, nonceOf(this.#received))
    cipher.setAuthTag(sealed.subarray(-tagBytes))
    const body = cipher.update(sealed.subarray(0, -tagBytes))
    cipher.final()
    return body
  }
}

function nonceOf(count: number): Uint8Array {
  const nonce = Buffer.alloc(12)
  nonce.writeUIntBE(count, 6, 6)
  return nonce
}
