// BitChat over Bluetooth LE, with the virtual controllers of Bumble and with one that a test plays.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type Duplex, duplexPair } from 'node:stream'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { onAir, radioAgent, trust } from '@myelin/fixtures/radios/radio-scene'
import { eventually, patientMs, SeededRandom, VirtualClock, verifies } from '@myelin/testkit'
import { encodeAdvertisement } from '../../src/feature/radios/advertisements.ts'
import { BluetoothRadio } from '../../src/feature/radios/bluetooth-radio.ts'

const hasBumble = spawnSync('python3', ['-c', 'import bumble']).status === 0
const skip = !hasBumble && 'the Python package bumble is not installed'

test('a bundle goes from a controller behind TCP to one on a serial line', { skip }, async (t) => {
  verifies('R205', 'R258')
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-bluetooth-'))
  const script = join(import.meta.dirname, 'bluetooth-air.py')
  const air = spawn('python3', [script, join(folder.path, 'line')], { timeout: patientMs(180_000) })
  t.after(() => air.kill())
  const [line] = await Promise.race([
    once(createInterface(air.stdout), 'line'),
    once(air, 'exit').then(() => assert.fail(`Bumble has ended: ${air.stderr.read()}`)),
  ])
  const [tcp, serial] = line.split(' ')
  await using ann = await radioAgent('ann', [tcp])
  await using ben = await radioAgent('ben', [serial])
  await Promise.all([trust(ann, ben), trust(ben, ann)])
  // Every value of a byte, because a terminal may change some.
  const payload = Uint8Array.from({ length: 256 }, (_, byte) => byte)
  const arrived: Uint8Array[] = []
  ann.network.bundles?.node.serve(`dtn://${ann.id}/box`, (got) => void arrived.push(got.payload))
  const destination = `dtn://${ann.id}/box` as const
  await ben.network.bundles?.node.send({ destination, payload, lifetimeMs: 600_000 })
  await eventually(() => arrived.length > 0, onAir)
  assert.deepEqual([...(arrived[0] ?? [])], [...payload])
})

/** A controller that answers each command with the status for its opcode. */
function playController(statusOf = (_opcode: number) => 0) {
  const clock = new VirtualClock()
  const lines: Duplex[] = []
  const opcodes: number[] = []
  const connect = async () => {
    const [ours, theirs] = duplexPair()
    theirs.on('error', () => {}).on('close', () => ours.destroy())
    theirs.on('data', (command: Buffer) => {
      const opcode = command.readUInt16LE(1)
      opcodes.push(opcode)
      theirs.write(Uint8Array.of(4, 0x0e, 4, 1, opcode & 255, opcode >> 8, statusOf(opcode)))
    })
    lines.push(theirs)
    return ours
  }
  const parts = { connect, clock, random: new SeededRandom(1), logger: silentLogger }
  return { clock, lines, opcodes, open: () => BluetoothRadio.open(parts) }
}

/** An LE Extended Advertising Report. Bit 5 of its type says that more data follows. */
function report(advertiser: number, data: Uint8Array, type = 0): number[] {
  const body = [0x0d, 1, type, 0, 1, advertiser, ...Array(19).fill(0), data.length, ...data]
  return [4, 0x3e, body.length, ...body]
}

test('a frame is heard once for each advertiser, also in parts and between other advertisements', async () => {
  const { lines, open } = playController()
  await using radio = await open()
  const heard: number[][] = []
  radio.listen((frame) => heard.push([...frame]))
  await eventually(() => lines[0]?.writableLength === 0, onAir)
  const [one, two] = [1, 2].map((byte) => encodeAdvertisement(Uint8Array.of(byte, 7))) as [
    Uint8Array,
    Uint8Array,
  ]
  const bytes = [
    ...[0, 0xff],
    ...report(1, one),
    ...report(1, one),
    ...report(3, Uint8Array.of(2, 1, 6)),
    ...report(3, one.subarray(0, 19)),
    ...report(1, two.subarray(0, 9), 0x20),
    ...report(2, one),
    ...report(1, two.subarray(9)),
  ]
  for (const byte of bytes) lines[0]?.write(Uint8Array.of(byte))
  await eventually(() => heard.length === 3, onAir)
  assert.deepEqual(heard.flat(), [1, 7, 1, 7, 2, 7])
})

test('a controller that is lost is opened again, and scans again', async () => {
  const { clock, lines, opcodes, open } = playController()
  await using radio = await open()
  radio.listen(() => {})
  await eventually(() => opcodes.at(-1) === 0x2042, onAir)
  const first = opcodes.splice(0)
  lines[0]?.destroy()
  await eventually(() => {
    void clock.advance(lines.length === 1 ? 500 : 0)
    return opcodes.at(-1) === 0x2042
  }, onAir)
  assert.deepEqual(opcodes, first)
})

test('a controller without extended advertising is refused with that reason', async () => {
  const { open } = playController((opcode) => (opcode === 0x2036 ? 1 : 0))
  await assert.rejects(open(), /0x2036 .* needs extended advertising/)
})
