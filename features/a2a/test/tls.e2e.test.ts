import assert from 'node:assert/strict'
import { type RequestOptions, request } from 'node:https'
import { test } from 'node:test'
import type { TLSSocket } from 'node:tls'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { selfSigned } from '@myelin/identity/x509'
import { type Json, meets, message, openWorld } from './a2a-world.ts'

function ask(url: string, options: RequestOptions, body?: Json): Promise<Json> {
  const method = body === undefined ? 'GET' : 'POST'
  const headers = { 'a2a-version': '1.0' }
  return new Promise((resolve, reject) => {
    request(url, { ...options, method, headers, agent: false }, async (response) => {
      let text = ''
      for await (const chunk of response) text += chunk
      resolve({ status: response.statusCode, body: JSON.parse(text) })
    })
      .on('error', reject)
      .end(body && JSON.stringify(body))
  })
}

test('over TLS, a certificate can prove who the client is', async () => {
  meets('AUTH-TLS-001')
  const [server, anna, eve] = await Promise.all(
    ['127.0.0.1', 'anna.example', 'eve.example'].map((name) =>
      selfSigned([name], { clock, random }),
    ),
  )
  await using world = await openWorld({
    tls: { ...server, ca: anna?.cert ?? '', requestCert: true },
    callerOf: ({ socket }) => {
      const { authorized, getPeerCertificate } = socket as TLSSocket
      const { CN } = authorized ? getPeerCertificate.call(socket).subject : {}
      return typeof CN === 'string' ? CN : undefined
    },
  })
  assert.match(world.url, /^https:/)
  const trust = { ca: server?.cert ?? '' }
  const card = await ask(`${world.url}/.well-known/agent-card.json`, trust)
  assert.equal(card.body.supportedInterfaces[0].url, world.url)
  const send = (own: object) =>
    ask(`${world.url}/message:send`, { ...trust, ...own }, message('work'))
  assert.equal((await send({ ...anna })).body.task.status.state, 'TASK_STATE_COMPLETED')
  assert.equal((await send({ ...eve })).status, 401)
  assert.equal((await send({})).status, 401)
  await assert.rejects(ask(world.url, {}), /self-signed certificate/)
})
