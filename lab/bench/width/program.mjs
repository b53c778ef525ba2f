// The programs of the bench "width", on the built package. Each prints a line when it is ready.
//
//   peer|quic ADDRESS     answers, and prints a join token
//   own TOKEN TOKEN       the agent of all ways
//   attached
//
// The last two then read lines of [call, file, forMs], and print how long each call took.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { crc32 } from 'node:zlib'
import { attachAgent, createAgent } from 'myelin'

const [way, ...given] = process.argv.slice(2)
const roles = ['member']
const chunkBytes = 65_536

if (way === 'attached') await measure(await attachAgent({ home: 'own' }))
else if (way === 'own') await measure(await found(given))
else await answer(await createAgent({ name: way, home: way, listen: given }))

async function answer(agent) {
  agent.handle('json', ({ payload }) => (payload.tokens ? tokens(payload.tokens) : payload))
  agent.handleStream('file', async (stream) => {
    let sum = 0
    for await (const chunk of stream) sum = crc32(chunk, sum)
    stream.write(String(sum))
    stream.finish()
  })
  agent.handle('data', async ({ from }) => {
    await agent.cluster.start([agent.id, from])
    await agent.vault.join('notes', { from })
    agent.jobs.work('echo', ({ input }) => input)
  })
  console.log(await agent.invite({ roles }))
}

/** Each has about 100 bytes, as in the streams of language models. */
async function* tokens(count) {
  for (let index = 0; index < count; index += 1)
    yield { id: 'completion-7f3a9c', model: 'small', index, delta: { text: ` word${index % 997}` } }
}

async function found(invitations) {
  const agent = await createAgent({ name: 'own', home: 'own', control: true })
  const peer = await agent.join(invitations[0], { roles })
  await agent.join(invitations[1], { roles })
  await agent.topics.retain('news/*')
  await (await agent.vault.open('notes')).permit(peer, [{ may: ['read'] }])
  await agent.cluster.start([peer, agent.id])
  await agent.request('peer', 'data', new Uint8Array())
  return agent
}

/** Each call gives back the value, or else checks what it gets. */
async function callsOf(agent) {
  const news = await agent.topics.inbox(`news/${way}`, { name: way })
  const notes = await agent.vault.open('notes')
  let steps
  agent.jobs.work(way, (job) => steps(job))
  const calls = {
    request: async (value) => (await agent.request('peer', 'json', value)).payload,
    tokens: async (_value, bytes) => {
      const count = Math.round(bytes / 100)
      let next = 0
      for await (const { payload } of agent.requestStream('peer', 'json', { tokens: count }))
        assert(payload.index === next++)
      assert.equal(next, count)
    },
    mail: async (value) => void assert.ok((await agent.mail.send('peer', 'json', value)).encoded),
    topic: async (value) => {
      await agent.topics.publish(`news/${way}`, value, { type: 'json' })
      const publication = await news.next()
      await publication.ack()
      return publication.payload
    },
    job: async (value) => (await agent.jobs.submit('echo', value)).result(),
    step: (value, _bytes, job) => job.step(`step ${value.id}`, () => value),
    vault: async (value) => {
      await notes.set(way, value)
      return notes.get(way)
    },
    cluster: async (value) => {
      await agent.cluster.put(way, Buffer.from(JSON.stringify(value)))
      return JSON.parse(new TextDecoder().decode((await agent.cluster.get(way)).value))
    },
  }
  return async (call, file, forMs) => {
    if (call !== 'step') return repeat(calls[call], file, forMs)
    steps = (job) => repeat((value, bytes) => calls.step(value, bytes, job), file, forMs)
    return (await agent.jobs.submit(way, null, { attempts: 1 })).result()
  }
}

async function repeat(call, file, forMs) {
  const text = readFileSync(file)
  const value = JSON.parse(text)
  const times = []
  // The steps of a job hold 64 MiB together.
  for (let sumMs = 0; sumMs <= forMs && times.length * text.length < 30e6; sumMs += times.at(-1)) {
    value.id += 1
    const startMs = performance.now()
    const result = await call(value, text.length)
    times.push(performance.now() - startMs)
    if (result !== undefined) assert.deepEqual(result, value)
  }
  return times
}

async function bulk(agent, to, bytes) {
  const data = randomBytes(bytes)
  const startMs = performance.now()
  await using stream = await agent.stream(to, 'file')
  for (let at = 0; at < bytes; at += chunkBytes)
    if (!stream.write(data.subarray(at, at + chunkBytes))) await stream.drained()
  stream.finish()
  const sum = await new Response(stream.readable).text()
  const tookMs = performance.now() - startMs
  assert.equal(Number(sum), crc32(data))
  return [tookMs]
}

async function measure(agent) {
  const time = await callsOf(agent)
  console.log('ready')
  for await (const line of createInterface(process.stdin)) {
    const [call, file, forMs] = JSON.parse(line)
    const [to, bytes] = file.split(' ')
    const times = await (call === 'bulk' ? bulk(agent, to, Number(bytes)) : time(call, file, forMs))
    console.log(JSON.stringify(times))
  }
}
