import assert from 'node:assert/strict'
import { test } from 'node:test'
import { agentRequest, testAuthority } from '@myelin/fixtures/certificates/test-authority'
import { VirtualClock } from '@myelin/testkit'
import { ChangeWatch } from '../src/register/change-watch.ts'
import { publicRoutes } from '../src/server/public-routes.ts'
import type { RouteRequest } from '../src/server/routes.ts'

test('who begins to wait just after a change of something else is told of a revocation at once', async () => {
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  using watch = new ChangeWatch(authority.parts.register, clock)
  const routes = publicRoutes(authority, watch)
  const ask = async (headers: RouteRequest['headers']) => {
    const request = { method: 'GET', path: '/crl/europe-1.crl', headers, address: '127.0.0.1' }
    const { signal } = new AbortController()
    return await routes({ ...request, signal, body: new Uint8Array(0) } as unknown as RouteRequest)
  }
  const etag = (await ask({})).headers?.etag as string
  const follow = () => ask({ 'if-none-match': etag, prefer: 'wait=30' })
  const first = follow()
  const issued = await authority.issue(agentRequest())
  assert.ok(issued.ok)
  const second = follow()
  await clock.advance(1000)
  assert.ok((await authority.revoke(issued.value.certificate.serialNumber)).ok)
  await clock.advance(1000)
  assert.deepEqual([(await first).status, (await second).status], [200, 200])
})
