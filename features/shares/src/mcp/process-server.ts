// A tool server that speaks over its standard input and output.

import { existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { ProcessGroups } from '@myelin/command/processes'
import { ShareError } from '../errors.ts'
import { descriptionBytesMax, serverGraceMs } from '../limits.ts'
import { pipeLink } from '../link.ts'
import { endsLine, messageLines } from './message-bytes.ts'
import { droppedNote, encodeMessage } from './messages.ts'
import { isContent, skimMessage } from './skim.ts'
import type { ServerListener, ToolServer } from './tool-server.ts'

export interface ServerCommand {
  readonly command: readonly string[]
  /** All variables of the process. It inherits none from the agent. */
  readonly environment: Readonly<Record<string, string>>
  readonly folder: string
}

export function startProcess(
  groups: ProcessGroups,
  { command, environment, folder }: ServerCommand,
  listener: ServerListener,
): ToolServer {
  const { child, end } = groups.start(command, environment, folder)
  const exit = new Promise<ShareError>((resolve) => {
    child.on('error', (cause) =>
      resolve(
        existsSync(folder)
          ? failed('could not be started', cause)
          : failed('cannot start, because its folder is missing'),
      ),
    )
    child.on('exit', (code, signal) =>
      resolve(failed(`has ended with ${signal ?? `code ${code}`}`)),
    )
  })
  const grace = () => delay(serverGraceMs, failed('has closed its output'), { ref: false })
  const link = pipeLink(child.stdout, child.stdin)
  const log = (text: string) => {
    for (const line of text.split('\n'))
      if (line.trim() !== '') listener.log(line.trimEnd().slice(0, descriptionBytesMax))
  }
  const read = async () => {
    for await (const line of messageLines(link.reader)) {
      const isWhole = Buffer.isBuffer(line)
      const parsed = isWhole ? skimMessage(line, isContent) : line
      if (parsed.ok)
        await listener.receive(parsed.value, isWhole && endsLine(line) ? line : undefined)
      else if (parsed.isAnswer) await listener.receive(parsed.fault)
      else log(isWhole ? line.toString() : droppedNote(line))
      // A server that waits for its reader takes no input meanwhile.
      if (!parsed.ok && parsed.isRequest) link.write(encodeMessage(parsed.fault)).catch(() => {})
    }
    return await Promise.race([exit, grace()])
  }
  child.stderr.setEncoding('utf8').on('data', log)
  read().then(listener.end, listener.end)
  // A descendant can keep the output open.
  void exit.then(end)
  return {
    // Its end is reported after its last answers.
    send: (message) => link.write(encodeMessage(message)).catch(() => {}),
    async close() {
      link.finish()
      await Promise.race([exit, grace()])
      await end()
      link.abort()
    },
  }
}

function failed(what: string, cause?: unknown): ShareError {
  return new ShareError('SHARE_FAILED', `the tool server ${what}`, cause)
}
