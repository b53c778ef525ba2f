// Streams through holes keep the promises of every transport, over real UDP. Agents agree on a hole
// in their session; here a transport in memory stands for that, with its listeners and refusals.

import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { HolePorts } from '@myelin/nat'
import { eventually, streamTransportCompliance } from '@myelin/testkit'
import { type ByteStream, memory, splitPeer, udp, udpAddress } from '@myelin/transport'
import { Hole } from '../../../features/nat/src/hole.ts'
import { holeStream } from '../../../features/nat/src/hole-stream.ts'

let doors = 0

async function subject() {
  const ports = new HolePorts(udp(), () => [])
  const [nearPort, farPort] = [await ports.spare(4), await ports.spare(4)]
  const meeting = memory()
  const takers = new Map<string, (stream: ByteStream) => void>()
  const transport: typeof meeting = {
    kind: 'stream',
    name: 'punched',
    handles: (address) => meeting.handles(address),
    listen: async (address, onStream) => {
      const listener = await meeting.listen(address, (call) => call.destroy())
      takers.set(address, onStream)
      return listener
    },
    dial: async (address, options) => {
      const call = await meeting.dial(address, options)
      call.destroy()
      const secret = random.fill(new Uint8Array(32))
      const holeAt = (port: typeof nearPort) =>
        new Hole({ secret: secret.slice(), isInitiator: port === nearPort, port, clock, random })
      const [near, far] = [holeAt(nearPort), holeAt(farPort)]
      const isOpen = async () => {
        near.probe(udpAddress('127.0.0.1', farPort.number))
        await Promise.race([near.opened, sleep(clock, 20)])
        return near.path !== undefined
      }
      await eventually(isOpen, { everyMs: 0 })
      void far.opened.then(() => takers.get(splitPeer(address).address)?.(holeStream(far, clock)))
      return holeStream(near, clock)
    },
  }
  const address = () => `/memory/holes-${doors++}`
  return { transport, address, knowsOwnAddress: false, dispose: () => ports[Symbol.asyncDispose]() }
}

streamTransportCompliance(subject, { test, name: 'punched' })
