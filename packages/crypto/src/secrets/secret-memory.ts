// Memory for long-lived secrets: keys of sessions, exporters and tickets. If the system allows it,
// the memory is locked, so that it never gets into a swap file (mlock(2)), and excluded from core
// dumps (madvise(2), MADV_DONTDUMP). Otherwise it is ordinary memory, which `secretMemory` reports.
//
// It grows in slabs that are never released. Owners wipe their secrets, and the memory is wiped
// again before it is reused. It does not contain the private keys that OpenSSL holds (`node
// --secure-heap` locks those), nor copies that the runtime or a cipher makes during a call.

import { loadNodeFfi } from '@myelin/base/system'
import { secretArrayBytesMax, secretSlabBytes } from '../limits.ts'

/** The state of the secret memory. */
export interface SecretMemory {
  /** The size of all slabs, used or not. */
  readonly bytes: number
  /** How much of it the system has locked. */
  readonly lockedBytes: number
  /** Why some of it is not locked; undefined if all is, or if none was needed yet. */
  readonly reason: string | undefined
}

let bytes = 0
let lockedBytes = 0
let reason: string | undefined
const slabs: Uint8Array[] = []
/** Of the last slab. */
let used = 0

/** Returns the state of this thread's secret memory. */
export function secretMemory(): SecretMemory {
  return { bytes, lockedBytes, reason }
}

/**
 * Returns zeroed memory for the life of the process, 8-byte aligned and at most one slab, for
 * callers that divide it themselves.
 */
export function takeSecretMemory(length: number): Uint8Array {
  return viewOf(takePlace(length), length)
}

/** The places of one length. A place is a position in all slabs, because a view takes 100 bytes. */
interface Places {
  /** Those whose arrays were garbage-collected. */
  readonly free: number[]
  readonly collected: FinalizationRegistry<number>
}

const placesByLength = new Map<number, Places>()

/**
 * Works like `new Uint8Array(length)` in secret memory. The owner has to wipe it. The memory is
 * reused when the array was garbage-collected, so keep the array itself and not a subarray.
 */
export function secretArray(length: number): Uint8Array {
  if (length > secretArrayBytesMax) return new Uint8Array(length)
  const { free, collected } = placesOf(length)
  const place = free.pop() ?? takePlace(length)
  const array = viewOf(place, length)
  collected.register(array, place)
  return array
}

/** Moves a secret to secret memory and wipes its old place. */
export function keepSecret(secret: Uint8Array): Uint8Array {
  const kept = secretArray(secret.length)
  kept.set(secret)
  secret.fill(0)
  return kept
}

function placesOf(length: number): Places {
  const known = placesByLength.get(length)
  if (known !== undefined) return known
  const free: number[] = []
  const collected = new FinalizationRegistry((place: number) => {
    viewOf(place, length).fill(0)
    free.push(place)
  })
  placesByLength.set(length, { free, collected })
  return { free, collected }
}

function takePlace(length: number): number {
  // An empty secret takes room too, so that every place is inside a slab.
  const aligned = Math.max(8, (length + 7) & ~7)
  if (aligned > secretSlabBytes)
    throw new RangeError(`${length} bytes of secrets do not fit a slab`)
  if (slabs.length === 0 || used + aligned > secretSlabBytes) {
    slabs.push(newSlab())
    used = 0
  }
  used += aligned
  return (slabs.length - 1) * secretSlabBytes + used - aligned
}

function viewOf(place: number, length: number): Uint8Array {
  const start = place % secretSlabBytes
  return (slabs[(place - start) / secretSlabBytes] as Uint8Array).subarray(start, start + length)
}

/** From linux/mman.h. The value is the same on all processors. */
const dontDump = 16

/**
 * It is aligned to 64 KiB, the largest page size on systems that Node.js supports, because a lock
 * applies to whole pages.
 */
function newSlab(): Uint8Array {
  // The additional room is for the alignment. Unused pages take no memory.
  const buffer = new ArrayBuffer(2 * secretSlabBytes)
  const at = lock(buffer)
  bytes += secretSlabBytes
  return new Uint8Array(buffer, at, secretSlabBytes)
}

/** Returns where the slab begins in the buffer. */
function lock(buffer: ArrayBuffer): number {
  const ffi = loadNodeFfi()
  if (ffi === undefined || process.platform === 'win32') {
    reason = 'this process has no node:ffi, which is needed to lock memory'
    return 0
  }
  try {
    const { functions } = ffi.dlopen(null, {
      mlock: { arguments: ['pointer', 'uint64'], return: 'int32' },
      madvise: { arguments: ['pointer', 'uint64', 'int32'], return: 'int32' },
    })
    const address = ffi.getRawPointer(buffer)
    const size = BigInt(secretSlabBytes)
    const start = ((address + size - 1n) / size) * size
    const isLocked = functions.mlock(start, size) === 0
    const isLeftOut = process.platform !== 'linux' || functions.madvise(start, size, dontDump) === 0
    if (isLocked) lockedBytes += secretSlabBytes
    else reason = 'the system locks no more memory for this process; raise its limit (ulimit -l)'
    if (!isLeftOut) reason = 'the system cannot exclude memory from core dumps'
    return Number(start - address)
  } catch {
    reason = 'node:ffi is not allowed; start Node.js with --allow-ffi'
    return 0
  }
}
