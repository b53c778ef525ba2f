// Reads the payload of a command that sends, and opens the agent that sends it.

import { packetPayloadBytesMax } from '@myelin/base'
import { readPayload } from '@myelin/command'
import type { AgentControl } from '../agent/command-calls.ts'
import { openNamedDaemon } from '../agent/named-daemon.ts'
import type { Sending } from './sender-control.ts'

interface Content {
  readonly type: string
  readonly written: string | undefined
  readonly isCustom: boolean
}

/** Dispose of `control`. */
export async function openSender(
  sending: Sending,
  { type, written, isCustom }: Content,
): Promise<{ readonly control: AgentControl; readonly payload: Uint8Array }> {
  const read = (messageBytesMax: number) =>
    readPayload(type, written, { isCustom, messageBytesMax })
  // The input may take long, and may be longer than the settings allow.
  const running = written === '-' ? undefined : await openNamedDaemon(sending.request)
  if (running !== undefined) {
    await using undo = new AsyncDisposableStack()
    undo.use(running)
    const payload = await read(packetPayloadBytesMax)
    undo.move()
    return { control: running, payload }
  }
  const { loadSenderSettings, openSenderControl } = await import('./sender-control.ts')
  const settings = await loadSenderSettings(sending.request)
  const payload = await read(settings.configuration.limits.messageBytesMax)
  return { control: await openSenderControl(settings, sending), payload }
}
