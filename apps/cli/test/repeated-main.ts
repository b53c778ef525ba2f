// A program that runs the command's main module for one command line after another, because loading the modules is most of
// the cost of a command. Its argument is that module. Descriptor 3 brings each line as JSON. Each exit code follows
// the output of its line on both standard streams, between two NUL characters.
//
// A code is sent only when the event loop is empty, which is the moment at which the process would exit. If a command
// leaves anything behind that the next one could meet, none is sent: the process ends as it does for a user.

import { subscribe } from 'node:diagnostics_channel'
import type { EventEmitter } from 'node:events'
import { readdirSync, readlinkSync, readSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

const channel = 3
const [program = '', , main = ''] = process.argv
const { stdin, stdout, stderr } = process
const { setTimeout: startTimer } = globalThis
let exitTimer: NodeJS.Timeout | undefined
let runningCount = 0
let lineCount = 0

// After a failure, the main module sets a timer that ends the process. It must not end a later command.
globalThis.setTimeout = Object.assign((...given: Parameters<typeof startTimer>) => {
  const timer = startTimer(...given)
  if (given[0].name === 'endAfterOutput') exitTimer = timer
  return timer
}, startTimer)
subscribe('child_process', (message) => count((message as { process: EventEmitter }).process))
subscribe('worker_threads', (message) => count((message as { worker: EventEmitter }).worker))
runNext()

function count(started: EventEmitter): void {
  runningCount += 1
  started.once('exit', () => (runningCount -= 1))
}

function runNext(): void {
  const words = readLine()
  if (words === undefined) return
  const before = processState()
  process.argv = [program, main, ...words]
  lineCount += 1
  // The query makes Node.js evaluate this one module again.
  void import(`${pathToFileURL(main)}?${lineCount}`).then(() =>
    process.once('beforeExit', (code) => {
      if (processState() !== before) return
      clearTimeout(exitTimer)
      process.removeAllListeners('uncaughtException')
      for (const stream of [stdout, stderr]) stream.removeAllListeners('error')
      process.exitCode = undefined
      const mark = `\0${code}\0`
      stdout.write(mark, () => stderr.write(mark, () => setImmediate(runNext)))
    }),
  )
}

/** Undefined at the end of the input. The next line is sent only after the answer to this one. */
function readLine(): readonly string[] | undefined {
  let line = Buffer.alloc(0)
  while (line.at(-1) !== 0x0a) {
    const chunk = Buffer.alloc(65_536)
    const length = readSync(channel, chunk)
    if (length === 0) return undefined
    line = Buffer.concat([line, chunk.subarray(0, length)])
  }
  return JSON.parse(line.toString())
}

function processState(): string {
  const input = [stdin.readableFlowing, stdin.destroyed]
  return JSON.stringify([openFiles(), runningCount, input, process.cwd(), process.env])
}

/** Files, locks and sockets. libuv opens /dev/null and inotify at their first use, and keeps them. */
function openFiles(): readonly string[] {
  const targets = readdirSync('/proc/self/fd').flatMap((descriptor) => {
    try {
      return readlinkSync(`/proc/self/fd/${descriptor}`)
    } catch {
      // This was the descriptor of the listing itself.
      return []
    }
  })
  return targets.filter((target) => !['/dev/null', 'anon_inode:inotify'].includes(target))
}
