import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { after, before, test } from 'node:test'
import type { NodeAgent } from '@myelin/node'
import { openCluster } from '../../../examples/cluster/run.ts'
import { keyValueServer } from '../../../examples/cluster/store.ts'
import { chooseRate, voteOnRates } from '../../../examples/cluster/vote.ts'

let agents: readonly NodeAgent[] = []
before(async () => {
  agents = await openCluster(['ann', 'ben', 'cem'])
})
after(() => Promise.all(agents.map((agent) => agent.close({ drainMs: 0 }))))

test('the agents vote for the learning rate with which they learn most', async () => {
  for (const [i, agent] of agents.entries()) voteOnRates(agent, i + 1)
  const [ann, ben] = agents as [NodeAgent, NodeAgent]
  const outcomes = await chooseRate(ann, [0.001, 0.05, 5])
  assert.deepEqual(outcomes, ['0.001 accepted', '0.05 accepted', '5 rejected'])
  assert.equal(String(Buffer.from((await ben.cluster.get('learning-rate'))?.value ?? [])), '0.05')
})

test('the store gives the same answers at each agent, and goes on without one of them', async (t) => {
  const urls: string[] = []
  for (const { cluster } of agents) {
    const server = keyValueServer(cluster).listen(0, '127.0.0.1')
    t.after(() => server.close().closeAllConnections())
    await once(server, 'listening')
    urls.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}/gr%C3%BCn`)
  }
  const [ann = '', ben = '', cem = ''] = urls
  const put = (url: string, body: string, headers = {}) =>
    fetch(url, { method: 'PUT', body, headers })
  assert.equal((await fetch(ann)).status, 404)
  assert.equal((await put(ann, 'one')).status, 204)
  const found = await fetch(ben)
  assert.equal(await found.text(), 'one')
  const ifMatch = { 'if-match': found.headers.get('etag') ?? '' }
  assert.equal((await put(ben, 'two', ifMatch)).status, 204)
  assert.equal((await put(cem, 'three', ifMatch)).status, 412)
  await agents[0]?.close({ drainMs: 0 })
  assert.equal((await put(cem, 'four')).status, 204)
  assert.equal(await (await fetch(ben)).text(), 'four')
  assert.equal((await fetch(ben, { method: 'DELETE' })).status, 204)
  assert.equal((await fetch(cem)).status, 404)
})
