// Connects a program with the door of an agent in another process.

import { emptyBytes } from '@myelin/base'
import { type ByteStream, ipc, type Listener, TransportError } from '@myelin/transport'
import { doorAddress, doorPath } from '../protocol/door-address.ts'
import { encodeFrame, op } from '../protocol/door-frame.ts'
import { doorProgramsMax, doorVersion } from '../protocol/limits.ts'
import type { DoorLimits } from './door-rights.ts'

/** Throws `TRANSPORT_REFUSED` if no agent runs in this home. */
export function dialDoor(home: string): Promise<ByteStream> {
  return ipc().dial(doorAddress(doorPath(home)))
}

/** Whether a running agent serves programs in this home. */
export async function isDoorOpen(home: string): Promise<boolean> {
  try {
    await probeDoor(home)
    return true
  } catch (error) {
    if (error instanceof TransportError && error.code === 'TRANSPORT_REFUSED') return false
    throw error
  }
}

async function probeDoor(home: string): Promise<void> {
  const probe = await dialDoor(home)
  probe.attach({ data: () => {}, drain: () => {}, end: () => {}, closed: () => {} })
  probe.destroy()
}

/** Listens for programs that share the running agent of a home. */
export async function listenForDoor(
  path: string,
  { home, only }: { readonly home: string; readonly only: DoorLimits },
): Promise<Listener> {
  // Fails at once if the agent is not there.
  await probeDoor(home)
  const transport = ipc({ mode: 0o600, connectionsMax: doorProgramsMax })
  return await transport.listen(doorAddress(path), (program) => {
    // It is read from when the door is open.
    dialDoor(home).then(
      (door) => relay(program, door, only),
      () => program.destroy(),
    )
  })
}

/**
 * Passes on the bytes in both directions until one side has ended. `only` narrows what the program
 * may do; it can narrow that further.
 */
export function relay(program: ByteStream, door: ByteStream, only: DoorLimits): Promise<void> {
  const options = JSON.stringify({ version: doorVersion, ...only })
  const isNarrowed = only.types !== undefined || only.peers !== undefined
  if (isNarrowed) door.write(encodeFrame({ op: op.hello, options }))
  // The program has not asked for the answer to this greeting.
  const greeting = isNarrowed ? new FirstFrame() : undefined
  return new Promise((done) => {
    let left = 2
    const closed = () => {
      left -= 1
      if (left === 0) done()
    }
    program.attach(passTo(door, program, closed))
    const back = passTo(program, door, closed)
    door.attach({ ...back, data: (chunk) => back.data(greeting?.rest(chunk) ?? chunk) })
  })
}

function passTo(target: ByteStream, source: ByteStream, closed: () => void) {
  return {
    data: (chunk: Uint8Array) => {
      if (chunk.length > 0 && !target.write(chunk)) source.pause()
    },
    drain: () => target.resume(),
    end: () => target.end(),
    closed: () => {
      target.end()
      closed()
    },
  }
}

/** Leaves out the first frame of a connection. */
class FirstFrame {
  #kept: Buffer | undefined = Buffer.alloc(0)

  /** Returns what follows the frame. Undefined means that all of the chunk does. */
  rest(chunk: Uint8Array): Uint8Array | undefined {
    if (this.#kept === undefined) return undefined
    const bytes = Buffer.concat([this.#kept, chunk])
    const length = bytes.length < 4 ? Number.POSITIVE_INFINITY : bytes.readUInt32BE(0) + 4
    this.#kept = bytes.length < length ? bytes : undefined
    return this.#kept === undefined ? bytes.subarray(length) : emptyBytes
  }
}
