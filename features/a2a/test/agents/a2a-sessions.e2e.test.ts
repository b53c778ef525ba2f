// A2A in the sessions of two agents, with the client of the A2A SDK.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type A2aWorker, serveA2a, sessionTransport, textPart } from '@myelin/a2a'
import { silentLogger } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { createAgent } from '@myelin/node'

const worker: A2aWorker = {
  receive: async (turn) => {
    turn.artifact({ parts: [textPart(`${turn.text}, ${turn.caller}`)] })
    turn.complete()
  },
}

test('an agent serves A2A in its sessions, and knows its clients by their keys', async () => {
  const logger = silentLogger
  const own = { listen: ['/ip4/127.0.0.1/tcp/0'], logger }
  await using alice = await createAgent({ name: 'alice', ...own })
  await using bob = await createAgent({ name: 'bob', logger })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  const card = { name: 'greeter', description: 'Greets.', version: '1', skills: [] }
  const agents = [{ path: '', card, worker }]
  await using server = await serveA2a({ port: 0, agents, clock, logger, sessions: alice })
  // Only this transport is known to the client, so it cannot fall back to HTTP.
  const { ClientFactory } = await import('@a2a-js/sdk/client')
  const client = await new ClientFactory({
    transports: [sessionTransport(bob)],
  }).createFromUrl(server.url)
  const message = {
    messageId: '1',
    contextId: '',
    taskId: '',
    role: 1,
    parts: [textPart('hello')],
    metadata: undefined,
    extensions: [],
    referenceTaskIds: [],
  }
  const request = { tenant: '', message, configuration: undefined, metadata: undefined }
  const answer = await client.sendMessage(request)
  assert.ok('artifacts' in answer)
  assert.deepEqual(answer.artifacts[0]?.parts[0]?.content, {
    $case: 'text',
    value: `hello, ${bob.id}`,
  })
  const kinds: (string | undefined)[] = []
  for await (const { payload } of client.sendMessageStream(request)) kinds.push(payload?.$case)
  assert.deepEqual(kinds, ['task', 'artifactUpdate', 'statusUpdate'])
  await assert.rejects(client.getTask({ tenant: '', id: 'none' }), { name: /TaskNotFoundError/ })
  const other = await fetch(`${server.url}/tasks/${answer.id}`, {
    headers: { 'a2a-version': '1.0', authorization: `Bearer ${server.token}` },
  })
  assert.equal(other.status, 404)
})
