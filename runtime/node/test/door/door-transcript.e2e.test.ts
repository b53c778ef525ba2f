import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createAgent, openDoor } from '@myelin/node'
import { patientMs } from '@myelin/testkit'
import { openPeer } from '../../../../sdks/compliance/peer.ts'
import { anyCharacter, readTranscript } from '../../../../sdks/compliance/transcript.ts'

test('an agent answers the program of the transcript byte by byte', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'door-'))
  await using cleanup = new AsyncDisposableStack()
  cleanup.defer(() => rmSync(folder, { recursive: true }))
  const peer = cleanup.use(await openPeer({ listen: ['/memory/transcript'] }))
  const agent = cleanup.use(await createAgent({ name: 'worker' }))
  await agent.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] })
  const door = cleanup.use(openDoor(agent))
  await door.listen(join(folder, 'door.sock'))

  const program = connect(join(folder, 'door.sock'))
  cleanup.defer(() => void program.destroy())
  const frames = readTranscript(agent.id, peer.id)
  let arrived: Buffer = Buffer.alloc(0)
  let expected: typeof frames = []
  program.on('data', (bytes: Buffer) => {
    arrived = Buffer.concat([arrived, bytes])
  })
  // Frames of the agent between two of the program may come in any order.
  const settle = async () => {
    while (expected.length > 0) {
      const length = arrived.length < 4 ? Number.POSITIVE_INFINITY : arrived.readUInt32BE(0) + 4
      if (arrived.length < length) {
        const waits = once(program, 'data', { signal: AbortSignal.timeout(patientMs(20_000)) })
        await waits.catch(() => assert.fail(`the agent owes: ${expected[0]?.about}`))
        continue
      }
      const frame = arrived.subarray(0, length)
      const at = expected.findIndex(({ bytes }) => fits(normalized(frame), bytes))
      assert.notEqual(at, -1, `not in the transcript: ${describe(frame)}`)
      expected = expected.toSpliced(at, 1)
      arrived = arrived.subarray(length)
    }
  }
  for (const [at, frame] of frames.entries()) {
    if (frame.from === 'agent') expected.push(frame)
    else program.write(frame.bytes)
    if (frames[at + 1]?.from !== 'agent') await settle()
  }
  program.end()
  await once(program, 'close', { signal: AbortSignal.timeout(patientMs(20_000)) })
  assert.equal(arrived.length, 0, `after the transcript: ${describe(arrived)}`)
})

/** The transcript's answer to `hello` has only the extensions that it uses, and its requests have a fixed time left. */
function normalized(frame: Buffer): Buffer {
  const extensions = /"extensions":\["requests",[^\]]*"read"[^\]]*\],"program":"\w+"/
  const text = frame.toString('latin1').replace(extensions, '"extensions":["requests","read"]')
  const timeLeft = '{"timeoutMs":9000}'
  const shorter = Buffer.from(text.replace(/\{"timeoutMs":\d+\}/, timeLeft), 'latin1')
  if (shorter.includes(timeLeft)) shorter.writeUInt16BE(timeLeft.length, 18)
  shorter.writeUInt32BE(shorter.length - 4)
  return shorter
}

function fits(frame: Buffer, expected: Buffer): boolean {
  return (
    frame.length === expected.length &&
    expected.every((byte, at) => byte === anyCharacter || byte === frame[at])
  )
}

function describe(frame: Buffer): string {
  return `${frame.subarray(0, 20).toString('hex')} ${frame.subarray(20, 400)}`
}
