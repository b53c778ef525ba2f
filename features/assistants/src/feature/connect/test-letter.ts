// Sends a letter between two assistants that exist only for it, through the agent of the machine.

import { randomBytes } from 'node:crypto'
import { CliError } from '@myelin/command'
import type { AgentConnection } from '../client/command-host.ts'
import { joinRemotely } from '../client/remote-assistant.ts'
import type { AssistantMethods } from '../control/assistant-protocol.ts'

const arrivalMs = 10_000

/** Returns how long the letter took, in ms. Throws `CLI_HOME` if it does not arrive. */
export async function sendTestLetter(
  open: () => Promise<AgentConnection<AssistantMethods>>,
): Promise<number> {
  const guest = { client: 'myelin-connect', isGuest: true }
  await using sender = await joinRemotely(await open(), { ...guest, name: 'test-sender' })
  await using reader = await joinRemotely(await open(), { ...guest, name: 'test-reader' })
  const word = randomBytes(8).toString('hex')
  const startMs = performance.now()
  const sent = await sender.send({ to: reader.address, text: `Test ${word}` })
  await reader.wait({ waitMs: arrivalMs })
  const [letter] = await reader.read([sent.id])
  if (!letter?.framed.includes(word))
    throw new CliError('CLI_HOME', 'the test letter did not arrive; run: myelin doctor')
  await reader.shown([sent.id])
  return Math.round(performance.now() - startMs)
}
