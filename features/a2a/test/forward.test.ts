// What peers get of the answers of an agent elsewhere, which is played by a function.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RemoteAgent } from '@myelin/a2a'
import { systemClock as clock } from '@myelin/base/system'
import { card, type Json } from './a2a-world.ts'
import { forwarder } from './forwarder.ts'

async function remoteWith(taskOf: (message: Json) => object) {
  const url = 'http://agent.example'
  const supportedInterfaces = [{ url, protocolBinding: 'JSONRPC', protocolVersion: '1.0' }]
  const mock: typeof fetch = async (_input, init) => {
    if (init?.method !== 'POST') return Response.json({ ...card, supportedInterfaces })
    const { id, params } = JSON.parse(String(init.body))
    const status = { state: 'TASK_STATE_COMPLETED' }
    const task = { id: 't', contextId: 'c', status, ...taskOf(params.message) }
    return Response.json({ jsonrpc: '2.0', id, result: { task } })
  }
  return forwarder(await RemoteAgent.open({ url, clock, fetch: mock }))
}

async function answerOf(...artifacts: object[][]): Promise<Buffer> {
  const ask = await remoteWith(() => ({
    artifacts: artifacts.map((parts, at) => ({ artifactId: `${at}`, parts })),
  }))
  return await ask('x')
}

const file = (hex: string, mediaType = '') => ({
  raw: Buffer.from(hex, 'hex').toString('base64'),
  mediaType,
})

test('the chunks of an artifact are one text, and artifacts begin new lines', async () => {
  const answer = await answerOf([{ text: 'Par' }, { text: 'is' }], [{ data: [1] }, { url: 'a:b' }])
  assert.equal(`${answer}`, 'Paris\n[\n  1\n]\na:b')
})

test('a file is the answer, in UTF-8 if it is text', async () => {
  assert.equal(`${await answerOf([file('c3', 'text/plain'), file('a9')])}`, 'é')
  assert.equal(`${await answerOf([file('fffee900', 'text/plain')])}`, 'é')
  assert.equal(`${await answerOf([file('82a0', 'text/plain; charset="Shift_JIS"')])}`, 'あ')
  assert.equal((await answerOf([file('89ff00', 'image/png')])).toString('hex'), '89ff00')
  assert.equal((await answerOf([file('e9', 'text/plain')])).toString('hex'), 'e9')
})

test('a file beside a text is a data URL, and a part of no known kind is refused', async () => {
  const answer = await answerOf([{ text: 'See' }, file('89ff00', 'image/png')])
  assert.match(`${answer}`, /^See\n.*\ndata:image\/png;base64,if8A\n/)
  await assert.rejects(answerOf([{ text: 'See' }, { file: {} }]), /none of text, raw/)
})

test('a request continues a task only if it can mean no other', async () => {
  const continued: string[] = []
  const ask = await remoteWith(({ taskId, parts: [{ text }] }) => {
    if (taskId) continued.push(`${text} ${taskId}`)
    const state = text.endsWith('?') ? 'TASK_STATE_INPUT_REQUIRED' : 'TASK_STATE_COMPLETED'
    return { id: taskId || text, status: { state } }
  })
  await ask('a?')
  await Promise.all(['b', 'c', 'd'].map(ask))
  await Promise.all(['e?', 'f?'].map(ask))
  await ask('g')
  assert.deepEqual(continued, ['b a?'])
})
