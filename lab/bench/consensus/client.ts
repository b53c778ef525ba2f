// The client of the bench "consensus": a program outside the cluster that stores values through the
// door of a member, as `myelin cluster put` does. It reads "OUTSTANDING COUNT HOME" per line.

import { createInterface } from 'node:readline'
import { type Control, connectControl } from '@myelin/daemon/control'
import { connectionsFor, keyCount, type Puts, valueBytes } from './puts.ts'

const bytes = crypto.getRandomValues(new Uint8Array(valueBytes))

async function put(outstanding: number, count: number, home: string): Promise<Puts> {
  const before = process.cpuUsage()
  await using open = new AsyncDisposableStack()
  const controls: Control[] = []
  while (controls.length < connectionsFor(outstanding))
    controls.push(open.use(await connectControl(home)))
  let left = count
  const work = async (control: Control) => {
    while (left > 0) {
      left -= 1
      const params = { key: `key-${left % keyCount}`, value: bytes }
      const { isDone } = await control.call('cluster-put', params)
      if (!isDone) throw new Error('the cluster has not stored a value')
    }
  }
  const startMs = performance.now()
  await Promise.all(
    Array.from({ length: outstanding }, (_, i) => work(controls[i % controls.length] as Control)),
  )
  const perSecond = (count / (performance.now() - startMs)) * 1000
  const { user, system } = process.cpuUsage(before)
  return { perSecond, processorMs: (user + system) / 1000 }
}

for await (const line of createInterface({ input: process.stdin })) {
  const [outstanding, count, ...home] = line.split(' ')
  console.log(JSON.stringify(await put(Number(outstanding), Number(count), home.join(' '))))
}
