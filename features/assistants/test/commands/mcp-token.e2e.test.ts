import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { callAgent } from '@myelin/daemon/control/call'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'

/** The HTTP status for the URL and header that the command has printed. */
async function statusWith(printed: string): Promise<number> {
  const [, url = '', authorization = ''] =
    /^URL: +(http:\/\/127\.0\.0\.1:\S+)\nHeader: +Authorization: (.+)$/m.exec(printed) ?? []
  const accept = 'application/json, text/event-stream'
  const response = await fetch(url, {
    method: 'POST',
    headers: { authorization, accept, 'content-type': 'application/json' },
    body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/list' }),
  })
  await response.text()
  return response.status
}

test('a printed token works until it is replaced or removed', { tags: ['slow'] }, async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-token-'))
  t.after(async () => {
    const home = join(cwd, 'myelin/agents/host')
    const status = await callAgent(home, 'status', {}).catch(() => undefined)
    if (status?.pid !== undefined) process.kill(status.pid, 'SIGKILL')
    rmSync(cwd, { recursive: true, force: true, maxRetries: 5 })
  })
  const environment = {
    HOME: cwd,
    XDG_DATA_HOME: cwd,
    MYELIN_LISTEN: '/ip4/127.0.0.1/tcp/0',
    MYELIN_UDP__MULTICAST_INTERFACE: '127.0.0.1',
  }
  const token = (...words: string[]) => runMyelin(['mcp', 'token', ...words], { cwd, environment })
  const first = (await token('--name', 'reviewer', '--project', '.')).stdout
  assert.equal(await statusWith(first), 200)
  const second = (await token('--name', 'reviewer')).stdout
  assert.deepEqual([await statusWith(first), await statusWith(second)], [401, 200])
  assert.equal((await token()).stdout, 'reviewer\n')
  assert.equal((await token('--name', 'reviewer', '--remove')).code, 0)
  assert.equal(await statusWith(second), 401)
  assert.equal((await token()).stdout, 'no assistant has a token\n')
  assert.match((await token('--name', 'reviewer', '--remove')).stderr, /reviewer has no token/)
  assert.match((await token('--remove')).stderr, /--remove needs --name/)
  assert.match((await token('--name', 'x', '--project', './absent')).stderr, /there is no folder/)
})
