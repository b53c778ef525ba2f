import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readAddress, websocketEndpoint } from '@myelin/transport'
import { withUrlPath } from '@myelin/transport/url-path'

const bare = '/dns/hub.test/tcp/443/wss'

test('a path survives in an address', () => {
  for (const path of ['/agents', '/a/b/', '/a%20b', '/ws'])
    for (const address of [withUrlPath([bare], path)[0], readAddress(`wss://hub.test${path}`)]) {
      const endpoint = websocketEndpoint(address ?? '')
      assert.equal(endpoint.ok && endpoint.value.path, path)
    }
  assert.equal(websocketEndpoint(`${bare}/http-path/a%0D%0Ab`).ok, false)
})

test('only WebSocket addresses without a path get one, and stay for earlier releases', () => {
  const others = ['/dns/ws/tcp/1', `${bare}/http-path/ws`, '/dns/a/tcp/1/ws/htx', '/memory/ws']
  assert.deepEqual(withUrlPath([bare, ...others], '/a'), [`${bare}/http-path/a`, bare, ...others])
  assert.deepEqual(withUrlPath([bare], '/'), [bare])
})
