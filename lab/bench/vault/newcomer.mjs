// The program of the bench "vault" for histories. It runs in a folder where some version of Myelin is installed.
//
//   fill HOME TASKS   stores that many tasks, of which the last 100 stay
//   clean HOME        prints the time of cleaning in ms
//   join HOME         prints the bytes and the processor time in ms of a newcomer's first sync, at both agents

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { subscribe } from 'node:diagnostics_channel'
import { setTimeout as sleep } from 'node:timers/promises'
import { createAgent } from 'myelin'

const live = 100
const [mode, home, tasks] = process.argv.slice(2)
const listen = ['/ip4/127.0.0.1/tcp/0']
const sockets = []
subscribe('net.client.socket', ({ socket }) => sockets.push(socket))
const carried = () => sockets.reduce((sum, one) => sum + one.bytesRead + one.bytesWritten, 0)

const founder = await createAgent({ name: 'founder', home, listen })
const vault = await founder.vault.open('board')
if (mode === 'fill')
  for (let task = 0; task < Number(tasks); task += 1) {
    await vault.set(`task/${task}`, randomBytes(50).toString('hex'))
    if (task >= live) await vault.delete(`task/${task - live}`)
  }
else if (mode === 'clean') {
  const startMs = performance.now()
  await vault.clean(0)
  console.log(JSON.stringify([performance.now() - startMs]))
} else {
  await using newcomer = await createAgent({ name: 'newcomer', home: `${home}-newcomer` })
  await newcomer.join(await founder.invite({ roles: ['member'] }), { roles: ['member'] })
  const [bytes, usage] = [carried(), process.cpuUsage()]
  await vault.permit(newcomer.id, [{ may: ['read', 'write'] }])
  const copy = await newcomer.vault.join('board', { from: founder.id })
  while (copy.lack !== undefined) await sleep(20)
  const entriesOf = (one) => one.keys().map((key) => one.get(key))
  const entries = entriesOf(copy)
  const { user, system } = process.cpuUsage(usage)
  console.log(JSON.stringify([carried() - bytes, (user + system) / 1000]))
  assert.equal(entries.length, live)
  assert.deepEqual(entries, entriesOf(vault))
}
await founder.close()
