// The standard output of a command, which ends with the command and not with its pipe.
//
// After the exit, two kinds of processes may hold the pipe: a filter such as `tee` or `sort`, which
// still has output of the command, and a server, which would hold it for ever. So the output ends
// when all of them have been idle for a moment, and at the latest after the grace.

import { setTimeout as delay } from 'node:timers/promises'
import { mib } from '@myelin/base'
import type { Group } from '@myelin/command/processes'

/** Idleness is counted in looks, so that the pipes are read in between also after a pause of this process. */
const lookMs = 50
const idleLooks = 6
/** What is read ahead after the exit. It is more than a pipe holds, so a slow keeper costs no output. */
const aheadBytesMax = 2 * mib

/** Begin to read before the command can have ended. The command waits while the reader does. */
export async function* outputOf(group: Group): AsyncGenerator<Buffer> {
  const { child } = group
  const chunks: Buffer[] = []
  let [roomBytes, isOver] = [1, false]
  let failure: Error | undefined
  let wake = (): void => {}
  const addRoom = (bytes: number): void => {
    roomBytes += bytes
    if (roomBytes > 0) child.stdout.resume()
    else child.stdout.pause()
  }
  const end = (): void => {
    isOver = true
    wake()
  }
  child.stdout.on('error', (error) => (failure = error))
  child.stdout.on('data', (chunk: Buffer) => {
    if (isOver) return
    chunks.push(chunk)
    addRoom(-chunk.length)
    wake()
  })
  child.once('close', end).once('exit', async () => {
    addRoom(aheadBytesMax)
    const looksMax = Math.max(idleLooks, group.graceMs / lookMs)
    for (let [looks, idle] = [0, 0]; looks < looksMax && idle < idleLooks; looks += 1) {
      await delay(lookMs)
      if (isOver) return
      idle = roomBytes <= 0 || group.isBusy() ? 0 : idle + 1
    }
    if (roomBytes <= 0)
      failure ??= new Error(
        'the command has exited, and a process of it still had output after --grace-ms',
      )
    end()
  })
  while (!isOver || chunks.length > 0) {
    const chunk = chunks.shift()
    if (chunk === undefined) await new Promise<void>((resolve) => (wake = resolve))
    else {
      addRoom(chunk.length)
      yield chunk
    }
  }
  if (failure !== undefined) throw failure
}
