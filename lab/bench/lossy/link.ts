// The link between the two agents: a TUN device in the namespace of each, and a queue for each direction.

import { execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { openTun } from '../../networks/lossy/bottleneck.ts'
import { carry } from './carry.ts'
import { ask, serve, startIsolated } from './processes.ts'
import type { Count, Invitation, Order, Turn } from './turn.ts'

const link = { bytesPerMs: 12_500, delayMs: 10, queueMs: 20, loss: 0.01 } as const

const [sender, receiver] = await Promise.all([startEnd(1), startEnd(2)])
carry(sender.fd, receiver.fd, link)
carry(receiver.fd, sender.fd, link)

serve(async ({ offered, warmUpMs, measuredMs }: Turn) => {
  const count = () =>
    Promise.all([receiver.order<Count>({ do: 'count' }), sender.order<Count>({ do: 'count' })])
  const invitation = await receiver.order<Invitation>({ do: 'listen', offered })
  await sender.order({ do: 'send', invitation })
  await sleep(warmUpMs)
  const before = await count()
  await sleep(measuredMs)
  const after = await count()
  await Promise.all([sender, receiver].map((end) => end.order({ do: 'close' })))
  const megabytes = (after[0].bytes - before[0].bytes) / 1e6
  const cpuMs = after[0].cpuMs + after[1].cpuMs - before[0].cpuMs - before[1].cpuMs
  return [(1_000 * megabytes) / (after[0].nowMs - before[0].nowMs), cpuMs / megabytes]
})

async function startEnd(number: number) {
  const [device, host] = [`end${number}`, `10.8.0.${number}`]
  const fd = openTun(device)
  const child = await startIsolated('end.ts', [host])
  execFileSync('ip', ['link', 'set', device, 'netns', `${child.pid}`])
  const input = `link set lo up\naddress add ${host}/24 dev ${device}\nlink set ${device} up\n`
  execFileSync('nsenter', [`--net=/proc/${child.pid}/ns/net`, 'ip', '-batch', '-'], { input })
  return { fd, order: <Answer>(order: Order) => ask<Answer>(child, order) }
}
