// Reads the rest of a large frame from the standard input straight into the frame's memory. Node.js
// would take a system call, new memory and a copy for every 64 KiB of it.

import { readSync } from 'node:fs'
import { Socket } from 'node:net'
import type { ByteStream } from '@myelin/transport'
import type { ReadWaiting } from '../protocol/door-frame.ts'

/**
 * Undefined unless the stream is the standard input, and that is a pipe or socket outside Windows.
 * Only those are read in this thread, so that no other read can be in progress.
 */
export function directReadOf({ transport }: ByteStream): ReadWaiting | undefined {
  if (transport !== 'stdio' || process.platform === 'win32') return undefined
  return process.stdin instanceof Socket && !process.stdin.isTTY ? readWaiting : undefined
}

function readWaiting(target: Buffer, offset: number): number {
  const { readableLength, destroyed, fd } = process.stdin
  // What Node.js has read ahead comes first.
  if (readableLength > 0 || destroyed) return 0
  try {
    return readSync(fd, target, { offset })
  } catch {
    // Mostly nothing waits. If the input has broken, the next read of Node.js ends the stream.
    return 0
  }
}
